"""The plain ballot's statements, photos, order and withdrawals."""

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from starlette.testclient import TestClient

from quorate_proto.signing.codes import make_code
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from support.fakes.fake_voter_cluster import StandIn
from support.samples import informed

HERE = "http://localhost"
BALLOT = "/ballot?name=Board"


@pytest.fixture
def cluster() -> StandIn:
    cluster = StandIn(("Ann", "Ben"), "Board")
    cluster.definition = replace(cluster.definition, questions=informed.QUESTIONS)
    cluster.files = dict(informed.FILES)
    return cluster


@pytest.fixture
def browser(cluster: StandIn) -> Iterator[TestClient]:
    app = make_app(Settings(cluster=Path("cluster.toml")), cluster.client)
    with TestClient(app, HERE, headers={"Origin": HERE}) as browser:
        log_in(browser, "Ada")
        yield browser


def log_in(browser: TestClient, name: str) -> None:
    browser.cookies.clear()
    browser.post("/login", data={"name": name, "code": make_code(bytes(16))})


def values(page: str, field: str) -> tuple[str, ...]:
    return tuple(re.findall(rf'name="{field}" value="(\d+)"', page))


def test_each_voter_keeps_an_order_of_their_own(browser: TestClient) -> None:
    first = values(browser.get(BALLOT).text, "q1")
    changed = browser.post("/ballot", data={"election": "Board", "q1": "2"}).text
    assert values(changed, "q1") == first
    orders = {first}
    for name in ("Bea", "Cem", "Dov"):
        log_in(browser, name)
        orders.add(values(browser.get(BALLOT).text, "q1"))
    assert len(orders) > 1
    assert {order[-1] for order in orders} == {"4"}


def test_built_in_labels_are_translated_and_yes_comes_first(browser: TestClient) -> None:
    page = browser.get(f"{BALLOT}&language=de").text
    assert values(page, "q3.0") == ("2", "0", "1")
    review = browser.post("/review", data={"election": "Board", "q0": "0", "q1": "4", "q3.0": "0"})
    for shown in (page, review.text):
        assert all(f">{word}<" in shown for word in ("Ja", "Nein", "Enthaltung"))
        assert not re.search(">(Yes|No|Abstain|None of the above)<", shown)


def test_a_withdrawn_candidate_is_not_offered_and_the_minimum_is_met(
    cluster: StandIn, browser: TestClient
) -> None:
    cluster.withdrawn = {"chair": [1], "board": [0]}
    page = browser.get(BALLOT).text
    assert "1" not in values(page, "q1")
    assert 'name="q2.0"' not in page
    assert "Rank exactly 3." in page
    filled = {"election": "Board", "q1": "1", "q2.1": "3", "q2.2": "1", "q2.3": "2"}
    assert browser.post("/review", data=filled).text.count("is counted without them") == 1
    browser.post("/cast", data=filled | {"id": "0f" * 16})
    assert cluster.votes == [[(), (1,), ((2,), (3,), (1,), (0,)), (), (), (), ()]]


def test_a_lost_statement_keeps_nobody_from_voting(cluster: StandIn, browser: TestClient) -> None:
    cluster.files = {}
    assert "could not be loaded" in browser.get(BALLOT).text
    cluster.files = dict(informed.FILES)
    assert "Mend the <strong>jetty</strong>" in browser.get(BALLOT).text


def test_a_file_is_served_as_a_photo_or_as_plain_text(
    cluster: StandIn, browser: TestClient
) -> None:
    cluster.files["0" * 64] = b"<svg><script>alert(1)</script></svg>"
    assert browser.get(f"/attachments/{'0' * 64}").headers["content-type"].startswith("text/plain")
    assert browser.get(f"/attachments/{'1' * 64}").status_code == 404
    assert browser.get("/attachments/x").status_code == 404
    for _ in range(2):  # the second time from the cache
        photo = browser.get(f"/attachments/{informed.PHOTO_HASH}")
        assert (photo.headers["content-type"], photo.content) == ("image/png", informed.PHOTO)
        cluster.files = {}
