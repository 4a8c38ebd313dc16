"""The answers on a voter's ballot: from an argument, from a file, or from the terminal.

`ballot_prompts.py` has the dialogue in the terminal.
"""

import json
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC
from functools import partial
from pathlib import Path
from typing import cast

from quorate_cli.options import prompts
from quorate_cli.options.ballot_paper import EMPTY_PAPER, Paper
from quorate_cli.options.common import Settings, check_name
from quorate_cli.output import console
from quorate_cli.output.ballots import notice_lines
from quorate_cli.output.outcomes import Rejected, rejected
from quorate_cli.output.times import format_time
from quorate_client import (
    Client,
    ElectionDetails,
    ElectionState,
    LocalError,
    NotDone,
    NotFound,
    VoterKey,
)
from quorate_client.files.ballot_file import Answers
from quorate_common.files.parsing import parse_json
from quorate_counting import Question, check
from quorate_counting.definition import Definition
from quorate_counting.naming import contains_digits, find_choice, read_vote
from quorate_counting.paper import offered
from quorate_counting.registry import PLURALITY
from quorate_counting.written_names import split_answer
from quorate_proto.v1.election_pb2 import Election

MAX_LISTED_ELECTIONS = 1000
"""The page size with which a voter's own elections are listed."""
_REJECTION_BY_STATE = {
    ElectionState.ANNOUNCED: "ELECTION_NOT_OPEN",
    ElectionState.ANNULLED: "ELECTION_ANNULLED",
    ElectionState.CLOSED: "ELECTION_CLOSED",
    ElectionState.PUBLISHED: "ELECTION_CLOSED",
}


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


@dataclass(frozen=True, slots=True)
class BallotSource:
    """The source of a ballot's answers: one of the first three, or else the terminal.

    `write_ins` has written names, beside a single choice or without one.
    """

    choice: str | None = None
    choice_from: Path | None = None
    answers_from: Path | None = None
    review: bool = True
    """Whether answers from the terminal, or for a withdrawn candidate, must be confirmed."""
    write_ins: Sequence[str] = ()
    answers: Mapping[str, object] | None = None
    """This ballot's share of `answers_from`, if that file is read already and has several."""

    @property
    def is_given(self) -> bool:
        """Whether the answers are given, so no prompt is needed."""
        sources = (self.choice, self.choice_from, self.answers_from)
        return sources != (None, None, None) or bool(self.write_ins)

    def fill_in(
        self, settings: Settings, election: str, by: VoterKey, *, repeated: bool
    ) -> tuple[str | None, Answers | None]:
        """Return either a single choice by name, or the answers to all questions.

        Raises Rejected before prompting if the ballot would be too early, too late or a second one.
        A `repeated` request skips this check, since the first may have been in time.
        """
        choice = None if self.write_ins else self._given_choice()
        if choice is not None:
            if not repeated:
                _check_choice(settings, election, choice)
            return choice, None
        with settings.query_client() as client:
            details = client.get_election_details(election)
            if details.election.HasField("delete_time"):
                raise rejected("ELECTION_DELETED")
            definition = details.definition
            if not self.is_given and not repeated:
                _check_may_still_vote(client, election, definition, by)
            if not self.is_given:
                _introduce(details, repeated=repeated)
            console.print_note(*notice_lines(details))
            _warn_of_rare_weight(definition)
            paper = Paper(
                description=definition.description,
                seed=shuffle_seed(election, by),
                withdrawn=details.withdrawn,
                fetch_attachment=client.get_attachment,
                weight_unit=definition.weight_unit,
                notices_seen=len(details.election.corrections.notices),
                reload=None if repeated else partial(client.get_election_details, election),
            )
            source = replace(self, review=False) if repeated and self.is_given else self
            vote = source.vote(definition.questions, title=definition.title, paper=paper)
            return _shortest_form(definition, vote)

    def vote(
        self, questions: Sequence[Question], *, title: str, paper: Paper = EMPTY_PAPER
    ) -> Answers:
        """Return the answers to all questions. If none were given, ask for them."""
        choice = self._given_choice()
        if self.write_ins:
            return _parse_write_ins(questions, choice, self.write_ins, paper, asks=self.review)
        if choice is not None:
            return _parse_single_choice(questions, choice, paper, asks=self.review)
        if self.answers_from is not None:
            answers = read_answers(self.answers_from) if self.answers is None else self.answers
            try:
                return _parse_answers(questions, answers, paper, asks=self.review)
            except ValueError as error:
                raise LocalError(f"{self.answers_from}: {error}") from error
        from quorate_cli.options.ballot_prompts import fill_in  # noqa: PLC0415 - slow to load

        return fill_in(questions, title=title, paper=paper, review=self.review)

    def _given_choice(self) -> str | None:
        if self.choice_from is None:
            return self.choice
        return check_name(prompts.read_line(self.choice_from, "the choice as on the ballot"))


