"""No regular expression in the source backtracks its way through a long line of somebody's text."""

import re
import time

import pytest

from quorate_client import LocalError
from quorate_counting.formats import candidate_names
from quorate_office.election_toml import read_election_file
from quorate_office.roll import entries
from support.regexes.slow_lines import CPU_LIMIT_S, LONG_LINE_CHARS, slow_line
from support.regexes.source_patterns import find_uses

pytestmark = pytest.mark.long

ONLY_OUR_OWN_TEXT = (
    "operations/quorate_operations/chaos/docker.py",  # the firewall rules that it wrote
    "operations/quorate_operations/deploy/ansible.py",  # the output of our playbooks
    "web/quorate_web/desk/documents.py",  # tags, which are escaped in users' text
    "web/quorate_web/desk/manual.py",
    "web/quorate_web/server/middleware/security.py",
    "web/quorate_web/server/static_files.py",
)
LIMITED_INPUT = {
    candidate_names._WITH_PARTY: candidate_names.MAX_CHARACTERS,  # noqa: SLF001
    entries._EMAIL: entries.MAX_EMAIL_CHARS,  # noqa: SLF001
}
"""Patterns whose callers check the text's length first."""


def test_every_pattern_is_fast_on_long_lines():
    uses = find_uses()
    assert any("election_toml/syntax.py" in use.place for use in uses)
    problems = []
    for place, pattern, method in uses:
        if pattern is None:
            problems.append(f"{place}: cannot be worked out; make it a constant of its module")
        elif not place.startswith(ONLY_OUR_OWN_TEXT):
            most_chars = LIMITED_INPUT.get(pattern, LONG_LINE_CHARS)
            if line := slow_line(pattern, method, most_chars):
                problems.append(f"{place}: {method} is slow on {line}")
    assert not problems, "\n".join(problems)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("pattern", "method", "is_slow"),
    [
        (r"(a+)+b", "match", True),
        (r"\s+$", "search", True),
        (r"\s+$", "match", False),
        (r"\{.*=", "search", True),
        (r"x(.*?)\s*;", "fullmatch", True),
        (r'"(?:[^"\\]|\\.)*"', "findall", True),
        (rb"<b[^>]*>", "findall", True),
        (rb"<b[^<>]*>", "findall", False),
    ],
)
def test_a_slow_line_is_found_for_each_kind_of_backtracking(pattern, method, is_slow):
    assert bool(slow_line(re.compile(pattern), method)) is is_slow


@pytest.mark.parametrize("repeated", ["{", "{ 1 ", "'a'b", '\\"', "[", "a ", " ", "a."])
@pytest.mark.parametrize("start", ["", "title = ", 'title = "', 'title = "a" '])
def test_an_election_file_with_one_long_line_is_refused_at_once(tmp_path, start, repeated):
    file = tmp_path / "election.toml"
    file.write_text(start + repeated * (54_000 // len(repeated)) + "?")
    began = time.thread_time()
    with pytest.raises(LocalError, match=r"election\.toml"):
        read_election_file(file)
    assert time.thread_time() - began < 5 * CPU_LIMIT_S
