"""A web server's cache of sealed elections, and of their *records*: the files that auditors check.

Rule 1. The nodes are asked for an election's stage once in CACHE_S, and when their feed reports a
        change; for its record only when that has changed. So ten thousand open pages cost the nodes
        as much as one. No ballot is refused for what the cached stage says.
Rule 2. The latest record of each election is kept in a temporary folder. The least recently used
        election is evicted first. Requests for elections that do not exist evict nothing.
        A record is also removed, without any request, soon after the nodes have deleted it.
Rule 3. An election for members only is served only to visitors who hold its read token.
Rule 4. The record is the members' copy. Below data format 10 that shows the votes of rare weights.
        Such a file is served only if the nodes still give it, since the format may have changed.
"""

import asyncio
import shutil
import tarfile
import tempfile
import time
import weakref
from collections import OrderedDict
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Generic, NamedTuple, TypeVar

from quorate_client import (
    NotFound,
    QuorateError,
    SealedElection,
    reading_with,
)
from quorate_proto.v1.election_pb2 import Election
from quorate_record.formats import archive, members_copy
from quorate_record.formats.definition import Definition
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.reader import holds, read_token_for

CACHE_S = 5.0
MAX_CACHED_ELECTIONS = 20
A = TypeVar("A")


class CachedValue(Generic[A]):
    """A value that is at most CACHE_S old, and newer than the feed's last change."""

    def __init__(self, client: ClusterClient, ask: Callable[[], Awaitable[A]]) -> None:
        self._client = client
        self._ask = ask
        self._value: A | None = None
        self._expires_at = 0.0
        self._feed_version: int | None = None
        self._lock = asyncio.Lock()

    async def get(self) -> A:
        """Return the value. Raises what `ask` raises."""
        async with self._lock:
            version = self._client.feed_version
            is_stale = version != self._feed_version or self._expires_at < time.monotonic()
            if self._value is None or is_stale:
                self._value = await self._ask()
                self._expires_at = time.monotonic() + CACHE_S
                self._feed_version = version
            return self._value

    def expire(self) -> None:
        """Make the next `get` ask the nodes."""
        self._expires_at = 0.0


class RecordFile(NamedTuple):
    """A record on disk."""

    path: Path
    has_hashes: bool
    """Whether it is a members' copy that differs from the full record."""
    shows_rare_votes: bool


def _describe_record(path: Path, definition: Definition) -> RecordFile:
    """Return what kind of record a file is. Only the archive's headers are read."""
    with tarfile.open(path) as record:
        sizes = {member.name: member.size for member in record}
    if archive.hashes_in(sizes):
        return RecordFile(path, has_hashes=True, shows_rare_votes=False)
    vote_counts = [
        sizes[archive.list_name(layer, weight)] // definition.entry_bytes(layer)
        for layer, weight in archive.layers_in(sizes)
        if layer == len(definition.trustees)
    ]
    shows_rare_votes = members_copy.is_needed(definition, vote_counts)
    return RecordFile(path, has_hashes=False, shows_rare_votes=shows_rare_votes)


