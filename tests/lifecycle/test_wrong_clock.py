"""Short stories in which a wrong clock ends elections, and the officer sets it back."""

import re

import pytest

from lifecycle.story import parse_steps, play
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long

STORIES = {
    "a plain and a secret ballot are counted afterwards, and another election is held": (
        "found:200020:none announce:36:none announce:7:none vote:1:none wrong_clock:1:none "
        "announce:8:none wind_up:1:none"
    ),
    "the same on three nodes, with lasting codes": (
        "found:1000007:none announce:36:none announce:7:none vote:1:none wrong_clock:2:none "
        "announce:8:none wind_up:1:none"
    ),
}
EVENTS = r"(\w+): secret,(?s:.*)days ahead, and ends .*\1(?s:.*) \1 should be"


@pytest.mark.parametrize("name", first_in_gate(STORIES))
def test_a_story_keeps_every_promise(name):
    steps = parse_steps(STORIES[name])
    story = play(steps)
    assert not story.failure, story.failure.report()
    assert story.taken == steps
    lines = "\n".join(story.lines)
    assert re.search(EVENTS, lines), lines
