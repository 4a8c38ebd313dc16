"""Finds and erases personal data in the mail queue of an earlier release, `mail/queue.sqlite`.

The store copies that file when the store is created. The file stays, so an erasure must reach it.
"""

import sqlite3
from collections.abc import Generator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from quorate_office.mail.deliveries import Delivery, parse_deliveries
from quorate_office.store.database import BUSY_TIMEOUT_S
from quorate_office.store.schema.mail import DELIVERY_COLUMNS, RELEASED_QUEUE, unusable_queue

# ruff: noqa: S608 - only constants are put into statements

QUEUE_FILE = Path(RELEASED_QUEUE).name


class ReleasedQueue:
    """The file that an earlier release kept its queue in. Get it from `open_queue`."""

    def __init__(self, database: sqlite3.Connection | None) -> None:
        self._database = database

    def deliveries_to(self, voter: str) -> list[Delivery]:
        """Return a voter's deliveries in all batches."""
        query = f"SELECT {DELIVERY_COLUMNS} FROM deliveries WHERE voter = ?"
        return parse_deliveries(self._query(query, voter))

    def all_words(self) -> list[str]:
        """Return every stored subject and text."""
        return [text for row in self._query("SELECT subject, text FROM words") for text in row]

    def erase(self, voter: str) -> None:
        """Erase a voter's deliveries, also from free pages and the write-ahead log."""
        self._query("DELETE FROM deliveries WHERE voter = ?", voter)
        self._scrub()

    def forget(self, election: str) -> None:
        """Erase all about an election, also from free pages and the write-ahead log."""
        for table in ("batches", "words", "reminders"):
            self._query(f"DELETE FROM {table} WHERE election = ?", election)
        self._scrub()

    def _scrub(self) -> None:
        self._query("VACUUM")  # rows that moved have left copies in unused space
        if any(is_busy for is_busy, *_ in self._query("PRAGMA wal_checkpoint(TRUNCATE)")):
            raise sqlite3.OperationalError("another program is reading it")

    def _query(self, sql: str, *values: str) -> list[Any]:
        return self._database.execute(sql, values).fetchall() if self._database else []


@contextmanager
def open_queue(folder: Path) -> Generator[ReleasedQueue]:
    """Open an earlier release's queue in its folder, `mail`. One that is missing is empty.

    Raises LocalError, also for a failure in the block.
    """
    path = folder / QUEUE_FILE
    source = path if path.exists() else ":memory:"
    try:
        database = sqlite3.connect(source, timeout=BUSY_TIMEOUT_S, isolation_level=None)
        with closing(database):
            [version] = database.execute("PRAGMA user_version").fetchone()
            database.executescript("PRAGMA foreign_keys = ON; PRAGMA secure_delete = ON")
            yield ReleasedQueue(database if version else None)
    except sqlite3.Error as error:
        raise unusable_queue(path, error) from error
