"""Short stories in which officers add remarks to results, and are refused before them."""

import pytest

from lifecycle.script import OFFLINE_VOTES, Step, found
from lifecycle.story import play
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long

_PLAIN = Step("announce", seed=36, mishap="none")
_SECRET = Step("announce", seed=7, mishap="none")
STORIES = {
    "a plain and a secret ballot take remarks only after their results": [
        found(seed=20, setting=OFFLINE_VOTES, mishap="none"),
        _PLAIN,
        _SECRET,
        Step("add_remarks", seed=1, mishap="none"),
        Step("wind_up", seed=1, mishap="none"),
        Step("confirm", seed=1, mishap="none"),
        Step("add_remarks", seed=2, mishap="repeated"),
    ],
    "remarks survive a kill, a deletion and a restore": [
        found(seed=20, setting=OFFLINE_VOTES, mishap="none"),
        _PLAIN,
        _SECRET,
        Step("wind_up", seed=1, mishap="none"),
        Step("confirm", seed=1, mishap="none"),
        Step("add_remarks", seed=3, mishap="killed"),
        Step("delete", seed=1, mishap="none"),
        Step("back_up", seed=1, mishap="none"),
        Step("restore", seed=1, mishap="none"),
        Step("add_remarks", seed=4, mishap="refused"),
    ],
}


@pytest.mark.parametrize("name", first_in_gate(STORIES))
def test_story_with_remarks_keeps_the_invariants(name):
    steps = STORIES[name]
    story = play(steps)
    assert not story.failure, story.failure.report()
    assert story.taken == steps
    elections = story.world.club.elections
    remarked = {election.is_sealed for election in elections if election.remarks}
    assert remarked == {False, True}, "\n".join(story.lines)
