"""Attestations and decrypted layers that the state machine rejects."""

import pytest

from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state.outcome import Outcome
from support.sealed import SealedElection
from unit.replication.state.rejections import rejection_of

ANNOUNCED, BOARD = pb.Attest.KIND_ANNOUNCED, pb.Attest.KIND_BOARD
OUTCOME, FINAL = pb.Attest.KIND_OUTCOME, pb.Attest.KIND_FINAL
HASH, OTHER_HASH = b"h" * 32, b"o" * 32
HEAD = bytes(8) + HASH


def attestation(town, kind, subject=b"", node=1, **changes):
    """Return a node's signature, which is valid if the election has such a statement."""
    signature = town.nodes[0].sign(town.held.message(kind, subject) or b"")
    fields = {"election": town.definition.e, "signature": signature} | changes
    return pb.Command(attest=pb.Attest(kind=kind, subject=subject, node=node, **fields))


def step(town, layer=1, files=(), **changes):
    fields = {"election": town.definition.e, "step": HASH} | changes
    return pb.Command(put_step=pb.PutStep(layer=layer, files=files, **fields))


def step_file(weight=1, **changes):
    return pb.StepFile(weight=weight, **{"list": HASH, "account": HASH} | changes)


def announced_election():
    """Return an election that is announced, but that no node has attested."""
    town = SealedElection(trustees=2)
    town.enroll()
    town.freeze()
    town.define()
    town.accept()
    town.announce()
    return town


def election_with_board():
    town = announced_election()
    town.attest(ANNOUNCED)
    town.close()
    return town


@pytest.fixture(scope="module")
def announced():
    return announced_election()


@pytest.fixture(scope="module")
def with_board():
    return election_with_board()


def test_attestation_of_an_unknown_election_is_not_found(announced):
    command = attestation(announced, ANNOUNCED, election=OTHER_HASH)
    assert rejection_of(announced, command) is Outcome.ELECTION_NOT_FOUND


@pytest.mark.parametrize("node", [0, 4])
def test_attestation_by_a_node_outside_the_definition_is_malformed(announced, node):
    command = attestation(announced, ANNOUNCED, node=node)
    assert rejection_of(announced, command) is Outcome.MALFORMED


@pytest.mark.parametrize(
    ("kind", "subject"),
    [
        (ANNOUNCED, HASH),
        (BOARD, HEAD),
        (OUTCOME, HASH),
        (FINAL, b""),
        (pb.Attest.KIND_UNSPECIFIED, b""),
    ],
)
def test_attestation_of_a_stage_that_is_not_reached_is_malformed(announced, kind, subject):
    assert rejection_of(announced, attestation(announced, kind, subject)) is Outcome.MALFORMED


def test_attestation_with_a_subject_of_the_wrong_size_is_malformed():
    town = announced_election()
    town.attest(ANNOUNCED)
    town.wait(town.definition.ends_us)
    assert rejection_of(town, attestation(town, BOARD, HEAD[:-1])) is Outcome.MALFORMED
    town.close()
    town.give(step(town, 1), step(town, 2))
    assert rejection_of(town, attestation(town, OUTCOME, HASH[:-1])) is Outcome.MALFORMED
    town.give(town.about("annul", reason="a fire"))
    assert rejection_of(town, attestation(town, FINAL, HASH)) is Outcome.MALFORMED


def test_late_signature_of_the_committed_subject_is_accepted_and_not_stored(with_board):
    assert rejection_of(with_board, attestation(with_board, ANNOUNCED, node=3)) is Outcome.ACCEPTED


def test_signature_short_of_a_majority_stays_pending_after_a_restart():
    town = announced_election()
    town.attest(ANNOUNCED, nodes=[1])
    town.restart()
    assert not town.held.is_announced
    town.attest(ANNOUNCED, nodes=[3])
    assert town.held.is_announced


def test_annulled_election_takes_no_step_and_only_the_final_attestation():
    town = election_with_board()
    town.give(step(town, 1), town.about("annul", reason="a fire"))
    assert rejection_of(town, step(town, 2)) is Outcome.ELECTION_ANNULLED
    assert rejection_of(town, attestation(town, OUTCOME, HASH)) is Outcome.ELECTION_ANNULLED
    town.attest(FINAL)


def test_step_needs_a_known_election_with_a_board(announced, with_board):
    unknown = step(with_board, election=OTHER_HASH)
    assert rejection_of(with_board, unknown) is Outcome.ELECTION_NOT_FOUND
    assert rejection_of(announced, step(announced)) is Outcome.ELECTION_NOT_FOUND


@pytest.mark.parametrize(
    "changes",
    [
        {"layer": 0},
        {"layer": 2},
        {"step": HASH[:-1]},
        {"files": [step_file(list=HASH[:-1])]},
        {"files": [step_file(account=HASH[:-1])]},
        {"files": [step_file(3), step_file(1)]},
        {"files": [step_file(1), step_file(1)]},
    ],
)
def test_step_out_of_turn_or_with_bad_files_is_malformed(with_board, changes):
    assert rejection_of(with_board, step(with_board, **changes)) is Outcome.MALFORMED


def test_recorded_layer_can_be_repeated_but_not_replaced_or_exceeded():
    town = election_with_board()
    town.give(step(town, 1), step(town, 2))
    assert rejection_of(town, step(town, 1)) is Outcome.ACCEPTED
    assert rejection_of(town, step(town, 1, step=OTHER_HASH)) is Outcome.RESULT_DIFFERS
    assert rejection_of(town, step(town, 3)) is Outcome.MALFORMED
