"""The page of officers and their passkeys, and the signed-in officer's session.

A form that grants or revokes access carries a passkey's answer in `credential`. The challenge is
for that officer and that route, and is verified in the same transaction as the change.
"""

from collections.abc import Callable, Mapping
from typing import TypeVar

from starlette.exceptions import HTTPException
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from quorate_client import LocalError
from quorate_office.accounts.address import invitation_link
from quorate_office.accounts.model import (
    LINK_EVENTS,
    Accounts,
    Event,
    EventKind,
    Invitation,
    Officer,
    Rights,
    Role,
)
from quorate_office.accounts.names import MAX_NAME_CHARS
from quorate_operations.cluster_folder import RECOVERY_FILE
from quorate_proto.signing.confusables import tidy
from quorate_web.desk.fields import FieldError
from quorate_web.desk.hosted.access import access_of, signed_in
from quorate_web.desk.hosted.passkeys import REFUSED
from quorate_web.desk.hosted.sign_in import json_text
from quorate_web.desk.refusals import DeskError, describe_error
from quorate_web.desk.request import DeskContext, desk_page, offline_page
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.request import redirect

T = TypeVar("T")

PATH = "/settings/officers"
_EVENTS: Mapping[EventKind, Text] = {
    EventKind.INVITED: lazy("Invited %(name)s"),
    EventKind.CANCELLED: lazy("Cancelled the link for %(name)s"),
    EventKind.ENROLLED: lazy("Used their link, and made a passkey"),
    EventKind.RESET: lazy("Revoked the passkeys of %(name)s, and made a new link"),
    EventKind.REMOVED: lazy("Removed the officer %(name)s"),
    EventKind.PASSKEY_ADDED: lazy("Added a passkey"),
    EventKind.PASSKEY_REMOVED: lazy("Removed a passkey"),
    EventKind.SIGNED_IN: lazy("Signed in"),
    EventKind.CODES_DOWNLOADED: lazy("Opened or saved letters with voters' codes"),
    EventKind.KEY_DOWNLOADED: lazy("Saved a backup of the key of %(name)s"),
    EventKind.HANDOVER_DOWNLOADED: lazy("Saved the handover file, with the office key"),
    EventKind.ROLE_CHANGED: lazy("Changed the role of %(name)s"),
    EventKind.PROVIDER_SAVED: lazy("Let members sign in with %(name)s"),
    EventKind.PROVIDER_REMOVED: lazy("Turned off the members' sign-in"),
    EventKind.ACCOUNT_LINKED: lazy("Changed the account of number %(name)s on the member list"),
    EventKind.ACCOUNT_UNLINKED: lazy("Unlinked the account of number %(name)s on the member list"),
}


def _describe(event: Event) -> Text:
    if event.kind is EventKind.KEY_DOWNLOADED and event.subject.startswith(RECOVERY_FILE):
        return Text(lazy("Saved the file %(name)s").text, {"name": event.subject})
    return Text(_EVENTS[event.kind].text, {"name": event.subject or lazy("a new officer")})


async def _render(ctx: DeskContext, status: int = 200, **variables: object) -> Response:
    access = access_of(ctx)
    accounts = await access.accounts()
    me = signed_in(ctx).officer
    is_door = me.rights.role is Role.DOOR  # which sees only its own passkeys
    events = [(each, _describe(each)) for each in reversed(accounts.events) if not is_door]
    return ctx.render_desk(
        "hosted/officers.html",
        status,
        has_removed=bool(ctx.query("removed")),
        me=me,
        officers=[me] if is_door else accounts.officers,
        administrators=accounts.administrators(access.party.host),
        is_role_changed=bool(ctx.query("changed")),
        host=access.party.host,
        invitations=accounts.open_invitations(),
        changes=[each for each in events if each[0].kind.is_change],
        downloads=[each for each in events if each[0].kind is EventKind.CODES_DOWNLOADED],
        key_downloads=[each for each in events if each[0].kind is EventKind.KEY_DOWNLOADED],
        links=[each for each in events if each[0].kind in LINK_EVENTS],
        sign_ins=[each for each in events if each[0].kind is EventKind.SIGNED_IN],
        max_name=MAX_NAME_CHARS,
        **variables,
    )


