"""The part of a definition that makes it a secret vote of a meeting.

No trustee accepts such a definition. The meeting's charter fixes the trustees, and the key of its
chair signs each vote (see `charter`).
"""

from dataclasses import dataclass

from quorate_proto.signing.ed25519 import KEY_BYTES, SIGNATURE_BYTES
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64, to_json
from quorate_record.meetings import EntitledSet

MAX_TELLERS = 3
MIN_BALLOTS = 3
"""Fewer ballots of one weight stay sealed, unless a weighted vote counts every ballot."""


@dataclass(frozen=True, slots=True)
class MeetingVote:
    """The voters who are entitled to a meeting's vote, and the chair's public key and signature.

    With `by_heads`, every ballot has weight 1 and all are mixed together, whatever the roll says.
    """

    chair: bytes
    entitled: EntitledSet
    by_heads: bool = False
    signature: bytes = b""

    def weight_of(self, number: int) -> int:
        """Return the weight of the ballot of a member or a card; 0 if it may not be cast."""
        weight = self.entitled.weight_of(number)
        return min(weight, 1) if self.by_heads else weight

    def as_json(self) -> dict[str, object]:
        """Return it as JSON values. The chair signs the definition that has no `signature` yet."""
        fields = {"chair": to_base64(self.chair), "entitled": from_json(self.entitled.written)}
        if self.by_heads:
            fields["by_heads"] = True
        if self.signature:
            fields["signature"] = to_base64(self.signature)
        return fields

    @classmethod
    def read(cls, members: FieldReader) -> "MeetingVote":
        """Parse the field `meeting` of a definition."""
        by_heads = members.has("by_heads")
        if by_heads and not members.flag("by_heads"):
            raise members.error("by_heads", "must be true, or missing")
        return cls(
            chair=members.data("chair", KEY_BYTES),
            entitled=EntitledSet.read(to_json(members.mapping("entitled"))),
            by_heads=by_heads,
            signature=members.data("signature", SIGNATURE_BYTES),
        )
