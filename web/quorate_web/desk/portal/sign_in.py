"""The public link: to the provider, and back to the member's ballot.

`quorate_office.sign_in` has the rules. Each step is a link or a redirect, and never a form, since
`form-action` would also apply to the provider's own redirects.
"""

import json
import re
from contextlib import suppress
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
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.i18n.locales import negotiate_language
from quorate_web.server.middleware.rate_limit import Rate

SIGN_INS = Rate(30_000, 6_000, "the portal's limit on sign-ins")
"""A sign-in is three requests, and a whole campus may have one address."""
MAX_FLOWS = 5
"""In one browser. A further one ends the oldest."""
_STATUS = {
    **dict.fromkeys(("expired", Cause.CODE, Cause.DENIED, Cause.STALE_LOGIN), 400),
    **dict.fromkeys(("unlisted", "no_addresses", "shared", "taken", "not_entitled"), 403),
    **dict.fromkeys(("on_paper", "own_keys", "no_code", "over", "none_open"), 409),
    **dict.fromkeys(("busy", Cause.DOWN), 503),
    "off": 404,
    "incomplete": 404,
}
_WRONG_ANSWER = 502
OTHERS_PATH = f"{PAGE_PATH}/others"
_OTHERS_COOKIE = "others"
OTHERS_S = 120
"""A member who gets no ballot for one link can go on to their others: once, and for this long."""
_FOR_ONE_LINK = {"not_entitled", "on_paper", "own_keys", "no_code", "over"}
_SHOWN_NAME = re.compile(r"(?!.*\.[^\W\d]{2})[^@*]{1,100}")
"""Anybody can put a name into a link, so one that has an address in it is not shown."""
_NO_REFERRER = {"Referrer-Policy": "no-referrer"}

sign_in_page = partial(portal_page, rate=SIGN_INS)


class _Step:
    """One request of a sign-in. `settings` is None if it is off, or they cannot be read."""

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

    def log(self, error: QuorateError | TimeoutError) -> None:
        """Only the provider's errors are sure to name no member."""
        code = getattr(message_of(error), "code", "") or type(error).__name__
        said = error if isinstance(error, SignInError) else code
        self.service.log.warning(f"a member could not sign in: {said}")  # noqa: G004 - it takes no arguments

    def render(self, template: str, status: int = 200, **variables: object) -> Response:
        provider = self.settings and self.settings.provider
        to = urlencode({"to": self.target})
        response = self.visit.render(
            template,
            status,
            provider=provider.name if provider else "",
            start=self.target and f"{START_PATH}?{to}&language={self.visit.language}",
            again=f"{PAGE_PATH}?{to}&" if self.visit.request.scope["path"] == PAGE_PATH else "",
            **variables,
        )
        response.headers.update(_NO_REFERRER)
        return response

    def refuse(self, outcome: str, account: str = "", others: str = "") -> Response:
        status = _STATUS.get(outcome, _WRONG_ANSWER)
        outcome = outcome.replace("_", "-")
        is_answer = self.target and self.visit.request.scope["path"] == CALLBACK_PATH
        site = self.visit.desk.served_site if is_answer else ""
        picture = site and f"{site}/refused-sign-in"  # ends the last member's login there
        response = self.render(
            "not_signed_in.html",
            status,
            outcome=outcome,
            account=account,
            picture=picture,
            others=others,
        )
        if picture:
            policy = response.headers["Content-Security-Policy"]
            allowed = f"img-src {quote(picture, ':/[]')} "
            response.headers["Content-Security-Policy"] = policy.replace("img-src ", allowed)
        return response

    def set_cookie(self, response: Response, flow_id: str, value: str = "") -> None:
        """An empty value deletes it. Lax, since the browser comes back from another site."""
        name = self.cookie_prefix + flow_id
        age_s = value and FLOW_S
        secure = self.service.is_secure
        response.set_cookie(name, value, age_s or 0, secure=secure, httponly=True, samesite="lax")


@sign_in_page
async def offer(visit: Visit) -> Response:
    """Name the provider and the election. One for members only is shown like an unknown one."""
    step = _Step(visit, target := parse_target(visit.request.query_params.get("to", ALL)))
    if step.settings is None:
        return step.refuse(step.unavailable)
    if not target:
        return step.refuse("incomplete")
    title = target != ALL and await step.service.public_title(target)
    return step.render("sign_in.html", election=title or (_SHOWN_NAME.fullmatch(target) and target))


