"""A nominee's answer, with their statement and photo, and an officer's refusal or confirmation."""

from functools import partial
from typing import NamedTuple
from unicodedata import normalize

from quorate_client.errors import local_error
from quorate_common.attachments import MAX_STATEMENT_FILE_BYTES
from quorate_counting.details import MAX_STATEMENT_BYTES
from quorate_counting.display import visible
from quorate_office.election_toml.attachments import Attachment, prepare_photo
from quorate_office.nominating.ballots import Ballot
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.proposals import tidy_line
from quorate_office.nominations.eligibility import CONFIRMATIONS
from quorate_office.nominations.records import Nomination, State, StepKind

MAX_REASON_CHARS = 200
MAX_CALL_PHOTO_BYTES = 32 << 20
"""For all photos of a call: an eighth of a shared store."""


class Answer(NamedTuple):
    """A nominee's form. One who does not accept keeps their statement and photo, to change back.

    Attributes:
        seen: the nomination's `changed_us` when the form was shown.
        upload: a new photo as it was sent, or b"".
    """

    accepts: bool
    seen: str
    statement: str = ""
    upload: bytes = b""
    removes_photo: bool = False
    is_on_paper: bool = False


def max_statement_bytes(ballot: Ballot) -> int:
    """Return the size of the longest statement that a ballot can have."""
    return MAX_STATEMENT_FILE_BYTES if ballot.has_attachments else MAX_STATEMENT_BYTES


def _tidy_statement(ballot: Ballot, text: str) -> str:
    lines = "\n".join(text.splitlines())
    statement = normalize("NFC", visible(lines, keep="\n\t", replacement=" ")).strip()
    content = statement.encode()
    fitting = content[: max_statement_bytes(ballot)].decode(errors="ignore")
    if excess := len(statement) - len(fitting):
        problem = f"the statement is too long; shorten it by {excess} characters"
        raise local_error(problem, code="nominations-statement-long", excess=excess)
    return statement


def answer(live: LiveCall, nomination_id: str, given: Answer) -> None:
    """Store a nominee's answer. The caller knows that it comes from them, or from an officer."""
    live.require_editable(live.nomination(nomination_id).office, by_officer=given.is_on_paper)
    statement = _tidy_statement(live.ballot, given.statement) if given.accepts else ""
    photo = None
    if given.accepts and given.upload and live.ballot.has_attachments:
        photo = prepare_photo(given.upload)
    elif given.accepts and given.removes_photo:
        photo = Attachment("", b"")

    def update() -> None:
        old = live.nomination(nomination_id)
        _require_answerable(old)
        new = old._replace(state=_state_after(old, given))
        if given.accepts:
            new = new._replace(statement=statement, photo=photo.digest if photo else old.photo)
        if new == old:
            return
        if given.seen != str(old.changed_us):
            problem = "this nomination has changed since you saw it; check it again"
            raise local_error(problem, code="nominations-changed")
        new = new._replace(changed_us=max(live.now_us, old.changed_us + 1))
        if new.state != old.state:
            new = new._replace(answered_us=live.now_us, is_on_paper=given.is_on_paper)
        live.records.put(live.call, new)
        if given.is_on_paper:
            live.note_step(StepKind.EDITED if new.state == old.state else StepKind(new.state), new)
        if photo and new.photo != old.photo:
            _store_photo(live, new, photo.content)

    live.change(update)


def _require_answerable(nomination: Nomination) -> None:
    if nomination.reason:
        problem = "this nomination was refused; take the refusal back first"
        raise local_error(problem, code="nominations-refused")
    if nomination.state == "unmatched":
        problem = "say first which member this name means"
        raise local_error(problem, code="nominations-unmatched")


def _state_after(old: Nomination, given: Answer) -> State:
    if given.accepts:
        return "accepted"
    return "withdrawn" if old.state in {"accepted", "withdrawn"} else "declined"


def _store_photo(live: LiveCall, nomination: Nomination, content: bytes) -> None:
    live.records.put_photo(nomination, content)
    if content and live.records.photo_bytes(live.call) > MAX_CALL_PHOTO_BYTES:
        problem = "there is no room for more photos; leave this one out"
        raise local_error(problem, code="nominations-photos-full")


def refuse(live: LiveCall, nomination_id: str, reason: str) -> None:
    """Refuse a nomination. Its nominee, and the members who have named them so far, are told."""
    reason = tidy_line(reason, MAX_REASON_CHARS)
    if not reason:
        raise local_error("give the reason for the refusal", code="nominations-reason-missing")
    _set_reason(live, nomination_id, reason)


def take_back_refusal(live: LiveCall, nomination_id: str) -> None:
    """Let a refused nomination stand as it did before."""
    _set_reason(live, nomination_id, "")


def confirm(live: LiveCall, nomination_id: str) -> None:
    """Let a nominee stand who may not vote on the question, or has left the member list."""
    live.require_editable(live.nomination(nomination_id).office, by_officer=True)
    for nomination in live.judged_nominations():
        if nomination.id == nomination_id and nomination.doubt:
            live.change(partial(live.note_step, CONFIRMATIONS[nomination.doubt], nomination))


def _set_reason(live: LiveCall, nomination_id: str, reason: str) -> None:
    def update() -> None:
        nomination = live.nomination(nomination_id)
        live.require_editable(nomination.office, by_officer=True)
        if nomination.reason == reason:
            return
        live.records.put(live.call, nomination._replace(reason=reason))
        live.note_step(StepKind.REFUSED if reason else StepKind.TOOK_BACK_REFUSAL, nomination)
        for proposal in nomination.proposals:
            live.records.put_proposal(nomination, proposal._replace(reason=reason))

    live.change(update)
