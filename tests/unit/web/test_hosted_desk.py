"""Who gets into the hosted desk, for how long, and who may change that."""

import asyncio
import html
import json
import logging
import re
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import pytest
from httpx2 import ASGITransport, AsyncClient, Response
from starlette.applications import Starlette
from starlette.responses import PlainTextResponse
from starlette.routing import Mount, Route

from quorate_office.accounts.model import INVITATION_LIFETIME, EventKind
from quorate_office.accounts.store import AccountStore
from quorate_web.desk.hosted import gate, passkeys, sessions, sign_in
from quorate_web.desk.hosted.app import make_hosted_desk
from quorate_web.server.middleware.rate_limit import Rate
from support.browsers.passkeys import (
    OFFICERS,
    PRESENT,
    DeskBrowser,
    SoftPasskey,
    invite,
    signed_in_client,
)
from support.fakes.fake_admin_cluster import OfficeStandIn

DESK, SITE = "https://desk.vote.example.org", "https://vote.example.org"
POLL = {"Sec-Fetch-Mode": "cors"}
PUBLIC = {
    "POST /sign-in/options",
    "POST /sign-in",
    "GET /invitation",
    "POST /invitation/check",
    "POST /invitation/options",
    "POST /invitation",
    "GET /projector",
    "GET /projector/open",
    "POST /projector/open",
    "GET /looks/colours.css",
    "GET /looks/logo",
    "GET /looks/organisation.toml",
}


class Clock:
    def __init__(self) -> None:
        self.now = time.time()

    def __call__(self) -> float:
        return self.now


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def app(tmp_path: Path, clock: Clock) -> Starlette:
    return make_hosted_desk(replace(OfficeStandIn().office(tmp_path), hosted=True), DESK, clock)


@pytest.fixture
def ada(app: Starlette) -> DeskBrowser:
    return signed_in_client(app, "Ada")


@pytest.fixture
def ben(app: Starlette) -> DeskBrowser:
    return signed_in_client(app, "Ben")


@pytest.fixture
def stranger(app: Starlette) -> DeskBrowser:
    return DeskBrowser(app)


def id_of(app: Starlette, name: str) -> str:
    return app.state.access.store.current().named(name).id


def token_in(page: Response) -> str:
    [token] = re.findall(rf"{DESK}/invitation#(\w+)", page.text)
    return token


@pytest.mark.long
def test_every_route_but_the_listed_ones_needs_a_session(app, ada, stranger):
    for path in ("/future", "/looks/future", "/invitation/future"):
        app.routes.insert(0, Route(path, lambda _: PlainTextResponse("")))
    requests = {
        (method, f"{route.path}/x" if isinstance(route, Mount) else route.path)
        for route in app.routes
        for method in (getattr(route, "methods", None) or {"GET"}) - {"HEAD"}
    }
    assert len(requests) > 100
    for method, path in requests:
        if f"{method} {path}" not in PUBLIC:
            assert stranger.request(method, path, headers=POLL).text == "Sign in first.\n", path
    assert ada.get("/future").status_code == 200


@pytest.mark.parametrize("path", ["/roll.csv", "/open", "/looks/%2e%2e/roll.csv", "/invitation/"])
def test_client_without_a_session_sees_the_sign_in_page_and_no_navigation(stranger, path):
    page = stranger.get(path)
    assert page.status_code == 403
    assert 'id="sign-in"' in page.text
    assert 'href="/roll"' not in page.text
    assert "frame-ancestors 'none'" in page.headers["content-security-policy"]
    assert page.headers["strict-transport-security"]


def test_only_the_desks_own_host_is_served_except_for_health_checks(ada):
    for host in ("vote.example.org", "localhost", "127.0.0.1:7850"):
        assert ada.get("/session", headers={"Host": host}).status_code == 421
        assert ada.get("/ready", headers={"Host": host}).text == "ready\n"


