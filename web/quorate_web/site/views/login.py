"""Login with the code from a letter. An older letter also needs the name.

With JavaScript the code stays in the browser, which signs a challenge. Without it the code is sent
here, turned into a key, and discarded once the key has signed.

A code is either a member's lasting one, or belongs to one election or meeting, whose list of voters
is its *electorate*. The code's *lookup key* lets the nodes find its voter without a name.
"""

import asyncio
from contextlib import suppress
from dataclasses import dataclass, replace
from http import HTTPStatus
from urllib.parse import parse_qs, unquote, urlencode

from starlette.responses import JSONResponse, Response

from quorate_client import QuorateError, Unauthenticated, VoterKey
from quorate_client.api.voting import Challenge
from quorate_proto.signing.codes import LOOKUP_BYTES, derive_lookup, read_code
from quorate_proto.signing.confusables import MAX_NAME_BYTES, code_spellings
from quorate_proto.signing.electorate import ID_BYTES
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_proto.v1.auth_pb2 import MySet
from quorate_record.election_sets import SetTerms
from quorate_web.server.form import Form
from quorate_web.server.i18n import lazy
from quorate_web.server.middleware.rate_limit import LOGINS_PER_NAME
from quorate_web.server.reader import COOKIE as READ_COOKIE
from quorate_web.server.reader import parse_read_token
from quorate_web.server.removals import find_removal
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
    SESSION_COOKIE,
    STORAGE_COOKIE,
    Session,
    decode_logins,
    decode_session,
    decode_value,
    parse_storage_key,
    short_tag,
)
from quorate_web.server.voter_pages import MessagePage
from quorate_web.site.views.ballot import open_ballot, review

_TARGETS = ("next", "meeting", "result")
"""The fields that name the election, the meeting or the result that a voter came for."""
_READ_PAGES = ("/result", "/certificate", "/small-print", "/documents")
"""The pages that a link with a read token may lead to."""
_ATTEMPTS_PER_LOGIN = 2
"""A script's login counts twice against the rate limit: its challenge, and its signature."""
_NO_COOKIES = lazy(
    "Your code is right, but your browser blocks cookies. This site needs a cookie to "
    "keep you logged in. Allow cookies for this site, or use another browser, and log in again."
)


@dataclass(frozen=True, kw_only=True)
class CookieCheckPage(MessagePage):
    """A page that loads its own address again, with the query `asked_for`."""

    asked_for: dict[str, str]


@page
async def login_form(ctx: RequestContext) -> Response:
    """Show the login form. A letter's link fills it from the URL fragment, which no server sees."""
    # A voter who is logged in comes here from an election or a meeting that refuses their login.
    if ctx.session is not None and not ctx.query("link"):
        removed = await ctx.show_removal(ctx.query("next") or ctx.query("meeting"), 200)
        if removed is not None:
            return removed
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
    issued, entry = await ctx.client.get_challenge_by_code(name, _lookup_key(ctx.form))
    cluster = entry.cluster or (await ctx.client.get_roll_head()).cluster
    answer: dict[str, object] = {
        "authority": to_base64(issued.authority or b""),
        "challenge": to_base64(issued.challenge),
        "cluster": to_base64(cluster),
    }
    if entry.voter_name:
        answer["name"] = entry.voter_name
        answer["display_name"] = entry.display_name
        if entry.electorate:
            answer["electorate"] = to_base64(entry.electorate)
        if entry.HasField("my_set"):
            answer["set"] = _set_json(entry.my_set)
    elif await find_removal(ctx.client, "", code_lookup=_lookup_key(ctx.form)):
        answer["removed"] = True
    if ctx.site.settings.urls:  # Only then can the script choose another server.
        answer["ready"] = await _is_ready(ctx)
    return JSONResponse(answer)


def _set_json(my_set: MySet) -> dict[str, object]:
    """Return the ballots that a set's code opens, and the hashes that its fingerprint covers."""
    parts = SetTerms.read(my_set.terms).parts
    return {
        "name": my_set.name,
        "hashes": [to_base64(part.definition_hash) for part in parts],
        "parts": [
            {"name": part.name, "electorate": to_base64(part.electorate_id)}
            for part in parts
            if part.electorate_id in my_set.electorates
        ],
    }


async def _is_ready(ctx: RequestContext) -> bool:
    """Return what /ready would say. While the feed is current, the nodes need not be asked."""
    return ctx.client.feed_version is not None or await ctx.request.app.state.readiness.is_ready()


