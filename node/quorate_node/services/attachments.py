"""`quorate.v1.AttachmentService`: candidates' photos and long statements, and documents."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import closing

from quorate_common.attachments import CHUNK_BYTES
from quorate_node.admission.concurrency import StreamLimiter
from quorate_node.application.documents import list_message
from quorate_node.auth.audience import Reader, not_found
from quorate_node.auth.officers import REGISTRAR
from quorate_node.errors import Refusal, invalid_field
from quorate_node.sealed.record.attachments import AttachmentStore
from quorate_node.sealed.record.blob_sync import HASH_BYTES
from quorate_node.sealed.record.blobs import Blob
from quorate_node.services.common import (
    Context,
    OfficerAuthorizer,
    call_timeout,
    drain,
    unary_rpc,
    write_within,
)
from quorate_node.services.records import (
    MAX_DOWNLOADS,
    MAX_DOWNLOADS_PER_CONNECTION,
    WRITE_TIMEOUT_S,
)
from quorate_proto.v1 import attachment_pb2 as pb
from quorate_proto.v1 import attachment_pb2_grpc
from quorate_replication import NotCommitted

_NOT_READ = "the client stopped reading: resume the download"


class AttachmentService(attachment_pb2_grpc.AttachmentServiceServicer):
    """Accepts files from registrars, and serves them to their elections' readers."""

    def __init__(self, attachments: AttachmentStore, officers: OfficerAuthorizer) -> None:
        self._attachments = attachments
        self._officers = officers
        self._downloads = StreamLimiter(MAX_DOWNLOADS, MAX_DOWNLOADS_PER_CONNECTION)

    @unary_rpc
    async def PutAttachment(
        self, request: pb.PutAttachmentRequest, context: Context
    ) -> pb.PutAttachmentResponse:
        """Store a file on a majority of the nodes."""
        self._officers.check(context, REGISTRAR)
        digest = await self._attachments.put(request.content, call_timeout(context))
        return pb.PutAttachmentResponse(sha256=digest)

    @unary_rpc
    async def GetAttachment(
        self, request: pb.GetAttachmentRequest, context: Context
    ) -> pb.GetAttachmentResponse:
        """Return a file by its hash."""
        if len(request.sha256) != HASH_BYTES:
            raise invalid_field("sha256", f"must have {HASH_BYTES} bytes")
        reader = self._officers.reader(context, request.read_token)
        content = await self._attachments.get(
            request.sha256, call_timeout(context), reader, lab=self._officers.lab
        )
        if content is None:
            raise not_found("attachment with this hash")
        return pb.GetAttachmentResponse(content=content)

    @unary_rpc
    async def PutDocument(
        self, request_iterator: AsyncIterator[pb.PutDocumentRequest], context: Context
    ) -> pb.PutDocumentResponse:
        """Store a streamed PDF file on a majority of the nodes."""
        try:
            self._officers.check(context, REGISTRAR)
            first = await anext(request_iterator, pb.PutDocumentRequest())
            if len(first.sha256) != HASH_BYTES:
                raise invalid_field("sha256", f"must have {HASH_BYTES} bytes")
            chunks = (part.data async for part in request_iterator)
            announced = Blob(first.sha256, first.size)
            await self._attachments.put_document(announced, chunks, call_timeout(context))
        except (Refusal, NotCommitted):
            await drain(request_iterator)
            raise
        return pb.PutDocumentResponse()

    @unary_rpc
    async def ListDocuments(
        self, request: pb.ListDocumentsRequest, context: Context
    ) -> pb.ListDocumentsResponse:
        """Return the documents that are listed with a name."""
        reader = self._reader_of(request, context)
        documents = await self._attachments.list_documents(
            request.name, reader, call_timeout(context)
        )
        if documents is None:
            raise not_found("meeting or election of that name")
        return list_message(documents)

    @unary_rpc
    async def FetchDocument(  # type: ignore[override]  # writes its responses itself
        self, request: pb.FetchDocumentRequest, context: Context
    ) -> None:
        """Stream a document, or the rest of it."""
        reader = self._reader_of(request, context)
        async with self._downloads.slot(context):
            file = await self._attachments.open_document(
                request.name, request.sha256, reader, call_timeout(context)
            )
            if file is None:
                raise not_found("such document")
            with closing(file):
                if not 0 <= request.offset < file.size:
                    raise invalid_field("offset", f"must be 0 to {file.size - 1}")
                for offset in range(request.offset, file.size, CHUNK_BYTES):
                    data = await asyncio.to_thread(file.read, offset, CHUNK_BYTES)
                    part = pb.FetchDocumentResponse(data=data, size=file.size)
                    await write_within(context, part, WRITE_TIMEOUT_S, _NOT_READ)

    def _reader_of(
        self, request: pb.ListDocumentsRequest | pb.FetchDocumentRequest, context: Context
    ) -> Reader:
        lister = self._officers.lister(context, include_members_only=request.as_officer)
        return Reader(request.read_token, sees_all=lister.sees_all)
