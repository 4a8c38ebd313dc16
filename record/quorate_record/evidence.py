"""Evidence: unforgeable proofs that a node or a trustee misbehaved, and their verification.

A voter or a trustee writes evidence to a file, or an audit finds it in two copies of a record.
`verify_evidence` judges it against a record, and names who is at fault. There are four kinds:

- `layer`: a ballot before and after a layer, with the ephemeral key that links the two.
- `receipt`: the nodes' signatures for a ballot.
- `deposit`: a trustee's key shares that do not give the key.
- `twice`: an equivocation, which is two signed messages of which the signer may sign only one.

A *slot* is a subject on which a key may sign only one message. A trustee may sign one acceptance
for an election id, and one opening for a layer and weight. A node may sign one announcement for an
election id. For an election hash it may sign one board, one outcome and one final attestation.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from quorate_common.files.reading import MIB
from quorate_proto.signing.ed25519 import SIGNATURE_BYTES, is_signed
from quorate_proto.signing.encoding import (
    FieldReader,
    MemberError,
    decode_entries,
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
_MAX_SHARES = 20  # of one key, with 7 trustees


@dataclass(frozen=True, slots=True)
class LayerEvidence:
    """Proof that the ballot `before` a layer decrypts to `after`.

    Anybody can repeat the encryption with the voter's key `ephemeral`. `election` is the election
    hash.
    """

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
    """A receipt, as proof that nodes held a ballot that the board may lack."""

    receipt: Receipt

    def as_json(self) -> dict[str, object]:
        """Return the file's fields."""
        return {"kind": "receipt", "receipt": self.receipt.as_json()}


@dataclass(frozen=True, slots=True)
class DepositEvidence:
    """All shares of a trustee's key, as proof that they do not give the key."""

    trustee: int
    shares: tuple[bytes, ...]

    def as_json(self) -> dict[str, object]:
        """Return the file's fields."""
        shares = [to_base64(share) for share in self.shares]
        return {"kind": "deposit", "pieces": shares, "trustee": self.trustee}


