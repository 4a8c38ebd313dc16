"""The tables of mail."""

import sqlite3
from pathlib import Path

from quorate_office.store.schema.table import Table

TABLES: tuple[Table, ...] = ()


def import_released(database: sqlite3.Connection, folder: Path) -> None:
    """Copy the queue of an earlier release into a new store."""
