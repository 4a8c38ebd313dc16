"""Desk views of the mail account. The password is stored, and never put on a page."""

import asyncio
import re
from dataclasses import replace

from starlette.responses import Response

from quorate_client import LocalError
from quorate_common.commands import command_output
from quorate_office.mail.account import save_account
from quorate_office.mail.providers import MICROSOFT, PROVIDERS, Provider, provider_in, provider_of
from quorate_office.organisation.mail_account import MailAccount, SettingError
from quorate_office.organisation.microsoft_account import SignIn
from quorate_office.organisation.settings import Organisation, load_password
from quorate_web.desk.fields import FieldError, FormError, read_number
from quorate_web.desk.mail.mail_state import mailbox_failure, mailer_for
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

OTHER = "other"
_BARE_HOST = re.compile(r"[^/]+|\w[\w-]*\.[\w.:-]+/.*")
_NO_PRESET = Provider("", "", "")


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show the account's form. `election` and `kind` name the mail page to return to."""
    account = ctx.desk.organisation.mail
    sign_in = mailer_for(ctx.desk).sign_in()
    key = MICROSOFT if sign_in else provider_of(account)
    usual = provider_in(sign_in.cloud) if sign_in else PROVIDERS.get(key, _NO_PRESET)
    fields = {
        "provider": key or (OTHER if account.server else ""),
        "sender": account.sender,
        "server": "" if key else account.server,
        "user": "" if key else account.user,
        "rate": "" if account.rate == usual.rate else str(account.rate),
        "daily_limit": "" if account.daily_limit == usual.daily_limit else str(account.daily_limit),
        "bounces": "" if account.bounces == usual.bounces else account.bounces,
        "read_bounces": "yes" if account.bounces else "",
        "election": ctx.query("election"),
        "kind": ctx.query("kind"),
    }
    return _form(ctx, {name: [value] for name, value in fields.items()})


def _form(
    ctx: DeskContext, filled: FormFields, *errors: FieldError, failure: Text | None = None
) -> Response:
    mailer = mailer_for(ctx.desk)
    sign_in = mailer.sign_in()
    return ctx.render_desk(
        "mail/account.html",
        422 if errors or failure else 200,
        account=mailer.organisation.mail,
        done=ctx.query("done"),
        errors=errors,
        failure=failure,
        filled=filled,
        has_password=bool(load_password(ctx.desk.folder)),
        mailbox=None if failure else mailbox_failure(mailer),
        providers=PROVIDERS,
        sign_in=sign_in,
        sign_in_problem=sign_in and sign_in.problem and error_text(sign_in.problem),
    )


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Store the account. With `do=test`, also send a mail to its own address."""
    password = ctx.form.value("password")
    filled = ctx.filled = {name: value for name, value in ctx.filled.items() if name != "password"}
    keeps_sign_in = form_value(filled, "provider") == MICROSOFT and not password
    sign_in = mailer_for(ctx.desk).sign_in() if keeps_sign_in else None

    def change(stored: Organisation) -> Organisation:
        account = _read_account(filled, stored.mail, sign_in, has_password=bool(password))
        return replace(stored, mail=account)

    is_test = form_value(filled, "do") == "test"
    try:
        problem = await asyncio.to_thread(
            save_account,
            ctx.desk.folder,
            change,
            password=password or None,
            needs_password=True,
            is_hosted=ctx.desk.hosted,
            run_command=command_output,
        )
    except FormError as failure:
        return _form(ctx, filled, *failure.errors)
    except SettingError as failure:
        return _form(ctx, filled, FieldError(failure.field, describe_error(failure)))
    try:
        if is_test:
            await asyncio.to_thread(mailer_for(ctx.desk).send_test)
    except LocalError as failure:
        return _form(ctx, filled, failure=describe_error(failure))
    if problem:
        return _form(ctx, filled, failure=error_text(problem))
    election = form_value(filled, "election")
    kind = form_value(filled, "kind")
    path = "/mail" if election else "/settings/mail"
    return redirect(path, election=election, kind=kind, done="tested" if is_test else "saved")


def _read_account(
    filled: FormFields, former: MailAccount, sign_in: SignIn | None, *, has_password: bool
) -> MailAccount:
    """Return the form's account. What is left empty is the provider's usual value."""

    def value(name: str) -> str:
        return form_value(filled, name).strip()

    usual = provider_in(sign_in.cloud) if sign_in else PROVIDERS.get(value("provider"), _NO_PRESET)
    is_other = usual is _NO_PRESET
    required = {
        "provider": lazy("Choose your provider."),
        "sender": lazy("Enter your e-mail address."),
    }
    if value("provider") and is_other:
        required["server"] = lazy("Enter the outgoing mail server.")
    if value("read_bounces") and is_other:
        required["bounces"] = lazy("Enter the incoming mail server.")
    if errors := [FieldError(name, text) for name, text in required.items() if not value(name)]:
        raise FormError(*errors)
    bounces = (value("bounces") or usual.bounces) if value("read_bounces") else ""
    is_bare_host = bounces != former.bounces and _BARE_HOST.fullmatch(bounces) is not None
    user = sign_in.user if sign_in else value("user" if is_other else "sender")
    return replace(
        former,
        server=usual.server or value("server"),
        user=user or (value("sender") if has_password else ""),
        sender=value("sender"),
        rate=read_number("rate", value("rate") or str(usual.rate)),
        daily_limit=read_number("daily_limit", value("daily_limit") or str(usual.daily_limit)),
        bounces=f"imaps://{bounces}" if is_bare_host else bounces,
    )
