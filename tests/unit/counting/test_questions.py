"""`questions.py`, `answers.py`: one form for each question and each answer, clear errors."""

import json
from typing import Any

import pytest
import rfc8785
from hypothesis import given
from hypothesis import strategies as st

from quorate_counting import Question, QuestionError, check, count, pack, unpack

CHAIR = {
    "choices": ["Blue", "Red"],
    "id": "chair",
    "max": 1,
    "method": "plurality",
    "min": 1,
    "text": "Who shall chair?",
}


def question(method: str, choices: int = 4, **members: Any) -> Question:
    if method.startswith("majority"):
        members = {"grades": ["poor", "fair", "good"]} | members
    names = [chr(ord("A") + number) for number in range(choices)]
    value = {"id": "q", "text": "?", "choices": names, "method": method, **members}
    return Question.from_json(value)


def test_question_and_result_have_the_bytes_that_sealed_elections_sign() -> None:
    chair = Question.from_json(CHAIR)
    written = b'{"choices":["Blue","Red"],"id":"chair","max":1,"method":"plurality","min":1,'
    assert rfc8785.dumps(chair.as_json()) == written + b'"text":"Who shall chair?"}'  # type: ignore[arg-type]
    result = count(chair, {b"": 1, pack(chair, [0]): 5, pack(chair, [1]): 4}, b"")
    assert result.canonical(chair) == b'{"blank":1,"counts":[5,4],"id":"chair"}'
    assert result.elected == (0,)


def test_a_question_reads_back_what_it_writes_and_leaves_defaults_out() -> None:
    for method in ["plurality", "approval/1", "irv", "scottish-stv", "schulze", "score", "star"]:
        asked = question(method, blank=False)
        assert Question.from_json(json.loads(json.dumps(asked.as_json()))) == asked
        assert asked.as_json()["method"] == method.removesuffix("/1")
        assert "seats" not in asked.as_json()
    judged = question("majority-judgment", ties="ballot-order", seats=2)
    assert Question.from_json(judged.as_json()) == judged


@pytest.mark.parametrize(
    ("change", "flaw"),
    [
        ({"choices": []}, "choices: "),
        ({"choices": ["A", "A"]}, "choices: an entry appears twice"),
        ({"choices": ["A", ""]}, "choices[1]: must be a text"),
        ({"choices": "AB"}, "choices: must be a list"),
        ({"method": "rng"}, "method: must be one of approval, cumulative, dhondt"),
        ({"method": "irv/2"}, "method: "),
        ({"min": True}, "min: must be a whole number from 1 to 2"),
        ({"min": 2}, "min: must not be more than max"),
        ({"max": 3}, "max: "),
        ({"seats": 201}, "seats: "),
        ({"method": "irv", "seats": 2}, "seats: irv elects one"),
        ({"colour": "red"}, "'colour': is none of id"),
        ({"id": 5}, "id: must be a text"),
        ({"text": "\ud800"}, "text: is no valid Unicode"),
        ({"text": "x" * 4001}, "text: has 4001 bytes"),
        ({"ties": "rng"}, "ties: "),
        ({"quorum": 20}, "quorum: must be a table"),
        ({"method": "motion", "seats": 2}, "seats: a motion has none"),
        ({"method": "schulze", "option_quorum": 5}, "option_quorum: needs a default_option"),
        (
            {"method": "schulze", "default_option": "Red", "none_of_the_above": True},
            "default_option: is for choosing one option",
        ),
        (
            {"method": "schulze", "default_option": "Red", "ratios": {"Blue": "three to one"}},
            "ratios.Blue: must be a ratio",
        ),
        ({"blank": "yes"}, "blank: must be true or false"),
        ({"runoff": 1}, "runoff: must be 2 or more candidates for a seat"),
        ({"choices": list(map(str, range(201)))}, "choices: plurality takes at most 200"),
        ({"method": "irv", "choices": list(map(str, range(41)))}, "choices: irv takes at most 40"),
        (
            {"details": {"Red": {"statement": "Vote!", "statement_file": "0" * 64}}},
            "details.Red: has both statement and statement_file",
        ),
        ({"top": 9}, "top: only score"),
        ({"grades": ["bad", "good"]}, "grades: only majority-judgment"),
        ({"method": "majority-judgment"}, "grades: majority-judgment takes 2 to 10"),
    ],
)
def test_an_invalid_question_names_the_field(change: dict[str, Any], flaw: str) -> None:
    with pytest.raises(QuestionError) as refused:
        Question.from_json(CHAIR | change)
    assert str(refused.value).startswith(flaw)


