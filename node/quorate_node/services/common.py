"""Helpers for all services: timeouts, error mapping, authorization, paging and timestamps."""

import asyncio
import functools
import logging
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Sized
from contextlib import suppress
from typing import Any, NoReturn, ParamSpec, TypeVar, cast

import grpc
from google.protobuf.timestamp_pb2 import Timestamp

from quorate_common.messages import Message
from quorate_node import errors
from quorate_node.admission.limits import MAX_BATCH_BALLOTS
from quorate_node.auth.audience import Reader
from quorate_node.auth.officers import (
    OPERATOR,
    REGISTRAR,
    Officer,
    OfficerKey,
    calling_officer,
    certificate_of,
    presented_key,
)
from quorate_node.errors import DEFINITE, INDEFINITE, Refusal, invalid, invalid_field
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.office_pb2 import ActResponse, Draft
from quorate_replication import NotCommitted, Outcome, OutcomeUnknown, Overloaded
from quorate_replication.state import limits

log = logging.getLogger(__name__)

Context = errors.Context
P = ParamSpec("P")
Reply = TypeVar("Reply")

MAX_CALL_S = 10.0  # regardless of the client's deadline
DEADLINE_SHARE = 0.9  # a call uses this much of the client's time, so its response arrives in time
MIN_REQUEST_ID_BYTES = 16
MAX_PAGE = 1000
DEFAULT_PAGE = 100
MAX_DRAINED_MESSAGES = 256
DRAIN_TIMEOUT_S = 2.0
MAX_OFFSET_DIGITS = 16  # in a page token that is an offset or a voter's number
NANOS_PER_SECOND = 10**9
INVALID_TIME_US = limits.LATEST_US + 1  # out of range, so the state machine rejects it

_LOG_FULL_MESSAGE = "the audit log is full: officers can make no more changes; set up a new cluster"
_SEALED_MESSAGE = "the election is sealed: only an officer's signed action can end it"


def call_timeout(context: Context) -> float:
    """Return the seconds that this call may take."""
    remaining = cast(float | None, context.time_remaining())  # the stubs omit None
    if remaining is None:
        return MAX_CALL_S
    return max(0.0, min(MAX_CALL_S, remaining * DEADLINE_SHARE))


def unary_rpc(
    method: Callable[P, Coroutine[Any, Any, Reply]],
) -> Callable[P, Coroutine[Any, Any, Reply]]:
    """Map a service method's exceptions to gRPC statuses with a definite or indefinite outcome.

    After a definite failure the request certainly had no effect. After an indefinite one it may
    have had, and the client can repeat it with the same request id.
    """

    @functools.wraps(method)
    async def wrapper(*args: P.args, **kwargs: P.kwargs) -> Reply:
        try:
            return await method(*args, **kwargs)
        except grpc.aio.AbortError:
            raise
        except Exception as error:  # noqa: BLE001 - every failure has a status
            context = cast(Context, args[-1])
            await abort_for(error, context)

    return wrapper


def _to_refusal(error: Exception) -> tuple[Refusal, str]:
    """Return the refusal that reports an exception, and DEFINITE or INDEFINITE."""
    match error:
        case Refusal():
            return error, DEFINITE
        case Overloaded():
            return Refusal(grpc.StatusCode.RESOURCE_EXHAUSTED, str(error)), DEFINITE
        case NotCommitted():
            return Refusal(grpc.StatusCode.UNAVAILABLE, str(error)), DEFINITE
        case OutcomeUnknown():
            return Refusal(grpc.StatusCode.UNAVAILABLE, str(error)), INDEFINITE
        case _:
            log.error("a call failed inside this node", exc_info=error)
            return Refusal(grpc.StatusCode.INTERNAL, "internal error"), INDEFINITE


async def abort_for(error: Exception, context: Context) -> NoReturn:
    """End a call with the status for an error."""
    refusal, outcome = _to_refusal(error)
    trailers = cast(errors.Trailers, context.trailing_metadata() or ())
    await errors.abort(context, refusal, trailers, outcome)


