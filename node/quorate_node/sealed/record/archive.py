"""Builds an election's record archive from the state and the blob store.

Rule 1: it depends on the state alone, so after a read barrier every node builds the same bytes.
Rule 2: it is built once for each step of the election and stored on disk. So a download can resume
at any offset and needs no memory.
Rule 3: it ends before the first row of an officer whose CA the definition does not name, as after a
restore. No auditor could check that row.
"""

import asyncio
import re
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache, partial
from itertools import takewhile
from typing import NamedTuple

import grpc

from quorate_node.auth.audience import ANYBODY, Reader
from quorate_node.errors import election_deleted
from quorate_node.sealed.record.blob_sync import CaArchive
from quorate_node.sealed.record.blobs import Blob, BlobStore, StoreError
from quorate_node.sealed.record.documents import DocumentBuilder
from quorate_proto.internal.command_pb2 import Attest
from quorate_proto.signing.encoding import from_base64, from_json, to_base64, to_json
from quorate_proto.signing.roll import signer_of
from quorate_record.audit import officers
from quorate_record.formats import archive, audit_log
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
_BATCH_BY = re.compile(rb'"by":"([\w-]+)","seq":\d+,"signature":"[\w-]+"\}$')
_ACT_BY = re.compile(rb'\{"at":\d+,"by":"([\w-]+)"')
_ARCHIVE_START = archive.CONTENTS.encode().ljust(100, b"\0")  # the name in a tar header
_TAIL = 300  # the end of a row, long enough to include its signature
_issued_by = lru_cache(4096)(officers.issued_by)


class RecordSource(NamedTuple):
    """A frozen copy of an election and of the logs that its record includes."""

    sealed: SealedBox
    annulled_because: str
    roll: FrozenRollLog
    """The log of its electorate, if it has one."""
    acts: FrozenAuditLog
    signers: tuple[Signer, ...]
    deletion: Deletion | None = None
    may_be_signed: bool = True


