"""Builds the cluster status that a node reports, from one letter for each node."""

from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role
from support.fakes.client_fakes import FakeCluster


def view(author: str, members: str) -> GetClusterStatusResponse:
    """Return the status as `author` sees it. The last ready node is the leader.

    `members` has a letter for each node: "r" ready, "?" not ready, "s" starting, "-" unreachable.
    """
    status = GetClusterStatusResponse(answered_by=author)
    for index, letter in enumerate(members):
        node = NodeStatus(name=f"n{index + 1}")
        if letter != "-":
            node.reachable = True
            node.ready = letter == "r"
            node.starting = letter == "s"
            node.role = Role.ROLE_LEADER if index == members.rfind("r") else Role.ROLE_FOLLOWER
            node.receipt_key = node.name.encode()
        status.nodes.append(node)
    return status


def cut_off_first(cluster: FakeCluster) -> None:
    """Let n1 report that it reaches nobody, and the others that they do not reach n1."""
    for node in cluster.nodes:
        node.view = view(node.name, "?--" if node.name == "n1" else "-rr")


def report_everywhere(cluster: FakeCluster, nodes: list[NodeStatus]) -> None:
    """Let every node give the same status."""
    for node in cluster.nodes:
        node.view = GetClusterStatusResponse(nodes=nodes)
