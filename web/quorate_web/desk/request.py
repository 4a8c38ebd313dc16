"""The desk's request context, and the wrappers that make a view an endpoint.

`@desk_page` is for a view that needs the cluster, and `@offline_page` for one that also works while
the cluster has no majority. Both turn the errors of `office` and of the client into pages.
"""

import logging
import secrets
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial, wraps
from hashlib import sha256
from typing import TypeVar, cast

from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import Response

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    InvalidRequest,
    LocalError,
    NotDone,
    NotFound,
    PermissionDenied,
    QuorateError,
    Unknown,
    Unsupported,
    Untrusted,
    acting_for,
)
from quorate_common.address import is_local_url
from quorate_common.messages import message_of
from quorate_office import sharing
from quorate_office.elections import practice
from quorate_office.folder.pins import FolderDisplacedError
from quorate_office.i18n import DESK_LANGUAGES, SOURCE_LANGUAGE, translations
from quorate_office.jobs.folder_watch import check_folder_in_place
from quorate_office.network.lan import lan_url
from quorate_office.organisation.operator_site import operator_site, operator_sites
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_proto.signing.actions import ID_BYTES
from quorate_web.desk.fields import DeskForm
from quorate_web.desk.manual import guide_for
from quorate_web.desk.refusals import (
    NO_MAJORITY,
    RETRYABLE,
    UNKNOWN,
    DeskError,
    action_error,
    describe_error,
)
from quorate_web.desk.state import DeskSite, OfficerState, StoredResponse, keep_recent
from quorate_web.server.form import Form, FormFields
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
"""The address of the stored response to a form."""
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
_ASK_OPERATOR = lazy(
    "The desk's files were moved, deleted or replaced on its server. Tell the person who runs the "
    "server. The desk's log says what to do."
)
_DONE = {ActionOutcome.DONE, ActionOutcome.ANNULLED}


@dataclass(frozen=True, kw_only=True)
class DeskMessagePage(Page):
    """A message, with a next step."""

    template = "desk/message.html"

    title: Text
    texts: Sequence[Text]
    again: FormFields
    """The fields that "Try again" posts to `action`. If empty, there is no such button."""
    action: str


@dataclass(frozen=True, kw_only=True)
class NeedsServersPage(Page):
    """The page that stands in for another until the cluster has a majority again."""

    template = "desk/unreachable.html"


