"""Short stories in which a wrong clock ends elections, and the officer sets it back."""

import re

import pytest

from lifecycle.script import OFFLINE_VOTES, Step, found
from lifecycle.story import play
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long

STORIES = {
    "a plain and a secret ballot are counted afterwards, and another election is held": [
        found(seed=20, setting=OFFLINE_VOTES, mishap="none"),
        Step("announce", seed=36, mishap="none"),
        Step("announce", seed=7, mishap="none"),
        Step("vote", seed=2, mishap="none"),
        Step("wrong_clock", seed=1, mishap="none"),
        Step("announce", seed=8, mishap="none"),
        Step("wind_up", seed=1, mishap="none"),
    ],
    "the same on three nodes, with lasting codes": [
        found(seed=7, nodes=3, mishap="none"),
        Step("announce", seed=36, mishap="none"),
        Step("announce", seed=7, mishap="none"),
        Step("vote", seed=2, mishap="none"),
        Step("wrong_clock", seed=2, mishap="none"),
        Step("announce", seed=8, mishap="none"),
        Step("wind_up", seed=1, mishap="none"),
    ],
}
EVENTS = r"(\w+): secret,(?s:.*)days ahead, and ends .*\1(?s:.*) \1 should be"
"""A secret ballot is announced, is ended by the wrong clock, and gets its result."""


@pytest.mark.parametrize("name", first_in_gate(STORIES))
def test_story_with_a_wrong_clock_keeps_the_invariants(name):
    steps = STORIES[name]
    story = play(steps)
    assert not story.failure, story.failure.report()
    assert story.taken == steps
    lines = "\n".join(story.lines)
    assert re.search(EVENTS, lines), lines
