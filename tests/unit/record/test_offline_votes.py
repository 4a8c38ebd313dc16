"""The totals of a show of hands are refused unless they fit the vote."""

from dataclasses import replace

import pytest

from quorate_counting import Question
from quorate_counting.definition import Definition
from quorate_counting.rules import Headcount, Quorum, Threshold
from quorate_proto.signing.encoding import FieldReader, MemberError
from quorate_record.meetings import VoteDraft
from quorate_record.offline_votes import Hands, measures_of
from support.state.meeting_state import TERMS

QUORUM_OF_HEADS = Quorum(Threshold(1, 2), by="heads")
CHAIR = Question("chair", "Who?", ("Ann", "Ben"), "plurality", blank=False, quorum=QUORUM_OF_HEADS)


def weighted_vote(*questions: Question) -> Definition:
    return VoteDraft("Board", questions, weighted=True).definition(TERMS, ends_us=1)


@pytest.mark.parametrize("total", [-1, True, "1", 2**53])
def test_total_that_is_no_whole_number_from_zero_is_refused(total: object) -> None:
    with pytest.raises(MemberError, match="heads: must have only whole numbers from 0"):
        Hands.read(FieldReader({"heads": [1, total]}))


def test_totals_exceed_the_voters_by_heads_or_by_weight() -> None:
    assert not Hands((2, 1), (4, 1)).exceeds(Headcount(3, 5))
    assert Hands((2, 2), (3, 2)).exceeds(Headcount(3, 5))
    assert Hands((2, 1), (5, 1)).exceeds(Headcount(3, 5))


@pytest.mark.parametrize(
    ("hands", "problem"),
    [
        (Hands(heads=(2, 1, 0), weights=(5, 1, 0)), ""),
        (Hands(heads=(2, 1, 0)), "this vote needs exactly the totals by weights and by heads"),
        (Hands(heads=(2, 1), weights=(5, 1)), "there must be a total for each choice"),
        (Hands(heads=(2, 1, 1), weights=(5, 1, 1)), "this question can't be left blank"),
        (Hands(heads=(2, 1, 0), weights=(1, 1, 0)), "every hand weighs at least 1"),
        (Hands(heads=(2, 0, 0), weights=(5, 1, 0)), "every hand weighs at least 1"),
    ],
)
def test_totals_that_do_not_fit_the_vote_are_refused(hands: Hands, problem: str) -> None:
    reason = hands.why_unfit(weighted_vote(CHAIR))
    assert reason.startswith(problem)
    assert bool(reason) == bool(problem)


@pytest.mark.parametrize(
    "questions",
    [
        (CHAIR, replace(CHAIR, id="deputy")),
        (Question("chair", "Who?", ("Ann", "Ben"), "irv", max=1),),
        (Question("chair", "Who?", ("Ann", "Ben"), "approval", max=2),),
    ],
    ids=["two questions", "a ranking", "two choices"],
)
def test_vote_with_more_than_one_answer_cannot_be_a_show_of_hands(questions) -> None:
    assert measures_of(weighted_vote(*questions)) == ()
