"""The kinds of fault for each type of cluster, with their targets and durations."""

from collections.abc import Callable
from functools import partial

from quorate_operations.chaos.run.cluster import clocks as cluster_clocks
from quorate_operations.chaos.run.cluster import disks as cluster_disks
from quorate_operations.chaos.run.cluster import namespace
from quorate_operations.chaos.run.cluster.base import Cluster
from quorate_operations.chaos.run.cluster.compose import ComposeCluster
from quorate_operations.chaos.run.cluster.processes import ProcessCluster
from quorate_operations.chaos.run.faults import (
    clocks,
    containers,
    disks,
    host,
    links,
    partitions,
    power,
    processes,
)
from quorate_operations.chaos.run.kinds import Kind, Pairing, Priority, always_possible


def process_kinds(nodes: int) -> list[Kind[ProcessCluster]]:
    """Return the kinds for a cluster of processes. Some need root or further programs."""
    return [
        *_node_kinds(nodes),
        *_partition_kinds("partition", partitions.by_relay, always_possible, Priority.REQUIRED),
        *_partition_kinds("packets", partitions.by_packets, namespace.why_not, Priority.RANDOM),
        *_link_kinds(nodes),
        *_clock_kinds(nodes),
        *_disk_kinds(nodes),
        *_power_kinds(nodes),
        *_host_kinds(nodes),
    ]


def compose_kinds(nodes: int) -> list[Kind[ComposeCluster]]:
    """Return the kinds for a cluster of containers."""
    disconnect = partial(
        Kind[ComposeCluster],
        inject=containers.disconnect,
        action="taking {target} off the network",
        seconds=(1.0, 3.5),
        pairing=Pairing.NEVER,
    )
    return [
        *_node_kinds(nodes),
        disconnect("disconnect-leader", targets=("leader",), priority=Priority.REQUIRED),
        disconnect("disconnect-follower", targets=any_follower(nodes)),
    ]


def any_follower(nodes: int) -> tuple[str, ...]:
    """Return the targets that each mean one follower."""
    return tuple(f"follower {number}" for number in range(1, nodes))


def any_node(nodes: int) -> tuple[str, ...]:
    """Return the targets that each mean one node."""
    return ("leader", *any_follower(nodes))


def _node_kinds(nodes: int) -> list[Kind[Cluster]]:
    kill = partial(Kind[Cluster], inject=processes.kill, action="killing {target}")
    pause = partial(Kind[Cluster], inject=processes.pause, action="freezing {target}")
    return [
        kill("kill-follower", targets=any_follower(nodes)),
        kill("kill-leader", targets=("leader",), priority=Priority.ESSENTIAL),
        kill(
            "kill-majority",
            action="killing {target}, which leaves no majority",
            targets=("majority",),
            seconds=(0.3, 2.0),
            priority=Priority.ESSENTIAL,
        ),
        kill("kill-all", targets=("all",), seconds=(0.2, 1.5), priority=Priority.ESSENTIAL),
        pause("pause-follower", targets=any_follower(nodes), seconds=(0.2, 4.0)),
        pause("pause-leader", targets=("leader",), seconds=(1.5, 4.0), priority=Priority.ESSENTIAL),
        Kind(
            "restart-storm",
            inject=processes.restart_storm,
            action="killing {target} again and again during start-up",
            targets=(*any_node(nodes), "all"),
            seconds=(1.0, 3.0),
        ),
        Kind(
            "rolling-restart",
            inject=processes.rolling_restart,
            action="restarting {target} in turn",
            targets=("all",),
            seconds=(0.1, 0.5),
            pairing=Pairing.NEVER,
        ),
        Kind(
            "leader-transfer",
            inject=processes.leader_transfer,
            action="stopping {target} in good order",
            targets=("leader",),
            seconds=(0.1, 0.8),
        ),
    ]


