"""A ballot's receipt, and the form with which anybody checks one.

A receipt shows that a ballot is counted, and nothing of its content. It names the election, the
voter and the ballot's id. A cookie keeps those three for the ballot that the browser cast last.
"""

import asyncio
import re
from base64 import b64encode
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import timedelta
from functools import wraps
from urllib.parse import quote

from starlette.responses import Response

from quorate_client import (
    CheckBallotOutcome,
    CheckedBallot,
    ElectionDetails,
    NotDone,
    QuorateError,
    SetBallots,
    Unknown,
)
from quorate_client.files.ballot_file import SavedBallot, encode_ballot
from quorate_proto.signing.confusables import skeleton
from quorate_proto.v1.ballot_pb2 import Receipt
from quorate_web.server import messages
from quorate_web.server.annulments import annulled_count_texts
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.page import Page
from quorate_web.server.request import Endpoint, RequestContext, page, redirect
from quorate_web.server.session import RECEIPT_COOKIE, Session
from quorate_web.site.views.elections import (
    NEXT_S,
    PAGE_SIZE,
    NextBallot,
    find_my_election,
    next_ballot,
)
from quorate_web.site.views.last_ballot import is_ballot_id, last_ballot

WAS_CAST = {CheckBallotOutcome.COUNTED, CheckBallotOutcome.REPLACED}
_MISSING = {CheckBallotOutcome.NOT_COUNTED, CheckBallotOutcome.NOT_COUNTED_YET}
_SEPARATORS = re.compile(r"[\s-]+")
_RESTORED = lazy(
    "The voting system was restored from a backup during this election, which lost the ballots "
    "that came after that backup. Yours may be one of them."
)
MAX_SIMILAR_ELECTIONS = 10
"""Of elections with the same title, only this many of the newest are searched."""
_RECEIPT_GRACE = timedelta(hours=1)
"""How long after the session ends the last receipt stays visible."""


@dataclass(frozen=True, kw_only=True)
class ReceiptPage(Page):
    """The receipt of a counted ballot."""

    template = "receipt.html"

    title: str
    ballot: SavedBallot
    receipt: Receipt
    fresh: bool
    """True for the ballot that this browser cast last. False for one that was typed in."""
    following: NextBallot | None
    my_ballots: SetBallots | None = None
    """All of the voter's ballots, if a fresh one is part of a set."""
    file: str
    """A fresh receipt's file, in base64."""
    is_form: bool
    path: str


@dataclass(frozen=True, kw_only=True)
class CheckPage(Page):
    """The form for checking a receipt."""

    template = "check.html"

    filled: FormFields
    error: Text | None = None


def redirect_to_receipt(ctx: RequestContext, session: Session, ballot: SavedBallot) -> Response:
    """Redirect to the receipt of a ballot that was cast before, and keep the voter's login."""
    response = redirect("/receipt")
    ctx.store_session(response, session)
    _remember(ctx, response, session, ballot)
    return response


async def respond_to_cast(ctx: RequestContext, session: Session, ballot: SavedBallot) -> Response:
    """Answer the request that has just cast a ballot: with its receipt, or a redirect to that."""
    response = await _inline_receipt(ctx, ballot) or redirect("/receipt")
    _remember(ctx, response, session, ballot)
    return response


async def _inline_receipt(ctx: RequestContext, ballot: SavedBallot) -> Response | None:
    """Return the page at /receipt, if a script prefers it to a redirect and it can be shown now."""
    if not ctx.prefers_page:
        return None
    with suppress(QuorateError):
        checked = await _check_last_ballot(ctx, ballot)
        if checked.outcome == CheckBallotOutcome.COUNTED:
            response = await _render_receipt(ctx, ballot, checked, fresh=True)
            response.headers["Content-Location"] = "/receipt"
            return response
    return None


def _remember(
    ctx: RequestContext, response: Response, session: Session, ballot: SavedBallot
) -> None:
    """Set the cookie that `last_ballot` reads."""
    value = [ballot.election, ballot.ballot_id.hex(), ballot.voter]
    ctx.cookies.set_json(response, RECEIPT_COOKIE, value, until=session.ends + _RECEIPT_GRACE)


