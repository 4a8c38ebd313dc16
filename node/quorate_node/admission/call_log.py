"""Metrics for every call, and a log line for every change that an officer requests.

Metrics get only the method, the outcome and the duration, never the caller or the request.

Rule 1. A log line has the officer, the method, the outcome and the request id. It never names a
        voter, an election or a group.
Rule 2. A request counts as a change if it has an id. A few changes of the roll or of the cluster's
        members have none, and are listed by name. A request with a token is always a voter's.
Rule 3. A voter's call is logged only if the cluster failed it, at debug level and without a name.
Rule 4. An officers' desk may commit to the replicated store hundreds of times a second. That is
        logged at debug level, unless the commit has `purge`, which makes the nodes remove all
        earlier values from their disks.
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
    code, certainty = abort_status(error)
    outcome = _OUTCOMES.get(code, CallOutcome.REFUSED)
    if outcome is CallOutcome.NOT_DONE and certainty != DEFINITE:
        return CallOutcome.UNKNOWN
    return outcome


def with_metrics(method: str, serve: Method, observer: CallObserver) -> Method:
    """Wrap a handler so that `observer` receives each finished call."""

    async def serve_and_measure(request: object, context: Context) -> object:
        started = perf_counter()
        outcome = CallOutcome.GONE  # stays if the task is cancelled
        try:
            response = await serve(request, context)
        except grpc.aio.AbortError as error:
            outcome = call_outcome(error)
            raise
        except Exception:
            outcome = CallOutcome.FAILED
            raise
        else:
            outcome = CallOutcome.ANSWERED
            return response
        finally:
            observer(method, outcome, perf_counter() - started)

    return serve_and_measure


# Operators filter by this name. It is outside `admission`, whose lines are rate limited.
log = logging.getLogger("quorate_node.deeds")

_FAILURES = (CallOutcome.NOT_DONE, CallOutcome.UNKNOWN, CallOutcome.FAILED)
_STORE_SERVICE = "quorate.v1.StoreService/"
_CHANGES_WITHOUT_ID = (
    "voting.eVoting/RegisterVoter",
    "voting.eVoting/UnregisterVoter",
    "quorate.v1.MemberService/PutMember",
    "quorate.v1.MemberService/RemoveMember",
)


def with_change_log(method: str, serve: Method) -> Method:
    """Wrap a service method so that officers' changes are logged."""

    async def serve_and_log(request: object, context: Context) -> object:
        try:
            response = await serve(request, context)
        except grpc.aio.AbortError as error:
            _log_change(method, request, context, call_outcome(error))
            raise
        _log_change(method, request, context, response)
        return response

    return serve_and_log


def _log_change(method: str, request: object, context: Context, result: object) -> None:
    """Log a call if it is a change. `result` is its response, or its CallOutcome if it failed."""
    request_id: bytes = getattr(request, "request_id", b"") or getattr(request, "id", b"")
    if not request_id and method not in _CHANGES_WITHOUT_ID:
        return

    if hasattr(request, "token"):  # rule 3
        if result in _FAILURES:
            _write_line(logging.DEBUG, "a voter", method, str(result), request_id)
        return

    officer = calling_officer(context)
    if not officer.roles:
        return
    is_routine = method.startswith(_STORE_SERVICE) and not getattr(request, "purge", False)
    level = logging.DEBUG if is_routine else logging.INFO  # rule 4
    _write_line(level, f"officer {officer.name}", method, _describe_result(result), request_id)


def _write_line(level: int, caller: str, method: str, outcome: str, request_id: bytes) -> None:
    fields = {"who": caller, "method": method, "outcome": outcome, "request_id": request_id.hex()}
    id_text = request_id.hex() or "without an id"
    log.log(
        level, "%s: %s: %s (request %s)", caller, method, outcome, id_text, extra={"fields": fields}
    )


def _describe_result(result: object) -> str:
    """Return a response's outcome by name, or its code in the course API."""
    if not isinstance(result, Message):
        return str(result)
    fields = result.DESCRIPTOR.fields_by_name
    if "code" in fields:
        code: int = getattr(result, "code")  # noqa: B009 - `Message` does not declare it
        return f"code {code}"

    outcome_enum = fields["outcome"].enum_type if "outcome" in fields else None
    if outcome_enum is None:
        return CallOutcome.ANSWERED
    number: int = getattr(result, "outcome")  # noqa: B009 - `Message` does not declare it
    # All values share a prefix, as in ACT_OUTCOME_UNSPECIFIED (always 0) and ACT_OUTCOME_DONE.
    prefix = outcome_enum.values_by_number[0].name.removesuffix("UNSPECIFIED")
    return outcome_enum.values_by_number[number].name.removeprefix(prefix).lower()
