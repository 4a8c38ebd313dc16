"""The reference page has every field of a question, and its example results are real."""

import re
from pathlib import Path

from quorate_counting import Question, count

PAGE = (Path(__file__).parents[3] / "docs/reference/counting-methods.md").read_text("utf-8")


def section(title: str) -> str:
    return PAGE.split(f"### {title}\n")[1].split("\n##", maxsplit=1)[0]


def test_the_canonical_form_lists_every_optional_field() -> None:
    listed = re.findall(r"^\| `(\w+)` \|", section("Canonical form"), re.MULTILINE)
    assert {*listed, "choices", "id", "max", "method", "min", "text"} == set(Question.__slots__)


def test_the_results_without_a_valid_answer_are_those_of_the_count() -> None:
    examples = re.findall(r"\| `(.+)` \| `(.+)` \|", section("Without a valid answer"))
    assert examples
    for method, written in examples:
        asked = {"id": "q", "text": "?", "choices": ["A", "B"], "method": method}
        question = Question.from_json(asked)
        assert count(question, {b"": 1}, b"").canonical(question).decode() == written
