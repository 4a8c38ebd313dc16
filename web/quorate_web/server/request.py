"""The request context of the voters' pages, and the wrapper that turns views into endpoints.

A *view* takes a `RequestContext` and returns a response. `@page` makes a Starlette endpoint of it.
The numbered rules that this module cites are those of `session.py`.
"""

import logging
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import cached_property, lru_cache, wraps
from typing import NamedTuple, cast
from urllib.parse import parse_qsl, quote, urlencode, urlsplit

from starlette.datastructures import UploadFile
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import HTMLResponse, RedirectResponse, Response

from quorate_client import InvalidRequest, NotFound, QuorateError, Unauthenticated
from quorate_common.address import client_network
from quorate_office.i18n import LANGUAGES
from quorate_proto.signing.encoding import to_base64
from quorate_web.server.attachments import AttachmentCache
from quorate_web.server.ballot_form import carried
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.election_cache import ElectionCache
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.locales import negotiate_language
from quorate_web.server.live_meetings import LiveMeetings
from quorate_web.server.middleware.rate_limit import Rate, RateLimiter
from quorate_web.server.middleware.security import MAX_BODY_BYTES, cors_headers
from quorate_web.server.page import Page
from quorate_web.server.reader import COOKIE as READ_COOKIE
from quorate_web.server.reader import Reader, reading_as
from quorate_web.server.removals import describe_removal, find_removal
from quorate_web.server.rendering import Renderer
from quorate_web.server.session import (
    ADDING_COOKIE,
    LEFT_COOKIE,
    MAX_LOGINS,
    OTHERS_COOKIE,
    SESSION_COOKIE,
    STORAGE_COOKIE,
    Cookies,
    Handover,
    KeptLogin,
    Session,
    decode_others,
    decode_session,
    encode_logins,
    encode_others,
    encode_session,
    encode_value,
    owner_tag,
    parse_storage_key,
    short_tag,
)
from quorate_web.server.settings import Language, Settings
from quorate_web.server.voter_pages import (
    ForeignBallotPage,
    LoginPage,
    MessagePage,
    NotFoundPage,
    RefusedCodePage,
)


@dataclass(frozen=True, slots=True)
class Site:
    """The state that all requests share: settings, cluster client, renderer and rate limiter."""

    settings: Settings
    client: ClusterClient
    renderer: Renderer
    rate_limiter: RateLimiter = field(default_factory=RateLimiter)
    attachments: AttachmentCache = field(default_factory=AttachmentCache, kw_only=True)
    elections: ElectionCache = field(default_factory=ElectionCache, kw_only=True)
    meetings: LiveMeetings = field(default_factory=LiveMeetings, kw_only=True)
    logo: bytes = field(default=b"", kw_only=True)
    """The content of `settings.logo`, if that is in the cluster and not in a file."""

    def read_session(self, cookies: Mapping[str, str]) -> Session | None:
        """Return the session in the cookies, if any."""
        return decode_session(Cookies(self.settings).get_personal(cookies, SESSION_COOKIE))


log = logging.getLogger(__name__)

