"""The door gives nobody a second vote, another person's code, or a proxy that cannot stand."""

from dataclasses import replace
from unittest.mock import MagicMock

import pytest

from quorate_client import MeetingState, VoteState
from quorate_office.meetings import absence, codes, door, guests
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.proxy_requests import Request
from quorate_office.meetings.walk_ins import WalkIn, add_walk_in
from quorate_record.meetings import Proxy, guest_name
from support.fakes.fake_meeting import (
    OWN_LIST,
    TERMS,
    directory_for,
    meeting,
    member,
    refused,
    vote,
)

ADA = member(1, "Ada")
BEN = member(2, "Ben")
ADAS_PROXY = Proxy(member=1, holder=3, card=101)
SECRET_VOTE = vote(VoteState.OPEN, sealed=b"hash")
PLANNED = meeting(state=MeetingState.PLANNED)
WAITING = Request(1, "ada", "waiting", "Ben", at_us=5)


@pytest.mark.parametrize(
    ("giver", "agm", "reason"),
    [
        (BEN, meeting(), "proxy-to-self"),
        (member(7, login_id=guest_name(7)), meeting(), "guest-gives"),
        (ADA, meeting(proxies=(ADAS_PROXY, Proxy(2, 4, 102))), "PROXY_CHAIN"),
        (ADA, meeting(proxies=(ADAS_PROXY, Proxy(4, 2, 102))), "PROXY_LIMIT"),
        (ADA, meeting(SECRET_VOTE, proxies=(ADAS_PROXY,)), "ANOTHER_VOTE_OPEN"),
    ],
)
def test_proxy_that_cannot_be_given_leaves_the_former_one(monkeypatch, giver, agm, reason):
    monkeypatch.setattr(door, "end_stale_proxies", MagicMock())
    monkeypatch.setattr(door, "valid_letter", MagicMock())
    directory = directory_for(agm)
    with refused(reason):
        door.give_proxy(directory, "agm", giver, BEN, replace=True)
    directory.client.revoke_proxy.assert_not_called()


def test_unknown_scan_checks_nobody_in():
    with refused("scan-unknown"):
        door.check_in_scanned(directory_for(meeting()), "agm", "quorate-member:9")


def test_no_code_is_shown_for_own_keys_or_without_a_valid_one(monkeypatch):
    monkeypatch.setattr(door, "Electorate", MagicMock())  # which has no letters
    directory = directory_for(meeting())
    with refused("meeting-own-keys"):
        door.show_code(directory, meeting(), member(1, own_keys=True))
    with refused("door-no-code"):
        door.show_code(directory, meeting(), ADA)
    directory.client.record_shown_code.assert_not_called()


def test_member_who_is_not_yet_in_the_electorate_waits(monkeypatch):
    monkeypatch.setattr(codes, "follow_members", lambda *_: None)
    agm = meeting(terms=OWN_LIST)
    with refused("meeting-member-waits"):
        codes.require_entry(directory_for(agm), agm, ADA)


@pytest.mark.parametrize(
    ("matches", "reason"), [([], "member-unknown"), ([ADA, BEN], "member-ambiguous")]
)
def test_name_that_fits_nobody_or_several_is_not_guessed(matches, reason):
    directory = MagicMock()
    directory.similar.return_value = []
    directory.search.side_effect = [MagicMock(members=[]), (matches, len(matches))]
    with refused(reason):
        MeetingMembers(directory, TERMS).find("x")


@pytest.mark.parametrize(
    ("terms", "name", "reason"),
    [
        (TERMS, "Gil", "guest-impossible"),
        (OWN_LIST, " ", "name-missing"),
        (OWN_LIST, "G" * 1000, "name-invalid"),
        (OWN_LIST, "Ada", "guest-is-member"),
        (OWN_LIST, "Gil", "guests-full"),
    ],
)
def test_guest_who_must_not_be_added_is_refused(monkeypatch, terms, name, reason):
    monkeypatch.setattr(guests, "MAX_GUESTS", 0)
    monkeypatch.setattr(guests, "guests_of", lambda *_: [])
    monkeypatch.setattr(guests, "find_guest", lambda *_: None)
    monkeypatch.setattr(guests, "look_alikes", lambda *_: [])
    directory = MagicMock()
    directory.similar.return_value = [MagicMock(display_name="Ada", voter=ADA)]
    with refused(reason):
        guests.add_guest(directory, meeting(terms=terms), name)


