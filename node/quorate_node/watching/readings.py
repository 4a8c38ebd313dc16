"""What is looked at when somebody asks for metrics: the member, its clock, certificates, disk.

A reading that can't be had is left out; nothing here raises.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass

from prometheus_client import Metric
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily
from prometheus_client.registry import Collector

from quorate_node.settings.config import NodeConfig
from quorate_node.settings.version import VERSION
from quorate_node.watching.certificates import ends
from quorate_node.watching.machine import of_the_disk, of_the_process
from quorate_replication import EngineStatus, Role


@dataclass(frozen=True, slots=True)
class View:
    """A node at one moment."""

    status: EngineStatus
    ready: bool
    clock_offset_s: float | None
    """None: it was not compared with the others' yet."""
    reachable: Mapping[str, bool]
    """By the names of the other members."""
    connections: Mapping[str, tuple[int, int]]
    """By listener: how many there are, and how many were ended because there were too many."""


class Readings(Collector):
    """One node's, as it was when it was last looked at.

    Args:
        config: the node's settings.
        view: looks at the node, in its event loop. Metrics are made in another thread.
    """

    def __init__(self, config: NodeConfig, view: Callable[[], View]) -> None:
        self._config = config
        self._look = view
        self._view = view()
        self._led = (0, "")
        self._leader_changes = 0

    def look(self) -> None:
        """Look again; to be called often, or a leader may pass unseen."""
        self._view = self._look()
        status = self._view.status
        if status.leader and (status.term, status.leader) != self._led:
            self._led = (status.term, status.leader)
            self._leader_changes += 1

    def describe(self) -> Iterable[Metric]:
        """Return nothing: the names are only known by looking."""
        return ()

    def collect(self) -> Iterable[Metric]:
        """Return all readings as they are now."""
        view = self._view
        yield from self._of_the_node(view)
        yield from self._of_the_member(view.status)
        yield from self._of_the_others(view)
        yield from of_the_process()
        yield from of_the_disk(self._config.data_dir)

    def _of_the_node(self, view: View) -> Iterable[Metric]:
        config = self._config
        yield _labelled(
            "quorate_node_info",
            "This node and its program; always 1.",
            {(config.name, config.cluster_id, VERSION): 1},
            ("node", "cluster_id", "version"),
        )
        yield _gauge("quorate_ready", "Whether this node should get ballots now.", view.ready)
        if view.clock_offset_s is not None:
            what = "This machine's clock minus the members' median."
            yield _gauge("quorate_clock_offset_seconds", what, view.clock_offset_s)
        yield _gauge(
            "quorate_clock_offset_limit_seconds",
            "Further off, this node takes no ballots.",
            config.max_clock_offset_s,
        )
        yield _labelled(
            "quorate_certificate_end_timestamp_seconds",
            "When a certificate of this node's ends.",
            ends(config.tls),
            ("certificate",),
        )
        yield _labelled(
            "quorate_connections",
            "Connections that are open.",
            {(name,): now for name, (now, _) in view.connections.items()},
            ("listener",),
        )
        ended = CounterMetricFamily(
            "quorate_connections_ended",
            "Idle connections that were ended because there were too many.",
            labels=("listener",),
        )
        for name, (_, count) in view.connections.items():
            ended.add_metric((name,), count)
        yield ended

    def _of_the_member(self, status: EngineStatus) -> Iterable[Metric]:
        yield _labelled(
            "quorate_raft_role",
            "1 for what this member is, 0 for the rest.",
            {(role.value,): status.role is role for role in Role},
            ("role",),
        )
        yield CounterMetricFamily(
            "quorate_raft_leader_changes",
            "Leaders that this member has come to know.",
            self._leader_changes,
        )
        for name, what, value in (
            ("raft_term", "The current term.", status.term),
            ("raft_leader_known", "Whether this member knows a leader.", status.leader != ""),
            ("raft_full_member", "Whether it counts; not while it has a new disk.", status.votes),
            ("raft_commit_index", "The last entry known to be committed.", status.commit_index),
            ("raft_applied_index", "The last entry in the state.", status.applied_index),
            (
                "log_entries",
                "Committed entries in the log; those before are in the snapshot.",
                status.commit_index - status.first_index + 1,
            ),
        ):
            yield _gauge(f"quorate_{name}", what, value)

    def _of_the_others(self, view: View) -> Iterable[Metric]:
        yield _labelled(
            "quorate_peer_reachable",
            "Whether another member answers, asked once a second.",
            {(name,): answers for name, answers in view.reachable.items()},
            ("peer",),
        )
        yield _labelled(
            "quorate_peer_lag_entries",
            "Committed entries that another member is not known to have; told by the leader.",
            {
                (name,): max(0, view.status.commit_index - match)
                for name, match in view.status.matches
                if match or not view.reachable.get(name)  # one that answers is about to tell
            },
            ("peer",),
        )


def _gauge(name: str, what: str, value: float) -> Metric:
    return GaugeMetricFamily(name, what, float(value))


def _labelled(
    name: str, what: str, values: Mapping[tuple[str, ...], float], labels: tuple[str, ...]
) -> Metric:
    family = GaugeMetricFamily(name, what, labels=labels)
    for names, value in values.items():
        family.add_metric(names, float(value))
    return family
