"""The JSON API below `/sealed`, which the booth uses for sealed elections.

The *booth* is the page that encrypts a ballot in the voter's browser. It names an election by the
hash of its definition, in the parameter `e`. Its *record* is the file that auditors check.
`site/record_cache.py` keeps both, so that open pages cost the nodes little.

Rule 1. The booth trusts none of these responses: it verifies the signatures itself.
Rule 2. No code, vote or seed ever arrives here. Ballots are sealed and signed.
Rule 3. The booth needs no cookie. So any web server of the site can answer any step, two tabs
        cannot mix up their voters. A login to the plain pages only spares typing the code.
Rule 4. The record is downloaded whole, so the server does not learn which ballot a voter looks for.
Rule 5. An election for members only is served to those who send its read token. All members have
        the same, so it does not tell who asks.
Rule 6. A login brings the ballots that are due. The booth does not say which one it wants, since
        that would tell whether its voter has a fingerprint to check.
Rule 7. The record is the members' copy, whoever asks. A page of version 0.7 cannot read its hashes,
        and does not name the copy. It gets an HTTP error, which it shows as no alarm.
"""

import asyncio
import json
from contextlib import suppress
from dataclasses import dataclass
from functools import lru_cache

from starlette.exceptions import HTTPException
from starlette.responses import FileResponse, JSONResponse, Response
from starlette.routing import Route

from quorate_client import (
    ElectionState,
    Envelope,
    QuorateError,
    SealedElection,
    Unauthenticated,
    Untrusted,
    reading_with,
)
from quorate_client.api.voting import Challenge
from quorate_counting.answer_words import misplaced
from quorate_office.i18n import LANGUAGES, date_pattern, number_sample
from quorate_office.i18n.regions import regional_locale
from quorate_proto.signing.ed25519 import SIGNATURE_BYTES
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_proto.v1.election_pb2 import Election, MyElection
from quorate_proto.v1.sealed_pb2 import CastSealedBallotResponse
from quorate_web.server import messages
from quorate_web.server.ballot_form import is_outdated
from quorate_web.server.form import Form
from quorate_web.server.request import RequestContext, cross_origin, page, rate_limited
from quorate_web.server.static_files import StaticFile, static_files
from quorate_web.site.record_cache import CachedElection, RecordCache
from quorate_web.site.views import login as views_login
from quorate_web.site.views.elections import list_mine, next_ballot
from quorate_web.site.views.login import allow_login_attempt, forgive_login, parse_electorate

MAX_BALLOTS_WITH_LOGIN = 4
MAX_VOTER_NUMBER = 2**53
"""JavaScript's numbers are exact up to here."""
_MAX_NUMBER_DIGITS = 20
_HASH_BYTES = 32
_KEY_BYTES = 32
_CHALLENGE_BYTES = 32


async def find_election(ctx: RequestContext, encoded: str) -> CachedElection:
    """Return the election that a page asks for, by its hash."""
    try:
        records: RecordCache = ctx.request.app.state.records
        return await records.get(decode_field(encoded, _HASH_BYTES))
    except Untrusted:  # a node sent an invalid or different definition
        raise HTTPException(502) from None


async def has_members_copy(ctx: RequestContext, sealed: SealedElection | None) -> bool:
    """Return whether the record is known to have hashes. It is cached for the next download."""
    if sealed is None or sealed.is_deleted or len(sealed.definition.classes) == 1:
        return False
    with suppress(QuorateError):  # A result is shown even if its record cannot be had.
        cached = await find_election(ctx, to_base64(sealed.definition.e))
        return (await cached.record()).has_hashes
    return False


def is_from_old_page(ctx: RequestContext) -> bool:
    """Return whether a page's script asks without naming the copy of the record (rule 7)."""
    is_from_script = ctx.request.headers.get("sec-fetch-mode", "navigate") != "navigate"
    return is_from_script and not ctx.query("copy")


def decode_field(encoded: str, length: int | None = None) -> bytes:
    """Decode a base64 field. Responds with 400 if it is malformed or has the wrong length."""
    try:
        decoded = from_base64(encoded)
    except ValueError:
        raise HTTPException(400) from None
    if length is not None and len(decoded) != length:
        raise HTTPException(400)
    return decoded


