"""Login with the code from a letter. An older letter also needs the name.

With JavaScript the code stays in the browser, which signs a challenge. Without it the code is sent
here, turned into a key, and discarded once the key has signed.
"""

import asyncio
from contextlib import suppress
from dataclasses import replace
from http import HTTPStatus
from urllib.parse import parse_qs, unquote, urlencode

from starlette.responses import JSONResponse, Response

from quorate_client import QuorateError, Unauthenticated
from quorate_client.api.voting import Challenge
from quorate_proto.signing.codes import LOOKUP_BYTES, derive_lookup, read_code
from quorate_proto.signing.confusables import MAX_NAME_BYTES, code_spellings
from quorate_proto.signing.electorate import ID_BYTES
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.middleware.rate_limit import LOGINS_PER_NAME
from quorate_web.server.reader import COOKIE as READ_COOKIE
from quorate_web.server.reader import parse_read_token
from quorate_web.server.request import (
    LOGIN_ERRORS,
    OTHER_CODE,
    RequestContext,
    cross_origin,
    page,
    rate_limited,
    redirect,
)
from quorate_web.server.session import (
    ADDING_COOKIE,
    ADDING_S,
    BOOTH_COOKIE,
    LEFT_COOKIE,
    MAX_BALLOTS,
    OTHERS_COOKIE,
    STORAGE_COOKIE,
    Session,
    decode_session,
    decode_value,
    parse_storage_key,
)
from quorate_web.site.views.ballot import open_ballot, review

_TARGETS = ("next", "meeting", "result")
"""The fields that name the election, the meeting or the result that a voter came for."""
_READ_PAGES = ("/result", "/certificate", "/small-print")
_NO_COOKIES = lazy(
    "Your code is right, but your browser blocks cookies. This site needs a cookie to "
    "keep you logged in. Allow cookies for this site, or use another browser, and log in again."
)


@page
async def login_form(ctx: RequestContext) -> Response:
    """Show the login form. A letter's link fills it from the URL fragment, which no server sees."""
    return ctx.show_login(error=OTHER_CODE if ctx.query("own") else None)


@cross_origin
@page
async def challenge(ctx: RequestContext) -> Response:
    """Return the challenge that the voter's browser must sign.

    If the code's lookup key finds the voter, the answer has their login id and display name.
    A node gives challenges without a majority too. So `ready` says whether to log in here.
    """
    name = ctx.form.text("name")
    if not allow_login_attempt(ctx, name):
        return rate_limited(ctx)
    issued, found = await ctx.client.get_challenge_by_code(name, _lookup_key(ctx.filled))
    cluster = found.cluster or (await ctx.client.get_roll_head()).cluster
    names = {"name": found.voter_name, "display_name": found.display_name}
    if found.electorate:
        names["electorate"] = to_base64(found.electorate)
    return JSONResponse(
        {
            "authority": to_base64(issued.authority or b""),
            "challenge": to_base64(issued.challenge),
            "cluster": to_base64(cluster),
            **(names if found.voter_name else {}),
            **({"ready": await _is_ready(ctx)} if ctx.site.settings.urls else {}),
        }
    )


async def _is_ready(ctx: RequestContext) -> bool:
    """Return what /ready would say. While the feed is current, the nodes need not be asked."""
    return ctx.client.feed_version is not None or await ctx.request.app.state.readiness.is_ready()


@cross_origin
@page
async def log_in(ctx: RequestContext) -> Response:
    """Log a voter in, and continue where they were."""
    filled = ctx.filled
    name = form_value(filled, "name").strip()
    if not allow_login_attempt(ctx, name):
        return rate_limited(ctx)
    try:
        session = await _login(ctx, name, filled)
        further = await _further_logins(ctx, session)
    except Unauthenticated:
        response = ctx.show_login(403, error=LOGIN_ERRORS["refused" if name else "nameless"])
        if ctx.logins and not ctx.is_adding and "election" not in filled:
            _end_login(ctx, response)
        return response
    except ValueError:
        return ctx.show_login(422, error=LOGIN_ERRORS["slip"])
    except QuorateError:
        return ctx.show_login(503, error=LOGIN_ERRORS["silent"])
    if not ctx.is_form_of(session):
        return ctx.refuse_ballot(session)
    if form_value(filled, "election"):
        ctx.read_as(session)
        return await review(ctx, session)
    response = await _ballot_with_login(ctx, session) or redirect("/welcome", **_targets(filled))
    ctx.store_session(response, session, parse_storage_key(form_value(filled, "storage_key")))
    others = [each.session for each in ctx.logins_beside(session)]
    ctx.cookies.delete_all(response, ctx.request.cookies, others)
    if further:
        ctx.cookies.set_all(response, session, further)
        forgive_login(ctx, name)
    return response


