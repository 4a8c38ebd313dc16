"""The ballot as an HTML form: instructions, parsing, and the summary for review.

The fields of question N (from 0) begin with `qN`: `q0` has the numbers of the chosen choices,
`q0.3` the rank, score or votes of choice 3, and `q0.w` the written names, and `q0.wv` their
cumulative votes. So a ballot travels from page to page as it was typed.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import zip_longest
from typing import NamedTuple, cast

from quorate_counting import Question
from quorate_counting.answers import Answer, check
from quorate_counting.definition import Definition
from quorate_counting.paper import display_order, named_choices, offered
from quorate_counting.questions import ABSTAIN, YES_GRADE, YES_NO_GRADES
from quorate_counting.written_names import (
    check_name,
    split_answer,
    tidy_name,
    with_written,
    with_written_votes,
    written_votes,
)
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy

Withdrawn = Mapping[str, Collection[int]]
"""By question id, the indices of the candidates who have withdrawn."""
_NO_SCORE = -1
"""The score of a choice that the voter has skipped."""
SOMEBODY_ELSE = "w"
"""The value of the radio button beside the field for a written name. It chooses nothing."""
_BALLOT_FIELDS = {"election", "id", "owner", "seen"}
"""The fields of a ballot form besides its answers."""
_ANSWER_FIELD = re.compile(r"q[0-9]{1,2}(\.([0-9]{1,3}|wv?))?")
_NUMBER = re.compile(r"[0-9]{1,3}")


class BallotQuestion(NamedTuple):
    """A question as one voter sees it. `question` has the bounds that withdrawals leave."""

    question: Question
    order: tuple[int, ...]
    """The indices of the choices that are offered, in the order of this voter's page."""
    withdrawn: tuple[int, ...]
    weight_unit: str = ""
    has_buttons: bool = False
    """Whether each answer is a button that leads to the review, which saves a tap."""
    previews_booth: bool = False
    """Whether it previews a secret ballot, whose page words a few things differently."""
    has_secret_shares: bool = False
    """Whether it previews a secret ballot with unequal weights."""

    @property
    def instructions(self) -> list[Text]:
        """The sentences that explain how to answer."""
        return list(instructions(self.question, self.withdrawn))

    @property
    def offers_blank(self) -> bool:
        """Whether a single choice has an option for no answer."""
        return _offers_blank(self.question)

    @property
    def limits_yes_votes(self) -> bool:
        """Whether a voter may not say yes to every choice that is offered."""
        return _limits_yes_votes(self.question, len(self.order))


def lay_out(
    definition: Definition, seed: str, withdrawn: Withdrawn | None = None
) -> list[BallotQuestion]:
    """Return the questions for a ballot form. The same `seed` gives the same order."""
    ballot_questions = list[BallotQuestion]()
    for question in definition.questions:
        withdrawn_choices = _withdrawn_from(question, withdrawn)
        ballot_questions.append(
            BallotQuestion(
                question=offered(question, withdrawn_choices),
                order=tuple(display_order(question, seed, withdrawn_choices)),
                withdrawn=tuple(withdrawn_choices),
                weight_unit=definition.weight_unit,
                has_buttons=_is_answered_by_buttons(definition),
            )
        )
    return ballot_questions


def _is_answered_by_buttons(definition: Definition) -> bool:
    """Return whether a ballot is a board's decision on one motion, with no blank answer."""
    if not definition.is_decision or len(definition.questions) != 1:
        return False
    [question] = definition.questions
    return question.counting_method.is_motion and not _offers_blank(question)


def _withdrawn_from(question: Question, withdrawn: Withdrawn | None) -> Collection[int]:
    return withdrawn.get(question.id, ()) if withdrawn else ()


