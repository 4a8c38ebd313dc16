"""Prometheus metrics: `Metrics` counts events, and `NodeCollector` samples the node's state.

The dashboards and alerts in `deploy/` rely on the metric names. A value that cannot be read is left
out.

Sizes are rounded. Together with the number of ballots, exact sizes would reveal the lengths of the
chosen names, and so the trend of an election.
"""

import os
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import cast

from cryptography import x509
from prometheus_client import (
    CollectorRegistry,
    Counter,
    Histogram,
    Metric,
    ProcessCollector,
    disable_created_metrics,
)
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily
from prometheus_client.registry import Collector

from quorate_common.files.reading import read_bytes
from quorate_node.admission.call_log import CallObserver, CallOutcome
from quorate_node.config import NodeConfig, TlsConfig
from quorate_node.version import VERSION
from quorate_proto.v1.cluster_pb2 import LastBackup
from quorate_replication import EngineStatus, Outcome, Role
from quorate_replication.runtime import MetricsHooks
from quorate_replication.storage.disk import SNAPSHOT

# The upper bounds of the histograms' buckets.
LOG_BUCKETS_S = (
    1e-4,
    2.5e-4,
    5e-4,
    1e-3,
    2.5e-3,
    5e-3,
    0.01,
    0.025,
    0.05,
    0.1,
    0.25,
    0.5,
    1,
    2.5,
    5,
    10,
)
CALL_BUCKETS_S = (0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10)
BATCH_BUCKETS = (1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000)


_disable_created_metrics = cast(Callable[[], None], disable_created_metrics)  # not typed


class Metrics(MetricsHooks):
    """A node's counters and histograms. Thread-safe."""

    def __init__(self) -> None:
        # The `_created` series would reveal when each kind of call first came.
        _disable_created_metrics()
        self.registry = CollectorRegistry()
        self._sync = self._histogram(
            "quorate_log_sync_seconds", "Syncs of the log to the disk.", LOG_BUCKETS_S
        )
        self._commit = self._histogram(
            "quorate_commit_seconds",
            "Time from proposing a batch until it is applied on this node.",
            LOG_BUCKETS_S,
        )
        self._batch = self._histogram(
            "quorate_batch_commands",
            "Commands in each batch that this node proposes.",
            BATCH_BUCKETS,
        )
        self._calls = Counter(
            "quorate_calls",
            "Finished calls, by outcome.",
            ("listener", "method", "outcome"),
            registry=self.registry,
        )
        self._call_seconds = Histogram(
            "quorate_call_seconds",
            "Calls that were answered, from their headers on.",
            ("method",),
            registry=self.registry,
            buckets=CALL_BUCKETS_S,
        )
        self._rejections = Counter(
            "quorate_rejections",
            "Requests rejected by the rules of elections, by reason.",
            ("reason",),
            registry=self.registry,
        )
        for outcome in Outcome:  # start at 0, so that the first increment is visible
            if not outcome.is_acceptance:
                self._rejections.labels(outcome.name.lower())

    def _histogram(self, name: str, help_text: str, buckets: tuple[float, ...]) -> Histogram:
        return Histogram(name, help_text, registry=self.registry, buckets=buckets)

    def synced(self, seconds: float) -> None:
        """Record a sync of the write-ahead log."""
        self._sync.observe(seconds)

    def committed(self, seconds: float, commands: int) -> None:
        """Record a committed batch. One without commands is only a clock reading."""
        self._commit.observe(seconds)
        if commands:
            self._batch.observe(commands)

    def rejected(self, outcome: Outcome) -> None:
        """Count an outcome if it is a rejection."""
        if not outcome.is_acceptance:
            self._rejections.labels(outcome.name.lower()).inc()

    def call_observer(self, listener: str) -> CallObserver:
        """Return the observer for one listener's calls."""

        # Looking up a metric by its labels is slow, so each lookup is cached. The caches are
        # bounded by the number of methods.
        @cache
        def find_counter(method: str, outcome: CallOutcome) -> Counter:
            return self._calls.labels(listener, method, outcome.value)

        @cache
        def find_histogram(method: str) -> Histogram:
            return self._call_seconds.labels(method)

        def observe(method: str, outcome: CallOutcome, seconds: float) -> None:
            find_counter(method, outcome).inc()
            if outcome is CallOutcome.ANSWERED:
                find_histogram(method).observe(seconds)

        return observe


