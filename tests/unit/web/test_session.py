"""Forms that an earlier user of a browser has left behind."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from starlette.testclient import TestClient

from quorate_client import CheckBallotOutcome, NotDone, Unauthenticated
from quorate_proto.signing.codes import make_code
from quorate_proto.v1.election_pb2 import ElectionState
from quorate_web.server.session import MAX_COOKIE_CHARS, MAX_LOGINS, encode_value
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from support.fakes.fake_voter_cluster import StandIn
from support.pages.parsing import Reader

HERE = "http://localhost"
MIA, TOM = ({"name": name, "code": make_code(bytes(16))} for name in ("Mia", "Tom"))
Fields = dict[str, list[str]]


@pytest.fixture
def cluster() -> StandIn:
    return StandIn(("Ann", "Ben", "Cem"), "Board")


@pytest.fixture
def browser(cluster: StandIn) -> Iterator[TestClient]:
    app = make_app(Settings(cluster=Path("cluster.toml")), cluster.client)
    with TestClient(app, HERE, headers={"Origin": HERE}) as browser:
        yield browser


def form_of(page: str, action: str) -> Fields:
    return next(form.fields for form in Reader(page).forms if form.action == action)


@pytest.fixture
def her_ballot(browser: TestClient) -> Fields:
    """Return the form that casts Mia's ballot."""
    browser.post("/login", data=MIA)
    paper = form_of(browser.get("/ballot?name=Board").text, "/review")
    return form_of(browser.post("/review", data=paper | {"q0": ["1"]}).text, "/cast")


@pytest.mark.parametrize("path", ["/ballot", "/review", "/cast"])
@pytest.mark.parametrize("meanwhile", ["/login", "/logout", "/switch"])
def test_a_form_is_discarded_once_the_browser_has_changed_hands(
    browser: TestClient, her_ballot: Fields, path: str, meanwhile: str
) -> None:
    browser.post(meanwhile, data=TOM)
    answer = browser.post(path, data=her_ballot)
    assert answer.status_code == 409
    assert not [each for each in ("Mia", "Tom", '"q0"', *her_ballot["id"]) if each in answer.text]


def test_a_voter_who_logs_in_again_can_use_the_form(
    browser: TestClient, her_ballot: Fields
) -> None:
    browser.post("/logout")
    browser.post("/login", data=MIA)
    assert browser.post("/cast", data=her_ballot).url.path == "/receipt"


def test_page_shows_nothing_of_the_previous_voter(browser: TestClient, her_ballot: Fields) -> None:
    hers = 'name="q0" value="1" checked'
    assert hers in browser.post("/ballot", data=her_ballot).text
    browser.post("/logout")
    browser.post("/login", data=TOM | {"name": "<b>{}"})
    page = browser.get("/ballot?name=Board").text
    assert '<summary><bdi translate="no">&lt;b&gt;{}</bdi>' in page
    assert not [each for each in ("Mia", hers, *her_ballot["owner"]) if each in page]


def test_a_script_gets_the_receipt_as_the_answer_unless_the_ballot_was_replaced(
    cluster: StandIn, browser: TestClient, her_ballot: Fields
) -> None:
    prefer = {"Prefer": "return=representation"}
    answer = browser.post("/cast", data=her_ballot, headers=prefer)
    assert (answer.url.path, answer.headers["Content-Location"]) == ("/cast", "/receipt")
    for again in (browser.get("/receipt"), browser.post("/receipt", data=her_ballot)):
        assert Reader(again.text).text == Reader(answer.text).text
        assert '"q0"' not in again.text + answer.text
    cluster.checked = CheckBallotOutcome.REPLACED
    answer = browser.post("/cast", data=her_ballot, headers=prefer)
    assert (answer.url.path, answer.status_code) == ("/receipt", 409)


def test_a_ballot_from_another_web_server_waits_for_its_own_voter(
    cluster: StandIn, browser: TestClient, her_ballot: Fields
) -> None:
    cluster.checked = CheckBallotOutcome.NOT_COUNTED_YET
    browser.post("/login", data=TOM)
    browser.cookies.delete("handover")  # as if Tom had logged in here before the form was shown
    login = form_of(browser.post("/cast", data=her_ballot).text, "/login")
    assert "Cast my ballot" in browser.post("/login", data=login | MIA).text


def test_a_login_form_in_the_history_cannot_be_sent_again(
    cluster: StandIn, browser: TestClient
) -> None:
    sent = form_of(browser.get("/").text, "/login") | MIA
    cluster.error = NotDone("?")
    assert browser.post("/login", data=sent).status_code == 503
    cluster.error = None
    again = browser.post("/login", data=sent)
    assert (again.status_code, "Mia" in again.text) == (409, False)


