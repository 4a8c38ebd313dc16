"""A meeting's charter: the keys that all its secret votes depend on.

A member's link is older than the votes, so it carries the charter's hash instead of an election's.

Rule 1: a vote's definition repeats every field of the charter, so the charter follows from it.
Rule 2: the trustees' keys serve all votes of the meeting. Every layer of a ballot is bound to its
vote's hash, so opening one vote opens nothing of another.
Rule 3: only the holder of the chair's key can define a vote. A certificate alone is not enough.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Self

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import FieldReader, digest, tag, to_base64
from quorate_record.formats import signed_messages
from quorate_record.formats.archive import Document
from quorate_record.formats.definition import (
    HASH_BYTES,
    ID_BYTES,
    MAX_NODES,
    PUBLIC_KEY_BYTES,
    Definition,
    Trustee,
    format_fingerprint,
    node_json,
    read_node,
    read_trustee,
    trustee_json,
)
from quorate_record.formats.meeting_vote import MAX_TELLERS
from quorate_record.formats.signed_messages import Signer

VERSION = 1


@dataclass(frozen=True, slots=True, kw_only=True)
class Charter(Document):
    """A meeting's charter. `chair` is an Ed25519 key; the other fields are as in `Definition`."""

    NAME = "charter"
    ca: bytes
    chair: bytes
    cluster: bytes
    meeting_id: bytes
    nodes: tuple[Signer, ...]
    trustees: tuple[Trustee, ...]

    @classmethod
    def of(cls, definition: Definition) -> Self | None:
        """Return the charter of a meeting's vote, or None for any other election."""
        if definition.meeting is None:
            return None
        return cls(
            ca=definition.ca,
            chair=definition.meeting.chair,
            cluster=definition.cluster,
            meeting_id=definition.meeting.entitled.meeting_id,
            nodes=definition.nodes,
            trustees=definition.trustees,
        )

    @property
    def hash(self) -> bytes:
        """The meeting hash."""
        return digest(tag("meeting") + self.written)

    @property
    def fingerprint(self) -> str:
        """The meeting's fingerprint, which members' links carry."""
        return format_fingerprint(self.hash)

    @property
    def has_tellers(self) -> bool:
        """Whether the trustees are tellers. Otherwise the chair's key is the only trustee's."""
        return [trustee.signing_key for trustee in self.trustees] != [self.chair]

    def _as_json(self) -> Mapping[str, object]:
        return {
            "ca": to_base64(self.ca),
            "chair": to_base64(self.chair),
            "cluster": to_base64(self.cluster),
            "meeting": to_base64(self.meeting_id),
            "nodes": [node_json(node) for node in self.nodes],
            "trustees": [trustee_json(trustee) for trustee in self.trustees],
            "version": VERSION,
        }

    @classmethod
    def _parse(cls, fields: FieldReader) -> Self:
        fields.integer("version", VERSION, VERSION)
        return cls(
            ca=fields.data("ca", HASH_BYTES),
            chair=fields.data("chair", PUBLIC_KEY_BYTES),
            cluster=fields.data("cluster", ID_BYTES),
            meeting_id=fields.data("meeting", ID_BYTES),
            nodes=fields.each("nodes", read_node, 1, MAX_NODES),
            trustees=fields.each("trustees", read_trustee, 1, MAX_TELLERS),
        )


def has_tellers(charter: bytes) -> bool:
    """Return whether a meeting's terms name tellers. Without a charter, the chair gets the key."""
    try:
        return bool(charter) and Charter.read(charter).has_tellers
    except ValueError:  # no vote opens under such a charter, so the stricter answer costs nothing
        return True


def sign_as_chair(definition: Definition, key: Ed25519PrivateKey) -> Definition:
    """Return a meeting's vote with the chair's signature."""
    unsigned = _with_signature(definition, b"")
    return _with_signature(definition, key.sign(signed_messages.meeting_vote(unsigned.e)))


def is_signed_by_chair(definition: Definition) -> bool:
    """Return whether the definition is a meeting's vote that its chair's key has signed."""
    meeting = definition.meeting
    if meeting is None:
        return False
    unsigned = _with_signature(definition, b"")
    return is_signed(meeting.chair, signed_messages.meeting_vote(unsigned.e), meeting.signature)


def _with_signature(definition: Definition, signature: bytes) -> Definition:
    """Return a meeting's vote with another signature of the chair, and so with another hash."""
    if definition.meeting is None:
        return definition
    return replace(definition, meeting=replace(definition.meeting, signature=signature))
