"""Rules that are valid but probably not meant get a warning, and sound ones get none."""

from collections.abc import Mapping

import pytest

from quorate_counting.definition import Definition
from quorate_counting.pitfalls import find_pitfalls

MOTION = {"method": "motion", "choices": ["Yes", "No", "Abstain"]}
SIXTY = {1: 60}


def codes(question: Mapping[str, object], weights: Mapping[int, int], **terms: object) -> list[str]:
    usual = {"id": "q", "text": "Who?", "method": "plurality", "choices": list("ABCDE")}
    election = {"title": "Board", "groups": ["g"], "ends": 1, "questions": [{**usual, **question}]}
    return [each.code for each in find_pitfalls(Definition.from_json(election | terms), weights)]


@pytest.mark.parametrize(
    ("question", "expected"),
    [
        ({}, []),
        (MOTION, []),
        ({"choices": ["Ja", "nein"]}, ["yes-no-candidates"]),
        ({"choices": ["Yes", "No"], "ties": "none"}, ["yes-no-candidates"]),
        ({"choices": ["Yes", "No", "Abstain"]}, ["yes-no-candidates"]),
        ({"choices": ["Ann", "Enthaltung"], "method": "irv"}, ["abstain-candidate"]),
        ({"choices": ["Yes", "No", "Maybe"]}, []),
        ({"choices": ["Yes, raise it", "No (keep it)"]}, ["yes-no-candidates"]),
        ({"choices": ["Aye", "Nay", "I abstain"]}, ["yes-no-candidates"]),
        ({"choices": ["Yes, in May", "Yes, in June", "No"]}, []),
        ({"choices": ["Ann", "Ben", "RON"], "seats": 2}, ["nobody-candidate"]),
        ({"choices": ["Ann", "Ben", "None of the above"], "seats": 2}, ["nobody-candidate"]),
        ({"choices": ["Ann", "Ben", "RON"], "seats": 2, "none_of_the_above": "RON"}, []),
        ({"choices": ["Ann", "Ben", "Ron"], "seats": 2}, []),
        ({"choices": ["Ann", "Ben", "RON"]}, []),
        ({"choices": ["Red", "Blue", "RON"], "seats": 2, "method": "dhondt"}, []),
        (MOTION | {"choices": ["Reject", "Keep it"]}, []),  # its file may have named them
        (MOTION | {"majority": {"at_least": "1/3"}, "heads_majority": {}, "weighted": True}, []),
        ({"description": "There are **three seats**."}, ["seats-differ"]),
        ({"text": "Choose three", "method": "cumulative", "votes": 3, "seats": 2}, []),
        ({"text": "Choose three", "method": "yes-no-abstain", "max_yes": 3, "seats": 2}, []),
        ({"text": "Choose three", "method": "cumulative"}, ["seats-differ"]),
        ({"method": "cumulative", "votes": 10, "max_per_candidate": 2}, []),
        ({"method": "cumulative", "votes": 11, "max_per_candidate": 2}, ["votes-unusable"]),
        ({"text": "Elect one", "description": "The board has nine seats."}, []),
        (MOTION | {"majority": {"at_least": "1/3"}}, ["majority-below-half"]),
        (MOTION | {"majority": {"at_least": "50/100"}}, ["majority-at-half"]),
        (MOTION | {"majority": {"at_least": "1/3", "of": "entitled"}}, []),
        (MOTION | {"text": "Shall the board have three seats?"}, []),
        ({"quorum": {"at_least": 60}}, []),
        ({"quorum": {"more_than": 60}}, ["quorum-unreachable"]),
        ({"quorum": {"at_least": 61, "by": "weight"}}, ["quorum-weight-unreachable"]),
        (
            {"method": "schulze", "default_option": "E", "option_quorum": 61},
            ["majority-unreachable"],
        ),
    ],
)
def test_a_questions_rules_get_exactly_the_expected_warnings(
    question: Mapping[str, object], expected: list[str]
) -> None:
    assert codes(question, SIXTY) == expected


def test_an_empty_roll_makes_the_majority_and_the_quorum_unreachable() -> None:
    question = MOTION | {"majority": {"of": "entitled"}, "quorum": {"at_least": "1/3"}}
    assert codes(question, {}) == ["majority-unreachable", "quorum-unreachable"]


@pytest.mark.parametrize(
    "text",
    [
        "Board (three seats)",
        "Elect 3 directors",
        "Three places on the committee",
        "Who shall fill the 3 vacant seats?",
        "Which three shall assist?",
        "Three board members",
        "Three people will be elected.",
        "Wahl von drei Beisitzern",
        "Wählen Sie bis zu 3 Personen",
        "Wer erhält die drei Vorstandssitze?",
        "Es sind drei Personen zu wählen",
    ],
)
def test_a_text_that_states_another_number_of_seats_gets_a_warning(text: str) -> None:
    assert codes({"text": text}, SIXTY) == ["seats-differ"]
    assert codes({"text": text, "seats": 2}, SIXTY) == ["seats-differ"]
    assert codes({"text": text, "seats": 3}, SIXTY) == []


@pytest.mark.parametrize(
    "text",
    [
        "Elect 2030's chair",
        "Which 3-year plan?",
        "Which of the three plans?",
        "Which of the three places shall we visit?",
        "Who shall speak for our 40 members?",
        "Elect one person to one of the three seats",
        "Choose up to 5",
    ],
)
def test_numbers_that_do_not_count_seats_get_no_warning(text: str) -> None:
    assert codes({"text": text, "method": "approval"}, SIXTY) == []
