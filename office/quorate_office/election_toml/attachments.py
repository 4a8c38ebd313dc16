"""Preparing candidates' photos and statements for a definition, on the officer's machine.

A photo is decoded and re-encoded, so no metadata, such as a location, reaches the cluster.
"""

from contextlib import suppress
from hashlib import sha256
from io import BytesIO
from threading import Lock
from typing import TYPE_CHECKING, NamedTuple

from quorate_client.errors import LocalError
from quorate_common.attachments import MAX_PHOTO_BYTES, MAX_STATEMENT_FILE_BYTES
from quorate_common.messages import Message
from quorate_counting import memory_limits
from quorate_counting.details import MAX_STATEMENT_BYTES

if TYPE_CHECKING:
    from PIL.Image import Image as Picture

MAX_SOURCE_BYTES = 30 << 20
MAX_SOURCE_PIXELS = 64_000_000
"""A pixel takes four bytes. An image whose decoder needs more memory may have fewer pixels."""
PHOTO_SIDE_PX = 480
_QUALITIES = (82, 60, 30)
"""JPEG qualities to try, until the photo is small enough. Even noise fits at the last."""
_MAX_SOURCE_SIDE_PX = 65_535
_MAX_COPIED_PIXELS = 13_000_000
"""Converting and resizing copy an image three times, so a larger one is first reduced in strips."""
_REDUCTION = 4
_STRIP_PX = 32
_WEBP_COPIES = 4
"""The memory that decoding a WebP image takes, in copies of the image."""
_BLOCK_BYTES = 64 << 20
"""glibc gives a block of this size back at once. It keeps smaller ones, for each thread."""
_MUCH_MEMORY = (
    "a large WebP or progressive JPEG photo takes much memory, and the desk would refuse it; save "
    "a smaller copy"
)
_decoding = Lock()  # the memory is enough for one photo at a time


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
        size = len(content)
        most = MAX_STATEMENT_FILE_BYTES
        problem = f"has {size} bytes, {most} are allowed; shorten it and link to the rest"
        raise LocalError(Message(problem, code="statement-too-long", size=size, most=most))
    return text if len(content) <= MAX_STATEMENT_BYTES else _attachment(content)


def prepare_photo(source: bytes) -> Attachment:
    """Return a JPEG, PNG or WebP image as a small, upright JPEG. Raises LocalError."""
    from PIL import Image  # noqa: PLC0415 - slow to import, and rarely needed

    if len(source) > MAX_SOURCE_BYTES:
        raise _too_large()
    try:
        with _decoding:
            image = _thumbnail(source)
    except Image.DecompressionBombError:
        raise _too_large() from None
    except (OSError, ValueError, SyntaxError):  # Pillow raises each for some damaged files
        problem = "is not a JPEG, PNG or WebP image, or is damaged; save it as JPEG"
        raise LocalError(Message(problem, code="photo-invalid")) from None
    pixels = Image.new("RGB", image.size, "white")  # a new image has no metadata
    pixels.paste(image, mask=image)
    content = b""
    for quality in _QUALITIES:
        encoded = BytesIO()
        pixels.save(encoded, "JPEG", quality=quality, optimize=True)
        content = encoded.getvalue()
        if len(content) <= MAX_PHOTO_BYTES:
            break
    return _attachment(content)


def _thumbnail(source: bytes) -> "Picture":
    """Decode an image within the memory limits, turn it upright, and scale it down."""
    from PIL import ExifTags, Image, ImageOps  # noqa: PLC0415

    Image.core.set_block_size(_BLOCK_BYTES)  # type: ignore[attr-defined]
    with Image.open(BytesIO(source), formats=("JPEG", "PNG", "WEBP")) as opened:
        buffered = _buffered_pixels(opened)
        opened.draft("RGB", (2 * PHOTO_SIDE_PX, 2 * PHOTO_SIDE_PX))
        pixels = opened.width * opened.height
        if pixels > MAX_SOURCE_PIXELS or max(opened.size) > _MAX_SOURCE_SIDE_PX:
            raise _too_large()
        if pixels + buffered > MAX_SOURCE_PIXELS and not memory_limits.may_exceed(_MUCH_MEMORY):
            raise _too_large()
        image = _reduced(opened) if pixels > _MAX_COPIED_PIXELS else _as_rgba(opened)
        image.info.clear()  # Pillow would write all fields again, and fails on odd ones
        # Damaged EXIF data raises many kinds of errors. The photo is then only left unturned.
        with suppress(Exception):
            tag = ExifTags.Base.Orientation
            image.getexif()[tag] = int(opened.getexif()[tag])
    ImageOps.exif_transpose(image, in_place=True)
    image.thumbnail((PHOTO_SIDE_PX, PHOTO_SIDE_PX), Image.Resampling.LANCZOS)
    return image


def _buffered_pixels(opened: "Picture") -> int:
    """Return the memory that the decoder needs beside the image, in pixels of four bytes."""
    from PIL.JpegImagePlugin import JpegImageFile  # noqa: PLC0415

    pixels = opened.width * opened.height
    if isinstance(opened, JpegImageFile) and opened.info.get("progressive"):
        # A progressive decoder keeps all samples of each colour component, two bytes each.
        samples = [across * down for _, across, down, _ in opened.layer]
        return pixels * sum(samples) // max([1, *samples]) // 2
    return pixels * (_WEBP_COPIES - 1) if opened.format == "WEBP" else 0


def _reduced(large: "Picture") -> "Picture":
    """Shrink an image strip by strip, so that it is never copied as a whole."""
    from PIL import Image  # noqa: PLC0415

    width, height = large.size
    small = Image.new("RGBA", (width // _REDUCTION, height // _REDUCTION))
    for top in range(0, height, _STRIP_PX):
        strip = _as_rgba(large.crop((0, top, width, top + _STRIP_PX)))
        small.paste(strip.reduce(_REDUCTION), (0, top // _REDUCTION))
    return small


def _as_rgba(image: "Picture") -> "Picture":
    if image.mode == "I;16":  # `convert` would clip 16-bit grey to white
        image = image.point(lambda value: value / 256)
    return image.convert("RGBA")


def _attachment(content: bytes) -> Attachment:
    return Attachment(sha256(content).hexdigest(), content)


def _too_large() -> LocalError:
    most = MAX_SOURCE_BYTES >> 20
    problem = f"has more than {most} MB or too many pixels; save a smaller copy"
    return LocalError(Message(problem, code="photo-too-large", most=most))
