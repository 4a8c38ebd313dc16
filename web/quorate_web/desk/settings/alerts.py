"""Desk views for the settings of alerts. The heartbeat's URL is stored, and never put on a page."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field

from starlette.responses import Response

from quorate_client import LocalError
from quorate_office.organisation.mail_account import SettingError
from quorate_web.desk.continuous_checks import monitor_of
from quorate_web.desk.fields import FieldError
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect


@dataclass(frozen=True, kw_only=True)
class AlertsPage(Page):
    """The form for the recipients of alerts, and for the heartbeat."""

    template = "desk/settings/alerts.html"
    done: str
    filled: FormFields
    errors: Sequence[FieldError]
    failure: Text | None
    """Why the test that was just sent has failed."""
    problems: Sequence[Text]
    """Why the last alert or heartbeat has failed."""
    recipients: Sequence[str]
    heartbeat_host: str


@dataclass(frozen=True, slots=True)
class AlertsForm:
    """The submitted settings. A `heartbeat` of None keeps the saved URL, and "" removes it."""

    recipients: str
    heartbeat: str | None = field(repr=False)
    is_test: bool


def parse_alerts(form: Form) -> AlertsForm:
    """Read the form. The page never shows the saved URL, so an empty field does not remove it."""
    heartbeat = form.text("heartbeat")
    is_kept = not heartbeat and not form.is_set("remove_heartbeat")
    return AlertsForm(
        recipients=form.value("alerts_to"),
        heartbeat=None if is_kept else heartbeat,
        is_test=form.value("do") == "test",
    )


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show the settings for alerts."""
    return _render_form(ctx)


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Store the settings. With `do=test`, also send a mail and call the heartbeat."""
    form = parse_alerts(ctx.form)
    monitor = monitor_of(ctx.desk)
    try:
        await asyncio.to_thread(monitor.configure, form.recipients, form.heartbeat)
    except SettingError as error:
        filled = {name: value for name, value in ctx.filled.items() if name != "heartbeat"}
        return _render_form(ctx, filled, errors=[FieldError(error.field, describe_error(error))])
    if not form.is_test:
        return redirect("/settings/alerts", done="saved")
    try:
        await asyncio.to_thread(monitor.test)
    except LocalError as error:
        return _render_form(ctx, failure=describe_error(error))
    return redirect("/settings/alerts", done="tested")


def _render_form(
    ctx: DeskContext,
    filled: FormFields | None = None,
    *,
    errors: Sequence[FieldError] = (),
    failure: Text | None = None,
) -> Response:
    status = monitor_of(ctx.desk).alert_status()
    page = AlertsPage(
        done=ctx.query("done"),
        filled=filled or {"alerts_to": [", ".join(status.settings.to)]},
        errors=errors,
        failure=failure,
        # A failed test is also the last problem, and is shown only once.
        problems=[] if failure else [error_text(problem) for problem in status.problems],
        recipients=status.recipients,
        heartbeat_host=status.settings.heartbeat_host,
    )
    return ctx.render_page(page, 422 if errors or failure else 200)
