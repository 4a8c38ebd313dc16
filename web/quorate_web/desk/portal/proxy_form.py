"""The fields of a proxy form, which the portal and the desk share.

A vote's fields are those of its ballot, behind a prefix. The prefix follows from the vote's name
and wording, so an answer never moves to a wording that its form did not show.
"""

from collections.abc import Iterator, Mapping, Sequence
from hashlib import sha256
from typing import Any, NamedTuple

from quorate_client import Meeting, MeetingVote
from quorate_counting.publishing.sentences import Translate
from quorate_office.agenda_numbers import vote_numbers
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.meetings.absence import MAX_TEXT_CHARS, describe, instruct, instructable
from quorate_office.meetings.proxy_requests import Instruction, Request
from quorate_office.meetings.votes import is_unopened
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.server.ballot_form import BallotQuestion, lay_out, read_ballot
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import lazy

_NONE = "none"
_CHANGED = lazy("The agenda has changed. Check your instructions, and send the form again.")
_NO_HOLDER = lazy("Either choose the chair, or write one person's name.")


class FormItem(NamedTuple):
    """A vote on the form. `given` is the stored instruction, in words."""

    vote: MeetingVote
    number: str
    prefix: str
    wording: str
    papers: Sequence[BallotQuestion]
    given: str
    is_outdated: bool


def _prefix(vote: MeetingVote) -> str:
    return f"v{sha256((wording_digest(vote.draft) + vote.name).encode()).hexdigest()[:12]}-"


def form_items(meeting: Meeting, request: Request, gettext: Translate) -> Iterator[FormItem]:
    """Yield the votes that are yet to open, or still have an instruction."""
    numbers = vote_numbers(meeting)
    for vote in meeting.votes:
        if (given := request.instructions.get(vote.name)) or is_unopened(vote):
            is_offered = is_unopened(vote) and not vote.draft.secret
            yield FormItem(
                vote,
                numbers[vote.name],
                _prefix(vote),
                wording_digest(vote.draft),
                lay_out(vote.draft.definition(meeting.terms, 0), request.login) * is_offered,
                describe(given, vote, gettext) if given else "",
                given is not None and not given.fits(vote),
            )


def ballot_fields(instruction: Instruction, vote: MeetingVote) -> dict[str, list[str]]:
    """Return an instruction as the fields of its vote's ballot; none after an amendment."""
    fields = dict[str, list[str]]()
    answers: Sequence[Any] = instruction.answers if instruction.fits(vote) else ()
    for at, answer in enumerate(answers):
        if answer is None:
            continue
        if (kind := vote.draft.questions[at].kind) == "choosing" or not answer:
            fields[f"q{at}"] = [*map(str, answer)] or [""]
        elif kind == "ranking":
            fields |= {f"q{at}.{it}": [str(n)] for n, rank in enumerate(answer, 1) for it in rank}
        else:
            fields |= {f"q{at}.{it}": [str(score)] for it, score in enumerate(answer) if score >= 0}
    return fields


def filled_from(meeting: Meeting, request: Request) -> dict[str, list[str]]:
    """Return the form as a stored request fills it in."""
    is_chair = request.stands and not request.holder
    filled = {"holder": [request.holder], "chair": ["yes" * is_chair]}
    for vote in instructable(meeting):
        if given := request.instructions.get(vote.name):
            filled |= {_prefix(vote) + name: it for name, it in ballot_fields(given, vote).items()}
    return filled


def read_request(
    meeting: Meeting, filled: FormFields
) -> tuple[str | None, Mapping[str, Instruction]]:
    """Return the holder and the instructions, for `absence.submit`. Raises FormError."""
    if "withdraw" in filled:
        return None, {}
    holder = form_value(filled, "holder").strip()
    errors = list[FieldError]()
    if bool(holder) == bool(form_value(filled, "chair")) or len(holder) > MAX_TEXT_CHARS:
        errors.append(FieldError("holder", _NO_HOLDER))
    votes = {_prefix(it): it for it in instructable(meeting)}
    given = dict[str, Instruction]()
    if votes.keys() != (shown := set(filled.get("item", ()))):
        errors += [FieldError(it, _CHANGED) for it in sorted(votes.keys() - shown) or ["items"]]
    for prefix, vote in votes.items():
        own = {
            name.removeprefix(prefix): values
            for name, values in filled.items()
            if name.startswith(prefix) and values != [_NONE] and (any(values) or "." not in name)
        }
        answered = {name.partition(".")[0] for name in own}
        answers, invalid = read_ballot(vote.draft.questions, own)
        errors += [
            FieldError(prefix, it.message) for it in invalid if f"q{it.question}" in answered
        ]
        wanted = [each if f"q{at}" in answered else None for at, each in enumerate(answers)]
        if any(each is not None for each in wanted):
            made = instruct(vote, wanted)
            given[vote.name] = made._replace(wording="") if "earlier" in own else made
    if errors:
        raise FormError(*errors)
    return holder, given
