"""Helpers for all services: timeouts, error mapping, authorization, paging and timestamps."""

import asyncio
import functools
import logging
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Sized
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
MARGIN = 0.9  # of the client's deadline, so that our response arrives in time
MIN_REQUEST_ID_BYTES = 16
MAX_PAGE = 1000
DEFAULT_PAGE = 100
MAX_OFFSET_DIGITS = 16  # or a voter's number

_FULL = "the audit log is full: officers can make no more changes; set up a new cluster"
_SEALED = "the election is sealed: only an officer's signed action can end it"


def call_timeout(context: Context) -> float:
    """Return the seconds that this call may take."""
    remaining = cast(float | None, context.time_remaining())  # the stubs omit None
    return MAX_CALL_S if remaining is None else max(0.0, min(MAX_CALL_S, remaining * MARGIN))


def unary_rpc(
    method: Callable[P, Coroutine[Any, Any, Reply]],
) -> Callable[P, Coroutine[Any, Any, Reply]]:
    """Map a service method's exceptions to gRPC statuses with a definite or indefinite outcome."""

    @functools.wraps(method)
    async def answer(*args: P.args, **kwargs: P.kwargs) -> Reply:
        try:
            return await method(*args, **kwargs)
        except grpc.aio.AbortError:
            raise
        except Exception as error:  # noqa: BLE001 - every failure has a status
            await abort_for(error, cast(Context, args[-1]))

    return answer


def _status_of(error: Exception) -> tuple[Refusal, str]:
    """Return the status for an exception, and whether its outcome is definite."""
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
    refusal, outcome = _status_of(error)
    known = cast(errors.Trailers, context.trailing_metadata() or ())
    await errors.abort(context, refusal, known, outcome)


async def write_within(context: Context, response: object, timeout_s: float, why: str) -> None:
    """Write one response of a stream. Raises Refusal with `why` if the client does not read it."""
    try:
        async with asyncio.timeout(timeout_s):
            await context.write(response)
    except TimeoutError:
        raise Refusal(grpc.StatusCode.DEADLINE_EXCEEDED, why) from None
    except grpc.aio.InternalError:  # as when it wanted only a record's hash
        raise Refusal(grpc.StatusCode.UNAVAILABLE, "the client has hung up") from None


def outcome_table(enum: Any, **renamed: str) -> dict[Outcome, Any]:  # noqa: ANN401 - any protobuf enum
    """Map outcomes to the values of a response's enum: of the same name, or as `renamed`."""
    prefix = enum.Name(0).removesuffix("UNSPECIFIED")
    values = {name.removeprefix(prefix): value for name, value in enum.items()}
    table = {Outcome[name]: values.pop(value) for name, value in renamed.items()}
    return table | {each: values[each.name] for each in Outcome if each.name in values}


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
    size, after = check_page(size, token)
    if after and not (after.isascii() and after.isdecimal() and len(after) <= MAX_OFFSET_DIGITS):
        raise invalid_field("page_token", "is not one that a previous page returned")
    return size, int(after or 0)


def page_token(next_offset: int) -> str:
    """Return the page token for an offset. Offset 0 means that there is no next page."""
    return str(next_offset) if next_offset else ""


def check_well_formed(outcome: Outcome) -> Outcome:
    """Return the outcome. Raises Refusal for those that the response enums have no value for."""
    if outcome is Outcome.MALFORMED:
        raise invalid("the request is malformed")
    if outcome is Outcome.ACT_REFUSED:
        raise Refusal(grpc.StatusCode.FAILED_PRECONDITION, _SEALED, reason=outcome.name)
    if outcome is Outcome.LOG_FULL:
        raise Refusal(grpc.StatusCode.INVALID_ARGUMENT, _FULL, reason=outcome.name)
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
        if (presented := certificate_of(context)) is not None and self._is_revoked(presented):
            log.warning("refused the revoked certificate of %r", caller.name)
            raise Refusal(
                grpc.StatusCode.PERMISSION_DENIED,
                "this certificate was revoked; ask the operator who has ca.key for a new one",
            )
        if not caller.roles.isdisjoint(roles):
            return caller
        raise Refusal(
            grpc.StatusCode.PERMISSION_DENIED,
            f"this needs the certificate of the {' or the '.join(roles)}, on the officers' port",
        )

    def reader(self, context: Context, read_token: bytes) -> Reader:
        """Return the caller of a query. In lab mode nobody reads as an officer."""
        return Reader(read_token, not self.lab and self.has_role(context, REGISTRAR, OPERATOR))

    def lister(self, context: Context, *, include_members_only: bool) -> Reader:
        """Return the caller of a list, who sees everything only as an officer, and on request."""
        return Reader(sees_all=include_members_only and self.has_role(context, REGISTRAR, OPERATOR))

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
            await abort_for(error, cast(Context, args[-1]))

    return wrapper


def check_count(ballots: Sized) -> None:
    """Raise Refusal if a batch has too many ballots."""
    if len(ballots) > MAX_BATCH_BALLOTS:
        raise invalid(f"a message has at most {MAX_BATCH_BALLOTS} ballots, not {len(ballots)}")


def timestamp_us(timestamp: Timestamp) -> int:
    """Return microseconds since 1970 UTC. An invalid timestamp becomes an out-of-range time."""
    if not 0 <= timestamp.nanos < 10**9:
        return limits.LATEST_US + 1
    time_us = timestamp.seconds * 1_000_000 + timestamp.nanos // 1000
    return time_us if limits.is_time(time_us) else limits.LATEST_US + 1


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