def _partition_kinds(
    prefix: str, method: partitions.Method, why_not: Callable[[], str], of_leader: Priority
) -> list[Kind[ProcessCluster]]:
    kind = partial(Kind[ProcessCluster], seconds=(1.0, 3.5), pairing=Pairing.HELD, why_not=why_not)
    return [
        kind(
            f"{prefix}-leader",
            inject=partial(partitions.partition, method, partitions.one_node),
            action="cutting {target} off from its peers",
            targets=("leader",),
            priority=of_leader,
        ),
        kind(
            f"{prefix}-halves",
            inject=partial(partitions.partition, method, partitions.halves),
            action="splitting into {target}",
            targets=("leader in minority", "leader in majority"),
        ),
        kind(
            f"{prefix}-bridge",
            inject=partial(partitions.partition, method, partitions.bridge),
            action="separating the ends of {target}",
            targets=("leader on the bridge", "leader beside the bridge"),
        ),
        kind(
            f"{prefix}-one-way",
            inject=partial(partitions.partition, method, partitions.one_way),
            action="blocking messages from {target}",
            targets=("leader to follower", "leader from follower", "leader to all"),
        ),
        kind(
            f"{prefix}-flapping",
            inject=partial(partitions.flap, method),
            action="cutting {target} off again and again",
            targets=("leader", "follower 1"),
        ),
    ]


def _link_kinds(nodes: int) -> list[Kind[ProcessCluster]]:
    kind = partial(Kind[ProcessCluster], targets=(links.ALL_LINKS, *any_node(nodes)))
    return [
        kind(
            "packet-loss",
            inject=links.loss,
            action="dropping some packets on {target}",
            seconds=(1.5, 4.0),
            pairing=Pairing.HELD,
            why_not=namespace.why_not,
        ),
        kind(
            "latency",
            inject=links.latency,
            action="slowing down {target}",
            seconds=(1.5, 4.0),
            pairing=Pairing.HELD,
        ),
        kind(
            "connection-resets",
            inject=links.resets,
            action="breaking connections on {target}",
            seconds=(0.8, 3.0),
        ),
    ]


def _clock_kinds(nodes: int) -> list[Kind[ProcessCluster]]:
    kind = partial(
        Kind[ProcessCluster],
        targets=any_node(nodes),
        pairing=Pairing.HELD,
        why_not=cluster_clocks.why_not,
    )
    return [
        kind(
            "clock-jump",
            inject=clocks.jump,
            action="moving the clock of {target}",
            seconds=(1.5, 4.0),
        ),
        kind(
            "clock-skew",
            inject=clocks.skew,
            action="running the clock of {target}",
            seconds=(2.0, 4.0),
        ),
    ]


def _disk_kinds(nodes: int) -> list[Kind[ProcessCluster]]:
    kind = partial(
        Kind[ProcessCluster],
        targets=any_node(nodes),
        pairing=Pairing.HELD,
        why_not=cluster_disks.why_not,
        harms_disk=True,
    )
    return [
        kind(
            "slow-disk",
            inject=disks.slow,
            action="slowing down the disk of {target}",
            seconds=(1.5, 4.0),
        ),
        kind(
            "stalled-disk",
            inject=disks.stalled,
            action="blocking all writes of {target}",
            seconds=(1.0, 4.0),
        ),
        kind(
            "full-disk",
            inject=disks.full,
            action="filling the disk of {target}",
            seconds=(1.0, 3.0),
        ),
    ]


def _power_kinds(nodes: int) -> list[Kind[ProcessCluster]]:
    kind = partial(
        Kind[ProcessCluster],
        inject=power.power_cut,
        action="cutting the power of {target}",
        why_not=cluster_disks.why_not,
        cuts_power=True,
    )
    return [
        kind("power-cut-one", targets=any_node(nodes), seconds=(0.1, 1.5)),
        kind("power-cut-all", targets=("all",), seconds=(0.1, 1.0)),
    ]


def _host_kinds(nodes: int) -> list[Kind[ProcessCluster]]:
    kind = partial(Kind[ProcessCluster], seconds=(1.5, 3.0), pairing=Pairing.NEVER)
    vanish = partial(kind, inject=host.vanished_folder, action="taking the data folder of {target}")
    return [
        kind(
            "stalled-log",
            inject=host.stalled_log,
            action="no longer reading the logs of {target}",
            targets=(host.KILLED, host.STOPPED),
        ),
        vanish("vanished-folder", targets=("all",)),
        vanish("vanished-folder-one", targets=any_node(nodes)),
    ]
