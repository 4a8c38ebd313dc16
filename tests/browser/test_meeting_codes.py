"""A weighted meeting with its own codes, for members only: a desk, phones, and each mishap."""

import json
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import httpx2
import pytest
from playwright.sync_api import Browser, Page, expect

from quorate_client import Client
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.electorates.announced import Electorate
from support.nodes.cluster import eventually
from support.pages import Council
from support.pages.accessibility import barriers
from support.pages.scriptless_officer import Officer, officer_at_desk
from support.pages.window import Window
from support.processes import programs

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

WEIGHTS = {"Ada": 4, "Bob": 4, "Cyd": 1, "Dan": 1, "Eve": 2}
CHAIR, DOOR, CODES = (f"/meeting{path}?name=agm" for path in ("", "/door", "/codes"))
EXPEL = "Expel Xaver for theft?"


class Club:
    """The secretary's folder, with her commands and her desk."""

    def __init__(self, site: Council, desk: Officer) -> None:
        self.site, self.desk, self.url = site, desk, site.site_urls[0]
        self.folder = site.cluster.folder.parent

    def run(self, line: str) -> str:
        done = programs.run("quorate", *shlex.split(line), cwd=self.folder)
        assert done.returncode == 0, done
        return done.stdout

    def code(self, name: str, meeting: str = "agm") -> str:
        def read(client: Client) -> str:
            letters = open_codes(self.folder / "letters.csv")
            return Electorate.of(client, letters, meeting).letters([name])[0].code

        return self.site.office(read)

    def create(self, title: str, **settings: str) -> None:
        self.desk.open("/meeting/settings")
        self.desk.press("Create the meeting", {"title": title, "groups": "owners", **settings})

    def at_door(self, code: str) -> str:
        self.desk.open(DOOR)
        return self.desk.press("Search", {"q": code})

    def close(self, outcome: str) -> None:
        self.desk.open(CHAIR)
        self.desk.close_vote()
        eventually(lambda: outcome in self.desk.open(CHAIR), outcome)


@pytest.fixture
def club(tmp_path: Path) -> Iterator[Club]:
    rows = "".join(f"{name},{weight},owners\n" for name, weight in WEIGHTS.items())
    (tmp_path / "members.csv").write_text(f"name,weight,group\n{rows}")
    with Council(tmp_path, 1) as site, officer_at_desk(tmp_path) as desk:
        club = Club(site, desk)
        club.run("roll import members.csv --codes letters.csv --yes")
        yield club


def cast(page: Page, *answers: str) -> None:
    rows = page.locator(".row")
    expect(page.locator(".row .answers")).to_have_count(len(answers))
    for row, answer in zip(rows.all(), answers, strict=True):
        row.get_by_label(answer, exact=True).check()
    page.locator(".ballot").get_by_role("button").click()
    expect(rows.locator(".cast.done")).to_have_count(len(answers))


