"""`quorate.v1.RecordService`: downloads of records and trustees' uploads, without a login.

A sealed election's "record" is the file with everything that is needed to audit it. Its ballots
have one layer of encryption for each trustee. After the close each trustee in turn removes their
layer, and uploads the result: an "opening". Each stored opening is a "step", known by its hash.

Rule 1: a record is downloaded whole, so no request reveals whose ballot is of interest.
Rule 2: downloads are limited, and a client that stops reading is cut off. It can resume at any
node.
Rule 3: an upload is limited by the size of its input, and verified before it is kept.
Rule 4: a valid upload needs no read token. If an upload for a hidden election is refused and has no
read token, the refusal is the same as for an unknown election.
Rule 5: where the opened votes could identify voters, only an officer gets them. Others get the
members' copy, and only if they ask for it: an older program would take it for a forgery.
"""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import closing

import grpc

from quorate_node.admission.concurrency import StreamLimiter
from quorate_node.auth.audience import not_found
from quorate_node.auth.officers import OPERATOR, REGISTRAR
from quorate_node.errors import Refusal
from quorate_node.sealed.record.archive import StoredRecord, announcement_of
from quorate_node.sealed.record.blobs import Blob, StoreError
from quorate_node.sealed.record.record_store import RecordStore
from quorate_node.sealed.record.uploads import UNKNOWN, receive_files
from quorate_node.services.common import (
    Context,
    OfficerAuthorizer,
    call_timeout,
    drain,
    unary_rpc,
    write_within,
)
from quorate_proto.v1 import record_pb2 as pb
from quorate_proto.v1 import record_pb2_grpc
from quorate_replication.storage.disk import ReadFile

CHUNK_BYTES = 64 * 1024
WRITE_TIMEOUT_S = 20.0  # for the client to read one chunk
MAX_DOWNLOADS = 50
MAX_DOWNLOADS_PER_CONNECTION = 2
MAX_UPLOADS = 4
MAX_UPLOADS_PER_CONNECTION = 1
_NEEDS_OFFICER = (
    "the single votes of this election could identify voters by their shares, so only an officer's "
    "certificate gets them; ask an officer or the operator for the full record"
)
_NEEDS_UPGRADE = (
    "members get this election's record with hashes in place of the votes; upgrade to Quorate 0.8 "
    "or newer to read it"
)


