"""Desk views of an election's mail: write, test, send, pause, resend and schedule it.

`quorate_office.mail` does the work. Only the outbox of a practice election shows real codes.
"""

import asyncio
from collections import Counter
from datetime import UTC, datetime
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import ElectionState, LocalError
from quorate_office.elections import practice
from quorate_office.jobs.mail import Run
from quorate_office.mail import Kind, Mailer, Plan, Request, Search, Words
from quorate_office.mail.link_requests import usage
from quorate_office.mail.queue import by_category
from quorate_office.organisation.mail_account import SettingError
from quorate_proto.v1.election_pb2 import Election
from quorate_web.desk.fields import FieldError, FormError, read_paragraphs, read_timestamp
from quorate_web.desk.mail.mail_state import (
    SAMPLE_SITE,
    mail_state,
    mailbox_failure,
    mailer_for,
    sender_of,
    site_for,
    subject_of,
    uses_lasting_codes,
)
from quorate_web.desk.paging import CURRENT, PAGE_SIZE, fetch_page
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

KINDS = tuple(each for each in Kind if each != Kind.NOTICE)
MAX_ELECTIONS_SHOWN = 30
_SETTLE_S = 1.0
"""How long a response waits for a run. Short ones then show no progress bar."""


class Topic(NamedTuple):
    """The mail that a request is about. `site` is where its links lead, or ""."""

    election: Election
    kind: Kind
    mailer: Mailer
    site: str

    @property
    def is_practice(self) -> bool:
        """Whether the mail is shown at the desk instead of being sent."""
        return practice.is_practice(self.election.groups)

    @property
    def has_account(self) -> bool:
        """Whether there is a way to send it."""
        return self.mailer.has_account(self.election.groups)

    @property
    def is_ready(self) -> bool:
        """Whether everything that sending needs is set."""
        return self.has_account and bool(self.site)

    @property
    def is_local(self) -> bool:
        """Whether real members would get links that only this machine can open."""
        return self.mailer.has_local_links(self.election.groups)

    def page(self, **query: str) -> Response:
        """Redirect to its page."""
        return redirect("/mail", election=self.election.name, kind=self.kind, **query)


def _parameter(ctx: DeskContext, name: str) -> str:
    return ctx.form.value(name) or ctx.query(name)


async def _topic(ctx: DeskContext) -> Topic:
    election = await subject_of(ctx, _parameter(ctx, "election"))
    is_decided = election.state == ElectionState.PUBLISHED and not ctx.filled
    usual = Kind.RESULTS if is_decided else Kind.INVITATION
    kind = next((each for each in KINDS if each == _parameter(ctx, "kind")), usual)
    mailer = mailer_for(ctx.desk, election.groups, fallback_site=SAMPLE_SITE)
    return Topic(election, kind, mailer, site_for(ctx.desk, ctx.desk.organisation, election.groups))


@desk_page
async def mail(ctx: DeskContext) -> Response:
    """Show one election's mail, or without an election the state of all."""
    if ctx.query("election"):
        return await _show(ctx, await _topic(ctx))
    listed = ctx.client.list_elections(page_size=PAGE_SIZE)
    elections = [
        each async for each in listed if each.state != ElectionState.ANNULLED and not each.meeting
    ]
    elections.sort(key=lambda each: (each.state not in CURRENT, -each.end_time.seconds))
    return ctx.render_desk(
        "mail/overview.html",
        account=ctx.desk.organisation.mail,
        has_letters=any(e.state in CURRENT for e in elections) or await uses_lasting_codes(ctx),
        portal_url=ctx.desk.portal_url,
        usage=await asyncio.to_thread(usage, ctx.desk.folder),
        mailbox=await asyncio.to_thread(mailbox_failure, mailer_for(ctx.desk)),
        elections=[
            (each, each.state in CURRENT, await mail_state(ctx, each))
            for each in elections[:MAX_ELECTIONS_SHOWN]
        ],
    )


