"""The record store, and the background task that fetches and keeps the blobs of all records.

Rule 1: every node gets every blob, not only the majority that had it first.
Rule 2: a layer with nothing to open is skipped without its trustee. That happens if nobody voted,
or so few that their ballots stay sealed.
Rule 3: each node notes when it received a step. The trustees' waiting times count from then.
Rule 4: of a deleted election only the outcome stays. Each node removes the rest when it learns of
the deletion, and looks again after every start.

The progress of a sealed election is its stage, the next trustee and the deadlines. The times are
informational. A trustee's waiting period runs on their own clock from when they receive the
record, so no node can shorten it.
"""

import asyncio
import logging
from collections.abc import AsyncGenerator, Callable, Container
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from time import monotonic

from quorate_node.auth.audience import ANYBODY, Reader
from quorate_node.cluster.peer_rpc import PeerRpc
from quorate_node.errors import setup_errors
from quorate_node.sealed.record.adoption import RecordAdopter
from quorate_node.sealed.record.archive import RecordBuilder, RecordSource, record_source
from quorate_node.sealed.record.attachments import AttachmentStore
from quorate_node.sealed.record.blob_sync import BlobSync, CaArchive
from quorate_node.sealed.record.blobs import BlobStore, StoreError
from quorate_node.sealed.record.documents import DocumentBuilder, Losses
from quorate_node.sealed.record.uploads import OpeningReceiver, files_of
from quorate_node.timers import wait_for_change
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import u64
from quorate_proto.v1 import record_pb2
from quorate_record.audit.actions import ElectionHistory
from quorate_record.formats.definition import Definition
from quorate_record.formats.signed_messages import next_step
from quorate_replication import ClusterError, Elections, Replica
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands.restored import awaits_statement
from quorate_replication.state.commands.sealed_audit import history_of
from quorate_replication.state.election import holds
from quorate_replication.storage.disk import OsDisk

SECOND_US = 1_000_000
DAY_US = 86_400 * SECOND_US


@dataclass(frozen=True, slots=True)
class ElectionProgress:
    """An election at one point in the log. `closed` is true as soon as its end has passed."""

    source: RecordSource
    life: ElectionHistory
    ends_us: int
    closed: bool
    restored: record_pb2.GetSealedElectionResponse.Restored | None = None
    reached_us: int = 0
    """See `Election.reached_us`."""

    @property
    def terms(self) -> Definition:
        """The election's definition."""
        return self.source.sealed.terms

    @property
    def layer(self) -> int:
        """The layer that is to be opened next; 0 if none is."""
        sealed = self.source.sealed
        if self.source.annulled_because or sealed.ballots is None or sealed.counted_actions:
            return 0
        return len(sealed.steps) + 1 if self.source.may_be_signed else 0

    @property
    def waits_for(self) -> str:
        """The trustee who must open the next layer: its owner or a substitute."""
        if not self.layer:
            return ""
        losses = self.life.active_losses(self.layer)
        return self.terms.trustees[(losses[-1].by if losses else self.layer) - 1].name

    @property
    def last_step(self) -> bytes:
        """The hash of the last complete step, or b"" before the board."""
        return next(reversed(self.source.sealed.step_hashes()), b"")

    def stage(self, now_us: int) -> record_pb2.SealedStage.ValueType:
        """Return the stage; `now_us` is the time that elections open by."""
        sealed = self.source.sealed
        if self.source.annulled_because:
            return record_pb2.SEALED_STAGE_ANNULLED
        if self.closed and sealed.ballots is None:
            return record_pb2.SEALED_STAGE_CLOSED
        if not sealed.is_announced:
            return record_pb2.SEALED_STAGE_ANNOUNCED
        if not self.closed:
            is_open = max(now_us, self.reached_us) >= self.terms.opens_us
            return record_pb2.SEALED_STAGE_OPEN if is_open else record_pb2.SEALED_STAGE_READY
        if not sealed.outcome:
            return record_pb2.SEALED_STAGE_OPENING
        if not self.life.outcome:
            return record_pb2.SEALED_STAGE_COUNTED
        is_last = self.life.final_action is not None
        return record_pb2.SEALED_STAGE_FINAL if is_last else record_pb2.SEALED_STAGE_PROVISIONAL

    def may_open_us(self, since_us: int) -> int:
        """Return when the wait before the next layer ends, which began at `since_us`."""
        waits = [0]
        if self.layer == 1:
            waits.append(self.terms.wait_board_s)
        if self.layer == len(self.terms.trustees):
            waits.append(self.terms.wait_last_s)
        return since_us + max(waits) * SECOND_US if self.layer and since_us else 0

    @property
    def complaints_until_us(self) -> int:
        """When the outcome may be confirmed, or 0 before it is published."""
        life = self.life
        return life.outcome_us + self.terms.complaints_s * SECOND_US if life.outcome else 0

    def overdue_us(self) -> int:
        """Return when opening becomes overdue, or 0 if no layer is pending."""
        return self.life.closed_us + self.life.opening_days * DAY_US if self.layer else 0


