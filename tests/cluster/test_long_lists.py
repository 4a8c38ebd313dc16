"""Pages and changes that could read every member: they abridge, keep counts, or follow a log."""

from contextlib import chdir
from unittest.mock import Mock, patch
from urllib.parse import urlencode

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_cli import program
from quorate_client import Client
from quorate_office.elections import corrections, voters
from quorate_office.mail import Mailer
from quorate_office.paper import Poll, marking
from quorate_office.paper.overviews import read_print_overview
from quorate_office.results import login_ids
from quorate_office.results.login_ids import LoginIdFinder
from quorate_office.roll import members
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.electorates.sync_point import LogHead
from quorate_office.votes.lookup import look_up
from support.clubs.districts import USUAL, Union
from support.clubs.electorates import import_members
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]
CROWD = [f"Zed Number{number:04}" for number in range(voters.MAX_UNASKED_MEMBERS)]
ABRIDGED = "these are only its first members"


@pytest.fixture(scope="module")
def union(tmp_path_factory):
    folder = tmp_path_factory.mktemp("office")
    with LocalCluster(folder / "cluster", nodes=1), Client(folder / "cluster") as client:
        union = Union(client, folder)
        union.enroll()
        import_members(client, folder, CROWD, "South")
        yield union


@pytest.fixture(scope="module")
def officer(union):
    with officer_at_desk(union.folder) as officer:
        yield officer


@pytest.fixture(scope="module")
def congress(union):
    """A set in which Ada has cast one of her ballots, and Bo both."""
    common, north, _ = union.announce("Congress", settings=f'{USUAL}\npaper = "2d"')
    union.vote(common, "Ada")
    union.vote(common, "Bo")
    union.vote(north, "Bo")
    return "Congress"


def list_voters(officer, name, **query):
    return officer.open(f"/election/voters?{urlencode({'name': name, **query})}")


def test_long_list_of_voters_begins_like_the_whole_one(officer, congress):
    first_rows = (
        "Ada ada@example.org Has ballots left Bo bo@example.org Has voted "
        "Cal cal@example.org Has not voted"
    )
    abridged = list_voters(officer, congress)
    assert ABRIDGED in abridged
    assert first_rows in abridged
    assert "Everybody" not in abridged

    whole = officer.follow("Open the whole list")
    assert ABRIDGED not in whole
    assert first_rows in whole
    assert "Page 1 of 41" in whole


def test_search_finds_the_last_voter_of_a_long_list(officer, congress):
    text = list_voters(officer, congress, q=CROWD[-1])
    assert "1 member matches" in text
    assert ABRIDGED not in text


def test_short_district_of_a_large_union_is_listed_whole(officer, congress):
    text = list_voters(officer, f"{congress} (North)")
    assert "Everybody 4" in text
    assert ABRIDGED not in text


def test_member_who_has_moved_lacks_a_ballot_in_an_abridged_list(union, congress):
    members.edit_member(union.client, union.codes, "Di", group="South")
    vote = look_up(union.client, congress)
    matches = voters.search_people(union.client, union.codes, vote, may_abridge=True)
    assert matches.is_abridged
    assert matches.by_status()["missing"] == ["Di"]

    north = look_up(union.client, f"{congress} (North)")
    logins = list(voters.search_people(union.client, union.codes, north).has_entry)
    people = voters.describe_people(union.client, union.codes, north, logins)
    assert [person.email for person in people if person.login_id == "Di"] == ["di@example.org"]
    members.edit_member(union.client, union.codes, "Di", group="North")


def test_whole_list_is_read_once_and_follows_members_entries_and_ballots(union):
    _, north, _ = union.announce("Assembly", settings=USUAL)
    client = Mock(wraps=union.client)

    def tabs():
        return voters.search_people(client, union.codes, look_up(union.client, north)).by_status()

    assert tabs()["voted"] == []
    union.vote(north, "Bo")
    client.list_entries.reset_mock()
    assert tabs()["voted"] == ["Bo"]
    assert all(call.kwargs.get("voted_in") for call in client.list_entries.mock_calls)

    members.add_member(union.client, union.codes, "Abe", group="North", email="abe@example.org")
    assert tabs()["missing"] == ["Abe"]
    corrections.admit(union.client, union.codes, look_up(union.client, north), "Abe")
    assert tabs()["missing"] == []
    assert tabs()["waiting"][0] == "Abe"
    members.edit_member(union.client, union.codes, "Abe", display_name="Ziv")
    assert tabs()["waiting"][-1] == "Abe"
    members.edit_member(union.client, union.codes, "Abe", group="guests")


