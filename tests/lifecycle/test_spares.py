"""Short stories in which a hosted desk's key meets a restore."""

import pytest

from lifecycle.script import ELECTORATES, Step, found
from lifecycle.story import play

pytestmark = pytest.mark.long


def story_of(*names):
    # This seed shares the office, and gives the members unequal weights.
    founding = found(seed=1, setting=ELECTORATES, mishap="none")
    return [founding, *(Step(name, seed=1, mishap="none") for name in names)]


STEPS = story_of("announce_with_spare", "close", "back_up", "count", "restore", "confirm")


def play_through(steps):
    story = play(steps)
    assert not story.failure, story.failure.report()
    assert story.taken == steps
    return "\n".join(story.lines)


def test_spare_resumes_from_the_members_copy_of_a_count_that_the_backup_lacks():
    assert "the key opens the members' copy" in play_through(STEPS)


@pytest.mark.extended
def test_spare_counts_after_a_restore_without_any_words():
    play_through(story_of("announce_with_spare", "close", "back_up", "restore", "count", "confirm"))
