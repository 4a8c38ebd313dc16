"""Reads a member's form with a photo, so that a photo that is too large loses no other field."""

from collections.abc import AsyncGenerator
from typing import NamedTuple

from starlette.exceptions import HTTPException
from starlette.formparsers import MultiPartException, MultiPartParser
from starlette.requests import Request

from quorate_office.election_toml.attachments import MAX_SOURCE_BYTES
from quorate_web.server.form import Form
from quorate_web.server.middleware.security import MAX_BODY_BYTES
from quorate_web.server.request import read_form

_MAX_PARSED_BYTES = MAX_SOURCE_BYTES + MAX_BODY_BYTES
_MAX_FIELDS = 20


class PhotoForm(NamedTuple):
    """A form, and its photo or b"". A photo that `is_too_large` is dropped."""

    form: Form
    photo: bytes = b""
    is_too_large: bool = False


async def read_photo_form(request: Request) -> PhotoForm:
    """Read a form whose last field is the photo.

    The whole body is received, because a browser shows no response while it is still sending.
    """
    if not request.headers.get("content-type", "").startswith("multipart/form-data"):
        filled, _ = await read_form(request, max_files=0)
        return PhotoForm(Form(filled))
    received = 0

    async def first_part() -> AsyncGenerator[bytes]:
        nonlocal received
        async for chunk in request.stream():
            room = _MAX_PARSED_BYTES - received
            received += len(chunk)
            if room > 0:
                yield chunk[:room]

    parser = MultiPartParser(request.headers, first_part(), max_files=1, max_fields=_MAX_FIELDS)
    parser.spool_max_size = _MAX_PARSED_BYTES  # no disk gets a photo that still has its metadata
    try:
        parsed = await parser.parse()
    except MultiPartException:
        raise HTTPException(400) from None
    fields = dict[str, list[str]]()
    photo = b""
    for name, value in parsed.multi_items():
        if isinstance(value, str):
            fields.setdefault(name, []).append(value)
        else:
            photo = await value.read()
    await parsed.close()
    if received > _MAX_PARSED_BYTES:
        return PhotoForm(Form(fields), is_too_large=True)
    return PhotoForm(Form(fields), photo)


async def discard_body(request: Request) -> None:
    """Receive a body without keeping it, so that the browser shows the response."""
    async for _ in request.stream():
        pass
