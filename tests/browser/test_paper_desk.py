"""A postal election with shares in Chromium: printing, a camera, and tellers at the keyboard."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from playwright.sync_api import expect

from quorate_client import Client
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import marking
from support.clubs import paper_club as club
from support.clubs.paper_club import ADA, BEN, DEE, FAY
from support.nodes.cluster import LocalCluster
from support.pages.accessibility import barriers, too_wide
from support.pages.officer import open_desk
from support.pages.pictures import FOLDER, save_picture
from support.pages.window import DESKTOP, Window, next_page

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CAMERA = """(rawValue) => {
  navigator.mediaDevices.getUserMedia = async () => {
    const canvas = document.createElement("canvas");
    setInterval(() => canvas.getContext("2d").fillRect(0, 0, 9, 9), 100);
    return canvas.captureStream();
  };
  window.BarcodeDetector = class {
    static getSupportedFormats = async () => ["qr_code"];
    detect = async () => [{ rawValue }];
  };
}"""
BY_WEIGHT = "sealed = false\nweighted = true\nweight_unit = '0.01'"


def at_cluster(work):
    """Playwright has an event loop in this thread."""

    def run():
        with Client("cluster") as client:
            return work(client)

    with ThreadPoolExecutor(1) as thread:
        return thread.submit(run).result()


def prepare(client):
    club.import_club(club.MEMBERS.replace(",2\n", ",12.5\n").replace(",5\n", ",80.25\n"), "0.01")
    club.announce(client, "post", f"{club.MOTION}\n{club.EVERY_KIND}", BY_WEIGHT)
    club.announce(client, "roof", kind=BY_WEIGHT)
    club.mark_and_close(client, "roof", ADA, DEE, FAY)
    assert club.vote_online(client, "post", BEN, [[0], [], [], [], []])
    poll = club.poll_of(client, "post")
    return marking.slip_code(poll, marking.by_login(poll, DEE).member)


@pytest.mark.parametrize(
    ("locale", "check"),
    [("en-GB", barriers), pytest.param("de-DE", too_wide, marks=pytest.mark.extended)],
)
def test_postal_votes_are_counted(  # noqa: PLR0915
    tmp_path, monkeypatch, chromium, locale, check
):
    monkeypatch.chdir(tmp_path)
    with LocalCluster(tmp_path / "cluster", nodes=1):
        slip = at_cluster(prepare)
        Organisation("Lakeside", language=locale[:2], time_zone="Europe/Berlin").save(tmp_path)
        with open_desk(tmp_path) as link:
            here, _, secret = link.partition("/#")
            window = Window(chromium, here, locale=locale, viewport=DESKTOP)
            page = window.open("/")
            page.fill("#secret", secret)
            window.press("#door button")

            def look(name):
                save_picture(page, f"paper/{locale}/{name}")
                assert not check(page, f"{locale}/paper, {name}"), name

            def type_lines(*lines):
                page.keyboard.type("".join(f"{line}\n" for line in lines))

            def search(text):
                page.focus("#q")
                with next_page(page):
                    type_lines(text)

            look("home")
            window.open("/paper/print?name=post")
            look("printing")
            for document in ("ballots", "slips"):
                window.open(f"/paper/{document}?name=post&who=no-mail")
                assert page.locator("article").count() == 2
                if FOLDER:
                    page.pdf(path=Path(FOLDER, f"paper/{locale}/{document}.pdf"), format="A4")

            window.open("/paper?name=post").evaluate(CAMERA, slip)
            page.route("**/paper/find", lambda route: (route.fetch(), route.abort()), times=2)
            page.click("#camera")  # the mark is made, and its answer is lost
            expect(page.locator("#no-answer")).to_be_visible()
            expect(page.locator("#answer .good")).to_contain_text(DEE)
            page.click("#camera")
            look("marked")
            search(slip)
            expect(page.locator("#answer .bad")).to_contain_text(DEE)
            search("fox")
            window.press(".people button")
            search("ben")
            look("search")
            window.press(".people button")
            look("has voted")
            window.open("/paper/marks?name=post")
            if FOLDER:
                page.pdf(path=Path(FOLDER, f"paper/{locale}/marks.pdf"), format="A4")

            at_cluster(lambda client: client.close_election("post"))
            window.open("/election?name=post")
            look("awaited")
            window.open("/paper/count?name=post")
            type_lines("80,25", "1", "1 3", "2 - 1", "5 0", "3 -")
            expect(page.locator(".entries li")).to_have_count(1)
            look("typing")
            with next_page(page):  # a typo comes back, to be corrected
                type_lines("12.5", "2", "/", "1 1 -", "4 4", "1 1")
            expect(page.locator("#answer2")).to_be_focused()
            page.fill("#answer2", "-")
            with next_page(page):
                type_lines("", "", "")
            window.press("main a[href^='/paper/summary']")
            look("summary")
            page.fill("#teller1", "Tia")
            page.fill("#teller2", "Tom")
            page.check("[name=sure]")
            window.press("form[action='/paper/finish'] button")
            roof = at_cluster(lambda client: club.result_of(client, "post"))["questions"][0]
            assert roof["counts"] == [1250 + 8025, 1250, 0]

            window.open("/paper/count?name=roof&totals=yes")
            type_lines("12.50", "1", "1", "", "", "")
            expect(page.locator(".entries .latest")).to_be_visible()
            look("totals")
            assert all("ERR_FAILED" in it or "Autofocus" in it for it in window.complaints)
            window.context.close()