def shuffle_seed(election: str, voter: VoterKey) -> str:
    """Return the seed that gives a voter their own order of shuffled choices."""
    return f"{election}\0{voter.name}"


def _check_may_still_vote(
    client: Client, election: str, definition: Definition, by: VoterKey
) -> None:
    """Raise Rejected if the voter has voted already, or votes on paper.

    This spares the voter a ballot that the cluster would reject. It costs a call, so it is done
    only for a ballot of several questions, or where some vote on paper.
    """
    is_long_and_final = len(definition.questions) > 1 and not definition.revote
    if not is_long_and_final and not definition.paper_s:
        return
    for entry in client.list_my_elections(by=by, page_size=MAX_LISTED_ELECTIONS):
        if entry.election.name != election:
            continue
        if entry.on_paper:
            raise rejected("ON_PAPER")
        if entry.voted and not definition.revote:
            raise rejected("ALREADY_CAST")


def _parse_single_choice(
    questions: Sequence[Question], choice: str, paper: Paper, *, asks: bool
) -> Answers:
    if len(questions) > 1:
        raise LocalError(f"there are {len(questions)} questions; --answers FILE takes all")
    question = questions[0]
    name = choice_by_number(question, choice, paper.withdrawn_from(question))
    try:
        return _parse_answers(questions, {question.id: name}, paper, asks=asks)
    except ValueError:
        raise rejected("CHOICE_NOT_FOUND") from None


def _parse_write_ins(
    questions: Sequence[Question],
    choice: str | None,
    names: Sequence[str],
    paper: Paper,
    *,
    asks: bool,
) -> Answers:
    """Return the vote with these written names, and perhaps one listed choice."""
    if len(questions) > 1:
        raise LocalError(f"there are {len(questions)} questions; --answers FILE takes all")
    question = questions[0]
    if not question.write_ins:
        raise LocalError("this ballot takes no write-ins; nothing was sent")
    withdrawn = paper.withdrawn_from(question)
    listed = [] if choice is None else [choice_by_number(question, choice, withdrawn)]
    answer: object = [*listed, *({"write_in": name} for name in names)]
    if question.counting_method.cumulative:  # each mention is one vote
        answer = {**Counter(listed), "write_in": Counter(names)}
    try:
        return _parse_answers(questions, {question.id: answer}, paper, asks=asks)
    except ValueError as error:
        raise LocalError(f"{error}; nothing was sent") from None


def read_answers(file: Path) -> object:
    """Return the JSON in the file of --answers. Raises LocalError."""
    try:
        return parse_json(prompts.read_text(file), object_pairs_hook=_reject_duplicates)
    except ValueError as error:
        problem = "not JSON" if isinstance(error, json.JSONDecodeError) else error
        raise LocalError(f"{file}: {problem}") from error


