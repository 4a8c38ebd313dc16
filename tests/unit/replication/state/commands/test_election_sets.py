"""Storing a set of elections, announcing its parts, and giving it up."""

from dataclasses import replace

import pytest

from quorate_proto.signing.encoding import digest, from_base64, to_base64
from quorate_record.election_sets import Part, SetTerms
from quorate_replication.state import limits
from quorate_replication.state.election_sets import ElectionSet
from quorate_replication.state.outcome import Outcome
from support.clubs.registrar import Registrar
from support.sealed import SealedElection
from support.state import actions
from support.state.electorate_state import ID, Club, announcing, entry
from support.state.set_state import give_up, put_set

NORTH_ID = b"n" * 16
DEFINITION = actions.define(actions.CHAIR, codes="election")
HASH = from_base64(actions.hash_of(DEFINITION))
COMMON = Part("congress (all)", ID, HASH)
NORTH = Part("congress (north)", NORTH_ID, HASH)
TERMS = SetTerms(b"s" * 16, "Congress", (COMMON, NORTH))


@pytest.fixture
def club():
    """It has the electorates of both parts."""
    club = Club()
    club.registrar = Registrar(electorate=NORTH_ID)
    assert club.change(entry("ada", 7), names=["ada"]).is_acceptance
    return club


def announce(club, part):
    club.given(actions.draft(DEFINITION, part.name))
    head = club.state.roll_of(part.electorate_id).log.head
    return club.do(announcing(DEFINITION, head, part.name, part.electorate_id))


def test_set_survives_a_restart_between_its_parts(club):
    club.given(put_set("congress", TERMS))
    assert announce(club, COMMON).is_acceptance
    club.restart()
    assert announce(club, NORTH).is_acceptance
    assert club.state.sets.of_electorate(NORTH_ID).name == "congress"


def test_set_needs_free_names_and_waiting_electorates(club):
    unwritten = replace(TERMS, parts=(COMMON, NORTH._replace(electorate_id=b"x" * 16)))
    assert club.refuses(put_set("congress", unwritten)) is Outcome.ROLL_DIFFERS
    assert club.refuses(put_set(NORTH.name, TERMS)) is Outcome.MALFORMED
    club.given(put_set("congress", TERMS))
    assert club.refuses(put_set("congress", TERMS)) is Outcome.NAME_TAKEN
    renamed = replace(TERMS, parts=(COMMON._replace(name="a"), NORTH._replace(name="b")))
    assert club.refuses(put_set("second", renamed)) is Outcome.ROLL_DIFFERS


def test_terms_must_be_those_that_the_officer_signed(club):
    command = put_set("congress", TERMS)
    command.act.attachment = replace(TERMS, title="Another").written
    assert club.refuses(command) is Outcome.MALFORMED


def test_two_parts_cannot_share_an_electorate(club):
    shared = replace(TERMS, parts=(COMMON, NORTH._replace(electorate_id=ID)))
    assert club.refuses(put_set("congress", shared)) is Outcome.MALFORMED


def test_electorate_of_a_waiting_part_cannot_be_dropped_alone(club):
    club.given(put_set("congress", TERMS))
    dropping = actions.act("drop-electorate", id=to_base64(NORTH_ID))
    assert club.refuses(dropping) is Outcome.ACT_REFUSED


def test_giving_up_keeps_the_announced_parts(club):
    club.given(put_set("congress", TERMS))
    announce(club, COMMON)
    club.given(give_up("congress", TERMS))
    assert NORTH_ID not in club.state.electorates
    assert club.state.sets.of_electorate(ID).name == "congress"


def test_giving_up_before_the_first_part_frees_the_name(club):
    club.given(put_set("congress", TERMS))
    other = replace(TERMS, set_id=b"o" * 16)
    assert club.refuses(give_up("congress", other)) is Outcome.ELECTION_NOT_FOUND
    club.given(give_up("congress", TERMS))
    assert not club.state.has_name("congress")
    assert list(club.state.electorates) == []


def test_terms_that_cannot_be_read_are_malformed(club):
    unreadable = b"{}"
    command = actions.act("set", name="congress", terms=to_base64(digest(unreadable)))
    command.act.attachment = unreadable
    assert club.refuses(command) is Outcome.MALFORMED
    assert club.do(put_set("congress", TERMS)) is Outcome.ACCEPTED


def test_set_beyond_the_limit_is_refused(club, monkeypatch):
    monkeypatch.setattr(limits, "MAX_SETS", 0)
    assert club.refuses(put_set("congress", TERMS)) is Outcome.TOO_MANY_ELECTIONS
    monkeypatch.setattr(limits, "MAX_SETS", 1)
    assert club.do(put_set("congress", TERMS)) is Outcome.ACCEPTED


def test_draft_cannot_take_the_name_of_a_set(club):
    club.given(put_set("congress", TERMS))
    assert club.refuses(actions.draft(DEFINITION, "congress")) is Outcome.NAME_TAKEN
    assert club.do(actions.draft(DEFINITION, "council")) is Outcome.ACCEPTED


def test_secret_ballot_cannot_take_the_name_of_a_set():
    election = SealedElection({"ada": 1, "bob": 1}, trustees=1)
    election.enroll()
    election.freeze()
    election.define()
    election.accept()
    namesake = ElectionSet(election.definition.title, TERMS)
    election.state.sets.add(namesake)
    signed_hash = to_base64(election.definition.e)
    command = election.act("announce", election.announcement(), election=signed_hash)
    assert election.do(command, at_us=election.now_us) is Outcome.NAME_TAKEN
    election.state.sets.remove(namesake)
    election.announce()