@offline_page
async def officers(ctx: DeskContext) -> Response:
    """List the officers, their passkeys, the open invitations and the account log."""
    return await _render(ctx)


@offline_page
async def confirmation_options(ctx: DeskContext) -> Response:
    """Issue the challenge for the form that will be sent to the route in `path`."""
    party = access_of(ctx).party
    me = signed_in(ctx).officer
    purpose = f"confirm {me.id} {ctx.form.value('path')}"
    return json_text(party.request_options(purpose, me.passkeys_at(party.host)))


async def _confirmed(ctx: DeskContext, change: Callable[[Accounts, Officer], T]) -> T:
    """Apply a change as the signed-in officer, if their passkey has confirmed this form."""
    access = access_of(ctx)
    me = signed_in(ctx).officer
    purpose = f"confirm {me.id} {ctx.request.scope['path']}"
    if not (credential := ctx.form.value("credential")):
        raise DeskError(REFUSED)

    def apply(accounts: Accounts) -> T:
        officer, use = access.party.authenticate(purpose, credential, accounts)
        if officer.id != me.id:
            raise DeskError(REFUSED)
        accounts.record_use(use)
        return change(accounts, officer)

    return await access.change(apply)


async def confirm_key_download(ctx: DeskContext, title: str) -> None:
    """Log that a key leaves the desk, if the passkey has confirmed this form. Raises LocalError."""
    await _confirmed(ctx, lambda accounts, me: accounts.record_key_download(me, title))


async def confirm_handover(ctx: DeskContext) -> None:
    """Like `confirm_key_download`, for the file with the office key."""
    await _confirmed(ctx, lambda accounts, me: accounts.record_handover(me))


def _show_link(ctx: DeskContext, invitation: Invitation, token: str) -> Response:
    link = invitation_link(access_of(ctx).party.origin, token)
    return ctx.render_desk("hosted/link.html", invitation=invitation, link=link)


def _read_rights(ctx: DeskContext) -> Rights:
    """Return the form's role. The form of earlier releases has none, and means an administrator."""
    try:
        role = Role(ctx.form.value("role") or Role.ADMINISTRATOR)
    except ValueError:
        raise HTTPException(400) from None
    if role is not Role.DOOR:
        return Rights(role)
    return Rights(role, "shows_codes" in ctx.filled, "adds_members" in ctx.filled)


@desk_page
async def change_role(ctx: DeskContext) -> Response:
    """Change an officer's role."""
    other = ctx.form.value("officer")
    host = access_of(ctx).party.host
    if not ctx.form.value("role"):
        raise HTTPException(400)
    rights = _read_rights(ctx)
    await _confirmed(ctx, lambda it, me: it.set_rights(it.officer(other), rights, me, host))
    return redirect(PATH, changed="yes")


@desk_page
async def invite(ctx: DeskContext) -> Response:
    """Invite a new officer, and show the link."""
    name = ctx.form.value("invitee")
    rights = _read_rights(ctx)
    try:
        issued = await _confirmed(ctx, lambda accounts, me: accounts.invite(name, me, rights))
    except LocalError as error:
        errors = [FieldError("invitee", describe_error(error))]
        return await _render(ctx, 422, errors=errors, filled={"invitee": [name]}, chosen=rights)
    return _show_link(ctx, *issued)


@desk_page
async def reset(ctx: DeskContext) -> Response:
    """Revoke a colleague's passkeys, and show the link with which they make a new one."""
    other = ctx.form.value("officer")
    issued = await _confirmed(ctx, lambda accounts, me: accounts.reset(accounts.officer(other), me))
    return _show_link(ctx, *issued)