async def _show(
    ctx: DeskContext, topic: Topic, *errors: FieldError, tested: str = "", editing: bool = False
) -> Response:
    """Show the form for a mail that has not gone out, and else each member's state."""
    election, kind, mailer, _ = topic
    sender = sender_of(ctx.desk)
    active = await asyncio.to_thread(sender.runs, election.name, kind)
    problem = await asyncio.to_thread(sender.problem, election.name, kind)
    state = await mail_state(ctx, election)
    batch = state.latest(kind)
    again = kind == Kind.REMINDER and bool(_parameter(ctx, "again"))
    plan, obstacle = (None, None) if active else await _plan(ctx, topic, again=again)
    may_begin = again or batch is None or kind in {Kind.EXTENSION, Kind.RESTORE, Kind.CORRECTION}
    is_new = plan is not None and plan.batch is None and may_begin
    editing = editing or bool(ctx.query("edit"))
    variables = {
        "account": mailer.organisation.mail,
        "after": batch.id if batch else 0,
        "again": again,
        "done": ctx.query("done"),
        "errors": errors,
        "filled": ctx.filled,
        "mail": state,
        "obstacle": obstacle,
        "problems": [error_text(problem)] if problem else [],
        "topic": topic,
    }
    status = 422 if errors else 200
    if plan is not None and (is_new or editing):
        is_first_step = kind == Kind.INVITATION and not (editing or _parameter(ctx, "kind"))
        if is_first_step and plan.to_send and not topic.has_account and ctx.may("/settings/mail"):
            asked = {"opened": ctx.query("opened"), "language": ctx.chosen}
            return redirect("/settings/mail", election=election.name, **asked)
        words = await asyncio.to_thread(mailer.words, election.name, kind)
        return ctx.render_desk(
            "mail/write.html", status, plan=plan, tested=tested, words=words, **variables
        )
    plan = plan if plan is not None and plan.batch is not None else None
    shown = (plan.batch if plan else batch and batch.id) or 0
    wanted = (ctx.query("q"), ctx.query("show"))
    page = await asyncio.to_thread(
        fetch_page, ctx, lambda *span: mailer.listing(shown, Search(*wanted, *span), plan)
    )
    progress = next((run.progress for run in active if run.progress), None)
    resume_at = progress.resume_at if progress else 0
    return ctx.render_desk(
        "mail/status.html",
        status,
        can_resend=topic.is_ready and (plan is not None or bool(active)),
        counts=by_category(plan.counts if plan else batch.counts if batch else Counter()),
        is_current=election.state in CURRENT,
        mailbox=await asyncio.to_thread(mailbox_failure, mailer),
        page=page,
        plan=plan,
        progress=progress,
        resumes=datetime.fromtimestamp(resume_at, UTC) if resume_at else None,
        running=bool(active),
        stopping=bool(active) and all(run.stop.is_set() for run in active),
        **variables,
    )


async def _plan(ctx: DeskContext, topic: Topic, *, again: bool) -> tuple[Plan | None, Text | None]:
    """Return what sending would do now, or why nothing can be sent."""
    request = Request(topic.election.name, topic.kind, again=again)
    try:
        return await ctx.desk.run(lambda client: topic.mailer.summary(client, request)), None
    except LocalError as error:
        return None, describe_error(error)


@desk_page
async def write(ctx: DeskContext) -> Response:
    """Store the organisation's words. Then `do` a preview, a test, or the sending."""
    topic = await _topic(ctx)
    do = ctx.form.value("do")
    election, kind, mailer, _ = topic
    try:
        if "text" in ctx.filled:
            subject, text = (ctx.form.value(name) for name in ("subject", "text"))
            words = Words(subject.strip(), read_paragraphs(text))
            await asyncio.to_thread(mailer.set_words, election.name, kind, words)
    except SettingError as error:
        return await _show(ctx, topic, FieldError(error.field, describe_error(error)), editing=True)
    if do == "account":
        return redirect("/settings/mail", election=election.name, kind=kind)
    if do == "test":
        return await _test(ctx, topic)
    if do != "send" or not topic.is_ready:
        return topic.page(edit="yes", again=ctx.form.value("again"))
    if not (confirmed(ctx) or topic.is_practice):
        unsure = FieldError("sure", lazy("Tick the box to confirm that you want to send it."))
        return await _show(ctx, topic, unsure, editing="text" in ctx.filled)
    latest = (await mail_state(ctx, election)).latest(kind)
    is_fresh_form = ctx.form.value("after") == str(latest.id if latest else 0)
    again = kind == Kind.REMINDER and is_fresh_form and ctx.form.is_set("again")
    await _start(ctx, Request(election.name, kind, again=again))
    return redirect("/mail/outbox", election=election.name) if topic.is_practice else topic.page()