def progress_of(state: Elections, e: bytes) -> ElectionProgress | None:
    """Return an election's progress, or None if there is no such election."""
    source = record_source(state, e)
    election = state.sealed(e)
    if source is None or election is None:
        return None
    life = history_of(state, election.box).copy()
    restored = _restore_status(state, election.box)
    closed = state.is_closed(election)
    return ElectionProgress(source, life, election.end_us, closed, restored, election.reached_us)


def _restore_status(
    state: Elections, box: SealedBox
) -> record_pb2.GetSealedElectionResponse.Restored | None:
    if box.restored is None:
        return None
    registrar = state.signed.signers.get(box.restored.registrar)
    is_behind = box.is_ahead_of_record(state.audit_log.freeze())
    return record_pb2.GetSealedElectionResponse.Restored(
        held=awaits_statement(box),
        can_count=box.restored.can_sign and not is_behind,
        registrar_key=b"" if registrar is None else registrar.key,
        record_is_behind=is_behind,
    )


def hash_by_name(state: Elections, name: str) -> bytes:
    """Return the hash of the named sealed election, or b""."""
    election = state.elections.get(name)
    return election.box.e if holds(election, SealedBox) else b""


log = logging.getLogger(__name__)

FOLDER = "records"
"""A subfolder of the data folder."""
MIN_POLL_S = 0.15  # each poll scans every sealed election
RETRY_S = 2.0
GC_INTERVAL_S = 60.0
PROPOSE_S = 5.0

