"""Desk views for the settings of alerts. The heartbeat's URL is stored, and never put on a page."""

import asyncio
from contextlib import suppress

from starlette.responses import Response

from quorate_client import LocalError
from quorate_office.checks.continuous.settings import AlertSettings, alerts_change, load_alerts
from quorate_office.organisation.mail_account import SettingError
from quorate_web.desk.continuous_checks import watch_of
from quorate_web.desk.fields import FieldError
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show who is told of trouble."""
    return _form(ctx, None)


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Store the settings. With `do=test`, also send a mail and call the heartbeat."""
    heartbeat = ctx.form.text("heartbeat")
    filled = {name: value for name, value in ctx.filled.items() if name != "heartbeat"}
    is_removed = bool(form_value(filled, "remove_heartbeat"))
    try:
        change = alerts_change(
            form_value(filled, "alerts_to"), heartbeat or ("" if is_removed else None)
        )
    except SettingError as error:
        return _form(ctx, filled, FieldError(error.field, describe_error(error)))
    await asyncio.to_thread(change, ctx.desk.folder)
    watch = watch_of(ctx.desk)
    is_test = form_value(filled, "do") == "test"
    watch.refusal = watch.heartbeat_problem = ""
    try:
        if is_test:
            await asyncio.to_thread(watch.test)
    except LocalError as error:
        return _form(ctx, None, failure=describe_error(error))
    return redirect("/settings/alerts", done="tested" if is_test else "saved")


def _form(
    ctx: DeskContext, filled: FormFields | None, *errors: FieldError, failure: Text | None = None
) -> Response:
    watch = watch_of(ctx.desk)
    settings = AlertSettings()
    recipients: tuple[str, ...] = ()
    with suppress(LocalError):  # saving replaces damaged settings
        settings, recipients = load_alerts(ctx.desk.folder), watch.recipients()
    problems = [] if failure else [watch.refusal, watch.heartbeat_problem]
    return ctx.render_desk(
        "settings/alerts.html",
        422 if errors or failure else 200,
        done=ctx.query("done"),
        errors=errors,
        failure=failure,
        filled=filled or {"alerts_to": [", ".join(settings.to)]},
        heartbeat_host=settings.heartbeat_host,
        problems=[error_text(each) for each in problems if each],
        recipients=recipients,
    )
