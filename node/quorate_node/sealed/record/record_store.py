"""The record store, and the background task that fetches and keeps the blobs of all records.

Rule 1: every node gets every blob, not only the majority that had it first.
Rule 2: a layer with nothing to open is skipped without its trustee. That happens if nobody voted,
or so few that their ballots stay sealed.
Rule 3: each node notes when it received a step. The trustees' waiting times count from then.
Rule 4: of a deleted election only the outcome stays. Each node removes the rest when it learns of
the deletion, and looks again after every start.
"""

import asyncio
import logging
from collections.abc import AsyncGenerator, Callable, Container
from contextlib import suppress
from functools import partial
from pathlib import Path
from time import monotonic
from typing import NamedTuple

from quorate_node.auth.audience import ANYBODY, Reader
from quorate_node.cluster.peer_rpc import PeerRpc
from quorate_node.errors import setup_errors
from quorate_node.sealed.record.adoption import RecordAdopter
from quorate_node.sealed.record.archive import RecordBuilder
from quorate_node.sealed.record.attachments import AttachmentStore
from quorate_node.sealed.record.authorities import CaArchive
from quorate_node.sealed.record.blob_sync import BlobSync
from quorate_node.sealed.record.blobs import BlobStore, StoreError
from quorate_node.sealed.record.documents import DocumentBuilder, Losses
from quorate_node.sealed.record.progress import ElectionProgress, hash_by_name, progress_of
from quorate_node.sealed.record.uploads import OpeningReceiver, files_of
from quorate_node.timers import wait_for_change
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import u64
from quorate_record.formats.signed_messages import next_step
from quorate_replication import ClusterError, Elections, Replica
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.storage.disk import OsDisk

log = logging.getLogger(__name__)

FOLDER = "records"
"""A subfolder of the data folder."""
MIN_POLL_S = 0.15  # each poll scans every sealed election
RETRY_S = 2.0
GC_INTERVAL_S = 60.0
PROPOSE_S = 5.0

Version = tuple[object, ...]
"""A value that changes with every step of an election."""


class _ElectionCopy(NamedTuple):
    sealed: SealedBox
    is_annulled: bool
    is_deleted: bool


