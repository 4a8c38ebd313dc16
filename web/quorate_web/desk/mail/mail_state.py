"""The desk's mailer and background sender, and the summary of an election's mail."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from typing import NamedTuple

from quorate_client import LocalError
from quorate_client.models import count_ballot_changes
from quorate_common.commands import command_output
from quorate_counting.definition import LASTING_CODES
from quorate_office.elections import practice
from quorate_office.jobs.mail import BackgroundSender
from quorate_office.lan import lan_url
from quorate_office.letters.mailing import election_or_meeting
from quorate_office.mail import Batch, Kind, Mailer, State
from quorate_office.mail.audience import digest_ballot_changes
from quorate_office.mail.health import MailHealth
from quorate_office.mail.printed import count_letters
from quorate_office.organisation.settings import Organisation
from quorate_proto.v1.election_pb2 import Election
from quorate_web.desk.paging import CURRENT, PAGE_SIZE
from quorate_web.desk.request import DeskContext
from quorate_web.desk.state import DeskSite
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text

SAMPLE_SITE = "https://vote.example.org"
"""Stands in previews until the voting site has an address."""


def site_for(desk: DeskSite, organisation: Organisation, groups: Sequence[str]) -> str:
    """Return the voting site that links lead to, or "". A practice stays on this machine."""
    sites = [lan_url(desk.folder) or organisation.site, desk.served_site]
    site = next(filter(None, reversed(sites) if practice.is_practice(groups) else sites), "")
    return site or organisation.with_hosted_site(desk.folder).site


def mailer_for(desk: DeskSite, groups: Sequence[str] = (), *, fallback_site: str = "") -> Mailer:
    """Return the mailer for an election with these groups. Raises LocalError."""
    organisation = Organisation.load(desk.folder)
    site = site_for(desk, organisation, groups) or fallback_site
    zone = organisation.time_zone or (desk.fallback_zone if desk.hosted else "")
    settings = replace(organisation, site=site, time_zone=zone)
    health = desk.state.of(MailHealth)
    return Mailer(desk.folder, settings, run_command=command_output, health=health)


def mailbox_failure(mailer: Mailer) -> tuple[datetime, Text] | None:
    """Return when and why returned mail could last not be read, for the macro `mailbox_warning`."""
    failure = mailer.mailbox_failure()
    return failure and (failure.at, error_text(failure.problem))


async def subject_of(ctx: DeskContext, name: str) -> Election:
    """Return the election or meeting that mail is about; see `election_or_meeting`."""
    return await ctx.desk.run(lambda client: election_or_meeting(client, name))


async def uses_lasting_codes(ctx: DeskContext) -> bool:
    """Return whether to offer lasting codes: the latest election took them, or all is shown."""
    listed = ctx.client.list_elections(page_size=PAGE_SIZE)
    real = [each async for each in listed if not practice.is_practice(each.groups)]
    if ctx.shows_all or not real:
        return ctx.shows_all
    last = max(real, key=lambda each: each.end_time.seconds)
    if not last.electorate:
        return True
    return (await ctx.client.get_election_details(last.name)).definition.codes == LASTING_CODES


class _Sending:
    """The desk's in-memory state of mail."""

    sender: BackgroundSender | None = None


def sender_of(desk: DeskSite) -> BackgroundSender:
    """Return the desk's one background sender."""
    state = desk.state.of(_Sending)
    if state.sender is None:
        state.sender = BackgroundSender(
            desk.folder, desk.state.jobs, desk.connect, lambda groups: mailer_for(desk, groups)
        )
    return state.sender


class MailState(NamedTuple):
    """The mail of one election: its batches, its scheduled reminders, and what is being sent."""

    election: str
    batches: Sequence[Batch] = ()
    scheduled: Sequence[datetime] = ()
    running: bool = False
    letters_printed: int = 0
    letters_due: int = 0

    def latest(self, kind: str) -> Batch | None:
        """Return the last batch of a kind."""
        return next((each for each in reversed(self.batches) if each.kind == kind), None)

    def lacks_correction(self, election: Election) -> bool:
        """Return whether the latest withdrawal or notice is still to be mailed."""
        batch = self.latest(Kind.CORRECTION)
        if batch and batch.identity.endswith(digest_ballot_changes(election)):
            return bool(batch.pending) and not self.running
        return count_ballot_changes(election) > 0 and not election.meeting

    @property
    def invited(self) -> bool:
        """Whether the invitations are out, or on their way."""
        batch = self.latest(Kind.INVITATION)
        return batch is not None and (self.running or not batch.pending)

    @property
    def results_sent(self) -> bool:
        """Whether any mail with the result is out."""
        batch = self.latest(Kind.RESULTS)
        return batch is not None and batch.counts[State.SENT] > 0


async def mail_state(ctx: DeskContext, election: Election | str) -> MailState:
    """Return an election's mail for `desk/mail/state.html`. An unusable queue counts as empty."""
    name = election if isinstance(election, str) else election.name
    sender = sender_of(ctx.desk)

    def read() -> MailState:
        mailer = Mailer(ctx.desk.folder, ctx.desk.organisation)
        running = bool(sender.runs(name))
        state = MailState(name, mailer.batches(election), mailer.reminders(name), running)
        if isinstance(election, str) or not (election.state in CURRENT or election.meeting):
            return state
        invitation = state.latest(Kind.INVITATION)
        signs_in = bool(mailer.organisation.sign_in)
        printed, due = count_letters(ctx.desk.folder, election, invitation, signs_in=signs_in)
        return state._replace(letters_printed=printed, letters_due=due)

    try:
        return await asyncio.to_thread(read)
    except LocalError:  # the mail page reports it
        return MailState(name)


async def meeting_mail(ctx: DeskContext, name: str) -> MailState:
    """Return a meeting's mail, with its letters."""
    return await mail_state(ctx, await ctx.desk.run(lambda it: election_or_meeting(it, name)))
