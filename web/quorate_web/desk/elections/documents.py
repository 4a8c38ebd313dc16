"""The page on which officers attach and withdraw the documents of a meeting, election or draft."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import urlencode

from starlette.responses import Response
from starlette.routing import Route

from quorate_client import ActionOutcome, InvalidRequest, LocalError, Meeting, NotFound
from quorate_common.attachments import MAX_DOCUMENT_BYTES, MAX_TOTAL_BYTES
from quorate_common.files.reading import MIB
from quorate_office.sealed.election_files import load_setup
from quorate_office.votes import documents
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_office.votes.vote import RUNNING, Vote, VoteKind
from quorate_proto.v1.attachment_pb2 import Document
from quorate_web.desk.fields import FieldError
from quorate_web.desk.refusals import NO_FILE, action_error, describe_error
from quorate_web.desk.request import DeskContext, desk_page, require_confirmed
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.page import Page
from quorate_web.server.request import redirect
from quorate_web.site.views.documents import download

_NO_ROOM = lazy(
    "The servers keep at most %(most)s MiB of documents and photos. Withdraw documents that are no "
    "longer needed, and try again.",
    most=MAX_TOTAL_BYTES // MIB,
)


@dataclass(frozen=True, kw_only=True)
class DocumentsPage(Page):
    """The documents, and the form for another one. A meeting's is one of its tabs."""

    template = "desk/elections/documents.html"

    vote: Vote
    meeting: Meeting | None
    section: str
    back_address: str
    documents: Sequence[Document]
    places: Mapping[str, str]
    """The titles of a meeting's items or of a set's parts, by name."""
    takes_more: bool
    is_public: bool
    """False for a draft, whose audience can still change."""
    most_mib: int = MAX_DOCUMENT_BYTES // MIB
    done: str
    filled: FormFields
    errors: Sequence[FieldError]


async def _read_vote(ctx: DeskContext) -> Vote:
    """Return what the request names. An agenda item or a set's part gives the whole."""
    name = ctx.form.value("name") or ctx.query("name")
    folder = ctx.desk.folder
    if file := ctx.query("file"):
        _, written = load_setup(folder, file)
        name = written.name
    return await ctx.desk.run(lambda client: documents.look_up_whole(client, folder, name))


def _page_of(vote: Vote) -> str:
    """Return the address of an election's or a draft's own page."""
    if vote.file is not None:
        return f"/sealed?{urlencode({'file': vote.file.name})}"
    path = "/draft" if vote.kind == VoteKind.DRAFT else "/election"
    return f"{path}?{urlencode({'name': vote.name})}"


async def _show(ctx: DeskContext, vote: Vote, error: Text | None = None) -> Response:
    meeting = None
    places = {part.name: part.title for part in vote.parts if vote.is_set}
    is_public = any(not part.members_only for part in vote.parts)
    if vote.kind == VoteKind.MEETING:
        meeting = await ctx.client.get_meeting(vote.name)
        numbers = vote_numbers(meeting)
        is_public = not meeting.members_only
        places = {item.name: f"{numbers[item.name]}. {item.draft.title}" for item in meeting.agenda}
    page = DocumentsPage(
        vote=vote,
        meeting=meeting,
        section="meetings" if meeting else "elections",
        back_address=_page_of(vote),
        documents=await ctx.client.list_documents(vote.name),
        places=places,
        takes_more=vote.state in RUNNING,
        is_public=is_public,
        done=ctx.query("done"),
        filled=ctx.filled,
        errors=[FieldError("document", error)] if error else [],
    )
    return ctx.render_page(page, 422 if error else 200)


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show the documents."""
    return await _show(ctx, await _read_vote(ctx))


@desk_page
async def attach(ctx: DeskContext) -> Response:
    """Attach the uploaded file to the whole, or to the item or the part that the form names."""
    vote = await _read_vote(ctx)
    upload = ctx.files.get("document")
    if upload is None or not upload.name:
        return await _show(ctx, vote, NO_FILE)
    name = ctx.form.value("place") or vote.name
    folder = ctx.desk.folder
    # It has no action id: the same form may bring another file, and a repeat is found by its hash.
    try:
        result = await ctx.desk.run(
            lambda client: documents.attach(client, folder, name, upload.name, upload.content)
        )
    except LocalError as error:
        return await _show(ctx, vote, describe_error(error))
    except InvalidRequest:  # the file itself is checked, so only the total is left to refuse it
        return await _show(ctx, vote, _NO_ROOM)
    if result.outcome != ActionOutcome.DONE:
        return await _show(ctx, vote, action_error(result)[1])
    return redirect("/documents", name=vote.name, done="attached")


@desk_page
async def withdraw(ctx: DeskContext) -> Response:
    """Withdraw the document that the officer has seen."""
    require_confirmed(ctx)
    name = ctx.form.value("name")
    seen = ctx.form.value("place"), ctx.form.value("sha256")
    done = redirect("/documents", name=name, done="withdrawn")
    listed = await ctx.client.list_documents(name)
    matches = [document for document in listed if (document.name, document.sha256.hex()) == seen]
    if not matches:
        raise NotFound("there is no such document")
    if not matches[-1].available:  # the form was sent twice
        return done
    result = await ctx.client.withdraw_document(matches[-1], action_id=ctx.action_id)
    return ctx.after_action(result, lambda: done)


ROUTES = [
    Route("/documents", show),
    Route("/documents/file", desk_page(download)),
    Route("/documents/attach", attach, methods=["POST"]),
    Route("/documents/withdraw", withdraw, methods=["POST"]),
]