def _parse_voter_number(text: str) -> int:
    """Return a voter's number on the roll. Responds with 400 if it is malformed."""
    is_number = text.isascii() and text.isdecimal()
    if not is_number or not 0 < int(text[:_MAX_NUMBER_DIGITS]) < MAX_VOTER_NUMBER:
        raise HTTPException(400)
    return int(text)


@page
async def cast(ctx: RequestContext) -> Response:
    """Relay a ballot to the nodes, and return each node's answer for the booth to evaluate.

    If its voter has `seen` too few notices and withdrawals, a new ballot gets the status instead.
    """
    form = ctx.form
    number = _parse_voter_number(form.value("number"))
    cached = await find_election(ctx, form.value("election"))
    election = await cached.election.get()
    ballot = Envelope(
        definition=election.definition,
        number=number,
        key=decode_field(form.value("key"), _KEY_BYTES),
        ballot=decode_field(form.value("ballot")),
        signature=decode_field(form.value("signature"), SIGNATURE_BYTES),
    )
    is_new = hash(ballot.signature) not in cached.accepted
    if "seen" in form and election.stage.name == "OPEN" and is_new:
        listed = await cached.listed.get()
        withdrawals = sum(len(choices) for choices in election.withdrawn.values())
        if is_outdated(form.fields, len(listed.corrections.notices) + withdrawals):
            return JSONResponse({"answers": [], "now": await _status_json(cached)})
    answers = await ctx.client.relay_sealed(ballot)
    if any(answer.receipt for answer in answers.values()):
        cached.accepted.add(hash(ballot.signature))
    return JSONResponse(
        {"answers": [_answer_json(node, answer) for node, answer in sorted(answers.items())]}
    )


def _answer_json(node: str, answer: CastSealedBallotResponse) -> dict[str, object]:
    return {
        "annulled_because": answer.annulled_because,
        "ballot": to_base64(answer.ballot),
        "node": node,
        "outcome": answer.outcome,
        "receipt": to_base64(answer.receipt),
        "signature": to_base64(answer.signature),
    }


@page
async def site(ctx: RequestContext) -> Response:
    """Return the organisation's settings, since the booth's files are the same for every site."""
    settings = ctx.site.settings
    response: Response = JSONResponse(
        {
            "colour": settings.colour,
            "contact": settings.contact,
            "entrances": settings.urls,
            "language": ctx.language,
            "logo": settings.logo is not None,
            "organisation": settings.organisation,
            "logins": [
                {"name": session.voter, "display_name": session.display_name}
                for session, _ in ctx.logins
            ],
            "portal": settings.portal_url,
            "portal_mails": settings.portal_mails,
            "regional_numbers": _regional_numbers(settings.region),
            "regional_times": _regional_times(settings.region),
            "shares_word": settings.shares_word,
            "sign_in": settings.sign_in,
            "storage_key": views_login.storage_key(ctx),
            "time_zone": settings.time_zone,
            "voter": "" if ctx.session is None else ctx.session.voter,
        }
    )
    if ctx.query("texts") and not ctx.logins:  # nothing personal is kept or compressed
        response = _with_texts(bytes(response.body)).respond(ctx.request)
        # `respond` has set these for a static file. The site's defaults apply here.
        del response.headers["Access-Control-Allow-Origin"]
        del response.headers["Cache-Control"]
    return ctx.remember_language(response)


@lru_cache(1)
def _regional_numbers(region: str) -> dict[str, str]:
    """Return the format of numbers in each language that has its own in a region."""
    samples = {language: number_sample(language, region) for language in LANGUAGES}
    return {language: sample for language, sample in samples.items() if sample}


@lru_cache(1)
def _regional_times(region: str) -> dict[str, dict[str, str]]:
    """Return the locale and the date pattern of each language that CLDR has in a region."""
    return {
        language: {"locale": locale, "pattern": date_pattern(language, region)}
        for language in LANGUAGES
        if (locale := regional_locale(language, region))
    }


@lru_cache(len(LANGUAGES))
def _with_texts(settings: bytes) -> StaticFile:
    """Add the file of texts, which the booth checks against the hash in its page."""
    fields = json.loads(settings)
    fields["texts"] = static_files()[f"/booth/locales/{fields['language']}.json"].content.decode()
    return StaticFile("site.json", json.dumps(fields, ensure_ascii=False).encode())


