"""Desk views of an election's mail: write, test, send, pause, resend and schedule it.

`quorate_office.mail` does the work, in a background job that is called a run. Only the outbox of a
practice election shows real codes.
"""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from starlette.responses import Response

from quorate_client import ElectionState, LocalError
from quorate_office.elections import practice
from quorate_office.jobs.mail import Run
from quorate_office.jobs.mail_status import MailState, MailStatus, read_mail_status
from quorate_office.mail import Delivery, Kind, Mail, Mailer, Plan, Request, Search, Words
from quorate_office.mail.enclosing import invited_with
from quorate_office.mail.link_requests import Usage, usage
from quorate_office.mail.meeting_mail import kinds_for
from quorate_office.mail.queue import Listing
from quorate_office.mail.singles import send_again
from quorate_office.organisation.mail_account import MailAccount, SettingError
from quorate_office.results.code_count import record_practice_shown
from quorate_office.votes.lookup import list_votes
from quorate_office.votes.vote import Vote
from quorate_web.desk.fields import DeskForm, FieldError, FormError
from quorate_web.desk.mail.mail_state import (
    SAMPLE_SITE,
    MailboxWarning,
    mail_state,
    mailbox_warning,
    mailer_for,
    sender_of,
    site_for,
    subject_of,
    uses_lasting_codes,
)
from quorate_web.desk.mail.notice import open_with_notice
from quorate_web.desk.mail.portal_state import PortalLack, portal_for, portal_lack
from quorate_web.desk.paging import TablePage, fetch_page
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

KINDS = {kind.value: kind for kind in Kind if kind != Kind.NOTICE}
"""The kinds of mail that the desk sends, by their name in a form or a query."""
MAX_ELECTIONS_SHOWN = 30
_SETTLE_S = 1.0
"""How long a response waits for a run. Short ones then show no progress bar."""
_REPEATABLE = frozenset({Kind.REMINDER, Kind.MINUTES})
"""The kinds of mail that an officer can send to everybody once more."""
_PAGES_WITH_RETRY = frozenset({"/election", "/meeting", "/nominations", "/roll/sets"})


@dataclass(frozen=True, slots=True)
class Topic:
    """The mail that a request is about. `site` is where its links lead, or ""."""

    election: Vote
    kind: Kind
    mailer: Mailer
    site: str

    @property
    def account(self) -> MailAccount:
        """The organisation's mail account."""
        return self.mailer.organisation.mail

    @property
    def is_current(self) -> bool:
        """Whether the election is open, or will open."""
        return self.election.is_running

    @property
    def is_practice(self) -> bool:
        """Whether the mail is shown at the desk instead of being sent."""
        return practice.is_practice(self.election.groups)

    @property
    def has_account(self) -> bool:
        """Whether there is a way to send the mail."""
        return self.mailer.has_account(self.election.groups)

    @property
    def is_ready(self) -> bool:
        """Whether everything that sending needs is set."""
        return self.has_account and bool(self.site)

    @property
    def is_local(self) -> bool:
        """Whether real members would get links that only this machine can open."""
        return self.mailer.has_local_links(self.election.groups)

    def redirect(self, **query: str) -> Response:
        """Redirect to the mail's page."""
        return redirect("/mail", election=self.election.name, kind=self.kind, **query)


@dataclass(frozen=True, slots=True)
class ElectionCard:
    """One election on the overview."""

    election: Vote
    is_current: bool
    mail: MailState


@dataclass(frozen=True, kw_only=True)
class OverviewPage(Page):
    """The mail of all elections, and the use of "Send my link again"."""

    template = "desk/mail/overview.html"

    account: MailAccount
    cards: Sequence[ElectionCard]
    offers_letters: bool
    portal_url: str
    usage: Usage
    mailbox: MailboxWarning | None


@dataclass(frozen=True, kw_only=True)
class WritePage(Page):
    """The form for a mail, with its preview."""

    template = "desk/mail/write.html"

    topic: Topic
    mail_status: MailStatus
    plan: Plan
    words: Words
    problem: Text | None
    """Why the last run has stopped."""
    portal_lack: PortalLack | None
    tested_address: str
    """Where a test has just been sent, or ""."""
    done: str
    """The outcome of the previous form, from the query."""
    errors: Sequence[FieldError]
    filled: FormFields


@dataclass(frozen=True, kw_only=True)
class StatusPage(Page):
    """The progress of a mail that has begun, with each member's state."""

    template = "desk/mail/status.html"

    topic: Topic
    mail_status: MailStatus
    deliveries: TablePage[Delivery]
    problem: Text | None
    """Why the last run has stopped."""
    obstacle: Text | None
    """Why nothing can be sent."""
    mailbox: MailboxWarning | None
    done: str
    """The outcome of the previous form, from the query."""
    errors: Sequence[FieldError]
    filled: FormFields


