"""A short story in which members also get their codes by signing in."""

import re

import pytest

from lifecycle.script import OFFLINE_VOTES, Step, found
from lifecycle.story import play

pytestmark = pytest.mark.long

STEPS = [
    found(seed=10, setting=OFFLINE_VOTES, mishap="none"),
    Step("offer_sign_in", seed=1, mishap="none"),
    Step("announce", seed=36, mishap="none"),
    Step("mark", seed=1, mishap="none"),
    Step("edit_member", seed=5, mishap="none"),
    Step("count", seed=24, mishap="none"),
    Step("erase", seed=1, mishap="none"),
]
EVENTS = ("link, shared", "with a new code", "on-paper", "papers in", "erase:")
"""Patterns for the events that the story is kept for, in order."""


def test_story_with_sign_ins_keeps_the_invariants():
    story = play(STEPS)
    assert not story.failure, story.failure.report()
    assert story.taken == STEPS
    lines = "\n".join(story.lines)
    assert re.search("(?s:.*)".join(EVENTS), lines), lines
