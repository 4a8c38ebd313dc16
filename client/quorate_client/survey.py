"""What the nodes' views say about the cluster. It is pure; `api/status.py` does the asking.

A view is one node's status of all members. A node that is cut off reports all others as silent,
and they report it as silent, so no single view tells a dead node from one that is cut off.

Rule 1. The best view has the most ready voting members, and then reaches the most members.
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
        nodes: the members, each with its own report if it answers anybody.
        conditions: of each member, by name.
        failures: why a member that is down did not answer this client, by name.
    """

    status: GetClusterStatusResponse
    nodes: Sequence[NodeStatus]
    conditions: Mapping[str, NodeCondition]
    failures: Mapping[str, str]


def reaches_majority(members: Iterable[NodeStatus | Member]) -> bool:
    """Return whether most voting members are reachable."""
    voters = [member for member in members if not member.learner]
    return 2 * sum(voter.reachable for voter in voters) > len(voters)


def has_ready_majority(view: View) -> bool:
    """Return whether a view shows that the cluster takes ballots."""
    voters = [node for node in view.nodes if not node.learner]
    return 2 * sum(voter.ready for voter in voters) > len(voters)


def rank_view(view: View) -> tuple[int, int]:
    """Return a key that is greatest for the best view (rule 1)."""
    ready_voters = sum(node.ready and not node.learner for node in view.nodes)
    return ready_voters, sum(node.reachable for node in view.nodes)


def is_conclusive(views: Collection[View]) -> bool:
    """Return whether further views could not reveal a majority that takes ballots.

    Any two majorities share a node. So once a majority has answered, one would have shown it.
    """
    best = max(views, key=rank_view)
    if has_ready_majority(best) or all(node.reachable for node in best.nodes):
        return True
    voters = {node.name for node in best.nodes if not node.learner}
    authors = {view.answered_by for view in views}
    return 2 * len(voters & authors) > len(voters)


def merge_views(views: Sequence[View], failures: Mapping[str, str]) -> Survey:
    """Return the survey of at least one view. Of equally good views, the first is the best."""
    best_first = sorted(views, key=rank_view, reverse=True)
    status = deepcopy(best_first[0])
    reports = {node.name: _report_of(node, best_first) for node in status.nodes}
    own_views = {view.answered_by: view for view in views}
    conditions = {name: _condition(name, own_views.get(name), reports) for name in reports}
    for node in status.nodes:
        report = reports[node.name]
        if conditions[node.name] is NodeCondition.CUT_OFF:
            report.ready = False  # it takes a moment to miss its leader
            report.not_ready_reason = _cut_off_reason(report)
        elif report.ready and not node.reachable:  # only its link to the view's author is broken
            node.CopyFrom(report)
    down = [name for name in failures if conditions.get(name) is NodeCondition.DOWN]
    return Survey(
        status, list(reports.values()), conditions, {name: failures[name] for name in down}
    )


def _report_of(member: NodeStatus, views: Sequence[View]) -> NodeStatus:
    """Return a copy of the first entry for a member that has reached it, or else knows its key."""
    entries: list[NodeStatus] = []
    for view in views:
        entries += [node for node in view.nodes if node.name == member.name]
    return deepcopy(max(entries, key=lambda node: (node.reachable, bool(node.last_receipt_key))))


def _condition(
    name: str, own_view: View | None, reports: Mapping[str, NodeStatus]
) -> NodeCondition:
    if not reports[name].reachable:
        return NodeCondition.DOWN
    if reports[name].starting:
        return NodeCondition.STARTING
    if own_view is None or reaches_majority(own_view.nodes):
        return NodeCondition.UP
    missed = {node.name for node in own_view.nodes if not node.reachable}
    started = {node.name for node in reports.values() if node.reachable and not node.starting}
    return NodeCondition.CUT_OFF if missed & started else NodeCondition.UP


def _cut_off_reason(report: NodeStatus) -> str:
    """Return the likeliest cause. Peers reject a bad certificate, and a disk can stall a node."""
    if report.not_ready_reason.startswith("its certificate"):
        return report.not_ready_reason
    if report.HasField("slow_sync"):
        seconds = report.slow_sync.ToTimedelta().total_seconds()
        return f"its disk takes {seconds:.1f} s for a sync, which cuts it off from the other nodes"
    return CUT_OFF_REASON
