"""Each reason for which evidence proves nothing. None of them blames anybody."""

from dataclasses import replace

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_proto.signing.encoding import MemberError, digest, to_json
from quorate_record import evidence
from quorate_record.audit.reader import Record
from quorate_record.evidence import (
    DepositEvidence,
    EquivocationEvidence,
    LayerEvidence,
    ReceiptEvidence,
    Verdict,
    verify_evidence,
)
from quorate_record.formats import signed_messages
from quorate_record.formats.ballots import Proof, Receipt, receipt_tree
from quorate_record.formats.definition import Definition
from quorate_record.formats.signed_messages import Signed
from support.sealed.people import public, signing_key
from support.trust.stages import DEFINITION_READ, VECTORS, E, desk_of

ALTERED = Verdict("this copy of the record is not as it was signed: try another one")
ANOTHER_ELECTION = "it is about another election"
NODE_KEYS = [
    Ed25519PrivateKey.from_private_bytes(bytes.fromhex(node["receipt_seed"]))
    for node in VECTORS["nodes"]
]
BALLOT = VECTORS["ballots"][0]


@pytest.fixture(scope="module")
def tiny(audited_record) -> Record:
    return audited_record("tiny")


def layer_evidence(layer: int) -> LayerEvidence:
    """Return the true layer of a ballot that was counted."""
    before = bytes.fromhex(BALLOT["c"][layer - 1])
    after = bytes.fromhex(BALLOT["c"][layer])
    ephemeral = bytes.fromhex(BALLOT["ephemerals"][layer - 1])
    return LayerEvidence(E, layer, BALLOT["weight"], before, after, ephemeral)


@pytest.mark.parametrize("layer", [1, 2])
@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({}, "the ballot is in the next list, where it belongs"),
        ({"election": bytes(32)}, ANOTHER_ELECTION),
        ({"weight": 2}, "the layer is not opened yet, or its weight stays sealed"),
        ({"before": b"other"}, "that ballot was not among those to be opened"),
        ({"after": b"short"}, "the sealed content is not the length of a ballot: it does not open"),
        ({"ephemeral": bytes(32)}, "the ballot does not contain what the evidence claims"),
    ],
)
def test_false_accusation_of_a_trustee_proves_nothing(tiny, layer, changes, reason) -> None:
    assert verify_evidence(replace(layer_evidence(layer), **changes), tiny) == Verdict(reason)


def test_trustee_is_not_judged_by_an_altered_copy(tiny: Record) -> None:
    accusation = layer_evidence(1)
    place = (1, accusation.weight)
    unsigned = replace(tiny.openings[place], signature=bytes(64))
    assert verify_evidence(accusation, replace(tiny, rows=tiny.rows[1:])) == ALTERED
    assert verify_evidence(accusation, replace(tiny, openings={place: unsigned})) == ALTERED
    assert verify_evidence(accusation, replace(tiny, lists={place: []})) == ALTERED


def receipt_of_dropped_ballot(nodes: tuple[int, ...]) -> Receipt:
    voter = signing_key("voter")
    signature = voter.sign(signed_messages.ballot(E, public(voter), b"dropped"))
    unproven = Receipt(digest(b"dropped"), E, public(voter), (), signature)
    head, (path,) = receipt_tree([unproven.leaf])
    message = signed_messages.receipts(DEFINITION_READ.cluster, head)
    signatures = tuple(Signed(node, NODE_KEYS[node - 1].sign(message)) for node in nodes)
    return replace(unproven, proofs=(Proof(0, path, signatures, 1),))


RECEIPT = receipt_of_dropped_ballot((1, 2, 3))


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"election": bytes(32)}, ANOTHER_ELECTION),
        ({"signature": bytes(64)}, "its ballot was not signed by this key"),
        ({"proofs": ()}, "no node has signed the receipt"),
    ],
)
def test_invalid_receipt_proves_nothing(tiny: Record, changes, reason: str) -> None:
    assert verify_evidence(ReceiptEvidence(replace(RECEIPT, **changes)), tiny) == Verdict(reason)


def test_receipt_has_no_signers_in_another_election() -> None:
    assert RECEIPT.signers(DEFINITION_READ) == {1, 2, 3}
    assert RECEIPT.signers(replace(DEFINITION_READ, title="Another")) == frozenset()


def test_valid_receipt_blames_only_nodes_that_signed_an_intact_board(tiny: Record) -> None:
    receipt = evidence.read(evidence.write(ReceiptEvidence(RECEIPT)))
    assert verify_evidence(receipt, tiny).parties
    assert verify_evidence(receipt, replace(tiny, board=None)) == Verdict("there is no board yet")
    assert verify_evidence(receipt, replace(tiny, rows=tiny.rows[1:])) == ALTERED
    unsigned = replace(tiny, board=replace(tiny.board, signatures=()))
    assert verify_evidence(receipt, unsigned) == Verdict(
        "no node has signed both the receipt and the board"
    )


SHARES = tuple(map(bytes.fromhex, VECTORS["deposits"]["pieces"]["1"]))
NOT_COMMITTED = "these are not all the key shares that the trustee committed to"
NO_DEPOSIT = "this trustee has deposited nothing"


