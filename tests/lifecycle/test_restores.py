"""Short stories in which officers make up for the ballots that a restore has lost."""

import re

import pytest

from lifecycle.story import parse_steps, play

pytestmark = pytest.mark.long

STORIES = {
    "voting goes on after its end, and a secret ballot is held again": (
        (
            "found:200020:none announce:36:none announce:7:none back_up:1:none vote:1:none "
            "pass_time:1:none restore_with_more_time:1:none make_up:2:none"
        ),
        ["shared", "10 days", "members are told", "held again as Repeat"],
    ),
    "an election has closed with the ballots of an off-site backup": (
        (
            "found:7:none announce:36:none back_up_off_site:1:none pass_time:1:none "
            "restore:1:none make_up:2:none"
        ),
        ["10 days", "held again as repeat", "ballots in repeat"],
    ),
}
"""The steps, and patterns for the events that they are kept for, in order."""


@pytest.mark.parametrize("name", STORIES)
def test_a_story_keeps_every_promise(name):
    steps, events = STORIES[name]
    story = play(parse_steps(steps))
    assert not story.failure, story.failure.report()
    assert story.taken == parse_steps(steps)
    lines = "\n".join(story.lines)
    assert re.search("(?s:.*)".join(events), lines), lines
