"""Evidence: unforgeable proofs that a node or a trustee misbehaved, and their verification.

- `layer`: a ballot before and after a layer, with the ephemeral key that links the two.
- `receipt`: the nodes' signatures for a ballot.
- `deposit`: a trustee's key shares that do not give the key.
- `twice`: an equivocation, two signed messages of which the signer may sign only one.

To equivocate is to sign two messages for one slot. A trustee may sign one acceptance for an
election id, and one opening for a layer and weight. A node may sign one announcement for an
election id, and one board, one outcome and one final attestation for an E.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from quorate_common.files.reading import MIB
from quorate_proto.signing.ed25519 import SIGNATURE_BYTES, is_signed
from quorate_proto.signing.encoding import (
    FieldReader,
    MemberError,
    digest,
    from_json,
    tag,
    to_base64,
    to_json,
)
from quorate_record.audit.layers import signer_of
from quorate_record.audit.reader import Record
from quorate_record.crypto import hpke, trustee_keys
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.ballots import Receipt
from quorate_record.formats.definition import (
    HASH_BYTES,
    MAX_TRUSTEES,
    PUBLIC_KEY_BYTES,
    Definition,
    Trustee,
)
from quorate_record.formats.setup import excluded_sets, matches_commitment, trustees_as_signers
from quorate_record.formats.signed_messages import Signed, Signer, valid_signers

MAX_BYTES = 16 * MIB
"""The size limit of an evidence file or a receipt."""
_MAX_SHARES = 20


@dataclass(frozen=True, slots=True)
class LayerEvidence:
    """Proof that `before` encrypts `after`, with the key `ephemeral`. `election` is E."""

    election: bytes
    layer: int
    weight: int
    before: bytes
    after: bytes
    ephemeral: bytes

    def as_json(self) -> dict[str, object]:
        """Return the file's fields."""
        return {
            "after": to_base64(self.after),
            "before": to_base64(self.before),
            "election": to_base64(self.election),
            "ephemeral": to_base64(self.ephemeral),
            "kind": "layer",
            "layer": self.layer,
            "weight": self.weight,
        }


@dataclass(frozen=True, slots=True)
class ReceiptEvidence:
    """A receipt for a ballot."""

    receipt: Receipt

    def as_json(self) -> dict[str, object]:
        """Return the file's fields."""
        return {"kind": "receipt", "receipt": self.receipt.as_json()}


@dataclass(frozen=True, slots=True)
class DepositEvidence:
    """All shares of a trustee's key."""

    trustee: int
    shares: tuple[bytes, ...]

    def as_json(self) -> dict[str, object]:
        """Return the file's fields."""
        shares = [to_base64(share) for share in self.shares]
        return {"kind": "deposit", "pieces": shares, "trustee": self.trustee}


@dataclass(frozen=True, slots=True)
class EquivocationEvidence:
    """Two conflicting messages. `objects` are their definitions, both empty if E is the same."""

    messages: tuple[bytes, bytes]
    objects: tuple[bytes, bytes]
    signatures: tuple[bytes, bytes]
    signer: bytes

    def as_json(self) -> dict[str, object]:
        """Return the file's fields."""
        return {
            "kind": "twice",
            "messages": list(map(to_base64, self.messages)),
            "objects": [from_json(each) if each else "" for each in self.objects],
            "signatures": list(map(to_base64, self.signatures)),
            "signer": to_base64(self.signer),
        }


Evidence = LayerEvidence | ReceiptEvidence | DepositEvidence | EquivocationEvidence


def write(evidence: Evidence) -> bytes:
    """Return the file: canonical JSON."""
    return to_json(evidence.as_json())


def evidence_hash(evidence: Evidence) -> bytes:
    """Return the hash by which an officers' override names this evidence."""
    return digest(write(evidence))


def read(written: bytes) -> Evidence:
    """Read a file of evidence. Raises ValueError."""
    return FieldReader.read(from_json(written), _read, "evidence")