@dataclass(frozen=True, kw_only=True)
class DisplacedFolderPage(Page):
    """The page that stands in for all others once the desk's folder or store is displaced."""

    template = "desk/displaced_folder.html"

    reason: Text
    is_secret: bool = True
    """So it is shown at once. The address of a stored response would be refused too."""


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
    def officer_state(self) -> OfficerState:
        """The state that only this officer's requests share."""
        # An officer who has lost a role must not see the pages that were stored under it.
        is_limited = not self.may(_MEMBER_LIST)
        return self.desk.state.officers[self.officer, is_limited]

    def may(self, path: str, method: str = "GET") -> bool:
        """Return whether the officer's role allows a route. The local desk has no roles."""
        state = self.request.scope.get("state", {})
        return bool(state["may"](path, method)) if "may" in state else True

    async def members(self, work: Callable[[Directory], T]) -> T:
        """Like `DeskSite.members`, with addresses only for those who may see the member list."""
        desk = self.desk
        shows_addresses = self.may(_MEMBER_LIST)

        def work_with_directory(client: Client) -> T:
            return work(Directory(client, desk.codes(), shows_addresses=shows_addresses))

        return await desk.run(work_with_directory)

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
        organisation = self.desk.organisation
        has_settings = bool(organisation.name) or organisation.language != SOURCE_LANGUAGE
        return organisation.language if has_settings else self.language

    @property
    def document_language(self) -> Language:
        """The language of minutes, certificates and the projector.

        It is `title_language`, unless the request's address asks for another.
        """
        return self.language if self.chosen_language else self.title_language

    @property
    def title_language(self) -> Language:
        """The language of the titles and reasons that are stored for members to read.

        See `Organisation.document_language`.
        """
        return self.desk.organisation.document_language(self.language)

    def for_members(self, text: str) -> str:
        """Translate a text that is stored for members to read."""
        return translations(self.title_language, self.site.settings.conventions).gettext(text)

    def gettext(self, text: str) -> str:
        """Translate a text into the officer's language."""
        return self.site.renderer.localizers[self.language].catalogue.gettext(text)

    @property
    def action_id(self) -> bytes:
        """The idempotency key of this form's action. The same form gives the same key."""
        fields = repr(sorted(self.filled.items()))
        return sha256(f"{self.request.url.path}\0{fields}".encode()).digest()[:ID_BYTES]

    def render_page(
        self, page: Page, status: int = 200, *, session: Session | None = None
    ) -> Response:
        """Respond with a page in the desk's layout. Its forms get a new id.

        The response to a POST is stored and redirected to, so reloading it or changing its language
        submits nothing. If the page has a true field `is_secret`, no copy of it is kept.
        """
        del session  # No voter logs in at the desk.
        variables = self._navigation_variables() | page.variables() | self._desk_variables()
        variables["id"] = secrets.token_hex(ID_BYTES)
        if self._stores_responses() and not variables.get("is_secret"):
            return self._store_response(page.template, status, variables)
        return self._render(page.template, variables, status, session=None)

    def render_without_desk_state(self, page: Page, status: int = 200) -> Response:
        """Respond with a page that gets none of the desk's variables, and is never stored."""
        return super().render_page(page, status)

    def form_with_site(self, field: str) -> DeskForm:
        """Return the form. If the operator has set a site, that is the value of its `field`."""
        site = operator_site(self.desk.folder)
        return DeskForm({**self.form.fields, field: [site]}) if site else self.form

    def _navigation_variables(self) -> dict[str, object]:
        """Return the current entry of the navigation, and the guide. A page may replace both."""
        path = self.request.url.path
        first_segment = path.split("/")[1]
        return {"section": _SECTIONS.get(first_segment, "elections"), "guide": guide_for(path)}

    def _desk_variables(self) -> dict[str, object]:
        """Return the state of the desk and of the officer, which every template can read."""
        desk = self.desk
        lan = lan_url(desk.folder)
        is_site_local = is_local_url(desk.served_site) and not lan
        return {
            "assumed_zone": self.zone if self._asks_browser_for_zone() else "",
            "practising": practice.is_running(desk.folder),
            "hosted": desk.hosted,
            "may": self.may,
            "officer": self.officer,
            "sharing": sharing.status(desk.folder),
            "shows_all": self.shows_all,
            "sign_in_with": desk.sign_in_with,
            "served_site": desk.served_site,
            "lan_url": lan,
            "local_site": desk.served_site if is_site_local else "",
            "invited_site": lan or desk.organisation.site,
            "operator_sites": partial(operator_sites, desk.folder),  # few pages need to read them
        }

    def _asks_browser_for_zone(self) -> bool:
        """Return whether the page's script should report the time zone, which the desk lacks."""
        lacks_zone = bool(self.officer) and not self.desk.organisation.time_zone
        return lacks_zone and self.request.method == "GET" and self.may("/settings/zone", "POST")

    def _stores_responses(self) -> bool:
        """Return whether this is the form of an officer. Other clients must not fill the memory."""
        is_authenticated = self.request.url.path != LOGIN_PATH and self.may(RESPONSE_PATH)
        return self.request.method == "POST" and is_authenticated

    def _store_response(self, template: str, status: int, variables: dict[str, object]) -> Response:
        """Render a page in every language, keep it for `answer`, and redirect there."""
        response_id = secrets.token_urlsafe()
        variables = variables | {
            "asked_for": {"id": response_id},
            "is_form": False,
            "path": RESPONSE_PATH,
            "session": None,
        }
        pages = {
            language: self.site.renderer.render(template, language, variables)
            for language in DESK_LANGUAGES
        }
        keep_recent(self.officer_state.responses, response_id, StoredResponse(pages, status))
        return redirect(RESPONSE_PATH, id=response_id, language=self.chosen_language)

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
        page = DeskMessagePage(title=title, texts=texts, again=again or {}, action=action)
        return self.render_page(page, status)

    def _has_files_or_secrets(self, fields: FormFields) -> bool:
        form = Form(fields)
        # A form with several fields of one kind numbers them, as in "passphrase-2".
        secret_names = [name for name in fields if name.partition("-")[0] in _SECRET_FIELDS]
        has_secret = any(map(form.is_set, secret_names))
        return has_secret or any(upload.name for upload in self.files.values())

    def after_action(self, act: ActionResult, done: Callable[[], Response]) -> Response:
        """Return `done()` if the action succeeded, or else show why it did not."""
        if act.outcome in _DONE:
            return done()
        again = self.filled if act.outcome in RETRYABLE else None
        return self.show_message(*action_error(act), status=409, again=again)


DeskView = Callable[[DeskContext], Awaitable[Response]]


def desk_page(function: DeskView) -> Endpoint:
    """Make an endpoint of a view that needs the cluster. Without a majority it refuses at once."""

    @wraps(function)
    async def view(ctx: DeskContext) -> Response:
        return _without_majority(ctx) if ctx.is_unreachable else await function(ctx)

    return offline_page(view)


def _without_majority(ctx: DeskContext) -> Response:
    if ctx.request.method == "POST":
        return ctx.show_message(_NOT_SAVED, NO_MAJORITY, status=503, again=ctx.filled)
    if offline_path := _OFFLINE_PATHS.get(ctx.request.url.path):
        return redirect(offline_path, language=ctx.chosen_language)
    return ctx.render_page(NeedsServersPage(), 503)


