"""The register of decisions and the names of a roll call, at a desk on a real node."""

import csv
import html
import re
from collections import Counter
from datetime import UTC, datetime
from email import message_from_bytes, policy

import pytest

from quorate_client.transport.call import Call
from quorate_office.elections import deleting
from quorate_office.erasure.eraser import Eraser
from quorate_office.mail import Kind, Mailer, Request
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CODES_FILE, open_codes
from quorate_office.roll.members import add_member
from quorate_office.store import salvage
from quorate_office.store.database import Store
from quorate_office.votes.lookup import look_up
from quorate_web.desk import long_history
from quorate_web.desk.elections.register import DECISIONS_SHOWN
from support.clubs.board import NO, YES, Board
from support.clubs.electorates import announce, import_members
from support.nodes.cluster import LocalCluster
from support.pages.counting_desk import HostedOffice, words_in
from support.services.mail_server import text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

DIRECTORS = ["Ada Ash", "Bo Birch", "Cy Cedar"]
ANSWERS = {"Ada Ash": YES, "Bo Birch": NO}
NAMES = "Yes (1) Ada Ash No (1) Bo Birch Did not vote (1) Cy Cedar"
RELEASED_COLUMNS = [
    *("Year", "Number", "Voting opened", "Voting closed", "Wording", "Description", "Rule"),
    *("Result", "Who voted how", "Remarks"),
]
PAGES = (
    "/",
    "/decisions",
    "/decisions?q=boat",
    "/election?name=chair",
    "/draft/templates",
    "/roll",
    "/mail",
    "/letters",
    "/log",
    "/decisions/print",
    "/voter/erase?name=Ada+Ash",
    "/settings/check",
)


@pytest.fixture
def office(tmp_path):
    cluster = tmp_path / "cluster"
    folder = tmp_path / "desk"
    folder.mkdir()
    with LocalCluster(cluster, nodes=1), HostedOffice(cluster, folder) as hosted:
        import_members(hosted.client, folder, [*DIRECTORS, "Di Dale"])
        announce(hosted.client, folder, "chair")
        yield hosted


def read(office, path):
    page = office.ada.get(path)
    page.raise_for_status()
    return words_in(page.text)


def button_of(office, path):
    """Return the address of a page's button that reads everything."""
    [address] = re.findall(r'class="button[^"]*" href="([^"]*all=1)"', office.ada.get(path).text)
    return html.unescape(address)


def send(office, name, kind):
    Mailer(office.folder, Organisation.load(office.folder)).send(office.client, Request(name, kind))


@pytest.mark.extended
def test_title_stands_apart_from_its_decisions_number(office):
    Board(office.client, office.folder, DIRECTORS).open("audit", "Accept them?", title="Accounts")
    assert "/1 · Accounts" in read(office, "/decisions/print")


def test_register_follows_a_decision_through_erasure_and_deletion(office):
    year = datetime.now(UTC).year
    board = Board(office.client, office.folder, DIRECTORS)
    assert "Register" not in read(office, "/")
    board.open("typo", "Buy a goat.")
    office.client.annul_election("typo", reason="A typing mistake")
    board.decide("boat", "=1+1 <b>boats</b>\n=2+2", ANSWERS)

    for path in ("/election?name=boat", "/certificate?name=boat", "/decisions", "/decisions/print"):
        assert NAMES in read(office, path), path
    listed = read(office, "/decisions")
    assert f"{year}/1 Buy a goat. Annulled An election officer gave this reason: A typing" in listed
    assert "had been counted" not in listed
    assert f"{year}/2 =1+1 <b>boats</b> =2+2 Rejected" in listed
    assert "goat" not in read(office, "/decisions?q=boats")
    assert "2 decisions match" in read(office, "/decisions?q=cedar")
    assert "0 decisions match" in read(office, "/decisions?q=dale")

    send(office, "boat", Kind.RESULTS)
    assert len(office.mail_server.mails) == len(DIRECTORS)
    for _, content in office.mail_server.mails:
        mail = message_from_bytes(content, policy=policy.default)
        assert "Yes (1): Ada Ash\nNo (1): Bo Birch\nDid not vote (1): Cy Cedar" in text_of(mail)

    file = office.ada.get("/decisions.csv").content.decode("utf-8-sig")
    _, row = csv.DictReader(file.splitlines())
    assert (row["Year"], row["Number"]) == (str(year), "2")
    assert row["Wording"] == "'=1+1 <b>boats</b> =2+2"
    assert row["Who voted how"].startswith("Yes (1): Ada Ash | No (1): Bo Birch")

    office.client.annul_election("chair", reason="It would keep Bo from being erased")
    Eraser(office.client, [office.folder]).erase("Bo Birch", wait_s=None)
    assert NAMES.replace("Bo Birch", "name erased") in read(office, "/decisions")

    deleting.delete(office.client, office.folder, look_up(office.client, "boat"))
    listed = read(office, "/decisions")
    assert f"{year}/2" in listed
    assert "The names were deleted with the ballots." in listed
    assert "Ada Ash" not in listed


