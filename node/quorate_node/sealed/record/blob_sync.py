"""Replication of blobs between members, in chunks over the Raft connections.

Rule 1: a blob is requested by its hash and verified against it, so the sender need not be trusted.
Rule 2: a member that is asked whether it has blobs fetches those it lacks. So polling until a
majority has them also distributes them.
Rule 3: another member's note is only a hint where to look.
Rule 4: the blobs of a deleted election are never fetched again, though a member may have them.
Rule 5: transfers from one member take turns. A member that hangs holds up none from another.
"""

import asyncio
import logging
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import closing, suppress

from quorate_node.cluster.peer_rpc import FILE_CHUNK, HAVE_FILE, MAX_PAYLOAD_BYTES, PeerRpc
from quorate_node.cluster.peers import HUNG_S
from quorate_node.sealed.record.blobs import Blob, BlobStore, BlobWriter, StoreError
from quorate_proto.signing.encoding import u64
from quorate_replication.cluster_config import ClusterConfig

log = logging.getLogger(__name__)

HASH_BYTES = 32
SIZE_BYTES = 8
CHUNK_BYTES = MAX_PAYLOAD_BYTES - SIZE_BYTES
MAX_PARALLEL_CHUNKS = 8
MAX_HASHES_PER_REQUEST = 500
MAX_WANTED = 8000
"""The length of the queue of blobs to fetch in the background."""
MAX_ATTEMPTS = 3
"""A transfer ends after this many rounds in a row that bring no chunk."""
REQUEST_TIMEOUT_S = 5.0
FIRST_POLL_S = 0.02
POLL_S = 0.25
PAUSE_S = 1.0
# The first byte of a HAVE_FILE request says what it asks for.
_ASKS_FOR_FILES = b"f"
_ASKS_FOR_NOTE = b"n"


