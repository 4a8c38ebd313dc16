"""A chair takes a motion through its amendments at the desk, and copies the meeting afterwards."""

import pytest

from quorate_client import Client, VoteState
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import Entry
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.plan import Plan
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

WEIGHTS = {"Ada": 500, "Ben": 300, "Cyn": 200}
YES, NO, ABSTAIN = range(3)
CHAIR = "/meeting?name=agm"


@pytest.fixture
def client(tmp_path):
    with (
        LocalCluster(tmp_path / "cluster", nodes=1, voters_create=False) as cluster,
        Client(cluster.folder) as client,
    ):
        yield client


@pytest.fixture
def codes(client, tmp_path):
    codes = CodeList(tmp_path / "letters.csv")
    entries = [Entry(0, name, "members", weight) for name, weight in WEIGHTS.items()]
    RollUpdater(client, codes).apply(Plan(new=entries))
    return codes


@pytest.fixture
def desk(codes):
    with officer_at_desk(codes.path.parent) as desk:
        yield desk


def begin(desk, client, codes, **settings):
    desk.open("/meeting/settings")
    desk.press(
        "Create the meeting", {"title": "AGM", "proxies": "no", "weighted": "yes"} | settings
    )
    desk.follow("Add a motion")
    desk.press("Save", {"q0.text": "Spend 36,500"})
    desk.press("Begin the meeting")
    for name in WEIGHTS:
        assert client.set_attendance("agm", codes[name].number)
    desk.open(CHAIR)


def vote_and_close(desk, client, codes, *choices):
    name = client.get_meeting("agm").current.name
    letters = Electorate.of(client, codes, "agm").letters(list(WEIGHTS))
    for letter, choice in zip(letters, choices, strict=True):
        assert client.cast_vote(name, [[choice]], by=client.voter_by_code(code=letter.code))
    desk.press("Close the vote")
    eventually(lambda: client.get_meeting("agm").current.state == VoteState.PUBLISHED, "a result")
    return desk.open(CHAIR)


def test_adopted_amendment_leads_to_the_amended_wording_and_a_copy_leaves_it_out(
    desk, client, codes
):
    begin(desk, client, codes, roll_call="yes")
    stale_page = desk.page
    desk.follow("Add an amendment")
    desk.press("Save and open", {"q0.text": "Cut it to 33,000"})
    assert "Cyn (weight 200)" in vote_and_close(desk, client, codes, YES, YES, NO)
    assert not [label for label, _, _ in desk.page.buttons if label.startswith("Open")]

    desk.page = stale_page
    assert "Amendment 1a was adopted: Cut it to 33,000" in desk.press("Open the vote")
    assert "Change the wording below" in desk.press("Save and open")
    desk.press("Save and open", {"q0.text": "Spend 33,000"})
    assert "The wording above includes it." in desk.open("/meeting/projector?name=agm")
    desk.open(CHAIR)
    vote_and_close(desk, client, codes, YES, NO, ABSTAIN)
    minutes = desk.open("/meeting/minutes?name=agm")
    assert (
        "Moved as: Spend 36,500 Amendment 1a was adopted: Cut it to 33,000 "
        "Put to the vote as amended: Spend 33,000"
    ) in minutes
    assert "No: Ben (weight 300) Abstain: Cyn (weight 200)" in minutes

    desk.open("/meetings")
    desk.follow("Make a copy: AGM")
    desk.press("Create the meeting", {"title": "Next AGM", "roll_call": []}, times=2)
    [copied] = client.get_meeting("next-agm").votes
    assert (copied.draft.title, copied.draft.roll_call) == ("Spend 33,000", False)
    assert copied.draft.weighted
    assert len(client.list_meetings()) == 2


def test_show_of_hands_waits_until_the_chair_lets_the_motion_stay(desk, client, codes):
    begin(desk, client, codes)
    desk.follow("Add an amendment")
    desk.press("Save and open", {"q0.text": "Cut it to 33,000"})
    vote_and_close(desk, client, codes, YES, YES, NO)
    assert "The wording has not followed the amendments" in desk.follow("Show of hands")
    desk.press("The motion stays as it is")
    desk.press("Show the outcome", {"weights0": "1000"})
    desk.press("Enter the result")
    minutes = desk.open("/meeting/minutes?name=agm")
    assert "After amendment 1a, the chair let the motion's wording stay as it was." in minutes


def test_minutes_say_that_a_mistyped_wording_was_replaced(desk, client, codes):
    begin(desk, client, codes)
    desk.follow("Add an amendment")
    desk.press("Save and open", {"q0.text": "Cut it to 33,000"})
    vote_and_close(desk, client, codes, YES, YES, NO)
    desk.follow("Write the amended wording")
    desk.press("Save", {"q0.text": "Spend 3,300"})
    desk.follow("Reword")
    desk.press("Save and open", {"q0.text": "Spend 33,000"})
    vote_and_close(desk, client, codes, YES, YES, NO)
    assert "Replaced before the vote: Spend 3,300" in desk.open("/meeting/minutes?name=agm")
