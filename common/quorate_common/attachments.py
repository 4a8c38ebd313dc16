"""Attachments: the files that the cluster stores beside its log, and names by their SHA-256.

A definition names photos and long statements. A signed action names a document, which is a PDF.
A file's type is detected from its content. SVG is not accepted, because it can carry scripts.
"""

MAX_PHOTO_BYTES = 128 << 10
MAX_STATEMENT_FILE_BYTES = 20_000
MAX_ATTACHMENT_BYTES = max(MAX_PHOTO_BYTES, MAX_STATEMENT_FILE_BYTES)
"""The limit for a file that travels in one message. Documents are streamed."""
MAX_DOCUMENT_BYTES = 10 << 20
MAX_TOTAL_BYTES = 256 << 20
"""The limit for all photos, statements and documents of a cluster together."""
MAX_DOCUMENTS = 100
"""Of one meeting, election or set, withdrawn ones included."""
MAX_FILE_NAME_BYTES = 200
CHUNK_BYTES = 64 << 10
"""Of a document that is streamed."""
PDF_PREFIX = b"%PDF-"


def photo_type(content: bytes) -> str:
    """Return the media type of a JPEG, PNG or WebP file within the limit, or ""."""
    if len(content) > MAX_PHOTO_BYTES:
        return ""
    if content.startswith(b"\xff\xd8\xff"):
        return "image/jpeg"
    if content.startswith(b"\x89PNG\r\n\x1a\n"):
        return "image/png"
    if content.startswith(b"RIFF") and content[8:12] == b"WEBP":  # the file's size lies between
        return "image/webp"
    return ""


def statement_text(content: bytes) -> str:
    """Return the text of a UTF-8 file within the limit, or ""."""
    if len(content) > MAX_STATEMENT_FILE_BYTES:
        return ""
    try:
        return content.decode()
    except UnicodeDecodeError:
        return ""


def is_file_name(name: str) -> bool:
    """Return whether a document may have this name, under which members will save it."""
    is_plain = name.isprintable() and not set(name) & set("/\\") and not name.startswith((".", " "))
    return is_plain and name.lower().endswith(".pdf") and len(name.encode()) <= MAX_FILE_NAME_BYTES