async def _start(ctx: DeskContext, request: Request) -> Run:
    run = await asyncio.to_thread(sender_of(ctx.desk).start, request)
    await asyncio.to_thread(run.ended.wait, _SETTLE_S)
    return run


async def _test(ctx: DeskContext, topic: Topic) -> Response:
    address = ctx.form.text("test")
    request = Request(topic.election.name, topic.kind)
    try:
        await ctx.desk.run(lambda client: topic.mailer.send_preview(client, request, address))
    except LocalError as error:
        return await _show(ctx, topic, FieldError("test", describe_error(error)), editing=True)
    return await _show(ctx, topic, tested=address, editing=True)


@desk_page
async def pause(ctx: DeskContext) -> Response:
    """Stop sending after the current mail."""
    topic = await _topic(ctx)
    sender = sender_of(ctx.desk)
    for run in await asyncio.to_thread(sender.pause, topic.election.name, topic.kind):
        await asyncio.to_thread(run.ended.wait, _SETTLE_S)
    return topic.page()


@desk_page
async def resend(ctx: DeskContext) -> Response:
    """Send one member their mail once more, with the code that they have now."""
    topic = await _topic(ctx)
    login = ctx.form.value("name")
    if not topic.is_ready:
        return topic.page()
    if topic.is_local and not confirmed(ctx):
        return ctx.render_desk("mail/confirm_resend.html", topic=topic, login=login)
    run = await _start(ctx, Request(topic.election.name, topic.kind, resend=(login,)))
    if topic.is_practice:
        return redirect("/mail/outbox", election=topic.election.name)
    voter = await ctx.client.get_voter(login)
    is_sent = run.progress is not None and run.progress.sent > 0
    return topic.page(q=voter.display_name or voter.name, done="resent" if is_sent else "")


@desk_page
async def schedule(ctx: DeskContext) -> Response:
    """Schedule a reminder for the time `at`, or take the one at `drop` off the schedule."""
    topic = await _topic(ctx)
    name = topic.election.name
    mailer = topic.mailer
    dropped = ctx.form.value("drop")
    try:
        if dropped:
            for at in await asyncio.to_thread(mailer.reminders, name):
                if at.isoformat() == dropped:
                    await asyncio.to_thread(mailer.drop_reminder, name, at)
        else:
            at = datetime.fromisoformat(read_timestamp("at", ctx.form.value("at"), ctx.zone))
            await ctx.desk.run(lambda client: mailer.add_reminders(client, name, [at]))
    except FormError as failure:
        return await _show(ctx, topic, *failure.errors)
    except LocalError as failure:
        return await _show(ctx, topic, FieldError("at", describe_error(failure)))
    return topic.page()


@desk_page
async def read_bounces(ctx: DeskContext) -> Response:
    """Look for returned mail in the account's mailbox now."""
    topic = await _topic(ctx)
    found = await asyncio.to_thread(topic.mailer.read_bounces)
    return topic.page(show="failed") if found else topic.page(done="no-bounces")


@desk_page
async def outbox(ctx: DeskContext) -> Response:
    """Show the mail of a practice election as its sample members would get it."""
    topic = await _topic(ctx)
    if not topic.is_practice:
        return topic.page()
    mails = await asyncio.to_thread(topic.mailer.outbox(topic.election.name).mails)
    numbered = {str(number): each for number, each in enumerate(mails, 1)}
    chosen = ctx.query("mail") if ctx.query("mail") in numbered else str(len(mails))
    return ctx.render_desk(
        "mail/outbox.html",
        chosen=chosen,
        mail=await mail_state(ctx, topic.election),
        mails=numbered,
        topic=topic,
    )
