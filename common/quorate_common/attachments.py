"""Attachments: the photos and long statements that a definition names by their SHA-256.

A file's kind follows from its content. SVG is no photo, because it can carry scripts.
"""

MAX_PHOTO_BYTES = 128 << 10
MAX_STATEMENT_FILE_BYTES = 20_000
MAX_ATTACHMENT_BYTES = max(MAX_PHOTO_BYTES, MAX_STATEMENT_FILE_BYTES)
MAX_TOTAL_BYTES = 256 << 20
"""All attachments of a cluster together."""


def photo_type(content: bytes) -> str:
    """Return the media type of a JPEG, PNG or WebP file within the limit, or ""."""
    if len(content) > MAX_PHOTO_BYTES:
        return ""
    if content.startswith(b"\xff\xd8\xff"):
        return "image/jpeg"
    if content.startswith(b"\x89PNG\r\n\x1a\n"):
        return "image/png"
    return "image/webp" if (content[:4], content[8:12]) == (b"RIFF", b"WEBP") else ""


def statement_text(content: bytes) -> str:
    """Return the text of a UTF-8 file within the limit, or ""."""
    try:
        return content.decode() if len(content) <= MAX_STATEMENT_FILE_BYTES else ""
    except UnicodeDecodeError:
        return ""
