"""Locks among desks, which expire on the cluster's clock.

Rule 1. A lease belongs to a folder. Processes of one folder keep each other out with file locks, so
        the next one gets the lease of a killed one at once.
Rule 2. A lease fences the commits that are made under it. So a holder that was only frozen or cut
        off changes nothing after another has taken over.
"""

import socket
import time
from collections.abc import Generator
from contextlib import contextmanager, suppress
from contextvars import ContextVar, copy_context
from hashlib import sha256
from pathlib import Path
from threading import Event, Thread

from quorate_client import QuorateError, Unknown
from quorate_client.files.io import read_error
from quorate_office.store.replication import errors
from quorate_office.store.replication.connection import Connection
from quorate_office.store.replication.office_key import KEY_FILE
from quorate_proto.v1.store_pb2 import StoreLease

_HOLDER_BYTES = 16
_POLL_S = 0.2
_RENEWALS = 4  # in each duration


class Lease:
    """A lease that was granted. `is_lost` is set once another desk is known to have taken it."""

    def __init__(self) -> None:
        self.is_lost = False


class _Held(Lease):
    def __init__(self, connection: Connection, name: str, duration_s: float) -> None:
        super().__init__()
        self.connection, self.name, self.holder = connection, name, holder_of(connection.folder)
        self.released, self._duration_s = Event(), duration_s

    def put(self, *, renew: bool = False) -> bool:
        duration_ms = 0 if self.released.is_set() else int(self._duration_s * 1000)
        try:
            return self.connection.call(
                lambda client: client.put_lease(self.name, self.holder, duration_ms, renew=renew)
            )
        except Unknown as error:  # it expires by itself
            raise errors.unavailable(error) from error

    def keep(self) -> None:
        while not self.is_lost and not self.released.wait(self._duration_s / _RENEWALS):
            with suppress(QuorateError):
                self.is_lost |= not self.put(renew=True) and not self.released.is_set()


_held = ContextVar[tuple[_Held, ...]]("leases", default=())


def holder_of(folder: Path) -> bytes:
    """Return what identifies a shared folder. A copy of it is another holder."""
    try:
        found = (folder / KEY_FILE).stat()
    except OSError as error:
        raise read_error(folder / KEY_FILE, error) from error
    marks = socket.gethostname(), str(folder), found.st_ino, found.st_ctime_ns
    return sha256(ascii(marks).encode()).digest()[:_HOLDER_BYTES]


@contextmanager
def holding(
    connection: Connection, name: str, timeout_s: float, duration_s: float
) -> Generator[Lease | None]:
    """Take a lease, renew it, and release it. Yields None if another desk has it."""
    held, deadline = _Held(connection, name, duration_s), time.monotonic() + timeout_s
    while not held.put():
        if time.monotonic() >= deadline:
            yield None
            return
        time.sleep(_POLL_S)
    Thread(target=copy_context().run, args=(held.keep,), name="lease", daemon=True).start()
    token = _held.set((*_held.get(), held))
    try:
        yield held
    finally:
        _held.reset(token)
        held.released.set()
        if not held.is_lost and not connection.is_failing:  # or it expires
            with suppress(QuorateError):
                held.put()


def fences(connection: Connection) -> list[StoreLease]:
    """Return the leases that a commit in this context needs."""
    return [
        StoreLease(name=each.name, holder=each.holder)
        for each in _held.get()
        if each.connection is connection and not each.released.is_set()
    ]
