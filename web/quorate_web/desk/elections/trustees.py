"""Desk actions for trustees who have links: inviting, reminding, and declaring a key lost."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial

from starlette.responses import Response

from quorate_client import LocalError
from quorate_office.letters.mailing import parse_root_url
from quorate_office.organisation.mail_account import parse_email
from quorate_office.relay.officer import TrusteeRelay
from quorate_office.sealed import opening
from quorate_office.sealed.election_files import load_setup
from quorate_web.desk.elections.sealed import show_setup
from quorate_web.desk.fields import DeskForm, FieldError, FormError
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page, require_confirmed
from quorate_web.server.request import redirect


@dataclass(frozen=True)
class InvitationForm:
    """The voting site's address, and each trustee's e-mail address, which may be empty."""

    site: str
    addresses: Mapping[str, str]


def parse_invitation(form: DeskForm) -> InvitationForm:
    """Read the trustees' addresses. Raises FormError, or LocalError once it is announced."""
    errors = list[FieldError]()

    def check(field: str, parse: Callable[[str], object]) -> None:
        try:
            parse(form.text(field))
        except LocalError as error:
            if form.value("name"):  # sent from an election's page, and so not shown again
                raise
            errors.append(FieldError(field, describe_error(error)))

    addresses = dict[str, str]()
    for index, trustee in enumerate(form.values("trustee")):
        field = f"email{index}"
        addresses[trustee] = form.text(field)
        if addresses[trustee]:
            check(field, parse_email)
    check("site", parse_root_url)
    if errors:
        raise FormError(*errors)
    return InvitationForm(form.text("site"), addresses)


@desk_page
async def invite(ctx: DeskContext) -> Response:
    """Store the trustees' addresses and make their links. A job sends the mails."""
    relay = _relay(ctx)
    try:
        form = parse_invitation(ctx.form_with_site("site"))
    except FormError as invalid:
        return await show_setup(ctx, relay.setup.file.name, errors=invalid.errors)
    await ctx.desk.run(lambda client: relay.invite(client, form.site, form.addresses))
    return _back(ctx)


@desk_page
async def remind(ctx: DeskContext) -> Response:
    """Mail the trustees whose turn it is once more."""
    relay = _relay(ctx)
    await ctx.desk.run(lambda _: relay.remind())
    return _back(ctx)


@desk_page
async def renew_link(ctx: DeskContext) -> Response:
    """Replace a trustee's link."""
    relay = _relay(ctx)
    name = ctx.form.value("trustee")
    await ctx.desk.run(lambda client: relay.renew_link(client, name))
    return _back(ctx)


@desk_page
async def declare_lost(ctx: DeskContext) -> Response:
    """Accept an offer to stand in. If it is no longer waiting, show the election."""
    require_confirmed(ctx)
    relay = _relay(ctx)
    progress = await ctx.desk.run(relay.progress)
    for offer in progress.offers:
        if offer.takes.action_id.hex() == ctx.form.value("offer"):
            result = await ctx.desk.run(partial(opening.declare_lost, loss=offer))
            return ctx.after_action(result, lambda: _back(ctx))
    return _back(ctx)


def _relay(ctx: DeskContext) -> TrusteeRelay:
    setup, _ = load_setup(ctx.desk.folder, ctx.form.value("file"))
    return TrusteeRelay(setup.file)


def _back(ctx: DeskContext) -> Response:
    """Return to the setup's page, which leads on to the election once it is announced."""
    return redirect("/sealed", file=ctx.form.value("file"))
