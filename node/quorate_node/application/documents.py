"""Finds the documents that a caller may read. They have their meeting's or election's audience."""

from collections.abc import Iterable

from quorate_node.auth.audience import Reader
from quorate_proto.v1 import attachment_pb2 as pb
from quorate_replication import Elections
from quorate_replication.state.commands.documents import documents_of
from quorate_replication.state.commands.election_sets import announced_parts
from quorate_replication.state.documents import Document


def find_documents(state: Elections, name: str, reader: Reader) -> list[Document] | None:
    """Return the documents that are listed with a name, or None if it is unknown or hidden.

    Those of a name that is not announced yet are for officers only.
    """
    if reader.sees_all:
        return documents_of(state, name)
    election_set = state.sets.get(name)
    if election_set is None:
        is_readable = state.has_name(name) and reader.may_read(state, name)
        return documents_of(state, name) if is_readable else None

    # A set has no audience of its own.
    parts = [part.name for part in announced_parts(state, election_set)]
    readable = [part for part in parts if reader.may_read(state, part)]
    return state.documents.of(name, *readable) if readable else None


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
