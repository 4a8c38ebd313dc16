"""The rules by which a run-off is recognised."""

from dataclasses import replace

import pytest

from quorate_counting.ballot_digest import ballot_digest
from quorate_counting.definition import Definition
from quorate_counting.pitfalls import find_pitfalls
from quorate_counting.publishing.sentences import CountWording
from quorate_counting.questions import Question
from quorate_counting.result import Result, Tie
from quorate_counting.rounds import MAX_GAP_US, RoundFacts, is_runoff
from quorate_office.i18n import LANGUAGES
from quorate_office.letters.wording import Wording

CHAIR = Question("1", "Who shall chair?", ("Ann", "Ben", "Cyn"), "plurality")
TWO = replace(CHAIR, choices=("Ann", "Ben"))


def election(name, question, title="Other", group="members", announced_us=100) -> RoundFacts:
    ballot = ballot_digest([group], [question])
    return RoundFacts(name, title, ballot, announced_us, announced_us + 99, [group], [question])


FIRST = election("board", CHAIR, "Board", announced_us=1)


def test_runoff_is_recognised_under_any_name_and_in_any_order_of_candidates():
    reordered = replace(TWO, id="chair", choices=("Ben", "Ann"))
    assert is_runoff(election("second", reordered), FIRST, [TWO])


@pytest.mark.parametrize(
    "unrelated",
    [
        election("board-runoff", replace(TWO, text="Who shall cook?")),
        election("board-runoff", replace(TWO, choices=("Dan", "Eve"))),
        election("board-runoff", TWO, group="youth"),
        election("board-runoff", TWO, announced_us=99),
        election("board-runoff", TWO, announced_us=101 + MAX_GAP_US),
    ],
)
def test_suggested_name_does_not_make_another_election_the_runoff(unrelated):
    assert not is_runoff(unrelated, FIRST, [TWO])


def test_edited_runoff_needs_the_suggested_name_or_title():
    edited = replace(TWO, text="Second round: Who shall chair?", choices=("Ann", "Cyn"))
    assert is_runoff(election("board-runoff", edited), FIRST, [TWO])
    assert not is_runoff(election("second", edited), FIRST, [TWO])


@pytest.mark.parametrize("language", LANGUAGES)
def test_tied_poll_has_a_runoff_under_the_suggested_title_but_not_its_own(language):
    tied = election("board", TWO, "Board", announced_us=1)
    title = Wording(language).plain("runoff.title", title="Board")
    assert is_runoff(election("second", TWO, title), tied, [TWO])
    assert not is_runoff(election("second", TWO, "Board"), tied, [TWO])


def test_later_election_with_a_longer_title_and_another_ballot_is_no_runoff():
    fresh = replace(CHAIR, choices=("Ann", "Dan", "Eve"))
    assert not is_runoff(election("next", fresh, "Board 2031"), FIRST, [TWO])


@pytest.mark.parametrize("language", LANGUAGES)
def test_runoff_for_fewer_seats_may_say_so_in_its_text(language):
    directors = replace(CHAIR, text="Election of two directors", seats=2)
    first = election("board", directors, "Board", announced_us=1)
    expected = replace(directors, choices=("Ann", "Ben"), seats=1)
    reworded = replace(expected, text="Election of one director")
    title = Wording(language).plain("runoff.title", title="Board")
    assert is_runoff(election("second", reworded, title), first, [expected])
    others = replace(reworded, choices=("Ann", "Dan"))
    assert not is_runoff(election("second", others, title), first, [expected])


@pytest.mark.parametrize("language", LANGUAGES)
def test_runoff_is_not_advised_to_elect_as_many_as_the_first_round(language):
    runoff = replace(TWO, text="Election of two directors", max=1)
    for title in (Wording(language).plain("runoff.title", title="Board"), "board-runoff"):
        definition = Definition(title=title, questions=(runoff,), groups=("members",), ends_us=1)
        assert [pitfall.code for pitfall in find_pitfalls(definition, {1: 60})] == []


def test_tied_seat_does_not_stay_empty_after_its_runoff():
    question = replace(CHAIR, seats=2, ties="none")
    tie = Tie(step="elect", among=(1, 2), chosen=(), by="none")
    result = Result(valid=4, blank=0, counts=(4, 2, 2), elected=(0,), ties=(tie,))
    before = CountWording(question, result, question.choices)
    assert before.outcome() == "Ann is elected; 1 of 2 seats stays empty"
    after = CountWording(question, result, question.choices, has_had_runoff=True)
    assert after.outcome() == "Ann is elected; Ben and Cyn went to a run-off"
