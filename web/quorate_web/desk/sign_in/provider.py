"""Desk views of the sign-in provider. The client secret is stored, and never put on a page."""

import asyncio
import re
from datetime import UTC, datetime

from starlette.responses import Response

from quorate_client import LocalError
from quorate_office import sign_in
from quorate_office.accounts.model import EventKind
from quorate_office.organisation.mail_account import SettingError
from quorate_office.sign_in import Kind, Provider
from quorate_web.desk.account_log import record
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page, offline_page
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

PATH = "/settings/sign-in"
_GOOGLE = "https://accounts.google.com"
_ENTRA = "https://login.microsoftonline.com/{}/v2.0"
_TENANT = re.compile("[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_NAMES = {"google": "Google", "entra": "Microsoft", "oidc": "", "github": "GitHub"}
"""The form's providers, each with its usual name."""
_ISSUER_FIELDS = {"entra": "tenant", "github": "server"}


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show the provider's form, or what a desk without a portal needs."""
    provider = await asyncio.to_thread(sign_in.load_provider, ctx.desk.folder)
    return await _form(ctx, _as_fields(provider) if provider else {})


def _as_fields(provider: Provider) -> FormFields:
    found = _TENANT.search(provider.issuer)
    tenant = found[0] if found and provider.issuer == _ENTRA.format(found[0]) else ""
    key = "entra" if tenant else "google" if provider.issuer == _GOOGLE else "oidc"
    key = "github" if provider.kind is Kind.GITHUB else key
    fields = {
        "provider": key,
        "name": "" if provider.name == _NAMES[key] else provider.name,
        "issuer": provider.issuer if key == "oidc" else "",
        "server": provider.issuer if key == "github" else "",
        "tenant": tenant,
        "client_id": provider.client_id,
        "claim": provider.claim,
        "ca": provider.ca,
        "trusts_addresses": "yes" * provider.trusts_addresses,
        "trusts_unverified": "yes" * provider.trusts_unverified,
        "keeps_login": "" if provider.fresh_login else "yes",
    }
    return {name: [value] for name, value in fields.items()}


async def _form(
    ctx: DeskContext, filled: FormFields, *errors: FieldError, failure: Text | None = None
) -> Response:
    folder = ctx.desk.folder
    portal = ctx.desk.portal_url
    provider = await asyncio.to_thread(sign_in.load_provider, folder)
    is_on = bool(provider and portal)
    test = await asyncio.to_thread(sign_in.last_test, folder) if is_on else None
    return ctx.render_desk(
        "sign_in/provider.html",
        422 if errors or failure else 200,
        done=ctx.query("done"),
        errors=errors,
        failure=failure,
        filled=filled,
        redirect_address=portal and sign_in.redirect_address(portal),
        saved=provider.name if provider else "",
        test=test,
        test_link=await asyncio.to_thread(sign_in.test_link, folder, portal) if is_on else "",
        test_problem=test and test.problem and error_text(test.problem),
        test_time=test and datetime.fromtimestamp(test.at, UTC),
    )


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Store the provider, and check that it answers."""
    secret = ctx.form.text("client_secret")
    filled = ctx.filled = {name: it for name, it in ctx.filled.items() if name != "client_secret"}
    if not ctx.desk.portal_url:
        return redirect(PATH)
    try:
        typed = _read_provider(filled, secret)
        provider = await asyncio.to_thread(sign_in.save_provider, ctx.desk.folder, typed)
    except FormError as failure:
        return await _form(ctx, filled, *failure.errors)
    except SettingError as failure:
        issuer = _ISSUER_FIELDS.get(form_value(filled, "provider"), "issuer")
        field = issuer if failure.field == "issuer" else failure.field
        return await _form(ctx, filled, FieldError(field, describe_error(failure)))
    await record(ctx, EventKind.PROVIDER_SAVED, provider.issuer or provider.name)
    try:
        address = sign_in.redirect_address(ctx.desk.portal_url)
        await asyncio.to_thread(sign_in.check_provider, provider, address)
    except LocalError as failure:
        return await _form(ctx, filled, failure=describe_error(failure))
    return redirect(PATH, done="saved")


def _read_provider(filled: FormFields, secret: str) -> Provider:
    def value(name: str) -> str:
        return form_value(filled, name).strip()

    key = value("provider")
    tenant = value("tenant").lower()
    if key not in _NAMES:
        raise FormError(FieldError("provider", lazy("Choose your provider.")))
    if key == "entra" and not _TENANT.fullmatch(tenant):
        wrong = lazy("Enter the tenant's id, which has 32 letters and digits and four dashes.")
        raise FormError(FieldError("tenant", wrong))
    issuers = {"google": _GOOGLE, "entra": _ENTRA.format(tenant), "github": value("server")}
    return Provider(
        kind=Kind.GITHUB if key == "github" else Kind.OIDC,
        name=value("name") or _NAMES[key],
        issuer=issuers.get(key, value("issuer")),
        client_id=value("client_id"),
        client_secret=secret,
        claim="" if key == "github" else value("claim"),
        ca=value("ca"),
        trusts_addresses=key == "oidc" and bool(value("trusts_addresses")),
        trusts_unverified=key == "oidc" and bool(value("trusts_unverified")),
        fresh_login=not value("keeps_login"),
    )


@desk_page
async def turn_off(ctx: DeskContext) -> Response:
    """Forget the provider and its secret."""
    if not confirmed(ctx):
        return redirect(PATH)
    await asyncio.to_thread(sign_in.remove_provider, ctx.desk.folder)
    await record(ctx, EventKind.PROVIDER_REMOVED, "")
    return redirect(PATH, done="off")
