"""Sizes that change with each ballot are rounded, so that they reveal no choice."""

import os
from collections.abc import Iterable
from pathlib import Path

import pytest
from prometheus_client import Metric

from quorate_node.monitoring.metrics import (
    DISK_STEP_BYTES,
    MEMORY_STEP_BYTES,
    disk_metrics,
    process_metrics,
)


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
