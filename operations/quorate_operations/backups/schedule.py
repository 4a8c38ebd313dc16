"""The settings of a folder of backups, and the encrypted receipt keys of its last one.

The file is only a cache: every backup is complete without it.
"""

import json
import secrets
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path

from quorate_client import LocalError
from quorate_client.files.io import read_file, write_file
from quorate_common.files.parsing import parse_json
from quorate_common.files.reading import MIB
from quorate_operations.backups.archive import EncryptedKey

FILE_NAME = "quorate-schedule.json"
ID_FILE = "quorate-scheduler.id"
MIN_INTERVAL = timedelta(seconds=1)
MAX_INTERVAL = timedelta(days=31)
MAX_KEEP = timedelta(days=3660)


@dataclass(frozen=True, slots=True)
class Schedule:
    """How often to back up, for how long to keep a backup at most, and what to include."""

    every: timedelta = timedelta(hours=1)
    keep: timedelta = timedelta(days=35)
    desk_folder: Path | None = None
    desk_cluster: Path | None = None
    """The cluster folder with the desk's registrar key, if it is not the scheduler's own."""


def load_schedule(folder: Path) -> tuple[Schedule, list[EncryptedKey]]:
    """Return what `save_schedule` wrote, or the defaults if that is missing or damaged."""
    try:
        table = parse_json(read_file(folder / FILE_NAME, limit=MIB))
        schedule = Schedule(
            timedelta(seconds=table["every_s"]),
            timedelta(seconds=table["keep_s"]),
            *(table[name] and Path(table[name]) for name in ("desk_folder", "desk_cluster")),
        )
        return schedule, [EncryptedKey.from_json(each) for each in table["receipt_keys"]]
    except (LocalError, LookupError, TypeError, ValueError, OverflowError):
        return Schedule(), []


def save_schedule(folder: Path, schedule: Schedule, keys: Sequence[EncryptedKey]) -> None:
    """Write the file. Raises LocalError."""
    table = {
        "every_s": int(schedule.every.total_seconds()),
        "keep_s": int(schedule.keep.total_seconds()),
        "desk_folder": schedule.desk_folder and str(schedule.desk_folder.absolute()),
        "desk_cluster": schedule.desk_cluster and str(schedule.desk_cluster.absolute()),
        "receipt_keys": [key.as_json() for key in keys],
    }
    write_file(folder / FILE_NAME, json.dumps(table, indent=2).encode())


def scheduler_id(folder: Path) -> str:
    """Return the id of the folder's scheduler. It lasts if the folder can be written."""
    with suppress(LocalError, ValueError):
        if known := bytes.fromhex(read_file(folder / ID_FILE, limit=64).decode()):
            return known.hex()
    new = secrets.token_hex(8)
    with suppress(LocalError):
        write_file(folder / ID_FILE, new.encode())
    return new
