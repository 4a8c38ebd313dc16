"""Short stories in which a hosted desk's key meets a restore."""

import pytest

from lifecycle.script import ELECTORATES, Step, found
from lifecycle.story import play

pytestmark = [pytest.mark.long, pytest.mark.extended]


def play_through(*names):
    # This seed shares the office, and gives the members unequal weights.
    steps = [found(seed=1, setting=ELECTORATES, mishap="none")]
    steps += [Step(name, seed=1, mishap="none") for name in names]
    story = play(steps)
    assert not story.failure, story.failure.report()
    assert story.taken == steps
    return "\n".join(story.lines)


def test_spare_counts_after_a_restore_without_any_words():
    play_through("announce_with_spare", "close", "back_up", "restore", "count", "confirm")


def test_spare_resumes_from_the_members_copy_of_a_count_that_the_backup_lacks():
    lines = play_through("announce_with_spare", "close", "back_up", "count", "restore", "confirm")
    assert "the key opens the members' copy" in lines
