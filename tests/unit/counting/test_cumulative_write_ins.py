"""Write-ins with cumulative votes, and write-ins without a listed candidate."""

from collections import Counter

import pytest

from quorate_counting import Context, Question, QuestionError, Result, check, count, pack
from quorate_counting.answers import unpack_with_names
from quorate_counting.doubts import Doubts, assess
from quorate_counting.naming import describe_answer, read_answer
from quorate_counting.paper import complete
from quorate_counting.write_ins import CountInput, list_spellings, recount, with_new_names

ASKED = {"id": "q", "text": "Who?", "method": "cumulative", "seats": 2, "write_ins": True}
BOARD = Question.from_json(ASKED | {"choices": ["Ann", "Ben"], "votes": 4, "max_per_candidate": 3})
OPEN_SEAT = Question.from_json(ASKED | {"method": "plurality", "seats": 1})


def input_of(question, weight_by_answer):
    profile = Counter(
        {pack(question, answer): weight for answer, weight in weight_by_answer.items()}
    )
    return CountInput(question, profile, b"seed", Context())


def decision_of(question, result):
    extended = with_new_names(question, result)
    return assess(extended, result, Doubts(), weighted=True).result.decision


@pytest.mark.parametrize("question", [BOARD, OPEN_SEAT])
def test_newer_kinds_have_version_5_and_a_canonical_form(question):
    assert question.version == 5
    assert Question.from_json(question.as_json()) == question


def test_question_without_write_ins_still_needs_a_candidate():
    with pytest.raises(QuestionError, match="choices: there must be at least one"):
        Question.from_json(ASKED | {"write_ins": False, "choices": []})


@pytest.mark.parametrize(
    ("answer", "problem"),
    [
        ((0, 0, "Zoe"), "in a pair"),
        ((0, 0, ("Zoe", 0)), "at least 1"),
        ((0, 0, ("Zoe", True)), "from 0 to 3"),
        ((0, 0, ("Zoe", 4)), "from 0 to 3"),
        ((2, 0, ("Zoe", 3)), "at most 4 votes in all, not 5"),
        ((0, ("Zoe", 1)), "from 0 to 3"),
        ((0, 0, ("Zoe", 1), ("Yan", 1)), "ascending"),
        ((0, 0, ("Xi", 1), ("Yan", 1), ("Zoe", 1)), "write in at most 2"),
    ],
)
def test_invalid_votes_for_a_written_name_are_refused(answer, problem):
    assert problem in check(BOARD, answer)


def test_answer_by_names_is_valid_and_survives_packing():
    answer = read_answer(BOARD, {"Ben": 1, "write_in": {"Zoë ": 1, "Zoë": 2, "Max": 0}})
    assert answer == (0, 1, ("Zoë", 3))
    assert unpack_with_names(BOARD, pack(BOARD, answer)) == answer
    assert describe_answer(BOARD, answer) == "Ann: 0, Ben: 1, Zoë (written in): 3"


def test_filling_up_with_a_withdrawn_candidate_keeps_the_written_votes():
    question = Question.from_json(ASKED | {"choices": ["Ann"], "min": 2})
    assert complete(question, (0, ("Zoe", 1)), [0]) == (1, ("Zoe", 1))


def test_review_adds_up_one_persons_votes_to_the_limit_and_weighs_them():
    counted = input_of(BOARD, {(0, 0, ("Zoe", 2), ("zoe", 2)): 10, (3, 0, ("ann", 1)): 1})
    assert list_spellings(BOARD, counted.profile) == {"Zoe": 20, "ann": 1, "zoe": 20}

    result = recount(counted, {"Zoe": "Zoe", "zoe": "Zoe", "ann": "Ann"})

    assert result.counts == (3, 0, 30)
    assert (result.write_ins.moved, result.write_ins.void) == ((0, 0, 30), 11)


@pytest.mark.parametrize(("written_votes", "decision"), [(1, ""), (2, "undecided")])
def test_only_the_votes_that_a_name_has_could_change_the_outcome(written_votes, decision):
    counted = input_of(BOARD, {(2, 2): 1, (0, 0, ("Zoe", written_votes)): 1})
    assert decision_of(BOARD, count(*counted)) == decision


def test_written_name_wins_a_seat_for_which_nobody_was_nominated():
    counted = input_of(OPEN_SEAT, {("Zoe",): 2, ("Max",): 1})
    assert decision_of(OPEN_SEAT, count(*counted)) == "undecided"

    result = recount(counted, {"Max": "Max", "Zoe": "Zoe"})

    assert [result.write_ins.names[choice] for choice in result.elected] == ["Zoe"]


def test_review_that_leaves_no_choice_at_all_still_counts_as_a_review():
    result = recount(input_of(OPEN_SEAT, {("Mickey",): 2}), {})

    stored = Result.from_json(OPEN_SEAT, result.as_json(OPEN_SEAT))

    assert stored.write_ins.is_reviewed
    assert decision_of(OPEN_SEAT, stored) == "vacant"
