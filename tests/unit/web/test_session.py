"""Forms that an earlier user of a browser has left behind."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from starlette.testclient import TestClient

from quorate_client import CheckBallotOutcome, NotDone
from quorate_proto.signing.codes import make_code
from quorate_proto.v1.election_pb2 import ElectionState
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from support.fake_voter_cluster import StandIn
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
@pytest.mark.parametrize("meanwhile", ["/login", "/logout"])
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