def _last_ballot_view(
    view: Callable[[RequestContext, SavedBallot, CheckedBallot], Awaitable[Response]],
) -> Endpoint:
    """Make an endpoint of a view of the ballot that this browser cast last."""

    @page
    @wraps(view)  # The access log shows the view's name.
    async def endpoint(ctx: RequestContext) -> Response:
        if ctx.request.method == "POST":  # a reload of the review page that page.js has replaced
            return redirect("/receipt")
        saved = last_ballot(ctx)
        if saved is None:
            return redirect("/check")
        ctx.choose_login(saved.election)
        try:
            checked = await _check_last_ballot(ctx, saved)
        except (NotDone, Unknown):
            return ctx.show_message(*messages.NO_RECEIPT, status=503, again={})
        return await view(ctx, saved, checked)

    return endpoint


async def _check_last_ballot(ctx: RequestContext, ballot: SavedBallot) -> CheckedBallot:
    """Check a ballot. Right after a cast, the cache has its receipt, which spares a call."""
    cached_receipt = ctx.site.elections.take_receipt(ctx.client, ballot)
    if cached_receipt is not None:
        return CheckedBallot(CheckBallotOutcome.COUNTED, cached_receipt, "")
    return await check_ballot(ctx, ballot)


async def check_ballot(ctx: RequestContext, ballot: SavedBallot) -> CheckedBallot:
    """Ask the nodes whether a ballot is counted."""
    return await ctx.client.check_ballot(
        ballot.election, voter=ballot.voter, ballot_id=ballot.ballot_id
    )


@_last_ballot_view
async def receipt(ctx: RequestContext, saved: SavedBallot, checked: CheckedBallot) -> Response:
    """Show that a ballot is counted, right after it was cast, or later."""
    return await _show_check_result(ctx, saved, checked, fresh=True)


@_last_ballot_view
async def receipt_file(_: RequestContext, saved: SavedBallot, checked: CheckedBallot) -> Response:
    """Hand out the receipt as the file that `quorate vote --check` reads."""
    if checked.outcome != CheckBallotOutcome.COUNTED:
        return redirect("/receipt")
    headers = {"Content-Disposition": 'attachment; filename="receipt.ballot"'}
    return Response(
        _receipt_bytes(saved, checked), media_type="application/octet-stream", headers=headers
    )


def _receipt_bytes(saved: SavedBallot, checked: CheckedBallot) -> bytes:
    return encode_ballot(replace(saved, cluster_time=checked.receipt.cluster_time.ToJsonString()))


@page
async def check_form(ctx: RequestContext) -> Response:
    """Show the form for checking a receipt."""
    return ctx.render_page(CheckPage(filled=ctx.filled))


@page
async def check(ctx: RequestContext) -> Response:
    """Show whether a ballot is counted. No login is needed: only the voter knows its number."""
    typed = parse_receipt(ctx.form)
    if typed is None:
        error = lazy(
            "Please enter all three as they appear on the receipt. The number has 32 letters and "
            "digits."
        )
        return ctx.render_page(CheckPage(filled=ctx.filled, error=error), 422)
    ballot, checked = await _search(ctx, typed)
    return await _show_check_result(ctx, ballot, checked, fresh=False)


def parse_receipt(form: Form) -> SavedBallot | None:
    """Return the ballot that a voter has copied from a receipt, or None if a field is wrong."""
    election = form.text("election")
    voter = form.text("voter")
    ballot_id = _SEPARATORS.sub("", form.value("ballot")).lower()
    if not election or not voter or not is_ballot_id(ballot_id):
        return None
    return SavedBallot(election, voter, bytes.fromhex(ballot_id))


async def _search(ctx: RequestContext, typed: SavedBallot) -> tuple[SavedBallot, CheckedBallot]:
    """Look for a ballot in the election of that name, then in those whose title looks like it."""
    best_ballot = typed
    best_checked = await check_ballot(ctx, typed)
    if best_checked.outcome in WAS_CAST:
        return best_ballot, best_checked
    for name in await _similar_elections(ctx, typed.election):
        ballot = replace(typed, election=name)
        checked = await check_ballot(ctx, ballot)
        if checked.outcome in WAS_CAST:
            return ballot, checked
        # The ballot may have been among deleted ones, so "not counted" would mislead.
        is_deleted = checked.outcome == CheckBallotOutcome.ELECTION_DELETED
        if is_deleted or best_checked.outcome == CheckBallotOutcome.ELECTION_NOT_FOUND:
            best_ballot = ballot
            best_checked = checked
    return best_ballot, best_checked


