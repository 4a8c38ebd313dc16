"""A voter's list of elections, and a result as a page, a certificate or a file."""

import asyncio
from collections.abc import AsyncIterable
from contextlib import suppress
from datetime import UTC, datetime
from typing import NamedTuple
from urllib.parse import quote

from starlette.responses import Response

from quorate_client import (
    ElectionDetails,
    ElectionState,
    GetResultsOutcome,
    QuorateError,
    Results,
    SealedElection,
    Unauthenticated,
)
from quorate_client.meeting_models import MeetingState, MeetingSummary
from quorate_client.validation import from_microseconds
from quorate_counting.publishing.certificate import certificate
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import sections
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.publishing import describe_sealed, read_publication
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import MyElection
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.messages import MessageTexts, annulled, awaits_paper
from quorate_web.server.request import RequestContext, page, redirect
from quorate_web.server.session import Session
from quorate_web.server.settings import Settings

PAGE_SIZE = 1000
NEXT_S = 3.0
"""A receipt waits this long for the next ballot's name."""


class ElectionRow(NamedTuple):
    """One election in a voter's list."""

    name: str
    title: str
    state: str
    voted: bool
    is_sealed: bool
    is_deleted: bool
    opens: datetime
    ends: datetime
    on_paper: bool = False
    paper_until: datetime | None = None
    """Set while the count waits for paper ballots."""


@page
async def my_elections(ctx: RequestContext) -> Response:
    """Show the voter's elections, the most urgent first."""
    if ctx.session is None:
        return redirect("/")
    listed, locked, meetings = await _of_all_logins(ctx, ctx.session)
    elsewhere = [
        row
        for mine in locked
        if (row := election_row(mine)).state in {"OPEN", "ANNOUNCED"} and not mine.election.meeting
    ]
    running = {each.name for each in meetings}  # their votes are on their own pages
    excluded = [election_row(mine) for mine in listed if mine.excluded]
    rows = [election_row(m) for m in listed if m.election.meeting not in running and not m.excluded]
    now = sorted((each for each in rows if each.state == "OPEN"), key=lambda each: each.ends)
    coming = sorted(
        (each for each in rows if each.state == "ANNOUNCED"), key=lambda each: each.opens
    )
    over = [each for each in rows if each.state not in {"OPEN", "ANNOUNCED"}]
    over.sort(key=lambda each: each.ends, reverse=True)
    return ctx.render(
        "elections.html",
        now=now,
        coming=coming,
        over=over,
        excluded=excluded,
        elsewhere=elsewhere,
        meetings=meetings,
        is_signed_in=bool(ctx.signed_in),
    )


async def _of_all_logins(
    ctx: RequestContext, session: Session
) -> tuple[list[MyElection], list[MyElection], list[MeetingSummary]]:
    """Return the voter's elections, those that need another code, and their meetings."""
    listed = dict[str, MyElection]()
    locked = dict[str, MyElection]()
    meetings = dict[str, MeetingSummary]()

    async def read(login: Session) -> bool:
        with suppress(Unauthenticated):  # a replaced code ends only its own login
            async for mine in list_mine(ctx, login.token):
                (locked if needs_other_code(login, mine) else listed)[mine.election.name] = mine
            for each in await ctx.site.meetings.of_member(ctx.client, login.token):
                meetings[each.name] = each
            return True
        return False

    logins = {each.electorate: each for each in (session, *ctx.signed_in.values())}
    if not any(await asyncio.gather(*map(read, logins.values()))):
        raise Unauthenticated("the login has ended")
    return (
        [listed[name] for name in sorted(listed)],
        [mine for name, mine in locked.items() if name not in listed],
        [meetings[name] for name in sorted(meetings)],
    )


async def next_ballot(ctx: RequestContext, done: str) -> dict[str, str]:
    """Return the `title` and `address` of what a member who has signed in should vote in next.

    `done` is the name or the hash of the election that they come from. A failure returns nothing.
    """
    if ctx.session is None or not ctx.signed_in:
        return {}
    try:
        listed, _, meetings = await asyncio.wait_for(_of_all_logins(ctx, ctx.session), NEXT_S)
    except (QuorateError, TimeoutError):
        return {}
    for mine in sorted(listed, key=lambda each: each.election.end_time.seconds):
        row = election_row(mine)
        election = mine.election
        is_done = row.voted or row.on_paper or done in {row.name, to_base64(election.sealed)}
        if row.state == "OPEN" and not (is_done or mine.excluded or election.meeting):
            return {"title": row.title, "address": f"/ballot?name={quote(row.name)}"}
    for each in meetings:
        if each.state == MeetingState.OPEN:
            return {"title": each.title, "address": f"/meeting?name={quote(each.name)}"}
    return {}


def list_mine(ctx: RequestContext, token: bytes) -> AsyncIterable[MyElection]:
    """Return a voter's elections. Of a deleted one, nobody knows whether they have voted."""
    return ctx.client.list_my_elections(by=token, page_size=PAGE_SIZE, include_deleted=True)


async def find_my_election(ctx: RequestContext, session: Session, name: str) -> MyElection | None:
    """Return an election; None if it is not for this voter."""
    async for mine in list_mine(ctx, session.token):
        if mine.election.name == name:
            ctx.reader.add(name, mine.read_token)
            return mine
    return None


def needs_other_code(session: Session, mine: MyElection | None) -> bool:
    """Return whether another code might vote in an election where this login cannot."""
    if mine is None:
        return bool(session.electorate)
    return mine.needs_other_code or session.electorate not in {b"", mine.election.electorate}