_SECRET_FIELDS = {"also", "challenge", "code", "link", "logins", "lookup", "session", "signature"}
"""The fields that a page never repeats when it offers to send its form in another language."""
_PAGES_WITH_STYLES = {"login.html", "ballot.html", "review.html", "receipt.html"}
_PAGES_WITH_LOGIN = {"ballot.html", "review.html"}
"""Their script can take the login along to another web server (rule 7)."""
_MAX_LANGUAGE_CHARS = 5
_MAX_ACCEPT_LANGUAGE_BYTES = 200
_MAX_ADDRESS_CHARS = 100
_client_network = lru_cache(4096)(client_network)
_URLENCODED = "application/x-www-form-urlencoded"
_YEAR_S = 31_536_000
_READ_LINK_LIFETIME = timedelta(hours=1)
BYTES_PER_TOKEN = 8 << 10
"""Each this many bytes of a form cost one more rate-limit token. Most ballots are shorter."""
MAX_FIELDS = 20_000  # 100 questions with 200 choices each
LOGIN_ERRORS = {
    "nameless": lazy(
        "This code was not found. It may have been replaced, or be from an earlier election. Use "
        "your newest e-mail or letter. An older letter also needs your name, as printed there."
    ),
    "often": lazy("Too many tries. Please wait a minute, and try again; nothing is lost."),
    "refused": lazy(
        "This name and this code do not match. Compare both with your letter, or try the code "
        "without a name. If your code was replaced, use your newest e-mail or letter. A code "
        "also ends when the ballots of its election are deleted."
    ),
    "silent": lazy(
        "The voting service does not answer. Nothing is lost; please try again in a moment."
    ),
    "slip": lazy(
        "There is a typo in this code. Compare each of its 26 letters and digits with your letter."
    ),
}
"""Login errors. The page carries them too, so that its script can show them."""
_ENDED = lazy("Your login has ended. Log in once more: your ballot is kept, and not cast yet.")
_ENDED_SENT = lazy(
    "Your login has ended. Log in once more: your ballot is kept, and you see whether it is cast."
)
"""For a ballot that was perhaps sent before."""
_ELSEWHERE = lazy(
    "You are now at another address of this voting site. Log in again: your ballot is kept."
)
_OUTDATED = lazy(
    "That page was out of date, so its form was not accepted. Somebody has logged in or out in "
    "this browser since it was opened. To continue, log in with your own code."
)
OTHER_CODE = lazy(
    "The code that you used does not work here. Each election or meeting can have its own: use "
    "the link or the code in your invitation to this one."
)
_OTHER_CODE_KEPT = lazy(
    "You are logged in with a code that is not for this election. Enter the code in your "
    "invitation to this one: your ballot is kept."
)
_BALLOT_IS_KEPT = (_ENDED, _ENDED_SENT, _ELSEWHERE, _OTHER_CODE_KEPT)
_KEPT_WITH_CODE = lazy(
    "Your vote is not confirmed, because you are not logged in to this election. If you sign in "
    "with your account, fill in your ballot again and cast it. Only a code keeps your answers."
)
"""Replaces those messages where members can sign in: no ballot goes along to the portal."""
_REPEATED = lazy("For your safety a login form works only once. Enter your code again.")


