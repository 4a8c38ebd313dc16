"""Builds an election's record archive from the state and the blob store.

Rule 1: it depends on the state alone, so after a read barrier every node builds the same bytes.
Rule 2: it is built once for each step of the election and stored on disk. So a download can resume
at any offset and needs no memory.
Rule 3: it ends before the first row of an officer whose CA the definition does not name, as after a
restore. No auditor could check that row.
Rule 4: from data format 10, it is the members' copy unless the full record is asked for. An older
node would serve the votes to anybody, so the two copies must not differ before.
"""

import asyncio
import re
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache, partial
from itertools import takewhile
from typing import NamedTuple

import grpc

from quorate_common.data_format import DataFormat
from quorate_node.auth.audience import ANYBODY, Reader
from quorate_node.errors import election_deleted
from quorate_node.sealed.record.authorities import CaArchive
from quorate_node.sealed.record.blobs import Blob, BlobStore, StoreError
from quorate_node.sealed.record.documents import DocumentBuilder
from quorate_proto.internal.command_pb2 import Attest
from quorate_proto.signing.encoding import from_base64, from_json, to_base64, to_json
from quorate_proto.signing.roll import signer_of
from quorate_record.audit import officers
from quorate_record.formats import archive, audit_log, members_copy
from quorate_record.formats.archive import ArchiveFile, write_files
from quorate_record.formats.ballots import Board
from quorate_record.formats.signed_messages import Signed, signatures_json
from quorate_record.formats.tally import Attestation
from quorate_replication import Elections, Replica
from quorate_replication.state.audit_log import FrozenAuditLog
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.election import Deletion
from quorate_replication.state.roll.signed import FrozenRollLog
from quorate_replication.state.roll.signers import Signer

MAX_CACHED_RECORDS = 100
"""The most recently requested records stay on disk."""
_ARCHIVE_START = archive.CONTENTS.encode().ljust(100, b"\0")  # the first name in a tar header

# The logs can be long, so rows are searched as bytes and not parsed. That is reliable, since rows
# are canonical JSON with sorted fields.
_ROLL_BATCH_SIGNER = re.compile(rb'"by":"([\w-]+)","seq":\d+,"signature":"[\w-]+"\}$')
_ACTION_SIGNER = re.compile(rb'\{"at":\d+,"by":"([\w-]+)"')
_UNSIGNED_ACTION = b',"signature":"","what":'
_TAIL_BYTES = 300  # the end of a row, long enough to include its signature

_issued_by = lru_cache(4096)(officers.issued_by)


class RecordSource(NamedTuple):
    """A frozen copy of an election and of the logs that its record includes."""

    sealed: SealedBox
    annulled_because: str
    roll: FrozenRollLog
    """The log of its electorate, if it has one."""
    actions: FrozenAuditLog
    signers: tuple[Signer, ...]
    deletion: Deletion | None = None
    may_be_signed: bool = True
    """False while a restore keeps the nodes from signing anything for this election."""
    data_format: int = 0


def record_source(state: Elections, election_hash: bytes) -> RecordSource | None:
    """Return the source of a record, or None if there is no such election."""
    election = state.sealed(election_hash)
    if election is None:
        return None
    box = election.box.copy()
    log = state.audit_log.freeze()
    return RecordSource(
        sealed=box,
        annulled_because=election.annulled_because,
        roll=state.roll_of(election.electorate_id).log.freeze(),
        actions=box.record_log(log),
        signers=state.signed.signers.freeze(),
        deletion=election.deletion,
        may_be_signed=box.may_be_signed(log),
        data_format=0 if state.cluster_config is None else state.cluster_config.format,
    )


class StoredRecord(NamedTuple):
    """An archive on disk. It is current while the election has the same `version`."""

    sha256: bytes
    size: int
    has_hashes: bool
    """Whether it is a members' copy that differs from the full record."""
    version: object


class _CachedCertificates(NamedTuple):
    version: object
    content: bytes


class _LogScan(NamedTuple):
    """How many rows of the audit log were searched, and which of them name the election."""

    scanned: int = 0
    positions: tuple[int, ...] = ()