async def _similar_elections(ctx: RequestContext, typed: str) -> list[str]:
    """Return the names of other elections whose name or title looks like this, newest first."""
    wanted = skeleton(typed)
    similar = [
        election
        async for election in ctx.client.list_elections(page_size=PAGE_SIZE)
        if election.name != typed and wanted in {skeleton(election.name), skeleton(election.title)}
    ]
    similar.sort(key=lambda election: election.end_time.seconds, reverse=True)
    return [election.name for election in similar[:MAX_SIMILAR_ELECTIONS]]


async def _show_check_result(
    ctx: RequestContext, ballot: SavedBallot, checked: CheckedBallot, *, fresh: bool
) -> Response:
    if checked.outcome == CheckBallotOutcome.COUNTED:
        return await _render_receipt(ctx, ballot, checked, fresh=fresh)
    texts = _why_not_counted(checked)
    if checked.outcome == CheckBallotOutcome.ELECTION_ANNULLED:
        texts += annulled_count_texts(ctx, await ctx.client.get_results(ballot.election))
    if checked.outcome == CheckBallotOutcome.REPLACED:
        texts = (*texts, messages.if_wrong(ctx.site.settings.contact))
    if checked.outcome in _MISSING and await _was_restored(ctx, ballot.election):
        texts = (*texts, _RESTORED)
    return ctx.show_message(*texts, status=409)


def _why_not_counted(checked: CheckedBallot) -> messages.MessageTexts:
    match checked.outcome:
        case CheckBallotOutcome.REPLACED:
            return (
                lazy("This ballot was replaced"),
                lazy("You have voted again since, and the last ballot counts."),
            )
        case CheckBallotOutcome.ELECTION_ANNULLED:
            return messages.annulled(checked.annulled_because)
        case CheckBallotOutcome.ELECTION_DELETED:
            return messages.DELETED
        case CheckBallotOutcome.NOT_COUNTED:
            return (
                lazy("This ballot is not counted"),
                lazy(
                    "The election is over, and no ballot of this number and name is in it. "
                    "Compare them with the receipt."
                ),
            )
        case CheckBallotOutcome.NOT_COUNTED_YET:
            return (
                lazy("This ballot is not counted yet"),
                lazy(
                    "The election is still open. Compare the number and the name with the "
                    "receipt, or vote once more."
                ),
            )
        case _:
            return (
                lazy("There is no such election"),
                lazy("If your receipt has a short name, enter that in place of the title."),
            )


async def _render_receipt(
    ctx: RequestContext, ballot: SavedBallot, checked: CheckedBallot, *, fresh: bool
) -> Response:
    details = await _read_if_possible(ctx, ballot.election)
    title = details.definition.title if details else ""
    my_ballots = None
    following = None
    if fresh and details and details.election.part_of:
        my_ballots = await _read_my_ballots(ctx, ballot.election)
        if my_ballots is None or my_ballots.due:  # in doubt, the page must not look like the last
            set_name = details.election.part_of
            following = NextBallot(set_name, f"/ballot?name={quote(set_name)}")
    if fresh and following is None:
        following = await next_ballot(ctx, ballot.election)
    receipt_page = ReceiptPage(
        ballot=ballot,
        receipt=checked.receipt,
        fresh=fresh,
        following=following,
        my_ballots=my_ballots,
        file=b64encode(_receipt_bytes(ballot, checked)).decode() if fresh else "",
        title=title or ballot.election,
        # A fresh receipt may answer the ballot's form. Its language links must not repeat that.
        is_form=not fresh,
        path="/receipt" if fresh else "/check",
    )
    return ctx.render_page(receipt_page)


async def _was_restored(ctx: RequestContext, name: str) -> bool:
    """Return whether a restore may have lost ballots, if the visitor can read the election now."""
    details = await _read_if_possible(ctx, name)
    return details is not None and details.election.HasField("restore")


async def _read_if_possible(ctx: RequestContext, name: str) -> ElectionDetails | None:
    """Return an election, or None if the visitor cannot read it now."""
    try:
        return await ctx.site.elections.get(ctx.client, name)
    except QuorateError:
        return None


async def _read_my_ballots(ctx: RequestContext, part: str) -> SetBallots | None:
    """Return the voter's ballots in the set of this part, if the nodes report them promptly."""
    if ctx.session is None:
        return None
    try:
        mine = await asyncio.wait_for(find_my_election(ctx, ctx.session, part), NEXT_S)
    except (QuorateError, TimeoutError):
        return None
    return SetBallots.of(mine) if mine else None
