"""Ballots that a restore may have lost count like uncounted ones."""

from dataclasses import replace

import pytest

from quorate_counting.answers import pack
from quorate_counting.counter import count
from quorate_counting.decision import Context
from quorate_counting.doubts import Doubts, assess
from quorate_counting.publishing.sentences import CountWording
from quorate_counting.publishing.verdict import verdict
from quorate_counting.questions import Question
from quorate_counting.rules import Headcount, Quorum, Threshold

CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality")


def shown(question, votes, doubts, *, weighted=False):
    profile = {pack(question, (choice,)): total for choice, total in enumerate(votes) if total}
    voted = Headcount(sum(votes), sum(votes))
    result = count(question, profile, b"", Context(entitled=Headcount(10, 10), voted=voted))
    return assess(question, result, doubts, weighted=weighted).result


@pytest.mark.parametrize(("lost", "elected"), [(3, (0,)), (4, ())])
def test_lead_stands_only_if_it_exceeds_the_lost_ballots(lost, elected):
    result = shown(CHAIR, [5, 1], Doubts(lost=Headcount(lost, lost)))
    assert result.elected == elected
    sentences = str(verdict(CountWording(CHAIR, result, CHAIR.choices)))
    assert f"lost it in the restore: {lost}." in sentences
    assert ("could not have changed" in sentences) == bool(elected)
    assert sentences.startswith("No decision: ballots that a restore") != bool(elected)


def test_lost_ballots_count_by_weight_only_in_a_weighted_question():
    doubts = Doubts(lost=Headcount(1, 9))
    assert shown(CHAIR, [5, 1], doubts).elected == (0,)
    assert shown(CHAIR, [5, 1], doubts, weighted=True).decision == "undecided"


def test_uncounted_papers_are_among_the_lost_ballots():
    doubts = Doubts(lost=Headcount(3, 3), papers=Headcount(2, 2))
    assert shown(CHAIR, [5, 1], doubts).elected == (0,)


def test_missed_quorum_is_no_decision_if_lost_ballots_could_reach_it():
    question = replace(CHAIR, quorum=Quorum(Threshold(1, 2)))
    assert shown(question, [1, 0], Doubts()).decision == "no-quorum"
    assert shown(question, [1, 0], Doubts(lost=Headcount(9, 9))).decision == "undecided"
