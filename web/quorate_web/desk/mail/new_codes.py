"""What follows when members' codes were replaced: their invitations again, and a report."""

import asyncio
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from functools import partial
from typing import Any, TypeVar, cast

from starlette.responses import Response

from quorate_client import Client, PutRollBatchOutcome
from quorate_office.roll import intents
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.announced import Replaced
from quorate_office.roll.electorates.upkeep import Renewal, Renewals
from quorate_web.desk.mail.mail_state import sender_of
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext
from quorate_web.desk.state import keep_recent
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

T = TypeVar("T")


@dataclass(slots=True)
class _Outcome:
    """What a form has replaced, and which mailings of the new codes it has started."""

    report: Any
    mailings: set[str] = field(default_factory=set)


class _Outcomes(dict[str, _Outcome]):
    """The outcome of each recent form."""


async def once(ctx: DeskContext, replace: Callable[[Client, CodeList], T]) -> T:
    """Run a form's replacement. A double click gets the same report, and no further codes."""
    known = ctx.desk.state.of(_Outcomes)
    key = ctx.action_id.hex()

    def run(client: Client) -> T:
        with intents.changing(client, codes := ctx.desk.codes()):
            if key not in known:
                keep_recent(known, key, _Outcome(replace(client, codes)))
            return cast("T", known[key].report)

    return await ctx.desk.run(run)


async def _mail_once(ctx: DeskContext, mailing: str, start: Callable[[], bool]) -> bool:
    """Start a mailing, unless an earlier click on the same form has mailed the same codes.

    A form that does not go through `once` makes new codes at every click, so it always mails.
    """
    outcome = ctx.desk.state.of(_Outcomes).get(ctx.action_id.hex())
    if outcome and mailing in outcome.mailings:
        return True
    is_started = await asyncio.to_thread(start)
    if outcome and is_started:
        outcome.mailings.add(mailing)
    return is_started


async def send_new_code(ctx: DeskContext, name: str, login: str) -> bool:
    """Start to resend a member's invitation to one election or meeting, if it is out."""
    start = partial(sender_of(ctx.desk).invite, name, [login])
    return await _mail_once(ctx, "here", start)


async def send_new_codes(
    ctx: DeskContext, logins: Collection[str], without: str = "", *, done: Collection[Renewal] = ()
) -> bool:
    """Start to resend the current invitations that are out. Returns whether there are any."""
    start = partial(sender_of(ctx.desk).send_new_codes, logins, without, done=done)
    return await _mail_once(ctx, "everywhere", start)


def problem_text(failed: Renewal, whose: str = "") -> Text:
    """Return which code could not be replaced, and why."""
    which = ", ".join(filter(None, (whose, failed.name)))
    return Text("%(text)s: %(error)s", {"text": which, "error": error_text(failed.problem)})


def unreplaced_texts(done: Renewals, *more: Renewal) -> list[Text]:
    """Return, for each code that still works and has not voted, why."""
    texts = [problem_text(each) for each in (*more, *done) if each.name and not each.outcome]
    if done.error or done.lasting.outcome != PutRollBatchOutcome.DONE:
        texts.append(lazy("The lasting code still works."))
        texts += [describe_error(done.error)] if done.error else roll_error(done.lasting)[1:]
    return texts


def used_texts(done: Renewals) -> list[Text]:
    """Name the codes that have voted."""
    return [
        lazy("The code for %(title)s was already used", title=name)
        for name in done.names(Replaced.HAS_VOTED)
    ]


def show_unreplaced(
    ctx: DeskContext, title: Text, done: Renewals, *more: Renewal
) -> Response | None:
    """Return the page that names the codes which still work, if there are any."""
    if not (texts := unreplaced_texts(done, *more)):
        return None
    return ctx.show_message(title, *texts, *used_texts(done), status=409)


async def report_on_member(
    ctx: DeskContext, login: str, done: Renewals, outcome: str, **query: str
) -> Response:
    """Mail the new codes if invitations are out, and show what became of each old one."""
    is_sent = bool(done.logins) and await send_new_codes(ctx, done.logins, done=done)
    title = {
        "reissued": lazy("Not every code could be replaced"),
        "readdressed": lazy("The address is saved, but the old link still works"),
    }.get(
        outcome, lazy("The change is saved, but the former account may still have a working link")
    )
    own = Renewals(each for each in done if each.login == login)
    return show_unreplaced(ctx, title, done) or redirect(
        "/voter",
        name=login,
        done=outcome,
        mailed="yes" if is_sent else "",
        renewed="\n".join(own.names(Replaced.REPLACED)),
        used="\n".join(own.names(Replaced.HAS_VOTED)),
        **query,
    )
