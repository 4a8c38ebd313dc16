"""Authentication middleware: every request needs a session, unless its route is public.

The role is read with the session, so a changed one holds from the next request on.
"""

from collections import Counter
from contextlib import suppress
from functools import partial

from starlette.datastructures import Headers
from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response
from starlette.types import ASGIApp, Receive, Scope, Send

from quorate_client import LocalError
from quorate_common.address import client_network
from quorate_common.logs import once_a_minute
from quorate_office.folder.pins import FolderDisplacedError
from quorate_office.jobs.folder_watch import check_folder_in_place
from quorate_web.desk.app import MAX_BODY_BYTES
from quorate_web.desk.hosted import projector, roles, sign_in
from quorate_web.desk.hosted.access import Access
from quorate_web.desk.manual import manual_files
from quorate_web.desk.request import DeskContext, show_displaced_folder
from quorate_web.server.i18n import lazy
from quorate_web.server.middleware.security import BodyLimitMiddleware
from quorate_web.server.request import redirect
from quorate_web.server.static_files import static_files

MAX_PUBLIC_BODY_BYTES = 32 << 10
MAX_PUBLIC_POSTS = 32
"""At a time, from one address. Behind a proxy, slow bodies could otherwise take all connections."""
UPLOAD_TIMEOUT_S = 600.0
PUBLIC_ROUTES = [*sign_in.PUBLIC_ROUTES, *projector.PUBLIC_ROUTES]
_PUBLIC = {(method, route.path) for route in PUBLIC_ROUTES for method in route.methods or ()}
_BRANDING = {"/looks/colours.css", "/looks/logo", "/looks/organisation.toml"}
_MAX_ADDRESS_CHARS = 100


def is_public(method: str, path: str) -> bool:
    """Return whether a request needs no session. Only whole paths match, never prefixes."""
    if (method, path) in _PUBLIC:
        return True
    if method == "POST":
        return False
    is_static_file = path.startswith("/looks/") and path in static_files()
    return is_static_file or path in _BRANDING or path in manual_files()


class SessionMiddleware:
    """Puts the signed-in officer into the request's state, or answers with the sign-in page.

    The body of a refused request is never read.
    """

    def __init__(self, app: ASGIApp, access: Access) -> None:
        self._public = BodyLimitMiddleware(app, MAX_PUBLIC_BODY_BYTES)
        self._private = BodyLimitMiddleware(app, MAX_BODY_BYTES, UPLOAD_TIMEOUT_S)
        self._access = access
        self._public_posts = Counter[str]()
        """The number of public POSTs under way, by client address."""
        self._log = once_a_minute(__name__)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass the request on, or refuse it."""
        if scope["type"] == "lifespan":
            await self._public(scope, receive, send)
        elif scope["type"] == "http":
            # Replace the state, and do not change it: a server may share one between requests.
            scope["state"] = {"may": _allows_nothing}
            app = await self._choose_app(scope)
            await app(scope, receive, send)

    async def _public_post(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass a POST on, unless its address has MAX_PUBLIC_POSTS under way."""
        client = scope.get("client")
        host = client[0] if client else ""
        address = client_network(host[:_MAX_ADDRESS_CHARS])
        if self._public_posts[address] >= MAX_PUBLIC_POSTS:
            await PlainTextResponse("Too many requests at a time.\n", 429)(scope, receive, send)
            return
        self._public_posts[address] += 1
        try:
            await self._public(scope, receive, send)
        finally:
            self._public_posts -= Counter([address])  # Subtraction also drops a count of zero.

    async def _choose_app(self, scope: Scope) -> ASGIApp:
        """Return the application that may serve a request, or the response that refuses it."""
        is_post = scope["method"] == "POST"
        if is_public(scope["method"], scope["path"]):
            return self._public_post if is_post else self._public
        headers = Headers(scope=scope)
        is_navigation = headers.get("sec-fetch-mode", "navigate") == "navigate"
        # A request that another origin has started gets no session (the package's rule 3).
        is_from_desk = headers.get("sec-fetch-site", "none") in {"none", "same-origin"}
        try:
            check_folder_in_place(self._access.folder)  # signing in would fail too
            signed_in = await self._access.identify(headers) if is_from_desk else None
        except FolderDisplacedError as error:
            ctx = DeskContext(Request(dict(scope, method="GET")), {}, {})
            return show_displaced_folder(ctx, error)
        except LocalError as error:
            self._log.warning(str(error))
            return PlainTextResponse("The officers' accounts cannot be read.\n", 503)
        if signed_in is None:
            if not is_navigation:
                return PlainTextResponse("Sign in first.\n", 403)
            return await _sign_in_page(scope)
        if is_navigation or is_post:  # a page that only refreshes itself may be unattended
            self._access.sessions.touch(signed_in.session)
        may = partial(roles.allows, signed_in.officer.rights)
        scope["state"] = {"may": may, "officer": signed_in.officer.name, "signed_in": signed_in}
        return self._private if may(scope["path"], scope["method"]) else _refusal(scope)


def _allows_nothing(_path: str, _method: str) -> bool:
    return False


async def _sign_in_page(scope: Scope) -> Response:
    """Show the sign-in page in place of the requested one. It says if a form was not sent."""
    is_unsent = scope["method"] == "POST" and scope["path"] != "/sign-out"
    state = {"may": _allows_nothing, "is_unsent": is_unsent}
    return await sign_in.sign_in_page(Request(dict(scope, method="GET", state=state)))


def _refusal(scope: Scope) -> Response:
    """Answer an officer whose role does not allow a request."""
    ctx = DeskContext(Request(dict(scope, method="GET")), {}, {})
    if scope["path"] == "/":
        return redirect(roles.DOOR_HOME, language=ctx.chosen_language)
    with suppress(LocalError):
        ctx.site = ctx.desk.with_current_organisation()
    return ctx.show_message(
        lazy("Your role does not allow this"),
        lazy("Ask an administrator of this desk to do it, or to change your role."),
        status=403,
    )