@page
async def following(ctx: RequestContext) -> Response:
    """Return the next ballot of a member who has signed in, for the booth's receipt."""
    upcoming = await next_ballot(ctx, ctx.query("e"))
    if upcoming is None:
        return JSONResponse({})
    return JSONResponse({"title": upcoming.title, "address": upcoming.address})


async def roll_entry(ctx: RequestContext, token: bytes) -> dict[str, object]:
    """Return a voter's entry on the roll, and their sealed elections.

    An election with an electorate of its own also has the voter's entry in that.
    """

    async def list_sealed() -> list[MyElection]:
        return [mine async for mine in list_mine(ctx, token) if mine.election.sealed]

    # Concurrent calls reach the nodes in one batch.
    entry, sealed = await asyncio.gather(ctx.client.get_my_entry(by=token), list_sealed())
    ballots = dict[str, dict[str, object]]()
    if "ballots" in ctx.form:  # rule 6
        due = [mine for mine in sealed if _is_due(mine)]
        for mine in due[:MAX_BALLOTS_WITH_LOGIN]:
            ballots[mine.election.name] = await _ballot_json(ctx, mine)
    elections = [_election_json(mine) | ballots.get(mine.election.name, {}) for mine in sealed]
    return {
        "elections": elections,
        "group": entry.group,
        "key": to_base64(entry.ballot_key),
        "number": entry.number,
        "weight": entry.weight,
    }


def _is_due(mine: MyElection) -> bool:
    is_open = ElectionState(mine.election.state) == ElectionState.OPEN
    return is_open and not (mine.voted or mine.needs_other_code or mine.excluded)


async def _ballot_json(ctx: RequestContext, mine: MyElection) -> dict[str, object]:
    """Return the answers of /election and /now. Without them, the booth asks there."""
    with suppress(QuorateError), reading_with(mine.read_token):
        cached = await ctx.request.app.state.records.get(mine.election.sealed)
        return {"signed": await _signed_json(cached), "now": await _status_json(cached)}
    return {}


def _election_json(mine: MyElection) -> dict[str, object]:
    election = mine.election
    fields: dict[str, object] = {
        "e": to_base64(election.sealed),
        "excluded": mine.excluded,
        "name": election.name,
        "title": election.title or election.name,
        "on_paper": mine.on_paper,
        "voted": mine.voted,
    }
    if election.electorate:
        entry = {"key": to_base64(mine.ballot_key), "number": mine.number, "weight": mine.weight}
        fields |= {
            "entry": entry if mine.number else None,
            "needs_other_code": mine.needs_other_code,
            "read_token": to_base64(mine.read_token),
        }
    if election.part_of:
        ballots = [_set_ballot_json(ballot) for ballot in mine.set_ballots]
        annulled = [{"title": part.title, "reason": part.reason} for part in mine.set_annulled]
        fields["set"] = {"title": mine.set_title, "ballots": ballots, "annulled": annulled}
    return fields


def _set_ballot_json(ballot: MyElection) -> dict[str, object]:
    return {
        "e": to_base64(ballot.election.sealed),
        "title": ballot.election.title,
        "is_open": ballot.election.state == ElectionState.OPEN,
        "voted": ballot.voted,
        "on_paper": ballot.on_paper,
        "needs_other_code": ballot.needs_other_code,
    }


@page
async def election(ctx: RequestContext) -> Response:
    """Return an election by its hash, with all signatures that it needs.

    `misplaced` has the IDs of the questions whose answers are in the wrong order, if there are any.
    The booth warns of them, and has no vocabulary of its own.
    """
    cached = await find_election(ctx, ctx.query("e"))
    fields: dict[str, object] = {**await _signed_json(cached)}
    sealed = await cached.election.get()
    misplaced_ids = [question.id for question in sealed.definition.questions if misplaced(question)]
    if misplaced_ids:
        fields["misplaced"] = misplaced_ids
    return JSONResponse(fields)


async def _signed_json(cached: CachedElection) -> dict[str, str]:
    """Return the definition and the nodes' signed announcement, which the booth verifies."""
    response = (await cached.election.get()).response
    return {
        "announcement": to_base64(response.announcement),
        "definition": to_base64(response.definition),
    }


