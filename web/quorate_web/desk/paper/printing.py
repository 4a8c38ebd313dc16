"""Desk views that print ballot papers, return slips and the list of marks."""

import asyncio
from collections import Counter
from dataclasses import replace

from starlette.responses import Response

from quorate_office.i18n import LANGUAGES
from quorate_office.mail import Mailer
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import Poll, marking, printing
from quorate_office.paper.marking import Person
from quorate_office.roll.languages import has_languages
from quorate_web.desk.documents import document_response
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.paper.paper_request import show, with_poll
from quorate_web.desk.refusals import DeskError
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.i18n import lazy

MAX_SEARCH_CHARS = 1000


@desk_page
async def page(ctx: DeskContext) -> Response:
    """Offer what can be printed."""

    def read(poll: Poll) -> tuple[Poll, list[Person], int]:
        people = marking.everybody(poll)
        return poll, people, len(_without_mail(mailer_for(ctx.desk), poll, people))

    poll, people, without_mail = await with_poll(ctx, read)
    return show(
        ctx,
        "print.html",
        poll,
        has_languages=await asyncio.to_thread(has_languages, poll.codes),
        holders=sorted(Counter(each.weight for each in people).items()),
        rare=printing.rare_weights(poll, people),
        total=len(people),
        usual_language=ctx.desk.organisation.language,
        without_mail=without_mail,
    )


def _without_mail(mailer: Mailer, poll: Poll, people: list[Person]) -> list[Person]:
    missed = mailer.missed(poll.name)
    return [each for each in people if not each.email or (each.login, each.email) in missed]


def _chosen(ctx: DeskContext, poll: Poll, people: list[Person]) -> list[Person]:
    """Return the members whom the query names. Raises LocalError."""
    who = ctx.query("who")
    text = ctx.query("q").strip()[:MAX_SEARCH_CHARS]
    if who == "named":
        parts = filter(None, map(str.strip, text.split(";")))
        logins = {each.login for part in parts for each in _named(poll, part)}
        people = [each for each in people if each.login in logins]
    elif who != "all":
        people = _without_mail(mailer_for(ctx.desk), poll, people)
    if not people:
        raise DeskError(lazy("There is nobody to print for. Choose other members."))
    if len(people) > printing.MAX_PAGES:
        many = lazy("At most %(most)s can be printed at once.", most=printing.MAX_PAGES)
        raise DeskError(many)
    return people


def _named(poll: Poll, text: str) -> list[Person]:
    if not (found := marking.search(poll, text)):
        raise DeskError(lazy("No voter matches %(name)s.", name=text))
    return [each for each in found if each.name.casefold() == text.casefold()] or found


def _organisation(ctx: DeskContext) -> Organisation:
    """Return the settings, with the time zone of the desk's pages and the chosen language."""
    known = mailer_for(ctx.desk).organisation
    chosen = ctx.query("in")
    return replace(known, language=chosen) if chosen in LANGUAGES else known


@desk_page
async def ballots(ctx: DeskContext) -> Response:
    """Print a ballot paper of each weight, or with `who` one for each of these members."""

    def write(poll: Poll) -> bytes:
        people = marking.everybody(poll)
        weights = sorted({each.weight for each in people})
        is_weighted = len(weights) > 1 and not poll.definition.roll_call
        if ctx.query("who"):
            weights = [each.weight for each in _chosen(ctx, poll, people)]
        elif not is_weighted:
            weights = [0]
        elif ctx.query("weight"):
            weights = [each for each in weights if str(each) == ctx.query("weight")]
        return printing.ballots(poll, _organisation(ctx), [it * is_weighted for it in weights])

    return document_response(await with_poll(ctx, write))


@desk_page
async def slips(ctx: DeskContext) -> Response:
    """Print the return slips of the chosen members."""

    def write(poll: Poll) -> bytes:
        if poll.election.meeting:
            raise DeskError(lazy("A meeting's votes have no return slips."))
        people = marking.everybody(poll)
        weighted = len({each.weight for each in people}) > 1
        chosen = _chosen(ctx, poll, people)
        return printing.slips(poll, _organisation(ctx), chosen, weighted=weighted)

    return document_response(await with_poll(ctx, write))


@desk_page
async def marks(ctx: DeskContext) -> Response:
    """Print the list of marks."""
    return document_response(
        await with_poll(ctx, lambda it: printing.marks(it, _organisation(ctx)))
    )