def test_a_receipt_does_not_reappear_when_the_next_login_ends(
    browser: TestClient, her_ballot: Fields
) -> None:
    browser.post("/cast", data=her_ballot)
    browser.post("/login", data=TOM)
    browser.cookies.delete("quorate")
    assert browser.get("/receipt").url.path == "/check"


def test_cast_is_not_offered_after_the_end(
    cluster: StandIn, browser: TestClient, her_ballot: Fields
) -> None:
    cluster.checked = CheckBallotOutcome.NOT_COUNTED
    cluster.state = ElectionState.ELECTION_STATE_CLOSED
    page = browser.post("/review", data=her_ballot).text
    assert "This election is over" in page
    assert "Cast my ballot" not in page


def offered(page: str) -> list[str]:
    return [form.fields["voter"][0] for form in Reader(page).forms if form.action == "/switch"]


@pytest.mark.long
def test_two_logins_take_turns_and_keep_their_own_forms_receipts_and_keys(
    cluster: StandIn, browser: TestClient, her_ballot: Fields
) -> None:
    keys = {"Mia": "M" * 43, "Tom": "Q" * 43}
    for voter in (MIA, TOM):
        browser.post("/add-person")
        browser.post("/login", data=voter | {"storage_key": keys[voter["name"]]})
    assert (browser.post("/cast", data=her_ballot).status_code, cluster.votes) == (409, [])
    hers = browser.post("/switch", data=form_of(browser.get("/ballot?name=Board").text, "/switch"))
    assert (hers.url.path, offered(hers.text)) == ("/ballot", ["Tom"])
    assert browser.get("/sealed/site").json()["storage_key"] == keys["Mia"]
    receipt = browser.post("/cast", data=her_ballot)
    browser.post("/switch", data=form_of(receipt.text, "/switch"))
    assert browser.get("/sealed/site").json()["storage_key"] == keys["Tom"]
    assert browser.get("/receipt").url.path == "/check"
    assert offered(browser.get("/").text) == ["Tom", "Mia"]
    assert offered(browser.post("/logout").text) == []
    assert browser.post("/switch", data={"voter": "Mia"}).url.path == "/"


@pytest.mark.long
@pytest.mark.parametrize("name", ["voter ", "\N{BALLOT BOX}" * 84])
def test_oldest_logins_are_dropped_at_the_limit(browser: TestClient, name: str) -> None:
    names = [f"{name}{number}" for number in range(MAX_LOGINS + 2)]
    for each in names:
        browser.post("/add-person")
        page = browser.post("/login", data=MIA | {"name": each}).text
    assert offered(page) == names[::-1][1:MAX_LOGINS]
    assert len(browser.cookies["others"]) <= MAX_COOKIE_CHARS


@pytest.mark.parametrize("others", [7, [7], [[["Tom", "AA", 1], ""]], [[None, None]]])
def test_malformed_and_ended_logins_are_not_offered(browser: TestClient, others: object) -> None:
    browser.post("/login", data=MIA)
    browser.cookies.set("others", encode_value(others))
    assert offered(browser.get("/elections").text) == []


def test_logins_that_a_script_has_voided_do_not_come_back(browser: TestClient) -> None:
    for voter in (MIA, TOM):
        browser.post("/add-person")
        browser.post("/login", data=voter)
    browser.post("/add-person")
    browser.cookies.set("left", "1", "localhost.local")
    assert offered(browser.post("/login", data=MIA | {"name": "Eve"}).text) == []


def test_a_second_login_ends_the_first_unless_its_voter_has_added_the_person(
    browser: TestClient,
) -> None:
    browser.post("/add-person")  # nobody is there to agree
    browser.post("/login", data=MIA)
    assert offered(browser.post("/login", data=TOM).text) == []
    assert browser.post("/switch", data={"voter": "Mia"}).url.path == "/"
    browser.post("/login", data=TOM)
    browser.post("/add-person")
    assert offered(browser.post("/login", data=MIA).text) == ["Tom"]
    assert offered(browser.post("/login", data=TOM).text) == ["Mia"]
    assert offered(browser.post("/login", data=MIA | {"name": "Eve"}).text) == []


@pytest.mark.parametrize("is_added", [False, True])
@pytest.mark.parametrize("way", ["code", "sign-in"])
def test_refused_login_logs_the_previous_voter_out(
    cluster: StandIn, browser: TestClient, way: str, is_added: bool
) -> None:
    browser.post("/login", data=MIA)
    browser.get("/refused-sign-in", headers={"Sec-Fetch-Dest": "document"})  # a stranger's link
    assert offered(browser.get("/").text) == ["Mia"]
    if is_added:
        browser.post("/add-person")
    if way == "code":
        cluster.error = Unauthenticated("?")
        assert browser.post("/login", data=TOM).status_code == 403
        cluster.error = None
    else:
        browser.get("/refused-sign-in", headers={"Sec-Fetch-Dest": "image"})
    assert offered(browser.get("/").text) == ["Mia"] * is_added