@dataclass(frozen=True, kw_only=True)
class ConfirmResendPage(Page):
    """The question whether to resend a link that only this machine can open."""

    template = "desk/mail/confirm_resend.html"

    topic: Topic
    login: str


@dataclass(frozen=True, kw_only=True)
class OutboxPage(Page):
    """The mail of a practice election, as its sample members would get it."""

    template = "desk/mail/outbox.html"

    topic: Topic
    mails: Mapping[str, Mail]
    """By their number, which counts from "1" for the oldest."""
    chosen_number: str
    is_running: bool


@dataclass(frozen=True, slots=True)
class WriteForm:
    """The submitted form of a mail.

    Attributes:
        action: the pressed button: "send", "test", "account", or "" for the preview.
        words: the organisation's own words. None if the form has no fields for them.
        test_address: where a test goes.
        again: not empty if the officer has asked to send the mail to everybody once more.
        latest_batch_id: the last batch of this kind when the form was shown.
    """

    action: str
    words: Words | None
    test_address: str
    again: str
    latest_batch_id: str


def parse_write_form(form: DeskForm) -> WriteForm:
    """Read the form of a mail. Raises SettingError for unusable words."""
    words = Words(form.text("subject"), form.paragraphs("text")) if "text" in form else None
    return WriteForm(
        action=form.value("do"),
        words=words,
        test_address=form.text("test"),
        again=form.value("again"),
        latest_batch_id=form.value("after"),
    )


def _parameter(ctx: DeskContext, name: str) -> str:
    """Return a value from the form, or else from the query."""
    return ctx.form.value(name) or ctx.query(name)


async def _read_topic(ctx: DeskContext) -> Topic:
    election = await subject_of(ctx, _parameter(ctx, "election"))
    has_own_mail = bool(election.annulled_because) or _parameter(ctx, "kind") == Kind.CORRECTION
    if not has_own_mail:
        election = election.with_siblings
    has_form = bool(ctx.form.fields)
    offers_result = election.state == ElectionState.PUBLISHED and not has_form
    default_kind = Kind.RESULTS if offers_result else Kind.INVITATION
    if election.meeting or election.annulled_because:
        default_kind = kinds_for(election)[0]
    return Topic(
        election=election,
        kind=KINDS.get(_parameter(ctx, "kind"), default_kind),
        mailer=mailer_for(ctx.desk, election.groups, fallback_site=SAMPLE_SITE),
        site=site_for(ctx.desk, ctx.desk.organisation, election.groups),
    )


@desk_page
async def mail(ctx: DeskContext) -> Response:
    """Show one election's mail, or without an election the state of all."""
    if ctx.query("election"):
        topic = await _read_topic(ctx)
        inviting = await asyncio.to_thread(invited_with, ctx.desk.folder, topic.election.name)
        if topic.kind == Kind.INVITATION and inviting != topic.election.name:
            return redirect("/mail", election=inviting, kind="invitation")  # a meeting's notice
        return await _show(ctx, topic)
    elections = await _list_elections(ctx)
    has_current = any(election.is_running for election in elections)
    page = OverviewPage(
        account=ctx.desk.organisation.mail,
        offers_letters=has_current or await uses_lasting_codes(ctx),
        portal_url=await asyncio.to_thread(portal_for, ctx.desk),
        usage=await asyncio.to_thread(usage, ctx.desk.folder),
        mailbox=await asyncio.to_thread(mailbox_warning, mailer_for(ctx.desk)),
        cards=[
            ElectionCard(election, election.is_running, await mail_state(ctx, election))
            for election in elections[:MAX_ELECTIONS_SHOWN]
        ],
    )
    return ctx.render_page(page)


async def _list_elections(ctx: DeskContext) -> list[Vote]:
    """Return the elections that can have mail: the current ones first, then by latest end."""
    votes = await ctx.desk.run(list_votes)
    with_mail = [vote for vote in votes if not vote.is_annulled and not vote.meeting]
    return sorted(with_mail, key=lambda vote: (not vote.is_running, -vote.ends_us))