async def write_within(context: Context, response: object, timeout_s: float, why: str) -> None:
    """Write one response of a stream. Raises Refusal with `why` if the client does not read it."""
    try:
        async with asyncio.timeout(timeout_s):
            await context.write(response)
    except TimeoutError:
        raise Refusal(grpc.StatusCode.DEADLINE_EXCEEDED, why) from None
    except grpc.aio.InternalError:  # for example, a client that wanted only a record's hash
        raise Refusal(grpc.StatusCode.UNAVAILABLE, "the client has hung up") from None


async def drain(upload: AsyncIterator[object]) -> None:
    """Read and discard the rest of an upload, within limits.

    gRPC hides the reason for a refusal from a client that is still writing.
    """
    with suppress(TimeoutError):
        async with asyncio.timeout(DRAIN_TIMEOUT_S):
            for _ in range(MAX_DRAINED_MESSAGES):
                if await anext(upload, None) is None:
                    return


def outcome_table(enum: Any, **renamed: str) -> dict[Outcome, Any]:  # noqa: ANN401 - any protobuf enum
    """Map the state machine's outcomes to the values of a response's protobuf enum.

    An outcome maps to the value of the same name, without the enum's prefix. `renamed` gives the
    exceptions, as in `ACCEPTED="DONE"`. Outcomes without a value are left out.
    """
    # The values share a prefix, which value 0 shows: ACT_OUTCOME_UNSPECIFIED gives "ACT_OUTCOME_".
    prefix = enum.Name(0).removesuffix("UNSPECIFIED")
    values_by_name = {name.removeprefix(prefix): value for name, value in enum.items()}
    table: dict[Outcome, Any] = {}
    for outcome_name, value_name in renamed.items():
        table[Outcome[outcome_name]] = values_by_name.pop(value_name)
    for outcome in Outcome:
        if outcome.name in values_by_name:
            table[outcome] = values_by_name[outcome.name]
    return table


def check_request_id(request_id: bytes) -> bytes:
    """Return a client's request id. Raises Refusal if it could be guessed or is too long."""
    if not MIN_REQUEST_ID_BYTES <= len(request_id) <= limits.MAX_REQUEST_ID_BYTES:
        raise invalid_field(
            "request_id",
            f"must have {MIN_REQUEST_ID_BYTES} to {limits.MAX_REQUEST_ID_BYTES} bytes, "
            f"not {len(request_id)}",
        )
    return request_id


def check_page(size: int, after: str) -> tuple[int, str]:
    """Return a page's size and start key. Raises Refusal."""
    if not 0 <= size <= MAX_PAGE:
        raise invalid_field(
            "page_size", f"must be 0 (for {DEFAULT_PAGE}) to {MAX_PAGE}, not {size}"
        )
    if len(after.encode()) > limits.MAX_NAME_BYTES:
        raise invalid_field("page_token", "is not one that a previous page returned")
    return size or DEFAULT_PAGE, after


def check_offset(size: int, token: str) -> tuple[int, int]:
    """Return the size and offset of a page of an append-only list. Raises Refusal."""
    size, token = check_page(size, token)
    if not token:
        return size, 0
    is_number = token.isascii() and token.isdecimal()
    if not is_number or len(token) > MAX_OFFSET_DIGITS:
        raise invalid_field("page_token", "is not one that a previous page returned")
    return size, int(token)


def page_token(next_offset: int) -> str:
    """Return the page token for an offset. Offset 0 means that there is no next page."""
    return str(next_offset) if next_offset else ""


def check_well_formed(outcome: Outcome) -> Outcome:
    """Return the outcome, or raise Refusal for the three that are reported as gRPC errors.

    These are a malformed request, an unsigned request about a sealed election, and a full audit
    log. Handlers call this before they look an outcome up in their `outcome_table`.
    """
    if outcome is Outcome.MALFORMED:
        raise invalid("the request is malformed")
    if outcome is Outcome.ACT_REFUSED:
        raise Refusal(grpc.StatusCode.FAILED_PRECONDITION, _SEALED_MESSAGE, reason=outcome.name)
    if outcome is Outcome.LOG_FULL:
        raise Refusal(grpc.StatusCode.INVALID_ARGUMENT, _LOG_FULL_MESSAGE, reason=outcome.name)
    return outcome


