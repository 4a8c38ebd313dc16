"""The fields of a proxy form, which the portal and the desk share.

A vote's fields are those of its ballot, behind a prefix: `q0` for the first question, or `q0.2` for
its third choice in a ranking or scoring. The prefix follows from the vote's name and wording, so an
answer never moves to a wording that its form did not show.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from hashlib import sha256
from types import MappingProxyType
from typing import Any, NamedTuple

from quorate_client import Meeting, MeetingVote
from quorate_counting import Question
from quorate_counting.answers import Answer
from quorate_counting.paper import named_choices
from quorate_counting.publishing.sentences import Translate
from quorate_counting.written_names import split_answer, written_votes
from quorate_office.instructions.former_wordings import FormerWording, FormerWordings
from quorate_office.instructions.instruction import Instruction
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.meetings.absence import MAX_TEXT_CHARS, describe, instruct, instructable
from quorate_office.meetings.proxy_requests import Request
from quorate_office.meetings.votes import is_unopened
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.server.ballot_form import SOMEBODY_ELSE, BallotQuestion, lay_out, read_ballot
from quorate_web.server.form import Form
from quorate_web.server.i18n import lazy

_NONE = "none"
"""The value of the radio button "No instruction"."""
_CHANGED = lazy("The agenda has changed. Check your instructions, and send the form again.")
_NO_HOLDER = lazy("Either choose the chair, or write one person's name.")


class FormItem(NamedTuple):
    """A vote on the form.

    Attributes:
        number: its number on the agenda.
        prefix: the prefix of its fields.
        wording: the digest of its wording.
        papers: its questions as on a ballot. Empty if it takes no instruction.
        given: the stored instruction in words, or "".
        is_outdated: whether that instruction is for an earlier wording.
        given_for: that earlier wording, or "" if it is not known.
        former: all wordings that the vote has had before.
    """

    vote: MeetingVote
    number: str
    prefix: str
    wording: str
    papers: Sequence[BallotQuestion]
    given: str
    is_outdated: bool
    given_for: str = ""
    former: Sequence[FormerWording] = ()


@dataclass(frozen=True)
class SubmittedRequest:
    """A submitted proxy form. The fields are the arguments of `absence.submit`."""

    seen: str
    holder: str | None
    """Empty for the chair, and None for a withdrawal."""
    instructions: Mapping[str, Instruction]


def _prefix(vote: MeetingVote) -> str:
    digest = sha256((wording_digest(vote.draft) + vote.name).encode()).hexdigest()
    return f"v{digest[:12]}-"


def form_items(
    meeting: Meeting,
    request: Request,
    gettext: Translate,
    wordings: FormerWordings = MappingProxyType({}),
) -> list[FormItem]:
    """Return the votes that are yet to open in the hall, or still have an instruction."""
    numbers = vote_numbers(meeting)
    items = list[FormItem]()
    for vote in meeting.votes:
        instruction = request.instructions.get(vote.name)
        if vote.draft.in_advance or (instruction is None and not is_unopened(vote)):
            continue
        papers = list[BallotQuestion]()
        if is_unopened(vote) and not vote.draft.secret:
            papers = lay_out(vote.draft.definition(meeting.terms, 0), request.login)
        item = FormItem(
            vote=vote,
            number=numbers[vote.name],
            prefix=_prefix(vote),
            wording=wording_digest(vote.draft),
            papers=papers,
            given=describe(instruction, vote, gettext) if instruction else "",
            is_outdated=instruction is not None and not instruction.fits(vote),
            given_for=instruction.earlier_wording(vote, wordings) if instruction else "",
            former=list(wordings.get(vote.name, {}).values()),
        )
        items.append(item)
    return items


def ballot_fields(instruction: Instruction, vote: MeetingVote) -> dict[str, list[str]]:
    """Return an instruction as the fields of its vote's ballot; none after an amendment."""
    if not instruction.fits(vote):
        return {}
    fields = dict[str, list[str]]()
    for index, answer in enumerate(instruction.answers):
        if answer is not None:
            fields |= _answer_fields(f"q{index}", vote.draft.questions[index], answer)
    return fields