def _read(members: FieldReader) -> Evidence:
    kind = members.text("kind")
    match kind:
        case "layer":
            return LayerEvidence(
                election=members.data("election", HASH_BYTES),
                layer=members.integer("layer", 1, MAX_TRUSTEES),
                weight=members.integer("weight", 1),
                before=members.data("before"),
                after=members.data("after"),
                ephemeral=members.data("ephemeral", PUBLIC_KEY_BYTES),
            )
        case "receipt":
            return ReceiptEvidence(members.inner("receipt", Receipt.read))
        case "deposit":
            shares = [
                FieldReader({"piece": each}) for each in members.array("pieces", 1, _MAX_SHARES)
            ]
            trustee = members.integer("trustee", 1, MAX_TRUSTEES)
            return DepositEvidence(
                trustee, tuple(each.data("piece", PUBLIC_KEY_BYTES) for each in shares)
            )
        case "twice":
            return EquivocationEvidence(
                messages=_pair(members, "messages"),
                objects=_objects(members),
                signatures=_pair(members, "signatures", SIGNATURE_BYTES),
                signer=members.data("signer", PUBLIC_KEY_BYTES),
            )
        case _:
            raise MemberError("evidence.kind", "must be layer, receipt, deposit or twice")


def _pair(members: FieldReader, member: str, length: int | None = None) -> tuple[bytes, bytes]:
    first, second = (FieldReader({member: each}) for each in members.array(member, 2, 2))
    return first.data(member, length), second.data(member, length)


def _objects(members: FieldReader) -> tuple[bytes, bytes]:
    first, second = members.array("objects", 2, 2)
    return _definition(first), _definition(second)


def _definition(value: object) -> bytes:
    if value == "":
        return b""
    return to_json(FieldReader({"objects": value}, "evidence").mapping("objects"))


_ACCEPTS = tag("trustee-accepts")
_OPENING = tag("opening")
_OF_NODES = (tag("board"), tag("outcome"), tag("final"))
_ANNOUNCED = tag("announced")
_OPENED = 32 + 1 + 8  # E, layer and weight


class Slot(NamedTuple):
    """A subject for which one key may sign only one message. `party` names the key's owner."""

    what: bytes
    key: bytes
    party: str


class _SignedMessage(NamedTuple):
    slot: Slot
    message: bytes
    signature: bytes
    definition: bytes


def slot_of(definition: Definition, message: bytes, signer: bytes = b"") -> Slot | None:
    """Return the slot that a message fills, or None if it fills none in this election.

    `signer` is the signing key, for messages that every node or trustee may sign once.
    """
    e = definition.e
    by_id = definition.election_id + definition.e
    node = next((each for each in definition.nodes if each.key == signer), None)
    if message.startswith(_ACCEPTS + by_id):
        number = message[len(_ACCEPTS + by_id) :][:1]
        trustee = definition.trustees[int.from_bytes(number) - 1 : int.from_bytes(number)]
        return _slot_of_trustee(_ACCEPTS + definition.election_id + number, trustee)
    if message.startswith(_OPENING + e):
        matching = [each for each in definition.trustees if each.signing_key == signer]
        return _slot_of_trustee(message[: len(_OPENING) + _OPENED], matching)
    if node is None:
        return None
    if message.startswith(_ANNOUNCED + by_id):
        return Slot(_ANNOUNCED + definition.election_id, node.key, f"node {node.name}")
    found = next((each for each in _OF_NODES if message.startswith(each + e)), None)
    return None if found is None else Slot(found + e, node.key, f"node {node.name}")


def find_equivocations(records: Sequence[Record]) -> Iterator[EquivocationEvidence]:
    """Yield evidence of equivocation in records of one election or one election id."""
    known: dict[tuple[bytes, bytes], _SignedMessage] = {}
    for record in records:
        for statement in _exclusive_messages(record):
            place = (statement.slot.what, statement.slot.key)
            other = known.setdefault(place, statement)
            if other.message != statement.message:
                same = other.definition == statement.definition
                yield EquivocationEvidence(
                    (other.message, statement.message),
                    (b"", b"") if same else (other.definition, statement.definition),
                    (other.signature, statement.signature),
                    statement.slot.key,
                )


