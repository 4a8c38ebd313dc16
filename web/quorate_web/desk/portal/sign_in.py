"""The portal's pages for signing in with an account, from the public link to the member's ballot.

`offer` names the provider, `start` sends the browser there, and `callback` takes the answer and
redirects to the ballot. A *flow* is one such round trip. Its *target* is the name of an election or
meeting, `ALL` for the member's list, or empty for an officer's test.

`quorate_office.sign_in` has the rules. Each step is a link or a redirect, and never a form, since
`form-action` would also apply to the provider's own redirects.
"""

import json
import re
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from urllib.parse import quote, urlencode

from cryptography.fernet import Fernet, InvalidToken
from starlette.responses import RedirectResponse, Response

from quorate_client import LocalError, QuorateError
from quorate_common.messages import message_of
from quorate_office.sign_in import Cause, SignInError, errors
from quorate_office.sign_in.flow import (
    ALL,
    CALLBACK_PATH,
    FLOW_S,
    ID_CHARS,
    PAGE_PATH,
    START_PATH,
    Flow,
    is_flow_id,
    parse_target,
    target_of,
)
from quorate_office.sign_in.identity import Identity
from quorate_office.sign_in.settings import Settings
from quorate_office.sign_in.trial import is_ticket
from quorate_web.desk.portal.link_lock import lock_link, set_probe
from quorate_web.desk.portal.request import Visit, portal_page
from quorate_web.desk.portal.sign_in_service import SignInService
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.i18n.locales import negotiate_language
from quorate_web.server.middleware.rate_limit import Rate
from quorate_web.server.page import Page

SIGN_INS = Rate(30_000, 6_000, "the portal's limit on sign-ins")
"""A sign-in is three requests, and a whole campus may have one address."""
MAX_FLOWS = 5
"""In one browser. A further one ends the oldest."""
_STATUS = {
    "expired": 400,
    Cause.CODE: 400,
    Cause.DENIED: 400,
    Cause.STALE_LOGIN: 400,
    "unlisted": 403,
    "no_addresses": 403,
    "shared": 403,
    "taken": 403,
    "not_entitled": 403,
    "off": 404,
    "incomplete": 404,
    "on_paper": 409,
    "own_keys": 409,
    "no_code": 409,
    "over": 409,
    "none_open": 409,
    "busy": 503,
    Cause.DOWN: 503,
}
"""The HTTP status of each reason for a refusal. Any other is a wrong answer of the provider."""
_WRONG_ANSWER = 502
OTHERS_PATH = f"{PAGE_PATH}/others"
_OTHERS_COOKIE = "others"
OTHERS_S = 120
"""A member who gets no ballot for one link can go on to their others: once, and for this long."""
_FOR_ONE_LINK = {"not_entitled", "on_paper", "own_keys", "no_code", "over"}
"""The refusals that concern only this link's election."""
_SHOWN_NAME = re.compile(r"(?!.*\.[^\W\d]{2})[^@*]{1,100}")
"""Anybody can put a name into a link, so one that has an address in it is not shown."""
_NO_REFERRER = {"Referrer-Policy": "no-referrer"}

sign_in_page = partial(portal_page, rate=SIGN_INS)


@dataclass(frozen=True, kw_only=True)
class OfferPage(Page):
    """The button that starts a sign-in."""

    template = "desk/portal/sign_in.html"

    election: str
    """The title or name to show, or ""."""
    provider: str
    start: str
    """The address that starts the sign-in."""
    again: str
    """The start of the links to other languages, or "" for none."""


@dataclass(frozen=True, kw_only=True)
class RefusalPage(Page):
    """The reason why a sign-in gave no ballot, and the other ways to vote."""

    template = "desk/portal/not_signed_in.html"

    outcome: str
    account: str
    """The account that has signed in, if the sign-in got that far."""
    others: str
    """The address of the member's other elections, if they may go on to them."""
    picture: str
    """The address of a hidden image on the voting site. Loading it ends the last login there."""
    provider: str
    start: str
    again: str


@dataclass(frozen=True, kw_only=True)
class TestedPage(Page):
    """The outcome of an officer's test of the sign-in."""

    template = "desk/portal/tested.html"

    problem: Text | None
    identity: Identity | None
    member: str
    """The name of the member whom the account matches, or ""."""
    refusal: str | None
    again: str = ""