class OfficerAuthorizer:
    """Authorizes officers by role.

    In `lab` mode anyone is an officer. `is_revoked` checks a certificate (PEM).
    """

    def __init__(self, *, lab: bool, is_revoked: Callable[[bytes], bool]) -> None:
        self.lab = lab
        self._is_revoked = is_revoked

    def has_role(self, context: Context, *roles: str) -> bool:
        """Return whether the caller has one of the roles."""
        try:
            self.check(context, *roles)
        except Refusal:
            return False
        return True

    def check(self, context: Context, *roles: str) -> Officer:
        """Return the calling officer. Raises Refusal if they have none of the roles."""
        caller = calling_officer(context)
        if self.lab:
            return caller
        certificate = certificate_of(context)
        if certificate is not None and self._is_revoked(certificate):
            log.warning("refused the revoked certificate of %r", caller.name)
            raise Refusal(
                grpc.StatusCode.PERMISSION_DENIED,
                "this certificate was revoked; ask the operator who has ca.key for a new one",
            )
        if caller.roles.isdisjoint(roles):
            allowed = " or the ".join(roles)
            raise Refusal(
                grpc.StatusCode.PERMISSION_DENIED,
                f"this needs the certificate of the {allowed}, on the officers' port",
            )
        return caller

    def reader(self, context: Context, read_token: bytes) -> Reader:
        """Return the caller of a query. In lab mode nobody reads as an officer."""
        is_officer = not self.lab and self.has_role(context, REGISTRAR, OPERATOR)
        return Reader(read_token, sees_all=is_officer)

    def lister(self, context: Context, *, include_members_only: bool) -> Reader:
        """Return the caller of a list. Only an officer who asks for them sees hidden elections."""
        sees_all = include_members_only and self.has_role(context, REGISTRAR, OPERATOR)
        return Reader(sees_all=sees_all)

    def signer(self, context: Context) -> OfficerKey | None:
        """Return the caller's certificate for the audit log, or None in lab mode."""
        return presented_key(context, lab=self.lab)


Answer = TypeVar("Answer")


def streaming_rpc(method: Callable[P, AsyncIterator[Answer]]) -> Callable[P, AsyncIterator[Answer]]:
    """Like `unary_rpc`, for a method that yields its responses."""

    @functools.wraps(method)
    async def wrapper(*args: P.args, **kwargs: P.kwargs) -> AsyncIterator[Answer]:
        try:
            async for answer in method(*args, **kwargs):
                yield answer
        except (grpc.aio.AbortError, Refusal):  # the interceptor handles these
            raise
        except Exception as error:  # noqa: BLE001 - every failure has a status
            context = cast(Context, args[-1])
            await abort_for(error, context)

    return wrapper


def check_count(ballots: Sized) -> None:
    """Raise Refusal if a batch has too many ballots."""
    if len(ballots) > MAX_BATCH_BALLOTS:
        raise invalid(f"a message has at most {MAX_BATCH_BALLOTS} ballots, not {len(ballots)}")


def timestamp_us(timestamp: Timestamp) -> int:
    """Return microseconds since 1970 UTC. An invalid timestamp becomes an out-of-range time."""
    if not 0 <= timestamp.nanos < NANOS_PER_SECOND:
        return INVALID_TIME_US
    time_us = timestamp.seconds * 1_000_000 + timestamp.nanos // 1000
    return time_us if limits.is_time(time_us) else INVALID_TIME_US


def timestamp(time_us: int) -> Timestamp:
    """Return a protobuf timestamp."""
    message = Timestamp()
    message.FromMicroseconds(time_us)
    return message


def add_warnings(reply: ActResponse | Election | Draft, warnings: Iterable[Message]) -> None:
    """Add each warning to a reply, as English text and as a code with parameters."""
    for warning in warnings:
        reply.warnings.append(warning)
        params = {name: str(value) for name, value in warning.params.items()}
        reply.warning_codes.add(code=warning.code, params=params)