@cross_origin
@page
async def log_in(ctx: RequestContext) -> Response:
    """Log a voter in, and continue where they were."""
    form = ctx.form
    name = form.text("name")
    if not allow_login_attempt(ctx, name):
        return rate_limited(ctx)
    try:
        session, further_logins = await _new_logins(ctx, name, form)
    except Unauthenticated:
        return await _refuse_login(ctx, name)
    except ValueError:
        removed = await ctx.show_removal("", 403, code_lookup=_lookup_key(form))
        return removed or ctx.show_login(422, error=LOGIN_ERRORS["slip"])
    except QuorateError:
        return ctx.show_login(503, error=LOGIN_ERRORS["silent"])
    if not ctx.is_form_of(session):
        return ctx.refuse_ballot(session)
    ctx.signed_in = {short_tag(election): login for election, login in further_logins.items()}
    if election := form.value("election"):  # The form carries a ballot that was filled in before.
        session = further_logins.get(election, session)
        ctx.read_as(session)
        response = await review(ctx, session)
    else:
        response = await _ballot_with_login(ctx, session) or redirect("/welcome", **_targets(form))
        ctx.store_session(response, session, parse_storage_key(form.value("storage_key")))
        # This login replaces those of the voter's earlier sign-in. Other people's stay.
        others = [login.session for login in ctx.logins_beside(session)]
        ctx.cookies.delete_sign_in_logins(response, ctx.request.cookies, staying=others)
    if ctx.signed_in:
        ctx.cookies.set_sign_in_logins(response, session, ctx.signed_in)
        forgive_login(ctx, name)
    return response


async def _refuse_login(ctx: RequestContext, name: str) -> Response:
    """Say why a code is refused. The device may be lent, so its logins end (`session`, rule 5)."""
    has_ballot = "election" in ctx.form
    removed = await ctx.show_removal("", 403, code_lookup=_lookup_key(ctx.form))
    response = removed or ctx.show_login(403, error=LOGIN_ERRORS["refused" if name else "nameless"])
    if ctx.logins and not ctx.is_adding and not has_ballot:
        _end_logins(ctx, response)
    return response


async def _ballot_with_login(ctx: RequestContext, session: Session) -> Response | None:
    """Return the ballot in place of a redirect, if login.js asks for it and it can be shown now."""
    if not ctx.prefers_page or ctx.logins:
        return None
    name = ctx.form.value("next")
    ctx.filled = {}  # The ballot page must repeat nothing of the login form.
    ctx.session = session
    ctx.read_as(session)
    with suppress(QuorateError):
        response = await open_ballot(ctx, name)
        if response.status_code == HTTPStatus.OK:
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
    if further_logins := decode_logins(ctx.form.value("logins"), session):
        ctx.cookies.set_sign_in_logins(response, session, further_logins)
    return response


def _targets(form: Form) -> dict[str, str]:
    return {name: form.value(name) for name in _TARGETS}


@page
async def switch(ctx: RequestContext) -> Response:
    """Go on under another login of this browser. If the voter has none, no login acts any more."""
    voter = ctx.form.value("voter")
    targets = _targets(ctx.form)
    for login in ctx.logins:
        if login.session.voter == voter:
            response = redirect("/welcome", **targets)
            ctx.store_session(response, login.session, login.storage_key)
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
        _end_logins(ctx, response)
    return response


def storage_key(ctx: RequestContext) -> str:
    """Return the key under which the browser keeps the voter's code while this login lasts."""
    return ctx.logins[0].storage_key if ctx.session and ctx.logins else ""


@page
async def welcome(ctx: RequestContext) -> Response:
    """Continue after a login, or report that the browser has not kept the cookie."""
    if ctx.session is not None:
        return _redirect_to_target(ctx)
    if ctx.query("again"):
        return ctx.show_login(403, error=_NO_COOKIES)
    # After a form from another site, browsers withhold SameSite cookies until a page here asks.
    query = {"again": "1", "next": ctx.query("next")}
    query |= {name: ctx.query(name) for name in _TARGETS if ctx.query(name)}
    cookie_check = CookieCheckPage(title=lazy("One moment …"), texts=(), again={}, asked_for=query)
    response = ctx.render_page(cookie_check)
    response.headers["Refresh"] = f"0; url=/welcome?{urlencode(query)}"
    return response


def _redirect_to_target(ctx: RequestContext) -> Response:
    if result := ctx.query("result"):
        return redirect("/result", name=result)
    if meeting := ctx.query("meeting"):
        return redirect("/meeting", name=meeting)
    if election := ctx.query("next"):
        return redirect("/ballot", name=election)
    return redirect("/elections")


def allow_login_attempt(ctx: RequestContext, name: str) -> bool:
    """Count a login attempt against the rate limits of its address, and of its name or code."""
    form = ctx.form
    # A typed code is tried with each spelling of the name, and a sign-in brings further logins.
    attempts = len(code_spellings(name[:MAX_NAME_BYTES])) if "code" in form else 1
    attempts += min(form.value("also").count(" "), MAX_BALLOTS)
    if not ctx.allows(ctx.site.settings.limits.logins, cost=attempts):
        return False
    voter = name or _lookup_key(form).hex()
    return not voter or ctx.allows(LOGINS_PER_NAME, voter)


