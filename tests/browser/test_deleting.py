"""An officer deletes ballots on the desk, and every page that voters have says so."""

import tempfile
from pathlib import Path

import pytest
from playwright.sync_api import expect

from quorate_client import SealedStage
from quorate_client.sync import download_record
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats.definition import format_fingerprint
from support.browsers.booth_voter import Visitor
from support.nodes.cluster import eventually
from support.pages.accessibility import barriers
from support.pages.council import KINDS, Council
from support.pages.officer import open_desk
from support.pages.window import DESKTOP, Window
from support.sealed import on_nodes

pytestmark = [pytest.mark.cluster, pytest.mark.long]

DELETED = "The ballots of this election were deleted"


@pytest.fixture(scope="module")
def club(chromium, tmp_path_factory):
    folder = tmp_path_factory.mktemp("club")
    with Council(folder, 2) as council, open_desk(folder) as link:
        desk = Window(chromium, link.partition("/#")[0], viewport=DESKTOP)
        desk.page.goto(link)
        desk.page.wait_for_selector(".sidebar nav")
        yield council, desk
        assert not desk.complaints


def delete(desk, name):
    page = desk.open(f"/election?name={name}")
    page.click("summary:has-text('Delete the ballots')")
    page.check("form[action='/election/delete'] [name=sure]")
    desk.press("form[action='/election/delete'] button")
    expect(page.locator(".notice")).to_contain_text(DELETED)


def test_the_receipt_and_the_list_of_a_plain_election_say_deleted(club):
    council, desk = club
    name, voter = council.announce(KINDS[0], close_by_hand=True), council.someone()
    review = voter.review(name, {"q0": "0"})
    assert voter.press(review, "Cast my ballot").title == "Your ballot is counted"
    council.close(name)
    council.results(name)
    delete(desk, name)
    expect(desk.page.locator(".card.result")).to_contain_text("Ann Archer")
    assert voter.press(review, "Cast my ballot").title == DELETED
    assert voter.get(f"{council.site_urls[0]}/receipt").title == DELETED
    listed = voter.get(f"{council.site_urls[0]}/elections")
    assert "The ballots were deleted" in listed.text
    assert "not voted" not in listed.text
    assert "Ann Archer" in voter.follow(listed, f"Result: The {name}").text


def test_the_booth_says_deleted_and_the_web_server_drops_its_record(chromium, club):
    council, desk = club
    site, (name, code) = council.site_urls[0], next(iter(council.codes.items()))
    held = council.office(
        lambda client: on_nodes.hold(client, "chair", {}, {}, seconds=3600, close_by_hand=True)
    )
    e = held.definition.e
    letter = {"name": name, "code": code, "number": "1", "e": format_fingerprint(e)}
    voter = Visitor(chromium, site, **letter)
    voter.press("Go to my ballot")
    voter.choose("Ann")
    voter.press("Cast my ballot")
    voter.sees("Your ballot is cast")
    council.office(lambda client: finish(client, held))
    voter.page.request.get(f"{site}/sealed/record?e={to_base64(e)}")
    [cached] = records_of(e)

    delete(desk, "chair")
    eventually(lambda: not cached.exists(), "the web server removes its copy")
    voter.unfold("Receipt")
    voter.press("Check again")
    voter.sees(DELETED)
    voter.follow_personal_link(**letter)
    voter.sees(DELETED)
    voter.page.goto(f"{site}/booth/?verify={to_base64(e)}")
    voter.sees(DELETED)
    voter.page.get_by_role("link", name="See the result").click()
    voter.sees("you need a saved copy of its record")


def finish(client, held):
    client.close_election("chair")
    on_nodes.set_peers(client, "chair", SealedStage.OPENING)
    for layer, keys in enumerate(held.trustees, 1):
        record = download_record(client, held.definition.e)
        client.put_opening(held.definition.e, on_nodes.opened(held.definition, keys, layer, record))
    on_nodes.publish(client, held)


def records_of(e):
    """Return the web servers' cached records of an election."""
    cached = Path(tempfile.gettempdir()).glob("quorate-web-*/*.qrecord")
    return [path for path in cached if to_base64(e).encode() in path.read_bytes()]


def test_the_retention_period_is_set_only_after_a_review(club):
    council, desk = club
    page = desk.open("/settings/retention")
    page.fill("#days", "a year")
    desk.press("button:has-text('Continue')")
    expect(page.get_by_role("alert")).to_contain_text("Enter a number of days")
    page.fill("#days", "365")
    desk.press("button:has-text('Continue')")
    assert council.office(lambda client: client.get_retention()) is None
    page.check("[name=sure]")
    desk.press("button:has-text('Set the retention period')")
    expect(page.locator("main")).to_contain_text("deleted 365 days after")
    assert not barriers(page, "deleting/retention", "phone")
    desk.press("button:has-text('Stop deleting')")
    assert council.office(lambda client: client.get_retention()) is None
