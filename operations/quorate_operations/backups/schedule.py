"""The settings of a folder of backups, and the encrypted receipt keys of its last one.

The file is only a cache: every backup is complete without it.
"""

import json
import os
import secrets
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path

from quorate_client import LocalError
from quorate_client.backups.archive import EncryptedKey
from quorate_client.files.io import read_file, write_file
from quorate_common.files.parsing import parse_json
from quorate_common.files.reading import MIB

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
    """The desk's folder, if backups include it."""
    desk_cluster: Path | None = None
    """The cluster folder with the desk's registrar key, if it is not the scheduler's own."""


def load_schedule(folder: Path) -> tuple[Schedule, list[EncryptedKey]]:
    """Return what `save_schedule` wrote, or the defaults if that is missing or damaged."""
    try:
        table = parse_json(read_file(folder / FILE_NAME, limit=MIB))
        schedule = Schedule(
            every=timedelta(seconds=table["every_s"]),
            keep=timedelta(seconds=table["keep_s"]),
            desk_folder=_parse_path(table["desk_folder"]),
            desk_cluster=_parse_path(table["desk_cluster"]),
        )
        return schedule, [EncryptedKey.from_json(entry) for entry in table["receipt_keys"]]
    except (LocalError, LookupError, TypeError, ValueError, OverflowError):
        return Schedule(), []


def save_schedule(folder: Path, schedule: Schedule, keys: Sequence[EncryptedKey]) -> None:
    """Write the schedule and the receipt keys into a folder of backups. Raises LocalError."""
    table = {
        "every_s": int(schedule.every.total_seconds()),
        "keep_s": int(schedule.keep.total_seconds()),
        "desk_folder": _format_path(schedule.desk_folder),
        "desk_cluster": _format_path(schedule.desk_cluster),
        "receipt_keys": [key.as_json() for key in keys],
    }
    write_file(folder / FILE_NAME, json.dumps(table, indent=2).encode())


def _parse_path(text: str | None) -> Path | None:
    return Path(text) if text else None


def _format_path(path: Path | None) -> str | None:
    return None if path is None else str(path.absolute())


def has_schedule_files(folder: Path) -> bool:
    """Return whether a scheduler has used a folder. An empty mount point has no such file."""
    return any(os.path.exists(folder / name) for name in (ID_FILE, FILE_NAME))  # noqa: PTH110 - never raises


def scheduler_id(folder: Path) -> str:
    """Return the id of the folder's scheduler. A new one is saved if the folder can be written."""
    with suppress(LocalError, ValueError):
        saved_id = bytes.fromhex(read_file(folder / ID_FILE, limit=64).decode())
        if saved_id:
            return saved_id.hex()
    new_id = secrets.token_hex(8)
    with suppress(LocalError):
        write_file(folder / ID_FILE, new_id.encode())
    return new_id
