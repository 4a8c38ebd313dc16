"""A definition of an election: one form, and errors that name the field and its limit."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_counting.definition import Definition, DefinitionError
from quorate_counting.questions import Question

CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality")
PLAIN = {
    "ends": 5,
    "groups": ["board", "staff"],
    "questions": [CHAIR.as_json()],
    "title": "Board",
    "version": 1,
}


def test_defaults_are_omitted() -> None:
    plain = Definition("Board", (CHAIR,), ("board", "staff"), ends_us=5)
    assert plain.as_json() == PLAIN
    assert Definition.from_json(PLAIN) == plain


def test_every_option_can_be_set() -> None:
    rules = {
        "close_by_hand": True,
        "export": True,
        "opens": 3,
        "publish_by_hand": True,
        "revote": True,
        "turnout": "officers",
        "weighted": True,
    }
    assert Definition.from_json(PLAIN | rules).as_json() == PLAIN | rules


@pytest.mark.parametrize(
    ("change", "member", "words"),
    [
        ({"title": "é" * 501}, "title", "has 1002 bytes, 1000 are allowed"),
        ({"title": ""}, "title", "must be a text"),
        ({"groups": []}, "groups", "who may vote"),
        ({"groups": ["staff", "board"]}, "groups", "must ascend"),
        ({"groups": ["g" * 257]}, "groups[0]", "has 257 bytes, 256 are allowed"),
        ({"questions": []}, "questions", "at least one"),
        (
            {"questions": [CHAIR.as_json() | {"choices": ["Ann", "B" * 300]}]},
            "questions[0].choices[1]",
            "has 300 bytes, 256 are allowed",
        ),
        ({"questions": [CHAIR.as_json()] * 2}, "questions[1].id", "another question has it"),
        ({"ends": True}, "ends", "microseconds"),
        ({"ends": 2**53}, "ends", "before 2255"),
        ({"opens": 5}, "opens", "before the end"),
        ({"revote": 1}, "revote", "true or false"),
        ({"turnout": []}, "turnout", "everyone"),
        ({"version": 6}, "version", "must be 1, 2, 3, 4 or 5"),
        ({"paper": -1}, "paper", "must be at most 90 days"),
        ({"paper": 90 * 86_400 + 1}, "paper", "must be at most 90 days"),
        ({"paper": True}, "paper", "must be at most 90 days"),
        ({"latecomers": -1}, "latecomers", "from 0 to 100000"),
        ({"latecomers": 100_001}, "latecomers", "from 0 to 100000"),
        ({"latecomers": True}, "latecomers", "from 0 to 100000"),
        ({"weight_unit": "0.5"}, "weight_unit", "must be a unit such as"),
        ({"questions": [CHAIR.as_json()] * 101}, "questions", "there are 101, 100 are allowed"),
        ({"questions": "chair"}, "questions", "at least one"),
        ({"groups": ["g"] * 201}, "groups", "there are 201, 200 are allowed"),
        ({"groups": "board"}, "groups", "who may vote"),
        ({"groups": ["board", "board"]}, "groups", "none of them twice"),
        ({"title": "\ud800"}, "title", "is no valid Unicode"),
        ({"title": 5}, "title", "must be a text"),
        ({"ends": 0}, "ends", "after 1970"),
        ({"colour": "red"}, "colour", "is none of"),
    ],
)
def test_an_error_names_the_field(change: dict[str, Any], member: str, words: str) -> None:
    with pytest.raises(DefinitionError) as flaw:
        Definition.from_json(PLAIN | change)
    assert flaw.value.member == member
    assert words in flaw.value.reason


json_values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(),
    lambda some: st.lists(some, max_size=3) | st.dictionaries(st.text(), some, max_size=3),
    max_leaves=6,
)


@given(changes=st.dictionaries(st.sampled_from(sorted(PLAIN)), json_values), value=json_values)
def test_any_json_is_parsed_or_refused(changes: dict[str, Any], value: Any) -> None:
    for made in (PLAIN | changes, value):
        try:
            definition = Definition.from_json(made)
        except DefinitionError:
            continue
        assert Definition.from_json(definition.as_json()) == definition
