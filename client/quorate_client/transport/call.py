"""One logical call: attempts at several endpoints, until a response or the deadline.

Attempts are hedged: several may be in flight, and the first response wins. This module drives
`retry_policy.py`, supplying the clock, the randomness and the network.

A node marks each of its errors as definite (certainly not applied) or indefinite. That mark
overrides the status code. Errors from gRPC itself are reworded, since they address developers.
"""

import asyncio
import random
import re
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterator, Mapping
from dataclasses import dataclass
from typing import Generic, TypeVar, cast

import grpc
from grpc import aio

from quorate_client.errors import (
    InvalidRequest,
    LocalError,
    NotDone,
    NotFound,
    PermissionDenied,
    QuorateError,
    Unauthenticated,
    Unknown,
    Unsupported,
)
from quorate_client.transport.channels import Lease, NotConnected
from quorate_client.transport.retry_policy import EndpointHealth, GiveUp, RetryPolicy, Try, Wait
from quorate_client.transport.routes import MEMBERS_KEY, Discovery, Route
from quorate_client.transport.trace import Trace, begin_trace

OUTCOME_KEY = "quorate-outcome"
DEFINITE = "definite"
INDEFINITE = "indefinite"

# Rejections of the request itself, which every node would give.
_REJECTIONS: Mapping[grpc.StatusCode, type[QuorateError]] = {
    grpc.StatusCode.INVALID_ARGUMENT: InvalidRequest,
    grpc.StatusCode.UNAUTHENTICATED: Unauthenticated,
    grpc.StatusCode.PERMISSION_DENIED: PermissionDenied,
    grpc.StatusCode.NOT_FOUND: NotFound,
}
# Codes that mean "not applied", unless the node says otherwise.
_DEFINITE = {grpc.StatusCode.RESOURCE_EXHAUSTED, grpc.StatusCode.UNIMPLEMENTED}
# Our wording for errors that come from gRPC itself.
_REASONS = {
    grpc.StatusCode.DEADLINE_EXCEEDED: "no answer in time",
    grpc.StatusCode.RESOURCE_EXHAUSTED: "it is overloaded",
    grpc.StatusCode.UNAVAILABLE: "the connection broke",
    grpc.StatusCode.UNIMPLEMENTED: (
        "it does not know this call: an older node, to be updated first, or another service"
    ),
}
_NO_SUCH_METHOD = "this node has no such method"  # the nodes' wording since version 0.1
_FOR_OLD_CLIENTS = ", and Quorate 0.4 or newer"  # advice in NOT_FOUND that this client has met
# gRPC has no status code for an oversized message, so its text is matched.
_REQUEST_TOO_LARGE = re.compile("SERVER: .{1,99} larger than max")
_ANSWER_TOO_LARGE = re.compile("CLIENT: .{1,99} larger than max")


@dataclass(frozen=True, slots=True)
class Failure:
    """A failed attempt; see `RetryPolicy.failed`."""

    definite: bool
    reason: str
    reached: bool = False  # the node itself gave the reason
    misconfigured: bool = False
    unsupported: bool = False  # the node is too old for this call

    @classmethod
    def of(cls, error: NotConnected) -> "Failure":
        """Return the failure of an attempt that sent nothing."""
        return cls(True, error.diagnosis.reason, misconfigured=error.diagnosis.misconfigured)


def trailing_metadata(error: aio.AioRpcError) -> Mapping[str, str]:
    """Return the trailing metadata of an error."""
    return {key: str(value) for key, value in error.trailing_metadata() or ()}


def classify_error(error: aio.AioRpcError, trailing: Mapping[str, str]) -> Failure:
    """Return a retryable failure, or raise the error that every node would give."""
    code = error.code()
    reported = trailing.get(OUTCOME_KEY)
    reason = " ".join((error.details() or code.name).split())
    if (refusal := _REJECTIONS.get(code)) and reported != INDEFINITE:
        raise refusal(reason.removesuffix(_FOR_OLD_CLIENTS)) from error
    if reported is not None:
        if unsupported := reason == _NO_SUCH_METHOD:  # not a misconfiguration: an upgrade fixes it
            reason = _REASONS.get(code, reason)
        return Failure(reported == DEFINITE, reason, reached=True, unsupported=unsupported)
    if _REQUEST_TOO_LARGE.search(reason):  # it will not shrink
        raise InvalidRequest("the request is larger than a node takes") from error
    if _ANSWER_TOO_LARGE.search(reason):
        reason = "its answer is larger than this client takes; ask for smaller pages"
        return Failure(definite=False, reason=reason, misconfigured=True)
    unknown_call = code is grpc.StatusCode.UNIMPLEMENTED
    reason = _REASONS.get(code, f"it failed ({code.name})")
    return Failure(code in _DEFINITE, reason, misconfigured=unknown_call)


