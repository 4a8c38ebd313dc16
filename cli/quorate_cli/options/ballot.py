"""Reads a voter's answers from arguments, from a file or from terminal prompts.

In a terminal, each question is asked in turn, and nothing is sent before the voter confirms.
Choices are typed by number or by name. The ballot's own texts take priority: if a number or the
blank mark equals one of them, a different mark is used.
"""

import json
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC
from pathlib import Path
from typing import cast

import typer

from quorate_cli.options import prompts
from quorate_cli.options.common import Settings, check_name
from quorate_cli.options.prompts import ask
from quorate_cli.output import console
from quorate_cli.output.ballots import notice_lines
from quorate_cli.output.elections import withdrawal_lines
from quorate_cli.output.outcomes import Rejected, rejected
from quorate_cli.output.questions import detail_lines, explanation_lines, prose_lines, yes_no_words
from quorate_cli.output.results import fit_width
from quorate_cli.output.times import format_time
from quorate_client import ElectionDetails, ElectionState, LocalError, NotDone, NotFound, VoterKey
from quorate_client.files.ballot_file import Answers
from quorate_client.models import count_ballot_changes
from quorate_common.files.parsing import parse_json
from quorate_counting import Answer, Question, check
from quorate_counting.definition import Definition
from quorate_counting.naming import (
    contains_digits,
    describe_answer,
    find_choice,
    find_grade,
    normalize,
    read_vote,
)
from quorate_counting.paper import complete, display_order, named_choices, offered
from quorate_counting.registry import PLURALITY

_QUESTION_WIDTH = 32  # columns of a question in the review


@dataclass(frozen=True, slots=True)
class Paper:
    """What a voter's ballot has besides its questions. `seed` sets the order of a shuffle."""

    description: str = ""
    seed: str = ""
    withdrawn: Mapping[str, Collection[int]] = field(default_factory=dict[str, Collection[int]])
    """By question id."""
    fetch: Callable[[str], bytes] | None = None
    """Returns an attachment by its hash."""
    weight_unit: str = ""
    notices: int = 0
    """How many the voter has seen."""
    look: Callable[[], ElectionDetails] | None = None
    """Returns the election as it is now."""

    def gone(self, question: Question) -> Collection[int]:
        """Return the candidates who have withdrawn from a question."""
        return self.withdrawn.get(question.id, ())

    def completed(
        self, questions: Sequence[Question], vote: Sequence[Answer]
    ) -> tuple[Answer, ...]:
        """Return a vote that meets every minimum in spite of withdrawals."""
        pairs = zip(questions, vote, strict=True)
        return tuple(complete(question, answer, self.gone(question)) for question, answer in pairs)

    def names_withdrawn(self, questions: Sequence[Question], vote: Sequence[Answer]) -> bool:
        """Return whether a vote names a withdrawn candidate."""
        return any(
            named_choices(question, answer) & {*self.gone(question)}
            for question, answer in zip(questions, vote, strict=True)
        )


_BARE = Paper()


def fill_in(
    questions: Sequence[Question], *, title: str, paper: Paper = _BARE, review: bool = True
) -> tuple[Answer, ...]:
    """Ask all questions and, with `review`, offer changes.

    A ballot that changed meanwhile is always reviewed. Raises typer.Abort if the voter declines.
    """
    console.print_note(*prose_lines(paper.description))
    vote: list[Answer] = []
    for number, question in enumerate(questions, 1):
        if len(questions) > 1:
            console.print_note("", f"Question {number} of {len(questions)}")
        vote.append(_ask(question, title, paper))
    while True:
        if review and (change := _review(questions, vote)):
            vote[change - 1] = _ask(questions[change - 1], title, paper)
        elif newer := _show_changes(questions, paper):
            paper = newer
            review = True
        else:
            return paper.completed(questions, vote)


