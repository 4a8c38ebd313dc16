"""Desk views of the sign-in to Microsoft 365. A job waits while the officer enters the code."""

import asyncio
import secrets
from dataclasses import dataclass
from datetime import UTC, datetime
from threading import Event

from starlette.responses import Response

from quorate_client import LocalError
from quorate_office.jobs.runner import Job
from quorate_office.mail import signing_in
from quorate_office.organisation.mail_account import SettingError
from quorate_office.organisation.microsoft_account import Application, load_sign_in
from quorate_web.desk.fields import FieldError
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text
from quorate_web.server.request import redirect

PATH = "/settings/mail/microsoft"
_ACCOUNT_PATH = "/settings/mail"
_ORIGIN = ("election", "kind")
"""The fields that name the mail page to return to."""


@dataclass(slots=True)
class _Attempt:
    pending: signing_in.PendingSignIn
    job: Job | None = None
    failure: Text | None = None

    def work(self, stop: Event) -> None:
        try:
            self.pending.finish(stop)
        except LocalError as error:
            self.failure = describe_error(error)

    @property
    def is_waiting(self) -> bool:
        return self.job is not None and not self.job.ended.is_set()


class _Signing:
    """The desk's latest attempt."""

    attempt: _Attempt | None = None

    def replace(self, attempt: _Attempt | None) -> None:
        if self.attempt is not None and self.attempt.job is not None:
            self.attempt.job.stop.set()
        self.attempt = attempt


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show the form, or the code that waits. With `begun`, show how that attempt has ended."""
    origin = {name: ctx.query(name) for name in _ORIGIN}
    attempt = ctx.desk.state.of(_Signing).attempt
    if attempt and attempt.is_waiting:
        if not ctx.query("begun"):
            return redirect(PATH, begun="yes", language=ctx.chosen, **origin)
        code = attempt.pending.code
        expires = datetime.fromtimestamp(code.expires_at, UTC)
        return ctx.render_desk(
            "mail/microsoft_code.html", code=code, expires=expires, origin=origin
        )
    ended = attempt if ctx.query("begun") else None
    if ended and not ended.failure:
        return redirect(_ACCOUNT_PATH, language=ctx.chosen, **origin)
    known = attempt.pending if attempt and attempt.failure else load_sign_in(ctx.desk.folder)
    ids = {"application": known.application.id, "tenant": known.application.tenant} if known else {}
    filled = {name: [value] for name, value in (origin | ids).items()}
    return _form(ctx, filled, failure=ended.failure if ended else None)


def _form(
    ctx: DeskContext, filled: FormFields, *errors: FieldError, failure: Text | None = None
) -> Response:
    status = 422 if ctx.request.method == "POST" else 200
    return ctx.render_desk(
        "mail/microsoft.html", status, errors=errors, failure=failure, filled=filled
    )


@desk_page
async def begin(ctx: DeskContext) -> Response:
    """Get a code from Microsoft, and start the job that waits for it to be entered."""
    desk = ctx.desk
    try:
        ids = (ctx.form.text(name) for name in ("application", "tenant"))
        pending = await asyncio.to_thread(
            signing_in.PendingSignIn, desk.folder, Application(*ids), is_hosted=desk.hosted
        )
    except SettingError as error:
        return _form(ctx, ctx.filled, FieldError(error.field, describe_error(error)))
    except LocalError as error:
        return _form(ctx, ctx.filled, failure=describe_error(error))
    desk.state.of(_Signing).replace(attempt := _Attempt(pending))
    attempt.job = desk.state.jobs.start(f"microsoft sign-in:{secrets.token_hex()}", attempt.work)
    return redirect(PATH, begun="yes", **_origin(ctx))


@offline_page
async def cancel(ctx: DeskContext) -> Response:
    """Stop waiting for the code."""
    ctx.desk.state.of(_Signing).replace(None)
    return redirect(_ACCOUNT_PATH, **_origin(ctx))


@desk_page
async def sign_out(ctx: DeskContext) -> Response:
    """Delete the account's tokens."""
    ctx.desk.state.of(_Signing).replace(None)
    await asyncio.to_thread(signing_in.sign_out, ctx.desk.folder)
    return redirect(_ACCOUNT_PATH)


def _origin(ctx: DeskContext) -> dict[str, str]:
    return {name: ctx.form.value(name) for name in _ORIGIN}
