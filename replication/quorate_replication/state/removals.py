"""What stays of an election that was annulled before its first ballot, or of a deleted meeting.

Both are removed with their electorates, and their names are free. But members may have been invited
already. From format 9 on, a `Removal` lets their links say what has happened.

Rule 1: a removal is forgotten when an election or a meeting takes its name. At the limits, the
        oldest are forgotten.
Rule 2: it names no voter. Of each code it has only a tag, which is a short hash of the lookup key.
        The tags are sorted, so their order reveals nothing.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from hashlib import sha256
from typing import NamedTuple

from quorate_proto.internal import snapshot_pb2 as pb
from quorate_replication.state import limits

TAG_BYTES = 8


class Removal(NamedTuple):
    """One removed election or meeting; `RemovalState` in snapshot.proto describes the fields."""

    name: str
    title: str
    groups: tuple[str, ...]
    at_us: int
    identity: bytes
    electorate_id: bytes
    read_token: bytes
    code_tags: bytes
    is_meeting: bool = False
    reason: str = ""
    ballot: bytes = b""
    announced_us: int = 0
    part_of: str = ""

    @property
    def code_count(self) -> int:
        """How many codes it recognises."""
        return len(self.code_tags) // TAG_BYTES

    def has_code(self, lookup: bytes) -> bool:
        """Return whether its electorate had the code with this lookup key."""

        def tag_at(index: int) -> bytes:
            return self.code_tags[index * TAG_BYTES : (index + 1) * TAG_BYTES]

        tag = _tag(self.electorate_id, lookup)
        return tag_at(bisect_left(range(self.code_count), tag, key=tag_at)) == tag

    def save(self) -> pb.RemovalState:
        """Return its snapshot record."""
        return pb.RemovalState(**self._asdict())

    @classmethod
    def load(cls, record: pb.RemovalState) -> "Removal":
        """Restore it from a snapshot."""
        removal = cls(*(getattr(record, field) for field in cls._fields))
        return removal._replace(groups=tuple(record.groups))


def _tag(electorate_id: bytes, lookup: bytes) -> bytes:
    return sha256(electorate_id + lookup).digest()[:TAG_BYTES]


def code_tags(electorate_id: bytes, lookups: Iterable[bytes]) -> bytes:
    """Return the tags of an electorate's codes (rule 2), or none if there are too many."""
    all_lookups = list(lookups)
    if len(all_lookups) > limits.MAX_REMOVED_CODES:
        return b""
    return b"".join(sorted(_tag(electorate_id, lookup) for lookup in all_lookups))


class Removals:
    """The latest removals, oldest first."""

    def __init__(self) -> None:
        self._by_name: dict[str, Removal] = {}

    def __iter__(self) -> Iterator[Removal]:
        return iter(self._by_name.values())

    def get(self, name: str) -> Removal | None:
        """Return the removal that freed this name."""
        return self._by_name.get(name)

    def add(self, removal: Removal) -> None:
        """Record a removal, and apply the limits (rule 1)."""
        self.forget(removal.name)
        self._by_name[removal.name] = removal
        while self._is_over_limit():
            self.forget(next(iter(self._by_name)))

    def forget(self, name: str) -> None:
        """Drop the removal of this name, if there is one."""
        self._by_name.pop(name, None)

    def _is_over_limit(self) -> bool:
        codes = sum(removal.code_count for removal in self)
        return len(self._by_name) > limits.MAX_REMOVALS or codes > limits.MAX_REMOVED_CODES
