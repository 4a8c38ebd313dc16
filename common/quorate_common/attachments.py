"""Attachments: the photos and long statements that a definition names by their SHA-256.

A file's type is detected from its content. SVG is not accepted, because it can carry scripts.
"""

MAX_PHOTO_BYTES = 128 << 10
MAX_STATEMENT_FILE_BYTES = 20_000
MAX_ATTACHMENT_BYTES = max(MAX_PHOTO_BYTES, MAX_STATEMENT_FILE_BYTES)
MAX_TOTAL_BYTES = 256 << 20
"""The limit for all attachments of a cluster together."""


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
