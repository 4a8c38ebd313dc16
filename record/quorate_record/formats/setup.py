"""The announcement: the signatures that a sealed election needs before voting opens.

An officer announces the election. Each trustee accepts it and deposits key shares. Each trustee
then checks all acceptances and the shares received, and signs that. A majority of nodes signs that
it holds this election and no other with its id. A client encrypts no ballot if any of these is
missing. In a meeting's vote, the signature of the chair's key takes the place of the trustees'.

A deposit has the encrypted shares of a trustee's opening key, and commitments to them; see
`crypto/trustee_keys.py`.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import combinations
from typing import NamedTuple, Self

from quorate_proto.signing.ed25519 import SIGNATURE_BYTES, is_signed
from quorate_proto.signing.encoding import FieldReader, decode_entries, to_base64, to_json
from quorate_record.formats import audit_log, signed_messages
from quorate_record.formats.archive import Document
from quorate_record.formats.audit_log import Action
from quorate_record.formats.charter import is_signed_by_chair
from quorate_record.formats.definition import HASH_BYTES, MAX_TRUSTEES, Definition
from quorate_record.formats.signed_messages import (
    Signed,
    Signer,
    commitment,
    read_signatures,
    signatures_json,
    valid_signers,
)
from quorate_record.formats.x25519 import BOX_OVERHEAD_BYTES

SHARE_BYTES = 32
_MAX_SHARES = 20  # with 7 trustees, there is a share for each set of 3 among the 6 others


class Box(NamedTuple):
    """The encrypted key shares for the trustee with the number `to`."""

    to: int
    sealed: bytes


class Deposit(NamedTuple):
    """One trustee's encrypted key shares, and the commitments to them."""

    trustee: int
    boxes: tuple[Box, ...]
    commitments: tuple[bytes, ...]

    @property
    def written(self) -> bytes:
        """Its canonical JSON."""
        return to_json(self.as_json())

    def as_json(self) -> dict[str, object]:
        """Return the deposit as JSON values."""
        return {
            "boxes": [{"sealed": to_base64(box.sealed), "to": box.to} for box in self.boxes],
            "commitments": [to_base64(share_hash) for share_hash in self.commitments],
            "trustee": self.trustee,
        }


def read(members: FieldReader) -> Deposit:
    """Read a deposit of the announcement."""
    boxes = members.each("boxes", _read_box, 0, MAX_TRUSTEES)
    commitments = decode_entries(members.array("commitments", 0, _MAX_SHARES), "c", HASH_BYTES)
    return Deposit(members.integer("trustee", 1, MAX_TRUSTEES), boxes, commitments)


def _read_box(fields: FieldReader) -> Box:
    return Box(fields.integer("to", 1, MAX_TRUSTEES), fields.data("sealed"))


def _other_trustees(definition: Definition, owner: int) -> list[int]:
    """Return the numbers of all trustees except `owner`, ascending."""
    return [number for number in range(1, len(definition.trustees) + 1) if number != owner]


def excluded_sets(definition: Definition, owner: int) -> list[tuple[int, ...]]:
    """Return, for each share of a trustee's key, the trustees who do not get it.

    For trustee 1 of 3 that is `[(2,), (3,)]`: there are two shares, and each other lacks one.
    """
    return list(combinations(_other_trustees(definition, owner), definition.helpers - 1))


def shares_held_by(definition: Definition, owner: int, holder: int) -> list[int]:
    """Return the indexes of the shares that a holder gets, from 0."""
    excluded_by_share = excluded_sets(definition, owner)
    return [index for index, excluded in enumerate(excluded_by_share) if holder not in excluded]


def matches_commitment(definition: Definition, deposit: Deposit, place: int, share: bytes) -> bool:
    """Return whether a share matches the commitment with index `place`, from 0."""
    expected = commitment(definition.e, deposit.trustee, place + 1, share)
    return place < len(deposit.commitments) and deposit.commitments[place] == expected


def check_deposit(definition: Definition, deposit: Deposit) -> str:
    """Return why a deposit is invalid, as far as that shows without decrypting it, or ""."""
    owner = deposit.trustee
    if [box.to for box in deposit.boxes] != _other_trustees(definition, owner):
        return "it must have one box for each other trustee, in their order"
    share_count = len(excluded_sets(definition, owner))
    if len(deposit.commitments) != share_count:
        return f"it must have {share_count} commitments"
    for box in deposit.boxes:
        length = SHARE_BYTES * len(shares_held_by(definition, owner, box.to)) + BOX_OVERHEAD_BYTES
        if len(box.sealed) != length:
            return f"the box for trustee {box.to} must have {length} bytes"
    return ""


@dataclass(frozen=True, slots=True)
class Accept:
    """A trustee's signed acceptance of the definition, with the deposit of key shares."""

    trustee: int
    signature: bytes
    deposit: Deposit | None = None

    def message(self, definition: Definition) -> bytes:
        """Return the signed bytes."""
        deposit_json = b"" if self.deposit is None else self.deposit.written
        return signed_messages.accepts(
            definition.election_id, definition.e, self.trustee, deposit_json
        )

    def as_json(self) -> dict[str, object]:
        """Return the acceptance as JSON values."""
        fields: dict[str, object] = {
            "signature": to_base64(self.signature),
            "trustee": self.trustee,
        }
        if self.deposit is not None:
            fields["deposit"] = self.deposit.as_json()
        return fields

    @classmethod
    def read(cls, members: FieldReader) -> "Accept":
        """Parse an acceptance."""
        deposit = members.inner("deposit", read) if members.has("deposit") else None
        signature = members.data("signature", SIGNATURE_BYTES)
        return cls(members.integer("trustee", 1, MAX_TRUSTEES), signature, deposit)