async def _show(
    ctx: DeskContext,
    topic: Topic,
    *errors: FieldError,
    tested_address: str = "",
    is_editing: bool = False,
) -> Response:
    """Show the form for a mail that has not gone out, and else each member's state."""
    name = topic.election.name
    again = topic.kind in _REPEATABLE and bool(_parameter(ctx, "again"))
    request = Request(name, topic.kind, again=again)
    sender = sender_of(ctx.desk)
    mail_status = await ctx.desk.run(
        lambda client: read_mail_status(client, topic.mailer, sender, topic.election, request)
    )
    plan = mail_status.plan
    is_editing = is_editing or bool(ctx.query("edit"))
    if plan is None or not (mail_status.is_new or is_editing):
        return await _show_status(ctx, topic, mail_status, errors)

    is_first_step = topic.kind == Kind.INVITATION and not (is_editing or _parameter(ctx, "kind"))
    if is_first_step and plan.to_send and not topic.has_account and ctx.may("/settings/mail"):
        return redirect(
            "/settings/mail",
            election=name,
            opened=ctx.query("opened"),
            spare=ctx.query("spare"),
            language=ctx.chosen_language,
        )
    is_real_invitation = topic.kind == Kind.INVITATION and not topic.is_practice
    page = WritePage(
        topic=topic,
        mail_status=mail_status,
        plan=plan,
        words=await asyncio.to_thread(topic.mailer.words, name, topic.kind),
        problem=error_text(mail_status.problem) if mail_status.problem else None,
        portal_lack=await portal_lack(ctx, topic.election) if is_real_invitation else None,
        tested_address=tested_address,
        done=ctx.query("done"),
        errors=errors,
        filled=ctx.filled,
    )
    return ctx.render_page(page, 422 if errors else 200)


async def _show_status(
    ctx: DeskContext, topic: Topic, mail_status: MailStatus, errors: Sequence[FieldError]
) -> Response:
    def list_deliveries(offset: int, limit: int) -> Listing:
        search = Search(ctx.query("q"), ctx.query("show"), offset, limit)
        return topic.mailer.listing(mail_status.batch_id, search, mail_status.continuation)

    page = StatusPage(
        topic=topic,
        mail_status=mail_status,
        deliveries=await asyncio.to_thread(fetch_page, ctx, list_deliveries),
        problem=error_text(mail_status.problem) if mail_status.problem else None,
        obstacle=describe_error(mail_status.obstacle) if mail_status.obstacle else None,
        mailbox=await asyncio.to_thread(mailbox_warning, topic.mailer),
        done=ctx.query("done"),
        errors=errors,
        filled=ctx.filled,
    )
    return ctx.render_page(page, 422 if errors else 200)


@desk_page
async def write(ctx: DeskContext) -> Response:
    """Store the organisation's words. Then preview the mail, test it or send it."""
    topic = await _read_topic(ctx)
    name = topic.election.name
    try:
        form = parse_write_form(ctx.form)
    except SettingError as error:
        field_error = FieldError(error.field, describe_error(error))
        return await _show(ctx, topic, field_error, is_editing=True)
    if form.words is not None:
        await asyncio.to_thread(topic.mailer.set_words, name, topic.kind, form.words)

    if form.action == "account":
        return redirect("/settings/mail", election=name, kind=topic.kind)
    if form.action == "test":
        return await _send_test(ctx, topic, form.test_address)
    if form.action == "send" and topic.is_ready:
        return await _send(ctx, topic, form)
    return topic.redirect(edit="yes", again=form.again)


async def _send(ctx: DeskContext, topic: Topic, form: WriteForm) -> Response:
    if not (confirmed(ctx) or topic.is_practice):
        unsure = FieldError("sure", lazy("Tick the box to confirm that you want to send it."))
        return await _show(ctx, topic, unsure, is_editing=form.words is not None)
    if page := await open_with_notice(ctx, topic.election.meeting, topic.kind):
        return page
    state = await mail_state(ctx, topic.election)
    # A form that is submitted twice must continue its batch, and not begin another.
    is_fresh_form = form.latest_batch_id == str(state.latest_id(topic.kind))
    again = topic.kind in _REPEATABLE and is_fresh_form and bool(form.again)
    await _start_run(ctx, Request(topic.election.name, topic.kind, again=again))
    if topic.is_practice:
        return redirect("/mail/outbox", election=topic.election.name)
    return topic.redirect()


async def _start_run(ctx: DeskContext, request: Request) -> Run:
    run = await asyncio.to_thread(sender_of(ctx.desk).start, request)
    await asyncio.to_thread(run.ended.wait, _SETTLE_S)
    return run


async def _send_test(ctx: DeskContext, topic: Topic, address: str) -> Response:
    request = Request(topic.election.name, topic.kind)
    try:
        await ctx.desk.run(lambda client: topic.mailer.send_preview(client, request, address))
    except LocalError as error:
        return await _show(ctx, topic, FieldError("test", describe_error(error)), is_editing=True)
    return await _show(ctx, topic, tested_address=address, is_editing=True)