def _show_changes(questions: Sequence[Question], paper: Paper) -> Paper | None:
    """Show the notices and withdrawals if there are new ones, and return the paper with them."""
    seen = paper.notices + sum(map(len, paper.withdrawn.values()))
    with suppress(NotDone, NotFound):  # casting reports that
        if paper.look and count_ballot_changes((now := paper.look()).election) > seen:
            gone = (f"Withdrawn: {each}" for each in withdrawal_lines(questions, now.withdrawn))
            console.print_note(
                "", "Not cast yet: the ballot has changed.", *gone, *notice_lines(now)
            )
            return replace(
                paper, withdrawn=now.withdrawn, notices=len(now.election.corrections.notices)
            )
    return None


def _review(questions: Sequence[Question], vote: Sequence[Answer]) -> int:
    """Show the ballot; return the number of the answer that is to be changed, 0 for none."""
    console.print_note("", "Your ballot:")
    for number, (question, answer) in enumerate(zip(questions, vote, strict=True), 1):
        asked = fit_width(" ".join(question.text.split()), _QUESTION_WIDTH)
        console.print_note(f"{number:>3}  {asked} {describe_answer(question, answer)}")
    numbers = [str(number) for number in range(1, len(questions) + 1)]
    change = "the number of an answer to change" if len(questions) > 1 else "1 to change it"
    while True:
        typed = ask(f'cast it? "yes", or {change}: ').lower()
        if typed in {"yes", "y"}:
            return 0
        if typed in numbers:
            return int(typed)
        if typed in {"no", "n"}:
            raise typer.Abort


def _ask(question: Question, title: str, paper: Paper) -> Answer:
    """Introduce a question, and ask it with the choices in this voter's order."""
    if question.text != title:
        console.print_note(*question.text.splitlines())
    gone = paper.gone(question)
    console.print_note(
        *explanation_lines(question, paper.weight_unit),
        *(f"{question.choices[each]} has withdrawn and cannot be chosen." for each in gone),
    )
    order = display_order(question, paper.seed, gone)
    if not order:
        return ()
    shown = replace(
        offered(question, gone),
        choices=tuple(question.choices[each] for each in order),
        details=tuple(question.details[each] for each in order if question.details),
    )
    read = _reader(shown, paper)
    if question.kind == "scoring":
        scores = dict(zip(order, cast("tuple[int, ...]", _ask_scores(shown, read)), strict=False))
        return tuple(scores.get(each, -1) for each in range(len(question.choices)) if scores)
    answer = _ask_choices(shown, read)
    if question.kind == "choosing":
        return tuple(sorted(order[each] for each in cast("tuple[int, ...]", answer)))
    ranks = cast("tuple[tuple[int, ...], ...]", answer)
    return tuple(tuple(sorted(order[each] for each in rank)) for rank in ranks)


def _reader(question: Question, paper: Paper) -> Callable[[str], str]:
    """Return a function that prompts, and shows the candidates' statements on request."""
    if not any(each.statement or each.statement_file or each.link for each in question.details):
        return ask
    mark = _unused("?", (*question.choices, *question.grades))
    console.print_note(f"Type {mark} to read about the candidates.")

    def read(prompt: str) -> str:
        while (typed := ask(prompt)) == mark:  # all of them, so that no node learns whose
            for name, details in zip(question.choices, question.details, strict=True):
                if lines := list(detail_lines(details, paper.fetch)):
                    console.print_note("", name, *(f"  {line}".rstrip() for line in lines))
        return typed

    return read


def _ask_choices(question: Question, read: Callable[[str], str]) -> Answer:
    """Ask for choices or a ranking until the answer is valid."""
    labels = _labels(question.choices)
    for label, choice in zip(labels, question.choices, strict=True):
        console.print_note(f"  {label}  {choice}")
    while True:
        typed = read(_prompt(question, labels))
        if typed == _blank(question.choices) and question.blank:
            return ()
        ranks = _ranks(typed, labels, question)
        if ranks is None:
            console.print_note(f"{typed!r} is not on the ballot; nothing was sent")
            continue
        answer = ranks if question.kind == "ranking" else _chosen(ranks)
        problem = check(question, answer) if answer else "that names a choice twice"
        if not problem:
            return answer
        console.print_note(f"{problem}; nothing was sent")


