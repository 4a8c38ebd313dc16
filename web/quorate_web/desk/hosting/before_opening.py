"""The desk's card "Check before you open", which several pages show.

Its address, template macro and script call it "preflight". The tests themselves are in
`quorate_office.checks.before_opening`.
"""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple
from urllib.parse import parse_qsl

from starlette.responses import Response

from quorate_client import LocalError, Meeting
from quorate_common.address import is_local_url
from quorate_office.checks.before_opening.checks import (
    check_backup,
    check_mail,
    check_sign_in,
    check_site,
    with_portal_needs,
)
from quorate_office.checks.before_opening.findings import Finding, Topic, Verdict
from quorate_office.checks.before_opening.runs import DEADLINE_S, Probe, RunCache
from quorate_office.elections import practice
from quorate_office.network.lan import lan_url
from quorate_office.organisation.settings import load_password
from quorate_office.sign_in import load_provider
from quorate_web.desk.mail.mail_state import mailer_for, site_for
from quorate_web.desk.mail.portal_state import portal_probe
from quorate_web.desk.request import DeskContext, offline_page
from quorate_web.desk.state import DeskSite
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

PATH = "/preflight"
GRACE_S = 0.3
"""How long a page waits for tests that have just begun. A script or a button fetches the rest."""
_RETURN_PATHS = frozenset(
    {"/draft", "/districts", "/secret", "/sealed", "/election", "/meeting", PATH}
)
"""The pages that show the card. Its form returns to no other, so it is no open redirect."""
_RETURN_PARAMETERS = frozenset({"name", "file", "secret"})


class Row(NamedTuple):
    """One test. `finding` and `text` are None while it runs."""

    topic: Topic
    finding: Finding | None
    text: Text | None
    browser_warning: Text | None = None


class Card(NamedTuple):
    """The argument of the macro `preflight_card`. Its form returns to the address `page`."""

    rows: Sequence[Row]
    page: str
    is_secret: bool
    meeting: str
    """The name of the meeting that is checked, or ""."""

    @property
    def has_failure(self) -> bool:
        """Whether a test has failed. A mail account is not needed, since letters work."""
        findings = [row.finding for row in self.rows if row.finding]
        failures = [finding.message for finding in findings if finding.verdict is Verdict.FAILED]
        return any(getattr(message, "code", "") != "check-mail-missing" for message in failures)


@dataclass(frozen=True, kw_only=True)
class CheckPage(Page):
    """The card on a page of its own."""

    template = "desk/hosting/preflight.html"
    preflight: Card | None


async def check_before_opening(
    ctx: DeskContext,
    groups: Sequence[str],
    page: str,
    *,
    is_secret: bool = False,
    meeting: Meeting | None = None,
) -> Card | None:
    """Begin the check for a vote of these groups, and return its card. A practice has none."""
    if practice.is_practice(groups):
        return None
    findings = await asyncio.to_thread(_run_tests, ctx.desk, GRACE_S, is_secret=is_secret)
    is_election = bool(groups) and meeting is None
    if is_election and is_local_url(site_for(ctx.desk, ctx.desk.organisation, ())):
        del findings[Topic.PORTAL]  # members cannot reach the voting site yet, and that comes first
    forbids_proxies = meeting is not None and not meeting.terms.max_proxies
    rows = [
        _row(ctx.desk, topic, finding, forbids_proxies=forbids_proxies)
        for topic, finding in findings.items()
    ]
    return Card(rows, page, is_secret, meeting.name if meeting else "")


def _row(desk: DeskSite, topic: Topic, finding: Finding | None, *, forbids_proxies: bool) -> Row:
    if finding is None:
        return Row(topic, None, None)
    if topic is Topic.PORTAL:
        has_mail = desk.organisation.mail.is_set_up
        finding = with_portal_needs(finding, has_mail=has_mail, forbids_proxies=forbids_proxies)
    browser_warning = error_text(finding.browser_warning) if finding.browser_warning else None
    return Row(topic, finding, error_text(finding.message), browser_warning)


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show the check by itself."""
    is_secret = bool(ctx.query("secret"))
    card = await check_before_opening(
        ctx, (), f"{PATH}?{ctx.request.url.query}", is_secret=is_secret
    )
    return ctx.render_page(CheckPage(preflight=card))


@offline_page
async def submit(ctx: DeskContext) -> Response:
    """Wait for the findings, and return to the card. With `again`, run the tests anew."""
    is_secret = ctx.form.is_set("secret")
    again = ctx.form.is_set("again")
    wait_s = 0 if ctx.is_refresh else DEADLINE_S  # a script polls instead of waiting
    await asyncio.to_thread(_run_tests, ctx.desk, wait_s, is_secret=is_secret, again=again)
    return _return_to(ctx.form.value("page"))


def _return_to(page: str) -> Response:
    path, _, query = page.partition("?")
    parameters = {name: value for name, value in parse_qsl(query) if name in _RETURN_PARAMETERS}
    response = redirect(path if path in _RETURN_PATHS else PATH, **parameters)
    response.headers["Location"] += "#preflight"
    return response


def _run_tests(
    desk: DeskSite, wait_s: float, *, is_secret: bool, again: bool = False
) -> dict[Topic, Finding | None]:
    """Return each test's finding, or None if it still runs after `wait_s`."""
    cache = desk.state.of(RunCache)
    probes = _choose_probes(desk, is_secret=is_secret)
    # All are started before the first is awaited, so that they run side by side.
    runs = {topic: cache.start(topic, probe, again=again) for topic, probe in probes.items()}
    return {topic: run.finding(wait_s) for topic, run in runs.items()}


def _choose_probes(desk: DeskSite, *, is_secret: bool) -> Mapping[Topic, Probe]:
    """Return the tests that apply to this desk, in the order of the card."""
    url = site_for(desk, desk.organisation, ())
    is_lan = url == lan_url(desk.folder)
    test_site = partial(check_site, url, desk.connect, is_secret=is_secret, is_lan=is_lan)
    probes = {Topic.SITE: Probe((url, is_secret, is_lan), test_site)}

    provider = load_provider(desk.folder) if desk.sign_in_with else None
    if provider:
        probes[Topic.SIGN_IN] = Probe(provider, partial(check_sign_in, provider, desk.portal_url))
    account = desk.organisation.mail
    if account.is_set_up or not provider:  # members who sign in need no mail
        mail_settings = (account, _mail_login_hash(desk))
        probes[Topic.MAIL] = Probe(mail_settings, lambda: check_mail(mailer_for(desk)))
    probes[Topic.PORTAL] = portal_probe(desk)
    probes[Topic.BACKUP] = Probe((), partial(check_backup, desk.connect))
    return probes


def _mail_login_hash(desk: DeskSite) -> int:
    """Return a value that changes with the mail login, so that a new password is tested at once."""
    try:
        return hash((load_password(desk.folder), mailer_for(desk).sign_in_problem()))
    except LocalError:  # the test of the mail reports it
        return 0
