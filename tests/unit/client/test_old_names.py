"""Names of earlier releases are the same things as their plain replacements."""

from datetime import UTC, datetime

import pytest

import quorate_client
from quorate_client import (
    AsyncClient,
    AuditLog,
    AuditLogEntry,
    Ballot,
    CastBallot,
    CastBallotOutcome,
    Client,
    Profile,
    PutRollBatchOutcome,
    SealedElection,
)
from quorate_proto.v1.ballot_pb2 import Receipt
from quorate_proto.v1.record_pb2 import GetSealedElectionResponse
from quorate_record.formats.definition import Definition
from support import trust
from support.fakes.client_fakes import FakeCluster

CLASSES = {
    "Act": "ActionResult",
    "ActOutcome": "ActionOutcome",
    "Action": "AuditLogRow",
    "ActionLog": "AuditLog",
    "ElectionNow": "ElectionDetails",
    "ReadAction": "AuditLogEntry",
}
METHODS = {
    "act": "submit_action",
    "let_create": "set_creator_groups",
    "move_end": "extend_as_officer",
    "act_once": "submit_action_once",
    "thaw_roll": "unfreeze_roll",
    "look_at": "get_election_details",
    "read_log": "read_audit_log",
    "find_slips": "find_warnings",
}


@pytest.mark.parametrize(("old", "new"), CLASSES.items())
def test_an_old_class_name_is_an_alias(old, new):
    assert getattr(quorate_client, old) is getattr(quorate_client, new)
    assert getattr(quorate_client, old).__name__ == new


@pytest.mark.parametrize("client", [Client, AsyncClient])
@pytest.mark.parametrize(("old", "new"), METHODS.items())
def test_an_old_method_name_is_an_alias(client, old, new):
    assert getattr(client, old) is getattr(client, new)


def test_an_old_field_has_a_plain_property():
    assert CastBallot(CastBallotOutcome.VOTE_INVALID, Receipt(), flaw="q1").error == "q1"
    entry = AuditLogEntry(datetime.now(UTC), "ann", "close", {}, signed=True, flaw="forged")
    assert entry.error == "forged"
    assert AuditLog([entry], b"", whole=True).is_complete
    assert not AuditLog([entry], b"", whole=False).is_complete
    definition = Definition.read(trust.member("definition.json"))
    election = SealedElection(definition, is_named=True, told=GetSealedElectionResponse())
    assert election.is_identified
    assert election.response is election.told
    assert election.printed == election.fingerprint
    assert Profile((), ca=b"pem").every_ca == Profile((), ca=b"pem").all_cas == b"pem"


def test_a_renamed_outcome_prints_its_released_name():
    assert str(PutRollBatchOutcome.HAS_OWN_KEYS) == "KEYS_ARE_HERS"


@pytest.mark.parametrize("keyword", ["on_result", "told"])
def test_both_callback_names_get_each_result(keyword):
    seen = {}
    with FakeCluster() as cluster, Client(cluster.profile) as client:
        ballots = [Ballot("lunch", b"a token", "soup")]
        [result] = client.cast_ballots(ballots, **{keyword: seen.__setitem__})
    assert seen == {0: result}
