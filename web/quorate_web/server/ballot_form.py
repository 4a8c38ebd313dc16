"""The ballot as an HTML form: instructions, parsing, and the summary for review.

The fields of question N (from 0) begin with `qN`: `q0` has the numbers of the chosen choices, and
`q0.3` the rank or score of choice 3. So a ballot travels from page to page as it was filled in.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import filterfalse
from typing import NamedTuple, cast

from quorate_counting import Question
from quorate_counting.answers import Answer, check
from quorate_counting.definition import Definition
from quorate_counting.paper import display_order, named_choices, offered
from quorate_counting.questions import ABSTAIN, YES_NO_GRADES
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import Text, lazy

Withdrawn = Mapping[str, Collection[int]]
"""By question id, the candidates who have withdrawn."""


class BallotQuestion(NamedTuple):
    """A question as one voter sees it. `question` has the bounds that withdrawals leave."""

    question: Question
    order: tuple[int, ...]
    """The choices that are offered."""
    withdrawn: tuple[int, ...]
    weight_unit: str = ""

    @property
    def instructions(self) -> list[Text]:
        """The sentences that explain how to answer."""
        return list(instructions(self.question, self.withdrawn))

    @property
    def offers_blank(self) -> bool:
        """Whether a single choice has an option for no answer."""
        return _offers_blank(self.question)


def lay_out(
    definition: Definition, seed: str, withdrawn: Withdrawn | None = None
) -> list[BallotQuestion]:
    """Return the questions for a ballot form. The same `seed` gives the same order."""
    laid_out = list[BallotQuestion]()
    for question in definition.questions:
        gone = (withdrawn or {}).get(question.id, ())
        order = display_order(question, seed, gone)
        shown = offered(question, gone)
        laid_out.append(BallotQuestion(shown, tuple(order), tuple(gone), definition.weight_unit))
    return laid_out


def instructions(question: Question, withdrawn: Collection[int] = ()) -> Iterator[Text]:
    """Yield the sentences that explain how to answer a question. A motion needs none."""
    if question.counting_method.is_motion:
        return
    yield from _seats(question, len(question.candidates) - len(withdrawn))
    if question.kind == "choosing":
        yield from _choosing_instructions(question)
    elif question.kind == "ranking":
        yield from _ranking_instructions(question, len(question.choices) - len(withdrawn))
    else:
        yield from _scoring_instructions(question, len(question.choices) - len(withdrawn))
    if _offers_blank(question) and not _is_up_to(question):
        yield lazy("You may leave this question blank.")


def _is_up_to(question: Question) -> bool:
    return question.kind == "choosing" and question.min == 1


def _offers_blank(question: Question) -> bool:
    """Return whether to point out a blank answer. Beside a motion's Abstain it adds nothing."""
    return question.blank and not (
        question.counting_method.is_motion and question.choices[ABSTAIN:]
    )


def _seats(question: Question, candidates: int) -> Iterator[Text]:
    seats = question.seats
    if seats == 1:
        return
    if question.counting_method.lists:
        yield lazy("The lists share %(seats)s seats in proportion to their votes.", seats=seats)
        return
    if not _is_up_to(question) or question.max != seats:
        yield lazy("There are %(seats)s seats.", seats=seats)
    if candidates < seats:
        yield lazy("There are fewer candidates, so not every seat will be filled.")


def _choosing_instructions(question: Question) -> Iterator[Text]:
    bounds = {"min": question.min, "max": question.max}
    if question.counting_method.lists:
        yield lazy("Choose one list.")
    elif question.max == 1:
        yield lazy("Choose one.")
    elif question.min == question.max:
        yield lazy("Choose exactly %(max)s.", **bounds)
    elif question.min == 1:
        yield lazy("Choose up to %(max)s.", **bounds)
    else:
        yield lazy("Choose %(min)s to %(max)s.", **bounds)


def _ranking_instructions(question: Question, choices: int) -> Iterator[Text]:
    bounds = {"min": question.min, "max": question.max}
    yield lazy("Give your first choice a 1, your second a 2, and so on.")
    if question.counting_method.equal_ranks:
        yield lazy("Choices that you like equally may have the same number.")
    if question.min == question.max:
        yield lazy("Rank exactly %(max)s.", **bounds)
    elif question.min > 1 or question.max < choices:
        yield lazy("Rank %(min)s to %(max)s.", **bounds)
    else:
        yield lazy("You need not rank all of them.")
    if question.no_opinion:
        yield lazy("If you have no opinion on a choice, leave it unranked: that is not last place.")
    if question.counting_method.transfers_surplus:
        yield lazy("A later choice counts only once your earlier ones are elected or excluded.")