class RecordStore:
    """Wires together a node's blob store, blob sync, documents, records, uploads and attachments.

    `data` is the node's data folder, and `authorities` returns its CA certificates (PEM).
    """

    def __init__(  # noqa: PLR0913, PLR0917 - the whole node
        self,
        name: str,
        data: Path,
        replica: Replica,
        rpc: PeerRpc,
        authorities: Callable[[], bytes],
        clock_us: Callable[[], int],
    ) -> None:
        self._name = name
        self._replica = replica
        self._clock_us = clock_us
        self._folder = data / FOLDER
        self.store = BlobStore(OsDisk(self._folder))
        self.blob_sync = BlobSync(name, self.store, rpc, lambda: replica.status.configuration)
        self.documents = DocumentBuilder(replica, self.store, self.blob_sync)
        self._authorities = CaArchive(self.store, self.blob_sync, authorities)
        self.records = RecordBuilder(replica, self.store, self.documents, self._authorities)
        self.openings = OpeningReceiver(
            replica, self.store, self.blob_sync, self.documents, self.records
        )
        self.adopter = RecordAdopter(replica, self.store, self.blob_sync, self.documents)
        self.attachments = AttachmentStore(replica, self.store, self.blob_sync)
        self._synced: dict[bytes, Version] = {}  # elections whose blobs are all stored
        self._referenced: dict[bytes, set[bytes]] = {}  # by election hash, the blobs that it needs
        self._removed = set[bytes]()  # deleted elections whose blobs are gone
        self._last_logged_error = ""

    def open(self) -> None:
        """Prepare the folder, once the data is known to be this node's. Raises SetupError."""
        with setup_errors(f"cannot use {self._folder}"):
            if not self._folder.is_dir():
                self._folder.mkdir(mode=0o700)
                OsDisk(self._folder.parent).sync_folder()
            self.store.remove_temporary()

    async def run(self) -> None:
        """Run the background tasks until cancelled."""
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self.blob_sync.run(), name="files")
            tasks.create_task(self._sync(), name="records")

    @property
    def referenced(self) -> set[bytes]:
        """The hashes of the blobs in use."""
        return self.records.files.union(self.attachments.named, *self._referenced.values())

    async def backup(self) -> AsyncGenerator[bytes]:
        """Yield the blobs of all elections in backup format. Raises StoreError."""
        digests = await self._replica.read(_all_files)
        digests += await self.attachments.for_backup()
        # A restored cluster has a new CA. An election's may not be stored yet, if it is new.
        for key in await self._replica.read(_all_authorities):
            await self._authorities.get(key)
        for election_hash in await self._replica.read(_versions):
            with suppress(StoreError):  # there is no board yet
                board = await self.documents.board_of(election_hash)
                digests.append(board.file.sha256)
        chunks = self.store.backup_chunks(dict.fromkeys(digests))  # each only once
        while (chunk := await asyncio.to_thread(next, chunks, None)) is not None:
            yield chunk

    async def progress(
        self, election_hash: bytes, name: str, timeout_s: float, reader: Reader = ANYBODY
    ) -> ElectionProgress | None:
        """Return an election's progress by hash or else by name, or None. Raises NotCommitted."""

        def query(state: Elections) -> ElectionProgress | None:
            election = reader.sealed(state, election_hash or hash_by_name(state, name))
            return None if election is None else progress_of(state, election.box.e)

        return await self._replica.read_latest(query, timeout_s)

    async def outcome(self, progress: ElectionProgress) -> bytes:
        """Return an election's outcome, once a majority has counted it. Raises StoreError."""
        sha256 = progress.source.sealed.outcome
        return await asyncio.to_thread(self.store.read, sha256) if sha256 else b""

    async def losses(self, progress: ElectionProgress) -> Losses:
        """Return the ballots that the trustees left out. Raises StoreError."""
        if (deletion := progress.source.deletion) is not None:
            return Losses(
                deletion.unopened,
                deletion.copies,
                deletion.withheld_ballots,
                deletion.withheld_weight,
            )
        return await self.documents.losses(progress.source.sealed)

    async def since_us(self, step: bytes) -> int:
        """Return when this node received a step, or 0."""
        if not step:
            return 0
        name = _arrival_note(step)
        since_us = int.from_bytes(await asyncio.to_thread(self.store.read_note, name))
        now_us = self._clock_us()
        if since_us <= now_us:
            return since_us
        # The clock was ahead then. Trustees would have to wait until that time has really come.
        await asyncio.to_thread(self.store.write_note, name, u64(now_us))
        return now_us

    async def _sync(self) -> None:
        """Keep the blob store in step with the state, until cancelled."""
        collected_s = monotonic()
        while True:
            seen_changes = self._replica.changes
            with suppress(OSError):
                await self.attachments.refresh()
            with suppress(OSError):
                await self._remove_deleted()
            with suppress(OSError, ClusterError):
                await self.attachments.remove_given_up(RETRY_S)
            versions = await self._replica.read(_versions)
            for election_hash, version in versions.items():
                if self._synced.get(election_hash) != version:
                    await self._sync_election(election_hash, version)
            # Until every election has named its blobs, a needed one could look like garbage.
            knows_all_references = len(self._referenced) == len(versions)
            if knows_all_references and monotonic() >= collected_s + GC_INTERVAL_S:
                collected_s = monotonic()
                await self._collect_garbage(collected_s)
            await asyncio.sleep(MIN_POLL_S)
            timeout_s = GC_INTERVAL_S if self._synced == versions else RETRY_S
            await wait_for_change(self._replica, seen_changes, timeout_s)

    async def _sync_election(self, election_hash: bytes, version: Version) -> None:
        try:
            if await self._fetch_missing(election_hash):
                self._synced[election_hash] = version
        except (ClusterError, OSError) as error:
            if str(error) != self._last_logged_error:  # the retries would flood the log
                log.info("the record of a sealed election has to wait: %s", error)
            self._last_logged_error = str(error)

    async def _collect_garbage(self, now_s: float) -> None:
        with suppress(OSError):
            in_use = await self.attachments.awaited() | self.referenced
            await asyncio.to_thread(self.store.collect_garbage, in_use, now_s)

    async def _remove_deleted(self) -> None:
        """Remove the blobs of the elections that were deleted since the last call (rule 4)."""
        deleted = await self._replica.read(partial(_newly_deleted, self._removed))
        if not deleted:
            return
        blobs = set[bytes]()
        for election_hash, sealed in deleted.items():
            self._referenced[election_hash] = set(files_of(sealed, is_deleted=True))
            files = list(sealed.files())
            board = await self.documents.stored_board(election_hash)
            if board is not None:
                files.append(board)
            # Any election may need the empty blob.
            blobs.update(digest for digest, size in files if size)
        in_use = self.attachments.named.union(await self._replica.read(_all_files))
        await self.blob_sync.delete(blobs - in_use)
        await self.records.remove(deleted)
        self._removed.update(deleted)

    async def _fetch_missing(self, election_hash: bytes) -> bool:
        """Fetch an election's missing blobs, and return whether it is complete."""
        election = await self._replica.read(lambda state: _copy(state, election_hash))
        if election is None:
            return False
        sealed = election.sealed
        files = set(files_of(sealed, is_deleted=election.is_deleted))
        has_authority = await self._authorities.get(sealed.terms.ca)
        if sealed.ballots is not None and not election.is_deleted:
            board = await self.documents.board_of(election_hash)
            files.add(board.file.sha256)
        self._referenced[election_hash] = files
        missing = await asyncio.to_thread(self.store.missing, files)
        self.blob_sync.want(missing)
        if missing:
            return False
        await asyncio.to_thread(self._note_arrivals, sealed)
        if not election.is_annulled and await self._skip_empty_layer(sealed):
            return False  # the proposal may get lost, so look again
        return has_authority

    def _note_arrivals(self, sealed: SealedBox) -> None:
        """Store the present time for each step that this node has not had before (rule 3)."""
        for step in sealed.step_hashes():
            if not self.store.read_note(_arrival_note(step)):
                self.store.write_note(_arrival_note(step), u64(self._clock_us()))

    async def _skip_empty_layer(self, sealed: SealedBox) -> bool:
        """Skip the next layer if it has nothing to open, and return whether that is the case."""
        is_being_opened = sealed.ballots is not None and sealed.counted_actions is None
        has_lists = bool(sealed.steps and sealed.steps[-1].files)
        if not is_being_opened or has_lists:
            return False
        if await self.documents.weights(sealed.e):
            return False
        if self._replica.status.leader == self._name:  # one proposal is enough
            steps = sealed.step_hashes()
            empty_step = next_step(steps[-1], ())
            put_step = pb.PutStep(election=sealed.e, layer=len(steps), step=empty_step)
            await self._replica.propose(pb.Command(put_step=put_step), PROPOSE_S)
        return True


