"""A shared folder's connection to its cluster, and the state that this process last saw there.

Any thread may call, also one that runs an event loop: the clients have a loop of their own.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from enum import StrEnum, auto
from pathlib import Path
from threading import Lock
from typing import TypeVar

from quorate_client import (
    AsyncClient,
    LocalError,
    NotDone,
    Profile,
    QuorateError,
    Unknown,
)
from quorate_client.pool import ConnectionPool
from quorate_office.folder.cluster_choice import Loader, chosen_cluster
from quorate_office.store.idle import IdleConnections
from quorate_office.store.replication import errors
from quorate_office.store.replication.office_key import Head, load_key
from quorate_proto.v1.store_pb2 import ReadRecordsResponse

T = TypeVar("T")
TIMEOUT_S = 10.0
_AFTER_ALL_RECORDS = 2**63  # no revision is higher
_RELOAD_S = 2.0
_POOL = ConnectionPool("shared store")
"""A separate pool, so that a lease is renewed in time while pages and jobs keep theirs busy."""


class State(StrEnum):
    """The relation of a folder's store to its cluster's."""

    LOCAL = auto()
    """It is not shared."""
    CURRENT = auto()
    """The last read has brought it up to date."""
    UNREACHABLE = auto()
    """No majority of the nodes answers."""
    REFUSED = auto()
    """There is no valid registrar's certificate."""
    DIVERGED = auto()
    """The copy has changes that the cluster lacks. An officer has to choose between them."""
    RESTORED = auto()
    """The cluster was restored from a backup. No job runs until an officer says so."""
    FOREIGN = auto()
    """The cluster has the store of another office."""


class Connection:
    """One folder's connection.

    Attributes:
        state: the state as of the last call.
        cluster_id: the cluster's id, as of the last read.
        head: the cluster's head, as of the last read.
        diverged: the copy's head, when it was last found to have diverged.
        leases: each lease's holder by its name, as of the last read.
        scrubs: how often this process has followed another desk's `Store.scrub`.
        followed: while a desk keeps the copy current, the cluster's folder that it was given.
        is_hosted: whether this process is the folder's hosted desk.
        profile: the profile that the last call has used.
        idle: the connections to the copy that a desk keeps for its next pages and jobs.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.state = State.CURRENT
        self._failed_at = 0.0
        self.cluster_id = ""
        self.head: Head | None = None
        self.diverged: Head | None = None
        self.leases = dict[str, bytes]()
        self.scrubs = 0
        self.followed: Path | None = None
        self.is_hosted = False
        self.profile: Profile | None = None
        self.idle = IdleConnections()
        self._lock = Lock()
        self._loaded_at = 0.0
        self._loaded_by: Loader | Path | None = None

    @property
    def is_failing(self) -> bool:
        """Whether a call has failed lately, and none has succeeded since."""
        return bool(self._failed_at) and time.monotonic() < self._failed_at + TIMEOUT_S

    def call(
        self, work: Callable[[AsyncClient], Awaitable[T]], timeout_s: float | None = None
    ) -> T:
        """Run `work` with a client, and return its result. Only a read may have a `timeout_s`.

        Raises Unknown, StoreUnavailableError, and LocalError if the certificate is refused.
        """

        async def run(client: AsyncClient) -> T:
            return await asyncio.wait_for(work(client), timeout_s)

        try:
            result = _POOL.call(self._current_profile(), run, timeout_s=TIMEOUT_S)
        except Unknown:
            raise
        except (NotDone, TimeoutError) as error:
            self._fail(State.UNREACHABLE)
            raise errors.unavailable(str(error) or "no answer in time") from error
        except QuorateError as error:
            self._fail(State.REFUSED)
            raise errors.refused(error) from error
        self._failed_at = 0.0
        return result

    def read_head(self, timeout_s: float | None = None) -> ReadRecordsResponse:
        """Return the cluster's head and leases, without any record."""
        return self.call(lambda client: client.read_records(_AFTER_ALL_RECORDS), timeout_s)

    def note_leases(self, page: ReadRecordsResponse) -> None:
        """Remember the leases' holders."""
        self.leases = {lease.name: lease.holder for lease in page.leases}

    def reset(self) -> None:
        """Forget what was seen, since the folder has another key now."""
        self.state = State.CURRENT
        self.head = None
        self._failed_at = 0.0
        self._loaded_at = 0.0

    def _fail(self, state: State) -> None:
        self.state = state
        self._failed_at = time.monotonic()

    def _current_profile(self) -> Profile:
        """Return the profile, which is read again after _RELOAD_S."""
        with self._lock:
            now = time.monotonic()
            loader = self.followed or chosen_cluster()
            if not self.profile or loader != self._loaded_by or now >= self._loaded_at + _RELOAD_S:
                self.profile = self._load(loader)
                self._loaded_by = loader
                self._loaded_at = now
            return self.profile

    def _load(self, loader: Loader | Path | None) -> Profile:
        """Load the desk's cluster, or the command's if it has a registrar, or the key file's."""
        if isinstance(loader, Path):
            return Profile.load(loader)
        with suppress(LocalError):
            chosen = loader() if loader else None
            if chosen and (chosen.lab or "registrar" in chosen.officers):
                return chosen
        key = load_key(self.folder)
        if key is None or not key.cluster:
            raise LocalError("no cluster is named")
        return Profile.load(self.folder / key.cluster)


_connections = dict[Path, Connection]()


def connection_of(folder: Path) -> Connection:
    """Return a folder's connection, which all threads share."""
    folder = folder.resolve()
    if folder not in _connections:
        _connections.setdefault(folder, Connection(folder))  # atomic, should two threads race
    return _connections[folder]
