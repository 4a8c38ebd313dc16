"""The terms of a set: several elections, its parts, which officers and members handle as one.

Each part has its own definition, electorate and record, and none of these mentions the set. So an
audit does not need these terms, but only the list of the parts' hashes, `PartList`.
"""

from dataclasses import dataclass
from typing import NamedTuple, Self

from quorate_proto.signing.confusables import MAX_NAME_BYTES
from quorate_proto.signing.electorate import ID_BYTES
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64, to_json
from quorate_record.formats.definition import HASH_BYTES, MAX_TITLE_BYTES, PUBLIC_KEY_BYTES
from quorate_record.formats.part_list import PartList

MAX_PARTS = 50
MAX_BALLOTS_PER_MEMBER = 4
_MIN_PARTS = 2


class Part(NamedTuple):
    """One election of a set. `definition_hash` is the election hash, if it is sealed."""

    name: str
    electorate_id: bytes
    definition_hash: bytes

    def as_json(self) -> dict[str, object]:
        """Return its entry in the set's terms."""
        return {
            "definition": to_base64(self.definition_hash),
            "electorate": to_base64(self.electorate_id),
            "name": self.name,
        }


@dataclass(frozen=True, slots=True)
class SetTerms:
    """What an officer signs before the first part is announced. It never changes.

    Attributes:
        set_id: names the officer's key file.
        parts: in the order in which a member gets their ballots.
        signing_key: the public key by which a backup of that file is recognised. It signs nothing,
            and is empty unless the parts are sealed.
    """

    set_id: bytes
    title: str
    parts: tuple[Part, ...]
    signing_key: bytes = b""

    @property
    def is_sealed(self) -> bool:
        """Whether the parts are secret ballots."""
        return bool(self.signing_key)

    @property
    def part_list(self) -> PartList:
        """What an auditor needs beside the parts' records."""
        return PartList(tuple(part.definition_hash for part in self.parts))

    @property
    def hash(self) -> bytes:
        """The hash of all parts' definitions. Invitations have its start as their fingerprint."""
        return self.part_list.hash

    @property
    def written(self) -> bytes:
        """The terms as canonical JSON."""
        fields: dict[str, object] = {
            "id": to_base64(self.set_id),
            "parts": [part.as_json() for part in self.parts],
            "title": self.title,
        }
        if self.signing_key:
            fields["key"] = to_base64(self.signing_key)
        return to_json(fields)

    @classmethod
    def read(cls, written: bytes) -> Self:
        """Parse the terms. Raises ValueError."""
        return FieldReader.read(from_json(written), cls._read_fields)

    @classmethod
    def _read_fields(cls, fields: FieldReader) -> Self:
        parts = fields.each("parts", _read_part, _MIN_PARTS, MAX_PARTS)
        names = {part.name for part in parts}
        electorate_ids = {part.electorate_id for part in parts}
        if len(names) < len(parts) or len(electorate_ids) < len(parts):
            raise fields.error("parts", "each needs a name and an electorate of its own")
        return cls(
            set_id=fields.data("id", ID_BYTES),
            title=fields.text("title", MAX_TITLE_BYTES, least=1),
            parts=parts,
            signing_key=fields.data("key", PUBLIC_KEY_BYTES) if fields.has("key") else b"",
        )


def _read_part(fields: FieldReader) -> Part:
    return Part(
        name=fields.text("name", MAX_NAME_BYTES, least=1),
        electorate_id=fields.data("electorate", ID_BYTES),
        definition_hash=fields.data("definition", HASH_BYTES),
    )
