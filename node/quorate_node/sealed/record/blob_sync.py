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
from itertools import takewhile

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from quorate_node.cluster.peer_rpc import FILE_CHUNK, HAVE_FILE, MAX_PAYLOAD_BYTES, PeerRpc
from quorate_node.cluster.peers import HUNG_S
from quorate_node.sealed.record.blobs import Blob, BlobStore, BlobWriter, StoreError
from quorate_proto.signing.encoding import u64
from quorate_proto.signing.x509 import ca_fingerprint, has_issued
from quorate_replication.cluster_config import ClusterConfig

log = logging.getLogger(__name__)

HASH_BYTES = 32
SIZE_BYTES = 8
CHUNK_BYTES = MAX_PAYLOAD_BYTES - SIZE_BYTES
MAX_PARALLEL_CHUNKS = 8
MAX_HASHES_PER_REQUEST = 500
MAX_WANTED = 8000
MAX_ATTEMPTS = 3
REQUEST_TIMEOUT_S = 5.0
FIRST_POLL_S = 0.02
POLL_S = 0.25
PAUSE_S = 1.0
_FILES, _NOTE = b"f", b"n"  # the subtypes of HAVE_FILE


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
        for digest in digests[: max(0, MAX_WANTED - len(self._wanted))]:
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
                        poll.result()
        except TimeoutError:
            return False
        finally:
            for poll in polls.values():
                poll.cancel()
        return True

    async def notes(self, name: str) -> list[bytes]:
        """Return the notes with this name of the other members that do not hang."""
        request = _NOTE + name.encode()
        asked = (
            self._rpc.ask(each, HAVE_FILE, request, REQUEST_TIMEOUT_S)
            for each in self._responsive()
        )
        return [answer for answer in await asyncio.gather(*asked) if answer]

    # ------------------------------------------------------------------ fetching

    def _others(self) -> list[str]:
        return [name for name in self._config().names if name != self._name]

    def _responsive(self) -> list[str]:
        """Return the others that do not hang. One answer to a status poll brings a member back."""
        return [name for name in self._others() if self._rpc.silent_s(name) < HUNG_S]

    def _silence(self, name: str) -> tuple[float, bool]:
        """Return a sort key. The status polls notice a frozen member before any blob is needed."""
        return self._rpc.silent_s(name), name in self._silent

    def _is_majority(self, others: Iterable[str]) -> bool:
        """Return whether this node and these others are a majority of the voting members."""
        voters = self._config().voters
        return 2 * len({self._name, *others}.intersection(voters)) > len(voters)

    async def _poll(self, name: str, digests: Sequence[bytes]) -> None:
        """Return once a member has the blobs."""
        pause_s = FIRST_POLL_S
        while not await self._has(name, digests):
            await asyncio.sleep(pause_s)
            pause_s = min(2 * pause_s, POLL_S)

    async def _has(self, name: str, digests: Sequence[bytes]) -> bool:
        for at in range(0, len(digests), MAX_HASHES_PER_REQUEST):
            asked = digests[at : at + MAX_HASHES_PER_REQUEST]
            request = _FILES + b"".join(asked)
            answer = await self._rpc.ask(name, HAVE_FILE, request, REQUEST_TIMEOUT_S)
            if answer is None or len(answer) != len(asked) or not all(answer):
                return False
        return True

    async def _fetch(self, digest: bytes, members: Iterable[str]) -> Blob | None:
        if stored := await asyncio.to_thread(self._store.find, digest):
            return stored  # without waiting for another blob's transfer
        for name in sorted(members, key=self._silence):
            async with self._transfers[name]:
                if digest in self._deleted:
                    return None
                if stored := await asyncio.to_thread(self._store.find, digest):
                    return stored
                with suppress(StoreError):
                    if fetched := await self._fetch_from(name, digest):
                        return fetched
        return None

    async def _fetch_from(self, name: str, digest: bytes) -> Blob | None:
        first = await self._request_chunk(name, digest, 0)
        (self._silent.add if first is None else self._silent.discard)(name)
        if not first:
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
        answers = await asyncio.gather(*(self._request_chunk(name, digest, at) for at in offsets))
        chunks = [(answer or b"")[SIZE_BYTES:] for answer in answers]
        complete = (
            len(chunk) == min(CHUNK_BYTES, size - at)
            for at, chunk in zip(offsets, chunks, strict=True)
        )
        received = b"".join(
            chunk for chunk, _ in zip(chunks, takewhile(bool, complete), strict=False)
        )
        await asyncio.to_thread(writer.add, received)
        return bool(received)

    async def _request_chunk(self, name: str, digest: bytes, at: int) -> bytes | None:
        return await self._rpc.ask(name, FILE_CHUNK, digest + u64(at), REQUEST_TIMEOUT_S)

    # ------------------------------------------------------------------ serving

    async def _serve_chunk(self, request: bytes) -> bytes:
        """Return a blob's size and one chunk, or b"" if it is not stored here."""
        digest = request[:HASH_BYTES]
        at = int.from_bytes(request[HASH_BYTES:])
        return await asyncio.to_thread(self._read_chunk, digest, at)

    def _read_chunk(self, digest: bytes, at: int) -> bytes:
        file = self._store.open(digest)
        if file is None:
            return b""
        with closing(file):
            return u64(file.size) + file.read(at, CHUNK_BYTES)

    async def _serve_inventory(self, request: bytes) -> bytes:
        """Return a note, or a byte for each hash: 1 if the blob is stored here."""
        kind = request[:1]
        asked = request[1:]
        if kind == _NOTE:
            return await asyncio.to_thread(self._store.read_note, asked.decode())
        digests = [asked[at : at + HASH_BYTES] for at in range(0, len(asked), HASH_BYTES)]
        self._store.renew(digests)
        have = await asyncio.to_thread(lambda: [bool(self._store.find(each)) for each in digests])
        self.want([each for each, here in zip(digests, have, strict=True) if not here])
        return bytes(have)


class CaArchive:
    """Keeps the CA certificates that elections name, which their records need permanently.

    The cluster's CA may be rotated, so each node saves the certificate when it first sees an
    election. A node that joins later fetches it and verifies it against the hash in the definition.
    `trusted` returns the current CAs as PEM.
    """

    def __init__(self, store: BlobStore, blob_sync: BlobSync, trusted: Callable[[], bytes]) -> None:
        self._store = store
        self._blob_sync = blob_sync
        self._trusted = trusted

    def certificate(self, key: bytes) -> bytes:
        """Return the certificate (DER) for a key hash. Blocks; raises StoreError and OSError."""
        if known := self._store.read_note(_note(key)):
            return known
        for each in x509.load_pem_x509_certificates(self._trusted()):
            if ca_fingerprint(each) == key:
                der = each.public_bytes(Encoding.DER)
                self._store.write_note(_note(key), der)
                return der
        raise StoreError("this node does not know the authority that the election names")

    async def get(self, key: bytes) -> bool:
        """Fetch a certificate if necessary, and return whether it is stored. Raises OSError."""
        with suppress(StoreError):
            return bool(await asyncio.to_thread(self.certificate, key))
        for der in await self._blob_sync.notes(_note(key)):
            with suppress(ValueError):
                certificate = x509.load_der_x509_certificate(der)
                if ca_fingerprint(certificate) == key and has_issued(certificate, certificate):
                    await asyncio.to_thread(self._store.write_note, _note(key), der)
                    return True
        return False


def _note(key: bytes) -> str:
    return f"authority-{key.hex()}"
