"""Documents as the API shows them."""

from collections.abc import Iterable

from quorate_proto.v1 import attachment_pb2 as pb
from quorate_replication.state.documents import Document


def list_message(documents: Iterable[Document]) -> pb.ListDocumentsResponse:
    """Return documents as the API shows them."""
    return pb.ListDocumentsResponse(documents=map(_document_message, documents))


def _document_message(document: Document) -> pb.Document:
    message = pb.Document(
        name=document.name,
        file_name=document.file_name,
        sha256=document.sha256,
        size=document.size,
        available=document.has_file,
    )
    message.attach_time.FromMicroseconds(document.attached_us)
    if document.withdrawn_us:
        message.withdraw_time.FromMicroseconds(document.withdrawn_us)
    return message