LEADER_KEY = "quorate-leader"

Q = TypeVar("Q")
A = TypeVar("A")
Method = Callable[[aio.Channel], aio.UnaryUnaryMultiCallable[Q, A]]


async def _send(
    lease: Lease, discovery: Discovery, method: Method[Q, A], request: Q, deadline: float
) -> A:
    """Send a request in a batch or by itself, and learn the members from the response."""
    batcher = lease.batcher
    with batcher:
        if (batched := await batcher.call(request, deadline)) is not None:
            discovery.update(batcher.members)
            discovery.suggest(batcher.leader)  # all clients' batches then share its Raft rounds
            return cast("A", batched)
        call = method(lease.channel)(request, timeout=deadline - time.monotonic())
        answer = await call
    for key, value in await call.trailing_metadata() or ():
        if key == MEMBERS_KEY:
            discovery.update(str(value))
    return answer


class _Attempts(Generic[A]):
    """The attempts of one call that are in flight, at most one per endpoint.

    If `measured`, latencies feed the hedge delay. Queries are not measured, since they may block.
    """

    def __init__(
        self, health: EndpointHealth, policy: RetryPolicy, trace: Trace, *, measured: bool
    ) -> None:
        self._trace = trace
        self._health = health
        self._policy = policy
        self._measured = measured
        self._in_flight: dict[asyncio.Task[A | Failure], tuple[str, float]] = {}
        self._connected: set[str] = set()

    def start(self, endpoint: str, work: Coroutine[None, None, A | Failure]) -> None:
        self._connected.discard(endpoint)
        self._in_flight[asyncio.create_task(work)] = (endpoint, time.monotonic())

    def connected(self, endpoint: str) -> None:
        """Record that the request is being sent to this endpoint."""
        self._connected.add(endpoint)

    def give_up(self) -> None:
        """Cancel the attempts that are still connecting, so that they fail definitely."""
        for task, (endpoint, _) in self._in_flight.items():
            if endpoint not in self._connected:
                task.cancel()
                self._policy.ended(endpoint)

    async def wait(self, seconds: float) -> None:
        """Wait until an attempt ends, for at most `seconds`."""
        if self._in_flight:
            await asyncio.wait(
                self._in_flight, timeout=seconds, return_when=asyncio.FIRST_COMPLETED
            )
        else:
            await asyncio.sleep(seconds)

    def ended(self) -> Iterator[A]:
        """Yield the responses so far, and report failures to the policy. Raises rejections."""
        done = [task for task in self._in_flight if task.done()]
        for task in sorted(done, key=lambda task: task.exception() is not None):  # answers first
            endpoint, began = self._in_flight.pop(task)
            if task.exception() is not None or not isinstance(task.result(), Failure):
                self._policy.ended(endpoint)  # `failed` needs the start time
            outcome = task.result()
            now = time.monotonic()
            if isinstance(outcome, Failure):
                self._trace.failed[endpoint] = outcome.reason
                self._policy.failed(
                    endpoint,
                    now,
                    definite=outcome.definite,
                    reason=outcome.reason,
                    reached=outcome.reached,
                    misconfigured=outcome.misconfigured,
                )
            else:
                self._health.answered(endpoint, now - began if self._measured else None)
                self._health.last_latency_s = now - began
                for other, since in self._in_flight.values():
                    if since < began:
                        self._trace.failed[other] = _REASONS[grpc.StatusCode.DEADLINE_EXCEEDED]
                self._trace.add_answer(endpoint)
                yield outcome

    async def cancel(self) -> None:
        """Cancel the remaining attempts."""
        for task in self._in_flight:
            task.cancel()
        if self._in_flight:
            await asyncio.gather(*self._in_flight, return_exceptions=True)