async def _ballot_with_login(ctx: RequestContext, session: Session) -> Response | None:
    """Return the ballot in place of a redirect, if login.js asks for it and it can be shown now."""
    if not ctx.prefers_page or ctx.logins:
        return None
    name = ctx.form.value("next")
    ctx.filled = {}
    ctx.session = session
    ctx.read_as(session)
    with suppress(QuorateError):
        if (response := await open_ballot(ctx, name)).status_code == HTTPStatus.OK:
            response.headers["Content-Location"] = f"/ballot?{urlencode({'name': name})}"
            return response
    return None


@cross_origin
@page
async def resume(ctx: RequestContext) -> Response:
    """Take over a login from a page of another web server. The nodes check it at each use."""
    session = decode_session(decode_value(ctx.form.value("session")))
    if session is None or not ctx.site.settings.moves_logins:
        return Response(status_code=403)
    response = Response(status_code=204)
    ctx.store_session(response, session)
    return response


def _targets(filled: FormFields) -> dict[str, str]:
    return {name: form_value(filled, name) for name in _TARGETS}


@page
async def switch(ctx: RequestContext) -> Response:
    """Go on under another login of this browser. If the voter has none, no login acts any more."""
    voter = ctx.form.value("voter")
    targets = _targets(ctx.filled)
    for session, key in ctx.logins:
        if session.voter == voter:
            response = redirect("/welcome", **targets)
            ctx.store_session(response, session, key)
            return response
    response = redirect("/", **targets)
    ctx.suspend_session(response)
    return response


@page
async def add_person(ctx: RequestContext) -> Response:
    """Let the next voter who logs in share this browser with those who are logged in."""
    response = redirect("/", adding="1")
    if ctx.session is not None:
        response.set_cookie(ADDING_COOKIE, "1", max_age=ADDING_S)
    return response


@page
async def refused_sign_in(ctx: RequestContext) -> Response:
    """End the logins for the portal, whose page of a refused sign-in has this as an image.

    Other sites cannot do that, since browsers ignore their requests' SameSite cookies.
    """
    response = Response(status_code=204, headers={"Cross-Origin-Resource-Policy": "same-site"})
    if ctx.request.headers.get("sec-fetch-dest", "image") == "image" and not ctx.is_adding:
        _end_login(ctx, response)
    return response


def storage_key(ctx: RequestContext) -> str:
    """Return the key under which the browser keeps the voter's code while this login lasts."""
    return ctx.logins[0].storage_key if ctx.session and ctx.logins else ""


@page
async def welcome(ctx: RequestContext) -> Response:
    """Continue after a login, or report that the browser has not kept the cookie."""
    following, meeting, result = map(ctx.query, _TARGETS)
    if ctx.session is not None and result:
        return redirect("/result", name=result)
    if ctx.session is not None and meeting:
        return redirect("/meeting", name=meeting)
    if ctx.session is not None:
        return redirect("/ballot", name=following) if following else redirect("/elections")
    if ctx.query("again"):
        return ctx.show_login(403, error=_NO_COOKIES)
    # After a form from another site, browsers withhold SameSite cookies until a page here asks.
    again = {"again": "1", "next": following}
    again |= {name: ctx.query(name) for name in _TARGETS if ctx.query(name)}
    response = ctx.render(
        "message.html", title=lazy("One moment …"), texts=(), again={}, asked_for=again
    )
    response.headers["Refresh"] = f"0; url=/welcome?{urlencode(again)}"
    return response


