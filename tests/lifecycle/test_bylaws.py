"""Short stories with the questions that bylaws demand."""

import re

import pytest

from lifecycle.script import BYLAWS, ELECTORATES, OFFLINE_VOTES, Step, found
from lifecycle.story import play

OWNERS = found(seed=10, setting=OFFLINE_VOTES + BYLAWS, mishap="none")
WRITE_INS = [Step("announce", seed=53, mishap="none"), Step("count", seed=23, mishap="none")]
"""A secret ballot with paper, whose write-ins await their review."""
STORIES = {
    "owners with shares vote online and by post": (
        [
            OWNERS,
            Step("announce", seed=20, mishap="none"),
            Step("count", seed=23, mishap="none"),
            *WRITE_INS,
            Step("confirm", seed=2, mishap="none"),
        ],
        ["plain.*by weight.*cumulative", "papers in", "secret.*write-ins", "be Oak and Yew"],
    ),
    "a meeting has a roll call, and takes no show of hands": (
        [
            OWNERS,
            Step("call_meeting", seed=4, mishap="none"),
            Step("put_to_vote", seed=52, mishap="none"),
            Step("put_to_vote", seed=155, mishap="none"),
            Step("put_to_vote", seed=13, mishap="none"),
            Step("put_to_vote", seed=157, mishap="none"),
            Step("end_meeting", seed=1, mishap="none"),
        ],
        ["a roll call", "by a guest", r"show of hands\n +refused", "cumulative", "secret"],
    ),
    "a write-in wins a secret ballot, and a saved record brings its review back": (
        [
            OWNERS,
            *WRITE_INS,
            Step("confirm", seed=23, mishap="none"),
            Step("back_up", seed=1, mishap="none"),
            Step("review_write_ins", seed=3, mishap="none"),
            Step("restore", seed=1, mishap="none"),
            Step("confirm", seed=2, mishap="none"),
        ],
        ["No decision", r"confirm.*\n.*\n +refused", "should be Oak and Yew", r"records of \[vote"],
    ),
    "written names get cumulative votes in secret, online and by post": (
        [
            OWNERS,
            Step("announce", seed=93, mishap="none"),
            Step("count", seed=23, mishap="none"),
            Step("review_write_ins", seed=3, mishap="none"),
            Step("confirm", seed=2, mishap="none"),
        ],
        ["secret.*cumulative, with write-ins", "after the review"],
    ),
    "the warnings about a review outlive the ballots": (
        [
            OWNERS,
            *WRITE_INS,
            Step("review_write_ins", seed=3, mishap="none"),
            Step("confirm", seed=2, mishap="none"),
            Step("delete", seed=1, mishap="none"),
        ],
        ["after the review", r"delete.*\n +vote\d+$"],
    ),
    "write-ins are reviewed while a node is down": (
        [
            found(seed=10, setting=OFFLINE_VOTES + BYLAWS, nodes=3, mishap="none"),
            *WRITE_INS,
            Step("confirm", seed=5, mishap="none"),
        ],
        ["is dead", "No decision", "is frozen", "should be Oak and Yew"],
    ),
    "a meeting writes names in, by roll call and in secret": (
        [
            OWNERS,
            Step("call_meeting", seed=4, mishap="none"),
            Step("put_to_vote", seed=54, mishap="none"),
            Step("put_to_vote", seed=212, mishap="none"),
            Step("put_to_vote", seed=153, mishap="killed"),
            Step("end_meeting", seed=1, mishap="none"),
        ],
        [
            "a roll call, with write-ins",
            "after the review",
            "secret.*write-ins",
            "after the review",
        ],
    ),
    "holders follow instructions": (
        [
            found(seed=1, setting=ELECTORATES + BYLAWS, mishap="none"),
            Step("call_for_proxies", seed=1, mishap="none"),
            Step("send_apologies", seed=1, mishap="none"),
            Step("follow_instructions", seed=1, mishap="none"),
            Step("end_meeting", seed=1, mishap="none"),
        ],
        [r"names .*\(", r"with instructions: \[[1-9]"],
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
