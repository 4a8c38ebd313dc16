"""Metrics for every call, and a log line for every change that an officer requests.

Metrics get only the method, the outcome and the duration, never the caller or the request.

Rule 1. A log line has the officer, the method, the outcome and the request id. It never names a
        voter, an election or a group.
Rule 2. A change is a request with an id, or a request about the roll or the members, which needs
        none. A request with a token always counts as a voter's.
Rule 3. A voter's call is logged only if the cluster failed it, at debug level and without a name.
Rule 4. A desk may commit to its store hundreds of times a second. That is logged at debug level,
        unless it asks for a purge.
"""

import logging
from collections.abc import Callable
from enum import StrEnum
from time import perf_counter

import grpc
from google.protobuf.message import Message

from quorate_node.auth.officers import calling_officer
from quorate_node.errors import (
    DEFINITE,
    Context,
    Method,
    abort_status,
)

CallObserver = Callable[[str, "CallOutcome", float], None]
"""Receives the method, the outcome and the seconds of each finished call."""


class CallOutcome(StrEnum):
    """How a call ended, from the caller's point of view."""

    ANSWERED = "answered"
    """Includes rejections by the rules of elections."""
    REFUSED = "refused"
    """Invalid: no node would have accepted it."""
    BUSY = "busy"
    """Refused by this node's concurrency limits."""
    NOT_DONE = "not_done"
    """Definitely not done, for lack of a leader or of time."""
    UNKNOWN = "unknown"
    """Possibly done. It is safe to retry."""
    FAILED = "failed"
    """An internal error, which is logged."""
    GONE = "gone"
    """The caller cancelled or disconnected."""


_OUTCOMES = {
    grpc.StatusCode.RESOURCE_EXHAUSTED: CallOutcome.BUSY,
    grpc.StatusCode.UNAVAILABLE: CallOutcome.NOT_DONE,
    grpc.StatusCode.DEADLINE_EXCEEDED: CallOutcome.NOT_DONE,
    grpc.StatusCode.INTERNAL: CallOutcome.FAILED,
}


def call_outcome(error: grpc.aio.AbortError) -> CallOutcome:
    """Return the outcome of an aborted call."""
    code, outcome = abort_status(error)
    result = _OUTCOMES.get(code, CallOutcome.REFUSED)
    return CallOutcome.UNKNOWN if result is CallOutcome.NOT_DONE and outcome != DEFINITE else result


def with_metrics(method: str, serve: Method, observer: CallObserver) -> Method:
    """Wrap a handler so that `observer` receives each finished call."""

    async def count(request: object, context: Context) -> object:
        started = perf_counter()
        result = CallOutcome.GONE
        try:
            answer = await serve(request, context)
            result = CallOutcome.ANSWERED
            return answer  # noqa: TRY300 - the outcome is set just above
        except grpc.aio.AbortError as error:
            result = call_outcome(error)
            raise
        except Exception:
            result = CallOutcome.FAILED
            raise
        finally:
            observer(method, result, perf_counter() - started)

    return count


# Operators filter by this name. It is outside `admission`, whose lines are rate limited.
log = logging.getLogger("quorate_node.deeds")

_FAILURES = (CallOutcome.NOT_DONE, CallOutcome.UNKNOWN, CallOutcome.FAILED)
_STORE = "quorate.v1.StoreService/"
_WITHOUT_ID = (
    "voting.eVoting/RegisterVoter",
    "voting.eVoting/UnregisterVoter",
    "quorate.v1.MemberService/PutMember",
    "quorate.v1.MemberService/RemoveMember",
)


def with_change_log(method: str, serve: Method) -> Method:
    """Wrap a service method so that officers' changes are logged."""

    async def logged(request: object, context: Context) -> object:
        try:
            answer = await serve(request, context)
        except grpc.aio.AbortError as error:
            _log_change(method, request, context, call_outcome(error))
            raise
        _log_change(method, request, context, answer)
        return answer

    return logged


def _log_change(method: str, request: object, context: Context, end: object) -> None:
    request_id: bytes = getattr(request, "request_id", b"") or getattr(request, "id", b"")
    if not request_id and method not in _WITHOUT_ID:
        return
    if hasattr(request, "token"):
        if end in _FAILURES:
            _write(logging.DEBUG, "a voter", method, str(end), request_id)
    elif (who := calling_officer(context)).roles:
        is_routine = method.startswith(_STORE) and not getattr(request, "purge", False)
        level = logging.DEBUG if is_routine else logging.INFO
        _write(level, f"officer {who.name}", method, _outcome(end), request_id)


def _write(level: int, who: str, method: str, outcome: str, request_id: bytes) -> None:
    fields = {"who": who, "method": method, "outcome": outcome, "request_id": request_id.hex()}
    shown = request_id.hex() or "without an id"
    log.log(level, "%s: %s: %s (request %s)", who, method, outcome, shown, extra={"fields": fields})


def _outcome(end: object) -> str:
    """Return a response's outcome by name, or its code in the course API."""
    if not isinstance(end, Message):
        return str(end)
    fields = end.DESCRIPTOR.fields_by_name
    if "code" in fields:
        return f"code {getattr(end, 'code')}"  # noqa: B009 - no type has it
    kind = fields["outcome"].enum_type if "outcome" in fields else None
    if kind is None:
        return CallOutcome.ANSWERED
    number: int = getattr(end, "outcome")  # noqa: B009 - no type has it
    prefix = kind.values_by_number[0].name.removesuffix("UNSPECIFIED")
    return kind.values_by_number[number].name.removeprefix(prefix).lower()
