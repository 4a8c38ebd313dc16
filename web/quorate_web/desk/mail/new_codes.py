"""Helpers for views that replace members' codes: they mail the new codes, and report failures.

A member has a lasting code, and may have one for each election or meeting. A `Renewal` says what
became of one of them.
"""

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
    """The result of a form that has replaced codes, and the mailings that it has started."""

    report: Any
    mailings: set[str] = field(default_factory=set)


class _Outcomes(dict[str, _Outcome]):
    """The outcome of each recent form, by its action id."""


async def once(ctx: DeskContext, replace: Callable[[Client, CodeList], T]) -> T:
    """Run a form's replacement. A double click gets the same report, and no further codes."""
    outcomes = ctx.desk.state.of(_Outcomes)
    action_id = ctx.action_id.hex()

    def run(client: Client) -> T:
        codes = ctx.desk.codes()
        with intents.changing(client, codes):
            if action_id not in outcomes:
                report = replace(client, codes)
                keep_recent(outcomes, action_id, _Outcome(report))
            return cast("T", outcomes[action_id].report)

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
    """Start to resend the current invitations that are out. Returns whether there are any.

    `without` and `done` are as in `BackgroundSender.send_new_codes`.
    """
    start = partial(sender_of(ctx.desk).send_new_codes, logins, without, done=done)
    return await _mail_once(ctx, "everywhere", start)


def problem_text(failed: Renewal, whose: str = "") -> Text:
    """Return which code could not be replaced, and why."""
    label = ", ".join(part for part in (whose, failed.name) if part)
    return Text("%(text)s: %(error)s", {"text": label, "error": error_text(failed.problem)})


def unreplaced_texts(renewals: Renewals, *more: Renewal) -> list[Text]:
    """Explain each old code that still works although it has not voted."""
    failures = [renewal for renewal in (*more, *renewals) if renewal.name and not renewal.outcome]
    texts = [problem_text(failure) for failure in failures]
    if renewals.error or renewals.lasting.outcome != PutRollBatchOutcome.DONE:
        texts.append(lazy("The lasting code still works."))
        if renewals.error:
            texts.append(describe_error(renewals.error))
        else:
            _title, *explanations = roll_error(renewals.lasting)
            texts += explanations
    return texts


def used_texts(renewals: Renewals) -> list[Text]:
    """Name the codes that have voted."""
    return [
        lazy("The code for %(title)s was already used", title=name)
        for name in renewals.names(Replaced.HAS_VOTED)
    ]


def show_unreplaced(
    ctx: DeskContext, title: Text, renewals: Renewals, *more: Renewal
) -> Response | None:
    """Return the page that names the codes which still work, if there are any."""
    texts = unreplaced_texts(renewals, *more)
    if not texts:
        return None
    return ctx.show_message(title, *texts, *used_texts(renewals), status=409)


async def report_on_member(
    ctx: DeskContext, login: str, renewals: Renewals, outcome: str, **query: str
) -> Response:
    """Mail the new codes if invitations are out, and show what became of each old one.

    `outcome` names the change for the member's page, such as "reissued".
    """
    is_sent = False
    if renewals.logins:
        is_sent = await send_new_codes(ctx, renewals.logins, done=renewals)
    if failure_page := show_unreplaced(ctx, _failure_title(outcome), renewals):
        return failure_page
    of_member = Renewals(renewal for renewal in renewals if renewal.login == login)
    return redirect(
        "/voter",
        name=login,
        done=outcome,
        mailed="yes" if is_sent else "",
        renewed="\n".join(of_member.names(Replaced.REPLACED)),
        used="\n".join(of_member.names(Replaced.HAS_VOTED)),
        **query,
    )


def _failure_title(outcome: str) -> Text:
    if outcome == "reissued":
        return lazy("Not every code could be replaced")
    if outcome == "readdressed":
        return lazy("The address is saved, but the old link still works")
    return lazy("The change is saved, but the former account may still have a working link")
