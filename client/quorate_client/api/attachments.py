"""Uploading and fetching attachments: candidates' photos and long statements, and documents."""

import re
import time
from collections.abc import Awaitable, Callable, Iterator
from hashlib import sha256
from typing import TypeVar

from grpc import aio

from quorate_client import validation
from quorate_client.api.admin import AdminApi
from quorate_client.api.base import ANY_SUBJECT
from quorate_client.api.roll import RollApi
from quorate_client.errors import NotDone, NotFound, Unknown, Untrusted
from quorate_client.models import ActionResult
from quorate_client.transport.call import Failure, classify_error, trailing_metadata
from quorate_client.transport.channels import NotConnected
from quorate_client.transport.routes import Route
from quorate_client.transport.streams import InvalidResponse, download
from quorate_client.validation import new_request_id
from quorate_common.attachments import (
    CHUNK_BYTES,
    MAX_ATTACHMENT_BYTES,
    MAX_DOCUMENT_BYTES,
    MAX_FILE_NAME_BYTES,
    PDF_PREFIX,
    is_file_name,
)
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.attachment_pb2 import (
    Document,
    FetchDocumentRequest,
    FetchDocumentResponse,
    GetAttachmentRequest,
    ListDocumentsRequest,
    PutAttachmentRequest,
    PutDocumentRequest,
)
from quorate_proto.v1.attachment_pb2_grpc import AttachmentServiceStub

ATTEMPT_TIMEOUT_S = 10.0  # the node may have to exchange the file with the others
MIN_UPLOAD_TIMEOUT_S = 60.0  # a node checks the upload, and a majority stores it
_SLOW_UPLOAD_BYTES_PER_S = 50_000  # from a club's office

T = TypeVar("T")


