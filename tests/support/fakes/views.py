"""Nodes' views of a cluster, written as one letter for each member."""

from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role
from support.fakes.client_fakes import FakeCluster


def view(author: str, members: str) -> GetClusterStatusResponse:
    """R is ready, ? is not ready, s is starting, and - is silent. The last ready member leads."""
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