def _slot_of_trustee(what: bytes, found: Sequence[Trustee]) -> Slot | None:
    return Slot(what, found[0].signing_key, f"trustee {found[0].name}") if found else None


def _exclusive_messages(record: Record) -> Iterator[_SignedMessage]:
    """Yield every validly signed message of a record that fills a slot."""
    d = record.definition
    trustees = trustees_as_signers(d)
    nodes = d.nodes
    if record.announcement is not None:
        for accept in record.announcement.accepts:
            signed = (Signed(accept.trustee, accept.signature),)
            yield from _validly_signed(d, signed, trustees, accept.message(d))
        message = signed_messages.announced(d.election_id, d.e)
        yield from _validly_signed(d, record.announcement.nodes, nodes, message)
    if record.board is not None:
        yield from _validly_signed(d, record.board.signatures, nodes, record.board.message(d.e))
    for (layer, weight), opening in record.openings.items():
        before = record.previous(layer, weight) or b""
        signed = (Signed(opening.by, opening.signature),)
        yield from _validly_signed(d, signed, trustees, opening.message(d.e, before))
    if record.outcome is not None and record.outcome_signed is not None:
        message = signed_messages.outcome(d.e, digest(record.files[archive.OUTCOME]))
        yield from _validly_signed(d, record.outcome_signed.nodes, nodes, message)
    if record.final is not None and (rows := record.final_rows()):
        message = signed_messages.final(d.e, signed_messages.Head.of(rows))
        yield from _validly_signed(d, record.final.nodes, nodes, message)


def _validly_signed(
    definition: Definition, signed: Sequence[Signed], signers: Sequence[Signer], message: bytes
) -> Iterator[_SignedMessage]:
    for by in valid_signers(signed, signers, message):
        signature = next(each.signature for each in signed if each.by == by)
        slot = slot_of(definition, message, signers[by - 1].key)
        if slot is not None and slot.key == signers[by - 1].key:
            yield _SignedMessage(slot, message, signature, definition.written)


_ALTERED = "this copy of the record is not as it was signed: try another one"


class Verdict(NamedTuple):
    """What evidence shows. `parties` are at fault; there are none if it proves nothing."""

    reason: str
    parties: tuple[str, ...] = ()


def verify_evidence(evidence: Evidence, record: Record) -> Verdict:
    """Return what evidence proves, given a record."""
    match evidence:
        case LayerEvidence():
            return _verify_layer(evidence, record)
        case ReceiptEvidence():
            return _verify_receipt(evidence, record)
        case DepositEvidence():
            return _verify_deposit(evidence, record)
        case EquivocationEvidence():
            return _verify_equivocation(evidence, record.definition)


def _verify_layer(evidence: LayerEvidence, record: Record) -> Verdict:
    definition = record.definition
    place = (evidence.layer, evidence.weight)
    if evidence.election != definition.e:
        return Verdict("it is about another election")
    opening = record.openings.get(place)
    taken = record.layer_input(*place)
    if opening is None:
        return Verdict("the layer is not opened yet, or its weight stays sealed")
    by = signer_of(record, opening)
    if taken is None or not by or not record.has_intact_list(*place):
        return Verdict(_ALTERED)
    if evidence.before not in taken:
        return Verdict("that ballot was not among those to be opened")
    if len(evidence.after) != definition.entry_bytes(evidence.layer):
        return Verdict("the sealed content is not the length of a ballot: it does not open")
    if not any(
        _is_sealed(evidence, definition, key) for key in _candidate_ballot_keys(evidence, record)
    ):
        return Verdict("the ballot does not contain what the evidence claims")
    if evidence.after in record.lists[place]:
        return Verdict("the ballot is in the next list, where it belongs")
    return Verdict("a ballot went in and did not come out", (by,))