class Call:
    """One logical call, with its overall deadline and its request id.

    It may send several requests (log in, cast, log in again, cast again). Once a mutating request
    may have been applied, the call can no longer fail definitely. Nor can a `repeated` call,
    because the original may have been applied. `pace` is awaited before each request.
    """

    def __init__(
        self,
        *,
        timeout_s: float,
        attempt_timeout_s: float,
        request_id: bytes,
        repeated: bool = False,
        pace: Callable[[], Awaitable[None]] | None = None,
    ) -> None:
        self._pace = pace
        self._deadline = time.monotonic() + timeout_s
        self._attempt_timeout_s = attempt_timeout_s
        self.request_id = request_id
        self.may_still_apply = False
        """Whether an attempt of this call may still be applied after the call ends."""
        self._indefinite = repeated

    async def run(  # noqa: PLR0913 - options by keyword
        self,
        route: Route,
        method: Method[Q, A],
        request: Q,
        *,
        mutates: bool,
        hedge_delay_s: float | None = None,
        if_unsupported: str = "",
    ) -> A:
        """Send `request` until there is a response.

        Give `if_unsupported` for a call that no node can serve while one is too old for it. The
        first such node then ends the call with Unsupported and this message.

        Raises:
            QuorateError: a rejection: InvalidRequest, Unauthenticated, PermissionDenied, NotFound.
            LocalError: a misconfiguration makes the nodes unreachable.
            NotDone: the deadline passed, and nothing was applied.
            Unknown: the request `mutates`, and may have been applied.
        """
        if self._pace is not None:
            await self._pace()
        now = time.monotonic()
        policy = RetryPolicy(
            route.health,
            now=now,
            attempt_timeout_s=self._attempt_timeout_s,
            overall_timeout_s=self._deadline - now,
            hedge_delay_s=hedge_delay_s,
            mutates=mutates,
            indefinite=self._indefinite,
        )
        trace = begin_trace()
        route.health.hint(*trace.first)
        attempts = _Attempts[A](route.health, policy, trace, measured=mutates)
        try:
            while True:
                jitter = random.random()  # noqa: S311 - it spreads retries, it guards nothing
                match policy.next_step(time.monotonic(), jitter):
                    case Try() as step:
                        work = self._attempt(
                            route, step, method, request, attempts.connected, if_unsupported
                        )
                        attempts.start(step.endpoint, work)
                    case Wait(seconds):
                        await attempts.wait(seconds)
                    case GiveUp(reason=reason, misconfigured=True):
                        raise LocalError(reason)
                    case GiveUp(reason=reason):
                        raise NotDone(f"{reason}; try again, or look at the nodes' logs")
                for answer in attempts.ended():
                    return answer
        except QuorateError as error:
            attempts.give_up()
            indefinite = self._in_doubt(error, policy)
            raise self._failed(error, indefinite=indefinite) from error.__cause__
        finally:
            self._indefinite = policy.indefinite
            self.may_still_apply = self.may_still_apply or policy.may_still_apply
            await attempts.cancel()

    def failed(self, error: QuorateError) -> QuorateError:
        """Return `error` for an unusable response, or Unknown if the call is indefinite."""
        return self._failed(error, indefinite=self._indefinite)

    async def _attempt(  # noqa: PLR0913, PLR0917 - as `run`
        self,
        route: Route,
        step: Try,
        method: Method[Q, A],
        request: Q,
        connected: Callable[[str], None],
        if_unsupported: str,
    ) -> A | Failure:
        began = time.monotonic()
        end = began + step.timeout_s
        try:
            async with route.channels.ready(step.endpoint, step.timeout_s / 2) as lease:
                connected(step.endpoint)
                try:
                    answer = await _send(lease, route.discovery, method, request, end)
                except aio.AioRpcError as error:
                    silent = error.code() is grpc.StatusCode.DEADLINE_EXCEEDED
                    if silent and lease.answered_at < began:
                        route.channels.retire(step.endpoint, lease)  # frozen, or cut off
                    trailing = trailing_metadata(error)
                    route.discovery.update(trailing.get(MEMBERS_KEY, ""))
                    route.discovery.hint(trailing.get(LEADER_KEY, ""))
                    is_unknown = error.code() is grpc.StatusCode.UNIMPLEMENTED
                    if if_unsupported and is_unknown and OUTCOME_KEY in trailing:
                        raise Unsupported(if_unsupported) from error
                    return classify_error(error, trailing)
                lease.answered_at = time.monotonic()
                return answer
        except asyncio.CancelledError:
            if (task := asyncio.current_task()) is None or task.cancelling():
                raise
            return Failure(definite=False, reason="the connection was closed")  # by this client
        except NotConnected as error:
            finding = error.diagnosis
            misconfigured = finding.misconfigured and route.discovery.is_configured(step.endpoint)
            return Failure(definite=True, reason=finding.reason, misconfigured=misconfigured)

    def _in_doubt(self, error: QuorateError, policy: RetryPolicy) -> bool:
        """Return whether the request may have been applied although it ended in `error`."""
        if isinstance(error, LocalError | InvalidRequest):
            # Earlier calls would have failed the same way, so a repetition adds no doubt.
            return self.may_still_apply or policy.may_still_apply
        return policy.indefinite

    def _failed(self, error: QuorateError, *, indefinite: bool) -> QuorateError:
        if not indefinite:
            return error
        return Unknown(
            f"it may have been done or not ({error}); repeat it under the same request id",
            self.request_id,
        )