@pytest.mark.parametrize(
    ("agm", "group", "reason"),
    [(PLANNED, "members", "door-shut"), (meeting(), "board", "door-group")],
)
def test_door_adds_members_only_to_a_running_meeting_and_its_groups(agm, group, reason):
    with refused(reason):
        add_walk_in(MagicMock(), agm, WalkIn("Zed", group))


@pytest.fixture
def stored(monkeypatch):
    """Stand in for the store. It has Ada's waiting request."""
    requests = {1: WAITING}

    def change_requests(_client, _folder, _meeting, changes, **_):
        requests[1] = changes[1](requests[1])

    monkeypatch.setattr(absence, "settle", lambda client, *_: (client.get_meeting(), requests))
    monkeypatch.setattr(absence, "read_requests", lambda *_: requests)
    monkeypatch.setattr(absence, "change_requests", change_requests)
    monkeypatch.setattr(absence, "follow_meeting", MagicMock())
    monkeypatch.setattr(absence, "MeetingMembers", MagicMock())
    return requests


def submit(agm, holder="Cyn", seen="5"):
    directory = directory_for(agm)
    sender = absence.Sender(1, "ada", b"key")
    absence.submit(directory.client, directory.store.folder, "agm", sender, seen, holder, {})


@pytest.mark.parametrize(
    ("agm", "holder", "reason"),
    [
        (meeting(state=MeetingState.ENDED), "Cyn", "MEETING_ENDED"),
        (meeting(), "Cyn", "MEETING_IN_USE"),
        (replace(PLANNED, terms=replace(TERMS, max_proxies=0)), "Cyn", "PROXY_LIMIT"),
        (PLANNED, "C" * 201, "request-too-long"),
    ],
)
def test_members_request_is_refused_and_the_stored_one_stays(stored, agm, holder, reason):
    with refused(reason):
        submit(agm, holder)
    assert stored[1] == WAITING


def test_request_that_has_changed_since_it_was_seen_is_not_overwritten_or_decided(stored):
    with pytest.raises(absence.StaleFormError):
        submit(PLANNED, seen="4")
    with refused("request-changed"):
        absence.accept(MagicMock(), PLANNED, 1, "4", "Ben", is_guest=False)
    with refused("request-changed"):
        absence.refuse(MagicMock(), PLANNED, 1, "4", "Too late")
    assert stored[1] == WAITING


def test_request_that_changes_while_it_is_accepted_waits_again(monkeypatch, stored):
    def give_proxy(*_, **__):
        stored[1] = WAITING._replace(holder="Cyn", at_us=6)
        return door.GivenProxy(101, None)

    monkeypatch.setattr(door, "give_proxy", give_proxy)
    with refused("request-changed"):
        absence.accept(MagicMock(), PLANNED, 1, "5", "Ben", is_guest=False)
    assert (stored[1].state, stored[1].card) == ("waiting", 101)


def type_in(seen="5"):
    directory = directory_for(PLANNED)
    form = absence.TypedForm(seen, "Tom Tenant", {}, is_guest=True)
    return absence.type_in(directory, "agm", ADA, form)


def test_typed_form_is_accepted_with_its_card_and_one_mail_due(monkeypatch, stored):
    given = door.GivenProxy(101, None)
    monkeypatch.setattr(door, "give_proxy_to_guest", lambda *_, **__: (BEN, given))
    assert type_in() == given
    accepted = stored[1]
    assert (accepted.state, accepted.holder, accepted.card) == ("accepted", "Tom Tenant", 101)
    assert accepted.mail_due > 0
    type_in()  # the same page, sent twice
    assert stored[1] == accepted


def test_typed_form_gives_no_proxy_in_place_of_an_unseen_request(monkeypatch, stored):
    monkeypatch.setattr(door, "give_proxy_to_guest", MagicMock())
    with pytest.raises(absence.StaleFormError):
        type_in(seen="4")
    door.give_proxy_to_guest.assert_not_called()
    assert stored[1] == WAITING


def test_request_that_changes_while_a_typed_form_is_saved_stays(monkeypatch, stored):
    def give_proxy(*_, **__):
        stored[1] = WAITING._replace(holder="Cyn", at_us=6)
        return BEN, door.GivenProxy(101, None)

    monkeypatch.setattr(door, "give_proxy_to_guest", give_proxy)
    with pytest.raises(absence.StaleFormError):
        type_in()
    assert (stored[1].state, stored[1].holder, stored[1].card) == ("waiting", "Cyn", 101)
