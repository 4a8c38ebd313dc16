"""A short story in which members also get their codes by signing in."""

import re

import pytest

from lifecycle.story import parse_steps, play

pytestmark = pytest.mark.long

STEPS = (
    "found:200010:none offer_sign_in:1:none announce:36:none mark:1:none edit_member:5:none "
    "count:24:none erase:1:none"
)
EVENTS = ("link, shared", "with a new code", "on-paper", "papers in", "erase:")


def test_sign_ins_keep_every_promise():
    story = play(parse_steps(STEPS))
    assert not story.failure, story.failure.report()
    assert story.taken == parse_steps(STEPS)
    lines = "\n".join(story.lines)
    assert re.search("(?s:.*)".join(EVENTS), lines), lines
