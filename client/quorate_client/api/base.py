"""What every client method shares: one deadline, one request id, a valid token and pagination."""

import os
from collections.abc import AsyncIterator, Awaitable, Callable, Generator, Sequence
from contextlib import suppress
from typing import Any, Generic, Protocol, Self, TypeVar

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import validation
from quorate_client.errors import LocalError, NotFound, Unauthenticated, closed_error
from quorate_client.fork import check_not_forked, has_broken_grpc
from quorate_client.models import CastBallotOutcome, Outcome, parse_outcome
from quorate_client.profile import OFFICER_ROLES, Profile
from quorate_client.read_tokens import given_read_token
from quorate_client.tokens import Credential, TokenCache, VoterKey
from quorate_client.transport.call import Call, Method
from quorate_client.transport.routes import Route, Routes
from quorate_client.validation import new_request_id
from quorate_proto.signing.electorate import read_request_message
from quorate_proto.v1.auth_pb2 import GetReadTokenRequest
from quorate_proto.v1.auth_pb2_grpc import AuthServiceStub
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


class ReadRequest(Protocol):
    """A query that can carry a read token."""

    read_token: bytes


class OutcomeResponse(Protocol):
    """A response that carries an outcome."""

    @property
    def outcome(self) -> int:
        """The outcome's number in `quorate.v1`."""
        ...


R = TypeVar("R")
B = TypeVar("B")
G = TypeVar("G", bound=ReadRequest)
Q = TypeVar("Q", bound=VoterRequest)
A = TypeVar("A", bound=OutcomeResponse)
O = TypeVar("O", bound=Outcome)  # noqa: E741 - beside Q and A


class ClientBase:
    """The connections, timeouts and token cache of an `AsyncClient`."""

    reads_as_officer = True
    """Whether the profile's officer's certificate opens what is for members only."""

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
        self._readers: list[Credential | Ed25519PrivateKey] = []
        self._read_tokens: dict[str | bytes, bytes] = {}  # by name or E; the latest also by ""
        self._used_token = b""
        self._closed = False
        self._pace: Callable[[], Awaitable[None]] | None = None  # a web server's batch window

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close every connection and end the calls in flight. Later calls raise UsageError."""
        self._closed = True
        if not has_broken_grpc():  # the connections are the parent's
            await self._routes.close()

    async def _query(self, method: Method[R, B], request: R, *, as_officer: bool = False) -> B:
        route = self._route_for(as_officer=as_officer)
        return await self._new_call().run(route, method, request, mutates=False)

    async def read_as(self, by: Credential | Ed25519PrivateKey) -> None:
        """Let this client's queries read what is for members only, if `by` may.

        `by` is a member's key or token, or the signing key of a trustee or a named auditor.
        """
        self._check_open()
        if by not in self._readers:
            self._readers.append(by)

    async def use_read_token(self, read_token: bytes) -> None:
        """Like `read_as`, with a token from a link, a ballot file or `get_read_token`."""
        self._check_open()
        self._read_tokens[""] = self._used_token = read_token

    async def get_read_token(
        self, name: str = "", *, e: bytes = b"", by: Credential | Ed25519PrivateKey | None = None
    ) -> bytes:
        """Return the token for `reading_with`, or b"" if anybody may read. Raises NotFound.

        Give the `name` of an election or a meeting, or the hash `e` of a sealed election. `by` is
        as in `read_as`, or None for an officer.
        """
        call = self._new_call()
        request = GetReadTokenRequest(name=validation.text(name, "name"), election=e)
        if isinstance(by, Ed25519PrivateKey):
            request.key = by.public_key().public_bytes_raw()
            request.signature = by.sign(read_request_message(name, e))
        elif by is not None:
            request.token = by if isinstance(by, bytes) else await self._tokens.get(call, by)
        answer = await call.run(
            self._route_for(as_officer=by is None),
            lambda channel: AuthServiceStub(channel).GetReadToken,
            request,
            mutates=False,
        )
        return answer.read_token

    def _read_token(self, subject: str | bytes) -> bytes:
        """Return the token to send for an election's or meeting's name, or for E."""
        given = given_read_token()
        if given is not None:
            return given
        return self._read_tokens.get(subject) or self._read_tokens.get("", b"")

    async def _learn_read_token(self, subject: str | bytes) -> bool:
        """Ask for the token of something that was not found. Return whether there is a new one."""
        if given_read_token() is not None:
            return False
        name, e = (subject, b"") if isinstance(subject, str) else ("", subject)
        for by in [*self._readers, *([None] if self._is_reading_officer() else [])]:
            with suppress(NotFound, Unauthenticated, LocalError):  # the last: nodes are too old
                token = await self.get_read_token(name, e=e, by=by)
                is_new = token != self._read_token(subject)
                self._read_tokens[subject] = self._read_tokens[""] = token
                return is_new
        sent = self._read_token(subject)
        if self._used_token:  # a token that was learnt since may have displaced it
            self._read_tokens[""] = self._used_token
        return self._read_token(subject) != sent

    def _is_reading_officer(self) -> bool:
        """Return whether an officer's key is readable. Voters' profiles may only name one."""
        keys = (officer.key for officer in self._profile.officers.values())
        has_key = self._profile.lab or any(os.access(key, os.R_OK) for key in keys)
        return self.reads_as_officer and given_read_token() is None and has_key

    def _listing_route(self) -> tuple[Route, bool]:
        """Return the route for a list, and whether to ask for what is for members only."""
        if self._is_reading_officer():
            return self._routes.most_privileged(), True
        return self._routes.clients(), False

    async def _read(
        self,
        method: Method[G, B],
        request: G,
        subject: str | bytes,
        *,
        as_officer: bool = False,
        is_missing: Callable[[B], bool] = lambda _: False,
    ) -> B:
        """Like `_query`, for something that may be for members only."""

        async def send() -> B:
            request.read_token = self._read_token(subject)
            return await self._query(method, request, as_officer=as_officer)

        try:
            answer = await send()
        except NotFound:
            if not await self._learn_read_token(subject):
                raise
            return await send()
        is_hidden = is_missing(answer) and await self._learn_read_token(subject)
        return await send() if is_hidden else answer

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
            request.request_id = call.request_id
            request.token = token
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
        check_not_forked()
        if self._closed:
            raise closed_error()


def _check_credential(by: object) -> None:
    if not isinstance(by, VoterKey | bytes):
        raise TypeError(f"by must be a VoterKey or a token, not {type(by).__name__}")