def offline_page(function: DeskView) -> Endpoint:
    """Make an endpoint of a view that also runs without a majority. Errors become pages."""

    @wraps(function)
    async def endpoint(request: Request) -> Response:
        with suppress(LocalError):  # the home page and the settings report a damaged file
            request.app.state.site = request.app.state.site.with_current_organisation()
        filled, files = await read_form(request, max_files=MAX_UPLOADS)
        ctx = DeskContext(request, filled, files)
        _forget_erased_members(ctx.desk)
        try:
            if request.url.path != LOGIN_PATH:  # only an officer may learn the folder's path
                check_folder_in_place(ctx.desk.folder)
            with acting_for(ctx.officer):  # The audit log names the officer beside each action.
                response = await function(ctx)
            return _remember_options(ctx, response)
        except NotFound:
            return ctx.show_message(lazy("This no longer exists"), status=404)
        except FolderDisplacedError as error:
            return show_displaced_folder(ctx, error)
        except (LocalError, InvalidRequest, Untrusted) as error:
            return _refusal(ctx, error)
        except PermissionDenied:
            return ctx.show_message(
                lazy("Your certificate does not allow this."),
                lazy("The desk needs a valid registrar's certificate. Ask your operator for one."),
                status=403,
            )
        except QuorateError as error:
            return _failure(ctx, error)

    return endpoint


def _failure(ctx: DeskContext, error: QuorateError) -> Response:
    """Return the page for a request that the cluster has not carried out, or not confirmed."""
    if isinstance(error, Unknown):
        return ctx.show_message(*UNKNOWN, status=503, again=ctx.filled)
    log.warning("a request to the cluster failed: %s", error)
    if isinstance(error, Unsupported):
        advice = lazy(
            "The servers run an older version. Ask the person who runs them to finish the upgrade."
        )
        return ctx.show_message(lazy("That can't be done"), advice, status=503, again=ctx.filled)
    return service_unavailable(ctx)


def _forget_erased_members(desk: DeskSite) -> None:
    """Drop the stored pages and previews once another desk has erased a member."""
    erasures = sharing.count_erasures(desk.folder)
    if erasures != desk.state.erasures_elsewhere:
        desk.state.erasures_elsewhere = erasures
        desk.state.forget_people()


def _remember_options(ctx: DeskContext, response: Response) -> Response:
    """Renew the cookie of "Show all options", or delete it when that is switched off."""
    if (ctx.shows_all or ctx.query(_OPTIONS)) and not ctx.is_refresh:
        max_age = _OPTIONS_KEPT_S if ctx.shows_all else 0
        response.set_cookie(_OPTIONS, "all", max_age=max_age, samesite="strict", httponly=True)
    return response


def show_displaced_folder(ctx: DeskContext, error: LocalError) -> Response:
    """Respond with the page that says that nothing can be saved, and what to do."""
    reason = _ASK_OPERATOR if ctx.desk.hosted else describe_error(error)
    return ctx.render_page(DisplacedFolderPage(reason=reason), 503)


def _refusal(ctx: DeskContext, error: QuorateError) -> Response:
    """Show an error. If it may pass, the page offers to send the form again."""
    code = getattr(message_of(error), "code", "")
    reason = describe_error(error)
    if code == "store-damaged" and ctx.request.method == "GET":
        return redirect("/settings/check", all="1", language=ctx.chosen_language)
    if isinstance(error, Unknown):
        return ctx.show_message(UNKNOWN[0], reason, status=503, again=ctx.filled)
    if isinstance(error, NotDone | sharing.StoreConflictError | sharing.LeaseLostError):
        return ctx.show_message(_NOT_SAVED, reason, status=503, again=ctx.filled)
    return ctx.show_message(lazy("That can't be done"), reason, status=422)


@offline_page
async def answer(ctx: DeskContext) -> Response:
    """Show the stored response to a form."""
    stored = ctx.officer_state.responses.get(ctx.query("id"))
    if stored is None:
        return ctx.show_message(
            lazy("The answer to your form is no longer here"),
            lazy(
                "The desk has restarted, or another one has taken over. Check whether your change "
                "was made, and repeat it if not."
            ),
            GO_BACK,
            status=404,
        )
    return ctx.html_response(stored.pages[ctx.language], stored.status)


async def http_error(request: Request, error: Exception) -> Response:
    """Render an HTTP error as a page."""
    status = error.status_code if isinstance(error, HTTPException) else 500
    return DeskContext(request, {}, {}).show_message(http_error_text(status), status=status)


def readable_codes(ctx: DeskContext) -> CodeList | None:
    """Return the code list if it can be read: the chair can do without. Call it in a thread."""
    with suppress(LocalError):
        return ctx.desk.codes()
    return None


def confirmed(ctx: DeskContext) -> bool:
    """Return whether the confirmation box is ticked."""
    return ctx.form.is_set("sure")


def require_confirmed(ctx: DeskContext) -> None:
    """Raise DeskError unless the confirmation box is ticked."""
    if not confirmed(ctx):
        raise DeskError(lazy("Tick the box to confirm. This cannot be undone."))