def _prompt(question: Question, labels: Sequence[str]) -> str:
    blank = f"; {_blank(question.choices)} for blank" if question.blank else ""
    if question.kind == "choosing" and question.max == 1:
        return f"your choice ({labels[0]} to {labels[-1]}{blank}): "
    least = question.min
    most = question.max
    count = f"{most}" if least == most else f"{least} to {most}"
    example = " ".join(labels[1::-1] if question.kind == "ranking" else labels[:2])
    if question.kind == "choosing":
        return f"choose {count}, such as {example}{blank}: "
    equal_ranks = question.counting_method.equal_ranks
    level = f"; {'='.join(labels[:2])} for equal ones" if equal_ranks else ""
    return f"rank {count}, the best first, such as {example}{level}{blank}: "


def _ask_scores(question: Question, read: Callable[[str], str]) -> Answer:
    scale = _scale(question)
    none = _blank(question.grades)
    while True:
        if question.counting_method.yes_or_no:
            console.print_note(f"Vote {scale} on each candidate; {none} counts as an abstention.")
        else:
            console.print_note(f"Give each choice a score ({scale}), or {none} for none.")
        scores = tuple(_ask_score(question, choice, read) for choice in question.choices)
        answer = scores if max(scores) >= 0 else ()
        if not (problem := check(question, answer)):
            return answer
        console.print_note(f"{problem}; nothing was sent")


def _scale(question: Question) -> str:
    """Describe the allowed scores. Grades whose names are numbers must be typed by name."""
    if question.counting_method.yes_or_no:
        return yes_no_words(question)
    if not question.grades:
        return f"0 to {question.best}, the best"
    if contains_digits(question.grades):
        return f"{', '.join(question.grades)}, the best"
    return ", ".join(f"{score} {grade}" for score, grade in enumerate(question.grades))


def _ask_score(question: Question, choice: str, read: Callable[[str], str]) -> int:
    none = _blank(question.grades)
    while True:
        typed = read(f"  {choice}: ")
        if typed == none:
            return -1
        grade = find_grade(question, typed)
        if grade is not None:
            return grade
        is_number = typed.isascii() and typed.isdigit() and not contains_digits(question.grades)
        if is_number and not question.counting_method.yes_or_no and int(typed[:4]) <= question.best:
            return int(typed)
        console.print_note(f"{_scale(question)}, or {none} for none")


def _ranks(
    typed: str, labels: Sequence[str], question: Question
) -> tuple[tuple[int, ...], ...] | None:
    """Parse the typed choices in order; None if one is not on the ballot.

    Names may contain spaces and commas. So the whole input is tried first, then the parts between
    commas, then single words.
    """

    def one(word: str) -> int | None:
        return labels.index(word) if word in labels else find_choice(question, word)

    for words in ([typed], typed.split(","), typed.replace(",", " ").split()):
        ranks: list[tuple[int, ...]] = []
        for word in filter(None, map(str.strip, words)):
            alone = one(word)
            parts = [alone] if alone is not None else [one(p.strip()) for p in word.split("=")]
            ranks.append(tuple(sorted(part for part in parts if part is not None)))
            if None in parts:
                break
        else:
            return tuple(ranks) or None
    return None


def _chosen(ranks: Sequence[Sequence[int]]) -> tuple[int, ...]:
    """Return choices in ballot order; none if one is named twice."""
    numbers = [number for rank in ranks for number in rank]
    return tuple(sorted(numbers)) if len(set(numbers)) == len(numbers) else ()


def _labels(choices: Sequence[str]) -> list[str]:
    """Number the choices so that no number is the text of one: #1, #2 for a ballot on years."""
    mark = ""
    while True:
        labels = [f"{mark}{number}" for number in range(1, len(choices) + 1)]
        if not set(labels) & {normalize(choice) for choice in choices}:
            return labels
        mark += "#"