def instructions(question: Question, withdrawn: Collection[int] = ()) -> Iterator[Text]:
    """Yield the sentences that explain how to answer a question. A motion needs none."""
    if question.counting_method.is_motion:
        return
    if not question.candidates:
        yield lazy("Nobody was nominated, so you write the name yourself.")
    yield from _seat_instructions(question, len(question.candidates) - len(withdrawn))
    if question.kind == "choosing":
        yield from _choosing_instructions(question)
    elif question.kind == "ranking":
        yield from _ranking_instructions(question, len(question.choices) - len(withdrawn))
    elif question.counting_method.cumulative:
        row_count = len(question.choices) - len(withdrawn) + question.max_write_ins
        yield from _cumulative_instructions(question, row_count)
    else:
        yield from _scoring_instructions(question, len(question.choices) - len(withdrawn))
    if _offers_blank(question) and not _is_up_to(question):
        yield lazy("You may leave this question blank.")


def _is_up_to(question: Question) -> bool:
    """Return whether the instruction is "Choose one" or "Choose up to …"."""
    return question.kind == "choosing" and question.min == 1


def _offers_blank(question: Question) -> bool:
    """Return whether to point out a blank answer. Beside a motion's Abstain it adds nothing."""
    has_abstain = question.counting_method.is_motion and len(question.choices) > ABSTAIN
    return question.blank and not has_abstain


def _limits_yes_votes(question: Question, choices: int) -> bool:
    return 0 < question.max_yes < choices


def _seat_instructions(question: Question, candidates: int) -> Iterator[Text]:
    seats = question.seats
    if seats == 1:
        return
    if question.counting_method.lists:
        yield lazy("The lists share %(seats)s seats in proportion to their votes.", seats=seats)
        return
    if not _is_up_to(question) or question.max != seats:
        yield lazy("There are %(seats)s seats.", seats=seats)
    if candidates < seats and not question.write_ins:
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
    if question.write_ins and question.max > 1:
        yield lazy("A name that you write counts as one choice.")


def _ranking_instructions(question: Question, choices: int) -> Iterator[Text]:
    bounds = {"min": question.min, "max": question.max}
    if question.counting_method.equal_ranks:
        yield lazy("Give your first choice a 1, your second a 2, and so on.")
        yield lazy("Choices that you like equally may have the same number.")
    else:  # These words fit the script's buttons, and the numbers of a page without scripts.
        yield lazy("Put your first choice first, then your second, and so on.")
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


def _cumulative_instructions(question: Question, choices: int) -> Iterator[Text]:
    votes = question.votes_to_spread
    if votes == 1:
        yield lazy("You have one vote.")
        return
    yield lazy("You have %(votes)s votes, and need not use them all.", votes=votes)
    if question.best == votes:
        yield lazy("You may give several to one candidate.")
    else:
        yield lazy("Give each candidate at most %(best)s.", best=question.best)
    if question.min == 1 and question.max >= min(choices, votes):
        return
    bounds = {"min": question.min, "max": question.max}
    if question.min == question.max:
        yield lazy("Vote for exactly %(max)s of them.", **bounds)
    else:
        yield lazy("Vote for %(min)s to %(max)s of them.", **bounds)


def _scoring_instructions(question: Question, choices: int) -> Iterator[Text]:
    method = question.counting_method
    bounds = {"min": question.min, "max": question.max}
    if method.yes_or_no:
        yield lazy("Vote on each candidate. Skipping one counts as an abstention.")
        if _limits_yes_votes(question, choices):
            yield lazy("Vote yes for at most %(max)s of them.", max=question.max_yes)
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
    form = Form(filled)
    for number, question in enumerate(questions):
        answer: Answer = ()
        try:
            read = _read_votes if question.counting_method.cumulative else _READERS[question.kind]
            answer = read(question, f"q{number}", form)
            # An answer that misses the announced bounds may fit those that withdrawals leave.
            if check(question, answer):
                _check_count(offered(question, _withdrawn_from(question, withdrawn)), answer)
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
        if name in _BALLOT_FIELDS or _ANSWER_FIELD.fullmatch(name)
    }


def is_outdated(filled: FormFields, changes: int) -> bool:
    """Return whether the ballot has changed since its voter reviewed it.

    `changes` counts the election's notices and withdrawals, and the field `seen` those that the
    review page showed. A form without that field is never outdated.
    """
    seen = Form(filled).value("seen")
    return bool(_NUMBER.fullmatch(seen)) and int(seen) < changes


