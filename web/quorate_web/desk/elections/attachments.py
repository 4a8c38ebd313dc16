"""Candidates' photos and long statements while an election is drafted at the desk.

An uploaded photo is stored in the officer's folder at once, and the form carries only its hash. So
it survives an error in another field, and a sealed election's file can name it.
"""

import asyncio
import re
from collections.abc import Mapping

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

_UPLOAD_FIELD = re.compile(r"q[0-9]{1,3}\.c[0-9]{1,3}_upload")
_SHA256_HEX = re.compile(r"[0-9a-f]{64}")


async def take_photos(ctx: DeskContext) -> list[FieldError]:
    """Store the uploaded photos, put their hashes into `ctx.filled`, and return the errors.

    A photo whose box "Remove this photo" is ticked is taken out of the form first.
    """
    filled = dict(ctx.filled)
    for field in ctx.filled:
        if field.endswith("_remove"):
            del filled[field]
            filled.pop(f"{field.removesuffix('_remove')}_photo", None)

    errors = list[FieldError]()
    for field, upload in ctx.files.items():
        if not upload.content or not _UPLOAD_FIELD.fullmatch(field):
            continue
        try:
            photo = await asyncio.to_thread(prepare_photo, upload.content)
        except LocalError as error:
            errors.append(FieldError(field, error_text(message_of(error))))
            continue
        await asyncio.to_thread(write_attachments, ctx.desk.folder, {photo.digest: photo.content})
        filled[f"{field.removesuffix('_upload')}_photo"] = [photo.digest]
    ctx.filled = filled
    return errors


async def _find_attachment(ctx: DeskContext, digest: str) -> bytes:
    """Return a file from the officer's folder, or else from the cluster. Raises NotFound."""
    if content := read_attachment(ctx.desk.folder, digest):
        return content
    return await ctx.site.attachments.get(ctx.client, digest)


async def long_statements(ctx: DeskContext, definition: Definition) -> Mapping[str, str]:
    """Return the text of each long statement, by hash."""
    statements = dict[str, str]()
    for question in definition.questions:
        for choice_details in question.details:
            digest = choice_details.statement_file
            if digest and digest not in statements:
                statements[digest] = statement_text(await _find_attachment(ctx, digest))
    return statements


@desk_page
async def photo(ctx: DeskContext) -> Response:
    """Serve a photo."""
    digest = ctx.request.path_params["digest"]
    if not _SHA256_HEX.fullmatch(digest):
        raise NotFound(digest)
    content = await _find_attachment(ctx, digest)
    media_type = photo_type(content)
    if not media_type:
        raise NotFound(digest)
    return Response(content, media_type=media_type)
