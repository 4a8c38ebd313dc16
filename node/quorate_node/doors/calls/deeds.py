"""A line in the log for each change that an officer asks for: who, what, the outcome, the request.

Rule 1. Never whom or what it was about: no voter, no election, no group.
Rule 2. A change is a request with an id, or one for the roll or the members, which need none. One
        with a token is a voter's, whoever sends it.
Rule 3. Of voters' calls only what the cluster failed to do is told, without a name, to who debugs.
"""

import logging

import grpc
from google.protobuf.message import Message

from quorate_node.doors.calls.ledger import Fate, fate_of
from quorate_node.doors.calls.refusing import Context, Served
from quorate_node.identity.officers import officer

log = logging.getLogger("quorate_node.deeds")  # not of `doors`, whose lines are counted

_FAILURES = (Fate.NOT_DONE, Fate.UNKNOWN, Fate.FAILED)
_WITHOUT_ID = (
    "voting.eVoting/RegisterVoter",
    "voting.eVoting/UnregisterVoter",
    "quorate.v1.MemberService/PutMember",
    "quorate.v1.MemberService/RemoveMember",
)


def told(method: str, serve: Served) -> Served:
    """Wrap a service's method, so that the log tells of officers' changes."""

    async def tell(request: object, context: Context) -> object:
        try:
            answer = await serve(request, context)
        except grpc.aio.AbortError as flaw:
            _tell(method, request, context, fate_of(flaw))
            raise
        _tell(method, request, context, answer)
        return answer

    return tell


def _tell(method: str, request: object, context: Context, end: object) -> None:
    request_id: bytes = getattr(request, "request_id", b"") or getattr(request, "id", b"")
    if not request_id and method not in _WITHOUT_ID:
        return
    if hasattr(request, "token"):
        if end in _FAILURES:
            _write(logging.DEBUG, "a voter", method, str(end), request_id)
    elif (who := officer(context)).roles:
        _write(logging.INFO, f"officer {who.name}", method, _outcome(end), request_id)


def _write(level: int, who: str, method: str, outcome: str, request_id: bytes) -> None:
    deed = {"who": who, "method": method, "outcome": outcome, "request_id": request_id.hex()}
    shown = request_id.hex() or "without an id"
    log.log(level, "%s: %s: %s (request %s)", who, method, outcome, shown, extra={"fields": deed})


def _outcome(end: object) -> str:
    """Return the answer's outcome by its name, as `registered`; of the course's, by its number."""
    if not isinstance(end, Message):
        return str(end)
    fields = end.DESCRIPTOR.fields_by_name
    if "code" in fields:
        return f"code {getattr(end, 'code')}"  # noqa: B009 - no type has it
    kind = fields["outcome"].enum_type if "outcome" in fields else None
    if kind is None:
        return Fate.ANSWERED
    number: int = getattr(end, "outcome")  # noqa: B009 - no type has it
    prefix = kind.values_by_number[0].name.removesuffix("UNSPECIFIED")
    return kind.values_by_number[number].name.removeprefix(prefix).lower()