def test_missing_members_are_found_without_asking_about_everybody_again(union, congress):
    def missing():
        vote = look_up(union.client, congress)
        return [member.login_id for member in voters.missing_members(client, union.codes, vote)]

    client = Mock(wraps=union.client)
    assert missing() == []
    client.who_is_excluded.reset_mock()

    members.add_member(union.client, union.codes, "Yara", group="North", email="y@example.org")
    assert missing() == ["Yara"]
    members.edit_member(union.client, union.codes, "Yara", group="guests")
    assert missing() == []
    assert {len(call.kwargs["numbers"]) for call in client.who_is_excluded.mock_calls} == {1}


def test_voter_outside_the_signed_roll_stays_among_the_missing(union, congress):
    vote = look_up(union.client, congress)
    assert voters.missing_members(union.client, union.codes, vote) == []
    public_key = Ed25519PrivateKey.generate().public_key()
    assert union.client.register_voter("Wim", group="North", key=public_key)
    missing = voters.missing_members(union.client, union.codes, vote)
    assert [member.login_id for member in missing] == ["Wim"]
    assert union.client.unregister_voter("Wim")


def test_numbers_for_printing_are_counted_again_only_after_a_change(union, congress, monkeypatch):
    readings = []
    read_everybody = marking.everybody

    def everybody(poll):
        readings.append(poll.name)
        return read_everybody(poll)

    def numbers():
        poll = Poll.whole(union.client, union.codes, congress)
        overview = read_print_overview(poll, Mailer(union.folder))
        return overview.members, overview.without_mail

    monkeypatch.setattr(marking, "everybody", everybody)
    size = len(CROWD) + 8
    assert numbers() == numbers() == (size, 0)
    assert len(readings) == 1

    members.add_member(union.client, union.codes, "Zora", group="South")
    assert numbers() == (size, 0)
    corrections.admit(union.client, union.codes, look_up(union.client, congress), "Zora")
    assert numbers() == (size + 1, 1)
    members.edit_member(union.client, union.codes, "Zora", email="zora@example.org")
    assert numbers() == (size + 1, 0)


def test_member_of_a_long_list_is_erased_from_an_outline(union, officer):
    for number in ("1", "2"):
        details = {"group": "guests", "member_number": number, "namesake": True}
        members.add_member(union.client, union.codes, "Uma Twin", **details)
    outline = officer.open("/voter/erase?name=Uma Twin")
    assert "in the desk's files" in outline
    assert "Another member has the same name: Uma Twin (2)" in outline
    assert "another officer's files" not in outline
    assert "letters.csv" in officer.follow("Search")

    officer.open("/voter/erase?name=Uma Twin")
    assert "The name is erased" in officer.press("Erase this person", {"sure": "yes"})
    assert union.codes.get("Uma Twin") is None


def test_meeting_follows_single_changes_without_listing_its_members(union):
    (union.folder / "agm.toml").write_text('name = "agm"\ngroups = ["North"]\n')
    with chdir(union.folder):
        assert program.run(["meeting", "create", "agm.toml"]) == 0
    client = Mock(wraps=union.client)
    hall = Electorate.of(client, union.codes, "agm")
    hall.sync()
    client.list_entries.reset_mock()

    # The roll alone changes, as it does through an officer who cannot reach the meeting's folder.
    with patch("quorate_office.roll.members.follow_roll"):
        members.add_member(union.client, union.codes, "Xena", group="North")
        members.edit_member(union.client, union.codes, "Ada", weight=3)
        members.edit_member(union.client, union.codes, "Cal", group="guests")
    assert hall.sync() == (["Xena"], [])
    assert all(call.kwargs["names"] for call in client.list_entries.mock_calls)
    weights = {entry.name: entry.weight or 1 for entry in hall.entries()}
    assert weights == {"Ada": 3, "Bo": 1, "Di": 1, "Xena": 1}


def test_log_that_took_another_course_has_no_changes_to_follow(union):
    earlier = LogHead.read(union.client, b"", None)
    members.edit_member(union.client, union.codes, "Bo", weight=2)
    later = LogHead.read(union.client, b"", earlier)
    assert [change["weight"] for change in later.changes_since(union.client, earlier)] == [2]
    assert later.changes_since(union.client, earlier._replace(last_row=b"lost")) is None


def test_look_alikes_are_searched_again_only_after_a_change_of_members(union):
    def shown():
        finder = LoginIdFinder(union.client, union.codes)
        return finder.find([("Flo", "Flo")])

    assert shown() == {}
    with patch.object(login_ids, "typo_variants", side_effect=AssertionError("it searches again")):
        assert shown() == {}
    members.edit_member(union.client, union.codes, "Gus", display_name="F1o")
    assert shown() == {"Flo": "Flo"}