Version = tuple[object, ...]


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
        self._referenced: dict[bytes, set[bytes]] = {}
        self._removed = set[bytes]()  # deleted elections whose blobs are gone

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
        digests = await self._replica.read(_all_files) + await self.attachments.for_backup()
        # A restored cluster has a new CA. An election's may not be stored yet, if it is new.
        for key in await self._replica.read(_all_authorities):
            await self._authorities.get(key)
        for e in await self._replica.read(_versions):
            with suppress(StoreError):  # there is no board yet
                digests.append((await self.documents.board_of(e)).file.sha256)
        chunks = self.store.backup_chunks(dict.fromkeys(digests))
        while (chunk := await asyncio.to_thread(next, chunks, None)) is not None:
            yield chunk

    async def progress(
        self, e: bytes, name: str, timeout_s: float, reader: Reader = ANYBODY
    ) -> ElectionProgress | None:
        """Return an election's progress by hash or else by name, or None. Raises NotCommitted."""

        def query(state: Elections) -> ElectionProgress | None:
            election = reader.sealed(state, e or hash_by_name(state, name))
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
        name = f"since-{step.hex()}"
        since_us = int.from_bytes(await asyncio.to_thread(self.store.read_note, name))
        now_us = self._clock_us()
        if since_us <= now_us:
            return since_us
        # The clock was ahead then. Trustees would have to wait until that time has really come.
        await asyncio.to_thread(self.store.write_note, name, u64(now_us))
        return now_us

    async def _sync(self) -> None:
        collected_s = monotonic()
        logged = ""
        while True:
            since = self._replica.changes
            with suppress(OSError):
                await self.attachments.refresh()
            with suppress(OSError):
                await self._remove_deleted()
            versions = await self._replica.read(_versions)
            for e, version in versions.items():
                if self._synced.get(e) != version:
                    try:
                        if await self._fetch_missing(e):
                            self._synced[e] = version
                    except (ClusterError, OSError) as error:
                        if str(error) != logged:
                            log.info("the record of a sealed election has to wait: %s", error)
                        logged = str(error)
            if (
                len(self._referenced) == len(versions)
                and monotonic() >= collected_s + GC_INTERVAL_S
            ):
                collected_s = monotonic()
                with suppress(OSError):
                    kept = await self.attachments.awaited() | self.referenced
                    await asyncio.to_thread(self.store.collect_garbage, kept, collected_s)
            await asyncio.sleep(MIN_POLL_S)
            await wait_for_change(
                self._replica, since, GC_INTERVAL_S if self._synced == versions else RETRY_S
            )

    async def _remove_deleted(self) -> None:
        """Remove the blobs of the elections that were deleted since the last call (rule 4)."""
        deleted = await self._replica.read(partial(_newly_deleted, self._removed))
        if not deleted:
            return
        blobs = set[bytes]()
        for e, sealed in deleted.items():
            self._referenced[e] = set(files_of(sealed, is_deleted=True))
            board = await self.documents.stored_board(e)
            # Any election may need the empty blob.
            blobs.update(file for file, size in (*sealed.files(), *filter(None, [board])) if size)
        kept = self.attachments.named.union(await self._replica.read(_all_files))
        await self.blob_sync.delete(blobs - kept)
        await self.records.remove(deleted)
        self._removed.update(deleted)

    async def _fetch_missing(self, e: bytes) -> bool:
        """Fetch an election's missing blobs, and return whether it is complete."""
        election = await self._replica.read(lambda state: _copy(state, e))
        if election is None:
            return False
        sealed, is_annulled, is_deleted = election
        files = set(files_of(sealed, is_deleted=is_deleted))
        has_authority = await self._authorities.get(sealed.terms.ca)
        if sealed.ballots is not None and not is_deleted:
            files.add((await self.documents.board_of(e)).file.sha256)
        self._referenced[e] = files
        missing = await asyncio.to_thread(self.store.missing, files)
        self.blob_sync.want(missing)
        if missing:
            return False
        await asyncio.to_thread(self._note_steps, sealed)
        return (is_annulled or not await self._skip_empty_layer(sealed)) and has_authority

    def _note_steps(self, sealed: SealedBox) -> None:
        for step in sealed.step_hashes():
            if not self.store.read_note(f"since-{step.hex()}"):
                self.store.write_note(f"since-{step.hex()}", u64(self._clock_us()))

    async def _skip_empty_layer(self, sealed: SealedBox) -> bool:
        """Skip the next layer if it has nothing to open, and return whether that is the case."""
        opening = sealed.ballots is not None and sealed.counted_actions is None
        if not opening or (sealed.steps and sealed.steps[-1].files):
            return False
        if await self.documents.weights(sealed.e):
            return False
        if self._replica.status.leader == self._name:  # one proposal is enough
            before = sealed.step_hashes()
            put = pb.PutStep(election=sealed.e, layer=len(before), step=next_step(before[-1], ()))
            await self._replica.propose(pb.Command(put_step=put), PROPOSE_S)
        return True


def _versions(state: Elections) -> dict[bytes, Version]:
    """Return for each sealed election a value that changes with every step."""
    return {
        each.box.e: (
            each.box.closed,
            len(each.box.steps),
            frozenset(each.box.attested),
            bool(each.annulled_because),
            each.deletion is not None,
        )
        for each in state.all_sealed()
    }


def _all_files(state: Elections) -> list[bytes]:
    needed = (files_of(of.box, is_deleted=of.deletion is not None) for of in state.all_sealed())
    return [file for files in needed for file in files]


def _all_authorities(state: Elections) -> set[bytes]:
    return {election.box.terms.ca for election in state.all_sealed()}


def _newly_deleted(known: Container[bytes], state: Elections) -> dict[bytes, SealedBox]:
    boxes = (election.box for election in state.all_sealed() if election.deletion is not None)
    return {box.e: box.copy() for box in boxes if box.e not in known}


def _copy(state: Elections, e: bytes) -> tuple[SealedBox, bool, bool] | None:
    """Return an election's box, whether it is annulled, and whether it is deleted."""
    election = state.sealed(e)
    if election is None:
        return None
    return election.box.copy(), bool(election.annulled_because), election.deletion is not None