def allow_login_attempt(ctx: RequestContext, name: str) -> bool:
    """Count a login attempt against the rate limits of its address, and of its name or code."""
    logins = len(code_spellings(name[:MAX_NAME_BYTES])) if "code" in ctx.filled else 1
    logins += min(ctx.form.value("also").count(" "), MAX_BALLOTS)
    if not ctx.allows(ctx.site.settings.limits.logins, cost=logins):
        return False
    voter = name or _lookup_key(ctx.filled).hex()
    return not voter or ctx.allows(LOGINS_PER_NAME, voter)


def forgive_login(ctx: RequestContext, name: str) -> None:
    """Take back what a right code and its challenge have cost a name: each switch is a login."""
    ctx.allows(LOGINS_PER_NAME, name, cost=-2)


def _lookup_key(filled: FormFields) -> bytes:
    """Return the lookup key that a script has sent, or that of the code; empty if malformed."""
    with suppress(ValueError):
        if "code" in filled:
            return derive_lookup(read_code(form_value(filled, "code")))
        if len(lookup := from_base64(form_value(filled, "lookup"))) == LOOKUP_BYTES:
            return lookup
    return b""


async def _login(ctx: RequestContext, name: str, filled: FormFields) -> Session:
    """Return the new session. Raises ValueError for a malformed code, and the client's errors."""
    if signature := form_value(filled, "signature"):
        electorate = electorate_field(filled)
        login = await ctx.client.log_in_signed(
            name, _issued(filled), from_base64(signature), electorate=electorate
        )
        return Session.of(
            name, login, form_value(filled, "display_name")[:MAX_NAME_BYTES], electorate
        )
    key, login = await ctx.client.log_in_by_code(name, form_value(filled, "code") or "-")
    return Session.of(key.name, login, key.display_name, key.electorate)


def _issued(filled: FormFields) -> Challenge:
    authority = from_base64(form_value(filled, "authority"))
    return Challenge(authority or None, from_base64(form_value(filled, "challenge")))


async def _further_logins(ctx: RequestContext, session: Session) -> dict[str, Session]:
    """Return the logins for which sign_in.js has signed, by election. It raises as `_login`."""

    async def one(line: str) -> tuple[str, Session] | None:
        scope, signature, election = line.split(".", 2)
        if (electorate := electorate_field({"electorate": [scope]})) == session.electorate:
            return unquote(election), session
        with suppress(Unauthenticated):  # its code was replaced since
            login = await ctx.client.log_in_signed(
                session.voter, _issued(ctx.filled), from_base64(signature), electorate=electorate
            )
            return unquote(election), replace(session, token=login.token, electorate=electorate)
        return None

    lines = ctx.form.value("also").split(" ")[:MAX_BALLOTS]
    return dict(filter(None, await asyncio.gather(*map(one, filter(None, lines)))))


def electorate_field(filled: FormFields) -> bytes:
    """Return the electorate that a script has from `challenge`, or b"". Raises ValueError."""
    electorate = from_base64(form_value(filled, "electorate"))
    if len(electorate) not in {0, ID_BYTES}:
        raise ValueError(f"an electorate's id has {ID_BYTES} bytes")
    return electorate


@page
async def read_link(ctx: RequestContext) -> Response:
    """Put the token of a link with `#t=` into the cookie, and show the link's page again."""
    name, path, link = (ctx.form.value(each) for each in ("name", "page", "link"))
    token = link.strip().rpartition("#")[2]
    ctx.reader.add(name, parse_read_token(parse_qs(token).get("t", [token])[0]))
    response = redirect(path if path in _READ_PAGES else "/result", name=name)
    if LEFT_COOKIE in ctx.request.cookies:  # it would void the token, too
        _end_login(ctx, response)
        response.delete_cookie(LEFT_COOKIE, httponly=True, samesite="strict")
    return response


@page
async def log_out(ctx: RequestContext) -> Response:
    """End every login of this browser."""
    response = redirect("/")
    _end_login(ctx, response)
    return response


def _end_login(ctx: RequestContext, response: Response) -> None:
    for name in ("quorate", OTHERS_COOKIE, STORAGE_COOKIE, READ_COOKIE):
        ctx.cookies.delete(response, name)
    ctx.cookies.delete_all(response, ctx.request.cookies)
    for name in (ADDING_COOKIE, BOOTH_COOKIE):
        if name in ctx.request.cookies:
            response.delete_cookie(name)
    ctx.handover.record(response)
