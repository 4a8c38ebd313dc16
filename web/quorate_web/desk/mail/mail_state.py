"""The desk's mailer and background sender, and what other pages show about an election's mail."""

import asyncio
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from functools import partial
from typing import NamedTuple
from zoneinfo import ZoneInfo

from quorate_client import LocalError, Meeting
from quorate_common.commands import command_output
from quorate_counting.definition import LASTING_CODES
from quorate_office.elections import practice
from quorate_office.jobs.mail import BackgroundSender
from quorate_office.jobs.mail_status import MailState, read_mail_state
from quorate_office.mail import Mailer
from quorate_office.mail.annulment_mail import (
    find_untold_annulment,
    find_untold_removal,
    find_untold_removals,
)
from quorate_office.mail.health import MailHealth
from quorate_office.mail.meeting_mail import find_topic, find_untold, find_untold_cancellations
from quorate_office.mail.singles import SingleMail, read_single_mail
from quorate_office.mail.untold import Untold
from quorate_office.meetings.minutes_mail import minutes_for_members
from quorate_office.organisation.settings import Organisation
from quorate_office.votes.vote import Vote
from quorate_web.desk.paging import PAGE_SIZE
from quorate_web.desk.request import DeskContext
from quorate_web.desk.state import DeskSite
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text

SAMPLE_SITE = "https://vote.example.org"
"""Previews show this address until the voting site has one."""


class MailboxWarning(NamedTuple):
    """The last attempt to read the mailbox for bounces, which has failed."""

    tried_at: datetime
    problem: Text


def site_for(desk: DeskSite, organisation: Organisation, groups: Sequence[str]) -> str:
    """Return the voting site that links lead to, or "". A practice stays on this machine."""
    public_site = organisation.with_hosted_site(desk.folder).site
    if practice.is_practice(groups):
        return desk.served_site or public_site
    return public_site or desk.served_site


def mailer_for(desk: DeskSite, groups: Sequence[str] = (), *, fallback_site: str = "") -> Mailer:
    """Return the mailer for an election with these groups. Raises LocalError."""
    organisation = Organisation.load(desk.folder)
    site = site_for(desk, organisation, groups) or fallback_site
    zone = organisation.time_zone
    if not zone and desk.hosted:
        zone = desk.fallback_zone
    settings = replace(organisation, site=site, time_zone=zone)
    health = desk.state.of(MailHealth)
    return Mailer(
        desk.folder,
        settings,
        run_command=command_output,
        write_minutes=minutes_for_members,
        health=health,
    )


def mailbox_warning(mailer: Mailer) -> MailboxWarning | None:
    """Return when and why the mailbox for bounces could not be read, if the last try failed."""
    failure = mailer.mailbox_failure()
    if failure is None:
        return None
    return MailboxWarning(failure.at, error_text(failure.problem))


async def subject_of(ctx: DeskContext, name: str) -> Vote:
    """Return the election or meeting that mail is about; see `find_topic`."""
    return await ctx.desk.run(lambda client: find_topic(client, ctx.desk.folder, name))


async def uses_lasting_codes(ctx: DeskContext) -> bool:
    """Return whether to offer codes that last for all elections.

    They are offered if the latest real election took them, or the officer wants all options.
    Decisions do not count.
    """
    elections = [
        election
        async for election in ctx.client.list_elections(page_size=PAGE_SIZE, past_decisions=False)
        if not practice.is_practice(election.groups) and not election.is_decision
    ]
    if ctx.shows_all:
        return True
    if not elections:
        return False
    latest = max(elections, key=lambda election: election.end_time.seconds)
    if not latest.electorate:  # only an electorate can have codes of its own
        return True
    details = await ctx.client.get_election_details(latest.name)
    return details.definition.codes == LASTING_CODES


class _SenderSlot:
    """Holds the background sender in the desk's state."""

    sender: BackgroundSender | None = None


def sender_of(desk: DeskSite) -> BackgroundSender:
    """Return the desk's one background sender."""
    slot = desk.state.of(_SenderSlot)
    if slot.sender is None:
        slot.sender = BackgroundSender(
            desk.folder, desk.state.jobs, desk.connect, lambda groups: mailer_for(desk, groups)
        )
    return slot.sender


async def mail_state(ctx: DeskContext, election: Vote | str) -> MailState:
    """Return an election's mail for `desk/mail/state.html`. An unusable queue counts as empty."""
    desk = ctx.desk
    return await asyncio.to_thread(
        read_mail_state, desk.folder, desk.organisation, sender_of(desk), election
    )


async def meeting_mail(ctx: DeskContext, name: str) -> MailState:
    """Return a meeting's mail, with its letters."""
    return await mail_state(ctx, await subject_of(ctx, name))


async def single_mail(ctx: DeskContext, name: str) -> Sequence[SingleMail]:
    """Return a meeting's single mail. An unusable store counts as empty: the chair must go on."""
    with suppress(LocalError):
        return await asyncio.to_thread(read_single_mail, ctx.desk.folder, name)
    return ()


async def untold_members(ctx: DeskContext, meeting: Meeting) -> Untold | None:
    """Return who does not know of a meeting's changes. An unusable store counts as empty."""
    language = ctx.language
    zone = ZoneInfo(ctx.zone)
    with suppress(LocalError):
        return await ctx.desk.members(
            lambda directory: find_untold(directory, meeting, language, zone)
        )
    return None


async def untold_cancellations(ctx: DeskContext) -> Sequence[Untold]:
    """Return the deleted meetings whose members have not been told, like `untold_members`."""
    with suppress(LocalError):
        return await ctx.desk.members(find_untold_cancellations)
    return ()


async def untold_annulment(ctx: DeskContext, election: Vote) -> Untold | None:
    """Return who has not been told that an election is annulled, like `untold_members`."""
    if election.annulled_because and not election.meeting:
        with suppress(LocalError):
            return await ctx.desk.members(partial(find_untold_annulment, election=election))
    return None


async def untold_removals(ctx: DeskContext, existing: Collection[str]) -> Sequence[Untold]:
    """Return the removed elections whose members have not been told, like `untold_members`."""
    with suppress(LocalError):
        return await ctx.desk.run(
            lambda client: find_untold_removals(client, ctx.desk.codes(), existing)
        )
    return ()


async def untold_removal(ctx: DeskContext, name: str) -> Untold | None:
    """Like `untold_removals`, for one name."""
    with suppress(LocalError):
        return await ctx.desk.members(partial(find_untold_removal, name=name))
    return None
