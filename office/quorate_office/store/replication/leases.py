"""Leases: locks among desks, which expire on the cluster's clock unless they are renewed.

A holder's id is its folder's *mark*, followed by random bytes. A commit is *fenced* by naming the
leases that it was made under: the cluster refuses it if one of them has another holder.

Rule 1. Processes of one folder keep each other out with a file lock. So a lease that the same
        folder still has is a killed process's, and is taken from it at once.
Rule 2. A lease fences the commits that are made under it. So a holder that was only frozen or cut
        off changes nothing after another has taken over.
Rule 3. A holder's id is used once, so a release that arrives late ends no later lease.
"""

import os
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
from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_office.store.replication import errors
from quorate_office.store.replication.connection import Connection
from quorate_proto.v1.store_pb2 import StoreLease

JOBS = "jobs"
"""The lease of the desk that runs the jobs."""
JOBS_S = 15
_MARK_BYTES = 8
_SERIAL_BYTES = 8
_POLL_S = 0.2
_RENEWALS = 4  # in each duration


class Lease:
    """A lease that was granted. `is_lost` is set once another desk is known to have taken it."""

    def __init__(self) -> None:
        self.is_lost = False


class _Held(Lease):
    """A lease of a shared folder, from the attempt to take it until its release."""

    def __init__(self, connection: Connection, name: str, duration_s: float) -> None:
        super().__init__()
        self.connection = connection
        self.name = name
        self.holder = mark_of(connection.folder) + os.urandom(_SERIAL_BYTES)
        self.released = Event()
        self._duration_s = duration_s

    def take(self) -> bool:
        """Try once to take the lease, also from a killed process of this folder (rule 1)."""
        if self._put(self.holder, self._duration_s):
            return True
        our_mark = self.holder[:_MARK_BYTES]
        for lease in self.connection.read_head().leases:
            if lease.name == self.name and lease.holder.startswith(our_mark):
                self._put(lease.holder, 0)
                return self._put(self.holder, self._duration_s)
        return False

    def release(self) -> None:
        self.released.set()
        if not self.is_lost and not self.connection.is_failing:  # otherwise it just expires
            with suppress(QuorateError):
                self._put(self.holder, 0)

    def _put(self, holder: bytes, duration_s: float, *, renew: bool = False) -> bool:
        """Ask the cluster for the lease, and return whether it agrees. A duration of 0 ends it."""
        duration_ms = int(duration_s * 1000)
        try:
            return self.connection.call(
                lambda client: client.put_lease(self.name, holder, duration_ms, renew=renew)
            )
        except Unknown as error:  # it expires by itself
            raise errors.unavailable(error) from error

    def keep_renewing(self) -> None:
        while not self.is_lost and not self.released.wait(self._duration_s / _RENEWALS):
            with suppress(QuorateError):
                is_held = self._put(self.holder, self._duration_s, renew=True)
                self.is_lost = not is_held and not self.released.is_set()


_held = ContextVar[tuple[_Held, ...]]("leases", default=())


def mark_of(folder: Path) -> bytes:
    """Return the bytes with which a folder's holder ids begin. A copied folder has others."""
    try:
        key_file = (folder / KEY_FILE).stat()
    except OSError as error:
        raise read_error(folder / KEY_FILE, error) from error
    identity = socket.gethostname(), str(folder), key_file.st_ino, key_file.st_ctime_ns
    return sha256(ascii(identity).encode()).digest()[:_MARK_BYTES]


def is_held_elsewhere(connection: Connection, name: str) -> bool:
    """Return whether another folder had a lease when this process last read the cluster."""
    holder = connection.leases.get(name)
    return holder is not None and not holder.startswith(mark_of(connection.folder))


@contextmanager
def holding(
    connection: Connection, name: str, timeout_s: float, duration_s: float
) -> Generator[Lease | None]:
    """Take a lease, renew it, and release it. Yields None if another desk has it."""
    held = _Held(connection, name, duration_s)
    deadline = time.monotonic() + timeout_s
    while not held.take():
        if time.monotonic() >= deadline:
            yield None
            return
        time.sleep(_POLL_S)
    Thread(target=copy_context().run, args=(held.keep_renewing,), name="lease", daemon=True).start()
    token = _held.set((*_held.get(), held))
    try:
        yield held
    finally:
        _held.reset(token)
        held.release()


def fences(connection: Connection) -> list[StoreLease]:
    """Return the leases that a commit in this context needs."""
    return [
        StoreLease(name=held.name, holder=held.holder)
        for held in _held.get()
        if held.connection is connection and not held.released.is_set()
    ]
