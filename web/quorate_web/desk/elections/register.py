"""The register of decisions: to search, to print, and as a file."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from zoneinfo import ZoneInfo

from starlette.responses import Response

from quorate_client import Client
from quorate_office.committees import register
from quorate_office.committees.records import Record, RecordReader, list_caveats
from quorate_office.committees.register import Selection
from quorate_office.results.decisions import DecisionLabel, describe_decision
from quorate_proto.v1.election_pb2 import Decision
from quorate_web.desk.long_history import reads_all
from quorate_web.desk.paging import TablePage, fetch_page
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.page import Page

DECISIONS_SHOWN = 10
"""Decisions on one page. Each costs a few calls."""
_YEAR_DIGITS = 4


@dataclass(frozen=True, kw_only=True)
class RegisterPage(Page):
    """One page of the decisions that match, the latest first."""

    template = "desk/elections/register.html"

    page: TablePage[Decision]
    records: Sequence[Record]
    caveats: Sequence[str]
    labels: Mapping[str, str]
    selection: Selection
    years: Sequence[int]


@dataclass(frozen=True, kw_only=True)
class PrintedRegisterPage(Page):
    """The decisions that match, the oldest first. Of very many, at first only the latest."""

    template = "desk/elections/register_print.html"

    records: Sequence[Record]
    caveats: Sequence[str]
    labels: Mapping[str, str]
    selection: Selection
    total: int
    """The number of decisions that match."""
    written_in: str
    """The register's language. The page around it is in the officer's."""
    times: Mapping[object, str]
    """The decisions' times, as that language writes them."""
    organisation: str


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show the latest decisions, or those of a year or a search."""

    def read(client: Client) -> RegisterPage:
        selection = _selection(ctx, client)
        years = list[int]()

        def fetch(skip: int, size: int) -> tuple[Sequence[Decision], int]:
            listed = register.list_page(client, selection, skip, size)
            years[:] = listed.years
            return listed.decisions, listed.count

        page = fetch_page(ctx, fetch, DECISIONS_SHOWN)
        reader = _reader(ctx, client, ctx.language)
        records = [reader.read(decision, whole=False) for decision in page.rows]
        return RegisterPage(
            page=page,
            records=records,
            caveats=list_caveats(records),
            labels=register.labels(ctx.language),
            selection=selection,
            years=years,
        )

    return ctx.render_page(await ctx.desk.run(read))


@desk_page
async def printout(ctx: DeskContext) -> Response:
    """Show the decisions of a year or a search on one page, to print."""
    language = ctx.document_language
    localizer = ctx.site.renderer.localizers[language]

    def read(client: Client) -> PrintedRegisterPage:
        selection = _selection(ctx, client)
        latest = register.list_page(client, selection, skip=0, size=DECISIONS_SHOWN)
        if reads_all(ctx, latest.count):
            decisions = register.list_all(client, selection)
        else:
            decisions = list(reversed(latest.decisions))
        reader = _reader(ctx, client, language)
        records = [reader.read(decision) for decision in decisions]
        times = [record.opened for record in records]
        times += [record.closed for record in records if record.closed is not None]
        return PrintedRegisterPage(
            records=records,
            caveats=list_caveats(records),
            labels=register.labels(language),
            selection=selection,
            total=latest.count,
            written_in=language,
            times={time: localizer.format_short(time) for time in times},
            organisation=ctx.desk.organisation.name,
        )

    return ctx.render_page(await ctx.desk.run(read))


@desk_page
async def download(ctx: DeskContext) -> Response:
    """Download all decisions of a year or a search as CSV."""
    language = ctx.document_language
    zone = ZoneInfo(ctx.zone)
    text = await ctx.desk.run(
        lambda client: register.as_csv(
            client, ctx.desk.folder, _selection(ctx, client), language, zone
        )
    )
    content = text.encode("utf-8-sig")  # Excel recognises UTF-8 only by its byte order mark.
    headers = {"Content-Disposition": 'attachment; filename="decisions.csv"'}
    return Response(content, media_type="text/csv", headers=headers)


async def label_of(ctx: DeskContext, name: str) -> DecisionLabel | None:
    """Return an election's number in the register and its committee, if it is a decision."""
    zone = ctx.desk.organisation.time_zone
    return await ctx.desk.run(lambda client: describe_decision(client, name, zone))


def _reader(ctx: DeskContext, client: Client, language: str) -> RecordReader:
    localizer = ctx.site.renderer.localizers[language]
    gettext = localizer.catalogue.gettext
    return RecordReader(client, ctx.desk.folder, gettext, localizer.format_timestamp)


def _selection(ctx: DeskContext, client: Client) -> Selection:
    """Return what the page's address asks for. Call it in a thread."""
    written_year = ctx.query("year")
    is_year = written_year.isdecimal() and len(written_year) == _YEAR_DIGITS
    year = int(written_year) if is_year else 0
    zone = ctx.desk.organisation.time_zone
    return register.select(client, ctx.desk.codes(), zone, year, ctx.query("q"))