def election_row(mine: MyElection) -> ElectionRow:
    """Return what a list shows of an election."""
    election = mine.election
    return ElectionRow(
        election.name,
        election.title or election.name,
        ElectionState(election.state).name,
        mine.voted,
        bool(election.sealed),
        election.HasField("delete_time"),
        election.open_time.ToDatetime(UTC),
        election.end_time.ToDatetime(UTC),
        mine.on_paper,
        election.paper.deadline.ToDatetime(UTC) if election.paper.awaited else None,
    )


_FILES = {
    "csv": (write_csv, "text/csv"),
    "html": (write_page, "text/html"),
    "json": (write_json, "application/json"),
}


@page
async def result(ctx: RequestContext) -> Response:
    """Show a result, or say when to look again."""
    name = ctx.query("name")
    results = await ctx.client.get_results(name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return await _show_pending(ctx, name, results)
    translate = ctx.site.renderer.localizers[ctx.language].catalogue.gettext
    now = await _details(ctx, name, results)
    sealed = await _sealed(ctx, name, now)
    publication = _read(name, results, now, sealed, ctx.language)
    read_token = ctx.reader.token(name) if now and now.election.members_only else b""
    if now and sealed:
        ctx.reader.add(now.election.sealed, read_token)  # for the link to the record
    return ctx.render(
        "result.html",
        it=publication,
        questions=sections(publication, translate),
        e=to_base64(now.election.sealed) if now else "",
        election=now and now.election,
        read_token=to_base64(read_token),
        restored=sealed and sealed.response.restored,
    )


@page
async def site_certificate(ctx: RequestContext) -> Response:
    """Show a result's certificate, in the name of the site's organisation if that is set."""
    organisation = ctx.site.settings.organisation
    is_set = organisation != Settings.model_fields["organisation"].default
    name = ctx.query("name")
    results = await ctx.client.get_results(name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return await _show_pending(ctx, name, results)
    localizer = ctx.site.renderer.localizers[ctx.language]
    translate = localizer.catalogue.gettext
    words = certificate(
        await _publication(ctx, name, results, ctx.language),
        organisation if is_set else "",
        lambda microseconds: localizer.format_timestamp(from_microseconds(microseconds)),
        translate,
    )
    return ctx.render("certificate.html", it=words, name=name)


@page
async def result_file(ctx: RequestContext) -> Response:
    """Hand a result out as a file: the same bytes as from `quorate election result`."""
    name = ctx.query("name")
    form = ctx.request.path_params["form"]
    results = await ctx.client.get_results(name)
    if results.outcome != GetResultsOutcome.AVAILABLE or form not in _FILES:
        return redirect("/result", name=name)
    write, kind = _FILES[form]
    content = write(await _publication(ctx, name, results, SOURCE_LANGUAGE))
    headers = {"Content-Disposition": f'attachment; filename="result.{form}"'}
    return Response(content, media_type=kind, headers=headers)


async def _details(ctx: RequestContext, name: str, results: Results) -> ElectionDetails | None:
    return await ctx.client.get_election_details(name) if results.result else None


async def _sealed(
    ctx: RequestContext, name: str, now: ElectionDetails | None
) -> SealedElection | None:
    e = now.election.sealed if now else b""
    return await ctx.client.get_sealed_election(name, e=e) if e else None


async def _publication(
    ctx: RequestContext, name: str, results: Results, language: str
) -> Publication:
    now = await _details(ctx, name, results)
    return _read(name, results, now, await _sealed(ctx, name, now), language)


def _read(
    name: str,
    results: Results,
    now: ElectionDetails | None,
    sealed: SealedElection | None,
    language: str,
) -> Publication:
    about_sealed = describe_sealed(sealed, language) if sealed else ()
    return read_publication(name, results, now, about_sealed, sealed=sealed)


async def _show_pending(ctx: RequestContext, name: str, results: Results) -> Response:
    texts: MessageTexts
    match results.outcome:
        case GetResultsOutcome.ELECTION_OPEN:
            until = (await ctx.client.get_election(name)).end_time.ToDatetime(UTC)
            texts = (
                lazy("This election is still open"),
                lazy("Nobody knows a result before the end: %(when)s", when=until),
            )
        case GetResultsOutcome.AWAITS_PAPER:
            texts = awaits_paper(await ctx.client.get_election(name))
        case GetResultsOutcome.COUNTING:
            texts = (lazy("The ballots are being counted"), lazy("Check again in a minute."))
        case GetResultsOutcome.NOT_PUBLISHED:
            texts = (
                lazy("The result is not published yet"),
                lazy("The ballots are counted. An election officer will publish the result."),
            )
        case GetResultsOutcome.BEING_OPENED:
            election = await ctx.client.get_sealed_election(name)
            texts = lazy("The ballots are not counted yet"), *_next_step(election)
        case GetResultsOutcome.ELECTION_ANNULLED:
            texts = annulled(results.annulled_because)
        case _:
            return ctx.show_not_found()
    return ctx.show_message(*texts)


def _next_step(election: SealedElection) -> MessageTexts:
    """Return what a sealed election waits for."""
    if election.is_on_hold or election.is_uncountable:
        return (lazy("The count is on hold, because the servers were restored from a backup."),)
    if not election.response.waits_for:
        return (lazy("The servers are processing them. Check again in a minute."),)
    if election.definition.key_holder:
        return (lazy("The election officer will count them and publish the result."),)
    return lazy("The trustees unlock them, one after the other."), _next_trustee(election)


def _next_trustee(election: SealedElection) -> Text:
    response = election.response
    who = response.waits_for
    begins = from_microseconds(response.may_open_us)
    until = from_microseconds(response.overdue_us)
    if begins > datetime.now(UTC):
        return lazy(
            "Next is %(who)s, from %(begins)s until %(until)s.", who=who, begins=begins, until=until
        )
    return lazy("Next is %(who)s, until %(until)s.", who=who, until=until)
