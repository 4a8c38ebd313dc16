"""The public routes: signing in, and accepting an invitation. `desk-passkeys.js` calls them.

Attempts are rate-limited by client address. One that names a registered passkey or an open
invitation counts in a bucket of its own. Nobody can guess either, so an outsider cannot lock an
officer out, not even from the same network. Asking for a challenge costs no more than a refusal
would, and has no limit.
"""

from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import wraps

from starlette.exceptions import HTTPException
from starlette.requests import ClientDisconnect, Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from quorate_client import LocalError, NotDone, Unknown
from quorate_common.logs import once_a_minute
from quorate_office.accounts.address import INVITATION_PATH
from quorate_office.accounts.model import Accounts, Invitation, Passkey
from quorate_office.accounts.names import MAX_NAME_CHARS
from quorate_office.accounts.store import AccountsUnavailableError
from quorate_web.desk.hosted.access import access_of
from quorate_web.desk.hosted.passkeys import UNKNOWN, passkey_id
from quorate_web.desk.manual import GUIDES
from quorate_web.desk.refusals import NO_MAJORITY, DeskError, describe_error
from quorate_web.desk.request import DeskContext
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.messages import http_error_text
from quorate_web.server.middleware.rate_limit import Rate
from quorate_web.server.page import Page
from quorate_web.server.request import LOGIN_ERRORS, Endpoint, read_form

_log = once_a_minute(__name__)

ATTEMPTS = Rate(20, 10, "the limit on attempts to sign in to the desk")
_SIGN_IN = "sign in"
_UNAVAILABLE = lazy(
    "The desk cannot read or save its accounts. Tell the person who runs the server."
)
_INVALID_LINK = lazy(
    "This link does not work any more. It has been used, has expired, or was replaced by a newer "
    "one. If you have made your passkey, sign in. If not, ask for a new link."
)


@dataclass(frozen=True, kw_only=True)
class SignInPage(Page):
    """The button that signs in with a passkey."""

    template = "desk/hosted/sign_in.html"

    is_unsent: bool
    """Whether this page answers a form, which was therefore not carried out."""
    guide: str = GUIDES["/sign-in"]
    """The page appears under any address, so its guide cannot be found by the path."""


@dataclass(frozen=True, kw_only=True)
class InvitationPage(Page):
    """The form with which an invited officer makes their passkey."""

    template = "desk/hosted/invitation.html"

    max_name: int = MAX_NAME_CHARS


class _TooOftenError(Exception):
    """The rate limit is reached."""


def _public(view: Callable[[DeskContext], Awaitable[Response]]) -> Endpoint:
    """Make an endpoint of a view that needs no session. Its errors are answered as JSON."""

    @wraps(view)
    async def endpoint(request: Request) -> Response:
        with suppress(LocalError):  # officers see what is damaged once they have signed in
            request.app.state.site = request.app.state.site.with_current_organisation()
        ctx = DeskContext(request, {}, {})
        try:
            ctx.filled, _ = await read_form(request, max_files=0)
            return await view(ctx)
        except ClientDisconnect:
            return Response(status_code=400)
        except HTTPException as error:
            return _refusal(ctx, http_error_text(error.status_code), error.status_code)
        except _TooOftenError:
            return _refusal(ctx, LOGIN_ERRORS["often"], 429, {"Retry-After": "60"})
        except AccountsUnavailableError as error:
            _log.warning(str(error))
            return _refusal(ctx, _UNAVAILABLE, 503)
        except LocalError as error:
            status = 503 if isinstance(error, NotDone | Unknown) else 403
            return _refusal(ctx, describe_error(error), status)

    return endpoint


def _refusal(
    ctx: DeskContext, text: Text, status: int, headers: Mapping[str, str] | None = None
) -> Response:
    message = ctx.site.renderer.localizers[ctx.language].render(text)
    return JSONResponse({"error": message}, status, headers)


def _count_attempt(ctx: DeskContext, known_id: str) -> None:
    """Apply the rate limit to a known passkey or invitation, or else to the client's address."""
    bucket = f"known {known_id}" if known_id else ""
    if not ctx.allows(ATTEMPTS, bucket):
        raise _TooOftenError


def json_text(document: str) -> Response:
    """Respond with JSON that is encoded already."""
    return Response(document, media_type="application/json")


