"""The voting site refuses ballots, logins and reads that are malformed or not the visitor's."""

from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest
from starlette.exceptions import HTTPException
from starlette.testclient import TestClient

from quorate_client import NotFound, Untrusted, reading_with
from quorate_proto.signing.codes import make_code
from quorate_proto.signing.encoding import to_base64
from quorate_web.server.rendering import Renderer
from quorate_web.server.session import (
    SESSION_COOKIE,
    Session,
    encode_session,
    encode_value,
    owner_tag,
)
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from quorate_web.site.record_cache import RecordCache
from quorate_web.site.views.login import parse_electorate
from quorate_web.site.views.sealed_api import decode_field
from support.fakes.fake_voter_cluster import StandIn

HERE = "http://localhost"
ELECTION_HASH = b"e" * 32
BALLOT = {"election": "Board", "id": "0f" * 16, **{f"q{number}": "1" for number in range(2)}}


def login_of(voter, electorate=b""):
    ends = datetime.now(UTC) + timedelta(hours=1)
    return encode_value(encode_session(Session(voter, b"token", ends, electorate=electorate)))


@pytest.fixture
def cluster():
    return StandIn(("Ann", "Ben", "Cem"), "Board")


@pytest.fixture
def browser(cluster, monkeypatch):
    """Return a browser that gets each page's variables, which spares compiling its template."""
    monkeypatch.setattr(
        Renderer, "render", lambda _, template, _language, values: f"{template} {values}"
    )
    app = make_app(Settings(cluster=Path("cluster.toml")), cluster.client)
    return TestClient(app, HERE, headers={"Origin": HERE}, follow_redirects=False)


def test_ballot_of_another_voter_is_refused_after_a_login(browser):
    login = {"name": "Ada", "code": make_code(bytes(16)), "owner": owner_tag("Ben")}
    refusal = browser.post("/login", data=BALLOT | login)
    assert refusal.status_code == 409
    assert "belongs to another voter" in refusal.text


def test_ballot_with_invalid_answers_is_not_cast(browser, cluster):
    browser.cookies[SESSION_COOKIE] = login_of("Ada")
    refusal = browser.post("/cast", data=BALLOT | {"q0": "99"})
    assert refusal.status_code == 422
    assert "Enter a whole number" in refusal.text
    assert cluster.votes == []


def test_code_of_another_election_reaches_no_ballot(browser):
    browser.cookies[SESSION_COOKIE] = login_of("Ada", electorate=b"o" * 16)
    assert browser.get("/ballot?name=Board").headers["location"] == "/?next=Board&own=1"
    refusal = browser.post("/review", data={"election": "Board"})
    assert refusal.status_code == 403
    assert "a code that is not for this election" in refusal.text


def test_login_is_not_resumed_where_the_site_moves_none(browser):
    refusal = browser.post("/resume", data={"session": login_of("Ada")})
    assert refusal.status_code == 403
    assert "set-cookie" not in refusal.headers


def test_electorate_of_the_wrong_length_is_refused():
    with pytest.raises(ValueError, match="an electorate's id has"):
        parse_electorate(to_base64(b"short"))


@pytest.mark.parametrize("encoded", ["?", to_base64(b"short")])
def test_malformed_field_of_the_booth_is_refused(encoded):
    with pytest.raises(HTTPException, match="400"):
        decode_field(encoded, 32)


@pytest.mark.parametrize("number", ["", "0", "٣", str(2**53)])
def test_sealed_ballot_with_an_invalid_number_is_refused(browser, number):
    browser.app.state.records = records = AsyncMock()
    form = {"number": number, "election": to_base64(ELECTION_HASH)}
    assert browser.post("/sealed/cast", data=form).status_code == 400
    records.get.assert_not_called()


def test_definition_that_a_node_has_altered_is_not_served(browser):
    browser.app.state.records = Mock(get=AsyncMock(side_effect=Untrusted("another definition")))
    response = browser.get("/sealed/election", params={"e": to_base64(ELECTION_HASH)})
    assert response.status_code == 502


def nodes_with_election(audience):
    election = SimpleNamespace(definition=SimpleNamespace(audience=audience))
    return Mock(feed_version=1, get_sealed_election=AsyncMock(return_value=election))


async def test_cached_election_for_members_is_not_served_without_its_token():
    nodes = nodes_with_election("members")
    cache = RecordCache(nodes)
    with reading_with(b"t" * 32):
        await cache.get(ELECTION_HASH)
    nodes.get_sealed_election.side_effect = NotFound("no such election")
    with pytest.raises(NotFound):
        await cache.get(ELECTION_HASH)


async def test_cached_election_is_not_served_once_the_nodes_hide_it():
    nodes = nodes_with_election("")
    cache = RecordCache(nodes)
    await cache.get(ELECTION_HASH)
    nodes.feed_version += 1
    nodes.get_sealed_election.side_effect = NotFound("no such election")
    with pytest.raises(NotFound):
        await cache.get(ELECTION_HASH)


def test_access_log_names_the_receipt_and_its_file(browser, caplog):
    with caplog.at_level("INFO", "quorate_web"):
        browser.get("/receipt")
        browser.get("/receipt.ballot")
    assert "GET receipt: 303" in caplog.text
    assert "GET receipt_file: 303" in caplog.text


def test_a_ballot_without_a_login_asks_for_the_link_and_notes_missing_cookies(browser):
    browser.cookies.clear()
    address = browser.get("/ballot?name=Board").headers["location"]
    assert "'has_lost_login': True, 'saw_no_cookie': True" in browser.get(address).text
    browser.cookies.set("handover", "1")
    assert "'has_lost_login': True, 'saw_no_cookie': False" in browser.get(address).text
    assert "'has_lost_login': False, 'saw_no_cookie': False" in browser.get("/").text
