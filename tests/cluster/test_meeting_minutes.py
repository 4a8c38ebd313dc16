"""The minutes of a meeting that has ended change only by erasure."""

from hashlib import sha256

import pytest

from quorate_client import Client, RollChange
from quorate_office.erasure.stores import StoredPeople
from quorate_office.meetings import chairing, votes
from quorate_office.meetings.door import give_proxy, set_attendance
from quorate_office.meetings.minutes import read_minutes
from quorate_office.meetings.minutes_page import write_minutes
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.roll.members import add_member, edit_member, remove_member
from quorate_office.store.database import Store
from quorate_proto.signing.roll import Remove
from quorate_record.meetings import MeetingTerms
from support.nodes.cluster import LocalCluster

pytestmark = [pytest.mark.cluster, pytest.mark.long]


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
        self.proxy(self.dee, self.ann)

    def proxy(self, member, holder):
        return give_proxy(Directory(self.client, self.letters), self.name, member, holder)

    def add(self, name, weight=1):
        name = f"{name} {self.name}"
        return add_member(self.client, self.letters, name, group=self.name, weight=weight)

    def end(self):
        return chairing.end_meeting(self.client, self.folder, self.letters, self.name)

    def change_roll(self):
        edit_member(self.client, self.letters, self.ann.login_id, display_name="Zoe", weight=9)
        remove_member(self.client, self.ben.login_id)
        self.add("Eve", 7)

    def remove_and_die(self, member):
        """Leave what a removal leaves that is killed before it ends the member's proxies."""
        assert self.client.change_roll([RollChange(Remove(member.number), member.login_id)]).done
        assert self.client.get_meeting(self.name, numbers=True).proxies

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


def test_member_who_is_removed_and_added_again_keeps_their_name_in_the_minutes(client, club):
    remove_member(client, club.ben.login_id)
    assert "Ben" in dict(club.listed())
    returned = add_member(
        client, club.letters, club.ben.display_name, group=club.name, namesake=True
    )
    assert (returned.login_id, returned.number != club.ben.number) == (club.ben.login_id, True)
    assert "Ben" in dict(club.listed())
    club.end()
    assert club.listed() == EVERYBODY


def test_names_are_kept_if_the_process_dies_right_after_ending_the_meeting(
    client, club, monkeypatch
):
    def end_and_die(_, name, end=client.end_meeting):
        end(name)
        raise KeyboardInterrupt

    monkeypatch.setattr(Client, "end_meeting", end_and_die)
    with pytest.raises(KeyboardInterrupt):
        club.end()
    club.change_roll()
    assert club.listed() == EVERYBODY


@pytest.mark.parametrize("removed", ["member", "holder"])
def test_the_proxy_of_an_interrupted_removal_neither_counts_nor_blocks(client, club, removed):
    club.remove_and_die(club.dee if removed == "member" else club.ann)
    assert client.get_meeting(club.name).presence.represented.voters == 0
    member, holder = (club.add("Eve"), club.ann) if removed == "member" else (club.dee, club.ben)
    club.proxy(member, holder)
    meeting = client.get_meeting(club.name, numbers=True)
    assert [each[:2] for each in meeting.proxies] == [(member.number, holder.number)]
    assert meeting.presence.represented.voters == 1


def test_the_proxy_of_an_interrupted_removal_is_not_announced_and_ends_in_the_minutes(client, club):
    club.remove_and_die(club.dee)
    directory = Directory(client, club.letters)
    assert not set_attendance(directory, club.name, club.ann.number, present=False).notes
    club.end()
    [[proxy]] = [each.proxies for each in club.minutes().attendance if each.proxies]
    assert proxy.ended_us


def test_the_minutes_tell_namesakes_apart(client, club):
    holder, excluded = (
        add_member(client, club.letters, "Jo", group=club.name, member_number=own, namesake=True)
        for own in ("30", "31")
    )
    club.proxy(club.cyn, holder)
    assert client.put_vote(club.name, votes.draft_of(votes.motion("?"), excluded=[excluded.number]))
    assert club.minutes().votes[0].excluded == ("Jo (31)",)
    assert b"Jo (30)" in write_minutes(club.minutes())


def test_finished_minutes_keep_a_member_number_after_the_namesake_is_erased(client, club):
    holder, excluded = (
        add_member(client, club.letters, "Kim", group=club.name, member_number=own, namesake=True)
        for own in ("40", "41")
    )
    club.proxy(club.cyn, holder)
    assert client.put_vote(club.name, votes.draft_of(votes.motion("?"), excluded=[excluded.number]))
    club.end()
    remove_member(client, excluded.login_id)
    assert client.erase_voter(excluded.login_id)
    minutes = write_minutes(club.minutes())
    assert b"Kim (40)" in minutes
    assert b"Kim (41)" not in minutes


def test_a_meeting_that_ended_elsewhere_has_the_weights_of_its_end(client, club):
    presence = client.get_meeting(club.name).presence
    assert client.end_meeting(club.name)
    club.change_roll()
    assert club.listed() == [*EVERYBODY[1:], ("Zoe", 2)]
    assert club.minutes().meeting.presence == presence


@pytest.mark.parametrize("is_here", [True, False])
def test_erasure_removes_a_name_from_the_minutes_and_keeps_the_weight(client, club, is_here):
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
def test_stored_names_are_deleted_with_the_meeting_or_its_attendance(client, club, has_vote):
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
