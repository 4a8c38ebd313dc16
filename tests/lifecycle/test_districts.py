"""Short stories with a set of elections."""

import pytest

from lifecycle.script import ELECTORATES, OLD_ROLL, Step, found
from lifecycle.story import play

pytestmark = [pytest.mark.long, pytest.mark.extended]

PLAIN = 2
SECRET = 7
"""Seeds that draw these kinds of sets, by weight."""
_FOUND = found(seed=10, setting=ELECTORATES, mishap="none")
STORIES = {
    "a plain and a secret set are killed, and outlast an erasure and a restore": [
        _FOUND,
        Step("elect_by_district", seed=PLAIN, mishap="killed"),
        Step("elect_by_district", seed=SECRET, mishap="killed"),
        Step("erase", seed=1, mishap="none"),
        Step("restore", seed=1, mishap="none"),
    ],
    "each step is repeated, beside lasting codes": [
        found(seed=10, setting=OLD_ROLL, mishap="none"),
        Step("elect_by_district", seed=SECRET, mishap="repeated"),
    ],
    "a plain set goes on after a restore, and a secret one is held again": [
        _FOUND,
        Step("restore_among_districts", seed=PLAIN, mishap="none"),
        Step("restore_among_districts", seed=SECRET, mishap="none"),
    ],
}


@pytest.mark.timeout(900)
@pytest.mark.parametrize("steps", STORIES.values(), ids=STORIES)
def test_story_with_districts_keeps_the_invariants(steps):
    story = play(steps)
    assert story.failure is None, story.failure.report()
    assert story.taken == steps
