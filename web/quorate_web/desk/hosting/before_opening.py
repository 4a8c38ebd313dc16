"""Desk views of the check before opening. `quorate_office.checks.before_opening` has the tests."""

import asyncio
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple
from urllib.parse import parse_qsl

from starlette.responses import Response

from quorate_client import LocalError
from quorate_office.checks.before_opening.checks import (
    check_backup,
    check_mail,
    check_sign_in,
    check_site,
)
from quorate_office.checks.before_opening.findings import Finding, Topic
from quorate_office.checks.before_opening.runs import DEADLINE_S, Preflight, Probe
from quorate_office.elections import practice
from quorate_office.lan import lan_url
from quorate_office.organisation.settings import load_password
from quorate_office.sign_in import load_provider
from quorate_web.desk.mail.mail_state import mailer_for, site_for
from quorate_web.desk.request import DeskContext, offline_page
from quorate_web.desk.state import DeskSite
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

PATH = "/preflight"
GRACE_S = 0.3
"""How long a page waits for tests that have just begun. A script or a button fetches the rest."""
_PAGES = frozenset({"/draft", "/secret", "/sealed", "/election", "/meeting", PATH})
"""That show the check. Its form returns to no other."""


class Row(NamedTuple):
    """One test. `finding` and `text` are None while it runs."""

    topic: Topic
    finding: Finding | None
    text: Text | None


class Card(NamedTuple):
    """What the macro `preflight_card` shows. `page` is the address that its form returns to."""

    rows: Sequence[Row]
    page: str
    is_secret: bool


async def preflight_for(
    ctx: DeskContext, groups: Sequence[str], page: str, *, is_secret: bool = False
) -> Card | None:
    """Begin the check for something that these groups will vote in. A practice has none."""
    if practice.is_practice(groups):
        return None
    rows = await asyncio.to_thread(_rows, ctx.desk, GRACE_S, is_secret=is_secret)
    return Card(rows, page, is_secret)


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show the check by itself."""
    is_secret = bool(ctx.query("secret"))
    card = await preflight_for(ctx, (), f"{PATH}?{ctx.request.url.query}", is_secret=is_secret)
    return ctx.render_desk("hosting/preflight.html", preflight=card)


@offline_page
async def submit(ctx: DeskContext) -> Response:
    """Wait for the findings, with `again` for new ones. A script polls instead of waiting."""
    is_secret, again = (ctx.form.is_set(name) for name in ("secret", "again"))
    wait_s = 0 if ctx.is_refresh else DEADLINE_S
    await asyncio.to_thread(_rows, ctx.desk, wait_s, is_secret=is_secret, again=again)
    path, _, query = ctx.form.value("page").partition("?")
    asked = {key: value for key, value in parse_qsl(query) if key in {"name", "file", "secret"}}
    response = redirect(path if path in _PAGES else PATH, **asked)
    response.headers["Location"] += "#preflight"
    return response


def _rows(desk: DeskSite, wait_s: float, *, is_secret: bool, again: bool = False) -> list[Row]:
    preflight = desk.state.of(Preflight)
    probes = _probes(desk, is_secret=is_secret)
    runs = {topic: preflight.start(topic, probe, again=again) for topic, probe in probes.items()}
    findings = {topic: run.finding(wait_s) for topic, run in runs.items()}
    return [Row(topic, it, it and error_text(it.message)) for topic, it in findings.items()]


def _probes(desk: DeskSite, *, is_secret: bool) -> Mapping[Topic, Probe]:
    url = site_for(desk, desk.organisation, ())
    is_lan = url == lan_url(desk.folder)
    site = partial(check_site, url, desk.connect, is_secret=is_secret, is_lan=is_lan)
    login = 0
    with suppress(LocalError):  # the test of the mail reports it
        login = hash((load_password(desk.folder), mailer_for(desk).sign_in_problem()))
    mail = desk.organisation.mail
    probes = {Topic.SITE: Probe((url, is_secret, is_lan), site)}
    if provider := desk.sign_in_with and load_provider(desk.folder):
        probes[Topic.SIGN_IN] = Probe(provider, partial(check_sign_in, provider, desk.portal_url))
    if mail.is_set_up or not provider:
        probes[Topic.MAIL] = Probe((mail, login), lambda: check_mail(mailer_for(desk)))
    return probes | {Topic.BACKUP: Probe((), partial(check_backup, desk.connect))}