async def _start_session(ctx: DeskContext, passkey_id: str, *, is_sign_in: bool) -> Response:
    access = access_of(ctx)
    response = JSONResponse({})
    access.sessions.end(ctx.request.headers)
    access.sessions.begin(passkey_id, response, is_sign_in=is_sign_in)
    await access.save()
    return response


@_public
async def sign_in_page(ctx: DeskContext) -> Response:
    """Offer to sign in. `gate.py` shows this in place of any page that needs a session."""
    is_unsent = getattr(ctx.request.state, "is_unsent", False)
    return ctx.render_page(SignInPage(is_unsent=is_unsent), 403)


@_public
async def sign_in_options(ctx: DeskContext) -> Response:
    """Issue a challenge that any officer's passkey may answer."""
    return json_text(access_of(ctx).party.request_options(_SIGN_IN))


@_public
async def sign_in(ctx: DeskContext) -> Response:
    """Start a session for the passkey that has answered."""
    access = access_of(ctx)
    credential = ctx.form.value("credential")
    accounts = await access.accounts()
    owned = accounts.owner_of(passkey_id(credential))
    _count_attempt(ctx, owned.passkey.id if owned else "")
    if owned is None:
        # Without a majority, this desk's copy may lack a passkey that was made at another.
        raise DeskError(NO_MAJORITY if ctx.is_unreachable else UNKNOWN)
    verified_id = await access.authenticate(_SIGN_IN, credential)
    return await _start_session(ctx, verified_id, is_sign_in=True)


@_public
async def invitation_page(ctx: DeskContext) -> Response:
    """Show the form of an invitation. It is the same for all: the token is in the fragment."""
    return ctx.render_page(InvitationPage())


async def _require_invitation(ctx: DeskContext) -> tuple[Accounts, Invitation]:
    """Return the accounts, and the open invitation of the form's token. Raises DeskError."""
    if ctx.is_unreachable:  # a passkey that is made now could not be saved
        raise DeskError(NO_MAJORITY)
    accounts = await access_of(ctx).accounts()
    invitation = accounts.invitation(ctx.form.value("token"))
    _count_attempt(ctx, invitation.digest if invitation else "")
    if invitation is None:
        raise DeskError(_INVALID_LINK)
    return accounts, invitation


@_public
async def check_invitation(ctx: DeskContext) -> Response:
    """Return the invited name. The invitation stays open, since mail scanners run scripts too."""
    _, invitation = await _require_invitation(ctx)
    return JSONResponse({"name": invitation.name})


@_public
async def invitation_options(ctx: DeskContext) -> Response:
    """Check the name, and issue the challenge for the invited officer's passkey."""
    accounts, invitation = await _require_invitation(ctx)
    officer = accounts.invitee(invitation, ctx.form.value("name"))
    purpose = f"enrol {invitation.digest}"
    organisation = ctx.site.settings.organisation
    return json_text(access_of(ctx).party.creation_options(purpose, officer, organisation))


@_public
async def accept_invitation(ctx: DeskContext) -> Response:
    """Use the invitation up for a new passkey, and start a session."""
    access = access_of(ctx)
    token = ctx.form.value("token")
    name = ctx.form.value("name")
    credential = ctx.form.value("credential")
    await _require_invitation(ctx)

    def enrol(accounts: Accounts) -> Passkey:
        invitation = accounts.invitation(token)
        if invitation is None:  # Another request has used it since the check above.
            raise DeskError(_INVALID_LINK)
        passkey = access.party.register(f"enrol {invitation.digest}", credential, accounts)
        accounts.enrol(invitation, accounts.invitee(invitation, name), passkey)
        return passkey

    new_passkey = await access.change(enrol)
    return await _start_session(ctx, new_passkey.id, is_sign_in=False)


_POST = ["POST"]
PUBLIC_ROUTES = [
    Route("/sign-in/options", sign_in_options, methods=_POST),
    Route("/sign-in", sign_in, methods=_POST),
    Route(INVITATION_PATH, invitation_page),
    Route(f"{INVITATION_PATH}/check", check_invitation, methods=_POST),
    Route(f"{INVITATION_PATH}/options", invitation_options, methods=_POST),
    Route(INVITATION_PATH, accept_invitation, methods=_POST),
]
