"""Desk views of the mail account. The password is stored, and never put on a page.

The officers of a hosted desk may not know its password, and have no access to its server. So they
cannot point a stored login at another server, nor name a mailbox on the server's disk.
"""

import asyncio
from dataclasses import replace

from starlette.responses import Response

from quorate_client import LocalError
from quorate_office.mail.providers import PROVIDERS, Provider, provider_of
from quorate_office.mail_account import (
    IMAP_PORTS,
    MailAccount,
    SettingError,
    check_line,
    parse_server,
)
from quorate_office.organisation import Organisation, load_password, save_password
from quorate_web.desk.fields import FieldError, FormError, read_number
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.forms import FormFields, form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.request import redirect

OTHER = "other"
_NO_PRESET = Provider("", "", "")


@desk_page
async def show(ctx: DeskContext) -> Response:
    """Show the account's form. `election` and `kind` name the mail page to return to."""
    account = ctx.desk.organisation.mail
    key = provider_of(account)
    usual = PROVIDERS.get(key, _NO_PRESET)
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
    return ctx.render_desk(
        "mail/account.html",
        422 if errors or failure else 200,
        account=Organisation.load(ctx.desk.folder).mail,
        done=ctx.query("done"),
        errors=errors,
        failure=failure,
        filled=filled,
        has_password=bool(load_password(ctx.desk.folder)),
        providers=PROVIDERS,
    )


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Store the account. With `do=test`, also send a mail to its own address."""
    password = form_value(ctx.filled, "password")
    filled = ctx.filled = {name: value for name, value in ctx.filled.items() if name != "password"}
    folder = ctx.desk.folder
    organisation = Organisation.load(folder)
    try:
        account = _read_account(filled, organisation.mail)
        check_line("password", password)
        if password and not account.user:
            account = replace(account, user=account.sender)
        is_moved = ctx.desk.hosted and _check_hosted_change(organisation.mail, account)
        is_same_host = account.host == organisation.mail.host and not is_moved
        keeps_password = is_same_host and load_password(folder)
        if account.user and not (password or keeps_password or account.token_command):
            return _form(ctx, filled, FieldError("password", lazy("Enter the password.")))
    except FormError as failure:
        return _form(ctx, filled, *failure.errors)
    except SettingError as failure:
        return _form(ctx, filled, FieldError(failure.field, describe_error(failure)))
    if is_moved:
        save_password(folder, "")
    replace(organisation, mail=account).save(folder)
    if password:
        save_password(folder, password)
    is_test = form_value(filled, "do") == "test"
    try:
        if is_test:
            await asyncio.to_thread(mailer_for(ctx.desk).send_test, account.sender)
    except LocalError as failure:
        return _form(ctx, filled, failure=describe_error(failure))
    election, kind = form_value(filled, "election"), form_value(filled, "kind")
    path = "/mail" if election else "/settings/mail"
    return redirect(path, election=election, kind=kind, done="tested" if is_test else "saved")


def _check_hosted_change(former: MailAccount, account: MailAccount) -> bool:
    """Return whether the login would go to a new server. Raises FormError for a refused change."""
    if account.bounces not in {"", former.bounces} and "://" not in account.bounces:
        raise FormError(FieldError("bounces", lazy("Enter the incoming mail server.")))
    is_moved = not _servers(account) <= _servers(former)
    if is_moved and account.token_command:
        refusal = lazy("Your operator has set up this account. Ask them to change its servers.")
        raise FormError(FieldError("provider", refusal))
    return is_moved


def _servers(account: MailAccount) -> set[tuple[str, int]]:
    """Return the hosts and ports that get the login. A known provider's count as one."""
    outgoing = [parse_server(account.server)] if account.server else []
    is_preset = any(
        (each.server, each.bounces) == (account.server, account.bounces)
        for each in PROVIDERS.values()
    )
    has_own = "://" in account.bounces and not is_preset
    incoming = [parse_server(account.bounces, IMAP_PORTS)] if has_own else []
    return {(each.host, each.port) for each in (*outgoing, *incoming)}


def _read_account(filled: FormFields, former: MailAccount) -> MailAccount:
    """Return the form's account. What is left empty is the provider's usual value."""

    def value(name: str) -> str:
        return form_value(filled, name).strip()

    usual = PROVIDERS.get(value("provider"), _NO_PRESET)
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
    is_bare_host = bounces not in {"", former.bounces} and "/" not in bounces
    return replace(
        former,
        server=usual.server or value("server"),
        user=value("user") if is_other else value("sender"),
        sender=value("sender"),
        rate=read_number("rate", value("rate") or str(usual.rate)),
        daily_limit=read_number("daily_limit", value("daily_limit") or str(usual.daily_limit)),
        bounces=f"imaps://{bounces}" if is_bare_host else bounces,
    )