@desk_page
async def remove(ctx: DeskContext) -> Response:
    """Remove an officer."""
    other = ctx.form.value("officer")
    host = access_of(ctx).party.host
    await _confirmed(ctx, lambda accounts, me: accounts.remove(accounts.officer(other), me, host))
    if ctx.form.value("shut-out"):
        return redirect("/settings/shut-out", done="removed")
    return redirect(PATH, removed="yes")


@desk_page
async def cancel(ctx: DeskContext) -> Response:
    """End an invitation. That needs no confirmation, since it is easily made again."""
    digest = ctx.form.value("invitation")
    me = signed_in(ctx).officer
    await access_of(ctx).change(lambda accounts: accounts.cancel(digest, me))
    return redirect(PATH)


@desk_page
async def new_passkey(ctx: DeskContext) -> Response:
    """Offer to make a further passkey. The challenge on that page proves the confirmation."""
    party = access_of(ctx).party
    me = await _confirmed(ctx, lambda _, me: me)
    organisation = ctx.site.settings.organisation
    known = me.passkeys_at(party.host)
    options = party.creation_options(f"add {me.id}", me, organisation, known)
    return ctx.render_desk("hosted/new_passkey.html", options=options, max_label=MAX_NAME_CHARS)


@desk_page
async def add_passkey(ctx: DeskContext) -> Response:
    """Save a further passkey."""
    access = access_of(ctx)
    me = signed_in(ctx).officer

    def add(accounts: Accounts) -> None:
        if accounts.owner_of(signed_in(ctx).passkey.id) is None:  # revoked just now
            raise DeskError(REFUSED)
        credential = ctx.form.value("credential")
        passkey = access.party.register(f"add {me.id}", credential, accounts)
        label = "".join(filter(str.isprintable, tidy(ctx.form.value("label"))))
        passkey.label = label[:MAX_NAME_CHARS]
        accounts.add_passkey(accounts.officer(me.id), passkey)

    await access.change(add)
    return redirect(PATH)


@desk_page
async def remove_passkey(ctx: DeskContext) -> Response:
    """Remove one of the officer's own passkeys, which ends its sessions."""
    passkey = ctx.form.value("passkey")
    host = access_of(ctx).party.host
    await _confirmed(ctx, lambda accounts, me: accounts.remove_passkey(me, passkey, host))
    return redirect(PATH)


@offline_page
async def session(ctx: DeskContext) -> Response:
    """Tell a page's script when the session ends. A POST counts as activity, and a GET does not."""
    answer = {"left_s": int(access_of(ctx).sessions.left_s(signed_in(ctx).session))}
    return JSONResponse(answer | {"unreachable": True} if ctx.is_unreachable else answer)


@offline_page
async def sign_out(ctx: DeskContext) -> Response:
    """End the session."""
    response = redirect("/")
    access_of(ctx).sessions.end(ctx.request.headers, response)
    await access_of(ctx).save()
    return response


_POST = ["POST"]
ROUTES = [
    Route("/session", session, methods=["GET", "POST"]),
    Route("/sign-out", sign_out, methods=_POST),
    Route(PATH, officers),
    Route(f"{PATH}/options", confirmation_options, methods=_POST),
    Route(f"{PATH}/invite", invite, methods=_POST),
    Route(f"{PATH}/role", change_role, methods=_POST),
    Route(f"{PATH}/reset", reset, methods=_POST),
    Route(f"{PATH}/remove", remove, methods=_POST),
    Route(f"{PATH}/cancel", cancel, methods=_POST),
    Route(f"{PATH}/passkey/new", new_passkey, methods=_POST),
    Route(f"{PATH}/passkey/add", add_passkey, methods=_POST),
    Route(f"{PATH}/passkey/remove", remove_passkey, methods=_POST),
]