class RecordBuilder:
    """Builds and caches record archives.

    Methods raise NotCommitted, OSError, and StoreError if a blob is missing.
    """

    def __init__(
        self,
        replica: Replica,
        store: BlobStore,
        documents: DocumentBuilder,
        authorities: CaArchive,
    ) -> None:
        self._replica = replica
        self._store = store
        self._documents = documents
        self._authorities = authorities
        # By election hash and `has_hashes`, the least recently used first.
        self._records: dict[tuple[bytes, bool], StoredRecord] = {}
        # These three are by election hash.
        self._has_rare_weight: dict[bytes, bool] = {}
        self._scans: dict[bytes, _LogScan] = {}
        self._certificates: dict[bytes, _CachedCertificates] = {}
        self._lock = asyncio.Lock()

    @property
    def files(self) -> set[bytes]:
        """The hashes of the cached records."""
        return {record.sha256 for record in self._records.values()}

    async def record(
        self,
        election_hash: bytes,
        timeout_s: float,
        reader: Reader = ANYBODY,
        *,
        full: bool = False,
    ) -> StoredRecord | None:
        """Return the current record, or None if it is unknown or hidden. Raises Refusal.

        The caller must have checked that the reader may have the `full` one.
        """

        def visible_source(state: Elections) -> RecordSource | None:
            if not reader.sealed(state, election_hash):
                return None
            return record_source(state, election_hash)

        source = await self._replica.read_latest(visible_source, timeout_s)
        if source is None:
            return None
        if source.deletion is not None:
            raise election_deleted(grpc.StatusCode.NOT_FOUND)
        async with self._lock:
            row_count = await asyncio.to_thread(self._row_count, source)
            version = (row_count, len(source.sealed.steps), frozenset(source.sealed.attested))
            has_hashes = not full and await self._has_members_copy(source)
            cached = self._records.pop((election_hash, has_hashes), None)
            if cached is None or cached.version != version:
                files = await self.archive_files(source, has_hashes=has_hashes)
                blob = await asyncio.to_thread(self._store.put, write_files(election_hash, files))
                cached = StoredRecord(blob.sha256, blob.size, has_hashes, version)
            self._records[election_hash, has_hashes] = cached
            while len(self._records) > MAX_CACHED_RECORDS:
                least_recent = next(iter(self._records))
                del self._records[least_recent]
            return cached

    async def _has_members_copy(self, source: RecordSource) -> bool:
        """Return whether the members' copy differs from the full record (rule 4)."""
        sealed = source.sealed
        definition = sealed.terms
        if source.data_format < DataFormat.V10 or len(sealed.steps) < len(definition.trustees):
            return False
        if sealed.e not in self._has_rare_weight:
            # The first trustee took all ballots of each opened weight, so the board is not needed.
            read_account = self._documents.trustees.read
            ballot_counts = [
                (await read_account(files.account)).taken for files in sealed.steps[0].files
            ]
            self._has_rare_weight[sealed.e] = members_copy.is_needed(definition, ballot_counts)
        return self._has_rare_weight[sealed.e]

    async def remove(self, deleted: Iterable[bytes]) -> None:
        """Remove the archives of deleted elections from the disk, those of earlier stages too."""
        async with self._lock:
            for election_hash in deleted:
                for has_hashes in (False, True):
                    self._records.pop((election_hash, has_hashes), None)
            await asyncio.to_thread(self._remove_uncached)

    def _remove_uncached(self) -> None:
        """Remove every archive that is not cached.

        After a restart, the node no longer knows which election an archive belongs to.
        """
        archives = [
            blob.sha256
            for blob in self._store.blobs()
            if self._store.begins_with(blob.sha256, _ARCHIVE_START)
        ]
        self._store.drop(archives, self.files)

    async def archive_files(
        self, source: RecordSource, *, has_hashes: bool = False
    ) -> list[ArchiveFile]:
        """Return the record's files, unordered and without the manifest."""
        board = None
        if source.sealed.ballots is not None:
            # This comes first, since it fails if the ballots have been deleted meanwhile.
            board = (await self._documents.board_of(source.sealed.e)).file
        await self._documents.fetch_all(digest for digest, _ in source.sealed.files())
        files = self._all_files(source, board, has_hashes=has_hashes)
        return await asyncio.to_thread(list, files)

    def certificates(self, source: RecordSource) -> bytes:
        """Return the record's file with the certificates of the CA and of all who signed a row."""
        definition = source.sealed.terms
        row_count = self._row_count(source)
        version = (row_count, source.sealed.ballots is None)
        cached = self._certificates.get(definition.e)
        if cached is not None and cached.version == version:
            return cached.content
        signer_ids = _signer_ids(_roll_rows(source), source.actions.rows(0, row_count))
        have_signed = {from_base64(signer_id.decode()) for signer_id in signer_ids}
        certificates = [
            signer.certificate
            for signer in source.signers
            if signer_of(signer.certificate) in have_signed
        ]
        content = officers.write(self._authorities.certificate(definition.ca), certificates)
        self._certificates[definition.e] = _CachedCertificates(version, content)
        return content

    def _all_files(
        self, source: RecordSource, board: Blob | None, *, has_hashes: bool
    ) -> Iterator[ArchiveFile]:
        sealed = source.sealed
        row_count = self._row_count(source)
        yield _small_file(archive.DEFINITION, sealed.definition)
        yield _small_file(archive.CERTIFICATES, self.certificates(source))
        if Attest.KIND_ANNOUNCED in sealed.attested:
            yield _small_file(archive.ANNOUNCEMENT, announcement_of(sealed))
        roll_name = archive.roll_name(has_electorate=bool(sealed.terms.codes))
        yield _file_of_rows(roll_name, partial(_roll_rows, source))
        if sealed.meeting_terms:
            yield _small_file(archive.TERMS, sealed.meeting_terms)
        yield _file_of_rows(archive.ACTIONS, partial(source.actions.rows, 0, row_count))
        if board is not None:
            yield self._stored_file(archive.BOARD_ROWS, board.sha256, board.size)
            yield _small_file(archive.BOARD, signed_board(sealed))
        for layer, step in enumerate(sealed.steps, 1):
            for files in step.files:
                if has_hashes and layer == len(sealed.terms.trustees):
                    hashes = members_copy.hashes_of(sealed.terms, self._store.read(files.list))
                    yield _small_file(archive.hashes_name(layer, files.weight), hashes)
                else:
                    list_name = archive.list_name(layer, files.weight)
                    yield self._stored_file(list_name, files.list, files.list_size)
                account_name = archive.account_name(layer, files.weight)
                yield self._stored_file(account_name, files.account, files.account_size)
        yield from self._final_files(source)

    def _final_files(self, source: RecordSource) -> Iterator[ArchiveFile]:
        """Yield the outcome once it is published, and the final attestation."""
        sealed = source.sealed
        publication = self._publication_row(source)
        if publication is not None and sealed.outcome:
            outcome = self._store.find(sealed.outcome)
            if outcome is None:
                raise StoreError("this node does not have the outcome yet: ask another one")
            yield self._stored_file(archive.OUTCOME, outcome.sha256, outcome.size)
            attestation = Attestation(publication, _signatures(sealed, Attest.KIND_OUTCOME))
            yield _small_file(archive.OUTCOME_SIGNED, attestation.written)
        if Attest.KIND_FINAL in sealed.attested and sealed.last_actions is not None:
            last_row = _read_row(source, sealed.last_actions.count - 1)
            attestation = Attestation(last_row, _signatures(sealed, Attest.KIND_FINAL))
            yield _small_file(archive.FINAL, attestation.written)

    def _stored_file(self, name: str, sha256: bytes, size: int) -> ArchiveFile:
        return ArchiveFile(name, size, sha256, partial(self._store.chunks, sha256))

    # ------------------------------------------------------------------ the audit log

    def _row_count(self, source: RecordSource) -> int:
        """Return how many rows of the audit log the record has: up to the election's last one."""
        if Attest.KIND_FINAL in source.sealed.attested and source.sealed.last_actions is not None:
            return source.sealed.last_actions.count
        positions = self._positions(source)
        return positions[-1] + 1 if positions else 0

    def _publication_row(self, source: RecordSource) -> audit_log.Action | None:
        """Return the row that published the election's outcome, if there is one."""
        for position in self._positions(source):
            row = _read_row(source, position)
            if row.what == "outcome":
                return row
        return None

    def _positions(self, source: RecordSource) -> list[int]:
        """Return the positions of the audit rows that name the election, scanning only new rows."""
        election_hash = source.sealed.e
        scan = self._scans.get(election_hash, _LogScan())
        if scan.scanned < source.actions.count:
            mention = b'"election":"%b"' % to_base64(election_hash).encode()
            rows = list(takewhile(self._checkable_test(source), source.actions.rows(scan.scanned)))
            new = [position for position, row in enumerate(rows, scan.scanned) if mention in row]
            scan = _LogScan(scan.scanned + len(rows), (*scan.positions, *new))
            self._scans[election_hash] = scan
        # Another request may have scanned a longer log than this source has.
        return [position for position in scan.positions if position < source.actions.count]

    def _checkable_test(self, source: RecordSource) -> Callable[[bytes], bool]:
        """Return a function that says whether an auditor can check a row (rule 3)."""
        definition = source.sealed.terms
        ca = self._authorities.certificate(definition.ca)
        foreign_signers = {
            to_base64(signer_of(signer.certificate)).encode()
            for signer in source.signers
            if not _issued_by(ca, definition.other_cas, signer.certificate)
        }

        def is_checkable(row: bytes) -> bool:
            return not foreign_signers or foreign_signers.isdisjoint(_signer_ids((), [row]))

        return is_checkable