def close_ranks(
    questions: Sequence[Question], filled: FormFields, withdrawn: Withdrawn
) -> FormFields:
    """Return a form in which the choices behind a withdrawn candidate have moved up."""
    renumbered = dict(filled)
    for number, question in enumerate(questions):
        withdrawn_choices = set(withdrawn.get(question.id, ()))
        if question.kind != "ranking" or not withdrawn_choices:
            continue
        with suppress(_InvalidAnswerError):  # An invalid ranking is shown as it was typed.
            ranking = _read_ranking(question, f"q{number}", Form(filled))
            remaining = [tied for tied in ranking if not withdrawn_choices.issuperset(tied)]
            for rank, tied in enumerate(remaining, 1):
                for choice in tied:
                    renumbered[f"q{number}.{choice}"] = [str(rank)]
    return renumbered


def _read_choices(question: Question, field: str, form: Form) -> Answer:
    last_choice = len(question.choices) - 1
    no_choice = {"", SOMEBODY_ELSE} if question.write_ins else {""}
    ticked = form.values(field)
    chosen = sorted({_parse_int(value, last_choice) for value in ticked if value not in no_choice})
    if not question.write_ins:
        return tuple(chosen)
    answer = with_written(chosen, form.values(f"{field}.w"))
    _check_written_names(question, split_answer(answer)[1], ticked)
    return answer


def _check_written_names(question: Question, names: Sequence[str], ticked: Sequence[str]) -> None:
    """Raise an error for a name that is too long, or that contradicts the radio buttons."""
    _check_name_lengths(names)
    if question.max > 1:
        return
    if names and set(ticked) - {SOMEBODY_ELSE}:
        raise _InvalidAnswerError(
            lazy(
                "You chose an answer and also wrote a name. Choose “Somebody else”, or delete the "
                "name."
            )
        )
    if SOMEBODY_ELSE in ticked and not names:
        raise _InvalidAnswerError(lazy("Write the person's name, or choose another answer."))


def _check_name_lengths(names: Collection[str]) -> None:
    if any(map(check_name, names)):  # nothing else can be wrong with a tidied name
        raise _InvalidAnswerError(lazy("A name is too long. Shorten it."))


def _read_ranking(question: Question, field: str, form: Form) -> tuple[tuple[int, ...], ...]:
    """Return the choices of each rank, best first."""
    choices_by_rank = defaultdict[int, list[int]](list)
    for choice in range(len(question.choices)):
        if value := form.text(f"{field}.{choice}"):
            rank = _parse_int(value, len(question.choices))
            choices_by_rank[rank].append(choice)
    if not question.counting_method.equal_ranks:
        _check_strict_ranking(question, choices_by_rank)
    return tuple(tuple(choices_by_rank[rank]) for rank in sorted(choices_by_rank))


def _check_strict_ranking(question: Question, choices_by_rank: Mapping[int, list[int]]) -> None:
    """Raise an error unless the ranks are 1, 2, 3 and so on, with one choice each."""
    for expected_rank, rank in enumerate(sorted(choices_by_rank), 1):
        choices = choices_by_rank[rank]
        if len(choices) > 1:
            names = ", ".join(question.choices[choice] for choice in choices)
            raise _InvalidAnswerError(
                lazy("Only one choice can be number %(rank)s: %(names)s.", rank=rank, names=names)
            )
        if rank != expected_rank:
            raise _InvalidAnswerError(
                lazy(
                    "Your ranking skips number %(rank)s. Number your choices 1, 2, 3 without gaps.",
                    rank=expected_rank,
                )
            )


def _read_scores(question: Question, field: str, form: Form) -> Answer:
    """Return a score for each choice, or a blank answer if none has one."""
    scores = list[int]()
    for choice in range(len(question.choices)):
        value = form.text(f"{field}.{choice}")
        scores.append(_parse_int(value, question.best) if value else _NO_SCORE)
    return () if max(scores) == _NO_SCORE else tuple(scores)


