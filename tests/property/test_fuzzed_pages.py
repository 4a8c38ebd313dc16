"""Whatever is sent to the pages, no answer is a mistake of ours."""

from collections.abc import Generator
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from starlette.routing import Route
from starlette.testclient import TestClient

from quorate_proto.signing.codes import make_code
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from support.fakes.fake_voter_cluster import StandIn
from support.suite.levels import first_in_gate

HERE = "http://localhost"
SITE = make_app(Settings(cluster=Path("cluster.toml")), StandIn(("a", "b", "c"), "?").client)
ROUTES = [
    (method, route.path.replace("{form:str}", "json"))
    for route in SITE.routes
    if isinstance(route, Route)
    for method in sorted((route.methods or set()) - {"HEAD"})
]
KNOWN = [
    *("authority", "ballot", "challenge", "code", "election", "id", "language", "name", "next"),
    *("signature", "voter"),
    *(f"q{number}" for number in range(7)),
    *(f"q{number}.{choice}" for number in range(2, 7) for choice in range(4)),
]
LIKELY = ["", "0", "1", "2", "-1", "9" * 30, "00" * 16, "a" * 32, "AAAA", make_code(bytes(16))]
TEXT = st.sampled_from(LIKELY) | st.text(max_size=40) | st.text(min_size=300, max_size=300)
FIELDS = st.dictionaries(st.sampled_from(KNOWN) | st.text(max_size=9), TEXT | st.lists(TEXT))


@pytest.fixture(scope="module")
def voter() -> Generator[TestClient]:
    """Somebody who has logged in, and cast a ballot."""
    headers = {"Origin": HERE}
    with TestClient(SITE, HERE, headers=headers, follow_redirects=False) as client:
        ballot = {"name": "Ada", "code": LIKELY[-1], "election": "x", "id": "00" * 16, "q0": "1"}
        client.post("/login", data=ballot)
        assert client.post("/cast", data=ballot).status_code == 303
        yield client


@pytest.mark.long
@pytest.mark.parametrize("value", first_in_gate([None, "", "0", "1", "00" * 16], 2))
def test_every_address_answers_a_voter_who_is_logged_in(
    voter: TestClient, value: str | None
) -> None:
    """Random requests skip routes, and one of them logs the voter out."""
    names = [*KNOWN, "card", "meeting", "number", "present", "vote"]
    fields = {} if value is None else dict.fromkeys(names, value)
    for method, path in ROUTES:
        voter.post("/login", data={"name": "Ada", "code": LIKELY[-1]})
        answer = (
            voter.get(path, params=fields) if method == "GET" else voter.post(path, data=fields)
        )
        assert answer.status_code < 500, path


@pytest.mark.long
@given(route=st.sampled_from(ROUTES), fields=FIELDS)
def test_every_form_and_address_has_an_answer(
    voter: TestClient, route: tuple[str, str], fields: dict[str, str | list[str]]
) -> None:
    method, path = route
    answer = voter.get(path, params=fields) if method == "GET" else voter.post(path, data=fields)
    assert answer.status_code < 500


@pytest.mark.long
@given(
    name=st.sampled_from(["quorate", "ballot", "language"]),
    value=st.text("AWyJ-_=abc0123456789", max_size=200),
    path=st.sampled_from([path for method, path in ROUTES if method == "GET"]),
)
def test_every_cookie_has_an_answer(name: str, value: str, path: str) -> None:
    answer = TestClient(SITE, HERE, follow_redirects=False).get(
        path, headers={"Cookie": f"{name}={value}"}
    )
    assert answer.status_code < 500
