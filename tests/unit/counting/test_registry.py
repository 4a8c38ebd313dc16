"""The registry declares everything about a method, and the booth's own table agrees with it."""

import re
from itertools import permutations
from pathlib import Path

import pytest

from quorate_counting import Question, count, pack
from quorate_counting.publishing.sentences import tie_subject
from quorate_counting.registry import METHODS, find_method

ROOT = Path(__file__).parents[3]
BOOTH = (ROOT / "web/quorate_web/booth/formats/questions.js").read_text()


def test_a_name_without_a_version_means_version_1():
    assert find_method("irv") is find_method("irv/1") is METHODS["irv/1"]
    assert find_method("irv/9") is None


@pytest.mark.parametrize("method", METHODS.values(), ids=METHODS)
def test_an_entry_describes_every_round_and_tie_of_its_counter(method):
    grades = ("bad", "fair", "good") if method.scale == "grades" else ()
    votes = 3 if method.cumulative else 0
    names = ("a", "b", "c")
    question = Question("q", "?", names, method.short_name, max=3, grades=grades, votes=votes)
    answers = {
        "choosing": [(choice,) for choice in range(3)],
        "ranking": [[(choice,) for choice in order] for order in permutations(range(3))],
        "scoring": list(permutations(range(3))),
    }[method.kind]

    result = count(question, {pack(question, answer): 1 for answer in answers}, b"lot")

    assert result.ties or method.yes_or_no
    assert result.unit == method.unit
    assert {each.step for each in result.rounds} <= method.round_steps.keys()
    assert {tie.by for tie in result.ties} <= {"lot", *method.tie_breaks}
    assert all(tie_subject(question, tie) != tie.step for tie in result.ties)
    assert (method.scale is not None) == (method.kind == "scoring" and not method.cumulative)


def test_the_booth_knows_every_method_and_its_kind_of_ballot():
    kinds = dict(re.findall(r'^  "([a-z-]+/\d+)": "(\w+)",$', BOOTH, re.MULTILINE))
    assert kinds == {rule: method.kind for rule, method in METHODS.items()}


@pytest.mark.parametrize(
    ("name", "applies"),
    [
        ("NEWER_METHODS", lambda method: method.since_version > 1),
        ("isMotion", lambda method: method.is_motion),
        ("isYesOrNo", lambda method: method.yes_or_no),
        ("hasLists", lambda method: method.lists),
        ("transfersSurplus", lambda method: method.transfers_surplus),
    ],
)
def test_the_booth_knows_the_traits_of_every_method(name, applies):
    [expression] = re.findall(rf"const {name} =(.*?);", BOOTH, re.DOTALL)
    expected = {method.short_name for method in METHODS.values() if applies(method)}
    assert set(re.findall(r'"([^"]+)"', expression)) == expected


def test_the_booth_knows_which_methods_allow_equal_ranks():
    [expression] = re.findall(r"export const sharesRanks =(.*?);", BOOTH, re.DOTALL)
    prefixes = tuple(re.findall(r'"([^"]+)"', expression))
    for rule, method in METHODS.items():
        assert rule.startswith(prefixes) == method.equal_ranks, rule
