"""A short story in which a hosted desk's key meets a restore."""

import pytest

from lifecycle.script import ELECTORATES, Step, found
from lifecycle.story import play

pytestmark = [pytest.mark.long, pytest.mark.extended]


def test_spare_counts_after_a_restore_without_any_words():
    names = ("announce_with_spare", "close", "back_up", "restore", "count", "confirm")
    steps = [found(seed=20, setting=ELECTORATES, mishap="none")]  # this seed shares the office
    steps += [Step(name, seed=1, mishap="none") for name in names]
    story = play(steps)
    assert not story.failure, story.failure.report()
    assert story.taken == steps