class AttachmentApi(RollApi, AdminApi):
    """Stores and fetches the files that definitions and actions name by their SHA-256."""

    async def put_attachment(self, content: bytes) -> str:
        """Store a photo or a long statement on a majority of the nodes (registrar).

        Returns its hash in hexadecimal, for `ChoiceDetails`. Call it before `put_draft`. Repeating
        it is safe. `quorate_office.election_toml.attachments.prepare_photo` shrinks a photo to fit.
        """
        if not 0 < len(content) <= MAX_ATTACHMENT_BYTES:
            raise ValueError(f"content must have 1 to {MAX_ATTACHMENT_BYTES} bytes")
        await self._new_call(attempt_timeout_s=ATTEMPT_TIMEOUT_S).run(
            self._routes.officers("registrar"),
            lambda channel: AttachmentServiceStub(channel).PutAttachment,
            PutAttachmentRequest(content=content),
            mutates=False,  # a file changes nothing until a definition names it
        )
        return sha256(content).hexdigest()

    async def get_attachment(self, digest: str) -> bytes:
        """Return the file with this hash (hexadecimal), verified. Raises NotFound and Untrusted."""
        if not re.fullmatch("[0-9a-f]{64}", digest):
            raise ValueError("digest must be a SHA-256 in lower-case hexadecimal")
        call = self._new_call(attempt_timeout_s=ATTEMPT_TIMEOUT_S)
        route, _ = self._listing_route()
        request = GetAttachmentRequest(
            sha256=bytes.fromhex(digest), read_token=self._read_token(ANY_SUBJECT)
        )
        response = await call.run(
            route,
            lambda channel: AttachmentServiceStub(channel).GetAttachment,
            request,
            mutates=False,
        )
        if sha256(response.content).hexdigest() != digest:
            raise Untrusted("a node sent a file that does not match its hash; tell the operator")
        return response.content

    # ------------------------------------------------------------------ documents

    async def attach_document(
        self, name: str, file_name: str, content: bytes, *, action_id: bytes | None = None
    ) -> ActionResult:
        """Attach a PDF file to a meeting, an agenda item, an election or a set (registrar).

        `name` may be that of a draft, which the cluster need not know. Members save the file as
        `file_name`, which ends with ".pdf". Raises InvalidRequest if the cluster has no room, and
        Unsupported before data format 10.
        """
        self._check_open()
        if not content.startswith(PDF_PREFIX) or len(content) > MAX_DOCUMENT_BYTES:
            raise ValueError(f"content must be a PDF file of up to {MAX_DOCUMENT_BYTES} bytes")
        if not is_file_name(file_name):
            raise ValueError(
                f'file_name must end with ".pdf", and have up to {MAX_FILE_NAME_BYTES} bytes, '
                "without a folder or hidden characters"
            )
        digest = sha256(content).digest()
        fields = _document_fields(name, file_name, digest) | {"size": len(content)}
        await self._check_format_10()
        try:
            await self._upload(
                self._routes.officers("registrar"),
                lambda channel, left_s: AttachmentServiceStub(channel).PutDocument(
                    _stream_document(content, digest), timeout=left_s
                ),
                extra_s=len(content) / _SLOW_UPLOAD_BYTES_PER_S,
            )
        except (NotDone, Unknown) as error:
            # An upload changes nothing by itself, but an earlier call may have sent the action.
            if action_id is None:
                raise NotDone(str(error)) from error
            raise Unknown(str(error), action_id) from error
        return await self.submit_action("document", fields, act_id=action_id)

    async def withdraw_document(
        self, document: Document, *, action_id: bytes | None = None
    ) -> ActionResult:
        """Withdraw one of `list_documents` (registrar). Its file goes, and its entry stays."""
        fields = _document_fields(document.name, document.file_name, document.sha256)
        return await self.submit_action("withdraw-document", fields, act_id=action_id)

    async def list_documents(self, name: str) -> list[Document]:
        """Return the documents of a meeting, an agenda item, an election or a set.

        A meeting's list includes its items' documents, and an item's includes the meeting's own.
        The same holds for a set and its parts. Withdrawn ones are not `available`. Raises NotFound,
        except to an officer, who also gets the documents of a draft.
        """
        _, as_officer = self._listing_route()
        response = await self._read(
            lambda channel: AttachmentServiceStub(channel).ListDocuments,
            ListDocumentsRequest(name=validation.text(name, "name"), as_officer=as_officer),
            name,
            as_officer=as_officer,
        )
        return list(response.documents)

    async def get_document(self, name: str, digest: bytes) -> bytes:
        """Return the verified file of one of `list_documents(name)`, by its `sha256`.

        Raises NotFound, also for one that is withdrawn.
        """
        self._check_open()
        try:
            return await self._download_document(name, digest)
        except NotFound:
            if not await self._learn_read_token(name):
                raise
        return await self._download_document(name, digest)

    async def _download_document(self, name: str, digest: bytes) -> bytes:
        route, as_officer = self._listing_route()
        request = FetchDocumentRequest(
            name=validation.text(name, "name"),
            read_token=self._read_token(name),
            as_officer=as_officer,
            sha256=digest,
        )
        chunks = list[bytes]()
        received = sha256()  # chunk by chunk, so that no step holds up a web server's other calls

        def on_part(part: FetchDocumentResponse) -> bool:
            nonlocal received
            chunks.append(part.data)
            received.update(part.data)
            request.offset += len(part.data)
            if part.data and request.offset < part.size <= MAX_DOCUMENT_BYTES:
                return False
            if received.digest() == digest:
                return True
            chunks.clear()
            received = sha256()
            request.offset = 0
            raise InvalidResponse("it sent a file that does not match its hash")

        await download(
            route,
            lambda channel: AttachmentServiceStub(channel).FetchDocument,
            request,
            on_part,
            timeout_s=self._timeout_s,
            resumes=True,
        )
        return b"".join(chunks)

    # ------------------------------------------------------------------ streaming

    async def _upload(
        self, route: Route, send: Callable[[aio.Channel, float], Awaitable[T]], extra_s: float = 0
    ) -> T:
        """Send a stream to one node after another, until one has accepted it.

        `send` takes a channel and the seconds that are left. `extra_s` adds to the minimum timeout.
        """
        # An upload waits for one node at a time. This quick call finds one that answers, and
        # `route.health` may then prefer it.
        await self.get_roll_head()
        deadline = time.monotonic() + max(self._timeout_s, MIN_UPLOAD_TIMEOUT_S + extra_s)
        untried = list(route.health.endpoints)
        all_definite = True
        failure = Failure(definite=True, reason="no node has answered")
        while untried:
            left_s = deadline - time.monotonic()
            if left_s <= 0:
                break
            endpoint = route.health.best(untried)
            untried.remove(endpoint)
            try:
                async with route.channels.ready(endpoint) as lease:
                    response = await send(lease.channel, left_s)
                    route.health.answered(endpoint)
                    return response
            except aio.AioRpcError as error:
                failure = classify_error(error, trailing_metadata(error))
            except NotConnected as error:
                failure = Failure(definite=True, reason=error.diagnosis.reason)
            if not failure.definite:
                all_definite = False
            route.health.failed(endpoint, time.monotonic())

        if all_definite:
            raise NotDone(f"{failure.reason}; try again")
        raise Unknown(f"{failure.reason}; repeat the upload, which is safe", new_request_id())


def _document_fields(name: str, file_name: str, digest: bytes) -> dict[str, object]:
    return {"file": file_name, "name": validation.text(name, "name"), "sha256": to_base64(digest)}


def _stream_document(content: bytes, digest: bytes) -> Iterator[PutDocumentRequest]:
    yield PutDocumentRequest(size=len(content), sha256=digest)
    for start in range(0, len(content), CHUNK_BYTES):
        yield PutDocumentRequest(data=content[start : start + CHUNK_BYTES])
