"""Short stories with the questions that bylaws demand."""

import re

import pytest

from lifecycle.machine import has_bylaws, kind_of_story
from lifecycle.script import BYLAWS, ELECTORATES, OFFLINE_VOTES, OLD_ROLL, Step, found
from lifecycle.story import play
from lifecycle.test_seeds import FURTHER

OWNERS = found(seed=10, setting=OFFLINE_VOTES + BYLAWS, mishap="none")
STORIES = {
    "owners with shares vote online and by post": (
        [
            OWNERS,
            Step("announce", seed=20, mishap="none"),
            Step("count", seed=23, mishap="none"),
            Step("announce", seed=7, mishap="none"),
            Step("count", seed=21, mishap="none"),
        ],
        ["plain.*by weight.*cumulative", "papers in", "secret.*at most 2 yes", "papers in"],
    ),
    "a meeting has a roll call, and takes no show of hands": (
        [
            OWNERS,
            Step("call_meeting", seed=4, mishap="none"),
            Step("put_to_vote", seed=52, mishap="none"),
            Step("put_to_vote", seed=153, mishap="none"),
            Step("put_to_vote", seed=154, mishap="none"),
            Step("put_to_vote", seed=157, mishap="none"),
            Step("end_meeting", seed=1, mishap="none"),
        ],
        ["a roll call", "by a guest", r"show of hands\n +refused", "cumulative", "secret"],
    ),
    "holders follow instructions": (
        [
            found(seed=1, setting=ELECTORATES + BYLAWS, mishap="none"),
            Step("call_for_proxies", seed=1, mishap="none"),
            Step("send_apologies", seed=1, mishap="none"),
            Step("follow_instructions", seed=1, mishap="none"),
            Step("end_meeting", seed=1, mishap="none"),
        ],
        [r"names .*\(\d, \d, \d\)", r"with instructions: \[[1-9]"],
    ),
}
"""The steps, and patterns for the events that they are kept for, in order."""
GATE = {"owners with shares vote online and by post"}


def story_case(name):
    return pytest.param(name, marks=[] if name in GATE else [pytest.mark.extended])


@pytest.mark.long
@pytest.mark.parametrize("name", [story_case(name) for name in STORIES])
def test_story_with_bylaws_keeps_the_invariants(name):
    steps, events = STORIES[name]
    story = play(steps)
    assert not story.failure, story.failure.report()
    lines = "\n".join(story.lines)
    assert re.search("(?s:.*)".join(events), lines), lines


@pytest.mark.parametrize("seeds", [FURTHER, range(2**30, 2**30 + 20)], ids=["further", "soak"])
def test_seeds_have_bylaws_in_every_setting(seeds):
    settings = {kind_of_story(seed) for seed in seeds if has_bylaws(seed)}
    assert settings == {OLD_ROLL, ELECTORATES, OFFLINE_VOTES}