def _arrival_note(step: bytes) -> str:
    return f"since-{step.hex()}"


def _versions(state: Elections) -> dict[bytes, Version]:
    """Return the version of each sealed election, by its hash."""
    return {
        election.box.e: (
            election.box.closed,
            len(election.box.steps),
            frozenset(election.box.attested),
            bool(election.annulled_because),
            election.deletion is not None,
        )
        for election in state.all_sealed()
    }


def _all_files(state: Elections) -> list[bytes]:
    """Return the hashes of the openings and outcomes that the state names."""
    digests = list[bytes]()
    for election in state.all_sealed():
        digests += files_of(election.box, is_deleted=election.deletion is not None)
    return digests


def _all_authorities(state: Elections) -> set[bytes]:
    return {election.box.terms.ca for election in state.all_sealed()}


def _newly_deleted(known: Container[bytes], state: Elections) -> dict[bytes, SealedBox]:
    boxes = (election.box for election in state.all_sealed() if election.deletion is not None)
    return {box.e: box.copy() for box in boxes if box.e not in known}


def _copy(state: Elections, election_hash: bytes) -> _ElectionCopy | None:
    election = state.sealed(election_hash)
    if election is None:
        return None
    return _ElectionCopy(
        sealed=election.box.copy(),
        is_annulled=bool(election.annulled_because),
        is_deleted=election.deletion is not None,
    )
