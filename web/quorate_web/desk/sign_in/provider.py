"""Desk views of the sign-in provider. The client secret is stored, and never put on a page."""

import asyncio
import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from starlette.responses import Response

from quorate_client import LocalError
from quorate_office import sign_in
from quorate_office.accounts.model import EventKind
from quorate_office.organisation.mail_account import SettingError
from quorate_office.sign_in import Kind, Provider
from quorate_office.sign_in.settings import GOOGLE
from quorate_office.sign_in.trial import SetupStatus, setup_status
from quorate_web.desk.account_log import record
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page, offline_page
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

PATH = "/settings/sign-in"
_ENTRA_ISSUER = "https://login.microsoftonline.com/{}/v2.0"
_TENANT = re.compile("[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_USUAL_NAMES = {"google": "Google", "entra": "Microsoft", "oidc": "", "github": "GitHub"}
"""The choices of the form's field `provider`, each with the name that members see by default."""
_ISSUER_FIELDS = {"entra": "tenant", "github": "server"}
"""The field from which the issuer is made, for the choices where that is not `issuer`."""
_FOLDED_FIELDS = {"claim", "ca", "server", "trusts_addresses", "trusts_unverified", "keeps_login"}


@dataclass(frozen=True, kw_only=True)
class ProviderPage(Page):
    """The provider's settings, and the officer's test of them."""

    template = "desk/sign_in/provider.html"
    setup: SetupStatus
    done: str
    filled: FormFields
    errors: Sequence[FieldError]
    failure: Text | None
    """Why the check after saving has failed."""
    test_problem: Text | None
    """Why the officer's last test has failed."""
    test_time: datetime | None
    shows_more_settings: bool
    """Whether the fold "More settings" is open, because a field in it has a value or an error."""


@offline_page
async def show(ctx: DeskContext) -> Response:
    """Show the provider's form, or what a desk without a portal needs."""
    provider = await asyncio.to_thread(sign_in.load_provider, ctx.desk.folder)
    return await _render_form(ctx, _as_fields(provider) if provider else {})


@desk_page
async def save(ctx: DeskContext) -> Response:
    """Store the provider, and check that it answers."""
    form = ctx.form
    # From here on, no page that shows the form again has the secret.
    ctx.filled = {name: values for name, values in ctx.filled.items() if name != "client_secret"}
    if not ctx.desk.portal_url:
        return redirect(PATH)
    try:
        typed = parse_provider(form)
        provider = await asyncio.to_thread(sign_in.save_provider, ctx.desk.folder, typed)
    except FormError as error:
        return await _render_form(ctx, ctx.filled, errors=error.errors)
    except SettingError as error:
        return await _render_form(ctx, ctx.filled, errors=[_as_field_error(error, form)])
    await record(ctx, EventKind.PROVIDER_SAVED, provider.issuer or provider.name)
    try:
        address = sign_in.redirect_address(ctx.desk.portal_url)
        await asyncio.to_thread(sign_in.check_provider, provider, address)
    except LocalError as error:
        return await _render_form(ctx, ctx.filled, failure=describe_error(error))
    return redirect(PATH, done="saved")


@desk_page
async def turn_off(ctx: DeskContext) -> Response:
    """Forget the provider and its secret."""
    if not confirmed(ctx):
        return redirect(PATH)
    await asyncio.to_thread(sign_in.remove_provider, ctx.desk.folder)
    await record(ctx, EventKind.PROVIDER_REMOVED, "")
    return redirect(PATH, done="off")


def parse_provider(form: Form) -> Provider:
    """Read the form. Fields that do not apply to the chosen provider are ignored.

    Raises FormError.
    """
    choice = form.text("provider")
    if choice not in _USUAL_NAMES:
        raise FormError(FieldError("provider", lazy("Choose your provider.")))
    is_github = choice == "github"
    is_other_oidc = choice == "oidc"
    return Provider(
        kind=Kind.GITHUB if is_github else Kind.OIDC,
        name=form.text("name") or _USUAL_NAMES[choice],
        issuer=_parse_issuer(form, choice),
        client_id=form.text("client_id"),
        client_secret=form.text("client_secret"),
        claim="" if is_github else form.text("claim"),
        ca=form.text("ca"),
        trusts_addresses=is_other_oidc and bool(form.text("trusts_addresses")),
        trusts_unverified=is_other_oidc and bool(form.text("trusts_unverified")),
        fresh_login=not form.text("keeps_login"),
    )


def _parse_issuer(form: Form, choice: str) -> str:
    if choice == "google":
        return GOOGLE
    if choice == "github":
        return form.text("server")
    if choice == "entra":
        tenant = form.text("tenant").lower()
        if not _TENANT.fullmatch(tenant):
            wrong = lazy("Enter the tenant's id, which has 32 letters and digits and four dashes.")
            raise FormError(FieldError("tenant", wrong))
        return _ENTRA_ISSUER.format(tenant)
    return form.text("issuer")


def _as_field_error(error: SettingError, form: Form) -> FieldError:
    field = error.field
    if field == "issuer":
        field = _ISSUER_FIELDS.get(form.value("provider"), "issuer")
    return FieldError(field, describe_error(error))


def _as_fields(provider: Provider) -> FormFields:
    """Return the form from which `parse_provider` would read a provider, without its secret."""
    tenant = _tenant_of(provider.issuer)
    if provider.kind is Kind.GITHUB:
        choice = "github"
    elif tenant:
        choice = "entra"
    elif provider.issuer == GOOGLE:
        choice = "google"
    else:
        choice = "oidc"
    fields = {
        "provider": choice,
        "name": "" if provider.name == _USUAL_NAMES[choice] else provider.name,
        "issuer": provider.issuer if choice == "oidc" else "",
        "server": provider.issuer if choice == "github" else "",
        "tenant": tenant,
        "client_id": provider.client_id,
        "claim": provider.claim,
        "ca": provider.ca,
        "trusts_addresses": "yes" if provider.trusts_addresses else "",
        "trusts_unverified": "yes" if provider.trusts_unverified else "",
        "keeps_login": "" if provider.fresh_login else "yes",
    }
    return {name: [value] for name, value in fields.items()}


def _tenant_of(issuer: str) -> str:
    """Return the tenant if the issuer is one that the form makes for Entra, and otherwise ""."""
    match = _TENANT.search(issuer)
    return match[0] if match and issuer == _ENTRA_ISSUER.format(match[0]) else ""


async def _render_form(
    ctx: DeskContext,
    filled: FormFields,
    *,
    errors: Sequence[FieldError] = (),
    failure: Text | None = None,
) -> Response:
    setup = await asyncio.to_thread(setup_status, ctx.desk.folder, ctx.desk.portal_url)
    test = setup.last_test
    has_folded_error = any(error.field in _FOLDED_FIELDS for error in errors)
    has_folded_value = any(Form(filled).is_set(name) for name in _FOLDED_FIELDS)
    page = ProviderPage(
        setup=setup,
        done=ctx.query("done"),
        filled=filled,
        errors=errors,
        failure=failure,
        test_problem=error_text(test.problem) if test and test.problem else None,
        test_time=datetime.fromtimestamp(test.at, UTC) if test else None,
        shows_more_settings=has_folded_error or has_folded_value,
    )
    return ctx.render_page(page, 422 if errors or failure else 200)