class RequestContext:
    """One request with its session, language and form. `filled` is empty for a GET."""

    def __init__(self, request: Request, filled: FormFields) -> None:
        self.request = request
        self.filled = filled
        self.site = cast("Site", request.app.state.site)
        self.cookies = Cookies(self.site.settings)
        cookies = request.cookies
        headers = dict(request.scope["headers"])
        self._cookie_session = self.site.read_session(cookies)
        self.session = self._cookie_session
        """The login with which this request acts. `choose_login` and views may replace it."""
        self.signed_in: dict[str, Session] = {}
        """The logins of a sign-in or of a set, by the `short_tag` of each election (rule 8)."""
        if self.session:
            self.signed_in = self.cookies.get_sign_in_logins(cookies, self.session)
        self.unfinished_set = ""
        """A set in which the voter may have further ballots. A message then leads on to those."""
        self.handover = Handover(self.cookies, cookies)
        self.reader = Reader(
            self.cookies.get_personal(cookies, READ_COOKIE),
            headers.get(b"authorization", b"").decode("latin-1"),
            self.session.token if self.session else b"",
        )
        self.prefers_page = headers.get(b"prefer") == b"return=representation"
        """Whether page.js asks for a page to show in the place of its own."""
        self._query = dict(_parse_fields(request.scope["query_string"]))
        self.chosen_language = self.query("language")[:_MAX_LANGUAGE_CHARS]
        """The language that this request's address asks for, or ""."""
        preferred = self.chosen_language or cookies.get("language", "")[:_MAX_LANGUAGE_CHARS]
        accepted = headers.get(b"accept-language", b"")[:_MAX_ACCEPT_LANGUAGE_BYTES]
        self._wanted_languages = preferred, accepted.decode("latin-1"), self.site.settings.language
        self.offer_languages(LANGUAGES)

    def offer_languages(self, offered: tuple[Language, ...]) -> None:
        """Set `language` to the one of these that the visitor prefers."""
        self.language: Language = negotiate_language(*self._wanted_languages, offered)

    @property
    def form(self) -> Form:
        """The submitted form. It is empty for a GET."""
        return Form(self.filled)

    @property
    def client(self) -> ClusterClient:
        """The cluster client."""
        return self.site.client

    @cached_property
    def logins(self) -> list[KeptLogin]:
        """All logins in the request's cookies, the one that acts first (rule 6)."""
        cookies = self.request.cookies
        waiting = decode_others(self.cookies.get_personal(cookies, OTHERS_COOKIE))
        active = self._cookie_session
        if active is None:
            return waiting
        storage_key = parse_storage_key(self.cookies.get_personal(cookies, STORAGE_COOKIE))
        others = [login for login in waiting if login.session.voter != active.voter]
        return [KeptLogin(active, storage_key), *others]

    def choose_login(self, name: str) -> None:
        """After a sign-in, act with the login for the election or meeting of this name."""
        if not (self.signed_in and name):
            return
        session = self._sign_in_login_for(name)
        if session is not None:
            self.session = session
            self.reader.login = session.token

    def _sign_in_login_for(self, name: str) -> Session | None:
        """Return the election's own login, or else its meeting's, or else the lasting code's."""
        if session := self.signed_in.get(short_tag(name)):
            return session
        meeting, _, number = name.rpartition("-")  # A meeting's vote is named MEETING-NUMBER.
        if number.isdigit() and short_tag(meeting) in self.signed_in:
            return self.signed_in[short_tag(meeting)]
        return next((login for login in self.signed_in.values() if not login.electorate), None)

    def logins_beside(self, session: Session | None) -> list[KeptLogin]:
        """Return the logins that the browser keeps while this one acts, or while none does.

        A new voter ends them, unless they were added as another person (rules 5 and 6).
        """
        if session is None:
            return self.logins[:MAX_LOGINS]
        others = [login for login in self.logins if login.session.voter != session.voter]
        was_logged_in = len(others) < len(self.logins)
        if was_logged_in or self.is_adding or "joined" in self.filled:
            return others[: MAX_LOGINS - 1]
        return []

    @property
    def is_adding(self) -> bool:
        """Whether a voter has chosen "Add another person"."""
        return ADDING_COOKIE in self.request.cookies

    @property
    def _path(self) -> str:
        """The request's path, with one leading slash: "//example.org/" would be another site."""
        return quote("/" + self.request.scope["path"].lstrip("/\\"))

    def query(self, name: str) -> str:
        """Return a query parameter, or ""."""
        return self._query.get(name, "")

    def render_page(
        self, page: Page, status: int = 200, *, session: Session | None = None
    ) -> Response:
        """Respond with a page. Pass `session` if this response logs a voter in."""
        return self._render(page.template, page.variables(), status, session)

    def _render(
        self, template: str, variables: dict[str, object], status: int, session: Session | None
    ) -> Response:
        voter = session or self.session
        layout = self._layout_variables(voter)
        leads_to_ballot = template in _PAGES_WITH_LOGIN or variables.get("following")
        if voter and leads_to_ballot and self.site.settings.moves_logins:
            layout["movable_login"] = encode_value(encode_session(voter))
            layout["further_logins"] = encode_logins(self.signed_in)
        renderer = self.site.renderer
        # A script shows this ballot inside the login page, whose styles stay.
        is_inside_login = self.prefers_page and template == "ballot.html"
        has_styles = template in _PAGES_WITH_STYLES and not is_inside_login
        if has_styles:
            layout["inline_styles"] = renderer.inline_styles
        html = renderer.render(template, self.language, layout | variables)
        response = self.html_response(html, status)
        if has_styles:
            response.raw_headers.append((b"content-security-policy", renderer.inline_policy))
        if session is not None:
            self.store_session(response, session)
        if "code" in self.filled:  # rule 3
            self.handover.mark_used(response, self.form.value("shown"))
        return response

    def _layout_variables(self, voter: Session | None) -> dict[str, object]:
        """Return the variables of base.html. A page's fields of the same name replace them."""
        query = {name: value for name, value in self._query.items() if name != "language"}
        posted = {
            name: values for name, values in self.filled.items() if name not in _SECRET_FIELDS
        }
        return {
            "asked_for": query,
            "is_form": self.request.method == "POST",
            "others": [login.session for login in self.logins_beside(voter)] if voter else (),
            "owner": owner_tag(voter.voter) if voter else "",
            "path": self._path,
            "posted": posted,
            "session": voter,
            "shown": self.handover.now_ms,
            "unfinished_set": self.unfinished_set,
        }

    def html_response(self, page: str, status: int) -> Response:
        """Respond with rendered HTML."""
        return self.remember_language(HTMLResponse(page, status))

    def remember_language(self, response: Response) -> Response:
        """Return the response, with a cookie for a newly chosen language."""
        if self.chosen_language:
            response.set_cookie(
                "language", self.language, max_age=_YEAR_S, samesite="strict", httponly=True
            )
        return response

    def store_session(self, response: Response, session: Session, storage_key: str = "") -> None:
        """Set the session cookie, and any key to the voter's code. Other logins wait, or end."""
        self.cookies.set_json(response, SESSION_COOKIE, encode_session(session), until=session.ends)
        if storage_key:
            self.cookies.set_json(response, STORAGE_COOKIE, storage_key, until=session.ends)
        if self._cookie_session is None or self._cookie_session.voter != session.voter:
            self._hand_over(response, session)
            if not storage_key:
                self._delete_cookie(response, STORAGE_COOKIE)
        was_logged_in = any(login.session.voter == session.voter for login in self.logins)
        if self.is_adding and not was_logged_in and "joined" not in self.filled:
            response.delete_cookie(ADDING_COOKIE)  # It admits only one more voter (rule 5).

    def suspend_session(self, response: Response) -> None:
        """Let every login wait, since the browser passes to a voter who has none here."""
        self._hand_over(response, None)
        for name in (SESSION_COOKIE, STORAGE_COOKIE):
            self._delete_cookie(response, name)

    def _hand_over(self, response: Response, session: Session | None) -> None:
        """Pass the browser to another voter, or to nobody. Only the logins that may stay do."""
        self.handover.record(response, session.voter if session else None)
        response.delete_cookie(LEFT_COOKIE, httponly=True, samesite="strict")
        self._delete_cookie(response, READ_COOKIE)
        others = self.logins_beside(session)
        staying = [login.session for login in others]
        if session is not None:
            staying.append(session)
        self.cookies.delete_sign_in_logins(response, self.request.cookies, staying)
        if others:
            until = max(login.session.ends for login in others)
            self.cookies.set_json(response, OTHERS_COOKIE, encode_others(others), until=until)
        else:
            self._delete_cookie(response, OTHERS_COOKIE)

    def _delete_cookie(self, response: Response, name: str) -> None:
        if self.cookies.full_name(name) in self.request.cookies:
            self.cookies.delete(response, name)

    def read_as(self, session: Session) -> None:
        """Read with a login that this request has made, and with nothing of the one before."""
        self.reader.forget()
        self.reader.login = session.token

    def store_read_tokens(self, response: Response) -> None:
        """Set the cookie of read tokens, if it lacks one. It ends with the login."""
        if self.reader.is_changed:
            until = self.session.ends if self.session else datetime.now(UTC) + _READ_LINK_LIFETIME
            self.cookies.set_json(response, READ_COOKIE, self.reader.cookie, until=until)

    def is_form_of(self, session: Session) -> bool:
        """Return whether the form may be used under this login (rule 1)."""
        return self.form.value("owner") in {"", owner_tag(session.voter)}

    def refuse_earlier_form(self) -> Response | None:
        """Refuse a form that an earlier user of the browser has left behind (rules 1 to 3).

        Returns None for any other form.
        """
        form = self.form
        shown = form.value("shown")
        session = self.session
        if "signature" in form:  # A script has sent it, so it is not from the browser's history.
            return None
        if "code" in form:
            is_logged_in = session is not None and session.voter == form.value("name")
            if self.handover.was_used(shown) and not is_logged_in:
                return self._reset_login(_REPEATED)
            return None
        is_owner = session is not None and form.value("owner") == owner_tag(session.voter)
        if self.handover.came_after(shown) and not is_owner:
            return self._reset_login(_OUTDATED)
        if session is None or self.is_form_of(session):
            return None
        # The form is newer than this login: it comes from a web server with cookies of its own.
        return self.require_login() if shown else self.refuse_ballot(session)

    def refuse_ballot(self, session: Session) -> Response:
        """Answer a voter who has logged in on a page that carried another voter's ballot."""
        page = ForeignBallotPage(
            title=lazy("That ballot belongs to another voter"),
            texts=[lazy("It was not cast in your name. Open your own ballot to vote.")],
        )
        return self.render_page(page, 409, session=session)

    def _reset_login(self, reason: Text) -> Response:
        """Answer with an empty login form that repeats nothing of what was sent."""
        self.filled = {}
        return self.show_login(409, error=reason)

    def show_message(
        self,
        title: Text,
        *texts: Text,
        status: int = 200,
        again: FormFields | None = None,
        action: str = "",
    ) -> Response:
        """Respond with a message page that offers a next step.

        `again` holds the fields that its retry button posts, to `action` or else to the same
        address. If it is empty, the button reloads the page.
        """
        page = MessagePage(title=title, texts=texts, again=again, action=action)
        return self.render_page(page, status)

    def show_login(self, status: int = 200, *, error: Text | None = None) -> Response:
        """Respond with the login form, which carries any filled-in ballot along.

        Unless it answers a form, it offers the logins that the browser has.
        """
        self.session = None
        settings = self.site.settings
        if settings.sign_in and settings.portal_url and error in _BALLOT_IS_KEPT:
            error = _KEPT_WITH_CODE
        form = self.form
        has_lost_login = bool(self.query("lost"))
        page = LoginPage(
            carried=carried(self.filled) if "election" in form else {},
            error=error,
            errors=LOGIN_ERRORS,
            logins=[login.session for login in self.logins] if self.request.method == "GET" else (),
            name=form.value("name"),
            next=self.query("next") or form.value("next"),
            meeting=self.query("meeting") or form.value("meeting"),
            result=self.query("result") or form.value("result"),
            has_lost_login=has_lost_login,
            saw_no_cookie=has_lost_login and not self.handover.is_known,
            is_form=bool(self.filled),
            path=self._path if self.filled else "/",
        )
        return self.render_page(page, status)

    def ask_for_own_code(self, *, election: str = "", meeting: str = "") -> Response:
        """Answer a voter whose code is not for this election or meeting, if it exists at all."""
        if "election" in self.filled:
            return self.show_login(403, error=_OTHER_CODE_KEPT)
        return redirect("/", next=election, meeting=meeting, own="1")

    async def show_not_found(self) -> Response:
        """Respond with 404. The page is the same for a missing election and one for members."""
        name = self.query("name")
        removed = await self.show_removal(self.form.value("election") or name, 404)
        return removed or self.render_page(NotFoundPage(name=name), 404)

    async def show_removal(
        self, name: str, status: int, *, code_lookup: bytes = b""
    ) -> Response | None:
        """Respond that officers have removed an election or a meeting, if the visitor may know."""
        login = b"" if code_lookup else self.reader.login  # a new code may be another person's
        removal = await find_removal(self.client, name, login=login, code_lookup=code_lookup)
        if removal is None:
            return None
        title, *texts = describe_removal(removal)
        proof = {"lookup": [to_base64(code_lookup)]}
        if code_lookup:
            return self.render_page(RefusedCodePage(title=title, texts=texts, posted=proof), status)
        return self.show_message(title, *texts, status=status)

    def require_login(self) -> Response:
        """Ask a voter without a valid session to log in."""
        if "election" not in self.filled:
            return redirect("/", next=self.query("name"), lost="1")
        origin = self.request.headers.get("origin", "")
        host = self.request.headers.get("host", "")
        is_from_other_server = origin in self.site.settings.urls and urlsplit(origin).netloc != host
        if is_from_other_server:
            return self.show_login(403, error=_ELSEWHERE)
        # A ballot gets its id on the review page, from where it may have been cast.
        return self.show_login(403, error=_ENDED_SENT if "id" in self.filled else _ENDED)

    def allows(self, rate: Rate, who: str = "", cost: float = 1) -> bool:
        """Apply a rate limit to `who`, or else to the client's address."""
        client = self.request.client
        address = _client_network(client.host[:_MAX_ADDRESS_CHARS]) if client else ""
        return self.site.rate_limiter.allow(rate, who or address, cost)


