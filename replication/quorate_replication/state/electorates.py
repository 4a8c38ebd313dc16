"""Electorates: each is the signed roll of one election or meeting.

Instead of using the cluster's roll, an election or a meeting can have its own list of voters. That
list is its electorate. Like the cluster's signed roll (`roll/signed.py`), it is changed by batches
that a registrar signs, and keeps a log of them.

Its voters are called entries. An entry's `group` is no group of the organisation, but states its
kind: a member, a member with keys of their own, a guest or a voting card.
`commands/electorates.py` has the rules for changing one.

Rule 1: the first batch creates it, and an announcement binds it to one election or meeting.
Rule 2: the id of a bound electorate is never free again, so no old token becomes valid in another.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from quorate_counting.rules import Headcount
from quorate_proto.internal import snapshot_pb2 as pb
from quorate_proto.signing.electorate import MEMBER, OWN_KEYS, electorate_message
from quorate_replication.state.collections import SortedView
from quorate_replication.state.roll.signed import FrozenRollLog, SignedRoll
from quorate_replication.state.roll.signers import Signers
from quorate_replication.state.roll.voters import Roll, Voter

KINDS = (MEMBER, OWN_KEYS)
"""The kinds of entry that count as voters. Guests and voting cards have other groups."""


class FrozenElectorate(NamedTuple):
    """An immutable view of an electorate."""

    head: pb.ElectorateRecord
    """Its own fields, as they are written to a snapshot."""
    voters: SortedView[bytes]
    log: FrozenRollLog


class Electorate(SignedRoll):
    """One electorate."""

    def __init__(self, electorate_id: bytes, signers: Signers) -> None:
        super().__init__(Roll(filters_keys=False), signers, is_electorate=True)
        self.id = electorate_id
        self.name = ""
        """The name of its election or meeting; empty until that is announced."""
        self.is_meeting = False
        self.last_added = 0
        """The voter number in its latest change, kept to update `is_sorted`."""
        self.is_sorted = True
        """Whether it has only additions of voters, ascending by number.

        The order of its log then reveals nothing about the member list.
        """

    @property
    def size(self) -> Headcount:
        """How many people it has, and their weight."""
        return self.roll.groups.of(KINDS)

    def message(self, cluster: bytes, seq: int, changes: Sequence[bytes]) -> bytes:
        """Return what a registrar signs for the next batch. It names this electorate."""
        return electorate_message(cluster, self.id, seq, self.log.before, changes)

    def erase(self, name: str, alias: str) -> None:
        """Replace a login id by an opaque id, and drop the details and the salt."""
        entry = self.roll.get_any(name)
        if entry is not None:
            self.voters.index(entry.number, "", registered=False)
            self.roll.erase(entry, alias)

    def freeze(self) -> FrozenElectorate:
        """Return an immutable view."""
        head = pb.ElectorateRecord(
            id=self.id,
            name=self.name,
            is_meeting=self.is_meeting,
            last_added=self.last_added,
            is_sorted=self.is_sorted,
        )
        return FrozenElectorate(head, self.roll.freeze(), self.log.freeze())


class Electorates:
    """All electorates by id, oldest first."""

    def __init__(self, signers: Signers) -> None:
        self._signers = signers
        self._by_id: dict[bytes, Electorate] = {}
        self.retired: dict[bytes, None] = {}
        """The ids of bound electorates that are gone: an ordered set."""

    def __iter__(self) -> Iterator[Electorate]:
        return iter(self._by_id.values())

    def get(self, electorate_id: bytes) -> Electorate | None:
        """Return the electorate with this id."""
        return self._by_id.get(electorate_id)

    def get_or_empty(self, electorate_id: bytes) -> Electorate:
        """Return the electorate with this id, or an empty one that is not stored."""
        return self._by_id.get(electorate_id) or Electorate(electorate_id, self._signers)

    def add(self, electorate: Electorate) -> None:
        """Store an electorate. A known one keeps its place."""
        self._by_id[electorate.id] = electorate

    def is_free(self, electorate_id: bytes) -> bool:
        """Return whether nothing was ever announced with this id."""
        return electorate_id not in self.retired and not self.get_or_empty(electorate_id).name

    def bind(self, electorate_id: bytes, name: str, *, is_meeting: bool = False) -> None:
        """Give an election or a meeting the electorate with a free id."""
        electorate = self.get_or_empty(electorate_id)
        electorate.name = name
        electorate.is_meeting = is_meeting
        self.add(electorate)

    def drop(self, electorate_id: bytes) -> bool:
        """Drop an electorate with its entries and its log. Return whether there was one."""
        electorate = self._by_id.pop(electorate_id, None)
        if electorate is None:
            return False
        if electorate.name:
            self.retired[electorate_id] = None  # rule 2
        return True

    def with_code(self, lookup: bytes) -> Iterator[tuple[Electorate, Voter]]:
        """Yield each announced electorate that has a code's lookup key, and the entry.

        The newest comes first.
        """
        for electorate in reversed(self._by_id.values()):
            if not electorate.name:
                continue
            name = electorate.roll.name_by_code(lookup)
            entry = electorate.roll.get(name) if name else None
            if entry is not None:
                yield electorate, entry

    def entries_of(self, name: str) -> Iterable[tuple[Electorate, Voter]]:
        """Return a login id's entries with their electorates, oldest first, removed ones too."""
        entries = list[tuple[Electorate, Voter]]()
        for electorate in self:
            entry = electorate.roll.get_any(name)
            if entry is not None:
                entries.append((electorate, entry))
        return entries

    def load(self, record: pb.ElectorateRecord) -> Electorate:
        """Add an electorate from a snapshot, without entries and rows. Raises ValueError."""
        if record.id in self._by_id:
            raise ValueError("an electorate appears twice")
        electorate = self.get_or_empty(record.id)
        electorate.name = record.name
        electorate.is_meeting = record.is_meeting
        electorate.last_added = record.last_added
        electorate.is_sorted = record.is_sorted
        self.add(electorate)
        return electorate
