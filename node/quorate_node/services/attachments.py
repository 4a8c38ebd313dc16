"""`quorate.v1.AttachmentService`: candidates' photos and long statements."""

from quorate_node.auth.audience import not_found
from quorate_node.auth.officers import REGISTRAR
from quorate_node.errors import invalid_field
from quorate_node.sealed.record.attachments import AttachmentStore
from quorate_node.sealed.record.blob_sync import HASH_BYTES
from quorate_node.services.common import Context, OfficerAuthorizer, call_timeout, unary_rpc
from quorate_proto.v1 import attachment_pb2 as pb
from quorate_proto.v1 import attachment_pb2_grpc


class AttachmentService(attachment_pb2_grpc.AttachmentServiceServicer):
    """Accepts files from registrars, and serves them to their elections' readers."""

    def __init__(self, attachments: AttachmentStore, officers: OfficerAuthorizer) -> None:
        self._attachments = attachments
        self._officers = officers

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