View = Callable[[RequestContext], Awaitable[Response]]
Endpoint = Callable[[Request], Awaitable[Response]]


def page(function: View) -> Endpoint:
    """Make an endpoint of a view: apply rate limits, and render the cluster's errors as pages."""

    @wraps(function)
    async def endpoint(request: Request) -> Response:
        size = _body_size(request)
        ctx = RequestContext(request, {})
        allowed = ctx.allows(ctx.site.settings.limits.requests, cost=1 + size / BYTES_PER_TOKEN)
        if not allowed and size > BYTES_PER_TOKEN:
            return rate_limited(ctx)  # do not read a large body
        ctx.filled, _ = await read_form(request, max_files=0)
        form = ctx.form
        ctx.choose_login(form.value("meeting") or form.value("election") or ctx.query("name"))
        # This comes first, since the page of `rate_limited` repeats the form.
        refusal = ctx.refuse_earlier_form()
        if refusal is not None:
            return refusal
        if not allowed:
            return rate_limited(ctx)
        try:
            with reading_as(ctx.reader):
                response = await function(ctx)
        except Unauthenticated:
            # The login of one election ends when that is removed.
            return await ctx.show_removal(form.value("election"), 403) or ctx.require_login()
        except NotFound:
            with reading_as(ctx.reader):
                return await ctx.show_not_found()
        except InvalidRequest:
            raise HTTPException(400) from None
        except QuorateError as error:
            log.warning("a request to the cluster failed: %s", error)
            return service_unavailable(ctx)
        ctx.store_read_tokens(response)
        return response

    return endpoint


