"""The CPU time and peak memory of all that this process has started, dead or alive. Linux only."""

import ctypes
import os
from collections import defaultdict
from contextlib import suppress
from pathlib import Path

_PR_SET_CHILD_SUBREAPER = 36
_RESET_PEAK = "5"


def adopt_orphans() -> None:
    """Keep the children of a killed process in the tree."""
    ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def _descendants() -> dict[int, list[str]]:
    """Return the fields of each one's `stat`, from its state on."""
    children = defaultdict[int, dict[int, list[str]]](dict)
    for entry in Path("/proc").glob("[0-9]*"):
        with suppress(OSError, IndexError):
            fields = (entry / "stat").read_text().rpartition(")")[2].split()
            children[int(fields[1])][int(entry.name)] = fields
    found, parents = dict[int, list[str]](), [os.getpid()]
    while parents:
        found |= (own := children[parents.pop()])
        parents += own
    return found


def cpu_s() -> float:
    """Return their CPU time. A parent inherits that of a child that has ended."""
    ticks = sum(int(each) for fields in _descendants().values() for each in fields[11:15])
    return ticks / os.sysconf("SC_CLK_TCK") + sum(os.times()[2:4])


def take_peaks_mb(names: dict[int, str]) -> list[tuple[str, float]]:
    """Return each one's peak since the last call. `names` are by process id."""
    peaks = list[tuple[str, float]]()
    for pid, fields in _descendants().items():
        with suppress(OSError, LookupError):  # it has ended, or is only starting
            name = names.get(pid) or f"{names[int(fields[1])]}'s child"
            kib = Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")[2].split()[0]
            peaks.append((name, int(kib) * 1024 / 1e6))
            Path(f"/proc/{pid}/clear_refs").write_text(_RESET_PEAK)
    return peaks
