"""The README and the manual's index each open with two short ways in."""

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
WAYS_IN = ["Run the cluster", "Hold your organisation's election"]


def sections(path):
    """Return the text below each second-level heading, by heading."""
    page = (ROOT / path).read_text("utf-8")
    return dict(re.findall(r"(?ms)^## ([^\n]+)\n(.*?)(?=^## |\Z)", page))


@pytest.mark.parametrize("path", ["README.md", "docs/index.md"])
def test_page_begins_with_the_two_ways_in(path):
    assert list(sections(path))[:2] == WAYS_IN


@pytest.mark.parametrize("heading", WAYS_IN)
def test_readme_gives_each_way_at_most_five_commands(heading):
    blocks = re.findall(r"(?ms)^```\w*\n(.*?)^```$", sections("README.md")[heading])
    commands = "".join(blocks).splitlines()
    assert 1 <= len(commands) <= 5


@pytest.mark.parametrize("heading", WAYS_IN)
def test_index_gives_each_way_at_most_ten_links(heading):
    link_count = sections("docs/index.md")[heading].count("](")
    assert 1 <= link_count <= 10


def test_each_make_command_of_the_readme_is_a_target():
    advised = set(re.findall(r"(?m)(?:^|`)make (\w+)", (ROOT / "README.md").read_text("utf-8")))
    targets = set(re.findall(r"(?m)^([\w-]+):", (ROOT / "Makefile").read_text("utf-8")))
    assert advised
    assert advised <= targets