def cross_origin(endpoint: Endpoint) -> Endpoint:
    """Let scripts of our other web servers read every answer of an endpoint (CORS)."""

    @wraps(endpoint)
    async def readable(request: Request) -> Response:
        response = await endpoint(request)
        response.headers.update(cors_headers(request, request.app.state.site.settings.urls))
        return response

    return readable


def redirect(path: str, **parameters: str) -> Response:
    """Redirect to one of our pages with 303. Empty query parameters are left out."""
    address = quote(path)
    query = urlencode({name: value for name, value in parameters.items() if value})
    return RedirectResponse(f"{address}?{query}" if query else address, 303)


def rate_limited(ctx: RequestContext) -> Response:
    """Respond with 429, keeping what was filled in."""
    if "code" in ctx.filled:
        response = ctx.show_login(429, error=LOGIN_ERRORS["often"])
    else:
        response = ctx.show_message(
            lazy("Too many tries"),
            lazy("Please wait a minute, and try again. Nothing is lost."),
            status=429,
            again=ctx.filled,
        )
    response.headers["Retry-After"] = "60"
    return response


def service_unavailable(ctx: RequestContext) -> Response:
    """Respond with 503 while no node answers. The form can be sent again.

    The page does not claim that nothing was done, since the same form may have been sent before.
    """
    if "code" in ctx.filled:
        return ctx.show_login(503, error=LOGIN_ERRORS["silent"])
    return ctx.show_message(
        lazy("The voting service does not answer"),
        lazy("Nothing that you typed is lost. Please try again in a moment."),
        status=503,
        again=ctx.filled,
    )