@dataclass(frozen=True, slots=True)
class EquivocationEvidence:
    """Two conflicting messages that the key `signer` has signed.

    `objects` has the JSON of each message's definition. Both are empty if the two are the same.
    """

    messages: tuple[bytes, bytes]
    objects: tuple[bytes, bytes]
    signatures: tuple[bytes, bytes]
    signer: bytes

    def as_json(self) -> dict[str, object]:
        """Return the file's fields."""
        return {
            "kind": "twice",
            "messages": list(map(to_base64, self.messages)),
            "objects": [from_json(definition) if definition else "" for definition in self.objects],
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
    return FieldReader.read(from_json(written), _read_evidence, "evidence")


def _read_evidence(fields: FieldReader) -> Evidence:
    kind = fields.text("kind")
    match kind:
        case "layer":
            return LayerEvidence(
                election=fields.data("election", HASH_BYTES),
                layer=fields.integer("layer", 1, MAX_TRUSTEES),
                weight=fields.integer("weight", 1),
                before=fields.data("before"),
                after=fields.data("after"),
                ephemeral=fields.data("ephemeral", PUBLIC_KEY_BYTES),
            )
        case "receipt":
            return ReceiptEvidence(fields.inner("receipt", Receipt.read))
        case "deposit":
            entries = fields.array("pieces", 1, _MAX_SHARES)
            trustee = fields.integer("trustee", 1, MAX_TRUSTEES)
            return DepositEvidence(trustee, decode_entries(entries, "piece", PUBLIC_KEY_BYTES))
        case "twice":
            return EquivocationEvidence(
                messages=_read_pair(fields, "messages"),
                objects=_read_definitions(fields),
                signatures=_read_pair(fields, "signatures", SIGNATURE_BYTES),
                signer=fields.data("signer", PUBLIC_KEY_BYTES),
            )
        case _:
            raise MemberError("evidence.kind", "must be layer, receipt, deposit or twice")


def _read_pair(fields: FieldReader, name: str, length: int | None = None) -> tuple[bytes, bytes]:
    first, second = decode_entries(fields.array(name, 2, 2), name, length)
    return first, second


def _read_definitions(fields: FieldReader) -> tuple[bytes, bytes]:
    first, second = fields.array("objects", 2, 2)
    return _read_definition(first), _read_definition(second)


def _read_definition(value: object) -> bytes:
    if value == "":
        return b""
    return to_json(FieldReader({"objects": value}, "evidence").mapping("objects"))


_ACCEPTS_TAG = tag("trustee-accepts")
_OPENING_TAG = tag("opening")
_ANNOUNCED_TAG = tag("announced")
_ONCE_PER_ELECTION_TAGS = (tag("board"), tag("outcome"), tag("final"))
"""The tags of the messages that a node may sign once for an election hash."""
_OPENING_SUBJECT_BYTES = len(_OPENING_TAG) + HASH_BYTES + 1 + 8
"""The start of an opening's message: the tag, the election hash, the layer and the weight."""


class Slot(NamedTuple):
    """A subject `what`, on which `key` may sign only one message. `party` names the key's owner."""

    what: bytes
    key: bytes
    party: str


class _SignedMessage(NamedTuple):
    """A validly signed message that fills a slot, with the definition of its election."""

    slot: Slot
    message: bytes
    signature: bytes
    definition: bytes


def slot_of(definition: Definition, message: bytes, signer: bytes = b"") -> Slot | None:
    """Return the slot that a message fills, or None if it fills none in this election.

    `signer` is the signing key, for messages that every node or trustee may sign once.
    """
    election_id = definition.election_id
    election_hash = definition.e

    # The slots of an acceptance and an announcement leave out the hash, so that two definitions
    # with one id conflict. The layout of each message is in `formats/signed_messages.py`.
    accepts_prefix = _ACCEPTS_TAG + election_id + election_hash
    if message.startswith(accepts_prefix):
        number_byte = message.removeprefix(accepts_prefix)[:1]
        number = int.from_bytes(number_byte)
        if not 1 <= number <= len(definition.trustees):
            return None
        subject = _ACCEPTS_TAG + election_id + number_byte
        return _trustee_slot(subject, definition.trustees[number - 1])

    if message.startswith(_OPENING_TAG + election_hash):
        for trustee in definition.trustees:
            if trustee.signing_key == signer:
                return _trustee_slot(message[:_OPENING_SUBJECT_BYTES], trustee)
        return None

    node = next((node for node in definition.nodes if node.key == signer), None)
    if node is None:
        return None
    party = f"node {node.name}"
    if message.startswith(_ANNOUNCED_TAG + election_id + election_hash):
        return Slot(_ANNOUNCED_TAG + election_id, node.key, party)
    for message_tag in _ONCE_PER_ELECTION_TAGS:
        if message.startswith(message_tag + election_hash):
            return Slot(message_tag + election_hash, node.key, party)
    return None


def _trustee_slot(subject: bytes, trustee: Trustee) -> Slot:
    return Slot(subject, trustee.signing_key, f"trustee {trustee.name}")


def find_equivocations(records: Sequence[Record]) -> Iterator[EquivocationEvidence]:
    """Yield evidence of equivocation in records of one election or one election id."""
    first_in_slot: dict[tuple[bytes, bytes], _SignedMessage] = {}
    for record in records:
        for current in _find_slot_messages(record):
            first = first_in_slot.setdefault((current.slot.what, current.slot.key), current)
            if first.message == current.message:
                continue
            definitions = (first.definition, current.definition)
            if first.definition == current.definition:
                definitions = (b"", b"")
            yield EquivocationEvidence(
                messages=(first.message, current.message),
                objects=definitions,
                signatures=(first.signature, current.signature),
                signer=current.slot.key,
            )


def _find_slot_messages(record: Record) -> Iterator[_SignedMessage]:
    """Yield every validly signed message of a record that fills a slot."""
    definition = record.definition
    trustees = trustees_as_signers(definition)
    nodes = definition.nodes
    if record.announcement is not None:
        for accept in record.announcement.accepts:
            signed = (Signed(accept.trustee, accept.signature),)
            yield from _filter_valid(definition, signed, trustees, accept.message(definition))
        message = signed_messages.announced(definition.election_id, definition.e)
        yield from _filter_valid(definition, record.announcement.nodes, nodes, message)
    if record.board is not None:
        message = record.board.message(definition.e)
        yield from _filter_valid(definition, record.board.signatures, nodes, message)
    for (layer, weight), opening in record.openings.items():
        message = opening.message(definition.e, record.previous(layer, weight) or b"")
        signed = (Signed(opening.by, opening.signature),)
        yield from _filter_valid(definition, signed, trustees, message)
    if record.outcome is not None and record.outcome_signed is not None:
        message = signed_messages.outcome(definition.e, digest(record.files[archive.OUTCOME]))
        yield from _filter_valid(definition, record.outcome_signed.nodes, nodes, message)
    if record.final is not None and (rows := record.final_rows()):
        message = signed_messages.final(definition.e, signed_messages.Head.of(rows))
        yield from _filter_valid(definition, record.final.nodes, nodes, message)


def _filter_valid(
    definition: Definition, signatures: Sequence[Signed], signers: Sequence[Signer], message: bytes
) -> Iterator[_SignedMessage]:
    """Yield the message once for each valid signature by a key whose slot it fills."""
    for number in valid_signers(signatures, signers, message):
        signature = next(signed.signature for signed in signatures if signed.by == number)
        key = signers[number - 1].key
        slot = slot_of(definition, message, key)
        if slot is not None and slot.key == key:
            yield _SignedMessage(slot, message, signature, definition.written)


_ALTERED = "this copy of the record is not as it was signed: try another one"


class Verdict(NamedTuple):
    """The judgement on evidence. `parties` are at fault; there are none if it proves nothing."""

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
    """Return whether a trustee received a well-formed ballot, and left it out of their output."""
    definition = record.definition
    layer = evidence.layer
    weight = evidence.weight
    if evidence.election != definition.e:
        return Verdict("it is about another election")
    opening = record.openings.get((layer, weight))
    inputs = record.layer_input(layer, weight)
    if opening is None:
        return Verdict("the layer is not opened yet, or its weight stays sealed")

    # The trustee answers only for the input and the output that they signed.
    signer = signer_of(record, opening)
    if inputs is None or not signer or not record.has_intact_list(layer, weight):
        return Verdict(_ALTERED)

    if evidence.before not in inputs:
        return Verdict("that ballot was not among those to be opened")
    if len(evidence.after) != definition.entry_bytes(layer):
        return Verdict("the sealed content is not the length of a ballot: it does not open")
    ballot_keys = _candidate_ballot_keys(evidence, record)
    if not any(_encrypts_to_input(evidence, definition, key) for key in ballot_keys):
        return Verdict("the ballot does not contain what the evidence claims")
    if record.output_has(layer, weight, [evidence.after]):
        return Verdict("the ballot is in the next list, where it belongs")
    return Verdict("a ballot went in and did not come out", (signer,))


def _candidate_ballot_keys(evidence: LayerEvidence, record: Record) -> Iterator[bytes]:
    """Yield the ballot keys to which the first layer may be bound.

    They come from the board, never from the accuser, who could name any key. There may be several
    if somebody cast a copy of the ballot, which decrypts only for its real owner.
    """
    if evidence.layer > 1:
        yield b""  # later layers are bound to no key
        return
    for row in record.rows:
        if row.ballot == evidence.before and row.weight == evidence.weight:
            yield row.key


def _encrypts_to_input(evidence: LayerEvidence, definition: Definition, ballot_key: bytes) -> bool:
    """Return whether encrypting the evidence's `after` again gives exactly its `before`."""
    info = hpke.ballot_info(definition.e, evidence.weight, evidence.layer, ballot_key)
    key = definition.trustees[evidence.layer - 1].opening_key
    return hpke.seal(key, info, evidence.after, evidence.ephemeral) == evidence.before


def _verify_receipt(evidence: ReceiptEvidence, record: Record) -> Verdict:
    """Return whether nodes signed both a receipt and a board that lacks its ballot."""
    receipt = evidence.receipt
    definition = record.definition
    board = record.board
    if receipt.election != definition.e:
        return Verdict("it is about another election")
    if not receipt.has_voter_signature():
        return Verdict("its ballot was not signed by this key")
    receipt_signers = receipt.signers(definition)
    if not receipt_signers:
        return Verdict("no node has signed the receipt")
    if board is None:
        return Verdict("there is no board yet")
    if any(row.key == receipt.key and digest(row.ballot) == receipt.ballot for row in record.rows):
        return Verdict("the ballot is on the board, where it belongs")
    if not record.has_intact_board:
        return Verdict(_ALTERED)

    board_signers = valid_signers(board.signatures, definition.nodes, board.message(definition.e))
    signers_of_both = sorted(receipt_signers & board_signers)
    if not signers_of_both:
        return Verdict("no node has signed both the receipt and the board")
    parties = tuple(f"node {definition.nodes[number - 1].name}" for number in signers_of_both)
    return Verdict("signed for a ballot, and for a board without it", parties)


def _verify_deposit(evidence: DepositEvidence, record: Record) -> Verdict:
    """Return whether a trustee committed to key shares that do not give their key."""
    definition = record.definition
    announcement = record.announcement
    accepts = () if announcement is None else announcement.accepts
    accept = next((accept for accept in accepts if accept.trustee == evidence.trustee), None)
    if accept is None or accept.deposit is None or evidence.trustee > len(definition.trustees):
        return Verdict("this trustee has deposited nothing")
    trustee = definition.trustees[evidence.trustee - 1]
    deposit = accept.deposit
    if not is_signed(trustee.signing_key, accept.message(definition), accept.signature):
        return Verdict(_ALTERED)

    shares = dict(enumerate(evidence.shares))
    is_complete = len(shares) == len(excluded_sets(definition, evidence.trustee))
    if not is_complete or not all(
        matches_commitment(definition, deposit, index, share) for index, share in shares.items()
    ):
        return Verdict("these are not all the key shares that the trustee committed to")
    rebuilt_key = trustee_keys.reconstruct_key(shares).public_key().public_bytes_raw()
    if rebuilt_key == trustee.opening_key:
        return Verdict("the key shares give the trustee's key, as they should")
    return Verdict("deposited key shares that do not give the key", (f"trustee {trustee.name}",))


def _verify_equivocation(evidence: EquivocationEvidence, definition: Definition) -> Verdict:
    """Return whether one key signed two different messages for one slot."""
    first_message, second_message = evidence.messages
    if first_message == second_message:
        return Verdict("both messages are the same")

    definitions = [definition, definition]
    if any(evidence.objects):
        try:
            definitions = [Definition.read(written) for written in evidence.objects]
        except ValueError:
            return Verdict("its definitions can't be read")
        if definition not in definitions:
            return Verdict("it is about another election")

    first_slot = slot_of(definitions[0], first_message, evidence.signer)
    second_slot = slot_of(definitions[1], second_message, evidence.signer)
    if first_slot is None or second_slot is None or first_slot.what != second_slot.what:
        return Verdict("the two messages do not contradict each other")
    if first_slot.key != evidence.signer or second_slot.key != evidence.signer:
        return Verdict("the signer is not the one whose messages these are")
    for message, signature in zip(evidence.messages, evidence.signatures, strict=True):
        if not is_signed(evidence.signer, message, signature):
            return Verdict("a signature is invalid")

    # Take the name only from the trusted definition: a forged one can have any names.
    trusted_slot = first_slot if definitions[0] == definition else second_slot
    return Verdict("signed two messages that contradict each other", (trusted_slot.party,))