def _scoring_instructions(question: Question, choices: int) -> Iterator[Text]:
    method = question.counting_method
    bounds = {"min": question.min, "max": question.max}
    if method.yes_or_no:
        yield lazy("Vote on each candidate. Skipping one counts as an abstention.")
    elif question.grades:
        yield lazy("Give each choice a grade.")
    else:
        best = question.best
        yield lazy("Give each choice 0 to %(best)s points. More points are better.", best=best)
    if question.min == question.max < choices:
        yield lazy("Answer for exactly %(max)s of them.", **bounds)
    elif question.min < question.max and (question.min > 1 or question.max < choices):
        yield lazy("Answer for %(min)s to %(max)s of them.", **bounds)
    if "runoff" in method.round_steps:
        yield lazy("Of the two with the most points, your vote goes to the one you score higher.")


_FIELD = re.compile(r"q[0-9]{1,2}(\.[0-9]{1,3})?")
_NUMBER = re.compile(r"[0-9]{1,3}")


class AnswerError(NamedTuple):
    """An invalid answer. `question` is its index, from 0."""

    question: int
    message: Text


class _InvalidAnswerError(Exception):
    def __init__(self, message: Text) -> None:
        self.message = message


def read_ballot(
    questions: Sequence[Question], filled: FormFields, withdrawn: Withdrawn | None = None
) -> tuple[tuple[Answer, ...], list[AnswerError]]:
    """Return the answers to all questions, and the errors. An invalid answer is returned blank.

    An answer may still name a withdrawn candidate, since the form may be older than the withdrawal.
    Pass each answer through `complete` before casting it.
    """
    answers: list[Answer] = []
    errors: list[AnswerError] = []
    for number, question in enumerate(questions):
        answer: Answer = ()
        try:
            answer = _READERS[question.kind](question, f"q{number}", filled)
            if check(question, answer):
                _check(offered(question, (withdrawn or {}).get(question.id, ())), answer)
        except _InvalidAnswerError as invalid:
            answer = ()
            errors.append(AnswerError(number, invalid.message))
        answers.append(answer)
    return tuple(answers), errors


def carried(filled: FormFields) -> dict[str, list[str]]:
    """Return the ballot's fields, which the next form carries along."""
    return {
        name: values
        for name, values in filled.items()
        if name in {"election", "id", "owner", "seen"} or _FIELD.fullmatch(name)
    }


def is_outdated(filled: FormFields, changes: int) -> bool:
    """Return whether a cast says that its voter has `seen` fewer notices and withdrawals."""
    seen = form_value(filled, "seen")
    return bool(_NUMBER.fullmatch(seen)) and int(seen) < changes


def close_ranks(questions: Sequence[Question], filled: FormFields, gone: Withdrawn) -> FormFields:
    """Return a form in which the choices behind a withdrawn candidate have moved up."""
    moved = dict(filled)
    for number, question in enumerate(questions):
        if question.kind == "ranking" and (out := set(gone.get(question.id, ()))):
            with suppress(_InvalidAnswerError):
                ranks = cast("list[list[int]]", _read_ranking(question, f"q{number}", filled))
                for place, rank in enumerate(filterfalse(out.issuperset, ranks), 1):
                    moved |= {f"q{number}.{choice}": [str(place)] for choice in rank}
    return moved


def _read_choices(question: Question, field: str, filled: FormFields) -> Answer:
    chosen = {
        _parse_int(value, len(question.choices) - 1) for value in filled.get(field, ()) if value
    }
    return tuple(sorted(chosen))


