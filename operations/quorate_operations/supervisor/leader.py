"""Polls a cluster until it is ready, and then for changes of its leader. Both give `events`."""

import asyncio
import time
from collections import defaultdict
from collections.abc import Callable

from quorate_client import AsyncClient, Profile, QuorateError
from quorate_operations.supervisor.events import Event, Leading, NodeRow, Ready, Waiting
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus, Role

POLL_S = 0.25  # until the cluster is ready
LEADER_POLL_S = 1.0
ALL_READY_WITHIN_S = 3.0  # the wait for slower nodes once there is a leader
WAITING_REPORT_S = 15.0  # between two `Waiting` events
_CALL_TIMEOUT_S = 2.0
ROLES = {
    Role.ROLE_LEADER: "leader",
    Role.ROLE_FOLLOWER: "follower",
    Role.ROLE_CANDIDATE: "candidate",
}


def leader_of(status: GetClusterStatusResponse) -> NodeStatus | None:
    """Return the ready leader according to one node's status, or None."""
    leaders = [
        node
        for node in status.nodes
        if node.reachable and node.ready and node.role == Role.ROLE_LEADER
    ]
    return max(leaders, key=lambda node: node.term, default=None)


async def wait_until_ready(
    profile: Profile,
    report: Callable[[Event], None],
    running: Callable[[str], bool] = lambda _: True,
) -> Ready:
    """Wait without a time limit for a ready leader, briefly for the other nodes, and report it.

    Nodes for which `running` returns false are not waited for.
    """
    began = time.monotonic()
    waiting_reports = 0
    led_since: float | None = None  # when a ready leader was first seen
    async with AsyncClient(profile, timeout_s=_CALL_TIMEOUT_S) as client:
        while True:
            status = await _status(client)
            now = time.monotonic()
            leader = None if status is None else leader_of(status)
            if status is not None and leader is not None:
                if led_since is None:
                    led_since = now
                are_all_ready = all(node.ready or not running(node.name) for node in status.nodes)
                if are_all_ready or now - led_since > ALL_READY_WITHIN_S:
                    ready = Ready(leader.name, leader.term, _rows(profile, status, running))
                    report(ready)
                    return ready
            elif now - began > (waiting_reports + 1) * WAITING_REPORT_S:
                waiting_reports += 1
                report(Waiting(now - began))
            await asyncio.sleep(POLL_S)


async def watch_leader(
    profile: Profile, report: Callable[[Event], None], running: Callable[[str], bool]
) -> None:
    """Report `Ready` once, then every change of leader, until cancelled."""
    ready = await wait_until_ready(profile, report, running)
    last = Leading(ready.leader, ready.term)
    async with AsyncClient(profile, timeout_s=_CALL_TIMEOUT_S) as client:
        while True:
            await asyncio.sleep(LEADER_POLL_S)
            status = await _status(client)
            leader = None if status is None else leader_of(status)
            # A node that lags may still name a leader of an earlier term.
            if leader is not None and leader.term >= last.term and leader.name != last.leader:
                last = Leading(leader.name, leader.term)
                report(last)


async def _status(client: AsyncClient) -> GetClusterStatusResponse | None:
    try:
        return await client.cluster_status()
    except QuorateError:
        return None


def _rows(
    profile: Profile, status: GetClusterStatusResponse, running: Callable[[str], bool]
) -> tuple[NodeRow, ...]:
    by_name = defaultdict(NodeStatus, {node.name: node for node in status.nodes})
    return tuple(
        NodeRow(
            name=node.name,
            endpoint=node.client,
            officer_endpoint=node.officer,
            role=ROLES.get(by_name[node.name].role, "unknown"),
            ready=by_name[node.name].ready,
            running=running(node.name),
        )
        for node in profile.nodes
    )
