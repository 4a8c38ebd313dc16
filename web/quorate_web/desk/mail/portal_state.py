"""The portal as invitations link to it, and what members lack of it."""

import asyncio
from functools import partial
from typing import NamedTuple

from quorate_office.accounts.portal import portal_address
from quorate_office.checks.before_opening.checks import check_portal, with_portal_needs
from quorate_office.checks.before_opening.findings import Finding, Topic, Verdict
from quorate_office.checks.before_opening.runs import Probe, RunCache
from quorate_office.votes.vote import Vote
from quorate_web.desk.mail.mail_state import site_for
from quorate_web.desk.request import DeskContext
from quorate_web.desk.state import DeskSite
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text

WAIT_S = 3.0
"""How long the page of an invitation waits for the portal's test."""


class PortalLack(NamedTuple):
    """A finding that members lack one of the portal's pages, and its sentence."""

    finding: Finding
    text: Text


def portal_for(desk: DeskSite) -> str:
    """Return the portal that links lead to, or "" if it is switched off. Raises LocalError."""
    return desk.portal_url or portal_address(desk.folder, site_for(desk, desk.organisation, ()))


def portal_probe(desk: DeskSite) -> Probe:
    """Return the test of this desk's portal. Raises LocalError."""
    url = portal_for(desk)
    return Probe(url, partial(check_portal, url))


async def portal_lack(ctx: DeskContext, subject: Vote) -> PortalLack | None:
    """Return what members who are invited to an election or a meeting would lack, if anything."""

    def test() -> Finding | None:
        run = ctx.desk.state.of(RunCache).start(Topic.PORTAL, portal_probe(ctx.desk))
        return run.finding(WAIT_S)

    finding = await asyncio.to_thread(test)
    if finding is None:
        return None
    forbids_proxies = False
    if subject.meeting:
        meeting = await ctx.client.get_meeting(subject.name)
        forbids_proxies = not meeting.terms.max_proxies
    # That page asks for a missing mail account itself.
    finding = with_portal_needs(finding, has_mail=True, forbids_proxies=forbids_proxies)
    if finding.verdict not in {Verdict.FAILED, Verdict.LIMITED}:
        return None
    return PortalLack(finding, error_text(finding.message))