@desk_page
async def pause(ctx: DeskContext) -> Response:
    """Stop sending after the current mail."""
    topic = await _read_topic(ctx)
    runs = await asyncio.to_thread(sender_of(ctx.desk).pause, topic.election.name, topic.kind)
    for run in runs:
        await asyncio.to_thread(run.ended.wait, _SETTLE_S)
    return topic.redirect()


@desk_page
async def resend(ctx: DeskContext) -> Response:
    """Send a mail once more, with today's code: to one member, or to all whom it has missed."""
    topic = await _read_topic(ctx)
    login = ctx.form.value("name")
    if not topic.is_ready:
        return topic.redirect()
    if ctx.form.is_set("failed"):
        await _start_run(ctx, Request(topic.election.name, topic.kind, resend_failed=True))
        return topic.redirect()
    if topic.is_local and not confirmed(ctx):
        return ctx.render_page(ConfirmResendPage(topic=topic, login=login))
    run = await _start_run(ctx, Request(topic.election.name, topic.kind, resend=(login,)))
    if topic.is_practice:
        return redirect("/mail/outbox", election=topic.election.name)
    voter = await ctx.client.get_voter(login)
    is_sent = run.progress is not None and run.progress.sent > 0
    return topic.redirect(q=voter.display_name or voter.name, done="resent" if is_sent else "")


@desk_page
async def retry(ctx: DeskContext) -> Response:
    """Let the desk's job send an election's failed single mails again."""
    await asyncio.to_thread(send_again, ctx.desk.folder, ctx.form.value("election"))
    page = ctx.form.value("page")
    if page not in _PAGES_WITH_RETRY:
        return redirect("/mail")
    return redirect(page, kind=ctx.form.value("kind"), name=ctx.form.value("name"))


@desk_page
async def schedule(ctx: DeskContext) -> Response:
    """Schedule a reminder for the time `at`, or take the one at `drop` off the schedule."""
    topic = await _read_topic(ctx)
    name = topic.election.name
    try:
        if ctx.form.is_set("drop"):
            await asyncio.to_thread(_drop_reminder, topic, ctx.form.value("drop"))
        else:
            due = ctx.form.timestamp("at", ctx.zone)
            await ctx.desk.run(lambda client: topic.mailer.add_reminders(client, name, [due]))
    except FormError as failure:
        return await _show(ctx, topic, *failure.errors)
    except LocalError as failure:
        return await _show(ctx, topic, FieldError("at", describe_error(failure)))
    return topic.redirect()


def _drop_reminder(topic: Topic, iso_time: str) -> None:
    for due in topic.mailer.reminders(topic.election.name):
        if due.isoformat() == iso_time:
            topic.mailer.drop_reminder(topic.election.name, due)


@desk_page
async def dismiss(ctx: DeskContext) -> Response:
    """Forget the mail of a deleted meeting or an annulled election, and tell nobody."""
    topic = await _read_topic(ctx)
    is_cancelled = Kind.CANCELLATION in kinds_for(topic.election)
    if is_cancelled and confirmed(ctx):
        await asyncio.to_thread(topic.mailer.forget, topic.election.name)
    return redirect("/meetings" if topic.election.meeting else "/")


@desk_page
async def read_bounces(ctx: DeskContext) -> Response:
    """Look for returned mail in the account's mailbox now."""
    topic = await _read_topic(ctx)
    new_bounces = await asyncio.to_thread(topic.mailer.read_bounces)
    if new_bounces:
        return topic.redirect(show="failed")
    return topic.redirect(done="no-bounces")


@desk_page
async def outbox(ctx: DeskContext) -> Response:
    """Show the mail of a practice election as its sample members would get it."""
    topic = await _read_topic(ctx)
    if not topic.is_practice:
        return topic.redirect()
    mails = await asyncio.to_thread(topic.mailer.outbox(topic.election.name).mails)
    if mails:
        await ctx.desk.run(
            lambda client: record_practice_shown(client, ctx.desk.codes(), topic.election.name)
        )
    by_number = {str(number): message for number, message in enumerate(mails, 1)}
    chosen_number = ctx.query("mail")
    if chosen_number not in by_number:
        chosen_number = str(len(mails))
    state = await mail_state(ctx, topic.election)
    page = OutboxPage(
        topic=topic, mails=by_number, chosen_number=chosen_number, is_running=state.running
    )
    return ctx.render_page(page)