class _Step:
    """One request of a sign-in.

    `settings` is None if signing in is off, or they cannot be read. `unavailable` then says which.
    """

    def __init__(self, visit: Visit, target: str) -> None:
        self.visit = visit
        self.target = target
        self.service: SignInService = visit.request.app.state.sign_in
        self.cookie_prefix = "__Host-sign-in-" if self.service.is_secure else "sign-in-"
        self.settings: Settings | None = None
        self.unavailable = "off"
        try:
            self.settings = self.service.settings.read()
        except LocalError as error:
            self.unavailable = "busy"
            self.log(error)

    @property
    def provider_name(self) -> str:
        return self.settings.provider.name if self.settings else ""

    @property
    def start_url(self) -> str:
        if not self.target:
            return ""
        return f"{START_PATH}?{urlencode({'to': self.target})}&language={self.visit.language}"

    @property
    def language_url(self) -> str:
        """The start of the links to other languages. Only the first step can be repeated."""
        if self.visit.request.scope["path"] != PAGE_PATH:
            return ""
        return f"{PAGE_PATH}?{urlencode({'to': self.target})}&"

    def log(self, error: QuorateError | TimeoutError) -> None:
        """Log an error. Only the provider's are sure to name no member, so others give a code."""
        code = getattr(message_of(error), "code", "") or type(error).__name__
        reason = error if isinstance(error, SignInError) else code
        self.service.log.warning(f"a member could not sign in: {reason}")  # noqa: G004 - it takes no arguments

    def render_page(self, page: Page, status: int = 200) -> Response:
        response = self.visit.render_page(page, status)
        response.headers.update(_NO_REFERRER)
        return response

    def refuse(self, outcome: str, account: str = "", others: str = "") -> Response:
        """Respond with the page that explains why there is no ballot."""
        site = self.visit.desk.served_site
        is_callback = self.visit.request.scope["path"] == CALLBACK_PATH
        picture = f"{site}/refused-sign-in" if site and self.target and is_callback else ""
        page = RefusalPage(
            outcome=outcome.replace("_", "-"),
            account=account,
            others=others,
            picture=picture,
            provider=self.provider_name,
            start=self.start_url,
            again=self.language_url,
        )
        response = self.render_page(page, _STATUS.get(outcome, _WRONG_ANSWER))
        if picture:
            policy = response.headers["Content-Security-Policy"]
            allowed = f"img-src {quote(picture, ':/[]')} "
            response.headers["Content-Security-Policy"] = policy.replace("img-src ", allowed)
        return response

    def set_cookie(self, response: Response, flow_id: str, value: str) -> None:
        """Set a flow's cookie. It is `lax`, since the browser comes back from another site."""
        response.set_cookie(
            self.cookie_prefix + flow_id,
            value,
            max_age=FLOW_S if value else 0,
            secure=self.service.is_secure,
            httponly=True,
            samesite="lax",
        )

    def delete_cookie(self, response: Response, flow_id: str) -> None:
        self.set_cookie(response, flow_id, "")


@sign_in_page
async def offer(visit: Visit) -> Response:
    """Name the provider and the election. One for members only is shown like an unknown one."""
    target = parse_target(visit.request.query_params.get("to", ALL))
    step = _Step(visit, target)
    if step.settings is None:
        return step.refuse(step.unavailable)
    if not target:
        return step.refuse("incomplete")
    title = "" if target == ALL else await step.service.public_title(target)
    if not title and _SHOWN_NAME.fullmatch(target):
        title = target
    page = OfferPage(
        election=title, provider=step.provider_name, start=step.start_url, again=step.language_url
    )
    return step.render_page(page)


@sign_in_page
async def start(visit: Visit) -> Response:
    """Send the browser to the provider, for an election or for an officer's test."""
    query = visit.request.query_params
    step = _Step(visit, parse_target(query.get("to", "")))
    settings = step.settings
    if settings is None:
        return step.refuse(step.unavailable)
    if not step.target and not is_ticket(settings, query.get("test", "")):
        return step.refuse("expired" if "test" in query else "incomplete")
    flow = Flow.begin(step.target, visit.language)
    try:
        url = await step.service.at_provider(
            settings.provider, lambda party: party.authorization_url(flow)
        )
    except (SignInError, TimeoutError) as error:
        return await _failed(step, settings, error)
    response = RedirectResponse(url, 303, _NO_REFERRER)
    _delete_old_cookies(step, response)
    step.set_cookie(response, flow.id, flow.seal(settings.key))
    set_probe(visit.request, response, visit.desk.served_site)
    return response


def _delete_old_cookies(step: _Step, response: Response) -> None:
    """Make room for one more flow, and end an earlier member's way to their other elections."""
    prefix = step.cookie_prefix
    cookies = step.visit.request.cookies
    names = [name.removeprefix(prefix) for name in cookies if name.startswith(prefix)]
    for name in names[: -(MAX_FLOWS - 1)]:  # browsers send the oldest first
        if is_flow_id(name):
            step.delete_cookie(response, name)
    if _OTHERS_COOKIE in names:
        step.delete_cookie(response, _OTHERS_COOKIE)


