"""Sets of elections, from format 9 on. `commands/election_sets.py` has their rules.

An election is a part of the set whose terms list its electorate. No vote depends on that.
"""

from collections.abc import Iterator
from typing import NamedTuple

from quorate_proto.internal import snapshot_pb2 as pb
from quorate_record.election_sets import SetTerms


class ElectionSet(NamedTuple):
    """One set."""

    name: str
    terms: SetTerms

    def save(self) -> pb.SetState:
        """Return its snapshot record."""
        return pb.SetState(name=self.name, terms=self.terms.written)

    @classmethod
    def load(cls, record: pb.SetState) -> "ElectionSet":
        """Restore it from a snapshot. Raises ValueError."""
        return cls(record.name, SetTerms.read(record.terms))


class ElectionSets:
    """All sets, oldest first."""

    def __init__(self) -> None:
        self._by_name: dict[str, ElectionSet] = {}
        self._by_electorate: dict[bytes, ElectionSet] = {}

    def __iter__(self) -> Iterator[ElectionSet]:
        return iter(self._by_name.values())

    def __len__(self) -> int:
        return len(self._by_name)

    def get(self, name: str) -> ElectionSet | None:
        """Return the set with this name."""
        return self._by_name.get(name)

    def of_electorate(self, electorate_id: bytes) -> ElectionSet | None:
        """Return the set of which a part has this electorate."""
        return self._by_electorate.get(electorate_id)

    def add(self, election_set: ElectionSet) -> None:
        """Store a set whose name and electorates no other has."""
        self._by_name[election_set.name] = election_set
        for part in election_set.terms.parts:
            self._by_electorate[part.electorate_id] = election_set

    def remove(self, election_set: ElectionSet) -> None:
        """Remove a set, and free its name."""
        del self._by_name[election_set.name]
        for part in election_set.terms.parts:
            del self._by_electorate[part.electorate_id]
