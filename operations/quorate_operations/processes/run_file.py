"""`run.json` in a cluster's folder, which tells scripts what is running.

Quorate itself never reads it, because it may be stale or missing. It uses `process_table` instead.
"""

import contextlib
import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from quorate_common.files.writing import atomic_write
from quorate_operations.cluster_folder import file_errors

RUN_FILE = "run.json"


@dataclass(frozen=True, slots=True)
class RunEntry:
    """One node in `run.json`; `pid` is None while it is down, `log` is relative to the folder."""

    name: str
    endpoint: str
    officer_endpoint: str | None
    pid: int | None
    log: str


class RunFile:
    """The file `run.json` in `directory`."""

    def __init__(self, directory: Path) -> None:
        self.path = directory / RUN_FILE

    def write(self, cluster_id: str, entries: Sequence[RunEntry]) -> None:
        """Replace the file atomically. Raises LocalError."""
        nodes = [asdict(entry) for entry in entries]
        document = json.dumps({"cluster_id": cluster_id, "nodes": nodes}, indent=2) + "\n"
        with file_errors(f"{self.path} cannot be written"):
            atomic_write(self.path, document.encode())

    def remove(self) -> None:
        """Remove the file if it exists."""
        with contextlib.suppress(OSError):
            self.path.unlink(missing_ok=True)