def _read_votes(question: Question, field: str, form: Form) -> Answer:
    """Return the cumulative votes for each choice, or a blank answer if none has any."""
    votes_by_choice = [
        _parse_int(form.text(f"{field}.{choice}") or "0", question.best)
        for choice in range(len(question.choices))
    ]
    votes_by_text = _read_written_votes(question, field, form) if question.write_ins else []
    answer = with_written_votes(votes_by_choice, votes_by_text)
    votes_by_name = written_votes(answer)
    _check_name_lengths(votes_by_name)
    if any(votes > question.best for votes in votes_by_name.values()):  # a name written twice
        raise _InvalidAnswerError(lazy("Give each candidate at most %(best)s.", best=question.best))
    return answer


def _read_written_votes(question: Question, field: str, form: Form) -> list[tuple[str, int]]:
    """Return each written name with its votes. Neither may drop out for lack of the other."""
    votes_by_text = list[tuple[str, int]]()
    rows = zip_longest(form.values(f"{field}.w"), form.values(f"{field}.wv"), fillvalue="")
    for text, typed_votes in rows:
        votes = _parse_int(typed_votes.strip() or "0", question.best)
        if bool(tidy_name(text)) != bool(votes):
            raise _InvalidAnswerError(
                lazy("A written name needs both the name and its votes. Fill in both, or neither.")
            )
        votes_by_text.append((text, votes))
    return votes_by_text


def _parse_int(value: str, most: int) -> int:
    """Read a number from 0 to `most`."""
    if not _NUMBER.fullmatch(value.strip()) or int(value) > most:
        raise _InvalidAnswerError(lazy("Enter a whole number from 0 to %(most)s.", most=most))
    return int(value)


def _check_count(question: Question, answer: Answer) -> None:
    """Raise an error for a wrong number of choices or votes. The cluster validates them again."""
    if not check(question, answer):
        return
    if not answer:
        raise _InvalidAnswerError(lazy("Please answer this question; it can't be left blank."))
    if question.kind == "scoring":
        scores, _ = split_answer(answer)
        _check_vote_limits(question, (*scores, *written_votes(answer).values()))
    named = len(named_choices(question, answer)) + len(written_votes(answer))
    if question.min == question.max:
        exactly = lazy(
            "You chose %(named)s. Choose exactly %(max)s.", max=question.max, named=named
        )
        raise _InvalidAnswerError(exactly)
    values = {"min": question.min, "max": question.max, "named": named}
    raise _InvalidAnswerError(lazy("You chose %(named)s. Choose %(min)s to %(max)s.", **values))


def _check_vote_limits(question: Question, scores: tuple[int, ...]) -> None:
    """Raise an error for too many cumulative votes, or too many yes votes."""
    votes = question.votes_to_spread
    if question.counting_method.cumulative and sum(scores) > votes:
        raise _InvalidAnswerError(
            lazy("You gave %(used)s votes. Give at most %(votes)s.", used=sum(scores), votes=votes)
        )
    yes_votes = scores.count(YES_GRADE)
    if question.max_yes and yes_votes > question.max_yes:
        raise _InvalidAnswerError(
            lazy(
                "You voted yes %(used)s times. Vote yes for at most %(max)s of them.",
                used=yes_votes,
                max=question.max_yes,
            )
        )


_READERS: Mapping[str, Callable[[Question, str, Form], Answer]] = {
    "choosing": _read_choices,
    "ranking": _read_ranking,
    "scoring": _read_scores,
}


class SummaryLine(NamedTuple):
    """A choice, or several that share a rank. `mark` is its rank, score or grade, or ""."""

    names: tuple[str, ...]
    mark: str = ""


class WrittenName(NamedTuple):
    """A name that the voter wrote. `listed` is the index of the choice that has it too, if any."""

    name: str
    listed: int | None
    votes: int = 1


