"""Voters get a true answer and a next step when nodes, web servers or sessions fail."""

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from starlette.testclient import TestClient

from quorate_client import (
    CheckBallotOutcome,
    GetResultsOutcome,
    NotDone,
    NotFound,
    QuorateError,
    Unknown,
)
from quorate_office.organisation.settings import Organisation
from quorate_proto.signing.codes import make_code
from quorate_web.server.middleware.rate_limit import LOGINS_PER_NAME
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from quorate_web.site.branding import with_organisation
from support.fakes.fake_voter_cluster import StandIn

HERE = "http://localhost"
ADA = {"name": "Ada", "code": make_code(bytes(16))}
BALLOT = {"election": "Board", "q0": "1"}
SENT = BALLOT | {"id": "0f" * 16}
UNSURE = "We cannot tell yet whether your ballot counts"
UNSEEN = str.maketrans("", "", "\u2068\u2069")
COUNTED, NOT_CAST = "Your ballot is counted", "Not cast yet"


@pytest.fixture
def cluster() -> StandIn:
    return StandIn(("Ann", "Ben", "Cem"), "Board")


@pytest.fixture
def browser(cluster: StandIn) -> Iterator[TestClient]:
    """Return that of Ada, who has logged in."""
    settings = Settings(cluster=Path("cluster.toml"))
    with TestClient(make_app(settings, cluster.client), HERE, headers={"Origin": HERE}) as browser:
        assert browser.post("/login", data=ADA).url.path == "/elections"
        yield browser


def main(page: str) -> str:
    """Return what is between the surroundings."""
    return page[page.index("<main") : page.index("</main>")]


def has_ballot(page: str) -> bool:
    """Tell whether the page's own form has what was filled in."""
    return all(f'name="{name}" value="{value}"' in main(page) for name, value in BALLOT.items())


def test_a_voter_with_a_code_is_told_of_the_desks_sign_in_provider(cluster, tmp_path):
    Organisation(sign_in="Uni <ID>").save(tmp_path)
    settings = Settings(cluster=Path("cluster.toml"), portal_url="https://members.example.org")
    app = make_app(with_organisation(settings, tmp_path), cluster.client)
    with TestClient(app, HERE, headers={"Origin": HERE}) as browser:
        login = browser.get("/ballot?name=Board").text
        assert 'href="https://members.example.org/sign-in?to=Board&amp;language=en"' in login
        ballot = browser.post("/login", data=ADA | {"next": "Board"}).text
        assert re.search("sign-in-notice.*Uni &lt;ID&gt;.*could vote in a member", ballot)


@pytest.mark.parametrize("error", [NotDone("?"), Unknown("?", b"")])
@pytest.mark.parametrize("asked", ["get_election_details", "cast_vote"])
def test_a_ballot_that_may_have_been_sent_is_never_reported_as_not_cast(
    cluster: StandIn,
    browser: TestClient,
    monkeypatch: pytest.MonkeyPatch,
    asked: str,
    error: QuorateError,
) -> None:
    async def fail(*_: object, **__: object) -> None:
        raise error

    monkeypatch.setattr(cluster, asked, fail)
    told = browser.post("/cast", data=SENT)
    assert (told.status_code, UNSURE in told.text) == (503, True)
    assert 'action="/cast"' in main(told.text)
    assert SENT["id"] in main(told.text)
    monkeypatch.undo()
    assert COUNTED in browser.post("/cast", data=SENT).text


def test_a_voter_whose_session_expires_while_casting_learns_the_outcome(
    cluster: StandIn, browser: TestClient
) -> None:
    browser.cookies.clear()
    asked = browser.post("/cast", data=SENT)
    assert "you see whether it is cast" in asked.text
    assert "not cast yet" not in asked.text
    cluster.checked = CheckBallotOutcome.NOT_COUNTED_YET
    assert NOT_CAST in browser.post("/login", data=SENT | ADA).text
    cluster.checked = CheckBallotOutcome.COUNTED
    browser.cookies.clear()
    assert COUNTED in browser.post("/login", data=SENT | ADA).text
    assert "Ada" in browser.get("/elections").text


def test_an_unavailable_receipt_still_reports_the_ballot_as_counted(
    cluster: StandIn, browser: TestClient
) -> None:
    assert COUNTED in browser.post("/cast", data=SENT).text
    cluster.error = NotDone("?")
    told = browser.get("/receipt")
    assert (told.status_code, "Your ballot was counted" in told.text) == (503, True)
    assert re.search(r'href="/receipt\?">Try again', main(told.text))


def test_a_receipt_has_the_title_or_else_only_the_name(cluster, browser, monkeypatch) -> None:
    async def hide(_):
        raise NotFound("it is for members only")

    cluster.definition = replace(cluster.definition, title="Our new board")
    assert re.search(
        "(?s)>Our new board<.*Short name.*>Board<", browser.post("/cast", data=SENT).text
    )
    monkeypatch.setattr(cluster, "get_election_details", hide)
    receipt = main(browser.get("/receipt").text)
    assert (">Board<" in receipt, "Short name" in receipt) == (True, False)


def test_a_receipt_outlives_the_login_and_is_no_other_voters(browser: TestClient) -> None:
    browser.post("/cast", data=SENT)
    browser.cookies.delete("quorate")
    assert COUNTED in browser.get("/receipt").text
    browser.post("/login", data=ADA | {"name": "Bob"})
    assert browser.get("/receipt").url.path == "/check"


def test_a_login_that_has_to_wait_keeps_the_ballot(
    cluster: StandIn, browser: TestClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def gone(_: str) -> None:
        raise NotDone("?")

    with monkeypatch.context() as changed:
        changed.setattr(cluster, "get_election_details", gone)
        silent = browser.post("/login", data=BALLOT | ADA)
    assert (silent.status_code, has_ballot(silent.text)) == (503, True)
    tries = range(int(LOGINS_PER_NAME.burst) + 1)
    often = [browser.post("/login", data=BALLOT | ADA) for _ in tries][-1]
    assert (often.status_code, has_ballot(often.text)) == (429, True)
    assert "Too many tries" in main(often.text)


def test_a_typo_in_a_code_is_reported_at_the_code_field(
    browser: TestClient,
) -> None:
    code = ADA["code"]
    for typed in (code[:-1], code[:-1] + ("1" if code[-1] == "0" else "0")):
        told = browser.post("/login", data=ADA | {"code": typed})
        assert told.status_code == 422
        assert '<a href="#code">There is a typo in this code.' in told.text
    nameless = browser.post("/login", data=ADA | {"name": " "})
    assert '<a href="#name">This code was not found' in nameless.text
    assert '<details id="older-letter" class="about" open>' in nameless.text


def test_the_next_step_of_a_sealed_election_is_translated(
    cluster: StandIn, browser: TestClient
) -> None:
    cluster.results = GetResultsOutcome.BEING_OPENED
    cluster.words, cluster.opens_us = "Tim Truhe", 0
    told = browser.get("/result?name=x&language=de").text.translate(UNSEEN)
    assert "Als Nächstes ist Tim Truhe an der Reihe, bis " in told
    cluster.words = ""
    assert "Die Rechner arbeiten daran" in browser.get("/result?name=x&language=de").text


@pytest.mark.parametrize("has_common_weight", [True, False])
def test_a_weighted_ballot_warns_only_a_voter_of_rare_weight(cluster, browser, has_common_weight):
    cluster.definition = replace(cluster.definition, weighted=True)
    cluster.has_common_weight = has_common_weight
    page = browser.get("/ballot?name=Board").text
    assert "Not secret" in page
    assert ("a rare weight can reveal it" in page) != has_common_weight