def test_members_only_meeting_survives_mistakes_with_codes_and_stays_private(  # noqa: PLR0915 - one evening
    chromium: Browser, club: Club
) -> None:
    desk, windows = club.desk, list[Window]()

    def phone(code: str) -> Page:
        windows.append(Window(chromium, club.url))
        return windows[-1].open(f"/?link=1&meeting=agm#code={code}")

    club.create("Last year", weighted="yes")
    club.create("AGM", weighted="yes", proxies="yes", max_proxies="1", officers_see_voters="yes")
    assert club.site.office(lambda client: client.get_meeting("agm")).terms.codes == "election"
    desk.open("/meeting/proxies?name=agm")
    desk.press("Save the proxy", {"member": "Eve", "holder": "Ada"})
    desk.open(CHAIR)
    desk.press("Begin the meeting")

    # Ada's invitation went astray. Her proxy follows her new code.
    astray = club.code("Ada")
    desk.open(CODES)
    assert "Ada has a new code" in desk.press("Replace the code", {"misdirected": "Ada"})
    lasting = open_codes(club.folder / "letters.csv")["Ada"].code
    for code in (astray, lasting, club.code("Ada", "last-year")):
        assert "no member of the meeting" in club.at_door(code)
    for name in ("Ada", "Bob", "Cyd", "Dan"):
        assert f"{name} is checked in" in club.at_door(club.code(name))
    ada, bob = phone(club.code("Ada")), phone(club.code("Bob"))

    desk.open(CHAIR)
    desk.follow("Add a motion")
    desk.press("Save and open", {"q0.text": EXPEL})
    cast(ada, "Yes", "Yes")
    cast(bob, "No")
    desk.open(CODES)
    assert "has voted in the open vote" in desk.press("Replace the code", {"misdirected": "Bob"})
    assert "cast no ballot" in desk.press("Note the dispute", {"disputant": "Cyd"})
    assert "dispute of Bob is noted" in desk.press("Note the dispute", {"disputant": "Bob"})
    club.close("Adopted: 6 yes, 4 no")
    expect(ada.locator(".outcome, .sides .amount")).to_have_text(["Adopted", "6", "4"])
    expect(ada.locator("#meeting")).to_contain_text("disputed")
    [plain] = club.site.office(lambda client: client.get_meeting("agm").votes)

    # The web server has all of it in its caches now.
    for code in (lasting, club.code("Ada", "last-year")):
        page = phone(code)
        expect(page.locator("main")).to_contain_text("invitation")
        page.wait_for_url("**own=1*")
        assert "AGM" not in page.content()
    paths = ("/meeting?name=agm", "/meeting/events?name=agm", f"/result?name={plain.name}")
    for path in paths:
        assert "Xaver" not in httpx2.get(club.url + path, follow_redirects=True).text

    # The member list changes while a secret vote is open.
    desk.open(CHAIR)
    desk.follow("Add a motion")
    secret = {"q0.text": "Sell the boat?", "secret": "yes"}
    assert "0 of 5 ballots are in" in desk.press("Save and open", secret)
    club.run("roll add Flo --group owners --weight 3 --codes letters.csv")
    club.run("roll remove Dan")
    desk.open(DOOR)
    assert "vote from the next one on" in desk.press("Check in: Flo")
    flo = phone(club.code("Flo"))
    expect(flo.locator(".note")).to_contain_text("You were not checked in when this vote opened")
    cast(ada, "No", "No")
    expect(bob.locator(".ballot")).to_contain_text("officers can see who has voted")
    assert re.findall(r"(\w+) Present Has voted", desk.open(DOOR)) == ["Ada"]
    cast(bob, "Yes")
    club.close("Rejected: 4 yes, 6 no")
    expect(ada.get_by_text("Your ballot was opened unchanged.")).to_be_visible()
    expect(ada.get_by_text("that you cast as a proxy was opened unchanged.")).to_be_visible()
    assert not barriers(ada, "meeting-own-codes", "phone")
    assert "0 of 5 ballots are in" in desk.press("Repeat this vote")  # Flo for Dan
    cast(flo, "Yes")
    desk.press("Annul vote 2a", {"reason": "Enough.", "sure": "yes"})
    desk.press("End the meeting", {"sure": "yes"})

    minutes = desk.open("/meeting/minutes?name=agm")
    assert "Members 5 (weight 14)" in minutes
    for words in (
        "Codes replaced: 1.",
        "added after the meeting began: 1.",
        "removed after the meeting began: 1.",
        "disputed",
    ):
        assert words in minutes
    assert "PASS: votes checked in agm: 3" in club.run("meeting audit agm")
    sealed = club.site.office(lambda client: client.get_meeting("agm").votes[1])
    club.run(f"record fetch {sealed.name} --output boat.qrecord")
    fingerprint = json.loads(club.run("meeting show agm --json"))["fingerprint"]
    club.run(f"audit boat.qrecord --fingerprint {fingerprint}")

    with ada.context.expect_page() as new_tab:
        ada.get_by_role("link", name="Sell the boat?", exact=True).click()
    expect(new_tab.value.locator("h1")).to_have_text("Sell the boat?")
    desk.open("/meeting/settings?name=agm")
    assert "Everybody can see" in desk.press("Make the meeting public", {"sure": "yes"})
    eventually(lambda: "Xaver" in httpx2.get(club.url + paths[-1]).text, "the result is public")
    for window in windows:
        assert not window.complaints
        window.context.close()