def _body_size(request: Request) -> int:
    """Return the declared size of the body, or the maximum if none is declared."""
    if request.method != "POST":
        return 0
    length = request.headers.get("content-length", "")
    return int(length) if length.isdecimal() else MAX_BODY_BYTES


class Upload(NamedTuple):
    """A file that was sent with a form."""

    name: str
    content: bytes


async def read_form(request: Request, max_files: int) -> tuple[FormFields, Mapping[str, Upload]]:
    """Return a form's fields in their order, and its files. A GET has neither."""
    if request.method != "POST":
        return {}, {}
    filled: dict[str, list[str]] = {}
    files: dict[str, Upload] = {}
    for name, value in await _read_fields(request, max_files):
        if isinstance(value, str):
            filled.setdefault(name, []).append(value)
        else:
            files[name] = Upload(value.filename or "", await value.read())
    return filled, files


async def _read_fields(request: Request, max_files: int) -> Sequence[tuple[str, str | UploadFile]]:
    """Read a form. A voter's is short, and Starlette's streaming parser would triple its cost."""
    media_type, _, _ = request.headers.get("content-type", "").partition(";")
    if media_type == _URLENCODED and _body_size(request) <= BYTES_PER_TOKEN:
        return _parse_fields(await request.body())
    form = await request.form(max_files=max_files, max_fields=MAX_FIELDS)
    return form.multi_items()


def _parse_fields(encoded: bytes) -> list[tuple[str, str]]:
    return parse_qsl(encoded.decode("latin-1"), keep_blank_values=True) if encoded else []
