"""`result.py`: one canonical form, read back as strictly as it is written."""

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_counting import Context, Question, Result, count, pack

BOARD = Question("q", "?", ("A", "B", "C"), "scottish-stv", 1, 3, 2)
PROFILE = {
    pack(BOARD, ranks): papers for ranks, papers in [([[0], [1]], 6), ([[1]], 2), ([[2]], 2)]
}
WRITTEN = count(BOARD, PROFILE, b"").as_json(BOARD)

CHANGES: list[dict[str, Any]] = [
    {"blank": True},
    {"blank": 1.0},
    {"blank": None},
    {"counts": [6, 2, "2"]},
    {"counts": 6},
    {"elected": ["A"]},
    {"id": "another"},
    {"void": 0},
    {"colour": "red"},
    {"rounds": [{"votes": []}]},
    {"rounds": [{"step": 1, "votes": []}]},
    {"ties": [{}]},
]


def test_a_result_has_every_round_in_votes_with_five_decimals() -> None:
    assert WRITTEN == {
        "blank": 0,
        "counts": [6, 2, 2],
        "elected": [0, 1],
        "id": "q",
        "quota": 4,
        "rounds": [
            {"step": "first", "votes": ["6.00000", "2.00000", "2.00000"], "elected": [0]},
            {
                "step": "surplus",
                "of": 0,
                "votes": ["4.00000", "3.99998", "2.00000"],
                "cut": "0.00002",
            },
            {
                "step": "exclude",
                "of": 2,
                "votes": ["4.00000", "3.99998", "0.00000"],
                "cut": "0.00002",
                "lost": "2.00000",
                "elected": [1],
            },
        ],
    }


@pytest.mark.parametrize("change", CHANGES)
def test_a_non_canonical_result_is_refused(change: dict[str, Any]) -> None:
    assert Result.from_json(BOARD, WRITTEN).as_json(BOARD) == WRITTEN
    with pytest.raises(ValueError, match="this is no result of question q"):
        Result.from_json(BOARD, WRITTEN | change)


json_values = st.recursive(
    st.none() | st.booleans() | st.integers(-2, 9) | st.floats() | st.text("0123.", max_size=9),
    lambda inner: (
        st.lists(inner, max_size=3) | st.dictionaries(st.sampled_from(list(WRITTEN)), inner)
    ),
    max_leaves=8,
)


@given(json_values, st.sampled_from(list(WRITTEN)))
def test_any_json_is_a_result_or_refused(value: Any, member: str) -> None:
    for given_value in (value, WRITTEN | {member: value}):
        try:
            read = Result.from_json(BOARD, given_value)
        except ValueError:
            continue
        assert json.dumps(read.as_json(BOARD), sort_keys=True) == json.dumps(
            given_value, sort_keys=True
        )


def test_a_total_beyond_the_json_integer_limit_is_written_as_a_string() -> None:
    asked = Question("q", "?", ("A", "B"), "score", 1, 2, top=100)
    result = count(asked, {pack(asked, (100, 1)): 10**15}, b"")
    assert result.as_json(asked)["counts"] == ["100000000000000000", 10**15]
    assert Result.from_json(asked, result.as_json(asked)) == result


def test_a_count_by_heads_with_too_few_choices_is_refused() -> None:
    fields = {"id": "q", "text": "?", "method": "motion", "majority": {"by": "both"}}
    motion = Question.from_json(fields)
    profile = {pack(motion, (0,)): 3}
    written: dict[str, Any] = count(motion, profile, b"", Context(heads=profile)).as_json(motion)
    assert Result.from_json(motion, written).heads
    written["heads"]["counts"].pop()
    with pytest.raises(ValueError, match="this is no result of question q"):
        Result.from_json(motion, written)


@pytest.mark.parametrize("decision", ["postponed", "undecided"])
def test_a_decision_that_no_count_writes_is_refused(decision: str) -> None:
    assert Result.from_json(BOARD, WRITTEN | {"decision": "elected"}).decision == "elected"
    with pytest.raises(ValueError, match="this is no result of question q"):
        Result.from_json(BOARD, WRITTEN | {"decision": decision})
