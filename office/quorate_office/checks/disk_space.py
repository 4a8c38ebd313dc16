"""When a disk counts as filling up, for the desk, `quorate status` and `quorate doctor`."""

import shutil
from pathlib import Path

from quorate_proto.v1.cluster_pb2 import DiskSpace

LOW_DISK_BYTES = 1_000_000_000
"""The alert in deploy/prometheus has the same threshold."""
FULL_DISK_BYTES = 100_000_000
"""Below this, a disk is an urgent problem, and no longer a warning."""


def space_of(folder: Path) -> DiskSpace | None:
    """Return the space on a folder's disk, or None if there is no such folder."""
    try:
        usage = shutil.disk_usage(folder)
    except OSError:
        return None
    return DiskSpace(free_bytes=usage.free, total_bytes=usage.total)


def is_low(space: DiskSpace, margin: float = 1.0) -> bool:
    """Return whether a disk is filling up. A small one is not, while half of it is free.

    `margin` multiplies the threshold.
    """
    return space.free_bytes < margin * min(LOW_DISK_BYTES, space.total_bytes / 2)


def is_full(space: DiskSpace) -> bool:
    """Return whether a disk has so little space left that writes may fail at any moment."""
    return space.free_bytes < FULL_DISK_BYTES


def describe_space(space: DiskSpace) -> str:
    """Return the terminal's warning about a disk that is filling up."""
    return f"only {space.free_bytes // 1_000_000:,} MB are free on its disk"
