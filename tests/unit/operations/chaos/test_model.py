"""Finding the leader to aim at."""

from quorate_operations.chaos.model import followed_leader
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role


def status(follows):
    nodes = [
        NodeStatus(name="n1", reachable=True, ready=True, leader_name=follows),
        NodeStatus(name="n2", reachable=True, ready=True, role=Role.ROLE_LEADER, leader_name="n2"),
    ]
    return GetClusterStatusResponse(answered_by="n1", nodes=nodes)


def test_a_node_vouches_only_for_the_leader_that_it_follows():
    assert followed_leader(status("n2")) == "n2"
    assert followed_leader(status("n3")) is None