def record_source(state: Elections, e: bytes) -> RecordSource | None:
    """Return the source of a record, or None if there is no such election."""
    election = state.sealed(e)
    if election is None:
        return None
    box = election.box.copy()
    log = state.audit_log.freeze()
    logs = (
        state.roll_of(election.electorate_id).log.freeze(),
        box.record_log(log),
        state.signed.signers.freeze(),
    )
    return RecordSource(
        box, election.annulled_because, *logs, election.deletion, box.may_be_signed(log)
    )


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
        self._made: dict[bytes, tuple[object, Blob]] = {}  # by election hash, with its version
        # By election hash: the number of audit rows scanned, and those that name it.
        self._own_rows: dict[bytes, tuple[int, list[int]]] = {}
        self._certificates: dict[bytes, tuple[object, bytes]] = {}
        self._lock = asyncio.Lock()

    @property
    def files(self) -> set[bytes]:
        """The hashes of the cached records."""
        return {file.sha256 for _, file in self._made.values()}

    async def record(self, e: bytes, timeout_s: float, reader: Reader = ANYBODY) -> Blob | None:
        """Return the current record, or None if it is unknown or hidden. Raises Refusal."""
        source = await self._replica.read_latest(
            lambda state: record_source(state, e) if reader.sealed(state, e) else None, timeout_s
        )
        if source is None:
            return None
        if source.deletion is not None:
            raise election_deleted(grpc.StatusCode.NOT_FOUND)
        async with self._lock:
            end = await asyncio.to_thread(self._end_of, source)
            version = (end, len(source.sealed.steps), frozenset(source.sealed.attested))
            known = self._made.pop(e, None)
            if known is None or known[0] != version:
                members = await self.members(source)
                known = version, await asyncio.to_thread(self._store.put, write_files(e, members))
            self._made[e] = known  # now the most recently used
            while len(self._made) > MAX_CACHED_RECORDS:
                del self._made[next(iter(self._made))]
            return known[1]

    async def remove(self, deleted: Iterable[bytes]) -> None:
        """Remove the archives of deleted elections from the disk, those of earlier stages too."""
        async with self._lock:
            for e in deleted:
                self._made.pop(e, None)
            await asyncio.to_thread(self._remove_unused)

    def _remove_unused(self) -> None:
        """Remove every archive that is not cached. Nothing says whose it is after a restart."""
        stored = (blob.sha256 for blob in self._store.blobs())
        archives = [each for each in stored if self._store.begins_with(each, _ARCHIVE_START)]
        self._store.drop(archives, self.files)

    async def members(self, source: RecordSource) -> list[ArchiveFile]:
        """Return the record's files, unordered and without the manifest."""
        board = None
        if source.sealed.ballots is not None:  # first, since it fails if they are deleted by now
            board = (await self._documents.board_of(source.sealed.e)).file
        await self._documents.get(file for file, _ in source.sealed.files())
        return await asyncio.to_thread(lambda: list(self._members(source, board)))

    def certificates(self, source: RecordSource) -> bytes:
        """Return the record's file of certificates."""
        terms = source.sealed.terms
        end = self._end_of(source)
        version = end, source.sealed.ballots is None
        known = self._certificates.get(terms.e)
        if known is not None and known[0] == version:
            return known[1]
        signed = _officers_in(_roll(source), source.acts.rows(0, end))
        used = {from_base64(by.decode()) for by in signed}
        ders = (each.certificate for each in source.signers if signer_of(each.certificate) in used)
        written = officers.write(self._authorities.certificate(terms.ca), ders)
        self._certificates[terms.e] = version, written
        return written

    def _members(self, source: RecordSource, board: Blob | None) -> Iterator[ArchiveFile]:
        sealed = source.sealed
        end = self._end_of(source)
        yield _text(archive.DEFINITION, sealed.definition)
        yield _text(archive.CERTIFICATES, self.certificates(source))
        if Attest.KIND_ANNOUNCED in sealed.attested:
            yield _text(archive.ANNOUNCEMENT, announcement_of(sealed))
        name = archive.roll_name(has_electorate=bool(sealed.terms.codes))
        yield ArchiveFile.of(name, lambda: (row + b"\n" for row in _roll(source)))
        if sealed.meeting_terms:
            yield _text(archive.TERMS, sealed.meeting_terms)
        yield ArchiveFile.of(
            archive.ACTIONS, lambda: (row + b"\n" for row in source.acts.rows(0, end))
        )
        if board is not None:
            yield self._stored(archive.BOARD_ROWS, board.sha256, board.size)
            yield _text(archive.BOARD, board_of(sealed))
        for layer, step in enumerate(sealed.steps, 1):
            for of in step.files:
                yield self._stored(archive.list_name(layer, of.weight), of.list, of.list_size)
                name = archive.account_name(layer, of.weight)
                yield self._stored(name, of.account, of.account_size)
        yield from self._final_members(source)

    def _final_members(self, source: RecordSource) -> Iterator[ArchiveFile]:
        """Yield the outcome once it is published, and the final attestation."""
        sealed = source.sealed
        ours = (audit_log.read(row) for row in self._rows_about(source))
        published = next((each for each in ours if each.what == "outcome"), None)
        if published is not None and sealed.outcome:
            file = self._store.find(sealed.outcome)
            if file is None:
                raise StoreError("this node does not have the outcome yet: ask another one")
            yield self._stored(archive.OUTCOME, *file)
            signed = Attestation(published, _signed(sealed, Attest.KIND_OUTCOME))
            yield _text(archive.OUTCOME_SIGNED, signed.written)
        if Attest.KIND_FINAL in sealed.attested and sealed.last_actions is not None:
            end = sealed.last_actions.count
            last = audit_log.read(next(source.acts.rows(end - 1, end)))
            signed = Attestation(last, _signed(sealed, Attest.KIND_FINAL))
            yield _text(archive.FINAL, signed.written)

    def _stored(self, name: str, sha256: bytes, size: int) -> ArchiveFile:
        return ArchiveFile(name, size, sha256, partial(self._store.chunks, sha256))

    # ------------------------------------------------------------------ the audit log

    def _end_of(self, source: RecordSource) -> int:
        """Return how many rows of the audit log the record has."""
        if Attest.KIND_FINAL in source.sealed.attested and source.sealed.last_actions is not None:
            return source.sealed.last_actions.count
        positions = self._positions(source)
        return positions[-1] + 1 if positions else 0

    def _rows_about(self, source: RecordSource) -> Iterator[bytes]:
        return (
            next(source.acts.rows(position, position + 1)) for position in self._positions(source)
        )

    def _positions(self, source: RecordSource) -> list[int]:
        """Return the positions of the audit rows that name the election, scanning only new rows."""
        e = source.sealed.e
        named = b'"election":"%b"' % to_base64(e).encode()
        seen, positions = self._own_rows.get(e, (0, []))
        if seen < source.acts.count:
            rows = list(takewhile(self._is_checkable(source), source.acts.rows(seen)))
            positions = [*positions, *(at for at, row in enumerate(rows, seen) if named in row)]
            self._own_rows[e] = seen + len(rows), positions
        return [position for position in positions if position < source.acts.count]

    def _is_checkable(self, source: RecordSource) -> Callable[[bytes], bool]:
        """Return the test of rule 3."""
        terms = source.sealed.terms
        ca = self._authorities.certificate(terms.ca)
        foreign = {
            to_base64(signer_of(each.certificate)).encode()
            for each in source.signers
            if not _issued_by(ca, terms.other_cas, each.certificate)
        }
        return lambda row: not foreign or foreign.isdisjoint(_officers_in((), [row]))


def announcement_of(sealed: SealedBox) -> bytes:
    """Return the record's announcement file: everything signed before voting began."""
    nodes = signatures_json(_signed(sealed, Attest.KIND_ANNOUNCED), "node")
    documents = {"accepts": sealed.accepts, "act": sealed.act, "checked": sealed.checked}
    return to_json(
        {name: from_json(written) for name, written in documents.items()} | {"nodes": nodes}
    )


def board_of(sealed: SealedBox) -> bytes:
    """Return the record's board file, with the nodes' signatures."""
    if sealed.actions is None or sealed.ballots is None or sealed.roll is None:
        raise StoreError("there is no board yet")
    signed = _signed(sealed, Attest.KIND_BOARD)
    return Board(sealed.actions, sealed.ballots, sealed.roll, signed).written


def _signed(sealed: SealedBox, kind: int) -> tuple[Signed, ...]:
    attested = sealed.attested.get(kind)
    return () if attested is None else tuple(Signed(*each) for each in attested.signatures)


def _roll(source: RecordSource) -> Iterable[bytes]:
    """Return the roll's rows up to the definition's head, or the board's once there is one."""
    whole = source.sealed.roll if source.sealed.ballots is not None else source.sealed.terms.roll
    return () if whole is None else source.roll.live[: whole.count]


def _officers_in(roll: Iterable[bytes], acts: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the certificate ids of the officers who signed rows."""
    for row in roll:
        if batch := _BATCH_BY.search(row, max(0, len(row) - _TAIL)):
            yield batch[1]
    for row in acts:
        if b',"signature":"","what":' not in row[-_TAIL:] and (act := _ACT_BY.match(row)):
            yield act[1]


def _text(name: str, content: bytes) -> ArchiveFile:
    return ArchiveFile.of(name, lambda: (content,))
