"""Sizes that change with each ballot are rounded, so that they reveal no choice."""

import os
from collections.abc import Iterable
from pathlib import Path
from unittest.mock import Mock

import pytest
from prometheus_client import Metric

from quorate_node.config import TlsConfig
from quorate_node.monitoring.metrics import (
    DISK_STEP_BYTES,
    MEMORY_STEP_BYTES,
    Metrics,
    NodeCollector,
    NodeSample,
    disk_metrics,
    process_metrics,
)
from quorate_replication import EngineStatus, Outcome


def values(metrics: Iterable[Metric]) -> dict[str, float]:
    return {sample.name: sample.value for metric in metrics for sample in metric.samples}


def test_memory_is_rounded_under_the_standard_name() -> None:
    found = values(process_metrics())
    assert found["process_resident_memory_bytes"] > 0
    for name in ("process_resident_memory_bytes", "process_virtual_memory_bytes"):
        assert found[name] % MEMORY_STEP_BYTES == 0
    assert {"process_open_fds", "process_max_fds", "process_cpu_seconds_total"} <= found.keys()


def test_free_space_is_rounded_and_a_missing_folder_is_omitted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    real = os.statvfs(tmp_path)

    def nearly_full(_: object) -> os.statvfs_result:
        return os.statvfs_result((4096, 4096, 10**6, 9000, 9000, *tuple(real)[5:10]))

    monkeypatch.setattr(os, "statvfs", nearly_full)
    found = values(disk_metrics(tmp_path))
    assert found == {
        "quorate_disk_free_bytes": 2 * DISK_STEP_BYTES,
        "quorate_disk_size_bytes": 4096e6,
    }
    monkeypatch.undo()
    assert values(disk_metrics(tmp_path / "gone")) == {}


def test_values_that_are_not_known_are_left_out(tmp_path: Path) -> None:
    missing = tmp_path / "missing"
    config = Mock(cluster_id="c", max_clock_offset_s=2.0, data_dir=missing)
    config.name = "n1"
    config.tls = TlsConfig(ca=missing, certificate=missing, key=missing)
    status = EngineStatus(commit_index=9, match_indexes=(("n2", 0), ("n3", 0), ("n4", 7)))
    reachable = {"n2": True, "n3": False, "n4": True}
    sample = NodeSample(status, True, None, reachable, {"client": (2, 1)})

    metrics = {metric.name: metric for metric in NodeCollector(config, lambda: sample).collect()}

    assert "quorate_clock_offset_seconds" not in metrics
    assert metrics["quorate_certificate_end_timestamp_seconds"].samples == []
    lags = {lag.labels["peer"]: lag.value for lag in metrics["quorate_peer_lag_entries"].samples}
    assert lags == {"n3": 9, "n4": 2}


def test_only_rejections_are_counted() -> None:
    metrics = Metrics()
    metrics.rejected(Outcome.ACCEPTED)
    metrics.rejected(Outcome.MALFORMED)
    counts = [
        metrics.registry.get_sample_value("quorate_rejections_total", {"reason": reason})
        for reason in ("accepted", "malformed")
    ]
    assert counts == [None, 1]
