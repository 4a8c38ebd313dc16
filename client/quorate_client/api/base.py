"""What every client method shares: one deadline, one request id, a valid token and pagination."""

import os
from collections.abc import AsyncIterator, Awaitable, Callable, Generator, Sequence
from typing import Any, Generic, Protocol, Self, TypeVar

from quorate_client import validation
from quorate_client.errors import closed_error
from quorate_client.models import CastBallotOutcome, Outcome, parse_outcome
from quorate_client.profile import OFFICER_ROLES, Profile
from quorate_client.tokens import Credential, TokenCache, VoterKey
from quorate_client.transport.call import Call, Method
from quorate_client.transport.routes import Route, Routes
from quorate_client.validation import new_request_id
from quorate_proto.v1.roll_pb2 import GetRollHeadRequest
from quorate_proto.v1.roll_pb2_grpc import RollServiceStub

T = TypeVar("T")
Fetch = Callable[[str], Awaitable[tuple[Sequence[T], str]]]


class Listing(Generic[T]):
    """A paginated list. `await` it to get all items, or use `async for` to fetch pages lazily.

    `fetch` takes a page token, empty for the first page, and returns the page and the next token.
    """

    def __init__(self, fetch: Fetch[T]) -> None:
        self._fetch = fetch

    def __await__(self) -> Generator[Any, None, list[T]]:
        return self._all().__await__()

    async def __aiter__(self) -> AsyncIterator[T]:
        token = ""
        while True:
            page, token = await self._fetch(token)
            for item in page:
                yield item
            if not token:
                return

    async def _all(self) -> list[T]:
        return [item async for item in self]


class VoterRequest(Protocol):
    """A request that carries a voter's token."""

    request_id: bytes
    token: bytes


class OutcomeResponse(Protocol):
    """A response that carries an outcome."""

    @property
    def outcome(self) -> int:
        """The outcome's number in `quorate.v1`."""
        ...


R = TypeVar("R")
B = TypeVar("B")
Q = TypeVar("Q", bound=VoterRequest)
A = TypeVar("A", bound=OutcomeResponse)
O = TypeVar("O", bound=Outcome)  # noqa: E741 - beside Q and A


class ClientBase:
    """The connections, timeouts and token cache of an `AsyncClient`."""

    def __init__(
        self,
        profile: Profile | str | os.PathLike[str],
        *,
        timeout_s: float = 30.0,
        attempt_timeout_s: float = 2.0,
    ) -> None:
        cluster = profile if isinstance(profile, Profile) else Profile.load(profile)
        self._timeout_s = validation.seconds(timeout_s, "timeout_s")
        self._attempt_timeout_s = validation.seconds(attempt_timeout_s, "attempt_timeout_s")
        self._profile = cluster
        self._routes = Routes(cluster)
        self._tokens = TokenCache(self._routes.logins)
        self._closed = False
        self._pace: Callable[[], Awaitable[None]] | None = None  # a web server's batch window

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close every connection and end the calls in flight. Later calls raise UsageError."""
        self._closed = True
        await self._routes.close()

    async def _query(self, method: Method[R, B], request: R, *, as_officer: bool = False) -> B:
        route = self._route_for(as_officer=as_officer)
        return await self._new_call().run(route, method, request, mutates=False)

    def _route_for(self, *, as_officer: bool) -> Route:
        return self._routes.officers(*OFFICER_ROLES) if as_officer else self._routes.clients()

    async def _signing_cluster_id(self, call: Call) -> bytes:
        """Return the id that officers sign for: the cluster's id when its roll began.

        It can differ from the profile's only after a recovery, so only then is a node asked.
        """
        if not (self._profile.former_ids or self._profile.former_cas):
            return bytes.fromhex(self._profile.cluster_id)
        head = await call.run(
            self._routes.officers("registrar", "operator"),
            lambda channel: RollServiceStub(channel).GetRollHead,
            GetRollHeadRequest(),
            mutates=False,
        )
        return head.cluster

    async def _send_as(
        self, by: Credential, call: Call, method: Method[Q, A], request: Q, kind: type[O]
    ) -> tuple[O, A]:
        """Send a voter's request, renewing the token if needed. Return outcome and response."""
        _check_credential(by)

        async def send(token: bytes) -> tuple[O, A]:
            request.request_id, request.token = call.request_id, token
            answer = await call.run(self._routes.clients(), method, request, mutates=True)
            return parse_outcome(kind, answer.outcome, call.request_id), answer

        def is_token_refused(answer: tuple[O, A]) -> bool:
            return answer[0].name == CastBallotOutcome.INVALID_TOKEN.name

        return await self._tokens.send_as(by, call, send, is_token_refused)

    def _new_call(
        self,
        request_id: bytes | None = None,
        *,
        repeated: bool = True,
        attempt_timeout_s: float | None = None,
    ) -> Call:
        self._check_open()
        given = None if request_id is None else validation.request_id(request_id, "request_id")
        return Call(
            timeout_s=self._timeout_s,
            attempt_timeout_s=attempt_timeout_s or self._attempt_timeout_s,
            request_id=given or new_request_id(),
            repeated=repeated and given is not None,
            pace=self._pace,
        )

    def _check_open(self) -> None:
        if self._closed:
            raise closed_error()


def _check_credential(by: object) -> None:
    if not isinstance(by, VoterKey | bytes):
        raise TypeError(f"by must be a VoterKey or a token, not {type(by).__name__}")
