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
        """Encrypt the ballot again, in all its layers. The bytes are always the same."""
        return seal_ballot(self.definition, self.weight, self.key, self.answers, self.seed)

    @property
    def written(self) -> bytes:
        """The file's bytes. They include the ciphertext, so that later versions send the same."""
        fields: dict[str, object] = {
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
            fields["receipt"] = self.receipt.as_json()
        if self.read_token:
            fields["read_token"] = to_base64(self.read_token)
        return to_json(fields)

    @classmethod
    def read(cls, written: bytes) -> "BallotFile":
        """Read a file. Raises ValueError if its ballot is not what its seed and vote give."""
        return FieldReader.read(from_json(written), _read_ballot_file, "ballot file")


def _read_ballot_file(fields: FieldReader) -> BallotFile:
    """Parse the fields, and check the stored ciphertext and its signature against them."""
    fields.integer("version", VERSION, VERSION)
    definition = Definition.read(to_json(fields.mapping("definition")))
    ballot_file = BallotFile(
        definition=definition,
        number=fields.integer("number", 1),
        weight=fields.integer("weight", 1),
        key=fields.data("key", PUBLIC_KEY_BYTES),
        answers=tuple(fields.array("vote")),
        seed=fields.data("seed", SEED_BYTES),
        signature=fields.data("signature", SIGNATURE_BYTES),
        receipt=fields.inner("receipt", Receipt.read) if fields.has("receipt") else None,
        read_token=_read_optional_token(fields),
    )

    ciphertext = fields.data("ballot")
    if ballot_file.sealed().cast != ciphertext:
        raise MemberError("ballot", "is not what the seed and the vote give: the file was changed")
    message = signed_messages.ballot(definition.e, ballot_file.key, ciphertext)
    if not is_signed(ballot_file.key, message, ballot_file.signature):
        raise MemberError("signature", "is invalid")
    return ballot_file


def _read_optional_token(fields: FieldReader) -> bytes:
    return fields.data("read_token", READ_TOKEN_BYTES) if fields.has("read_token") else b""
