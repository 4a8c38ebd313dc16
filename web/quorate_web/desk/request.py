"""The desk's request context, and the wrapper that makes a view an endpoint."""

import logging
import secrets
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from functools import wraps
from hashlib import sha256
from typing import TypeVar, cast

from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import Response

from quorate_client import (
    ActionOutcome,
    ActionResult,
    InvalidRequest,
    LocalError,
    NotDone,
    NotFound,
    PermissionDenied,
    QuorateError,
    Unknown,
    Untrusted,
    acting_for,
)
from quorate_common.address import is_local_url
from quorate_common.messages import message_of
from quorate_office import sharing
from quorate_office.elections import practice
from quorate_office.i18n import DESK_LANGUAGES, SOURCE_LANGUAGE, translations
from quorate_office.lan import lan_url
from quorate_office.roll.directory import Directory
from quorate_proto.signing.actions import ID_BYTES
from quorate_web.desk.fields import DeskForm
from quorate_web.desk.manual import guide_for
from quorate_web.desk.refusals import NO_MAJORITY, RETRYABLE, UNKNOWN, action_error, describe_error
from quorate_web.desk.state import DeskSite, OfficerState, StoredResponse, keep_recent
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.messages import http_error_text
from quorate_web.server.page import Page
from quorate_web.server.request import (
    Endpoint,
    RequestContext,
    Upload,
    read_form,
    redirect,
    service_unavailable,
)
from quorate_web.server.session import Session
from quorate_web.server.settings import Language

T = TypeVar("T")
MAX_UPLOADS = 2000
"""File fields of one form. The election form has one for each candidate's photo."""


log = logging.getLogger(__name__)

RESPONSE_PATH = "/answer"
LOGIN_PATH = "/open"
"""Responses here are never stored, since the client is not authenticated."""

_OPTIONS = "options"
"""The query parameter of the switch "Show all options", and the cookie that remembers it."""
_OPTIONS_KEPT_S = 400 * 86400  # the most that browsers allow; each visit renews it
_MEMBER_LIST = "/roll"
_SECTIONS = {
    "door": "meetings",
    "meeting": "meetings",
    "meetings": "meetings",
    "roll": "members",
    "voter": "members",
    "letters": "mail",
    "mail": "mail",
    "log": "log",
    "settings": "settings",
}
"""The navigation's entry for the first part of a path. All other pages are about elections."""

GO_BACK = lazy("Your browser's Back button returns to your form, with what you have typed.")
_OFFLINE_PATHS = {"/mail": "/mail/saved"}
"""The page that stands in for another while the cluster has no majority."""
_SECRET_FIELDS = ("client_secret", "credential", "heartbeat", "passphrase", "password")
_NOT_SAVED = lazy("That cannot be done now")
_DONE = {ActionOutcome.DONE, ActionOutcome.ANNULLED}