def _read_ranking(question: Question, field: str, filled: FormFields) -> Answer:
    ranks = defaultdict[int, list[int]](list)
    for choice in range(len(question.choices)):
        if value := form_value(filled, f"{field}.{choice}").strip():
            ranks[_parse_int(value, len(question.choices))].append(choice)
    if not question.counting_method.equal_ranks:
        for place, (rank, choices) in enumerate(sorted(ranks.items()), 1):
            if len(choices) > 1:
                names = ", ".join(question.choices[choice] for choice in choices)
                raise _InvalidAnswerError(
                    lazy(
                        "Only one choice can be number %(rank)s: %(names)s.", rank=rank, names=names
                    )
                )
            if rank != place:
                raise _InvalidAnswerError(
                    lazy(
                        "Your ranking skips number %(rank)s. Number your choices 1, 2, 3 without "
                        "gaps.",
                        rank=place,
                    )
                )
    return tuple(tuple(choices) for _, choices in sorted(ranks.items()))


def _read_scores(question: Question, field: str, filled: FormFields) -> Answer:
    scores = tuple(
        _parse_int(value, question.best)
        if (value := form_value(filled, f"{field}.{choice}").strip())
        else -1
        for choice in range(len(question.choices))
    )
    return scores if max(scores) >= 0 else ()


def _parse_int(value: str, most: int) -> int:
    """Read a number from 0 to `most`."""
    if not _NUMBER.fullmatch(value.strip()) or int(value) > most:
        raise _InvalidAnswerError(lazy("Enter a whole number from 0 to %(most)s.", most=most))
    return int(value)


def _check(question: Question, answer: Answer) -> None:
    """Raise an error if the number of choices is wrong. The cluster validates the ballot again."""
    if not check(question, answer):
        return
    if not answer:
        raise _InvalidAnswerError(lazy("Please answer this question; it can't be left blank."))
    named = len(named_choices(question, answer))
    if question.min == question.max:
        exactly = lazy(
            "You chose %(named)s. Choose exactly %(max)s.", max=question.max, named=named
        )
        raise _InvalidAnswerError(exactly)
    values = {"min": question.min, "max": question.max, "named": named}
    raise _InvalidAnswerError(lazy("You chose %(named)s. Choose %(min)s to %(max)s.", **values))


_READERS = {"choosing": _read_choices, "ranking": _read_ranking, "scoring": _read_scores}


class SummaryLine(NamedTuple):
    """A choice, or some that share a rank. `what`: its rank, score or grade, or ""."""

    names: tuple[str, ...]
    what: str = ""


class AnswerSummary(NamedTuple):
    """One answer, in the voter's order. `left` counts the choices without a rank or score."""

    question: Question
    lines: Sequence[SummaryLine]
    left: int
    withdrawn: Collection[str] = ()
    """The withdrawn candidates that the answer names."""


def summarize_answer(
    question: Question, answer: Answer, withdrawn: Collection[int] = ()
) -> AnswerSummary:
    """Return an answer as the review page shows it."""
    named = named_choices(question, answer)
    if answer and question.kind == "scoring" and question.counting_method.yes_or_no:
        abstain = YES_NO_GRADES.index("Abstain")
        scores = enumerate(cast("tuple[int, ...]", answer))
        answer = tuple(score if at in named or at in withdrawn else abstain for at, score in scores)
    summary = _summarize(question, answer)
    left = max(0, summary.left - len(set(withdrawn) - named))
    return summary._replace(
        left=left, withdrawn=[question.choices[at] for at in withdrawn if at in named]
    )


def _summarize(question: Question, answer: Answer) -> AnswerSummary:
    names = question.choices
    if not answer:
        return AnswerSummary(question, (), 0)
    if question.kind == "choosing":
        chosen = cast("tuple[int, ...]", answer)
        return AnswerSummary(question, [SummaryLine((names[choice],)) for choice in chosen], 0)
    if question.kind == "ranking":
        ranks = cast("tuple[tuple[int, ...], ...]", answer)
        lines = [
            SummaryLine(tuple(names[c] for c in rank), str(n)) for n, rank in enumerate(ranks, 1)
        ]
        return AnswerSummary(question, lines, len(names) - sum(map(len, ranks)))
    scores = cast("tuple[int, ...]", answer)
    best_first = sorted(range(len(names)), key=lambda choice: -scores[choice])
    scored = [
        SummaryLine(
            (names[choice],),
            question.grades[scores[choice]] if question.grades else str(scores[choice]),
        )
        for choice in best_first
        if scores[choice] >= 0
    ]
    return AnswerSummary(question, scored, len(names) - len(scored))
