"""The voter's ballot file, for resending the ballot, verifying it and complaining.

The file is synced to disk before the ballot is first sent, and only its content is ever sent. It
reveals the vote, so the voter must keep it secret.
"""

from dataclasses import dataclass

from quorate_common.files.reading import MIB
from quorate_proto.signing.ed25519 import SIGNATURE_BYTES, is_signed
from quorate_proto.signing.electorate import READ_TOKEN_BYTES
from quorate_proto.signing.encoding import FieldReader, MemberError, from_json, to_base64, to_json
from quorate_record.crypto.onion import SEED_BYTES, SealedBallot, seal_ballot
from quorate_record.formats import signed_messages
from quorate_record.formats.ballots import Receipt
from quorate_record.formats.definition import PUBLIC_KEY_BYTES, Definition

VERSION = 1
MAX_BYTES = 4 * MIB  # the definition is in the file


@dataclass(frozen=True, slots=True)
class BallotFile:
    """An encrypted and signed ballot. `key` is the voter's public ballot key.

    `number` is the voter's number, for resending. Verification takes the number from the letter
    instead, since somebody else may have made the file.
    """

    definition: Definition
    number: int
    weight: int
    key: bytes
    answers: tuple[object, ...]
    seed: bytes
    signature: bytes
    receipt: Receipt | None = None
    read_token: bytes = b""
    """For fetching the record, if the election is for members only."""

    def sealed(self) -> SealedBallot:
        """Return the ballot in all its layers: always the same bytes."""
        return seal_ballot(self.definition, self.weight, self.key, self.answers, self.seed)

    @property
    def written(self) -> bytes:
        """The file. It includes the ciphertext, so that a later version sends the same bytes."""
        members: dict[str, object] = {
            "ballot": to_base64(self.sealed().cast),
            "definition": from_json(self.definition.written),
            "key": to_base64(self.key),
            "number": self.number,
            "seed": to_base64(self.seed),
            "signature": to_base64(self.signature),
            "version": VERSION,
            "vote": list(self.answers),
            "weight": self.weight,
        }
        if self.receipt is not None:
            members["receipt"] = self.receipt.as_json()
        if self.read_token:
            members["read_token"] = to_base64(self.read_token)
        return to_json(members)

    @classmethod
    def read(cls, written: bytes) -> "BallotFile":
        """Read a file. Raises ValueError if its ballot is not what its seed and vote give."""
        return FieldReader.read(from_json(written), _read, "ballot file")


def _read(members: FieldReader) -> BallotFile:
    members.integer("version", VERSION, VERSION)
    definition = Definition.read(to_json(members.mapping("definition")))
    found = BallotFile(
        definition=definition,
        number=members.integer("number", 1),
        weight=members.integer("weight", 1),
        key=members.data("key", PUBLIC_KEY_BYTES),
        answers=tuple(members.array("vote")),
        seed=members.data("seed", SEED_BYTES),
        signature=members.data("signature", SIGNATURE_BYTES),
        receipt=members.inner("receipt", Receipt.read) if members.has("receipt") else None,
        read_token=members.data("read_token", READ_TOKEN_BYTES)
        if members.has("read_token")
        else b"",
    )
    cast_bytes = members.data("ballot")
    if found.sealed().cast != cast_bytes:
        raise MemberError("ballot", "is not what the seed and the vote give: the file was changed")
    if not is_signed(
        found.key, signed_messages.ballot(definition.e, found.key, cast_bytes), found.signature
    ):
        raise MemberError("signature", "is invalid")
    return found