def _answer_fields(name: str, question: Question, answer: Sequence[Any]) -> dict[str, list[str]]:
    if not answer:
        return {name: [""]}  # a blank vote
    if question.kind == "choosing":
        return _choosing_fields(name, question, tuple(answer))
    fields = dict[str, list[str]]()
    if question.kind == "ranking":
        for rank, choices in enumerate(answer, 1):
            for choice in choices:
                fields[f"{name}.{choice}"] = [str(rank)]
    else:
        for choice in sorted(named_choices(question, tuple(answer))):
            fields[f"{name}.{choice}"] = [str(answer[choice])]
        if votes_by_name := written_votes(answer):
            fields[f"{name}.w"] = list(votes_by_name)
            fields[f"{name}.wv"] = [str(votes) for votes in votes_by_name.values()]
    return fields


def _choosing_fields(name: str, question: Question, answer: Answer) -> dict[str, list[str]]:
    numbers, written = split_answer(answer)
    ticked = [str(choice) for choice in numbers]
    if written and question.max == 1:
        ticked.append(SOMEBODY_ELSE)
    fields = {name: ticked, f"{name}.w": list(written)}
    return {field: values for field, values in fields.items() if values}


def filled_from(meeting: Meeting, request: Request) -> dict[str, list[str]]:
    """Return the form as a stored request fills it in."""
    is_for_chair = request.stands and not request.holder
    filled = {"holder": [request.holder], "chair": ["yes" if is_for_chair else ""]}
    for vote in instructable(meeting):
        if instruction := request.instructions.get(vote.name):
            for name, values in ballot_fields(instruction, vote).items():
                filled[_prefix(vote) + name] = values
    return filled


def parse_request(meeting: Meeting, form: Form) -> SubmittedRequest:
    """Return a submitted proxy form. Raises FormError."""
    seen = form.value("seen")
    if "withdraw" in form:
        return SubmittedRequest(seen, holder=None, instructions={})
    errors = list[FieldError]()
    holder = form.text("holder")
    names_exactly_one = bool(holder) != form.is_set("chair")
    if not names_exactly_one or len(holder) > MAX_TEXT_CHARS:
        errors.append(FieldError("holder", _NO_HOLDER))

    votes = {_prefix(vote): vote for vote in instructable(meeting)}
    shown_prefixes = set(form.values("item"))
    if votes.keys() != shown_prefixes:
        # If votes were only removed, the error belongs to the heading above them all.
        places = sorted(votes.keys() - shown_prefixes) or ["items"]
        errors += [FieldError(place, _CHANGED) for place in places]

    instructions = dict[str, Instruction]()
    for prefix, vote in votes.items():
        try:
            if instruction := _parse_instruction(form, prefix, vote):
                instructions[vote.name] = instruction
        except FormError as invalid:
            errors += invalid.errors
    if errors:
        raise FormError(*errors)
    return SubmittedRequest(seen, holder, instructions)


def _parse_instruction(form: Form, prefix: str, vote: MeetingVote) -> Instruction | None:
    """Return the instruction for a vote, or None if no question is answered. Raises FormError."""
    fields = _touched_fields(form, prefix)
    answered = {name.partition(".")[0] for name in fields}
    answers, invalid = read_ballot(vote.draft.questions, fields)
    errors = [
        FieldError(prefix, error.message) for error in invalid if f"q{error.question}" in answered
    ]
    if errors:
        raise FormError(*errors)
    wanted = [answer if f"q{index}" in answered else None for index, answer in enumerate(answers)]
    if all(answer is None for answer in wanted):
        return None
    instruction = instruct(vote, wanted)
    if "earlier" in fields:  # the officer has ticked that the paper has another wording
        return instruction._replace(wording="")
    return instruction


def _touched_fields(form: Form, prefix: str) -> dict[str, list[str]]:
    """Return a vote's fields without their prefix, apart from those that give no instruction."""
    fields = dict[str, list[str]]()
    for name, values in form.fields.items():
        # An empty `q0` is a blank vote. An empty `q0.2` is a choice that was left alone.
        is_empty_choice = "." in name and not any(map(str.strip, values))
        if not name.startswith(prefix) or is_empty_choice:
            continue
        if values != [_NONE]:
            fields[name.removeprefix(prefix)] = values
        elif form.text(f"{name}.w"):
            # "No instruction" contradicts a written name, and is refused as a blank vote would be.
            fields[name.removeprefix(prefix)] = [""]
    return fields