@sign_in_page
async def callback(visit: Visit) -> Response:
    """Take the provider's answer, once, in the browser that has asked for it."""
    state = visit.request.query_params.get("state", "")
    step = _Step(visit, target_of(state))
    settings = step.settings
    if settings is None:
        return step.refuse(step.unavailable)
    cookie = visit.request.cookies.get(step.cookie_prefix + state[:ID_CHARS], "")
    flow = Flow.open(settings.key, cookie, state)
    if flow is None:
        return step.refuse("expired")
    visit.language = negotiate_language(flow.language, "", visit.language)
    is_first = step.service.finish(flow.id)
    response = await _finish(step, settings, flow) if is_first else step.refuse("expired")
    step.delete_cookie(response, flow.id)
    return response


async def _finish(step: _Step, settings: Settings, flow: Flow) -> Response:
    query = step.visit.request.query_params
    service = step.service
    try:
        identity = await service.at_provider(
            settings.provider, lambda party: party.identify(flow, query)
        )
    except (SignInError, TimeoutError) as error:
        return await _failed(step, settings, error)
    if not flow.target:
        return await _tested(step, settings, identity)
    return await _deliver(step, settings, identity)


@sign_in_page
async def others(visit: Visit) -> Response:
    """Lead a member who has just got no ballot for one link to their list of elections."""
    step = _Step(visit, ALL)
    settings = step.settings
    if settings is None:
        return step.refuse(step.unavailable)
    cookie = visit.request.cookies.get(step.cookie_prefix + _OTHERS_COOKIE, "")
    identity = _unseal_identity(settings, cookie)
    if identity is None:
        return RedirectResponse(f"{PAGE_PATH}?language={visit.language}", 303)
    response = await _deliver(step, settings, identity)
    step.delete_cookie(response, _OTHERS_COOKIE)
    return response


def _seal_identity(settings: Settings, identity: Identity) -> str:
    """Return the cookie for `others`. It has no address, so only a linked account matches it."""
    issuer, subject, *_ = identity
    content = json.dumps([issuer, subject, identity.shown]).encode()
    return Fernet(settings.key).encrypt(content).decode()


def _unseal_identity(settings: Settings, cookie: str) -> Identity | None:
    with suppress(InvalidToken, ValueError):  # a flow's cookie has more fields
        issuer, subject, name = json.loads(Fernet(settings.key).decrypt(cookie, OTHERS_S))
        return Identity(issuer, subject, name=name)
    return None


async def _deliver(step: _Step, settings: Settings, identity: Identity) -> Response:
    """Redirect a member who has signed in to their ballot, or say why they have none."""
    try:
        link, refusal = await step.service.deliver(identity, step.target)
    except (QuorateError, TimeoutError) as error:
        step.log(error)
        return step.refuse("busy")
    if refusal and refusal in _FOR_ONE_LINK and step.target != ALL:
        response = step.refuse(refusal, identity.shown, OTHERS_PATH)
        step.set_cookie(response, _OTHERS_COOKIE, _seal_identity(settings, identity))
        return response
    if refusal:
        return step.refuse(refusal, identity.shown)
    response = RedirectResponse(link, 303, _NO_REFERRER)
    lock_link(step.visit.request, response, is_list=step.target == ALL)
    return response


async def _failed(step: _Step, settings: Settings, error: SignInError | TimeoutError) -> Response:
    """Respond to a provider that has failed or refused."""
    if not isinstance(error, SignInError):
        error = errors.down(host=settings.provider.base, reason="timed out")
    if not step.target:
        return await _tested(step, settings, message_of(error))
    if error.cause != Cause.DENIED:
        step.log(error)
    return step.refuse(error.cause)


async def _tested(step: _Step, settings: Settings, outcome: Identity | str) -> Response:
    """Record and show an officer's test. `outcome` is the account, or else the problem."""
    try:
        trial = await step.service.at_office(
            lambda deliverer: deliverer.test(settings.provider, outcome)
        )
    except (QuorateError, TimeoutError) as error:
        step.log(error)
        return step.refuse("busy")
    problem = trial.tested.problem
    page = TestedPage(
        problem=error_text(problem) if problem else None,
        identity=outcome if isinstance(outcome, Identity) else None,
        member=trial.member,
        refusal=trial.refusal,
    )
    return step.render_page(page)