def choice_by_number(question: Question, typed: str, withdrawn: Collection[int]) -> str:
    """Return the choice that the prompt lists under a number. Any other text is returned as it is.

    Raises Rejected where a voter who does not see the prompt could mean another choice.
    """
    numbers = [str(number) for number in range(1, len(question.choices) + 1)]
    if typed not in numbers or find_choice(question, typed) is not None:
        return typed
    if question.shuffle:
        reason = "each voter sees the choices in another order"
    elif withdrawn:
        reason = "a withdrawal has changed the choices' numbers"
    elif contains_digits(question.choices):
        reason = "the choices have numbers in their names"
    else:
        return question.choices[numbers.index(typed)]
    raise Rejected(
        "CHOICE_NOT_FOUND",
        f"a number is ambiguous here, because {reason}: give the name, or leave it out to be asked",
    )


def _blank(texts: Sequence[str]) -> str:
    """Return the mark for no answer: "-", or more dashes if that is one of the texts."""
    return _unused("-", texts)


def _unused(sign: str, texts: Sequence[str]) -> str:
    mark = sign
    while mark in map(normalize, texts):
        mark += sign
    return mark


_REJECTION_BY_STATE = {
    ElectionState.ANNOUNCED: "ELECTION_NOT_OPEN",
    ElectionState.ANNULLED: "ELECTION_ANNULLED",
    ElectionState.CLOSED: "ELECTION_CLOSED",
    ElectionState.PUBLISHED: "ELECTION_CLOSED",
}


@dataclass(frozen=True, slots=True)
class BallotSource:
    """Where the ballot comes from: one of these, or the terminal if all are None."""

    choice: str | None = None
    choice_from: Path | None = None
    answers_from: Path | None = None
    review: bool = True
    """Whether answers from the terminal are shown and confirmed before they are cast."""

    @property
    def is_given(self) -> bool:
        """Whether the answers are given, so no prompt is needed."""
        return (self.choice, self.choice_from, self.answers_from) != (None, None, None)

    def fill_in(
        self, settings: Settings, election: str, by: VoterKey, *, repeated: bool
    ) -> tuple[str | None, Answers | None]:
        """Return either a single choice by name, or the answers to all questions.

        Raises Rejected before prompting if the ballot would be too early, too late or a second one.
        A `repeated` request skips this check, since the first may have been in time.
        """
        choice = self._given_choice()
        if choice is not None:
            if not repeated:
                _check_choice(settings, election, choice)
            return choice, None
        with settings.client() as client:
            now = client.get_election_details(election)
            if now.election.HasField("delete_time"):
                raise rejected("ELECTION_DELETED")
            definition = now.definition
            questions = now.definition.questions
            is_long = len(questions) > 1 and not definition.revote
            if not (self.is_given or repeated) and (is_long or definition.paper_s):
                for mine in client.list_my_elections(by=by, page_size=1000):
                    if mine.on_paper and mine.election.name == election:
                        raise rejected("ON_PAPER")
                    if mine.voted and mine.election.name == election and not definition.revote:
                        raise rejected("ALREADY_CAST")
            if self.answers_from is None:
                _introduce(now, repeated=repeated)
            console.print_note(*notice_lines(now))
            _warn_of_rare_weight(definition)
            seed = f"{election}\0{by.name}"
            paper = Paper(
                definition.description,
                seed,
                now.withdrawn,
                client.get_attachment,
                definition.weight_unit,
                len(now.election.corrections.notices),
                None if repeated else lambda: client.get_election_details(election),
            )
            return _shortest(definition, self.vote(questions, title=definition.title, paper=paper))

    def vote(self, questions: Sequence[Question], *, title: str, paper: Paper = _BARE) -> Answers:
        """Return the answers to all questions, as they were given, or are asked for now."""
        choice = self._given_choice()
        if choice is not None:
            if len(questions) > 1:
                raise LocalError(f"there are {len(questions)} questions; --answers FILE takes all")
            question = questions[0]
            name = choice_by_number(question, choice, paper.gone(question))
            try:
                return _read_given(questions, {question.id: name}, paper)
            except ValueError:
                raise rejected("CHOICE_NOT_FOUND") from None
        if self.answers_from is None:
            return fill_in(questions, title=title, paper=paper, review=self.review)
        try:
            given = parse_json(
                prompts.read_text(self.answers_from), object_pairs_hook=_reject_duplicates
            )
            return _read_given(questions, given, paper)
        except ValueError as error:
            words = "not JSON" if isinstance(error, json.JSONDecodeError) else error
            raise LocalError(f"{self.answers_from}: {words}") from error

    def _given_choice(self) -> str | None:
        return self.choice if self.choice_from is None else self._read_choice(self.choice_from)

    @staticmethod
    def _read_choice(file: Path) -> str:
        return check_name(prompts.read_line(file, "the choice as on the ballot"))


