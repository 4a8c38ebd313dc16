"""Erasing a voter sends its action only if the cluster's plan allows it."""

import pytest

from quorate_client import ActionOutcome, NotDone, PutRollBatchOutcome
from quorate_client.api.erasure import describe_obstacles
from quorate_proto.v1.office_pb2 import ActRequest, ActResponse
from quorate_proto.v1.roll_pb2 import (
    GetRollHeadRequest,
    GetRollHeadResponse,
    Obstacle,
    PlanErasureRequest,
    PlanErasureResponse,
    PutRollBatchRequest,
    PutRollBatchResponse,
)

CAN_VOTE = Obstacle(name="lunch", reason=Obstacle.REASON_CAN_VOTE)
ON_ROLL = PlanErasureResponse(known=True, registered=True, number=7)
BLOCKED = PlanErasureResponse(known=True, registered=True, number=7, obstacles=[CAN_VOTE])
REMOVED = PlanErasureResponse(known=True, number=7)


@pytest.fixture
def refusing_roll(scripted):
    scripted.reply(GetRollHeadRequest, GetRollHeadResponse(cluster=bytes(16)))
    refusal = PutRollBatchResponse(outcome=PutRollBatchOutcome.ROLL_FROZEN)
    scripted.reply(PutRollBatchRequest, refusal)
    return scripted


@pytest.mark.parametrize(
    ("plan", "outcome"),
    [
        (PlanErasureResponse(done=True), ActionOutcome.DONE),
        (PlanErasureResponse(done=True, registered=True, number=8), ActionOutcome.DONE),
        (PlanErasureResponse(), ActionOutcome.VOTER_NOT_FOUND),
        (BLOCKED, ActionOutcome.VOTER_IN_ELECTION),
    ],
)
async def test_plan_that_decides_the_erasure_changes_nothing(scripted, plan, outcome):
    scripted.reply(PlanErasureRequest, plan)  # any other request fails the test
    assert (await scripted.client.erase_voter("ada")).outcome is outcome


async def test_voter_who_could_not_be_removed_is_not_erased(refusing_roll):
    refusing_roll.reply(PlanErasureRequest, ON_ROLL)
    with pytest.raises(NotDone, match="not removed from the roll: ROLL_FROZEN"):
        await refusing_roll.client.erase_voter("ada")


async def test_refused_removal_is_explained_by_a_new_obstacle(refusing_roll):
    refusing_roll.reply(PlanErasureRequest, ON_ROLL, BLOCKED)
    result = await refusing_roll.client.erase_voter("ada")
    assert result.refused_because.startswith("they can vote in lunch")


async def test_voter_whom_another_officer_has_just_removed_is_erased(refusing_roll):
    refusing_roll.reply(PlanErasureRequest, ON_ROLL, REMOVED)
    refusing_roll.reply(ActRequest, ActResponse(outcome=ActionOutcome.DONE))
    assert (await refusing_roll.client.erase_voter("ada")).outcome is ActionOutcome.DONE
    [action] = refusing_roll.received(ActRequest)
    assert b'"ada"' not in action.object


async def test_erasure_that_an_earlier_attempt_has_done_is_done(scripted):
    scripted.reply(PlanErasureRequest, REMOVED, PlanErasureResponse(done=True))
    scripted.reply(ActRequest, ActResponse(outcome=ActionOutcome.ID_TAKEN))
    assert (await scripted.client.erase_voter("ada")).outcome is ActionOutcome.DONE


def test_obstacles_are_described_once_for_each_election_and_at_most_three():
    obstacles = [Obstacle(name=name) for name in ("a", "a", "", "b", "c", "d")]
    assert describe_obstacles(obstacles) == (
        "a is in the way; a sealed election is in the way; b is in the way; and 2 more"
    )
