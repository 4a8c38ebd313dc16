"""Waiting for ready nodes or an off-site copy, and choosing the order of a rolling restart.

Rule 1: a node may be stopped only while every other node is ready.
Rule 2: a node that is not ready goes first. Stopping it costs nothing, and an interrupted upgrade
resumes there. Nodes on a machine with a desk go last. Within each of these groups, the leader goes
last, so that leadership moves as seldom as possible.
"""

import time
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from quorate_client import Client, NotDone, Profile
from quorate_office.checks.backup_status import BackupStatus
from quorate_operations.pki.inventory import officer_profile
from quorate_operations.pki.live_checks import POLL_INTERVAL_S, STATUS_TIMEOUT_S
from quorate_operations.pki.store import CertificateStore
from quorate_proto.v1.cluster_pb2 import NodeStatus, Role

OFF_SITE_TIMEOUT_S = 90.0
Blockers = Callable[[Sequence[NodeStatus]], Sequence[NodeStatus]]
"""Picks the nodes to wait for, from those that are not ready."""


def wait_until_ready(directory: Path, names: Collection[str], timeout_s: float) -> None:
    """Wait for the named nodes, or for all if none is named. Raises NotDone."""

    def named_nodes(not_ready: Sequence[NodeStatus]) -> Sequence[NodeStatus]:
        return [node for node in not_ready if not names or node.name in names]

    _wait(directory, named_nodes, timeout_s)


def wait_until_stoppable(directory: Path, name: str, timeout_s: float) -> None:
    """Wait until the node `name` may be stopped (rule 1). Raises NotDone."""

    def other_nodes(not_ready: Sequence[NodeStatus]) -> Sequence[NodeStatus]:
        return [node for node in not_ready if node.name != name]

    _wait(directory, other_nodes, timeout_s)


def restart_order(directory: Path, timeout_s: float, last: Collection[str] = ()) -> list[str]:
    """Wait until some node may be stopped, and return all in order (rule 2). Raises NotDone.

    `last` names the nodes whose machines have a desk.
    """

    def all_if_several(not_ready: Sequence[NodeStatus]) -> Sequence[NodeStatus]:
        return not_ready if len(not_ready) > 1 else ()

    def lateness(node: NodeStatus) -> tuple[bool, bool, bool]:
        return _is_ready(node), node.name in last, node.role == Role.ROLE_LEADER

    nodes = _wait(directory, all_if_several, timeout_s)
    return [node.name for node in sorted(nodes, key=lateness)]


def wait_for_copy(directory: Path, since: datetime | None = None) -> list[str]:
    """Wait for an off-site copy that is not older than `since`. Return a warning if none comes."""
    deadline = time.monotonic() + OFF_SITE_TIMEOUT_S
    problem = ""
    with Client(Profile.load(directory)) as client:
        while not problem and time.monotonic() < deadline:
            with suppress(NotDone):
                status = BackupStatus.of(client.cluster_status().nodes).off_site
                if status is not None:
                    is_too_old = bool(since and status.last and status.last < since)
                    if status.is_current and not is_too_old:
                        return []
                    problem = status.problem
            time.sleep(1)
    return [f"no backup has left the server yet: {problem or 'your desk shows when one has'}"]


def _wait(directory: Path, blockers: Blockers, timeout_s: float) -> list[NodeStatus]:
    """Poll the nodes until `blockers` picks none, and return the status of all. Raises NotDone."""
    profile = officer_profile(CertificateStore.of(directory))
    deadline = time.monotonic() + timeout_s
    with Client(profile, timeout_s=min(timeout_s, STATUS_TIMEOUT_S)) as client:
        while True:
            try:
                nodes = list(client.survey_nodes(client.cluster_status()).nodes)
            except NotDone:  # no node answers, so all count as unreachable
                nodes = [NodeStatus(name=node.name) for node in profile.nodes]
            waiting = blockers([node for node in nodes if not _is_ready(node)])
            if not waiting:
                return nodes
            if time.monotonic() >= deadline:
                raise NotDone(
                    f"{'; '.join(map(_describe, waiting))}; check the firewall, and on that"
                    f" machine: journalctl -n 20 -u quorate-node@{waiting[0].name}"
                )
            time.sleep(POLL_INTERVAL_S)


def _is_ready(node: NodeStatus) -> bool:
    return node.reachable and node.ready and not node.learner


def _describe(node: NodeStatus) -> str:
    if not node.reachable:
        return f"{node.name} does not answer"
    return f"{node.name} is not ready: {node.not_ready_reason or 'it is catching up'}"
