"""The plan of an erasure tells who has voted only where officers may see that."""

from quorate_node.application.erasure import _make_plan
from quorate_proto.v1.roll_pb2 import Obstacle, PlanErasureRequest
from support.sealed.memory_cluster import ENDS
from support.state.electorate_state import OwnElection


def plans(town):
    found = (
        _make_plan(town.state, PlanErasureRequest(name=it), town.now_us) for it in ("ada", "bob")
    )
    return [(each.ballots, [it.reason for it in each.obstacles]) for each in found]


def test_a_voter_and_an_abstainer_get_the_same_plan_during_and_after_the_voting():
    town = OwnElection()
    town.begin()
    town.cast("ada", [0])
    assert plans(town) == [(0, [Obstacle.REASON_CAN_VOTE])] * 2
    town.wait(ENDS)
    town.close()
    assert plans(town) == [(0, [])] * 2


def test_the_plan_has_the_ballot_if_officers_see_who_voted():
    town = OwnElection(officers_see_voters=True)
    town.begin()
    town.cast("ada", [0])
    assert plans(town) == [(1, [Obstacle.REASON_HAS_VOTED]), (0, [Obstacle.REASON_CAN_VOTE])]
