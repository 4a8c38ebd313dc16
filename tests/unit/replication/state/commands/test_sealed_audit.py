"""Rows about a sealed election that may not enter the audit log."""

import pytest

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_replication.state import limits
from quorate_replication.state.commands.electorates import awaits_board
from quorate_replication.state.commands.sealed_audit import check_note, has_valid_ballot
from quorate_replication.state.outcome import Outcome
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS
from support.state.state_commands import HOUR
from unit.replication.state.rejections import rejection_of, why_refused

UNKNOWN = to_base64(bytes(32))
ACTIONS = {
    "extend": {"ends": ENDS + HOUR},
    "close-early": {},
    "notice": {"text": "Read this"},
    "disputed": {"number": 1},
    "withdraw-candidate": {"question": "chair", "withdrawn": "Ann"},
    "casting-vote": {"question": "chair", "vote": "yes"},
    "paper": {"key": UNKNOWN, "number": 1},
    "paper-done": {"marks": 0, "papers": 0},
}


@pytest.fixture(scope="module")
def town():
    town = SealedElection(trustees=2)
    town.begin()
    return town


@pytest.fixture(scope="module")
def annulled():
    town = SealedElection(trustees=2)
    town.begin()
    town.give(town.about("annul", reason="a fire"))
    return town


@pytest.mark.parametrize("action", ACTIONS)
def test_action_on_an_unknown_election_is_not_found(town, action):
    command = town.act(action, election=UNKNOWN, **ACTIONS[action])
    assert rejection_of(town, command) is Outcome.ELECTION_NOT_FOUND


@pytest.mark.parametrize("action", ACTIONS)
def test_action_on_an_annulled_election_reports_the_annulment(annulled, action):
    command = annulled.about(action, **ACTIONS[action])
    assert rejection_of(annulled, command) is Outcome.ELECTION_ANNULLED


def test_action_on_a_deleted_election_reports_the_deletion():
    town = SealedElection({"ada": 1, "bob": 1}, trustees=2)
    town.begin()
    town.cast("ada", [0])
    town.cast("bob", [1])
    town.close()
    town.open(1)
    town.open(2)
    town.count()
    election = town.election(town.definition.title)
    assert town.state.summary_of(election).published
    town.confirm()
    town.give(town.act("delete", name=election.name))
    assert rejection_of(town, town.about("annul", reason="a fire")) is Outcome.ELECTION_DELETED


def test_action_with_a_false_signature_is_refused(town):
    command = town.about("extend", ends=ENDS + HOUR)
    command.act.signature = town.about("extend", ends=ENDS + 2 * HOUR).act.signature
    assert "sign" in why_refused(town, command)


def test_annulment_with_a_reason_that_is_no_text_is_rejected(town):
    assert rejection_of(town, town.about("annul", reason=7)) is Outcome.REASON_INVALID


def note(town, name="seen", **fields):
    fields = {"election": to_base64(town.definition.e)} | fields
    return pb.Command(put_note=pb.PutNote(what=name, object=to_json(fields)))


def test_note_of_an_unknown_kind_or_beyond_the_limit_is_malformed(town):
    assert rejection_of(town, note(town, "close")) is Outcome.MALFORMED
    too_long = note(town, text="x" * limits.MAX_OBJECT_BYTES)
    assert rejection_of(town, too_long) is Outcome.MALFORMED


@pytest.mark.parametrize(
    ("election", "outcome", "reason"),
    [
        ("short", Outcome.MALFORMED, "election"),
        (UNKNOWN, Outcome.ELECTION_NOT_FOUND, "names no sealed election of this cluster"),
    ],
)
def test_note_must_name_a_sealed_election_by_its_hash(town, election, outcome, reason):
    command = note(town, election=election)
    assert rejection_of(town, command) is outcome
    assert reason in check_note(town.state, command.put_note)


def test_note_that_the_auditor_refuses_is_explained(town):
    command = note(town)
    assert rejection_of(town, command) is Outcome.ACT_REFUSED
    assert check_note(town.state, command.put_note)


def test_action_with_an_object_beyond_the_limit_is_malformed(town):
    command = town.about("page", text="x" * limits.MAX_SEALED_OBJECT_BYTES)
    assert rejection_of(town, command) is Outcome.MALFORMED


def test_annulled_election_awaits_no_board_no_paper_and_no_restore(annulled):
    annulled.give(pb.Command(note_restore=pb.NoteRestore(to_us=1, at_us=2)))
    election = annulled.election(annulled.definition.title)
    assert not awaits_board(election)
    assert not election.takes_paper_at(annulled.now_us)
    assert election.restore is None


def test_election_that_was_never_restored_is_not_ahead_of_its_record(town):
    assert not town.held.is_ahead_of_record(town.state.audit_log.freeze())


def test_voter_without_a_ballot_has_no_valid_ballot(town):
    election = town.election(town.definition.title)
    assert not has_valid_ballot(town.state, election, town.state.roll.get("ada"))