class DeskContext(RequestContext):
    """The context of one desk request. `files` has the uploads by field name."""

    def __init__(self, request: Request, filled: FormFields, files: Mapping[str, Upload]) -> None:
        super().__init__(request, filled)
        self.files = files
        self.offer_languages(DESK_LANGUAGES)

    @property
    def desk(self) -> DeskSite:
        """The state that all desk requests share."""
        return cast("DeskSite", self.site)

    @property
    def form(self) -> DeskForm:
        """The submitted form. It is empty for a GET."""
        return DeskForm(self.filled)

    @property
    def officer(self) -> str:
        """The name of the officer who is signed in. The local desk has none."""
        return str(self.request.scope.get("state", {}).get("officer") or "")

    @property
    def own(self) -> OfficerState:
        """The state that only this officer's requests share."""
        is_limited = not self.may(_MEMBER_LIST)  # not what they saw in their former role
        return self.desk.state.officers[self.officer + "\0" * is_limited]

    def may(self, path: str, method: str = "GET") -> bool:
        """Return whether the officer's role allows a route. The local desk has no roles."""
        state = self.request.scope.get("state", {})
        return bool(state["may"](path, method)) if "may" in state else True

    async def members(self, work: Callable[[Directory], T]) -> T:
        """Like `DeskSite.members`, with addresses only for those who may see the member list."""
        desk = self.desk
        shown = self.may(_MEMBER_LIST)
        return await desk.run(lambda it: work(Directory(it, desk.codes(), shows_addresses=shown)))

    @property
    def zone(self) -> str:
        """The name of the organisation's time zone, or else of the desk's `fallback_zone`."""
        return self.site.settings.time_zone

    @property
    def is_unreachable(self) -> bool:
        """Whether the store is shared, and its cluster has no majority."""
        return sharing.status(self.desk.folder).state is sharing.State.UNREACHABLE

    @property
    def is_refresh(self) -> bool:
        """Whether a page asks in the background, and so needs only its parts that refresh."""
        return self.request.headers.get("sec-fetch-mode", "navigate") != "navigate"

    @property
    def shows_all(self) -> bool:
        """Whether the officer also wants the options that the organisation does not use."""
        return (self.query(_OPTIONS) or self.request.cookies.get(_OPTIONS)) == "all"

    @property
    def member_language(self) -> Language:
        """The organisation's language, or the officer's until it has settings."""
        known = self.desk.organisation
        return known.language if known.name or known.language != SOURCE_LANGUAGE else self.language

    @property
    def document_language(self) -> Language:
        """That of minutes, certificates and the projector: members', if the desk lacks it."""
        return self.language if self.chosen else self.title_language

    @property
    def title_language(self) -> Language:
        """That of titles and reasons that are stored for members to read."""
        return self.desk.organisation.document_language(self.language)

    def for_members(self, text: str) -> str:
        """Translate a text that is stored for members to read."""
        return translations(self.title_language).gettext(text)

    def gettext(self, text: str) -> str:
        """Translate a text into the officer's language."""
        return self.site.renderer.localizers[self.language].catalogue.gettext(text)

    @property
    def action_id(self) -> bytes:
        """The idempotency key of this form's action. The same form gives the same key."""
        written = repr([(name, self.filled[name]) for name in sorted(self.filled)])
        return sha256(f"{self.request.url.path}\0{written}".encode()).digest()[:ID_BYTES]

    def render_page(
        self, page: Page, status: int = 200, *, session: Session | None = None
    ) -> Response:
        """Respond with a page in the desk's layout."""
        del session  # No voter logs in at the desk.
        return self.render_desk(page.template.removeprefix("desk/"), status, **page.variables())

    def render_desk(self, template: str, status: int = 200, **variables: object) -> Response:
        """Respond with a desk template, whose forms get a new id.

        The response to a POST is stored and redirected to, so reloading it or changing its language
        submits nothing. With `is_secret`, no copy of it is kept.
        """
        template = f"desk/{template}"
        form = secrets.token_hex(ID_BYTES)
        served = self.desk.served_site
        lan = lan_url(self.desk.folder)
        needs_zone = bool(self.officer) and not self.desk.organisation.time_zone
        needs_zone &= self.may("/settings/zone", "POST")
        variables |= {
            "assumed_zone": self.zone if needs_zone and self.request.method == "GET" else "",
            "practising": practice.is_running(self.desk.folder),
            "hosted": self.desk.hosted,
            "may": self.may,
            "officer": self.officer,
            "sharing": sharing.status(self.desk.folder),
            "shows_all": self.shows_all,
            "sign_in_with": self.desk.sign_in_with,
            "served_site": served,
            "lan_url": lan,
            "local_site": served if is_local_url(served) and not lan else "",
            "invited_site": lan or self.desk.organisation.site,
        }
        section = _SECTIONS.get(self.request.url.path.split("/")[1], "elections")
        variables = {"section": section, "guide": guide_for(self.request.url.path)} | variables
        is_stranger = self.request.url.path == LOGIN_PATH or not self.may(RESPONSE_PATH)
        if self.request.method != "POST" or is_stranger or variables.get("is_secret"):
            return self.render(template, status, session=None, id=form, **variables)
        kept = secrets.token_urlsafe()
        variables |= {"asked_for": {"id": kept}, "is_form": False, "path": RESPONSE_PATH}
        variables |= {"id": form, "session": None}
        renderer = self.site.renderer
        pages = dict[Language, str]()
        for language in DESK_LANGUAGES:
            pages[language] = renderer.render(template, language, variables)
        keep_recent(self.own.responses, kept, StoredResponse(pages, status))
        return redirect(RESPONSE_PATH, id=kept, language=self.chosen)

    def show_message(
        self,
        title: Text,
        *texts: Text,
        status: int = 200,
        again: FormFields | None = None,
        action: str = "",
    ) -> Response:
        """Respond with a message page that offers a next step."""
        action = action or self.request.url.path
        if again and self._has_files_or_secrets(again):  # a page must not carry those
            again = None
            texts = (*texts, GO_BACK)
        return self.render_desk(
            "message.html", status, title=title, texts=texts, again=again or {}, action=action
        )

    def _has_files_or_secrets(self, filled: FormFields) -> bool:
        has_secret = any(form_value(filled, name) for name in _SECRET_FIELDS)
        return has_secret or any(each.name for each in self.files.values())

    def after_action(self, act: ActionResult, done: Callable[[], Response]) -> Response:
        """Return `done()` if the action succeeded, or else show why it did not."""
        if act.outcome in _DONE:
            return done()
        again = self.filled if act.outcome in RETRYABLE else None
        return self.show_message(*action_error(act), status=409, again=again)


