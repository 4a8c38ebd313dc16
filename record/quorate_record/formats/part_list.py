"""The list of a set's parts, which links each part's record to the fingerprint in the invitations.

Its file has each part's hash on a line, in base64url and in the set's order. Nobody signs it, since
any change gives it another fingerprint.
"""

from dataclasses import dataclass
from typing import Self

from quorate_proto.signing.encoding import digest, from_base64, tag, to_base64
from quorate_record.formats.definition import FINGERPRINT_BYTES, HASH_BYTES

SUFFIX = ".qparts"
MAX_BYTES = 4096


@dataclass(frozen=True, slots=True)
class PartList:
    """The hashes of the definitions of all parts, annulled ones too."""

    hashes: tuple[bytes, ...]

    @property
    def hash(self) -> bytes:
        """The set's hash."""
        return digest(tag("election-set") + b"".join(self.hashes))

    def has_fingerprint(self, fingerprint: bytes) -> bool:
        """Return whether a parsed fingerprint is the set's."""
        return len(fingerprint) >= FINGERPRINT_BYTES and self.hash.startswith(fingerprint)

    @property
    def written(self) -> bytes:
        """The file's bytes."""
        return "".join(f"{to_base64(part_hash)}\n" for part_hash in self.hashes).encode()

    @classmethod
    def read(cls, written: bytes) -> Self:
        """Parse the file. Raises ValueError."""
        hashes = tuple(map(from_base64, written.decode("ascii").split()))
        # Hashes of other lengths could be cut differently from the same bytes.
        if any(len(part_hash) != HASH_BYTES for part_hash in hashes):
            raise ValueError("each line must be an election's hash")
        return cls(hashes)