def announcement_of(sealed: SealedBox) -> bytes:
    """Return the record's announcement file: everything signed before voting began."""
    announcement = {
        "accepts": from_json(sealed.accepts),
        "act": from_json(sealed.act),
        "checked": from_json(sealed.checked),
        "nodes": signatures_json(_signatures(sealed, Attest.KIND_ANNOUNCED), "node"),
    }
    return to_json(announcement)


def signed_board(sealed: SealedBox) -> bytes:
    """Return the record's board file, with the nodes' signatures."""
    if sealed.actions is None or sealed.ballots is None or sealed.roll is None:
        raise StoreError("there is no board yet")
    signatures = _signatures(sealed, Attest.KIND_BOARD)
    return Board(sealed.actions, sealed.ballots, sealed.roll, signatures).written


def _signatures(sealed: SealedBox, kind: int) -> tuple[Signed, ...]:
    """Return the nodes' signatures under one kind of attestation."""
    attested = sealed.attested.get(kind)
    if attested is None:
        return ()
    return tuple(Signed(node, signature) for node, signature in attested.signatures)


def _read_row(source: RecordSource, position: int) -> audit_log.Action:
    return audit_log.read(next(source.actions.rows(position, position + 1)))


def _roll_rows(source: RecordSource) -> Iterable[bytes]:
    """Return the roll's rows up to the definition's head, or the board's once there is one."""
    has_board = source.sealed.ballots is not None
    head = source.sealed.roll if has_board else source.sealed.terms.roll
    if head is None:
        return ()
    return source.roll.live[: head.count]


def _signer_ids(roll_rows: Iterable[bytes], action_rows: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the certificate ids of the officers who signed these rows, in base64."""
    for row in roll_rows:
        match = _ROLL_BATCH_SIGNER.search(row, max(0, len(row) - _TAIL_BYTES))
        if match:
            yield match[1]
    for row in action_rows:
        if _UNSIGNED_ACTION in row[-_TAIL_BYTES:]:
            continue
        match = _ACTION_SIGNER.match(row)
        if match:
            yield match[1]


def _small_file(name: str, content: bytes) -> ArchiveFile:
    return ArchiveFile.of(name, lambda: (content,))


def _file_of_rows(name: str, rows: Callable[[], Iterable[bytes]]) -> ArchiveFile:
    """Return a file with one row on each line. It calls `rows` each time it is read."""
    return ArchiveFile.of(name, lambda: (row + b"\n" for row in rows()))