class BlobSync:
    """Fetches blobs from the other members and serves them this node's."""

    def __init__(
        self, name: str, store: BlobStore, rpc: PeerRpc, config: Callable[[], ClusterConfig]
    ) -> None:
        self._name = name
        self._store = store
        self._rpc = rpc
        self._config = config
        self._wanted: dict[bytes, None] = {}  # an ordered set
        self._deleted = set[bytes]()
        self._has_wanted = asyncio.Event()
        self._transfers = defaultdict[str, asyncio.Lock](asyncio.Lock)  # by member
        self._storing = asyncio.Lock()  # so that no transfer brings back a deleted blob
        self._silent = set[str]()  # members that did not answer, and so are asked last
        rpc.on(FILE_CHUNK, self._serve_chunk)
        rpc.on(HAVE_FILE, self._serve_inventory)

    async def run(self) -> None:
        """Fetch the wanted blobs, until cancelled."""
        while True:
            await self._has_wanted.wait()
            for digest in list(self._wanted):
                try:
                    blob = await self._fetch(digest, self._responsive())
                    if blob is not None or digest in self._deleted:
                        del self._wanted[digest]
                except OSError as error:
                    log.warning("a file from another member cannot be stored: %s", error)
            if self._wanted:
                await asyncio.sleep(PAUSE_S)  # no member had them
            else:
                self._has_wanted.clear()

    def want(self, digests: Sequence[bytes]) -> None:
        """Queue blobs to be fetched in the background."""
        room = max(0, MAX_WANTED - len(self._wanted))
        for digest in digests[:room]:
            self._wanted[digest] = None
            self._has_wanted.set()

    async def fetch(self, digest: bytes) -> Blob | None:
        """Return a blob, fetching it if necessary, or None if no member sends it."""
        return await self._fetch(digest, self._others())

    async def delete(self, digests: Collection[bytes]) -> None:
        """Remove blobs from the disk, and refuse to fetch them from now on."""
        async with self._storing:
            self._deleted.update(digests)
            await asyncio.to_thread(self._store.drop, digests, ())

    async def replicate(self, digests: Sequence[bytes], timeout_s: float) -> bool:
        """Distribute blobs, and return whether a majority has them in time.

        Each member is polled on its own, so a silent one delays nothing.
        """
        self._store.renew(digests)
        polls = {name: asyncio.create_task(self._poll(name, digests)) for name in self._others()}
        try:
            async with asyncio.timeout(timeout_s):
                while not self._is_majority(name for name in polls if polls[name].done()):
                    pending = [poll for poll in polls.values() if not poll.done()]
                    if not pending:  # the members have changed
                        return False
                    done, _ = await asyncio.wait(pending, return_when=asyncio.FIRST_COMPLETED)
                    for poll in done:
                        poll.result()  # raises the error of a poll that has failed
        except TimeoutError:
            return False
        finally:
            for poll in polls.values():
                poll.cancel()
        return True

    async def notes(self, name: str) -> list[bytes]:
        """Return the notes with this name of the other members that do not hang."""
        request = _ASKS_FOR_NOTE + name.encode()
        calls = [
            self._rpc.ask(member, HAVE_FILE, request, REQUEST_TIMEOUT_S)
            for member in self._responsive()
        ]
        answers = await asyncio.gather(*calls)
        return [answer for answer in answers if answer]

    # ------------------------------------------------------------------ fetching

    def _others(self) -> list[str]:
        return [name for name in self._config().names if name != self._name]

    def _responsive(self) -> list[str]:
        """Return the others that do not hang. One answer to a status poll brings a member back."""
        return [name for name in self._others() if self._rpc.silent_s(name) < HUNG_S]

    def _silence(self, name: str) -> tuple[float, bool]:
        """Return a sort key that puts silent members last.

        The status polls notice a frozen member before any blob is needed.
        """
        return self._rpc.silent_s(name), name in self._silent

    def _is_majority(self, others: Iterable[str]) -> bool:
        """Return whether this node and these others are a majority of the voting members."""
        voters = self._config().voters
        holders = {self._name, *others}.intersection(voters)
        return 2 * len(holders) > len(voters)

    async def _poll(self, name: str, digests: Sequence[bytes]) -> None:
        """Return once a member has the blobs."""
        pause_s = FIRST_POLL_S
        while not await self._has(name, digests):
            await asyncio.sleep(pause_s)
            pause_s = min(2 * pause_s, POLL_S)

    async def _has(self, name: str, digests: Sequence[bytes]) -> bool:
        """Ask a member whether it has all these blobs, which makes it fetch the others."""
        for start in range(0, len(digests), MAX_HASHES_PER_REQUEST):
            batch = digests[start : start + MAX_HASHES_PER_REQUEST]
            request = _ASKS_FOR_FILES + b"".join(batch)
            answer = await self._rpc.ask(name, HAVE_FILE, request, REQUEST_TIMEOUT_S)
            if answer is None or len(answer) != len(batch) or not all(answer):
                return False
        return True

    async def _fetch(self, digest: bytes, members: Iterable[str]) -> Blob | None:
        if stored := await asyncio.to_thread(self._store.find, digest):
            return stored  # without waiting for another blob's transfer
        for name in sorted(members, key=self._silence):
            async with self._transfers[name]:
                if digest in self._deleted:
                    return None
                # Another task may have fetched it while this one waited for its turn.
                if stored := await asyncio.to_thread(self._store.find, digest):
                    return stored
                with suppress(StoreError):
                    if fetched := await self._fetch_from(name, digest):
                        return fetched
        return None

    async def _fetch_from(self, name: str, digest: bytes) -> Blob | None:
        """Transfer a blob from one member. Returns None if it lacks the blob, or stops sending."""
        first = await self._request_chunk(name, digest, 0)
        if first is None:
            self._silent.add(name)
            return None
        self._silent.discard(name)
        if not first:  # the member does not have it
            return None
        size = int.from_bytes(first[:SIZE_BYTES])
        with await asyncio.to_thread(self._store.begin) as writer:
            await asyncio.to_thread(writer.add, first[SIZE_BYTES:])
            failures = 0
            while writer.size < size:
                has_progress = await self._fetch_chunks(name, digest, writer, size)
                failures = 0 if has_progress else failures + 1
                if failures >= MAX_ATTEMPTS:
                    return None
            async with self._storing:
                if digest in self._deleted:
                    return None
                return await asyncio.to_thread(writer.finish, digest)

    async def _fetch_chunks(self, name: str, digest: bytes, writer: BlobWriter, size: int) -> bool:
        """Write the next chunks up to the first missing one. Return whether any arrived."""
        offsets = range(writer.size, size, CHUNK_BYTES)[:MAX_PARALLEL_CHUNKS]
        requests = [self._request_chunk(name, digest, offset) for offset in offsets]
        answers = await asyncio.gather(*requests)
        chunks = []
        for offset, answer in zip(offsets, answers, strict=True):
            chunk = (answer or b"")[SIZE_BYTES:]
            if len(chunk) != min(CHUNK_BYTES, size - offset):
                break
            chunks.append(chunk)
        await asyncio.to_thread(writer.add, b"".join(chunks))
        return bool(chunks)

    async def _request_chunk(self, name: str, digest: bytes, offset: int) -> bytes | None:
        return await self._rpc.ask(name, FILE_CHUNK, digest + u64(offset), REQUEST_TIMEOUT_S)

    # ------------------------------------------------------------------ serving

    async def _serve_chunk(self, request: bytes) -> bytes:
        """Return a blob's size and one chunk, or b"" if it is not stored here."""
        digest = request[:HASH_BYTES]
        offset = int.from_bytes(request[HASH_BYTES:])
        return await asyncio.to_thread(self._read_chunk, digest, offset)

    def _read_chunk(self, digest: bytes, offset: int) -> bytes:
        file = self._store.open(digest)
        if file is None:
            return b""
        with closing(file):
            return u64(file.size) + file.read(offset, CHUNK_BYTES)

    async def _serve_inventory(self, request: bytes) -> bytes:
        """Return a note, or a byte for each hash: 1 if the blob is stored here."""
        kind = request[:1]
        body = request[1:]
        if kind == _ASKS_FOR_NOTE:
            return await asyncio.to_thread(self._store.read_note, body.decode())
        digests = [body[start : start + HASH_BYTES] for start in range(0, len(body), HASH_BYTES)]
        self._store.renew(digests)
        missing = await asyncio.to_thread(self._store.missing, digests)
        self.want(missing)  # rule 2
        not_stored = set(missing)
        return bytes(digest not in not_stored for digest in digests)