def forgive_login(ctx: RequestContext, name: str) -> None:
    """Refund a successful login to its name's rate limit: each switch of voter is a new login."""
    ctx.allows(LOGINS_PER_NAME, name, cost=-_ATTEMPTS_PER_LOGIN)


def _lookup_key(form: Form) -> bytes:
    """Return the lookup key that a script has sent, or that of the code; empty if malformed."""
    try:
        if "code" in form:
            return derive_lookup(read_code(form.value("code")))
        lookup = from_base64(form.value("lookup"))
    except ValueError:
        return b""
    return lookup if len(lookup) == LOOKUP_BYTES else b""


async def _new_logins(
    ctx: RequestContext, name: str, form: Form
) -> tuple[Session, dict[str, Session]]:
    """Log in at the nodes. Returns that login, and those of `session`'s rule 8 by election.

    Raises ValueError for a malformed code, and the client's errors.
    """
    signature = form.value("signature")
    if not signature:  # No script has run, so the form has the code itself.
        key, login = await ctx.client.log_in_by_code(name, form.value("code") or "-")
        session = Session.of(key.name, login, key.display_name, key.electorate)
        return session, await _set_logins(ctx, session, key)
    electorate = parse_electorate(form.value("electorate"))
    login = await ctx.client.log_in_signed(
        name, _parse_challenge(form), from_base64(signature), electorate=electorate
    )
    session = Session.of(name, login, form.value("display_name")[:MAX_NAME_BYTES], electorate)
    return session, await _sign_in_logins(ctx, session, form)


async def _set_logins(ctx: RequestContext, session: Session, key: VoterKey) -> dict[str, Session]:
    """Log in to each ballot that a typed code opens in a set, as sign_in.js would."""
    if key.election_set is None:
        return {}
    logins = {key.election_set.name: session}
    for part, part_key in key.election_set.keys.items():
        logins[part.name] = session
        if part.electorate_id != session.electorate:
            login = await ctx.client.log_in(part_key)
            logins[part.name] = replace(session, token=login.token, electorate=part.electorate_id)
    return logins


def _parse_challenge(form: Form) -> Challenge:
    authority = from_base64(form.value("authority"))
    return Challenge(authority or None, from_base64(form.value("challenge")))


async def _sign_in_logins(ctx: RequestContext, session: Session, form: Form) -> dict[str, Session]:
    """Log in to each election of a member who has signed in, or has the code of a set.

    sign_in.js lists them in the field `also`, each as `ELECTORATE.SIGNATURE.ELECTION`.
    """

    async def log_in_to(entry: str) -> tuple[str, Session] | None:
        encoded_electorate, signature, election = entry.split(".", 2)
        electorate = parse_electorate(encoded_electorate)
        if electorate == session.electorate:
            return unquote(election), session
        try:
            login = await ctx.client.log_in_signed(
                session.voter, _parse_challenge(form), from_base64(signature), electorate=electorate
            )
        except Unauthenticated:  # This election's code has been replaced since.
            return None
        return unquote(election), replace(session, token=login.token, electorate=electorate)

    entries = form.value("also").split(" ")[:MAX_BALLOTS]
    logins = await asyncio.gather(*(log_in_to(entry) for entry in entries if entry))
    return dict(login for login in logins if login is not None)


def parse_electorate(encoded: str) -> bytes:
    """Return the id of an electorate, or b"" for a lasting code. Raises ValueError."""
    electorate = from_base64(encoded)
    if len(electorate) not in {0, ID_BYTES}:
        raise ValueError(f"an electorate's id has {ID_BYTES} bytes")
    return electorate


@page
async def read_link(ctx: RequestContext) -> Response:
    """Put the token of a link with `#t=` into the cookie, and show the link's page again."""
    name = ctx.form.value("name")
    path = ctx.form.value("page")
    fragment = ctx.form.text("link").rpartition("#")[2]
    token = parse_qs(fragment).get("t", [fragment])[0]  # A bare token works too.
    ctx.reader.add(name, parse_read_token(token))
    response = redirect(path if path in _READ_PAGES else "/result", name=name)
    if LEFT_COOKIE in ctx.request.cookies:  # it would void the token, too
        _end_logins(ctx, response)
        response.delete_cookie(LEFT_COOKIE, httponly=True, samesite="strict")
    return response


@page
async def log_out(ctx: RequestContext) -> Response:
    """End every login of this browser."""
    response = redirect("/")
    _end_logins(ctx, response)
    return response


def _end_logins(ctx: RequestContext, response: Response) -> None:
    """Delete every cookie of the browser's voters, and void the forms that they leave behind."""
    for name in (SESSION_COOKIE, OTHERS_COOKIE, STORAGE_COOKIE, READ_COOKIE):
        ctx.cookies.delete(response, name)
    ctx.cookies.delete_sign_in_logins(response, ctx.request.cookies)
    for name in (ADDING_COOKIE, BOOTH_COOKIE):
        if name in ctx.request.cookies:
            response.delete_cookie(name)
    ctx.handover.record(response)