class CachedElection:
    """One election's cached state, notices, record digest and record file."""

    def __init__(
        self,
        client: ClusterClient,
        election_hash: bytes,
        read_token: bytes,
        folder: Callable[[], Path],
    ) -> None:
        self.read_token = read_token
        """The token with which it is read. Empty: anybody may read it."""
        self.election = CachedValue(client, self._read_election)
        self.digest = CachedValue(client, self._read_digest)
        self.listed = CachedValue(client, self._read_listed)
        """The election as lists have it, with its notices and its paper ballots."""
        self.part_list = CachedValue(client, self._read_part_list)
        """The file with the hashes of its set's parts. It is empty if there is no set."""
        self.accepted = set[int]()
        """Hashes of the signatures of accepted ballots. Their repeats are relayed in any case."""
        self._clock_offset = CachedValue(client, partial(_clock_offset, client))
        self._client = client
        self._hash = election_hash
        self._folder = folder
        self._file: RecordFile | None = None
        self._lock = asyncio.Lock()

    async def _read_election(self) -> SealedElection:
        with reading_with(self.read_token):
            return await self._client.get_sealed_election("", e=self._hash)

    async def _read_digest(self) -> bytes:
        with reading_with(self.read_token):
            return await self._client.get_record_digest(self._hash)

    async def _read_listed(self) -> Election:
        election = await self.election.get()
        if not election.definition.codes:  # Notices and paper ballots both need an electorate.
            return Election()
        with reading_with(self.read_token):
            return await self._client.get_election(election.definition.title)

    async def _read_part_list(self) -> bytes:
        listed = await self.listed.get()
        if not listed.name:
            return b""
        with reading_with(self.read_token):
            found = await self._client.find_set(listed.name)
        if found is None or self._hash not in found.terms.part_list.hashes:
            return b""
        return found.terms.part_list.written

    async def cluster_time(self) -> float:
        """Return the cluster's time, in seconds since 1970."""
        return await self._clock_offset.get() + time.monotonic()

    async def record(self) -> RecordFile:
        """Return the file with the current record."""
        async with self._lock:
            if self._file is not None and self._file.shows_rare_votes:  # rule 4
                self.digest.expire()
            digest = await self.digest.get()
            path = self._folder() / f"{digest.hex()}.qrecord"
            if self._file is None or self._file.path != path:
                election = await self.election.get()
                with reading_with(self.read_token):
                    await self._client.fetch_record(self._hash, path)
                file = await asyncio.to_thread(_describe_record, path, election.definition)
                self.delete_record()
                self._file = file
            return self._file

    async def is_deleted(self) -> bool:
        """Return whether the nodes have deleted the record, and remove the cached file if so."""
        election = await self.election.get()
        if not election.is_deleted:
            return False
        async with self._lock:
            self.delete_record()
        return True

    @property
    def has_record(self) -> bool:
        """Whether a record file is cached."""
        return self._file is not None

    def delete_record(self) -> None:
        """Delete the cached record file. Downloads in progress continue."""
        if self._file is not None:
            self._file.path.unlink(missing_ok=True)
            self._file = None


async def _clock_offset(client: ClusterClient) -> float:
    """Return what must be added to `time.monotonic()` to get the cluster's time."""
    cluster_time = await client.cluster_clock()
    return cluster_time.timestamp() - time.monotonic()


class RecordCache:
    """The most recently used elections, by election hash."""

    def __init__(self, client: ClusterClient) -> None:
        self._client = client
        self._elections: OrderedDict[bytes, CachedElection] = OrderedDict()
        # By hash and read token: all phones of a meeting ask at once.
        self._loading: dict[tuple[bytes, bytes], CachedElection] = {}
        self._temp_folder: Path | None = None

    async def get(self, election_hash: bytes) -> CachedElection:
        """Return an election by its hash. Raises NotFound, and what the client raises."""
        cached = self._elections.get(election_hash)
        if cached is None or not await self._serves(election_hash, cached):
            cached = await self._load(election_hash)
        if election_hash in self._elections:
            self._elections.move_to_end(election_hash)
        return cached

    async def _load(self, election_hash: bytes) -> CachedElection:
        """Ask the nodes with the visitor's read token. Only their answer adds an entry (rule 2)."""
        read_token = read_token_for(election_hash)
        key = election_hash, read_token
        loading = self._loading.setdefault(
            key, CachedElection(self._client, election_hash, read_token, self._folder)
        )
        try:
            election = await loading.election.get()
        finally:
            self._loading.pop(key, None)
        cached = self._elections.setdefault(election_hash, loading)
        is_public = not read_token or not election.definition.audience
        if is_public:
            cached.read_token = b""
        if len(self._elections) > MAX_CACHED_ELECTIONS:
            _, evicted = self._elections.popitem(last=False)
            evicted.delete_record()
        return cached

    async def _serves(self, election_hash: bytes, cached: CachedElection) -> bool:
        """Return whether the visitor may read an entry, and the nodes still answer for it."""
        if cached.read_token and not holds(cached.read_token):
            return False
        try:
            await cached.election.get()
        except NotFound:  # a restore can take back that it was made public
            self._elections.pop(election_hash, cached).delete_record()
            return False
        return True

    async def remove_deleted(self) -> None:
        """Remove the cached records that the nodes have deleted, until cancelled."""
        checked_version: int | None = None
        while True:
            await asyncio.sleep(CACHE_S)
            version = self._client.feed_version
            if version is None or version == checked_version:
                continue
            with_record = [cached for cached in self._elections.values() if cached.has_record]
            with suppress(QuorateError):
                for cached in with_record:
                    await cached.is_deleted()  # This also removes the file.
                checked_version = version

    def _folder(self) -> Path:
        if self._temp_folder is None:
            self._temp_folder = Path(tempfile.mkdtemp(prefix="quorate-web-"))
            weakref.finalize(self, shutil.rmtree, self._temp_folder, ignore_errors=True)
        return self._temp_folder
