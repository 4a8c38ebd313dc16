"""Desk views that print ballot papers, return slips and the list of marks."""

from dataclasses import dataclass, replace

from starlette.responses import Response

from quorate_client import Client
from quorate_office.i18n import LANGUAGES
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import Poll, marking, printing
from quorate_office.paper.marking import Person
from quorate_office.paper.overviews import PrintOverview, read_print_overview, without_mail
from quorate_office.roll.languages import has_languages
from quorate_web.desk.documents import document_response
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.meetings.meeting_request import read_meeting
from quorate_web.desk.paper.paper_request import (
    MAX_SEARCH_CHARS,
    PollPage,
    poll_name,
    with_whole_poll,
)
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.i18n import lazy


@dataclass(frozen=True, kw_only=True)
class PrintPage(PollPage):
    """The forms that print papers to hand out, and papers and slips for voting by post."""

    template = "desk/paper/print.html"

    overview: PrintOverview
    has_languages: bool
    """Whether any member has a language of their own."""
    default_language: str


@desk_page
async def page(ctx: DeskContext) -> Response:
    """Offer what can be printed."""

    def read(poll: Poll) -> PrintPage:
        return PrintPage(
            poll=poll,
            overview=read_print_overview(poll, mailer_for(ctx.desk)),
            has_languages=has_languages(poll.codes),
            default_language=ctx.desk.organisation.language,
        )

    return ctx.render_page(await with_whole_poll(ctx, read))


def _choose_people(ctx: DeskContext, poll: Poll, everybody: list[Person]) -> list[Person]:
    """Return the members whom the query's `who` selects. Raises LocalError."""
    match ctx.query("who"):
        case "all":
            people = everybody
        case "named":
            logins = _find_logins(poll, ctx.query("q").strip()[:MAX_SEARCH_CHARS])
            people = [person for person in everybody if person.login in logins]
        case _:
            people = without_mail(poll, mailer_for(ctx.desk), everybody)
    if not people:
        raise DeskError(lazy("There is nobody to print for. Choose other members."))
    _require_printable(len(people))
    return people


def _require_printable(pages: int) -> None:
    if pages > printing.MAX_PAGES:
        raise DeskError(lazy("At most %(most)s can be printed at once.", most=printing.MAX_PAGES))


def _find_logins(poll: Poll, searches: str) -> set[str]:
    """Return who matches the searches between semicolons. A whole name beats partial matches."""
    logins: set[str] = set()
    for part in searches.split(";"):
        search = part.strip()
        if not search:
            continue
        matches = marking.search(poll, search)
        if not matches:
            raise DeskError(lazy("No voter matches %(name)s.", name=search))
        exact = [person for person in matches if person.name.casefold() == search.casefold()]
        logins.update(person.login for person in exact or matches)
    return logins


def _organisation(ctx: DeskContext) -> Organisation:
    """Return the settings, with the time zone of the desk's pages and the chosen language."""
    organisation = mailer_for(ctx.desk).organisation
    language = ctx.query("in")
    return replace(organisation, language=language) if language in LANGUAGES else organisation


def _papers(ctx: DeskContext, poll: Poll) -> list[tuple[Poll, int]]:
    """Return the ballot, and the weight to print, of each paper that the query asks for."""
    weights_by_ballot = read_print_overview(poll, mailer_for(ctx.desk)).printed_weights
    papers = list[tuple[Poll, int]]()
    if ctx.query("who"):
        people = _choose_people(ctx, poll, marking.everybody(poll))
        for own_ballots in marking.ballots_of(poll, people).values():
            for part, person in own_ballots:
                shows_weight = part.name in weights_by_ballot
                papers.append((part, person.weight if shows_weight else printing.NO_WEIGHT))
        return papers
    for part in poll.counted_polls:
        if part.name in weights_by_ballot and ctx.query("weight") == "written":
            papers.append((part, printing.WRITTEN_WEIGHT))
        for weight in weights_by_ballot.get(part.name, [printing.NO_WEIGHT]):
            if weight == printing.NO_WEIGHT or ctx.query("weight") in {"", str(weight)}:
                papers.append((part, weight))
    return papers


@desk_page
async def ballots(ctx: DeskContext) -> Response:
    """Print a ballot paper of each weight, or with `who` one for each of these members."""

    def render(poll: Poll) -> bytes:
        papers = _papers(ctx, poll)
        if poll.parts:  # a member has several
            _require_printable(len(papers))
        return printing.ballots_of_parts(poll, _organisation(ctx), papers)

    return document_response(await with_whole_poll(ctx, render))


@desk_page
async def planned(ctx: DeskContext) -> Response:
    """Print a ballot paper for each of a meeting's votes that has not opened."""
    meeting = await read_meeting(ctx)

    def render(client: Client) -> bytes:
        return printing.planned_ballots(client, ctx.desk.codes(), _organisation(ctx), meeting)

    return document_response(await ctx.desk.run(render))


@desk_page
async def slips(ctx: DeskContext) -> Response:
    """Print the return slips of the chosen members."""

    def render(poll: Poll) -> bytes:
        if poll.election.meeting:
            raise DeskError(lazy("A meeting's votes have no return slips."))
        everybody = marking.everybody(poll)
        weights = {person.weight for person in everybody}
        people = _choose_people(ctx, poll, everybody)
        return printing.slips(poll, _organisation(ctx), people, weighted=len(weights) > 1)

    return document_response(await with_whole_poll(ctx, render))


@desk_page
async def marks(ctx: DeskContext) -> Response:
    """Print the list of marks."""

    def render(whole: Poll) -> bytes:
        named = [part for part in whole.parts if part.name == poll_name(ctx)]
        return printing.marks(named[0] if named else whole, _organisation(ctx))

    return document_response(await with_whole_poll(ctx, render))
