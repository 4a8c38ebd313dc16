"""Short stories in which links, mail, results and minutes must say what happened later."""

import pytest

from lifecycle.script import ELECTORATES, OFFLINE_VOTES, OLD_ROLL, Step, found
from lifecycle.story import play
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long

_BACK_UP = Step("back_up", seed=1, mishap="none")
_RESTORE = Step("restore", seed=1, mishap="none")
_ERASE = Step("erase", seed=1, mishap="none")
_ANNUL = Step("annul_at_once", seed=36, mishap="none")
_SAME_NAME = Step("announce", seed=36, mishap="none")
STORIES = {
    "an annulment is mailed once, and links give its reason until the name is used again": [
        found(seed=10, setting=ELECTORATES, mishap="none"),
        _ANNUL,
        Step("mail_cancellation", seed=1, mishap="none"),
        Step("mail_cancellation", seed=2, mishap="none"),
        _SAME_NAME,
    ],
    "an annulment survives an erasure, a kill and restores": [
        found(seed=10, setting=ELECTORATES, mishap="none"),
        _ANNUL,
        _ERASE,
        _BACK_UP,
        _RESTORE,
        Step("mail_cancellation", seed=2, mishap="killed"),
        _BACK_UP,
        _RESTORE,
        Step("mail_cancellation", seed=1, mishap="none"),
    ],
    "lasting codes lead to an annulment's reason": [
        found(seed=10, setting=OLD_ROLL, mishap="none"),
        _ANNUL,
        Step("mail_cancellation", seed=2, mishap="repeated"),
        _SAME_NAME,
    ],
    "first rounds name who is elected or chosen, also after a deletion and a restore": [
        found(seed=10, setting=ELECTORATES, mishap="none"),
        Step("hold_runoff", seed=3, mishap="none"),
        Step("hold_runoff", seed=1, mishap="none"),
        Step("delete", seed=1, mishap="none"),
        _BACK_UP,
        _RESTORE,
    ],
    "a result names the new vote on its seat, also after a kill and a restore": [
        found(seed=10, setting=ELECTORATES, mishap="none"),
        Step("fill_seat", seed=1, mishap="none"),
        Step("fill_seat", seed=2, mishap="killed"),
        Step("fill_seat", seed=3, mishap="repeated"),
        _BACK_UP,
        _RESTORE,
    ],
    "minutes keep an amendment and the meeting's roll calls": [
        found(seed=10, setting=OFFLINE_VOTES, mishap="none"),
        Step("call_meeting", seed=1, mishap="none"),
        Step("amend_motion", seed=2, mishap="none"),
        Step("end_meeting", seed=1, mishap="none"),
        _ERASE,
        _BACK_UP,
        _RESTORE,
    ],
    "minutes are mailed once, across a kill": [
        found(seed=10, setting=OFFLINE_VOTES, mishap="none"),
        Step("call_meeting", seed=1, mishap="none"),
        Step("amend_motion", seed=2, mishap="none"),
        Step("end_meeting", seed=1, mishap="none"),
        Step("mail_minutes", seed=2, mishap="killed"),
    ],
    "the region and the word for shares survive sharing and restores": [
        found(seed=10, setting=ELECTORATES, mishap="none"),
        Step("set_conventions", seed=1, mishap="none"),
        _BACK_UP,
        _RESTORE,
        Step("share_office", seed=1, mishap="none"),
        _BACK_UP,
        _RESTORE,
    ],
}


@pytest.mark.parametrize("name", first_in_gate(STORIES))
def test_story_with_follow_ups_keeps_the_invariants(name):
    steps = STORIES[name]
    story = play(steps)
    assert not story.failure, story.failure.report()
    assert story.taken == steps
    mishaps = {step.mishap for step in steps} - {"none"}
    assert mishaps <= story.kinds, "\n".join(story.lines)