# Sizes are rounded down to multiples of these.
DISK_STEP_BYTES = 16 << 20
MEMORY_STEP_BYTES = 4 << 20

_process = ProcessCollector(registry=None)


def process_metrics() -> Iterable[Metric]:
    """Return the standard process metrics, with memory sizes rounded."""
    for metric in _process.collect():
        if not metric.name.endswith("_memory_bytes"):
            yield metric
            continue
        (sample,) = metric.samples
        size = _round_down(sample.value, MEMORY_STEP_BYTES)
        yield GaugeMetricFamily(metric.name, metric.documentation, size)


def disk_metrics(data_dir: Path) -> Iterable[Metric]:
    """Return the free space at the data folder, and the time of its snapshot."""
    with suppress(OSError):
        disk = os.statvfs(data_dir)
        free = _round_down(disk.f_bavail * disk.f_frsize, DISK_STEP_BYTES)
        size = disk.f_blocks * disk.f_frsize
        yield GaugeMetricFamily("quorate_disk_free_bytes", "Free space at the data folder.", free)
        yield GaugeMetricFamily("quorate_disk_size_bytes", "Size of that file system.", size)
    with suppress(OSError):
        written_at = (data_dir / SNAPSHOT).stat().st_mtime
        help_text = "When the snapshot in force was written, or came from the leader."
        yield GaugeMetricFamily("quorate_snapshot_timestamp_seconds", help_text, written_at)


def _round_down(size: float, step: int) -> float:
    return size - size % step


def certificate_expiries(tls: TlsConfig) -> Mapping[tuple[str, ...], float]:
    """Return when the certificates on disk expire, in seconds since 1970 UTC.

    The keys are the metric's labels. Of several CAs the latest expiry counts. An unreadable file is
    left out.
    """
    expiries: dict[tuple[str, ...], float] = {}
    for name, path in (("node", tls.certificate), ("ca", tls.ca)):
        with suppress(OSError, ValueError):
            certificates = x509.load_pem_x509_certificates(read_bytes(path))
            expiry = max(certificate.not_valid_after_utc for certificate in certificates)
            expiries[(name,)] = expiry.timestamp()
    return expiries


@dataclass(frozen=True, slots=True)
class NodeSample:
    """A sample of the node's state."""

    status: EngineStatus
    ready: bool
    clock_offset_s: float | None
    """None until the clock has been compared with the other members'."""
    reachable: Mapping[str, bool]
    """Whether each other member responds, by name."""
    connections: Mapping[str, tuple[int, int]]
    """The number of open and of evicted connections, by listener."""
    last_backup: LastBackup | None = None
    used_percent: Mapping[str, int] = field(default_factory=dict[str, int])


