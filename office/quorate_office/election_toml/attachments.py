"""Preparing candidates' photos and statements for a definition, on the officer's machine.

A photo is re-encoded, so no metadata, such as a location, reaches the cluster. A child process does
that, apart from this one's keys.
"""

from hashlib import sha256
from threading import Lock
from typing import NamedTuple

from quorate_client.errors import LocalError
from quorate_common.attachments import MAX_PHOTO_BYTES, MAX_STATEMENT_FILE_BYTES
from quorate_common.limited_process import (
    LimitExceededError,
    Limits,
    RejectedInputError,
    run_limited,
)
from quorate_common.messages import Message
from quorate_counting import memory_limits
from quorate_counting.details import MAX_STATEMENT_BYTES

MAX_SOURCE_BYTES = 30 << 20
PHOTO_LIMITS = Limits(cpu_s=5, memory_bytes=400 << 20, output_bytes=MAX_PHOTO_BYTES)
"""Enough for 64 megapixels of JPEG or PNG, and little enough for the desk's container."""
_LIFTED_LIMITS = Limits(cpu_s=60, memory_bytes=2 << 30, output_bytes=MAX_PHOTO_BYTES)
_SHRINK = "quorate_office.photo_decoding:shrink"
_EXPENSIVE = "a photo takes much time or memory, and the desk would refuse it; save a smaller copy"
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
    """Return a JPEG, PNG or WebP image as a small, upright JPEG in sRGB. Raises LocalError."""
    if len(source) > MAX_SOURCE_BYTES:
        raise _too_large()
    try:
        with _decoding:
            return _attachment(_shrink(source))
    except LimitExceededError:
        raise _too_large() from None
    except RejectedInputError:
        problem = "is not a JPEG, PNG or WebP image, or is damaged; save it as JPEG"
        raise LocalError(Message(problem, code="photo-invalid")) from None
    except OSError as error:
        problem = f"cannot be read just now: {error}"
        raise LocalError(Message(problem, code="photo-unreadable", reason=error)) from error


def _shrink(source: bytes) -> bytes:
    try:
        return run_limited(_SHRINK, source, PHOTO_LIMITS)
    except LimitExceededError:
        if not memory_limits.may_exceed(_EXPENSIVE):
            raise
    return run_limited(_SHRINK, source, _LIFTED_LIMITS)


def _attachment(content: bytes) -> Attachment:
    return Attachment(sha256(content).hexdigest(), content)


def _too_large() -> LocalError:
    most = MAX_SOURCE_BYTES >> 20
    problem = f"has more than {most} MB or too many pixels; save a smaller copy"
    return LocalError(Message(problem, code="photo-too-large", most=most))