@pytest.mark.parametrize("origin", [SITE, f"{DESK}:8443", DESK.replace("s:", ":"), "null", ""])
def test_a_form_from_another_origin_is_refused_despite_the_cookie(ada, origin):
    headers = {"Origin": origin, "Sec-Fetch-Site": "same-origin"}
    for path in ("/sign-out", "/sign-in/options"):
        assert ada.post(path, headers=headers).status_code == 403
    assert "access-control-allow-origin" not in ada.get("/session", headers=headers).headers
    assert ada.is_signed_in


def test_a_request_that_the_voting_site_starts_has_no_session(ada):
    assert 'id="sign-in"' in ada.get("/roll.csv", headers={"Sec-Fetch-Site": "same-site"}).text


def test_the_cookie_is_for_this_host_alone_and_ends_with_signing_out(ada, stranger):
    cookie, *attributes = ada.sign_in().headers["set-cookie"].split("; ")
    assert cookie.startswith("__Host-desk=")
    assert set(attributes) == {"HttpOnly", "Path=/", "SameSite=strict", "Secure"}

    def status(cookies: str) -> int:
        return stranger.get("/session", headers={b"Cookie": cookies.encode("latin-1")}).status_code

    assert status(f'quorate="a; {cookie}; language=de') == 200
    assert status(f"a=b; \t{cookie}") == 403  # a name that another host may set
    ada.post("/sign-out")
    assert status(cookie) == 403


def test_a_session_ends_when_idle_although_its_page_refreshes_itself(ada, clock):
    clock.now += sessions.IDLE_S - 1
    assert ada.get("/session", headers=POLL).json() == {"left_s": 1}
    clock.now += 1
    assert not ada.is_signed_in
    ada.sign_in()
    assert ada.is_signed_in