@sign_in_page
async def start(visit: Visit) -> Response:
    """Send the browser to the provider, for an election or for an officer's test."""
    query = visit.request.query_params
    step = _Step(visit, parse_target(query.get("to", "")))
    if (settings := step.settings) is None:
        return step.refuse(step.unavailable)
    if not step.target and not is_ticket(settings, query.get("test", "")):
        return step.refuse("expired" if "test" in query else "incomplete")
    flow = Flow.begin(step.target, visit.language)
    try:
        url = await step.service.at_provider(
            settings.provider, lambda it: it.authorization_url(flow)
        )
    except (SignInError, TimeoutError) as error:
        return await _failed(step, settings, error)
    response = RedirectResponse(url, 303, _NO_REFERRER)
    prefix = step.cookie_prefix
    earlier = [it.removeprefix(prefix) for it in visit.request.cookies if it.startswith(prefix)]
    for flow_id in filter(is_flow_id, earlier[: 1 - MAX_FLOWS]):  # browsers send the oldest first
        step.set_cookie(response, flow_id)
    if _OTHERS_COOKIE in earlier:
        step.set_cookie(response, _OTHERS_COOKIE)
    step.set_cookie(response, flow.id, flow.seal(settings.key))
    set_probe(visit.request, response, visit.desk.served_site)
    return response


@sign_in_page
async def callback(visit: Visit) -> Response:
    """Take the provider's answer, once, in the browser that has asked for it."""
    state = visit.request.query_params.get("state", "")
    step = _Step(visit, target_of(state))
    if (settings := step.settings) is None:
        return step.refuse(step.unavailable)
    cookie = visit.request.cookies.get(step.cookie_prefix + state[:ID_CHARS], "")
    if (flow := Flow.open(settings.key, cookie, state)) is None:
        return step.refuse("expired")
    visit.language = negotiate_language(flow.language, "", visit.language)
    is_first = step.service.finish(flow.id)
    response = await _finish(step, settings, flow) if is_first else step.refuse("expired")
    step.set_cookie(response, flow.id)
    return response


async def _finish(step: _Step, settings: Settings, flow: Flow) -> Response:
    query = step.visit.request.query_params
    service = step.service
    try:
        identity = await service.at_provider(settings.provider, lambda it: it.identify(flow, query))
    except (SignInError, TimeoutError) as error:
        return await _failed(step, settings, error)
    if not flow.target:
        return await _tested(step, settings, identity)
    return await _deliver(step, settings, identity)


@sign_in_page
async def others(visit: Visit) -> Response:
    """Lead a member who has just got no ballot for one link to their list of elections."""
    step = _Step(visit, ALL)
    identity = None
    if (settings := step.settings) is None:
        return step.refuse(step.unavailable)
    cookie = visit.request.cookies.get(step.cookie_prefix + _OTHERS_COOKIE, "")
    with suppress(InvalidToken, ValueError):  # a flow's cookie has more fields
        issuer, subject, shown = json.loads(Fernet(settings.key).decrypt(cookie, OTHERS_S))
        identity = Identity(issuer, subject, name=shown)  # only its pin finds the member
    if identity is None:
        return RedirectResponse(f"{PAGE_PATH}?language={visit.language}", 303)
    response = await _deliver(step, settings, identity)
    step.set_cookie(response, _OTHERS_COOKIE)
    return response


async def _deliver(step: _Step, settings: Settings, identity: Identity) -> Response:
    try:
        link, refusal = await step.service.deliver(identity, step.target)
    except (QuorateError, TimeoutError) as error:
        step.log(error)
        return step.refuse("busy")
    if refusal and refusal in _FOR_ONE_LINK and step.target != ALL:
        response = step.refuse(refusal, identity.shown, OTHERS_PATH)
        account = json.dumps([*identity[:2], identity.shown]).encode()
        step.set_cookie(response, _OTHERS_COOKIE, Fernet(settings.key).encrypt(account).decode())
        return response
    if refusal:
        return step.refuse(refusal, identity.shown)
    response = RedirectResponse(link, 303, _NO_REFERRER)
    lock_link(step.visit.request, response, is_list=step.target == ALL)
    return response


async def _failed(step: _Step, settings: Settings, error: SignInError | TimeoutError) -> Response:
    if not isinstance(error, SignInError):
        error = errors.down(host=settings.provider.base, reason="timed out")
    if not step.target:
        return await _tested(step, settings, message_of(error))
    if error.cause != Cause.DENIED:
        step.log(error)
    return step.refuse(error.cause)


async def _tested(step: _Step, settings: Settings, outcome: Identity | str) -> Response:
    try:
        trial = await step.service.at_office(lambda it: it.test(settings.provider, outcome))
    except (QuorateError, TimeoutError) as error:
        step.log(error)
        return step.refuse("busy")
    return step.render(
        "tested.html",
        problem=trial.tested.problem and error_text(trial.tested.problem),
        identity=outcome if isinstance(outcome, Identity) else None,
        member=trial.member,
        refusal=trial.refusal,
    )
