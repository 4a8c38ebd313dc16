"""A short story in which documents are attached, withdrawn, restored and deleted."""

import pytest

from lifecycle.script import OFFLINE_VOTES, Step, found
from lifecycle.story import play

STEPS = [
    found(seed=20, setting=OFFLINE_VOTES, mishap="none"),
    Step("announce", seed=36, mishap="none"),
    Step("announce", seed=7, mishap="none"),
    Step("attach_documents", seed=1, mishap="repeated"),
    Step("attach_documents", seed=2, mishap="killed"),
    Step("withdraw_documents", seed=1, mishap="refused"),
    Step("wind_up", seed=1, mishap="none"),
    Step("confirm", seed=1, mishap="none"),
    Step("delete", seed=1, mishap="none"),
    Step("back_up", seed=1, mishap="none"),
    Step("restore", seed=1, mishap="none"),
    Step("attach_documents", seed=3, mishap="none"),
    Step("withdraw_documents", seed=2, mishap="none"),
]


@pytest.mark.long
@pytest.mark.extended
def test_documents_survive_a_kill_and_a_restore_and_go_with_the_ballots():
    story = play(STEPS)
    assert not story.failure, story.failure.report()
    assert story.taken == STEPS
    elections = [election for election in story.world.club.elections if election.documents]
    assert {election.is_sealed for election in elections} == {False, True}
    assert {election.is_deleted for election in elections} == {False, True}