@pytest.mark.long
def test_activity_keeps_a_session_alive_until_its_absolute_end(ada, clock):
    for _ in range(sessions.LIFETIME_S // 1800):
        assert ada.post("/session", headers=POLL).status_code == 200
        clock.now += 1800
    assert not ada.is_signed_in


def test_a_passkey_has_a_bounded_number_of_sessions(ada, stranger, monkeypatch):
    monkeypatch.setattr(sessions, "MAX_SESSIONS", 1)
    stranger.passkey = ada.passkey
    stranger.sign_in()
    assert (ada.is_signed_in, stranger.is_signed_in) == (False, True)


@pytest.mark.parametrize(
    "cheat",
    [{"origin": SITE}, {"flags": PRESENT}, {"key": SoftPasskey(DESK).key}, {"count": 4}],
    ids=["phished", "user not verified", "another key", "cloned"],
)
def test_a_bad_answer_of_a_known_passkey_is_refused(ada, stranger, cheat):
    ada.passkey.count = 5
    ada.sign_in().raise_for_status()
    stranger.passkey = ada.passkey
    vars(stranger.passkey).update({"count": 6} | cheat)
    assert stranger.sign_in().status_code == 403
    assert not stranger.is_signed_in


def test_a_challenge_works_once_for_a_while_and_for_its_own_purpose(ada, stranger, clock):
    once, late = ada.sign_in_form(), ada.sign_in_form()
    assert ada.post("/sign-in", data=once).status_code == 200
    for form in (once, {"credential": ada.confirmation("invite")}):
        assert stranger.post("/sign-in", data=form).status_code == 403
    clock.now += passkeys.CHALLENGE_S
    assert stranger.post("/sign-in", data=late).status_code == 403


@pytest.mark.parametrize("cheat", [{"origin": SITE}, {"flags": PRESENT}])
def test_a_refused_passkey_does_not_use_an_invitation_up(app, stranger, cheat):
    token = invite(app, "Ada")
    vars(stranger.passkey).update(cheat)
    assert stranger.enrol(token).status_code == 403
    assert DeskBrowser(app).enrol(token).status_code == 200


def test_invitation_that_is_used_concurrently_enrols_one_officer(app, tmp_path, caplog):
    caplog.set_level(logging.DEBUG)
    token, browsers = invite(app, None), [DeskBrowser(app) for _ in range(4)]
    forms = [each.enrolment(token, name) for each, name in zip(browsers, "ABCD", strict=True)]
    assert not any(token.encode() in path.read_bytes() for path in tmp_path.glob("office.sqlite*"))
    with ThreadPoolExecutor(len(forms)) as threads:
        list(threads.map(lambda each, form: each.post("/invitation", data=form), browsers, forms))
    assert sum(each.is_signed_in for each in browsers) == 1
    assert len(app.state.access.store.current().officers) == 1
    assert token not in caplog.text


def test_an_invitation_that_expires_while_its_page_is_open_is_refused(app, stranger):
    form = stranger.enrolment(invite(app, "Ada"))
    with app.state.access.store.changing() as accounts:
        accounts.invitations[0].expires -= INVITATION_LIFETIME
    for path in ("/invitation/check", "/invitation/options", "/invitation"):
        assert "does not work any more" in stranger.post(path, data=form).json()["error"]


@pytest.mark.long
def test_the_inviter_chooses_the_name(ada, stranger):
    stranger.enrol(
        token_in(ada.confirm("invite", invitee="Ben", role="administrator")), "The chair"
    )
    assert "Ben" in re.findall('class="signed-in".*', stranger.get(OFFICERS).text)[0]
    taken = ada.confirm("invite", invitee="BEN", role="administrator")
    assert (taken.status_code, "tells them apart" in taken.text) == (422, True)


@pytest.mark.long
@pytest.mark.parametrize("action", ["invite", "reset", "remove", "passkey/new", "passkey/remove"])
def test_a_session_alone_changes_no_account(app, ada, ben, tmp_path, action):
    fields = {
        "invitee": "Eve",
        "role": "officer",
        "officer": id_of(app, "Ben"),
        "passkey": ada.passkey.id,
    }
    own_challenge = ada.post(f"{OFFICERS}/options", data={"path": f"{OFFICERS}/{action}"}).json()
    before = AccountStore(tmp_path).current()
    for credential in ("", ada.confirmation("cancel"), ben.passkey.get(own_challenge)):
        page = ada.post(f"{OFFICERS}/{action}", data=fields | {"credential": credential})
        assert "was not accepted" in page.text
    assert AccountStore(tmp_path).current() == before


@pytest.mark.long
@pytest.mark.parametrize("action", ["reset", "remove"])
def test_revoking_ends_an_officers_sessions_passkeys_and_invitations(app, ada, ben, action):
    accomplice = token_in(ben.confirm("invite", invitee="Eve", role="administrator"))
    ada.confirm(action, officer=id_of(app, "Ben")).raise_for_status()
    assert not ben.is_signed_in
    assert ben.sign_in().status_code == 403
    assert ben.post("/invitation/check", data={"token": accomplice}).status_code == 403


def test_colleagues_see_who_has_downloaded_codes(app, ada):
    with app.state.access.store.changing() as accounts:
        accounts.record(EventKind.CODES_DOWNLOADED, "Ben", "Ben")
    assert re.search("Downloads of codes.*Ben.*letters with", ada.get(OFFICERS).text, re.DOTALL)


def test_a_cancelled_link_stops_working(app, ada):
    token = invite(app, "Ben")
    [digest] = re.findall(r'name="invitation" value="(\w+)"', ada.get(OFFICERS).text)
    assert "Cancelled the link" in ada.post(f"{OFFICERS}/cancel", data={"invitation": digest}).text
    assert ada.post("/invitation/check", data={"token": token}).status_code == 403


@pytest.mark.long
def test_nobody_can_lock_themselves_out(app, ada):
    invite(app, "Ben")  # who may never come
    for action in ("reset", "remove", "passkey/remove"):
        page = ada.confirm(action, officer=id_of(app, "Ada"), passkey=ada.passkey.id)
        assert "lock you out" in page.text
    assert ada.sign_in().status_code == 200


@pytest.mark.long
def test_a_second_passkey_replaces_a_lost_one(app, ada):
    phone = DeskBrowser(app)
    [written] = re.findall('data-create="(.*?)"', ada.confirm("passkey/new").text)
    options = json.loads(html.unescape(written))
    assert [each["id"] for each in options["excludeCredentials"]] == [ada.passkey.id]
    form = {"credential": phone.passkey.create(options), "label": "<My phone>"}
    assert "&lt;My phone&gt;" in ada.post(f"{OFFICERS}/passkey/add", data=form).text
    again = {"credential": SoftPasskey(DESK).create(options)}
    assert ada.post(f"{OFFICERS}/passkey/add", data=again).status_code == 422
    phone.sign_in()
    phone.confirm("passkey/remove", passkey=ada.passkey.id)
    assert (ada.is_signed_in, phone.is_signed_in) == (False, True)


@pytest.mark.long
def test_unauthenticated_client_is_rate_limited_and_locks_no_officer_out(
    app, ada, stranger, monkeypatch
):
    monkeypatch.setattr(sign_in, "ATTEMPTS", Rate(3, 1e-9))
    assert [stranger.sign_in().status_code for _ in range(4)] == [403, 403, 403, 429]
    assert stranger.post("/invitation/check", data={"token": "guess"}).headers["retry-after"]
    assert DeskBrowser(app, "192.0.2.2").sign_in().status_code == 403
    assert ada.sign_in().status_code == 200  # from the stranger's address
    assert stranger.enrol(invite(app, "Ben")).status_code == 200


@pytest.mark.parametrize("credential", ["", "{", "[]", '{"id": 1}', "[" * 9000, "\0"], ids=len)
def test_malformed_answers_are_refused_and_nothing_is_kept(app, stranger, credential):
    form = {"credential": credential, "token": invite(app, "Ada")}
    for path in ("/sign-in", "/invitation", "/settings"):
        assert stranger.post(path, data=form).status_code == 403
    assert not any(each.responses for each in app.state.site.state.officers.values())


def test_only_officers_may_send_large_forms(ada, stranger):
    form = {"credential": "x" * gate.MAX_PUBLIC_BODY_BYTES}
    assert stranger.post("/sign-in", data=form).status_code == 413
    assert ada.post("/session", data=form).status_code == 200


async def test_one_address_cannot_hold_many_requests_open(app, monkeypatch):
    monkeypatch.setattr(gate, "MAX_PUBLIC_POSTS", 1)
    is_reading, may_end = asyncio.Event(), asyncio.Event()

    async def slowly():
        is_reading.set()
        await may_end.wait()
        yield b"a=b"

    headers = {"Origin": DESK, "Content-Type": "application/x-www-form-urlencoded"}
    async with AsyncClient(transport=ASGITransport(app), base_url=DESK, headers=headers) as client:
        slow = asyncio.create_task(client.post("/sign-in", content=slowly()))
        await is_reading.wait()
        assert (await client.post("/sign-in/options")).status_code == 429
        may_end.set()
        await slow
        assert (await client.post("/sign-in/options")).status_code == 200


def test_damaged_accounts_let_nobody_in(ada, stranger, tmp_path):
    (tmp_path / "officers.json").write_text("{")
    assert ada.get("/session").status_code == 503
    refusal = stranger.sign_in()
    assert refusal.status_code == 503
    assert str(tmp_path) not in refusal.text
    (tmp_path / "officers.json").unlink()
    assert not AccountStore(tmp_path).current().officers


@pytest.mark.long
@pytest.mark.parametrize("address", ["/roll/upload", "/roll/look"])
def test_a_list_that_the_container_cannot_hold_is_refused(ada: DeskBrowser, address: str) -> None:
    for content in (b"Name\n" * 120_001, b"," * 1_200_001, "Zoë\n".encode("cp1252") * 120_001):
        page = ada.post(address, files={"file": ("members.csv", content)})
        assert (page.status_code, "too large for a desk" in page.text) == (422, True)


@pytest.mark.long
def test_a_list_of_100_000_members_is_taken(ada: DeskBrowser) -> None:
    row = b"1234567,Maria Magdalena,Mustermann-Schmidt,maria.mustermann@example.org,North East,de\n"
    files = {"file": ("members.csv", row * 100_001)}
    assert ada.post("/roll/upload", files=files, follow_redirects=False).status_code == 303