def _read_given(questions: Sequence[Question], given: object, paper: Paper) -> Answers:
    """Parse a prepared vote, which may be older or newer than a withdrawal. Raises ValueError."""
    relaxed = [replace(offered(each, paper.gone(each)), max=each.max) for each in questions]
    vote = read_vote(relaxed, given)
    if paper.names_withdrawn(questions, vote):
        console.warn("the ballot names a candidate who has withdrawn; it is counted without them")
    return paper.completed(questions, vote)


def _check_choice(settings: Settings, election: str, choice: str) -> None:
    """Raise Rejected for a single choice that would make the ballot void. Warn of weights."""
    try:
        with settings.client() as client:
            now = client.get_election_details(election)
    except NotFound:  # casting reports that
        return
    except NotDone as error:
        raise NotDone(f"not cast (definite): {error}") from error
    question = now.definition.questions[0]
    if find_choice(question, choice) in now.withdrawn.get(question.id, ()):
        words = "this candidate has withdrawn, so nothing was sent; choose another"
        raise Rejected("CHOICE_NOT_FOUND", words)
    console.print_note(*notice_lines(now))
    _warn_of_rare_weight(now.definition)


def _reject_duplicates(members: list[tuple[str, object]]) -> dict[str, object]:
    """Build a JSON object. Raises ValueError for a duplicate key."""
    found = dict(members)
    if len(found) < len(members):
        raise ValueError("a question is answered twice, or a choice scored twice")
    return found


def _shortest(definition: Definition, vote: Answers) -> tuple[str | None, Answers | None]:
    """Use the single-choice form where possible, since nodes of every version read it."""
    [question, *more], [answer, *_] = definition.questions, vote
    if more or question.counting_method is not PLURALITY or question.max > 1 or not answer:
        return None, vote
    [choice] = answer
    return question.choices[int(choice)], None  # type: ignore[arg-type] # it is no rank


def _introduce(now: ElectionDetails, *, repeated: bool) -> None:
    """Print the election's title and end. Raises Rejected if it is not open."""
    election = now.election
    definition = now.definition
    refusal = _REJECTION_BY_STATE.get(ElectionState(election.state))
    if refusal is not None and not repeated:
        opens = election.open_time.ToDatetime(UTC)
        reason = f"it opens at {format_time(opens)}" if refusal == "ELECTION_NOT_OPEN" else ""
        raise rejected(refusal, reason or election.annulled_because)
    console.print_note(
        f"{definition.title}, open until {format_time(election.end_time.ToDatetime(UTC))}"
    )
    if definition.revote:
        console.print_note("You may vote again until then: your last ballot counts.")


def _warn_of_rare_weight(definition: Definition) -> None:
    if any(map(definition.is_weighted, definition.questions)) and not definition.roll_call:
        console.print_note(
            "If few others of your weight vote, the result can reveal how you voted."
        )
