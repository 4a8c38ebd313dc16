"""The register of decisions and the names of a roll call, at a desk on a real node."""

import csv
from collections import Counter
from datetime import UTC, datetime
from email import message_from_bytes, policy

import pytest

from quorate_client.transport.call import Call
from quorate_office.elections import deleting
from quorate_office.erasure.eraser import Eraser
from quorate_office.mail import Kind, Mailer, Request
from quorate_office.organisation.settings import Organisation
from quorate_office.store.database import Store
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


def send(office, name, kind):
    Mailer(office.folder, Organisation.load(office.folder)).send(office.client, Request(name, kind))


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
    assert f"{year}/1 Buy a goat. Result Annulled. A typing mistake" in listed
    assert f"{year}/2 =1+1 <b>boats</b> =2+2 Result Rejected" in listed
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

    deleting.delete(office.client, office.folder, "boat")
    listed = read(office, "/decisions")
    assert f"{year}/2" in listed
    assert "The names were deleted with the ballots." in listed
    assert "Ada Ash" not in listed


def test_further_decisions_add_no_call_no_listed_row_and_no_query_to_a_page(office, monkeypatch):
    board = Board(office.client, office.folder, DIRECTORS)
    costs = Counter()
    run_call = Call.run
    run_query = Store.query

    async def counted_call(*arguments, **options):
        response = await run_call(*arguments, **options)
        costs[type(response).__name__] += 1
        costs["listed"] += len(getattr(response, "elections", ()))
        if type(response).__name__ == "ListActionsResponse":
            costs["listed"] += len(response.rows)
        return response

    def counted_query(*arguments, **options):
        costs["queries"] += 1
        return run_query(*arguments, **options)

    def decide_and_measure(numbers):
        for number in numbers:
            board.decide(f"boat-{number}", f"Buy boat {number}.", {})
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
    with_few = decide_and_measure(range(DECISIONS_SHOWN))
    with_more = decide_and_measure(range(DECISIONS_SHOWN, DECISIONS_SHOWN + 3))

    assert with_more == with_few
    assert with_few["/decisions"]["GetResultsResponse"] >= DECISIONS_SHOWN, "nothing was counted"
    first_page = read(office, "/")
    assert "chair" in first_page
    assert "Buy boat 12." in first_page
    assert "Buy boat 3." not in first_page
