"""A run-off keeps the first round's rules, and a sealed one its terms."""

from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest

from quorate_client import LocalError, SealedElection
from quorate_counting import Context, Headcount, Majority, Quorum, Threshold, count
from quorate_counting.doubts import Doubts
from quorate_counting.publishing.publication import Publication
from quorate_office.election_toml import format_election_file, read_election_file
from quorate_office.elections.runoff import default_name, plan_runoff, questions_to_repeat
from quorate_office.organisation.settings import Organisation
from quorate_proto.v1.record_pb2 import GetSealedElectionResponse
from support.samples.results import counted, published
from support.sealed import SealedElection as Town
from support.state.actions import CHAIR, define

ENDS = datetime(2090, 1, 1, tzinfo=UTC)
NEEDS_HALF = replace(CHAIR, majority=Majority(), quorum=Quorum(Threshold(1, 3)), weighted=False)


def first_round(*votes: int, **terms: object) -> Publication:
    """Return the result of two questions with these votes; only the second needs a majority."""
    definition = define(replace(CHAIR, id="other"), NEEDS_HALF, **terms)
    profile = {bytes([choice]): got for choice, got in enumerate(votes)}
    context = Context(entitled=Headcount(100, 100))
    results = tuple(count(each, profile, b"", context) for each in definition.questions)
    return Publication("board", definition, results, sum(votes))


def test_a_run_off_has_the_open_question_and_the_first_rounds_rules() -> None:
    first = first_round(25, 45, 30, opens_us=1, revote=True, description="Why we vote")
    runoff = plan_runoff(first, name=default_name("board"), ends=ENDS)
    [question] = runoff.definition.questions
    assert (runoff.name, runoff.sealed) == ("board-runoff", None)
    assert question == replace(NEEDS_HALF, choices=("Ben", "Cyn"), majority=None)
    assert runoff.definition == replace(
        first.definition,
        title="Board: run-off",
        questions=(question,),
        opens_us=0,
        ends_us=int(ENDS.timestamp()) * 10**6,
    )


def test_there_is_no_run_off_after_a_majority() -> None:
    with pytest.raises(LocalError, match=r"no question of \S+ needs a run-off"):
        plan_runoff(first_round(51, 25, 24), name="again", ends=ENDS)


def test_the_file_of_a_sealed_run_off_has_the_first_rounds_terms(tmp_path: Path) -> None:
    town = Town(wait_board_s=0, wait_last_s=90_061)
    town.begin()
    sealed = SealedElection(
        town.definition, is_identified=True, response=GetSealedElectionResponse()
    )
    first = first_round(25, 45, 30, turnout="officers", weighted=True, description="Why we vote")
    runoff = plan_runoff(first, name="Board run-off", ends=ENDS, sealed=sealed)
    file = tmp_path / "runoff.toml"
    file.write_text(format_election_file(runoff.name, runoff.definition, runoff.sealed))
    assert read_election_file(file) == runoff
    assert runoff.sealed is not None
    assert runoff.sealed.trustees == ("t1", "t2", "t3")
    assert (runoff.sealed.auditors, runoff.sealed.wait_last) == (town.definition.auditors, 90_061)


@pytest.mark.parametrize("is_sealed", [False, True])
def test_a_run_off_inherits_codes_and_audience(tmp_path: Path, is_sealed: bool) -> None:
    settings = {"codes": "election", "latecomers": 3, "officers_see_voters": True}
    first, sealed = first_round(25, 45, 30, audience="members", **settings), None
    if is_sealed:
        (town := Town()).begin()
        definition = replace(town.definition, audience=bytes(32), late_roll=False, **settings)
        sealed = SealedElection(
            definition, is_identified=True, response=GetSealedElectionResponse()
        )
    runoff = plan_runoff(first, name="again", ends=ENDS, sealed=sealed)
    file = tmp_path / "runoff.toml"
    file.write_text(format_election_file(runoff.name, runoff.definition, runoff.sealed))
    written = read_election_file(file).definition.as_json()
    assert written.items() >= (settings | {"audience": "members"}).items()


@pytest.mark.parametrize(
    ("method", "votes", "fields", "choices", "then"),
    [
        ("plurality", {"0": 3, "1": 3, "2": 1}, {}, "Ann Ben", "plurality"),
        ("approval", {"01": 3, "02": 3}, {"seats": 2}, "Ben Cyn", "plurality"),
        ("yes-no-abstain", {"2200": 3}, {}, "Ann Ben", "plurality"),
        ("score", {"9900": 3}, {"top": 9}, "Ann Ben", "plurality"),
        ("dhondt", {"0": 3, "1": 3}, {"seats": 3}, "Ann Ben", "plurality"),
        ("irv", {"0": 4, "1": 3, "2": 3, "3": 1}, {}, "Ann Ben Cyn", "irv"),
        ("schulze", {"01": 3, "10": 3}, {"default_option": "Dan"}, "Ann Ben Dan", "schulze"),
    ],
)
def test_unbroken_tie_goes_to_a_run_off(method, votes, fields, choices, then) -> None:
    first = published(counted(method, votes, ties="none", **fields))
    [question] = plan_runoff(first, name="again", ends=ENDS).definition.questions
    assert (" ".join(question.choices), question.method, question.seats) == (choices, then, 1)
    with pytest.raises(LocalError, match=r"no question of \S+ needs a run-off"):
        plan_runoff(published(counted(method, votes, **fields)), name="again", ends=ENDS)


def test_a_repeat_has_the_undecided_questions_without_those_who_withdrew() -> None:
    clear, close = counted("motion", {"0": 9}), counted("plurality", {"0": 1}, withdrawn=[1])
    [question] = questions_to_repeat(
        published(clear, close).doubting(Doubts(withheld=Headcount(2, 2)))
    )
    assert (question.id, question.choices) == ("q1", ("Ann", "Cyn", "Dan"))


@pytest.mark.parametrize(
    ("own", "name", "title"),
    [
        ("en", "board-runoff", "Board: run-off"),
        ("de", "board-runoff", "Board: run-off"),
        ("fr", "board : second tour", "Board : second tour"),
    ],
)
def test_commands_translate_titles_unless_the_language_is_german(
    own: str, name: str, title: str
) -> None:
    language = Organisation(language=own).document_language()
    assert default_name("board", language) == "board-runoff"
    assert default_name("board", language, is_sealed=True) == name
    runoff = plan_runoff(first_round(25, 45, 30), name=name, ends=ENDS, language=language)
    assert runoff.definition.title.split() == title.split()


@pytest.mark.parametrize(
    ("own", "officers", "expected"),
    [
        ("en", "de", "de"),
        ("de", "en", "en"),
        ("fr", "en", "fr"),
        ("en", "es", "en"),
        ("de", "fr", "de"),
    ],
)
def test_officers_language_decides_only_between_english_and_german(own, officers, expected):
    assert Organisation(language=own).document_language(officers) == expected
