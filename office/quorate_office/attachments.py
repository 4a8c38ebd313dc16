"""Preparing candidates' photos and statements for a definition, on the officer's machine.

A photo is decoded and re-encoded, so no metadata, such as a location, reaches the cluster.
"""

from hashlib import sha256
from io import BytesIO
from typing import NamedTuple

from quorate_client.errors import LocalError
from quorate_common.attachments import MAX_PHOTO_BYTES, MAX_STATEMENT_FILE_BYTES
from quorate_common.messages import Message
from quorate_counting.details import MAX_STATEMENT_BYTES

MAX_SOURCE_BYTES = 30 << 20
MAX_SOURCE_PIXELS = 64_000_000
"""After JPEG's own downscaling, so it does not bind a camera's photos."""
PHOTO_SIDE_PX = 480
_QUALITIES = (82, 60, 30)
"""The first that fits is used. Even noise fits at the last."""


class Attachment(NamedTuple):
    """A file to upload with `put_attachment`, and its SHA-256 in hexadecimal."""

    digest: str
    content: bytes


def prepare_statement(text: str) -> str | Attachment:
    """Return a statement as it is if it fits into a definition, else as a file.

    Raises LocalError.
    """
    content = text.encode()
    if len(content) > MAX_STATEMENT_FILE_BYTES:
        size, most = len(content), MAX_STATEMENT_FILE_BYTES
        problem = f"has {size} bytes, {most} are allowed; shorten it and link to the rest"
        raise LocalError(Message(problem, code="statement-too-long", size=size, most=most))
    return text if len(content) <= MAX_STATEMENT_BYTES else _attachment(content)


def prepare_photo(source: bytes) -> Attachment:
    """Return a JPEG, PNG or WebP image as a small, upright JPEG. Raises LocalError."""
    from PIL import Image, ImageOps  # noqa: PLC0415 - slow to import, and rarely needed

    if len(source) > MAX_SOURCE_BYTES:
        raise _too_large()
    try:
        with Image.open(BytesIO(source), formats=("JPEG", "PNG", "WEBP")) as opened:
            opened.draft("RGB", (2 * PHOTO_SIDE_PX, 2 * PHOTO_SIDE_PX))
            if opened.width * opened.height > MAX_SOURCE_PIXELS:
                raise _too_large()
            upright = ImageOps.exif_transpose(opened)
        if upright.mode == "I;16":  # `convert` would clip 16-bit grey to white
            upright = upright.point(lambda value: value / 256)
        image = upright.convert("RGBA")
    except Image.DecompressionBombError:
        raise _too_large() from None
    except (OSError, ValueError, SyntaxError):  # Pillow raises each for some damaged files
        problem = "is not a JPEG, PNG or WebP image, or is damaged; save it as JPEG"
        raise LocalError(Message(problem, code="photo-invalid")) from None
    image.thumbnail((PHOTO_SIDE_PX, PHOTO_SIDE_PX), Image.Resampling.LANCZOS)
    pixels = Image.new("RGB", image.size, "white")  # a new image has no metadata
    pixels.paste(image, mask=image)
    content = b""
    for quality in _QUALITIES:
        encoded = BytesIO()
        pixels.save(encoded, "JPEG", quality=quality, optimize=True)
        if len(content := encoded.getvalue()) <= MAX_PHOTO_BYTES:
            break
    return _attachment(content)


def _attachment(content: bytes) -> Attachment:
    return Attachment(sha256(content).hexdigest(), content)


def _too_large() -> LocalError:
    most = MAX_SOURCE_BYTES >> 20
    problem = f"has more than {most} MB or 64 megapixels; save a smaller copy"
    return LocalError(Message(problem, code="photo-too-large", most=most))