@dataclass(frozen=True, slots=True)
class Announcement(Document):
    """All signatures of the setup.

    Attributes:
        accepts: each trustee's acceptance.
        act: the officer's row in the audit log.
        checked: the trustees' signatures on all acceptances.
        nodes: the nodes' signatures.
    """

    NAME = "announcement"
    accepts: tuple[Accept, ...]
    act: Action
    checked: tuple[Signed, ...]
    nodes: tuple[Signed, ...]

    def _as_json(self) -> Mapping[str, object]:
        return {
            "accepts": [accept.as_json() for accept in self.accepts],
            "act": audit_log.embedded_json(self.act),
            "checked": signatures_json(self.checked, "trustee"),
            "nodes": signatures_json(self.nodes, "node"),
        }

    @classmethod
    def _parse(cls, fields: FieldReader) -> Self:
        return cls(
            accepts=fields.each("accepts", Accept.read, 0, MAX_TRUSTEES),
            act=audit_log.read_embedded(fields.mapping("act")),
            checked=read_signatures(fields, "checked", "trustee"),
            nodes=read_signatures(fields, "nodes", "node"),
        )


def trustees_as_signers(definition: Definition) -> list[Signer]:
    """Return the trustees with their signing keys."""
    return [Signer(trustee.name, trustee.signing_key) for trustee in definition.trustees]


def encode_accepts(accepts: Sequence[Accept]) -> bytes:
    """Return the encoding of all acceptances, which each trustee checks and signs."""
    return to_json([accept.as_json() for accept in accepts])


def announcement_gaps(definition: Definition, announcement: Announcement) -> list[str]:
    """Return a message for each missing part. Voting may open if there is none."""
    gaps = trustee_gaps(definition, announcement)
    message = signed_messages.announced(definition.election_id, definition.e)
    node_count = len(valid_signers(announcement.nodes, definition.nodes, message))
    if node_count < definition.majority:
        gaps.append(f"{node_count} of {len(definition.nodes)} nodes have signed: no majority")
    return gaps


def announcement_extras(definition: Definition, announcement: Announcement) -> list[str]:
    """Return a message for each part that must not be there.

    An invalid signature beside enough valid ones does not prevent voting, but it fails the audit.
    """
    trustees = trustees_as_signers(definition)
    check_message = signed_messages.checked_by(definition.e, encode_accepts(announcement.accepts))
    valid_trustees = valid_signers(announcement.checked, trustees, check_message)
    node_message = signed_messages.announced(definition.election_id, definition.e)
    valid_nodes = valid_signers(announcement.nodes, definition.nodes, node_message)
    signature_count = len(announcement.checked) + len(announcement.nodes)
    invalid_count = signature_count - len(valid_trustees) - len(valid_nodes)

    extras: list[str] = []
    if invalid_count:
        extras.append(f"{invalid_count} signatures are invalid")
    if any(accept.trustee > len(trustees) for accept in announcement.accepts):
        extras.append("an acceptance is not from a trustee")
    return extras


def trustee_gaps(definition: Definition, announcement: Announcement) -> list[str]:
    """Return a message for each signature that a trustee, or a meeting's chair, still owes."""
    if definition.meeting:
        if announcement.accepts or announcement.checked:
            return ["a meeting's vote has no acceptances"]
        return [] if is_signed_by_chair(definition) else ["the chair's key has not signed it"]

    gaps = acceptance_gaps(definition, announcement.accepts)
    check_message = signed_messages.checked_by(definition.e, encode_accepts(announcement.accepts))
    checkers = valid_signers(announcement.checked, trustees_as_signers(definition), check_message)
    for number, trustee in enumerate(definition.trustees, 1):
        if number not in checkers:
            gaps.append(f"trustee {trustee.name} has not signed their check")
    return gaps


def acceptance_gaps(definition: Definition, accepts: Sequence[Accept]) -> list[str]:
    """Return a message for each missing or invalid acceptance."""
    gaps: list[str] = []
    by_trustee = {accept.trustee: accept for accept in accepts}
    if [accept.trustee for accept in accepts] != sorted(by_trustee):
        gaps.append("acceptances must ascend by trustee, nobody twice")
    for number, trustee in enumerate(definition.trustees, 1):
        if problem := check_acceptance(definition, by_trustee.get(number)):
            gaps.append(f"trustee {trustee.name} {problem}")
    return gaps


def check_acceptance(definition: Definition, accept: Accept | None) -> str:
    """Return why an acceptance is invalid, as a phrase to follow the trustee's name, or ""."""
    if accept is None:
        return "has not accepted"
    key = definition.trustees[accept.trustee - 1].signing_key
    if not is_signed(key, accept.message(definition), accept.signature):
        return "has not signed their acceptance"
    if accept.deposit is None:
        return "must deposit their key" if definition.helpers else ""
    if not definition.helpers:
        return "can't deposit their key"
    if accept.deposit.trustee != accept.trustee:
        return "has deposited the key of another"
    problem = check_deposit(definition, accept.deposit)
    return f"has an invalid deposit: {problem}" if problem else ""
