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
from quorate_proto.signing.encoding import FieldReader, to_base64, to_json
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
_MAX_SHARES = 20  # of 7 trustees: sets of 3 among 6


class Box(NamedTuple):
    """The encrypted key shares for one trustee."""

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
            "commitments": [to_base64(each) for each in self.commitments],
            "trustee": self.trustee,
        }


def read(members: FieldReader) -> Deposit:
    """Read a deposit of the announcement."""
    boxes = members.each(
        "boxes",
        lambda box: Box(box.integer("to", 1, MAX_TRUSTEES), box.data("sealed")),
        0,
        MAX_TRUSTEES,
    )
    listed = [FieldReader({"c": each}) for each in members.array("commitments", 0, _MAX_SHARES)]
    commitments = tuple(each.data("c", HASH_BYTES) for each in listed)
    return Deposit(members.integer("trustee", 1, MAX_TRUSTEES), boxes, commitments)


def excluded_sets(definition: Definition, owner: int) -> list[tuple[int, ...]]:
    """Return, for each share of a trustee's key, the trustees who do not get it."""
    others = [each for each in range(1, len(definition.trustees) + 1) if each != owner]
    return list(combinations(others, definition.helpers - 1))


def shares_held_by(definition: Definition, owner: int, holder: int) -> list[int]:
    """Return the indexes of the shares that a holder gets, from 0."""
    excluded = excluded_sets(definition, owner)
    return [place for place, without in enumerate(excluded) if holder not in without]


def matches_commitment(definition: Definition, deposit: Deposit, place: int, share: bytes) -> bool:
    """Return whether a share matches the commitment with index `place`, from 0."""
    made = commitment(definition.e, deposit.trustee, place + 1, share)
    return place < len(deposit.commitments) and deposit.commitments[place] == made


def check_deposit(definition: Definition, deposit: Deposit) -> str:
    """Return what is publicly visible to be wrong with a deposit, or ""."""
    owner = deposit.trustee
    others = [each for each in range(1, len(definition.trustees) + 1) if each != owner]
    if [box.to for box in deposit.boxes] != others:
        return "it must have one box for each other trustee, in their order"
    if len(deposit.commitments) != len(excluded_sets(definition, owner)):
        return f"it must have {len(excluded_sets(definition, owner))} commitments"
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
        deposited = b"" if self.deposit is None else self.deposit.written
        return signed_messages.accepts(
            definition.election_id, definition.e, self.trustee, deposited
        )

    def as_json(self) -> dict[str, object]:
        """Return the acceptance as JSON values."""
        members: dict[str, object] = {
            "signature": to_base64(self.signature),
            "trustee": self.trustee,
        }
        return members if self.deposit is None else members | {"deposit": self.deposit.as_json()}

    @classmethod
    def read(cls, members: FieldReader) -> "Accept":
        """Parse an acceptance."""
        deposit = members.inner("deposit", read) if members.has("deposit") else None
        signature = members.data("signature", SIGNATURE_BYTES)
        return cls(members.integer("trustee", 1, MAX_TRUSTEES), signature, deposit)


@dataclass(frozen=True, slots=True)
class Announcement(Document):
    """All signatures of the setup. `act` is the officer's row in the audit log."""

    NAME = "announcement"
    accepts: tuple[Accept, ...]
    act: Action
    checked: tuple[Signed, ...]
    nodes: tuple[Signed, ...]

    def _as_json(self) -> Mapping[str, object]:
        return {
            "accepts": [each.as_json() for each in self.accepts],
            "act": audit_log.embedded_json(self.act),
            "checked": signatures_json(self.checked, "trustee"),
            "nodes": signatures_json(self.nodes, "node"),
        }

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        return cls(
            accepts=members.each("accepts", Accept.read, 0, MAX_TRUSTEES),
            act=audit_log.read_embedded(members.mapping("act")),
            checked=read_signatures(members, "checked", "trustee"),
            nodes=read_signatures(members, "nodes", "node"),
        )