def read_prepared_vote(questions: Sequence[Question], answers: object, paper: Paper) -> Answers:
    """Parse a prepared vote, which may be older or newer than a withdrawal. Raises ValueError."""
    # A withdrawal can lower a question's minimum, maximum and votes. Accept the widest range.
    relaxed_questions = []
    for question in questions:
        after_withdrawals = offered(question, paper.withdrawn_from(question))
        relaxed = replace(question, min=after_withdrawals.min, blank=after_withdrawals.blank)
        relaxed_questions.append(relaxed)
    return read_vote(relaxed_questions, answers)


def _parse_answers(
    questions: Sequence[Question], answers: object, paper: Paper, *, asks: bool
) -> Answers:
    """Return a prepared vote as it is cast. Raises ValueError.

    With `asks`, a vote for a candidate who has withdrawn must be confirmed.
    """
    vote = read_prepared_vote(questions, answers, paper)
    if paper.names_withdrawn(questions, vote):
        console.warn("the ballot names a candidate who has withdrawn; it is counted without them")
        prompts.confirm("Cast it like this?", yes=not asks)
    if any(split_answer(answer)[1] for answer in vote):
        console.print_note(paper.write_in_notice)
    completed = paper.completed(questions, vote)
    for question, answer in zip(questions, completed, strict=True):
        if check(question, answer):  # no cumulative vote was left to reach the minimum with
            votes = offered(question, paper.withdrawn_from(question)).votes_to_spread
            raise ValueError(f"{question.id}: after the withdrawals, give at most {votes} votes")
    return completed


def _check_choice(settings: Settings, election: str, choice: str) -> None:
    """Raise Rejected for a single choice that would make the ballot void. Warn of weights."""
    try:
        with settings.query_client() as client:
            details = client.get_election_details(election)
    except NotFound:  # casting reports that
        return
    except NotDone as error:
        raise NotDone(f"not cast (definite): {error}") from error
    question = details.definition.questions[0]
    if find_choice(question, choice) in details.withdrawn.get(question.id, ()):
        message = "this candidate has withdrawn, so nothing was sent; choose another"
        raise Rejected("CHOICE_NOT_FOUND", message)
    console.print_note(*notice_lines(details))
    _warn_of_rare_weight(details.definition)


def _reject_duplicates(fields: list[tuple[str, object]]) -> dict[str, object]:
    """Build a JSON object. Raises ValueError for a duplicate key."""
    unique = dict(fields)
    if len(unique) < len(fields):
        raise ValueError("a question is answered twice, or a choice scored twice")
    return unique


def _shortest_form(definition: Definition, vote: Answers) -> tuple[str | None, Answers | None]:
    """Use the single-choice form where possible, since nodes of every version read it."""
    question = definition.questions[0]
    is_single_choice = (
        len(definition.questions) == 1
        and question.counting_method is PLURALITY
        and question.max <= 1
    )
    if not is_single_choice or not vote[0]:
        return None, vote
    [choice] = cast("tuple[int | str, ...]", vote[0])
    if isinstance(choice, str):  # a written name
        return None, vote
    return question.choices[choice], None


def require_open(election: Election) -> None:
    """Raise Rejected unless an election takes ballots now."""
    outcome = _REJECTION_BY_STATE.get(ElectionState(election.state))
    if outcome is not None:
        opens = election.open_time.ToDatetime(UTC)
        reason = f"it opens at {format_time(opens)}" if outcome == "ELECTION_NOT_OPEN" else ""
        raise rejected(outcome, reason or election.annulled_because)


def _introduce(details: ElectionDetails, *, repeated: bool) -> None:
    """Print the election's title and end. Raises Rejected if it is not open."""
    election = details.election
    definition = details.definition
    if not repeated:
        require_open(election)
    console.print_note(
        f"{definition.title}, open until {format_time(election.end_time.ToDatetime(UTC))}"
    )
    if definition.revote:
        until = "until voting closes" if definition.close_when_all_voted else "until then"
        console.print_note(f"You may vote again {until}: your last ballot counts.")


def _warn_of_rare_weight(definition: Definition) -> None:
    if any(map(definition.is_weighted, definition.questions)) and not definition.roll_call:
        console.print_note(
            "If few others of your weight vote, the result can reveal how you voted."
        )
