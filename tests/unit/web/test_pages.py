"""Every page in every state: all of it can be translated, and nothing in a ballot is markup."""

import re
from collections.abc import Iterator
from datetime import datetime
from gettext import NullTranslations
from html.parser import HTMLParser
from pathlib import Path

import pytest
from starlette.testclient import TestClient

from quorate_client import (
    CastBallotOutcome,
    CheckBallotOutcome,
    GetResultsOutcome,
    NotDone,
    Unknown,
)
from quorate_proto.signing.codes import make_code
from quorate_proto.v1.election_pb2 import ElectionState
from quorate_web.server.i18n import locales
from quorate_web.server.settings import Settings
from quorate_web.site.app import make_app
from support.fakes.fake_voter_cluster import StandIn

GREEK = ("Αλφα", "Βητα", "Γαμμα")
EVIL = ('"><script>alert(1)</script>', "\u202etxt.exe", "<b>" + 84 * "\N{BALLOT BOX}")
HERE = "http://localhost"
CODE = make_code(bytes(16))
SEEN = {"alt", "aria-label", "placeholder", "title"}
CHECK = {"election": "Α", "voter": "Β", "ballot": "a" * 32}  # noqa: RUF001 - as above


class Marking(NullTranslations):
    """A language in which every text has brackets."""

    def gettext(self, message: str) -> str:
        return f"[{message}]"

    def ngettext(self, msgid1: str, msgid2: str, n: int) -> str:
        return self.gettext(msgid1 if n == 1 else msgid2)


def marking(_: str) -> Marking:
    """Stand in for `translations`."""
    return Marking()


def then(_: locales.Localizer, __: datetime) -> str:
    """Stand in for `Speech.moment`."""
    return "[then]"


class Read(HTMLParser):
    """What people read or hear of a page, and its elements."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.said, self.elements = list[str](), list[str]()
        self.feed(page)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.elements.append(tag)
        self.said += [value or "" for name, value in attrs if name in SEEN]

    def handle_data(self, data: str) -> None:
        if self.elements[-1:] != ["style"]:
            self.said.append(data)


def pages(cluster: StandIn) -> Iterator[str]:
    """Yield every page in every state."""
    settings = Settings(cluster=Path("cluster.toml"), organisation="Ω", entrances=(HERE,))
    with TestClient(make_app(settings, cluster.client), HERE, headers={"Origin": HERE}) as browser:

        def get(path: str) -> str:
            return browser.get(path).text

        def post(path: str, **fields: str) -> str:
            ballot = {"election": "Α", "id": "00" * 16, "q0": "1"}  # noqa: RUF001
            return browser.post(path, data=ballot | fields).text

        cluster.checked = CheckBallotOutcome.NOT_COUNTED_YET
        yield get("/")
        yield from map(get, ("/about", "/check", "/nothing", "/result?name=x"))
        yield post("/review")  # without a login
        yield post("/login", name="Β", code="?")  # noqa: RUF001
        yield post("/login", name="Β", code=CODE)  # noqa: RUF001 - and goes on with the ballot
        for state in ElectionState.values()[1:]:
            cluster.state = state
            yield from map(get, ("/elections", "/ballot?name=" + cluster.words))
        cluster.state = ElectionState.ELECTION_STATE_OPEN
        yield post("/review", **{"q2.0": "1", "q2.1": "1", "q4.0": "x"})
        yield post("/review", **{"q2.0": "1", "q4.0": "1", "q5.0": "1"})
        for cast in CastBallotOutcome:
            cluster.cast = cast
            yield post("/cast")
        for checked in CheckBallotOutcome:
            cluster.checked = checked
            yield get("/receipt")
            yield browser.post("/check", data=CHECK).text
        for results in GetResultsOutcome:
            cluster.results = results
            yield from map(get, ("/result?name=x", "/certificate?name=x"))
        cluster.results = GetResultsOutcome.BEING_OPENED
        cluster.opens_us = 0
        yield get("/result?name=x")
        cluster.voted = True
        yield from map(get, ("/elections", "/ballot?name=" + cluster.words))
        for error in (NotDone("?"), Unknown("?", b"")):
            cluster.error = error
            yield post("/cast")
            yield from map(get, ("/elections", "/receipt"))


@pytest.mark.long
def test_every_text_on_every_page_is_translatable(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(locales, "translations", marking)
    monkeypatch.setattr(locales.Localizer, "format_timestamp", then)
    count = 0
    for page in pages(StandIn(GREEK, "Ερωτηση")):
        count += 1
        whole = " ".join(Read(page).said)
        for _ in range(3):  # a text may be in another
            whole = re.sub(r"\[[^][]*\]", "", whole)
        whole = re.sub("|".join(locales.LANGUAGE_NAMES.values()), "", whole)
        whole = re.sub(r"CSV|JSON|\b[0-9a-f ]{32,}", "", whole)
        assert not re.findall(r"[A-Za-z]{2,}", whole)
    assert count > 40


def test_ballot_text_is_escaped_and_isolated() -> None:
    for page in pages(StandIn(EVIL, EVIL[0])):
        read = Read(page)
        assert "b" not in read.elements
        scripts = re.findall(r"<script[^>]*>", page)
        assert all(' src="/' in script for script in scripts)
        before = re.findall(r"<([^<>]*)>([^<>]*)\u202etxt", page)
        assert all("bdi" in tag or "dir=" in tag or "\u2068" in text for tag, text in before), page