@pytest.mark.parametrize(
    ("trustee", "shares", "reason"),
    [
        (1, SHARES, "the key shares give the trustee's key, as they should"),
        (1, SHARES[:1], NOT_COMMITTED),
        (1, SHARES[::-1], NOT_COMMITTED),
        (4, SHARES, NO_DEPOSIT),
    ],
)
def test_false_accusation_of_a_deposit_proves_nothing(tiny, trustee, shares, reason) -> None:
    assert verify_evidence(DepositEvidence(trustee, shares), tiny) == Verdict(reason)


@pytest.mark.parametrize("changes", [{"deposit": None}, {"trustee": 4}])
def test_acceptance_without_a_trustees_deposit_proves_nothing(tiny: Record, changes) -> None:
    accept = replace(tiny.announcement.accepts[0], **changes)
    record = replace(tiny, announcement=replace(tiny.announcement, accepts=(accept,)))
    assert verify_evidence(DepositEvidence(accept.trustee, SHARES), record) == Verdict(NO_DEPOSIT)


def equivocation(key: Ed25519PrivateKey, first: bytes, second: bytes) -> EquivocationEvidence:
    signatures = (key.sign(first), key.sign(second))
    return EquivocationEvidence((first, second), (b"", b""), signatures, public(key))


def acceptance(trustee: int, deposit: bytes) -> bytes:
    return signed_messages.accepts(DEFINITION_READ.election_id, E, trustee, deposit)


NODE = NODE_KEYS[0]
TESS = desk_of(1).keys.signing
OUTCOME = signed_messages.outcome(E, b"one")
OTHER_OUTCOME = signed_messages.outcome(E, b"another")
TWO_OUTCOMES = equivocation(NODE, OUTCOME, OTHER_OUTCOME)
OTHER_DEFINITION = replace(DEFINITION_READ, title="Another").written
OPENINGS = [bytes.fromhex(opening["message"]) for opening in VECTORS["opening_messages"]]
NO_CONFLICT = "the two messages do not contradict each other"


@pytest.mark.parametrize(
    ("accusation", "reason"),
    [
        (equivocation(NODE, OUTCOME, OUTCOME), "both messages are the same"),
        (replace(TWO_OUTCOMES, objects=(b"{}", b"{}")), "its definitions can't be read"),
        (replace(TWO_OUTCOMES, objects=(OTHER_DEFINITION,) * 2), ANOTHER_ELECTION),
        (equivocation(NODE, b"anything", OUTCOME), NO_CONFLICT),
        (equivocation(NODE, OUTCOME, b"anything"), NO_CONFLICT),
        (equivocation(NODE, OUTCOME, bytes.fromhex(VECTORS["board_message"])), NO_CONFLICT),
        (equivocation(TESS, OUTCOME, OTHER_OUTCOME), NO_CONFLICT),
        (equivocation(TESS, OPENINGS[0], OPENINGS[1]), NO_CONFLICT),
        (equivocation(NODE, OPENINGS[0], OPENINGS[0] + b"more"), NO_CONFLICT),
        (equivocation(TESS, acceptance(4, b"one"), acceptance(4, b"another")), NO_CONFLICT),
        (
            equivocation(TESS, acceptance(2, b"one"), acceptance(2, b"another")),
            "the signer is not the one whose messages these are",
        ),
        (replace(TWO_OUTCOMES, signatures=(NODE.sign(OUTCOME),) * 2), "a signature is invalid"),
        (
            replace(TWO_OUTCOMES, signatures=(NODE.sign(OTHER_OUTCOME),) * 2),
            "a signature is invalid",
        ),
    ],
)
def test_false_accusation_of_equivocation_proves_nothing(tiny, accusation, reason: str) -> None:
    assert verify_evidence(accusation, tiny) == Verdict(reason)


def test_two_outcomes_blame_the_node_that_signed_both(tiny: Record) -> None:
    accusation = evidence.read(evidence.write(TWO_OUTCOMES))
    assert verify_evidence(accusation, tiny).parties == ("node n1",)


def test_evidence_of_an_unknown_kind_is_refused() -> None:
    with pytest.raises(MemberError, match="must be layer, receipt, deposit or twice"):
        evidence.read(to_json({"kind": "rumour"}))


def test_two_announcements_under_one_id_blame_the_node(tiny: Record) -> None:
    election_id = DEFINITION_READ.election_id
    first = signed_messages.announced(election_id, E)
    second = signed_messages.announced(election_id, Definition.read(OTHER_DEFINITION).e)
    objects = (DEFINITION_READ.written, OTHER_DEFINITION)
    accusation = replace(equivocation(NODE, first, second), objects=objects)
    assert verify_evidence(accusation, tiny).parties == ("node n1",)


@pytest.mark.parametrize("order", [1, -1], ids=["forged second", "forged first"])
def test_acceptance_in_another_trustees_place_proves_nothing(tiny: Record, order: int) -> None:
    """Tess has signed both, but only one of the definitions has her as its first trustee."""
    other = replace(DEFINITION_READ, trustees=DEFINITION_READ.trustees[::-1])
    messages = (acceptance(1, b""), signed_messages.accepts(other.election_id, other.e, 1, b""))
    objects = (DEFINITION_READ.written, other.written)
    accusation = replace(equivocation(TESS, *messages[::order]), objects=objects[::order])
    assert verify_evidence(accusation, tiny) == Verdict(
        "the signer is not the one whose messages these are"
    )


def test_equal_copies_show_no_equivocation(tiny: Record) -> None:
    assert list(evidence.find_equivocations([tiny, tiny])) == []
