"""The ballot of a new vote on one seat.

Rule 1. Nobody stands who has won a seat of the same question, in any of its votes.
Rule 2. The candidates are the losers of the seat's last vote. Those who hold another office, or
        were only written in, stand only if the officer names them. So may anybody else.
Rule 3. The question keeps its counting method and its rules, but a lone candidate faces yes or no.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple, cast

from quorate_client import LocalError
from quorate_client.errors import local_error
from quorate_common.messages import message_of
from quorate_counting.fields import QuestionError
from quorate_counting.people import worded_like
from quorate_counting.questions import Question
from quorate_counting.same_person import identify, spelling_key
from quorate_counting.written_names import tidy_name
from quorate_office.results.seat_wording import word_question
from quorate_office.results.seats import Seat

_KEPT_FOR_YES_OR_NO = frozenset(
    {"blank", "choices", "description", "details", "id", "majority", "quorum", "text", "weighted"}
)
_FOR_SEVERAL_SEATS = frozenset({"max", "max_per_candidate", "min", "seats", "votes"})


class Candidate(NamedTuple):
    """Somebody who can stand. `holds` is the text of another office that they have won."""

    name: str
    holds: str = ""
    is_written_in: bool = False

    @property
    def is_suggested(self) -> bool:
        """Whether they stand unless the officer says otherwise (rule 2)."""
        return not self.holds and not self.is_written_in


class Field(NamedTuple):
    """Who can stand for a seat, and who cannot (rule 1)."""

    candidates: Sequence[Candidate]
    barred: Sequence[str]

    @property
    def suggested(self) -> list[str]:
        """The names of those who stand unless the officer says otherwise."""
        return [candidate.name for candidate in self.candidates if candidate.is_suggested]


def field_for(seat: Seat, all_seats: Sequence[Seat]) -> Field:
    """Return the field of a seat. `all_seats` are those of its election, set or meeting."""
    barred = [*seat.winners, *seat.holdings[0].others]
    holders = list[tuple[str, str]]()
    for other in all_seats:
        if (other.first.name, other.question.id) == (seat.first.name, seat.question.id):
            barred += other.winners
        elif holder := other.holdings[-1].winner:
            holders.append((holder, other.question.text))

    last = seat.holdings[-1]
    names = [name for name in (*last.losers, *last.written_in) if name not in barred]
    person_of = identify([[*names, *barred], *([holder] for holder, _ in holders)])
    office_of = {person_of[holder]: office for holder, office in holders}
    candidates = [
        Candidate(name, office_of.get(person_of[name], ""), name in last.written_in)
        for name in names
    ]
    return Field(candidates, list(dict.fromkeys(barred)))


def check_names(field: Field, typed: Sequence[str]) -> list[str]:
    """Return the ballot's names, each once and as the first ballot spelt it. Raises LocalError."""
    listed = [candidate.name for candidate in field.candidates]
    spelling_of = {spelling_key(name): name for name in listed}
    barred = set(map(spelling_key, field.barred))
    names = list[str]()
    for text in filter(tidy_name, typed):
        key = spelling_key(tidy_name(text))
        if text in listed:
            names.append(text)
        elif key in barred:
            name = tidy_name(text)
            problem = (
                f"{name} has won a seat in this question, and cannot stand; for a namesake, add "
                "something in brackets"
            )
            raise local_error(problem, code="seat-winner-stands", name=name)
        else:
            names.append(spelling_of.setdefault(key, tidy_name(text)))
    if not names:
        problem = "nobody stands for the seat; add a name"
        raise local_error(problem, code="seat-without-candidate")
    return list(dict.fromkeys(names))


def seat_question(first: Question, names: Sequence[str], language: str) -> Question:
    """Return the question for one seat of `first` (rule 3). Raises LocalError."""
    fields = first.as_json()
    details = cast("Mapping[str, object]", fields.get("details", {}))
    fields["details"] = {name: details[name] for name in names if name in details}
    fields["choices"] = list(names)
    if first.seats > 1:
        fields["text"] = word_question(first.text, language)
    if len(names) == 1:
        fields = {key: value for key, value in fields.items() if key in _KEPT_FOR_YES_OR_NO}
        fields["method"] = "yes-no-abstain"
    else:
        fields = {key: value for key, value in fields.items() if key not in _FOR_SEVERAL_SEATS}
        fields |= _limits(first, len(names) + bool(first.none_of_the_above))
    try:
        return worded_like(first, Question.from_json(fields))
    except QuestionError as error:
        raise LocalError(message_of(error)) from None


def _limits(first: Question, choices: int) -> dict[str, object]:
    """Return the limits that differ from the method's defaults for one seat."""
    limits = dict[str, object]()
    if first.max_yes:
        limits["max_yes"] = 1
    if first.kind == "choosing":
        if first.max <= first.seats and first.max < len(first.choices):  # one cross for each seat
            limits["max"] = 1
        return limits
    if first.counting_method.cumulative:
        return limits
    if first.max < len(first.choices):
        limits["max"] = min(first.max, choices)
    if first.min == len(first.choices) > 1:  # every candidate needs a rank or a score
        limits["min"] = choices
    return limits