@pytest.mark.parametrize(
    ("method", "answer", "flaw"),
    [
        ("plurality", [0], ""),
        ("plurality", [], ""),
        ("plurality", [0, 1], "choose 1, not 2"),
        ("plurality", [True], "a choice is a whole number from 0 to 3"),
        ("plurality", [4], "a choice is a whole number from 0 to 3"),
        ("plurality", 0, "an answer is a list"),
        ("approval", [0, 1, 3], ""),
        ("approval", [1, 0], "choices stand in ascending order, none of them twice"),
        ("approval", [1, 1], "choices stand in ascending order, none of them twice"),
        ("irv", [[2], [0]], ""),
        ("irv", [[2], [4]], "a choice is a whole number from 0 to 3"),
        ("schulze", [[1, 0]], "choices stand in ascending order, none of them twice"),
        ("irv", [2, 0], "a rank is a list of at least one choice"),
        ("irv", [[2], []], "a rank is a list of at least one choice"),
        ("irv", [[0, 1]], "two choices can't have the same rank here"),
        ("schulze", [[0, 1], [3]], ""),
        ("schulze", [[0, 1], [1]], "a choice can have only one rank"),
        ("star", [5, 0, -1, 2], ""),
        ("star", [6, 0, -1, 2], "a score is a whole number from 0 to 5, or -1 for none"),
        ("star", [True, 0, -1, 2], "a score is a whole number from 0 to 5, or -1 for none"),
        ("star", [5], "there must be 4 scores, one for each choice, -1 for none"),
        ("star", [-1, -1, -1, -1], "score 1 to 4, not 0"),
        ("majority-judgment", [2, 0, 1, 2], ""),
    ],
)
def test_an_invalid_answer_gives_the_reason(method: str, answer: object, flaw: str) -> None:
    assert check(question(method), answer) == flaw


def test_a_blank_answer_is_refused_if_the_question_forbids_it() -> None:
    assert check(question("plurality", blank=False), []) == "this question can't be left blank"


junk = st.recursive(
    st.none() | st.booleans() | st.integers(-2, 6) | st.text(max_size=2) | st.floats(),
    lambda inner: st.lists(inner, max_size=5) | st.dictionaries(st.text(max_size=4), inner),
    max_leaves=12,
)


@given(junk, st.sampled_from(["plurality", "approval", "schulze", "irv", "score"]))
def test_any_answer_is_checked_and_a_valid_one_packs_uniquely(answer: Any, method: str) -> None:
    asked = question(method)
    if check(asked, answer) == "":
        assert json.dumps(unpack(asked, pack(asked, answer))) == json.dumps(answer)


@given(junk, st.sampled_from(list(CHAIR)))
def test_any_json_is_a_question_or_refused(value: Any, member: str) -> None:
    for given_value in (value, CHAIR | {member: value}):
        try:
            asked = Question.from_json(given_value)
        except QuestionError as refused:
            assert ": " in str(refused)  # noqa: PT017 - both ends are right
        else:
            assert Question.from_json(asked.as_json()) == asked


def test_imported_ballots_may_have_more_than_255_choices() -> None:
    names = tuple(map(str, range(1000)))
    asked = Question("q", "?", names, "schulze", 1, 1000)
    answer = ((999,), (255, 256), (0,))
    assert unpack(asked, pack(asked, answer)) == answer
    assert len({pack(asked, [[each]]) for each in range(1000)}) == 1000


def test_a_question_with_an_unknown_method_has_no_kind_and_no_count() -> None:
    unknown = Question("q", "?", ("A", "B"), "borda")
    with pytest.raises(QuestionError, match=r"^method: must be one of approval"):
        _ = unknown.kind
    with pytest.raises(QuestionError, match=r"^method: borda is not known"):
        count(unknown, {}, b"")
