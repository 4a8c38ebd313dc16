"""Desk actions for trustees who have links: inviting, reminding, and declaring a key lost."""

from starlette.responses import Response

from quorate_client import LocalError
from quorate_office.letters.mailing import parse_root_url
from quorate_office.organisation.mail_account import parse_email
from quorate_office.relay.officer import TrusteeRelay
from quorate_office.sealed import opening
from quorate_office.sealed.election_files import load_setup
from quorate_web.desk.elections.sealed import check_confirmed, show_setup
from quorate_web.desk.fields import FieldError
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.request import redirect


@desk_page
async def invite(ctx: DeskContext) -> Response:
    """Store the trustees' addresses and make their links. A job sends the mails."""
    relay = _relay(ctx)
    errors = list[FieldError]()
    typed = dict[str, str]()
    names = ctx.filled.get("trustee", ())
    fields = {f"email{number}": parse_email for number in range(len(names))}
    for field, parse in (fields | {"site": parse_root_url}).items():
        typed[field] = ctx.form.text(field)
        try:
            if typed[field] or field == "site":
                parse(typed[field])
        except LocalError as error:
            if ctx.form.value("name"):
                raise
            errors.append(FieldError(field, describe_error(error)))
    if errors:
        return await show_setup(ctx, relay.setup.file.name, 422, errors=errors)
    addresses = {name: typed[field] for name, field in zip(names, fields, strict=True)}
    await ctx.desk.run(lambda client: relay.invite(client, typed["site"], addresses))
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
    check_confirmed(ctx)
    relay = _relay(ctx)
    chosen = ctx.form.value("offer")
    offers = (await ctx.desk.run(relay.progress)).offers
    offer = next((each for each in offers if each.takes.action_id.hex() == chosen), None)
    if offer is None:
        return _back(ctx)
    act = await ctx.desk.run(lambda client: opening.declare_lost(client, offer))
    return ctx.after_action(act, lambda: _back(ctx))


def _relay(ctx: DeskContext) -> TrusteeRelay:
    return TrusteeRelay(load_setup(ctx.desk.folder, ctx.form.value("file"))[0].file)


def _back(ctx: DeskContext) -> Response:
    """Return to the setup's page, which leads on to the election once it is announced."""
    return redirect("/sealed", file=ctx.form.value("file"))
