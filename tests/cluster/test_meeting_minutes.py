"""The minutes of a meeting that has ended change only by erasure."""

from hashlib import sha256

import pytest

from quorate_client import Client
from quorate_office.erasure.stores import StoredPeople
from quorate_office.meetings import chairing, votes
from quorate_office.meetings.attendance import give_proxy
from quorate_office.meetings.minutes import read_minutes
from quorate_office.meetings.minutes_page import write_minutes
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.members import add_member, edit_member, remove_member
from quorate_office.store.database import Store
from quorate_record.meetings import MeetingTerms
from support.cluster import LocalCluster

pytestmark = pytest.mark.cluster


@pytest.fixture(scope="module")
def client(tmp_path_factory):
    folder = tmp_path_factory.mktemp("minutes") / "cluster"
    with LocalCluster(folder, nodes=1), Client(folder) as client:
        yield client


class Club:
    """A meeting in progress. Ann, Ben and Cyn are present, and Ann represents Dee."""

    def __init__(self, client, folder):
        self.client, self.folder = client, folder
        meeting_id = sha256(bytes(folder)).digest()[:16]
        self.name, self.letters = meeting_id.hex()[:6], CodeList(folder / "letters.csv")
        self.ann, self.ben, self.cyn, self.dee = (
            self.add(name, weight) for weight, name in enumerate(("Ann", "Ben", "Cyn", "Dee"), 2)
        )
        terms = MeetingTerms(meeting_id, "Spring", (self.name,), max_proxies=1)
        assert client.put_meeting(self.name, terms)
        chairing.begin_meeting(client, self.name)
        for each in (self.ann, self.ben, self.cyn):
            assert client.set_attendance(self.name, each.number)
        give_proxy(client, self.letters, self.name, self.dee, self.ann)

    def add(self, name, weight=1):
        name = f"{name} {self.name}"
        return add_member(self.client, self.letters, name, group=self.name, weight=weight)

    def end(self):
        return chairing.end_meeting(self.client, self.folder, self.letters, self.name)

    def change_roll(self):
        edit_member(self.client, self.letters, self.ann.login_id, display_name="Zoe", weight=9)
        remove_member(self.client, self.ben.login_id)
        self.add("Eve", 7)

    def minutes(self):
        return read_minutes(self.client, self.folder, self.letters, self.name)

    def listed(self):
        members = (each.member for each in self.minutes().attendance if each.stays or each.proxies)
        return [(each.display_name.split()[0], each.weight) for each in members]


@pytest.fixture
def club(client, tmp_path):
    return Club(client, tmp_path)


EVERYBODY = [("Ann", 2), ("Ben", 3), ("Cyn", 4), ("Dee", 5)]


def test_later_changes_of_the_roll_leave_the_minutes_alone(client, club):
    remove_member(client, club.cyn.login_id)
    presence = client.get_meeting(club.name).presence
    assert club.end().is_new
    before = write_minutes(club.minutes())
    club.change_roll()
    assert not club.end().is_new
    assert write_minutes(club.minutes()) == before
    assert club.listed() == EVERYBODY
    assert club.minutes().meeting.presence == presence


def test_an_ending_that_dies_after_the_cluster_has_it_keeps_the_names(client, club, monkeypatch):
    def end_and_die(_, name, end=client.end_meeting):
        end(name)
        raise KeyboardInterrupt

    monkeypatch.setattr(Client, "end_meeting", end_and_die)
    with pytest.raises(KeyboardInterrupt):
        club.end()
    club.change_roll()
    assert club.listed() == EVERYBODY


def test_a_meeting_that_ended_elsewhere_has_the_weights_of_its_end(client, club):
    presence = client.get_meeting(club.name).presence
    assert client.end_meeting(club.name)
    club.change_roll()
    assert club.listed() == [*EVERYBODY[1:], ("Zoe", 2)]
    assert club.minutes().meeting.presence == presence


@pytest.mark.parametrize("is_here", [True, False])
def test_erasure_takes_the_name_and_leaves_the_weight(client, club, is_here):
    club.end()
    before = club.minutes().meeting
    club.change_roll()
    remove_member(client, club.cyn.login_id)
    if is_here:
        StoredPeople(club.folder, (), ()).erase(club.ben.login_id)
    else:
        client.erase_voter(club.ben.login_id)
    assert club.listed() == [EVERYBODY[0], *EVERYBODY[2:], (str(club.ben.number), 3)]
    assert club.minutes().meeting == before


@pytest.mark.parametrize("has_vote", [True, False])
def test_the_names_go_with_the_meeting_or_its_attendance(client, club, has_vote):
    if has_vote:
        vote = client.put_vote(club.name, votes.draft_of(votes.motion("Buy a boat?"))).name
        votes.open_vote(client, club.folder, club.name, vote)
        assert client.close_election(vote)
        client.wait_results(vote)
    club.end()
    assert Store(club.folder).query("SELECT * FROM meeting_names")
    if has_vote:
        client.delete_election(vote)
        assert club.minutes().meeting.is_attendance_deleted
    else:
        chairing.delete_meeting(client, club.folder, club.name)
    assert not Store(club.folder).query("SELECT * FROM meeting_names")
