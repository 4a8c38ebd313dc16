"""The documents of a meeting or an election: the page that lists them, and their downloads.

Rule 1. The nodes are asked for the list at each request. So they decide who may have a file, and a
        withdrawn one is never served from the cache.
Rule 2. A PDF can carry scripts, so a file is only ever a download, and never a page of this site.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import quote

from starlette.responses import Response, StreamingResponse
from starlette.routing import Route

from quorate_client import NotFound
from quorate_proto.v1.attachment_pb2 import Document
from quorate_web.server.i18n import lazy
from quorate_web.server.page import Page
from quorate_web.server.request import RequestContext, page

_DOWNLOAD_POLICY = "default-src 'none'; frame-ancestors 'none'"


@dataclass(frozen=True, kw_only=True)
class DocumentsPage(Page):
    """The list of documents, withdrawn ones included."""

    template = "documents.html"

    name: str
    title: str
    documents: Sequence[Document]
    item_titles: Mapping[str, str]
    """The titles of a meeting's items, by name."""


@page
async def documents(ctx: RequestContext) -> Response:
    """Show the list."""
    name = ctx.query("name")
    listed = await ctx.client.list_documents(name)
    title, item_titles = await _read_titles(ctx, name)
    return ctx.render_page(
        DocumentsPage(name=name, title=title, documents=listed, item_titles=item_titles)
    )


async def _read_titles(ctx: RequestContext, name: str) -> tuple[str, dict[str, str]]:
    """Return the title of a meeting, an election or a set, and those of a meeting's items."""
    try:
        meeting = await ctx.client.get_meeting(name)
    except NotFound:
        pass
    else:
        return meeting.terms.title, {item.name: item.draft.title for item in meeting.agenda}
    try:
        election = await ctx.client.get_election(name)
    except NotFound:
        election_set = await ctx.client.find_set(name)
        return election_set.terms.title if election_set else name, {}
    return election.title or name, {}


async def download(ctx: RequestContext) -> Response:
    """Respond with the file that the address names by `name` and `sha256`."""
    name = ctx.query("name")
    listed = await ctx.client.list_documents(name)
    matches = [document for document in listed if document.sha256.hex() == ctx.query("sha256")]
    if not matches:
        raise NotFound("there is no such document")
    document = next((document for document in matches if document.available), None)
    if document is None:
        return ctx.show_message(lazy("This document is no longer available"), status=410)

    headers = {
        "Content-Disposition": _disposition(document.file_name),
        "Content-Length": str(document.size),
        "Content-Security-Policy": _DOWNLOAD_POLICY,
    }
    chunks = await ctx.site.attachments.stream_document(ctx.client, name, document.sha256)
    return StreamingResponse(chunks, media_type="application/pdf", headers=headers)


def _disposition(file_name: str) -> str:
    """Return the header that has a browser save a file. Older ones read only the first name."""
    plain_name = "".join(
        character if character.isascii() and (character.isalnum() or character in " .-") else "_"
        for character in file_name
    )
    return f"attachment; filename=\"{plain_name}\"; filename*=UTF-8''{quote(file_name, safe='')}"


ROUTES = [Route("/documents", documents), Route("/documents/file", page(download))]