class AnswerSummary(NamedTuple):
    """One answer, in the voter's order. `left` counts the choices without a rank or score."""

    question: Question
    lines: Sequence[SummaryLine]
    left: int
    withdrawn: Collection[str] = ()
    """The withdrawn candidates that the answer names."""
    unused_votes: int = 0
    """The cumulative votes that an answer other than a blank one leaves unused."""
    written: Sequence[WrittenName] = ()


def summarize_answer(
    question: Question, answer: Answer, withdrawn: Collection[int] = ()
) -> AnswerSummary:
    """Return an answer as the review page shows it."""
    named = named_choices(question, answer)
    if answer and question.kind == "scoring" and question.counting_method.yes_or_no:
        answer = _with_abstentions(cast("tuple[int, ...]", answer), {*named, *withdrawn})
    summary = _summarize(offered(question, withdrawn), answer)
    # A withdrawn candidate was not on offer, so the voter has not left them out.
    unnamed_withdrawn = set(withdrawn) - named
    meant = {*named, *(written.listed for written in summary.written)}
    return summary._replace(
        left=max(0, summary.left - len(unnamed_withdrawn)),
        withdrawn=[question.choices[choice] for choice in withdrawn if choice in meant],
    )


def _with_abstentions(scores: tuple[int, ...], unchanged: Collection[int]) -> tuple[int, ...]:
    """Return the scores with "Abstain" for every other choice: a skipped one counts as that."""
    abstain = YES_NO_GRADES.index("Abstain")
    return tuple(score if choice in unchanged else abstain for choice, score in enumerate(scores))


def _summarize(question: Question, answer: Answer) -> AnswerSummary:
    if not answer:
        return AnswerSummary(question, (), 0)
    if question.kind == "ranking":
        return _summarize_ranking(question, cast("tuple[tuple[int, ...], ...]", answer))
    numbers = cast("tuple[int, ...]", answer)
    if question.kind == "choosing":
        return _summarize_choices(question, answer)
    if question.counting_method.cumulative:
        return _summarize_votes(question, answer)
    return _summarize_scores(question, numbers)


def _summarize_choices(question: Question, answer: Answer) -> AnswerSummary:
    numbers, _ = split_answer(answer)
    lines = [SummaryLine((question.choices[choice],)) for choice in numbers]
    return AnswerSummary(question, lines, 0, written=_summarize_names(question, answer))


def _summarize_names(question: Question, answer: Answer) -> Sequence[WrittenName]:
    listed = {name.casefold(): choice for choice, name in enumerate(question.choices)}
    return tuple(
        WrittenName(name, listed.get(name.casefold()), votes)
        for name, votes in written_votes(answer).items()
    )


def _summarize_ranking(question: Question, ranking: tuple[tuple[int, ...], ...]) -> AnswerSummary:
    lines = list[SummaryLine]()
    for rank, tied in enumerate(ranking, 1):
        names = tuple(question.choices[choice] for choice in tied)
        lines.append(SummaryLine(names, str(rank)))
    ranked_count = sum(len(tied) for tied in ranking)
    return AnswerSummary(question, lines, len(question.choices) - ranked_count)


def _summarize_votes(question: Question, answer: Answer) -> AnswerSummary:
    votes_by_choice, _ = split_answer(answer)
    scores = tuple(votes or _NO_SCORE for votes in votes_by_choice)
    lines = _summarize_scores(question, scores).lines
    written = _summarize_names(question, answer)
    used_votes = sum(votes_by_choice) + sum(name.votes for name in written)
    unused_votes = max(0, question.votes_to_spread - used_votes)
    return AnswerSummary(question, lines, 0, unused_votes=unused_votes, written=written)


def _summarize_scores(question: Question, scores: tuple[int, ...]) -> AnswerSummary:
    best_first = sorted(range(len(question.choices)), key=lambda choice: -scores[choice])
    lines = list[SummaryLine]()
    for choice in best_first:
        score = scores[choice]
        if score != _NO_SCORE:
            mark = question.grades[score] if question.grades else str(score)
            lines.append(SummaryLine((question.choices[choice],), mark))
    return AnswerSummary(question, lines, len(question.choices) - len(lines))
