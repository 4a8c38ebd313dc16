"""Waiting for nodes to be ready, and choosing the order of a rolling restart.

Rule 1: a node may be stopped only while every other member is ready.
Rule 2: a node that is not ready goes first. Stopping it costs nothing, and an interrupted upgrade
resumes there. The desks' machines go last. Otherwise the leader does, so leadership moves once.
"""

import time
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from quorate_client import Client, NotDone, Profile
from quorate_office.checks.continuous.backup_status import BackupStatus
from quorate_operations.pki.inventory import POLL_INTERVAL_S, STATUS_TIMEOUT_S, officer_profile
from quorate_operations.pki.store import CertificateStore
from quorate_proto.v1.cluster_pb2 import NodeStatus, Role

OFF_SITE_TIMEOUT_S = 90.0
Blockers = Callable[[Sequence[NodeStatus]], Sequence[NodeStatus]]
"""Picks the nodes to wait for, from those that are not ready."""


def wait_until_ready(directory: Path, names: Collection[str], timeout_s: float) -> None:
    """Wait for the named members, or for all if none is named. Raises NotDone."""
    _wait(directory, lambda down: [n for n in down if not names or n.name in names], timeout_s)


def wait_until_stoppable(directory: Path, name: str, timeout_s: float) -> None:
    """Wait until the member `name` may be stopped (rule 1). Raises NotDone."""
    _wait(directory, lambda down: [node for node in down if node.name != name], timeout_s)


def restart_order(directory: Path, timeout_s: float, last: Collection[str] = ()) -> list[str]:
    """Wait until some member may be stopped, and return all in order (rule 2). Raises NotDone."""
    nodes = _wait(directory, lambda down: down if len(down) > 1 else (), timeout_s)
    nodes.sort(key=lambda node: (_is_ready(node), node.name in last, node.role == Role.ROLE_LEADER))
    return [node.name for node in nodes]


def wait_for_copy(directory: Path, since: datetime | None = None) -> list[str]:
    """Wait for an off-site copy, made `since` then, and return a warning if there is none."""
    deadline = time.monotonic() + OFF_SITE_TIMEOUT_S
    problem = ""
    with Client(Profile.load(directory)) as client:
        while not problem and time.monotonic() < deadline:
            with suppress(NotDone):
                if status := BackupStatus.of(client.cluster_status().nodes).off_site:
                    if status.is_current and not (since and status.last and status.last < since):
                        return []
                    problem = status.problem
            time.sleep(1)
    return [f"no backup has left the server yet: {problem or 'your desk shows when one has'}"]


def _wait(directory: Path, blockers: Blockers, timeout_s: float) -> list[NodeStatus]:
    profile = officer_profile(CertificateStore.of(directory))
    deadline = time.monotonic() + timeout_s
    with Client(profile, timeout_s=min(timeout_s, STATUS_TIMEOUT_S)) as client:
        while True:
            try:
                nodes = list(client.survey_nodes(client.cluster_status()).nodes)
            except NotDone:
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