def test_register_shows_uninvited_members_a_redirected_link_and_an_annulled_result(office):
    board = Board(office.client, office.folder, DIRECTORS)
    board.decide("uninvited", "Buy a boat.", ANSWERS)
    board.open("redirected", "Buy a bell.")
    send(office, "redirected", Kind.INVITATION)
    office.edit("Cy Cedar", email="ada@club.example")
    board.finish("redirected")
    board.decide("sale", "Sell the boathouse.", dict.fromkeys(DIRECTORS, YES))
    annulment = {"name": "sale", "reason": "A mistake", "sure": "yes"}
    office.ada.post("/election/annul", data=annulment).raise_for_status()

    def assert_stated():
        file = office.ada.get("/decisions.csv").content.decode("utf-8-sig")
        rows = list(csv.DictReader(file.splitlines()))
        assert list(rows[0])[:10] == RELEASED_COLUMNS
        facts = (
            "3 of 3 members were not invited",
            "redirected",
            r"had been counted when an election officer annulled it \(Ada, .*Adopted: 3 yes, 0 no",
        )
        for fact, row in zip(facts, rows, strict=True):
            assert re.search(fact, row["How the vote was run"])
            for path in ("/decisions", "/decisions/print"):
                grave = re.findall(r'<li class="grave">(.*?)</li>', office.ada.get(path).text)
                assert any(re.search(fact, words_in(line)) for line in grave), (fact, path)

    assert_stated()
    office.client.annul_election("chair", reason="It would keep Bo from being erased")
    Eraser(office.client, [office.folder]).erase("Bo Birch", wait_s=None)
    deleting.delete(office.client, office.folder, look_up(office.client, "sale"))
    assert_stated()


@pytest.mark.extended
def test_further_decisions_add_no_call_no_listed_row_and_no_query_to_a_page(office, monkeypatch):
    board = Board(office.client, office.folder, DIRECTORS)
    costs = Counter()
    run_call = Call.run
    run_query = Store.query
    is_damaged = salvage.is_damaged

    async def counted_call(*arguments, **options):
        response = await run_call(*arguments, **options)
        costs[type(response).__name__] += 1
        costs["listed"] += len(getattr(response, "elections", ()))
        costs["mentions"] += len(getattr(response, "mentions", ()))
        if type(response).__name__ == "ListActionsResponse":
            costs["listed"] += len(response.rows)
        return response

    def counted_query(*arguments, **options):
        costs["queries"] += 1
        return run_query(*arguments, **options)

    def counted_scan(*arguments):
        costs["scans of the store"] += 1
        return is_damaged(*arguments)

    def decide_and_measure(numbers):
        for number in numbers:
            board.decide(f"boat-{number}", f"Buy boat {number}. Ask Ada Ash.", {})
            send(office, f"boat-{number}", Kind.RESULTS)
        costs_by_page = {}
        for path in PAGES:
            read(office, path)  # the first visit reads the audit log's new rows
            costs.clear()
            read(office, path)
            costs_by_page[path] = dict(costs)
        return costs_by_page

    monkeypatch.setattr(Call, "run", counted_call)
    monkeypatch.setattr(Store, "query", counted_query)
    monkeypatch.setattr(salvage, "is_damaged", counted_scan)
    monkeypatch.setattr(long_history, "MAX_UNASKED", DECISIONS_SHOWN - 1)
    with_few = decide_and_measure(range(DECISIONS_SHOWN))
    with_more = decide_and_measure(range(DECISIONS_SHOWN, DECISIONS_SHOWN + 3))

    assert with_more == with_few
    assert with_few["/decisions"]["GetResultsResponse"] >= DECISIONS_SHOWN, "nothing was counted"
    assert "scans of the store" not in with_few["/settings/check"]
    first_page = read(office, "/")
    assert "chair" in first_page
    assert "Buy boat 12." in first_page
    assert "Buy boat 3." not in first_page
    printout = read(office, "/decisions/print")
    assert "only the latest 10 of 13 decisions" in printout
    assert "Buy boat 2." not in printout
    whole_printout = read(office, button_of(office, "/decisions/print"))
    assert "only the latest" not in whole_printout
    assert whole_printout.count("Ask Ada Ash.") == 13


def test_after_many_decisions_buttons_search_for_a_name_and_check_the_store(office, monkeypatch):
    office.client.annul_election("chair", reason="It would keep Ada from being erased")
    add_member(office.client, open_codes(office.folder / CODES_FILE), "Ada Ash Junior")
    Board(office.client, office.folder, DIRECTORS).decide("boat", "Thank Ada Ash.", ANSWERS)
    send(office, "boat", Kind.RESULTS)
    (office.folder / "notes.txt").write_text("Call Ada Ash", "utf-8")
    erasure = "/voter/erase?name=Ada+Ash"
    whole_plan = read(office, erasure)
    assert "The election boat has the name" in whole_plan
    assert "notes.txt" in whole_plan
    assert "Nothing is wrong" in read(office, "/settings/check")

    monkeypatch.setattr(long_history, "MAX_UNASKED", 0)
    plan = read(office, erasure)
    assert "The election boat has the name" not in plan
    assert "notes.txt" not in plan
    assert "Another member has the same name: Ada Ash Junior" in plan
    assert "1 ballot still counts" in plan
    assert read(office, button_of(office, erasure)) == whole_plan
    assert "Nothing has been checked yet" in read(office, "/settings/check")
    assert "Nothing is wrong" in read(office, button_of(office, "/settings/check"))