@dataclass(frozen=True)
class SignedChallenge:
    """A login challenge, with the signature that the booth has made with the voter's key."""

    challenge: Challenge
    signature: bytes


def parse_signed_challenge(form: Form) -> SignedChallenge:
    """Read the booth's login form. Responds with 400 if it is malformed."""
    challenge = Challenge(
        decode_field(form.value("authority")) or None,
        decode_field(form.value("challenge"), _CHALLENGE_BYTES),
    )
    return SignedChallenge(challenge, decode_field(form.value("signature"), SIGNATURE_BYTES))


@page
async def log_in(ctx: RequestContext) -> Response:
    """Return the entry of the voter who has signed a challenge; null if the signature is wrong."""
    name = ctx.form.text("name")
    if not allow_login_attempt(ctx, name):
        return rate_limited(ctx)
    signed = parse_signed_challenge(ctx.form)
    try:
        electorate = parse_electorate(ctx.form.value("electorate"))
        login = await ctx.client.log_in_signed(
            name, signed.challenge, signed.signature, electorate=electorate
        )
    except (Unauthenticated, ValueError):
        return JSONResponse({"entry": None})
    forgive_login(ctx, name)
    return JSONResponse({"entry": await roll_entry(ctx, login.token)})


@page
async def now(ctx: RequestContext) -> Response:
    """Return an election's stage and record hash. Times are milliseconds since 1970."""
    cached = await find_election(ctx, ctx.query("e"))
    return JSONResponse(await _status_json(cached))


async def _status_json(cached: CachedElection) -> dict[str, object]:
    election = await cached.election.get()
    response = election.response
    is_deleted = await cached.is_deleted()
    is_open = election.stage.name == "OPEN"
    may_await_paper = election.stage.name == "CLOSED" and election.definition.paper_s > 0
    listed = await cached.listed.get() if is_open or may_await_paper else Election()
    return {
        "annulled_because": response.annulled_because,
        "complaints_until": response.complaints_until_us // 1000,
        "documents": listed.documents,
        "ends": response.ends_us // 1000,
        "may_open": response.may_open_us // 1000,
        "notices": [notice.text for notice in listed.corrections.notices] if is_open else [],
        "opens": election.definition.opens_us // 1000,
        "paper_until": listed.paper.deadline.ToMilliseconds() if listed.paper.awaited else 0,
        "record": "" if is_deleted else (await cached.digest.get()).hex(),
        "stage": "DELETED" if is_deleted else election.stage.name,
        "time": int(await cached.cluster_time() * 1000),
        "waits_for": response.waits_for,
        "withdrawn": dict(election.withdrawn),
    }


@page
async def record(ctx: RequestContext) -> Response:
    """Return the whole record, as it is now. Pages first ask for its size, with HEAD."""
    if ctx.query("copy") not in {"", "members"}:
        return ctx.show_message(*messages.ONLY_MEMBERS_COPY, status=400)
    if ctx.request.method == "GET" and not ctx.allows(ctx.site.settings.limits.records):
        return rate_limited(ctx)
    cached = await find_election(ctx, ctx.query("e"))
    if await cached.is_deleted():
        return ctx.show_message(*messages.DELETED, status=410)
    file = await cached.record()
    if file.has_hashes and is_from_old_page(ctx):
        return ctx.show_message(*messages.OUTDATED_PAGE, status=409)
    return FileResponse(file.path, media_type="application/octet-stream")


@page
async def part_list(ctx: RequestContext) -> Response:
    """Return the file that links a part's record to the fingerprint of its set."""
    cached = await find_election(ctx, ctx.query("e"))
    return Response(await cached.part_list.get(), media_type="application/octet-stream")


ROUTES = [
    Route(path, cross_origin(endpoint), methods=[method])
    for method, path, endpoint in (
        ("GET", "/site", site),
        ("POST", "/challenge", views_login.challenge),
        ("POST", "/login", log_in),
        ("POST", "/logout", views_login.log_out),
        ("GET", "/next", following),
        ("GET", "/election", election),
        ("POST", "/cast", cast),
        ("GET", "/now", now),
        ("GET", "/record", record),
        ("GET", "/parts", part_list),
    )
]
