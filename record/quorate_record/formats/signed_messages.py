"""The exact bytes of every signed message of a sealed election, and lists of signatures.

Each message begins with its own domain separation tag, so a signature is valid for one purpose
only. Signatures are Ed25519 (RFC 8032). Officers' messages are in `quorate_proto.signing.actions`.

The parameter `e` is always the election hash, which the format calls E. Trustees, layers, nodes and
auditors are numbered from 1. A list of signatures ascends by signer, without repetition.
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
    """Return the election hash of a definition's canonical JSON."""
    return digest(tag("election") + definition)


def accepts(election_id: bytes, e: bytes, trustee: int, deposit: bytes) -> bytes:
    """Return the message by which a trustee accepts the definition. `deposit` is JSON, or empty."""
    return tag("trustee-accepts") + election_id + e + u8(trustee) + digest(deposit)


def checked(e: bytes, trustee: int, all_accepts: bytes) -> bytes:
    """Return a trustee's statement of having checked all acceptances and the shares received."""
    return tag("trustee-checked") + e + u8(trustee) + digest(all_accepts)


def checked_by(e: bytes, all_accepts: bytes) -> Callable[[int], bytes]:
    """Return a function from a trustee's number to their `checked` message."""
    return lambda trustee: checked(e, trustee, all_accepts)


def meeting_vote(unsigned: bytes) -> bytes:
    """Return the message by which a meeting's chair puts a question to the vote.

    `unsigned` is the election hash of the vote's definition without this signature.
    """
    return tag("meeting-vote") + unsigned


def announced(election_id: bytes, e: bytes) -> bytes:
    """Return a node's statement that it holds this election, and no other under its id."""
    return tag("announced") + election_id + e


def ballot(e: bytes, ballot_key: bytes, c_0: bytes) -> bytes:
    """Return the message by which a voter casts the ballot `c_0`, encrypted in all its layers."""
    return ballot_by_hash(e, ballot_key, digest(c_0))


def ballot_by_hash(e: bytes, ballot_key: bytes, ballot_hash: bytes) -> bytes:
    """Return the same message as `ballot`, from the hash of the encrypted ballot."""
    return tag("ballot") + e + ballot_key + ballot_hash


def receipt_leaf(e: bytes, ballot_key: bytes, ballot_hash: bytes, signature: bytes) -> bytes:
    """Return a ballot's leaf in the tree that nodes sign."""
    return tag("receipt") + e + ballot_key + ballot_hash + digest(signature)


def receipts(cluster: bytes, leaves: Head) -> bytes:
    """Return a node's statement that it holds these ballots. It covers a whole log entry."""
    return tag("receipts") + cluster + leaves.written


def board(e: bytes, ballots: Head, roll: Head, actions: Head) -> bytes:
    """Return a node's statement that these are all ballots. Its hash is the hash of step 0."""
    return tag("board") + e + ballots.written + roll.written + actions.written


def seen(e: bytes, step: bytes, time_us: int) -> bytes:
    """Return an auditor's statement that they saw the published step with this hash."""
    return tag("seen") + e + step + u64(time_us)


def lost(e: bytes, layer: int, by: int, step: bytes, action_id: bytes) -> bytes:
    """Return the statement of trustee `by` that they will decrypt a layer whose key is lost."""
    return tag("lost") + e + u8(layer) + u8(by) + step + action_id


def here(e: bytes, layer: int, action_id: bytes) -> bytes:
    """Return a trustee's statement that they still have the key that was declared lost."""
    return tag("here") + e + u8(layer) + action_id


def helps(e: bytes, layer: int, by: int, lost_message: bytes) -> bytes:
    """Return the message by which a trustee releases shares of a lost key to trustee `by`.

    `lost_message` is what the officer signed to declare the loss.
    """
    return tag("helps") + e + u8(layer) + u8(by) + digest(lost_message)


class OpeningSummary(NamedTuple):
    """The signed totals of one layer and weight: taken = kept + unopened + surplus.

    Attributes:
        before: the Merkle root of the input.
        after: the root of the output.
        unopened_root: the root of the ballots that did not decrypt.
        copies_root: the root of the duplicates, as JSON.
        taken: the number of ballots in the input.
        kept: the number of ballots in the output.
        unopened: the number of ballots that did not decrypt.
        surplus: the number of duplicates that were dropped.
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
    """Return a trustee's statement that they decrypted a layer of the ballots of one weight.

    `previous` is this weight's previous account, or the board's message for layer 1.
    """
    roots = opened.before + opened.after + opened.unopened_root + opened.copies_root
    numbers = u64(opened.taken) + u64(opened.kept) + u64(opened.unopened) + u64(opened.surplus)
    return tag("opening") + e + u8(layer) + u64(weight) + roots + numbers + digest(previous)


def never_opened(e: bytes, trustee: int) -> bytes:
    """Return a trustee's statement that no other copy of their key has decrypted anything.

    Its signature stays in the trustee's signing log.
    """
    return tag("never-opened") + e + u8(trustee)


def next_step(step: bytes, openings: Iterable[bytes]) -> bytes:
    """Return the hash of a step, from the previous step's hash and the layer's accounts.

    The accounts in `openings` ascend by weight.
    """
    return digest(step + b"".join(openings))


def outcome(e: bytes, outcome_hash: bytes) -> bytes:
    """Return a node's statement that its own count gave this outcome."""
    return tag("outcome") + e + outcome_hash


def final(e: bytes, actions: Head) -> bytes:
    """Return a node's statement that the election is final.

    The last of the `actions` confirms or annuls the election.
    """
    return tag("final") + e + actions.written


def commitment(e: bytes, trustee: int, place: int, share: bytes) -> bytes:
    """Return the hash commitment to a key share. `place` is the share's number, from 1."""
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
    """Parse the list of signatures in the field `member`.

    `signer` names the field that has a signer's number: "node" or "trustee".
    """

    def read_signature(fields: FieldReader) -> Signed:
        number = fields.integer(signer, 1, _MAX_SIGNERS)
        return Signed(number, fields.data("signature", SIGNATURE_BYTES))

    signatures = members.each(member, read_signature, 0, _MAX_SIGNERS)
    numbers = [signed.by for signed in signatures]
    if numbers != sorted(set(numbers)):
        raise members.error(member, f"must ascend by {signer}, nobody twice")
    return signatures


def signatures_json(signatures: Sequence[Signed], signer: str) -> list[dict[str, object]]:
    """Return a list of signatures as JSON values. `signer` is as in `read_signatures`."""
    return [
        {signer: signed.by, "signature": to_base64(signed.signature)}
        for signed in sorted(signatures)
    ]


def valid_signers(
    signatures: Sequence[Signed], signers: Sequence[Signer], message: Callable[[int], bytes] | bytes
) -> frozenset[int]:
    """Return the numbers of the signers whose signature is valid.

    `message` is the signed bytes, or a function from a signer's number to them.
    """
    valid_numbers: set[int] = set()
    for number, signature in signatures:
        if number > len(signers):
            continue
        signed_bytes = message if isinstance(message, bytes) else message(number)
        if is_signed(signers[number - 1].key, signed_bytes, signature):
            valid_numbers.add(number)
    return frozenset(valid_numbers)