class RecordService(record_pb2_grpc.RecordServiceServicer):
    """Serves records, and accepts trustees' openings and auditors' notes."""

    def __init__(
        self, now_us: Callable[[], int], record_store: RecordStore, officers: OfficerAuthorizer
    ) -> None:
        self._officers = officers
        self._now_us = now_us
        self._record_store = record_store
        self._downloads = StreamLimiter(MAX_DOWNLOADS, MAX_DOWNLOADS_PER_CONNECTION)
        self._uploads = StreamLimiter(MAX_UPLOADS, MAX_UPLOADS_PER_CONNECTION)

    @unary_rpc
    async def GetSealedElection(
        self, request: pb.GetSealedElectionRequest, context: Context
    ) -> pb.GetSealedElectionResponse:
        """Return an election's progress, and the documents that a voter's client verifies."""
        reader = self._officers.reader(context, request.read_token)
        progress = await self._record_store.progress(
            request.election, request.name, call_timeout(context), reader
        )
        if progress is None:
            raise not_found(UNKNOWN)

        source = progress.source
        sealed = source.sealed
        since_us = await self._record_store.since_us(progress.last_step)
        losses = await self._record_store.losses(progress)
        announcement = announcement_of(sealed)
        certificates = await asyncio.to_thread(self._record_store.records.certificates, source)
        return pb.GetSealedElectionResponse(
            definition=sealed.definition,
            announcement=announcement,
            certificates=certificates,
            stage=progress.stage(self._now_us()),
            ends_us=progress.ends_us,
            waits_for=progress.waits_for,
            layer=progress.layer,
            may_open_us=progress.may_open_us(since_us),
            overdue_us=progress.overdue_us(),
            voted=0 if sealed.ballots is None else sealed.ballots.count,
            outcome=await self._record_store.outcome(progress),
            annulled_because=source.annulled_because,
            complaints_until_us=progress.complaints_until_us,
            deleted_us=0 if source.deletion is None else source.deletion.at_us,
            restored=progress.restored,
            unopened=losses.unopened,
            copies=losses.copies,
            withheld_ballots=losses.withheld_ballots,
            withheld_weight=losses.withheld_weight,
            # The ballots that a node has signed for, and that the board lacks.
            contested=len(progress.history.differs) if sealed.outcome else 0,
            withdrawn={
                question_id: pb.GetSealedElectionResponse.Withdrawn(choices=choices)
                for question_id, choices in progress.history.withdrawn.items()
            },
        )

    @unary_rpc
    async def FetchRecord(  # type: ignore[override]  # writes its responses itself
        self, request: pb.FetchRecordRequest, context: Context
    ) -> None:
        """Stream the current record, or resume a download of it."""
        async with self._downloads.slot(context):
            record = await self._permitted_record(request, context)
            # If the record has changed since the client's first part, the download starts over.
            can_resume = request.sha256 == record.sha256 and 0 <= request.offset <= record.size
            offset = request.offset if can_resume else 0

            file = await asyncio.to_thread(self._record_store.store.open, record.sha256)
            if file is None:
                raise StoreError("the record was removed from this node's disk: ask again")
            with closing(file):
                await _stream_record(context, record, file, offset)

    async def _permitted_record(
        self, request: pb.FetchRecordRequest, context: Context
    ) -> StoredRecord:
        """Return the copy that a request names (rule 5). Raises Refusal."""
        reader = self._officers.reader(context, request.read_token)
        if request.copy == request.COPY_FULL:
            full = self._officers.has_role(context, REGISTRAR, OPERATOR)
        else:
            # In lab mode everybody has every role, but nobody gets the votes without asking.
            full = request.copy == request.COPY_UNSPECIFIED and reader.sees_all
        record = await self._record_store.records.record(
            request.election, call_timeout(context), reader, full=full
        )
        if record is None:
            raise not_found(UNKNOWN)
        if record.has_hashes and request.copy == request.COPY_FULL:
            raise Refusal(grpc.StatusCode.PERMISSION_DENIED, _NEEDS_OFFICER)
        if record.has_hashes and request.copy != request.COPY_MEMBERS:
            raise Refusal(
                grpc.StatusCode.PERMISSION_DENIED, _NEEDS_UPGRADE, reason="COPY_NOT_NAMED"
            )
        return record

    @unary_rpc
    async def PutOpening(
        self, request_iterator: AsyncIterator[pb.PutOpeningRequest], context: Context
    ) -> pb.PutOpeningResponse:
        """Accept a layer of the sealed ballots that a trustee has decrypted."""
        async with self._uploads.slot(context):
            first_message = await anext(request_iterator, pb.PutOpeningRequest())
            begin = first_message.begin
            try:
                step = await self._receive_layer(begin, request_iterator)
            except Refusal:
                reader = self._officers.reader(context, begin.read_token)
                if await self._record_store.openings.is_known(begin.election, reader):
                    raise
                raise not_found(UNKNOWN) from None  # rule 4
            return pb.PutOpeningResponse(step=step)

    async def _receive_layer(
        self, begin: pb.PutOpeningRequest.Begin, upload: AsyncIterator[pb.PutOpeningRequest]
    ) -> bytes:
        """Store and verify a layer, and return its step. Raises Refusal and StoreError."""
        openings = self._record_store.openings
        store = self._record_store.store
        try:
            source = await openings.check_layer(begin.election, begin.layer)
        except Refusal:
            await drain(upload)
            raise

        files = list[Blob]()  # `receive_files` fills it, so that a refused upload can be removed
        try:
            opened = await receive_files(upload, store, source.sealed, begin.layer, files)
            return await openings.accept(begin.election, begin.layer, opened)
        except Refusal:
            digests = [file.sha256 for file in files]
            await asyncio.to_thread(store.drop, digests, self._record_store.referenced)
            raise
        except OSError as error:
            raise StoreError(f"this node can't store it ({error.strerror}): ask another") from None

    @unary_rpc
    async def PutNote(self, request: pb.PutNoteRequest, context: Context) -> pb.PutNoteResponse:
        """Log that an auditor has seen a step, or that a trustee is still available."""
        reader = self._officers.reader(context, request.read_token)
        await self._record_store.openings.put_note(
            request.what, request.object, call_timeout(context), reader
        )
        return pb.PutNoteResponse()


async def _stream_record(
    context: Context, record: StoredRecord, file: ReadFile, offset: int
) -> None:
    """Stream a record's file from an offset to its end. Raises Refusal."""
    timeout_message = f"the client read nothing for {WRITE_TIMEOUT_S:.0f} s: resume the download"
    # Only the first part has the size and the hash.
    part = pb.FetchRecordResponse(offset=offset, size=record.size, sha256=record.sha256)
    while True:
        part.data = await asyncio.to_thread(file.read, offset, CHUNK_BYTES)
        await write_within(context, part, WRITE_TIMEOUT_S, timeout_message)
        offset += len(part.data)
        if offset >= record.size:
            return
        part = pb.FetchRecordResponse(offset=offset)
