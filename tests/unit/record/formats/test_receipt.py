"""A receipt's signers, whose verification the ballots of a tree share."""

from dataclasses import replace

from quorate_proto.v1.sealed_pb2 import CastSealedBallotRequest
from quorate_record.formats import signed_messages
from quorate_record.formats.signed_messages import Signed
from support.fakes import fake_sealed

DEFINITION = fake_sealed.definition()


def receipt_of(ballot):
    asked = CastSealedBallotRequest(
        election=DEFINITION.e, key=bytes(32), ballot=ballot, signature=bytes(64)
    )
    return fake_sealed.receipt_for(asked, *(node.name for node in DEFINITION.nodes[:2]))


def test_the_signatures_of_a_tree_are_verified_once(monkeypatch):
    verified, is_signed = [], signed_messages.is_signed
    monkeypatch.setattr(
        signed_messages, "is_signed", lambda *args: verified.append(args) or is_signed(*args)
    )
    receipt = receipt_of(b"verified once")
    assert [receipt.signers(DEFINITION) for _ in range(3)] == [{1, 2}] * 3
    assert len(verified) == 2


def test_a_verified_receipt_vouches_for_no_other_ballot_signature_or_node():
    receipt = receipt_of(b"genuine")
    assert receipt.signers(DEFINITION) == {1, 2}
    assert not replace(receipt, ballot=bytes(32)).signers(DEFINITION)
    [proof] = receipt.proofs
    first, second = proof.signatures
    for false in (Signed(2, first.signature), Signed(3, second.signature)):
        altered = replace(proof, signatures=(first, false))
        assert replace(receipt, proofs=(altered,)).signers(DEFINITION) == {1}
