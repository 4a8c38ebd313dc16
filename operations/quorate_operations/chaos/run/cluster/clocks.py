"""A wall clock for each node that can be set while it runs, through the library of `faketime`.

Whenever a node reads the wall clock, the library adds the offset in that node's file. The monotonic
clock stays true.
"""

import contextlib
import shutil
import subprocess
from collections.abc import Mapping
from functools import cache
from pathlib import Path

_SHARED_MEMORY = Path("/dev/shm")  # noqa: S108  faketime's choice


def why_not() -> str:
    """Return why no node's clock can be set here, or "" if they can."""
    return "" if _find_library() else "needs faketime"


class Clocks:
    """The nodes' clocks, whose files are in `folder`. Each is true until it is set."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def environment(self, name: str) -> Mapping[str, str]:
        """Return the environment variables that give a node its own clock, if that is possible."""
        if why_not():
            return {}
        file = self._file(name)
        if not file.exists():
            self.set(name, 0.0)
        return {
            "LD_PRELOAD": _find_library(),
            "FAKETIME_TIMESTAMP_FILE": str(file),
            "FAKETIME_NO_CACHE": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0",  # otherwise timed waits fail, and threads spin
            "NO_FAKE_STAT": "1",
        }

    def set(self, name: str, offset_s: float) -> None:
        """Set a node's clock to the true time plus `offset_s`."""
        self._folder.mkdir(parents=True, exist_ok=True)
        # The node must never read a half-written file.
        new_file = self._file(name).with_suffix(".new")
        new_file.write_text(f"{offset_s:+.6f}\n")
        new_file.replace(self._file(name))

    def reset(self) -> None:
        """Set all clocks to the true time."""
        for file in self._folder.glob("*.clock"):
            self.set(file.stem, 0.0)

    def _file(self, name: str) -> Path:
        return self._folder / f"{name}.clock"


def remove_leftovers(pid: int) -> None:
    """Remove a killed process's shared memory, which would stop a later one with the same id."""
    for name in (f"faketime_shm_{pid}", f"sem.faketime_sem_{pid}"):
        with contextlib.suppress(OSError):
            (_SHARED_MEMORY / name).unlink()


def remove_all_leftovers() -> None:
    """Remove faketime's shared memory of all processes that no longer exist."""
    for file in _SHARED_MEMORY.glob("faketime_shm_*"):
        pid = file.name.removeprefix("faketime_shm_")
        if pid.isdecimal() and not Path("/proc", pid).exists():
            remove_leftovers(int(pid))


@cache
def _find_library() -> str:
    """Return the library that `faketime` preloads, or "" if it is not installed."""
    faketime = shutil.which("faketime")
    if faketime is None:
        return ""
    command = [faketime, "-f", "+0", "printenv", "LD_PRELOAD"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603  no shell
    return result.stdout.strip()