DeskPage = Callable[[DeskContext], Awaitable[Response]]


def desk_page(function: DeskPage) -> Endpoint:
    """Make an endpoint of a view that needs the cluster. Without a majority it refuses at once."""

    @wraps(function)
    async def view(ctx: DeskContext) -> Response:
        return _without_majority(ctx) if ctx.is_unreachable else await function(ctx)

    return offline_page(view)


def _without_majority(ctx: DeskContext) -> Response:
    if ctx.request.method == "POST":
        return ctx.show_message(_NOT_SAVED, NO_MAJORITY, status=503, again=ctx.filled)
    if instead := _OFFLINE_PATHS.get(ctx.request.url.path):
        return redirect(instead, language=ctx.chosen)
    return ctx.render_desk("unreachable.html", 503)


def offline_page(function: DeskPage) -> Endpoint:
    """Make an endpoint of a view that also runs without a majority. Errors become pages."""

    @wraps(function)
    async def endpoint(request: Request) -> Response:
        with suppress(LocalError):  # the home page and the settings report a damaged file
            request.app.state.site = request.app.state.site.with_current_organisation()
        ctx = DeskContext(request, *await read_form(request, max_files=MAX_UPLOADS))
        state = ctx.desk.state
        erasures = sharing.count_erasures(ctx.desk.folder)
        if erasures != state.erasures_elsewhere:
            state.erasures_elsewhere = erasures
            state.forget_people()
        try:
            with acting_for(ctx.officer):
                return _remember_options(ctx, await function(ctx))
        except NotFound:
            return ctx.show_message(lazy("This no longer exists"), status=404)
        except (LocalError, InvalidRequest, Untrusted) as error:
            return _refusal(ctx, error)
        except PermissionDenied:
            return ctx.show_message(
                lazy("Your certificate does not allow this."),
                lazy("The desk needs a valid registrar's certificate. Ask your operator for one."),
                status=403,
            )
        except Unknown:
            return ctx.show_message(*UNKNOWN, status=503, again=ctx.filled)
        except QuorateError as error:
            log.warning("a request to the cluster failed: %s", error)
            return service_unavailable(ctx)

    return endpoint


def _remember_options(ctx: DeskContext, response: Response) -> Response:
    if (ctx.shows_all or ctx.query(_OPTIONS)) and not ctx.is_refresh:
        kept_s = _OPTIONS_KEPT_S * ctx.shows_all
        response.set_cookie(_OPTIONS, "all", max_age=kept_s, samesite="strict", httponly=True)
    return response


def _refusal(ctx: DeskContext, error: QuorateError) -> Response:
    code = getattr(message_of(error), "code", "")
    reason = describe_error(error)
    if code == "store-damaged" and ctx.request.method == "GET":
        return redirect("/settings/check", language=ctx.chosen)
    if isinstance(error, Unknown):
        return ctx.show_message(UNKNOWN[0], reason, status=503, again=ctx.filled)
    if isinstance(error, NotDone | sharing.StoreConflictError | sharing.LeaseLostError):
        return ctx.show_message(_NOT_SAVED, reason, status=503, again=ctx.filled)
    return ctx.show_message(lazy("That can't be done"), reason, status=422)


@offline_page
async def answer(ctx: DeskContext) -> Response:
    """Show the stored response to a form."""
    kept = ctx.own.responses.get(ctx.query("id"))
    if kept is None:
        return ctx.show_message(
            lazy("The answer to your form is no longer here"),
            lazy(
                "The desk has restarted, or another one has taken over. Check whether your change "
                "was made, and repeat it if not."
            ),
            GO_BACK,
            status=404,
        )
    return ctx.html_response(kept.pages[ctx.language], kept.status)


async def http_error(request: Request, error: Exception) -> Response:
    """Render an HTTP error as a page."""
    status = error.status_code if isinstance(error, HTTPException) else 500
    return DeskContext(request, {}, {}).show_message(http_error_text(status), status=status)


def confirmed(ctx: DeskContext) -> bool:
    """Return whether the confirmation box is ticked."""
    return ctx.form.is_set("sure")
