"""The JSON of a document, for `quorate document` and for the minutes."""

from datetime import UTC

from quorate_cli.output.times import format_iso
from quorate_proto.v1.attachment_pb2 import Document


def document_json(document: Document) -> dict[str, object]:
    """Return a document with its dates and its hash."""
    withdrawn = None
    if document.HasField("withdraw_time"):
        withdrawn = format_iso(document.withdraw_time.ToDatetime(UTC))
    return {
        "name": document.name,
        "file": document.file_name,
        "size": document.size,
        "sha256": document.sha256.hex(),
        "attached": format_iso(document.attach_time.ToDatetime(UTC)),
        "withdrawn": withdrawn,
        "available": document.available,
    }