class NodeCollector(Collector):
    """Exposes the latest sample as metrics.

    `take_sample` runs in the event loop. The metrics are rendered in another thread.
    """

    def __init__(self, config: NodeConfig, take_sample: Callable[[], NodeSample]) -> None:
        self._config = config
        self._take_sample = take_sample
        self._sample = take_sample()
        self._last_leader = (0, "")  # its term and name
        self._leader_changes = 0

    def poll(self) -> None:
        """Take a sample. Call this often, or a leader change may be missed."""
        self._sample = self._take_sample()
        status = self._sample.status
        leader = (status.term, status.leader)
        if status.leader and leader != self._last_leader:
            self._last_leader = leader
            self._leader_changes += 1

    def describe(self) -> Iterable[Metric]:
        """Return no descriptions, so that registering does not collect."""
        return ()

    def collect(self) -> Iterable[Metric]:
        """Return the current metrics."""
        sample = self._sample
        yield from self._node_metrics(sample)
        yield from self._raft_metrics(sample.status)
        yield from self._peer_metrics(sample)
        yield from _backup_metrics(sample.last_backup or LastBackup())
        yield from process_metrics()
        yield from disk_metrics(self._config.data_dir)

    def _node_metrics(self, sample: NodeSample) -> Iterable[Metric]:
        config = self._config
        yield _labelled_gauge(
            "quorate_node_info",
            "This node and its program; always 1.",
            {(config.name, config.cluster_id, VERSION): 1},
            ("node", "cluster_id", "version"),
        )
        yield _gauge("quorate_ready", "Whether this node should get ballots now.", sample.ready)
        if sample.clock_offset_s is not None:
            help_text = "This machine's clock minus the members' median."
            yield _gauge("quorate_clock_offset_seconds", help_text, sample.clock_offset_s)
        yield _gauge(
            "quorate_clock_offset_limit_seconds",
            "The clock offset beyond which this node accepts no ballots.",
            config.max_clock_offset_s,
        )
        yield _labelled_gauge(
            "quorate_certificate_end_timestamp_seconds",
            "When this node's certificate or its CA expires.",
            certificate_expiries(config.tls),
            ("certificate",),
        )
        yield _labelled_gauge(
            "quorate_limit_used_ratio",
            "How much is used of each limit that only grows.",
            {(name,): percent / 100 for name, percent in sample.used_percent.items()},
            ("limit",),
        )
        yield _labelled_gauge(
            "quorate_connections",
            "Connections that are open.",
            {(name,): open_count for name, (open_count, _) in sample.connections.items()},
            ("listener",),
        )
        evicted = CounterMetricFamily(
            "quorate_connections_ended",
            "Connections closed by the connection limit.",
            labels=("listener",),
        )
        for name, (_, evicted_count) in sample.connections.items():
            evicted.add_metric((name,), evicted_count)
        yield evicted

    def _raft_metrics(self, status: EngineStatus) -> Iterable[Metric]:
        yield _labelled_gauge(
            "quorate_raft_role",
            "1 for this member's Raft role, 0 for the others.",
            {(role.value,): status.role is role for role in Role},
            ("role",),
        )
        yield CounterMetricFamily(
            "quorate_raft_leader_changes",
            "Leader changes seen by this member.",
            self._leader_changes,
        )
        yield _gauge("quorate_raft_term", "The current term.", status.term)
        yield _gauge(
            "quorate_raft_leader_known", "Whether this member knows a leader.", status.leader != ""
        )
        yield _gauge(
            "quorate_raft_full_member",
            "Whether it votes; 0 while a new disk catches up.",
            status.votes,
        )
        yield _gauge(
            "quorate_raft_commit_index",
            "The last entry known to be committed.",
            status.commit_index,
        )
        yield _gauge(
            "quorate_raft_applied_index", "The last entry in the state.", status.applied_index
        )
        yield _gauge(
            "quorate_purge_pending",
            "Whether the disk still holds data that the state has forgotten.",
            status.purge_pending,
        )
        yield _gauge(
            "quorate_log_entries",
            "Committed entries in the log; those before are in the snapshot.",
            status.commit_index - status.first_index + 1,
        )

    def _peer_metrics(self, sample: NodeSample) -> Iterable[Metric]:
        yield _labelled_gauge(
            "quorate_peer_reachable",
            "Whether another member answers, asked once a second.",
            {(name,): is_reachable for name, is_reachable in sample.reachable.items()},
            ("peer",),
        )

        lags: dict[tuple[str, ...], float] = {}
        # A match index is the last entry that the leader knows a member to have.
        for name, match_index in sample.status.match_indexes:
            if match_index == 0 and sample.reachable.get(name):
                continue  # it is about to report its index, and is not really that far behind
            lags[(name,)] = max(0, sample.status.commit_index - match_index)
        yield _labelled_gauge(
            "quorate_peer_lag_entries",
            "Committed entries that another member is not known to have; on the leader only.",
            lags,
            ("peer",),
        )


def _backup_metrics(last: LastBackup) -> Iterable[Metric]:
    help_text = "When the last scheduled backup was verified; 0 if this node knows of none."
    yield _gauge("quorate_backup_timestamp_seconds", help_text, last.time.seconds)
    help_text = "The time between scheduled backups."
    yield _gauge("quorate_backup_interval_seconds", help_text, last.interval.seconds)
    off_site = last.off_site
    help_text = "When the newest off-site backup was made; 0 if this node knows of none."
    yield _gauge("quorate_backup_off_site_timestamp_seconds", help_text, off_site.time.seconds)
    help_text = "1 if the last attempt to copy backups off-site failed."
    yield _gauge("quorate_backup_off_site_failing", help_text, bool(off_site.problem))


def _gauge(name: str, help_text: str, value: float) -> Metric:
    return GaugeMetricFamily(name, help_text, float(value))


def _labelled_gauge(
    name: str, help_text: str, values: Mapping[tuple[str, ...], float], labels: tuple[str, ...]
) -> Metric:
    """Return a gauge with one sample for each key of `values`, a tuple of label values."""
    family = GaugeMetricFamily(name, help_text, labels=labels)
    for label_values, value in values.items():
        family.add_metric(label_values, float(value))
    return family
