"""Desk views of the sign-in to Microsoft 365.

The desk shows a short code, which the officer enters on Microsoft's page (the device code flow).
Meanwhile a job waits for Microsoft to grant the tokens. The desk has one attempt at a time.
"""

import asyncio
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from threading import Event

from starlette.responses import Response

from quorate_client import LocalError
from quorate_office.jobs.runner import Job
from quorate_office.mail import signing_in
from quorate_office.mail.entra import DeviceCode
from quorate_office.organisation.mail_account import SettingError
from quorate_office.organisation.microsoft_account import Application, load_sign_in
from quorate_web.desk.fields import FieldError
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

PATH = "/settings/mail/microsoft"
_ACCOUNT_PATH = "/settings/mail"
_ORIGIN_FIELDS = ("election", "kind")
"""The fields that name the mail page to return to."""


@dataclass(frozen=True, kw_only=True)
class MicrosoftPage(Page):
    """The form for the two ids of the organisation's registration with Microsoft."""

    template = "desk/mail/microsoft.html"

    failure: Text | None
    errors: Sequence[FieldError]
    filled: FormFields


@dataclass(frozen=True, kw_only=True)
class MicrosoftCodePage(Page):
    """The code to enter at Microsoft."""

    template = "desk/mail/microsoft_code.html"

    code: DeviceCode
    expires: datetime
    origin: Mapping[str, str]


@dataclass(slots=True)
class _Attempt:
    """One sign-in, and the job that waits for it."""

    pending: signing_in.PendingSignIn
    job: Job | None = None
    failure: Text | None = None

    def wait_for_officer(self, stop: Event) -> None:
        try:
            self.pending.finish(stop)
        except LocalError as error:
            self.failure = describe_error(error)

    @property
    def is_waiting(self) -> bool:
        return self.job is not None and not self.job.ended.is_set()


class _LatestAttempt:
    """Holds the latest attempt in the desk's state."""

    attempt: _Attempt | None = None

    def replace(self, attempt: _Attempt | None) -> None:
        """Stop the attempt so far, and keep this one instead."""
        if self.attempt is not None and self.attempt.job is not None:
            self.attempt.job.stop.set()
        self.attempt = attempt


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show the form, or the code that waits. With `begun`, show how that attempt has ended."""
    origin = {name: ctx.query(name) for name in _ORIGIN_FIELDS}
    has_begun = bool(ctx.query("begun"))
    attempt = ctx.desk.state.of(_LatestAttempt).attempt
    if attempt and attempt.is_waiting:
        if not has_begun:
            return redirect(PATH, begun="yes", language=ctx.chosen_language, **origin)
        code = attempt.pending.code
        expires = datetime.fromtimestamp(code.expires_at, UTC)
        return ctx.render_page(MicrosoftCodePage(code=code, expires=expires, origin=origin))
    if attempt and has_begun and not attempt.failure:
        return redirect(_ACCOUNT_PATH, language=ctx.chosen_language, **origin)

    filled = {name: [value] for name, value in origin.items()}
    if application := _last_application(ctx, attempt):
        filled["application"] = [application.id]
        filled["tenant"] = [application.tenant]
    failure = attempt.failure if attempt and has_begun else None
    return _show_form(ctx, filled, failure=failure)


def _last_application(ctx: DeskContext, attempt: _Attempt | None) -> Application | None:
    """Return the ids to fill the form with: those of a failed attempt, or else the stored ones."""
    if attempt and attempt.failure:
        return attempt.pending.application
    sign_in = load_sign_in(ctx.desk.folder)
    return sign_in.application if sign_in else None


def _show_form(
    ctx: DeskContext, filled: FormFields, *errors: FieldError, failure: Text | None = None
) -> Response:
    page = MicrosoftPage(failure=failure, errors=errors, filled=filled)
    return ctx.render_page(page, 422 if ctx.request.method == "POST" else 200)


@desk_page
async def begin(ctx: DeskContext) -> Response:
    """Get a code from Microsoft, and start the job that waits for it to be entered."""
    desk = ctx.desk
    try:
        application = Application(ctx.form.text("application"), ctx.form.text("tenant"))
        pending = await asyncio.to_thread(
            signing_in.PendingSignIn, desk.folder, application, is_hosted=desk.hosted
        )
    except SettingError as error:
        return _show_form(ctx, ctx.filled, FieldError(error.field, describe_error(error)))
    except LocalError as error:
        return _show_form(ctx, ctx.filled, failure=describe_error(error))
    attempt = _Attempt(pending)
    desk.state.of(_LatestAttempt).replace(attempt)
    job_name = f"microsoft sign-in:{secrets.token_hex()}"
    attempt.job = desk.state.jobs.start(job_name, attempt.wait_for_officer)
    return redirect(PATH, begun="yes", **_posted_origin(ctx))


@offline_page
async def cancel(ctx: DeskContext) -> Response:
    """Stop waiting for the code."""
    ctx.desk.state.of(_LatestAttempt).replace(None)
    return redirect(_ACCOUNT_PATH, **_posted_origin(ctx))


@desk_page
async def sign_out(ctx: DeskContext) -> Response:
    """Delete the account's tokens."""
    ctx.desk.state.of(_LatestAttempt).replace(None)
    await asyncio.to_thread(signing_in.sign_out, ctx.desk.folder)
    return redirect(_ACCOUNT_PATH)


def _posted_origin(ctx: DeskContext) -> dict[str, str]:
    return {name: ctx.form.value(name) for name in _ORIGIN_FIELDS}