def _candidate_ballot_keys(evidence: LayerEvidence, record: Record) -> Iterator[bytes]:
    """Yield the ballot keys to which the first layer may be bound.

    They come from the board, never from the accuser, who could name any key. There may be several
    if somebody cast a copy of the ballot, which decrypts only for its real owner.
    """
    if evidence.layer > 1:
        yield b""
        return
    for row in record.rows:
        if row.ballot == evidence.before and row.weight == evidence.weight:
            yield row.key


def _is_sealed(evidence: LayerEvidence, definition: Definition, ballot_key: bytes) -> bool:
    info = hpke.ballot_info(definition.e, evidence.weight, evidence.layer, ballot_key)
    key = definition.trustees[evidence.layer - 1].opening_key
    return hpke.seal(key, info, evidence.after, evidence.ephemeral) == evidence.before


def _verify_receipt(evidence: ReceiptEvidence, record: Record) -> Verdict:
    receipt = evidence.receipt
    definition = record.definition
    board = record.board
    if receipt.election != definition.e:
        return Verdict("it is about another election")
    if not receipt.has_voter_signature():
        return Verdict("its ballot was not signed by this key")
    signers = receipt.signers(definition)
    if not signers:
        return Verdict("no node has signed the receipt")
    if board is None:
        return Verdict("there is no board yet")
    if any(row.key == receipt.key and digest(row.ballot) == receipt.ballot for row in record.rows):
        return Verdict("the ballot is on the board, where it belongs")
    if not record.has_intact_board:
        return Verdict(_ALTERED)
    on_board = valid_signers(board.signatures, definition.nodes, board.message(definition.e))
    both = sorted(signers & on_board)
    if not both:
        return Verdict("no node has signed both the receipt and the board")
    parties = tuple(f"node {definition.nodes[by - 1].name}" for by in both)
    return Verdict("signed for a ballot, and for a board without it", parties)


def _verify_deposit(evidence: DepositEvidence, record: Record) -> Verdict:
    definition = record.definition
    announcement = record.announcement
    accepts = () if announcement is None else announcement.accepts
    accept = next((each for each in accepts if each.trustee == evidence.trustee), None)
    if accept is None or accept.deposit is None or evidence.trustee > len(definition.trustees):
        return Verdict("this trustee has deposited nothing")
    trustee = definition.trustees[evidence.trustee - 1]
    deposit = accept.deposit
    if not is_signed(trustee.signing_key, accept.message(definition), accept.signature):
        return Verdict(_ALTERED)
    expected = len(excluded_sets(definition, evidence.trustee))
    shares = dict(enumerate(evidence.shares))
    if len(shares) != expected or not all(
        matches_commitment(definition, deposit, place, share) for place, share in shares.items()
    ):
        return Verdict("these are not all the key shares that the trustee committed to")
    rebuilt = trustee_keys.reconstruct_key(shares).public_key().public_bytes_raw()
    if rebuilt == trustee.opening_key:
        return Verdict("the key shares give the trustee's key, as they should")
    return Verdict("deposited key shares that do not give the key", (f"trustee {trustee.name}",))


def _verify_equivocation(evidence: EquivocationEvidence, definition: Definition) -> Verdict:
    if evidence.messages[0] == evidence.messages[1]:
        return Verdict("both messages are the same")
    definitions = [definition, definition]
    if any(evidence.objects):
        try:
            definitions = [Definition.read(each) for each in evidence.objects]
        except ValueError:
            return Verdict("its definitions can't be read")
        # Take names only from the trusted definition: a forged one can have any names.
        if definition not in definitions:
            return Verdict("it is about another election")
    first, second = (
        slot_of(of, message, evidence.signer)
        for of, message in zip(definitions, evidence.messages, strict=True)
    )
    if first is None or second is None or first.what != second.what:
        return Verdict("the two messages do not contradict each other")
    if not first.key == second.key == evidence.signer:
        return Verdict("the signer is not the one whose messages these are")
    if not all(map(is_signed, [evidence.signer] * 2, evidence.messages, evidence.signatures)):
        return Verdict("a signature is invalid")
    party = (first if definitions[0] == definition else second).party
    return Verdict("signed two messages that contradict each other", (party,))
