"""The exact bytes of every signed message of a sealed election, and lists of signatures.

Each message begins with its own domain separation tag, so a signature is valid for one purpose
only. Signatures are Ed25519 (RFC 8032). Officers' messages are in `quorate_proto.signing.actions`.

Trustees, layers, nodes and auditors are numbered from 1. A list of signatures ascends by signer,
without repetition.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from quorate_proto.signing import merkle
from quorate_proto.signing.ed25519 import SIGNATURE_BYTES, is_signed
from quorate_proto.signing.encoding import FieldReader, digest, tag, to_base64, u8, u64


@dataclass(frozen=True, slots=True)
class Head:
    """A Merkle tree head: the number of entries in a list, and their root."""

    count: int
    root: bytes

    @classmethod
    def of(cls, entries: Iterable[bytes]) -> "Head":
        """Return the head of a list."""
        tree = merkle.MerkleTree()
        for entry in entries:
            tree.append(entry)
        return cls(tree.count, tree.root)

    @property
    def written(self) -> bytes:
        """The encoding in signed messages."""
        return u64(self.count) + self.root


def election_hash(definition: bytes) -> bytes:
    """Return E, which identifies an election."""
    return digest(tag("election") + definition)


def accepts(election_id: bytes, e: bytes, trustee: int, deposit: bytes) -> bytes:
    """A trustee accepts the definition. `deposit` is JSON, or empty."""
    return tag("trustee-accepts") + election_id + e + u8(trustee) + digest(deposit)


def checked(e: bytes, trustee: int, all_accepts: bytes) -> bytes:
    """A trustee has checked all acceptances, and the key shares received."""
    return tag("trustee-checked") + e + u8(trustee) + digest(all_accepts)


def checked_by(e: bytes, all_accepts: bytes) -> Callable[[int], bytes]:
    """Return what each trustee signs for the same acceptances."""
    return lambda trustee: checked(e, trustee, all_accepts)


def meeting_vote(unsigned: bytes) -> bytes:
    """A meeting's chair puts a vote. `unsigned` is E of its definition without this signature."""
    return tag("meeting-vote") + unsigned


def announced(election_id: bytes, e: bytes) -> bytes:
    """A node holds this election, and no other under its id."""
    return tag("announced") + election_id + e


def ballot(e: bytes, ballot_key: bytes, c_0: bytes) -> bytes:
    """A voter casts this sealed ballot."""
    return ballot_by_hash(e, ballot_key, digest(c_0))


def ballot_by_hash(e: bytes, ballot_key: bytes, ballot_hash: bytes) -> bytes:
    """The same, where only the ballot's hash is known."""
    return tag("ballot") + e + ballot_key + ballot_hash


def receipt_leaf(e: bytes, ballot_key: bytes, ballot_hash: bytes, signature: bytes) -> bytes:
    """Return a ballot's leaf in the tree that nodes sign."""
    return tag("receipt") + e + ballot_key + ballot_hash + digest(signature)


def receipts(cluster: bytes, leaves: Head) -> bytes:
    """A node holds these ballots. One signature covers a whole log entry."""
    return tag("receipts") + cluster + leaves.written


def board(e: bytes, ballots: Head, roll: Head, actions: Head) -> bytes:
    """These are all ballots of the election. Its hash is the hash of step 0."""
    return tag("board") + e + ballots.written + roll.written + actions.written


def seen(e: bytes, step: bytes, time_us: int) -> bytes:
    """An auditor saw the published step with this hash."""
    return tag("seen") + e + step + u64(time_us)


def lost(e: bytes, layer: int, by: int, step: bytes, action_id: bytes) -> bytes:
    """Trustee `by` will decrypt a layer whose key is lost."""
    return tag("lost") + e + u8(layer) + u8(by) + step + action_id


def here(e: bytes, layer: int, action_id: bytes) -> bytes:
    """The layer's trustee still has the key that was declared lost."""
    return tag("here") + e + u8(layer) + action_id


def helps(e: bytes, layer: int, by: int, lost_message: bytes) -> bytes:
    """A trustee releases shares of a lost key. `lost_message` is what the officer signed."""
    return tag("helps") + e + u8(layer) + u8(by) + digest(lost_message)


class OpeningSummary(NamedTuple):
    """The signed totals of one layer and weight: taken = kept + unopened + surplus.

    The roots are of the input, the output, the undecryptable ballots and the duplicates (as JSON).
    """

    before: bytes
    after: bytes
    unopened_root: bytes
    copies_root: bytes
    taken: int
    kept: int
    unopened: int
    surplus: int


def opening(e: bytes, layer: int, weight: int, opened: OpeningSummary, previous: bytes) -> bytes:
    """A trustee decrypted a layer.

    `previous` is this weight's previous account, or the board's message for layer 1.
    """
    roots = opened.before + opened.after + opened.unopened_root + opened.copies_root
    numbers = u64(opened.taken) + u64(opened.kept) + u64(opened.unopened) + u64(opened.surplus)
    return tag("opening") + e + u8(layer) + u64(weight) + roots + numbers + digest(previous)


def never_opened(e: bytes, trustee: int) -> bytes:
    """A trustee states that no other copy of their key has decrypted anything. Kept locally."""
    return tag("never-opened") + e + u8(trustee)


def next_step(step: bytes, openings: Iterable[bytes]) -> bytes:
    """Return the hash of a step: that of the step before, and the layer's opening files.

    The files ascend by weight.
    """
    return digest(step + b"".join(openings))


def outcome(e: bytes, outcome_hash: bytes) -> bytes:
    """A node has counted the same."""
    return tag("outcome") + e + outcome_hash


def final(e: bytes, actions: Head) -> bytes:
    """A node attests that the election is final. The last action confirms or annuls it."""
    return tag("final") + e + actions.written


def commitment(e: bytes, trustee: int, place: int, share: bytes) -> bytes:
    """Return the hash commitment to a key share."""
    return digest(tag("commitment") + e + u8(trustee) + u8(place) + share)


_MAX_SIGNERS = 255


@dataclass(frozen=True, slots=True)
class Signer:
    """A node with its receipt key, or an auditor."""

    name: str
    key: bytes


class Signed(NamedTuple):
    """A signature, with its signer's number."""

    by: int
    signature: bytes


def read_signatures(members: FieldReader, member: str, signer: str) -> tuple[Signed, ...]:
    """Parse a list of signatures. `signer` is the number's field: "node" or "trustee"."""

    def one(each: FieldReader) -> Signed:
        return Signed(
            each.integer(signer, 1, _MAX_SIGNERS), each.data("signature", SIGNATURE_BYTES)
        )

    listed = members.each(member, one, 0, _MAX_SIGNERS)
    signers = [each.by for each in listed]
    if signers != sorted(set(signers)):
        raise members.error(member, f"must ascend by {signer}, nobody twice")
    return listed


def signatures_json(signatures: Sequence[Signed], signer: str) -> list[dict[str, object]]:
    """Return a list of signatures as JSON values."""
    listed = sorted(signatures)
    return [{signer: each.by, "signature": to_base64(each.signature)} for each in listed]


def valid_signers(
    signatures: Sequence[Signed], signers: Sequence[Signer], message: Callable[[int], bytes] | bytes
) -> frozenset[int]:
    """Return the numbers of the signers whose signature is valid.

    `message` is the signed bytes, or a function from a signer's number to them.
    """
    found: set[int] = set()
    for by, signature in signatures:
        if by <= len(signers):
            signed = message if isinstance(message, bytes) else message(by)
            if is_signed(signers[by - 1].key, signed, signature):
                found.add(by)
    return frozenset(found)
