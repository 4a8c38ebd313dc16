"""Candidates' photos and long statements while an election is drafted at the desk.

An uploaded photo is stored in the officer's folder at once, and the form carries only its hash. So
it survives an error in another field, and a sealed election's file can name it.
"""

import asyncio
import re
from collections.abc import Iterable, Mapping

from starlette.responses import Response

from quorate_client import LocalError, NotFound
from quorate_common.attachments import photo_type, statement_text
from quorate_common.messages import message_of
from quorate_counting.definition import Definition
from quorate_office.election_toml import read_attachment, write_attachments
from quorate_office.election_toml.attachments import prepare_photo
from quorate_web.desk.fields import FieldError
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.i18n.errors import error_text


async def take_photos(ctx: DeskContext) -> list[FieldError]:
    """Put the hashes of uploaded photos into `ctx.filled`, and return the errors."""
    filled = dict(ctx.filled)
    errors = list[FieldError]()
    for name in ctx.filled:
        if name.endswith("_remove"):
            del filled[name]
            filled.pop(f"{name.removesuffix('_remove')}_photo", None)
    for name, sent in ctx.files.items():
        if not (sent.content and re.fullmatch(r"q[0-9]{1,3}\.c[0-9]{1,3}_upload", name)):
            continue
        try:
            photo = await asyncio.to_thread(prepare_photo, sent.content)
        except LocalError as error:
            errors.append(FieldError(name, error_text(message_of(error))))
            continue
        write_attachments(ctx.desk.folder, {photo.digest: photo.content})
        filled[f"{name.removesuffix('_upload')}_photo"] = [photo.digest]
    ctx.filled = filled
    return errors


async def find_attachments(ctx: DeskContext, digests: Iterable[str]) -> dict[str, bytes]:
    """Return files from the officer's folder, or else from the cluster. Raises NotFound."""
    return {
        digest: read_attachment(ctx.desk.folder, digest)
        or await ctx.site.attachments.get(ctx.client, digest)
        for digest in digests
    }


async def long_statements(ctx: DeskContext, definition: Definition) -> Mapping[str, str]:
    """Return the text of each long statement, by hash."""
    named = {each.statement_file for asked in definition.questions for each in asked.details}
    found = await find_attachments(ctx, named - {""})
    return {digest: statement_text(content) for digest, content in found.items()}


@desk_page
async def photo(ctx: DeskContext) -> Response:
    """Serve a photo."""
    digest = ctx.request.path_params["digest"]
    found = await find_attachments(ctx, re.findall(r"\A[0-9a-f]{64}\Z", digest))
    if not (media_type := photo_type(found.get(digest, b""))):
        raise NotFound(digest)
    return Response(found[digest], media_type=media_type)
