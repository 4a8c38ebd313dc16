"""Notices, disputes and disclosures that are rejected."""

from quorate_proto.signing.roll import Remove
from quorate_replication.state.commands import corrections
from quorate_replication.state.outcome import Outcome
from support.state.actions import CHAIR, act, announce, define, delete, draft, record_result
from support.state.electorate_state import Club, OwnElection, entry, with_login
from support.state.meeting_state import Hall, ballot, check_in
from support.state.paper_state import PaperHall
from support.state.state_commands import Machine
from unit.replication.state.rejections import rejection_of, why_refused


def test_notices_of_a_sealed_election_are_limited(monkeypatch):
    monkeypatch.setattr(corrections, "MAX_NOTICES", 1)
    town = OwnElection()
    town.begin()
    town.give(town.about("notice", text="First"))
    assert rejection_of(town, town.about("notice", text="Second")) is Outcome.TOO_MANY_NOTICES


def test_dispute_needs_an_election_with_an_electorate():
    machine, definition = Machine(), define(CHAIR)
    machine.given(draft(definition), announce(definition))
    reason = why_refused(machine, act("disputed", name="board", number=1))
    assert "a dispute needs an election with its own list of voters" in reason


def test_dispute_after_the_deletion_reports_the_deletion():
    club = Club()
    club.announce(close_by_hand=True)
    club.vote("ada")
    club.given(act("close", name="board"))
    club.given(record_result(club.state))
    club.given(delete(club.state))
    assert rejection_of(club, act("disputed", name="board", number=1)) is Outcome.ELECTION_DELETED


def test_login_id_that_returns_under_a_new_number_cannot_dispute_its_old_ballot():
    hall = PaperHall()
    hall.given(*(check_in(number, at_door=True) for number in (1, 2)))
    hall.open("fee")
    hall.given(with_login(ballot(1, "fee"), hall.terms.meeting_id))
    hall.sign(Remove(1))
    hall.sign(entry("m1", 20), names=["m1"])
    assert rejection_of(hall, act("disputed", name="fee", number=20)) is Outcome.HAS_NOT_CAST


def test_disclosure_names_an_election_or_a_whole_meeting():
    hall = Hall()
    hall.arrive(1)
    hall.open("fee")
    assert "make the whole meeting public" in why_refused(hall, act("disclose", name="fee"))
    assert rejection_of(hall, act("disclose", name="unknown")) is Outcome.ELECTION_NOT_FOUND
    hall.given(act("disclose", name="agm"))
