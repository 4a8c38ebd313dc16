"""Combines the nodes' views into one picture of the cluster. `api/status.py` fetches the views.

A view is one node's status of all nodes. A node that is cut off reports all others as silent, and
they report it as silent, so no single view tells a dead node from one that is cut off.

Rule 1. The best view has the most ready voting nodes, and then reaches the most nodes.
Rule 2. A node is down only if it answers neither this client nor any node that does.
Rule 3. A node is cut off if it reaches no majority, and misses a node that runs and has started.
        The last survivor of a cluster is not cut off.
Rule 4. A node's condition does not depend on which node was asked first.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass
from enum import StrEnum, auto

from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus
from quorate_proto.v1.members_pb2 import Member

View = GetClusterStatusResponse
CUT_OFF_REASON = "it is cut off from the other nodes; check the network and their peer ports"


class NodeCondition(StrEnum):
    """Whether a node runs, and is connected to the others. A node that is up may not be ready."""

    UP = auto()
    STARTING = auto()
    CUT_OFF = auto()
    DOWN = auto()


@dataclass(frozen=True, slots=True)
class Survey:
    """The cluster according to all nodes that answer.

    Attributes:
        status: the best view. A node that is cut off from its author is not `reachable` in it.
        nodes: every node, with its own report if it answers anybody.
        conditions: each node's condition, by name.
        failures: why a node that is down did not answer this client, by name.
    """

    status: GetClusterStatusResponse
    nodes: Sequence[NodeStatus]
    conditions: Mapping[str, NodeCondition]
    failures: Mapping[str, str]


def reaches_majority(members: Iterable[NodeStatus | Member]) -> bool:
    """Return whether more than half of the voting nodes are reachable."""
    voting_nodes = [node for node in members if not node.learner]
    reachable_nodes = [node for node in voting_nodes if node.reachable]
    return 2 * len(reachable_nodes) > len(voting_nodes)


def has_ready_majority(view: View) -> bool:
    """Return whether a view shows that the cluster accepts ballots."""
    voting_nodes = [node for node in view.nodes if not node.learner]
    ready_nodes = [node for node in voting_nodes if node.ready]
    return 2 * len(ready_nodes) > len(voting_nodes)


def rank_view(view: View) -> tuple[int, int]:
    """Return a key that is greatest for the best view (rule 1)."""
    ready_nodes = [node for node in view.nodes if node.ready and not node.learner]
    reachable_nodes = [node for node in view.nodes if node.reachable]
    return len(ready_nodes), len(reachable_nodes)


def is_conclusive(views: Collection[View]) -> bool:
    """Return whether further views could not reveal a majority that accepts ballots.

    Any two majorities share a node. So once a majority has answered, one would have shown it.
    """
    best_view = max(views, key=rank_view)
    if has_ready_majority(best_view) or all(node.reachable for node in best_view.nodes):
        return True
    voting_names = {node.name for node in best_view.nodes if not node.learner}
    authors = {view.answered_by for view in views}
    return 2 * len(voting_names & authors) > len(voting_names)


def merge_views(views: Sequence[View], failures: Mapping[str, str]) -> Survey:
    """Return the survey of at least one view. Of equally good views, the first is the best.

    `failures` says why a node did not answer this client, by name.
    """
    best_first = sorted(views, key=rank_view, reverse=True)
    status = deepcopy(best_first[0])
    reports = {node.name: _find_best_report(node.name, best_first) for node in status.nodes}
    views_by_author = {view.answered_by: view for view in views}
    conditions = {
        name: _judge_condition(name, views_by_author.get(name), reports) for name in reports
    }

    for node in status.nodes:
        report = reports[node.name]
        if conditions[node.name] is NodeCondition.CUT_OFF:
            report.ready = False  # the node may not have noticed yet that its leader is gone
            report.not_ready_reason = _explain_cut_off(report)
        elif report.ready and not node.reachable:  # only its link to the view's author is broken
            node.CopyFrom(report)

    failures_of_down_nodes = {
        name: reason
        for name, reason in failures.items()
        if conditions.get(name) is NodeCondition.DOWN
    }
    return Survey(status, list(reports.values()), conditions, failures_of_down_nodes)


def _find_best_report(name: str, views: Sequence[View]) -> NodeStatus:
    """Return a copy of a node's entry in the first view that has reached the node.

    If no view has, prefer one that knows the node's last receipt key.
    """
    entries: list[NodeStatus] = []
    for view in views:
        entries += [node for node in view.nodes if node.name == name]
    best_entry = max(entries, key=lambda node: (node.reachable, bool(node.last_receipt_key)))
    return deepcopy(best_entry)


def _judge_condition(
    name: str, own_view: View | None, reports: Mapping[str, NodeStatus]
) -> NodeCondition:
    """Apply rules 2 and 3 to a node. `own_view` is None if it did not answer this client."""
    if not reports[name].reachable:
        return NodeCondition.DOWN
    if reports[name].starting:
        return NodeCondition.STARTING
    if own_view is None or reaches_majority(own_view.nodes):
        return NodeCondition.UP

    missed_names = {node.name for node in own_view.nodes if not node.reachable}
    started_names = {node.name for node in reports.values() if node.reachable and not node.starting}
    if missed_names & started_names:
        return NodeCondition.CUT_OFF
    return NodeCondition.UP


def _explain_cut_off(report: NodeStatus) -> str:
    """Return the likeliest cause. Peers reject a bad certificate, and a disk can stall a node."""
    if report.not_ready_reason.startswith("its certificate"):
        return report.not_ready_reason
    if report.HasField("slow_sync"):
        seconds = report.slow_sync.ToTimedelta().total_seconds()
        return f"its disk takes {seconds:.1f} s for a sync, which cuts it off from the other nodes"
    return CUT_OFF_REASON