def trustees_as_signers(definition: Definition) -> list[Signer]:
    """Return the trustees with their signing keys."""
    return [Signer(each.name, each.signing_key) for each in definition.trustees]


def encode_accepts(accepts: Sequence[Accept]) -> bytes:
    """Return the encoding of all acceptances, which each trustee checks and signs."""
    return to_json([each.as_json() for each in accepts])


def announcement_gaps(definition: Definition, announcement: Announcement) -> list[str]:
    """Return a message for each missing part. Voting may open if there is none."""
    gaps = trustee_gaps(definition, announcement)
    message = signed_messages.announced(definition.election_id, definition.e)
    nodes = len(valid_signers(announcement.nodes, definition.nodes, message))
    if nodes < definition.majority:
        gaps.append(f"{nodes} of {len(definition.nodes)} nodes have signed: no majority")
    return gaps


def announcement_extras(definition: Definition, announcement: Announcement) -> list[str]:
    """Return a message for each part that must not be there.

    An invalid signature beside enough valid ones does not prevent voting, but it fails the audit.
    """
    signers = trustees_as_signers(definition)
    e = definition.e
    everything = signed_messages.checked_by(e, encode_accepts(announcement.accepts))
    node_message = signed_messages.announced(definition.election_id, e)
    false = len(announcement.checked) + len(announcement.nodes)
    false -= len(valid_signers(announcement.checked, signers, everything))
    false -= len(valid_signers(announcement.nodes, definition.nodes, node_message))
    found = [f"{false} signatures are invalid"] if false else []
    if any(each.trustee > len(signers) for each in announcement.accepts):
        found.append("an acceptance is not from a trustee")
    return found


def trustee_gaps(definition: Definition, announcement: Announcement) -> list[str]:
    """Return a message for each signature that a trustee still owes."""
    if definition.meeting:
        if announcement.accepts or announcement.checked:
            return ["a meeting's vote has no acceptances"]
        return [] if is_signed_by_chair(definition) else ["the chair's key has not signed it"]
    count = len(definition.trustees)
    gaps = acceptance_gaps(definition, announcement.accepts)
    signers = trustees_as_signers(definition)
    everything = signed_messages.checked_by(definition.e, encode_accepts(announcement.accepts))
    checked = valid_signers(announcement.checked, signers, everything)
    unchecked = sorted(set(range(1, count + 1)) - checked)
    names = (definition.trustees[number - 1].name for number in unchecked)
    return gaps + [f"trustee {name} has not signed their check" for name in names]


def acceptance_gaps(definition: Definition, accepts: Sequence[Accept]) -> list[str]:
    """Return a message for each missing or invalid acceptance."""
    gaps: list[str] = []
    accepted = {each.trustee: each for each in accepts}
    if [each.trustee for each in accepts] != sorted(accepted):
        gaps.append("acceptances must ascend by trustee, nobody twice")
    for number, trustee in enumerate(definition.trustees, 1):
        if problem := check_acceptance(definition, accepted.get(number)):
            gaps.append(f"trustee {trustee.name} {problem}")
    return gaps


def check_acceptance(definition: Definition, accept: Accept | None) -> str:
    """Return what is wrong with an acceptance, to follow the trustee's name, or ""."""
    if accept is None:
        return "has not accepted"
    key = definition.trustees[accept.trustee - 1].signing_key
    if not is_signed(key, accept.message(definition), accept.signature):
        return "has not signed their acceptance"
    if (accept.deposit is None) != (not definition.helpers):
        return "must deposit their key" if definition.helpers else "can't deposit their key"
    if accept.deposit is None:
        return ""
    if accept.deposit.trustee != accept.trustee:
        return "has deposited the key of another"
    problem = check_deposit(definition, accept.deposit)
    return f"has an invalid deposit: {problem}" if problem else ""
