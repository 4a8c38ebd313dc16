"""Keeps a few connections to a store open between uses.

A new connection parses the schema, and on its first change of a shared store also the triggers of
`rows.start_log`. A desk's pages and jobs would do that many times a second.
"""

import sqlite3
from collections.abc import Generator
from contextlib import contextmanager
from threading import Lock
from typing import NamedTuple

MAX_IDLE = 4
# The next user reads the file's pages again, and so notices damage as a new connection would.
_RESET = "PRAGMA cache_size = -2000; PRAGMA shrink_memory;"


class Idle(NamedTuple):
    """A connection that nobody uses. `identity` tells its files from replacements."""

    database: sqlite3.Connection
    identity: object
    has_change_log: bool


class IdleConnections:
    """The idle connections to one folder's store. Any thread may use it."""

    def __init__(self) -> None:
        self._lock = Lock()
        self._idle = list[Idle]()
        self._keepers = 0

    @contextmanager
    def keeping(self) -> Generator[None]:
        """Keep connections during this block only, so that no other program leaves files open."""
        with self._lock:
            self._keepers += 1
        try:
            yield
        finally:
            with self._lock:
                self._keepers -= 1
            self.close_all()

    def close_all(self) -> None:
        """Close the connections that are idle now."""
        with self._lock:
            while self._idle:
                self._idle.pop().database.close()

    def take(self, identity: object) -> Idle | None:
        """Return a connection to these files, if there is one."""
        with self._lock:
            while self._idle:
                idle = self._idle.pop()
                if idle.identity == identity:
                    return idle
                idle.database.close()
        return None

    def put(self, idle: Idle) -> None:
        """Keep a connection, or else close it."""
        with self._lock:
            if self._keepers and len(self._idle) < MAX_IDLE and _reset(idle.database):
                self._idle.append(idle)
                return
        idle.database.close()


def _reset(database: sqlite3.Connection) -> bool:
    """Prepare a connection for its next user. Returns false if it is of no use to them."""
    try:
        if database.in_transaction:
            return False
        database.executescript(_RESET)
    except sqlite3.Error:
        return False
    return True
