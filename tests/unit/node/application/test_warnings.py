"""Likely mistakes in a definition produce warnings."""

from dataclasses import replace

import pytest

from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_node.application.validation import find_warnings
from quorate_record.anonymity import MIN_HOLDERS


def define(*choices: str, weighted: bool = False) -> Definition:
    question = Question("1", "Who?", choices, "plurality")
    return Definition("Board", (question,), ("Staff",), 1, weighted=weighted)


def test_an_empty_group_gets_a_warning_with_a_suggestion() -> None:
    plain = define("Ann", "Ben")
    assert list(find_warnings(plain, ["Staff"], {})) == []
    assert list(find_warnings(plain, ["board"], {})) == ["nobody on the roll is in the group Staff"]
    [reported] = find_warnings(plain, ["board", "staff "], {})
    assert reported.endswith("there is staff ")


@pytest.mark.parametrize(
    "other", ["ann lee", "AnnLee", "\uff21nn Lee", "Ann  Lee", "Ánn Lee", "\u0410nn Lee"]
)
def test_nearly_equal_choices_get_a_warning(other: str) -> None:
    [reported] = find_warnings(define("Ann Lee", "Ben", other), ["Staff"], {})
    assert "nearly the same" in reported


def test_a_question_with_one_choice_gets_a_warning() -> None:
    [reported] = find_warnings(define("Ann, Ben"), ["Staff"], {})
    assert reported.startswith("question 1 has only one choice")


def test_a_sole_candidate_beside_write_ins_gets_no_warning() -> None:
    question = Question("1", "Who?", ("Ann",), "plurality", write_ins=True)
    assert not list(find_warnings(replace(define(), questions=(question,)), ["Staff"], {}))


def test_choices_that_differ_in_a_sign_get_no_warning() -> None:
    assert not list(find_warnings(define("C", "C++", "-", "+"), ["Staff"], {}))


def test_a_rare_weight_gets_a_warning_in_a_weighted_election() -> None:
    weights = {1: 500, 7: MIN_HOLDERS, 1000: MIN_HOLDERS - 1}
    assert list(find_warnings(define("Ann", "Ben"), ["Staff"], weights)) == []
    assert list(find_warnings(define("Ann", "Ben", weighted=True), ["Staff"], {1: 3})) == []
    [reported] = find_warnings(define("Ann", "Ben", weighted=True), ["Staff"], weights)
    assert "(1000)" in reported


def test_rare_weight_warning_uses_the_weight_unit_and_is_left_out_for_a_roll_call() -> None:
    shares = replace(define("Ann", "Ben", weighted=True), weight_unit="0.01")
    [reported] = find_warnings(shares, ["Staff"], {1: 500, 7450: 1})
    assert "(74.50)" in reported
    assert not list(find_warnings(replace(shares, roll_call=True), ["Staff"], {1: 500, 7450: 1}))
