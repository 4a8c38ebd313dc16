"""The audit log, an append-only row for each action, and the record of withdrawn elections.

A row is canonical JSON. It records an officer's signed action, an officer's unsigned call such as
registering a voter, or an event of the cluster itself. `commands/audit_rows.py` writes the rows.

A sealed election's record, which auditors check, contains only a part of the log. So the rows are
sorted into chains: a chain is the rows that were added under one name, in the order of the log.
A head is a number of rows together with their Merkle root.

Rule 1: an action's id is used once. A repeated action gets its first answer.
Rule 2: the log is bounded. When it is full, officers' actions are rejected, because nothing is done
without a row. Unsigned calls may fill only half of it.
Rule 3: each row belongs to one chain, and an election's published record holds one chain. Elections
without an electorate all publish the shared chain, so it has nothing that is for members only.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import islice
from operator import attrgetter
from typing import NamedTuple, cast

from quorate_proto.signing.encoding import FieldReader, from_json, to_json
from quorate_proto.signing.merkle import MerkleTree
from quorate_record.formats.signed_messages import Head
from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome

SHARED = b""
"""The chain that the records of all elections without an electorate hold."""
UNPUBLISHED = b"-"
"""The chain that no record holds. Other chains are named by an election hash or a meeting's id."""

_POSITION = attrgetter("position")
_INDEXED = (b'"what":"annul"}', b'"what":"count"}', b'"what":"committee-decides"}')
"""The ends of the rows that `last_about` finds. Canonical JSON sorts `what` last."""


class Entry(NamedTuple):
    """A row with its id, its chain, and its position in the whole log."""

    id: bytes
    row: bytes
    chain: bytes = SHARED
    position: int = 0


@dataclass(frozen=True, slots=True)
class FrozenAuditLog:
    """An immutable view of the audit log, or of a part of it."""

    # The rows and the chains are shared with the live log, which only grows. Rows from position
    # `count` on were added after the view was made, and are ignored.
    _rows: Sequence[Entry]
    count: int
    _chains: Mapping[bytes, Sequence[Entry]] = field(default_factory=dict[bytes, Sequence[Entry]])

    def __iter__(self) -> Iterator[Entry]:
        return islice(self._rows, self.count)

    def rows(self, first: int = 0, end: int | None = None) -> Iterator[bytes]:
        """Yield the rows from `first` up to, but excluding, `end`."""
        last = self.count if end is None else min(end, self.count)
        return (entry.row for entry in islice(self._rows, first, last))

    def chain(self, name: bytes) -> "FrozenAuditLog":
        """Return one chain of the whole log."""
        entries = self._chains.get(name, ())
        count = bisect_left(entries, self.count, key=_POSITION)  # those that this view includes
        return FrozenAuditLog(entries, count)

    def branch(self, shared: int, rows: Iterable[bytes]) -> "FrozenAuditLog":
        """Return a log that has the first `shared` rows of this one, and then `rows`."""
        entries = list(self._rows[:shared])
        entries.extend(Entry(b"", row) for row in rows)
        return FrozenAuditLog(entries, len(entries))


UNSIGNED_DIVISOR = 2  # rule 2


class AuditLog:
    """All rows, as canonical JSON. The certificates that they name are in `Signers`."""

    def __init__(self) -> None:
        self._rows: list[Entry] = []
        self._chains: dict[bytes, list[Entry]] = {}
        self._positions: dict[bytes, int] = {}  # by action id; the cluster's own rows have no id
        self._last_about: dict[tuple[str, str], Entry] = {}  # by action and election name
        self._tree = MerkleTree()
        self._shared_tree = MerkleTree()
        self._bytes = 0

    def __len__(self) -> int:
        return len(self._rows)

    @property
    def size_bytes(self) -> int:
        """The size of all rows."""
        return self._bytes

    def has_room(self, *, signed: bool = True) -> bool:
        """Return whether an officer may add a row. Unsigned calls may fill half (rule 2)."""
        divisor = 1 if signed else UNSIGNED_DIVISOR
        max_rows = limits.MAX_AUDIT_ROWS // divisor
        max_bytes = limits.MAX_AUDIT_LOG_BYTES // divisor
        return len(self._rows) < max_rows and self._bytes < max_bytes

    def add(self, row: bytes, action_id: bytes, chain: bytes = SHARED) -> None:
        """Append a row. The cluster's own rows have an empty id and always fit."""
        if action_id:
            self._positions[action_id] = len(self._rows)
        entry = Entry(action_id, row, chain, len(self._rows))
        self._rows.append(entry)
        self._chains.setdefault(chain, []).append(entry)
        if chain == SHARED:
            self._shared_tree.append(row)
        self._tree.append(row)
        self._bytes += len(row)
        if row.endswith(_INDEXED):
            self._index(entry)

    def _index(self, entry: Entry) -> None:
        with suppress(ValueError):  # a row about a sealed election has no name
            fields = FieldReader(from_json(entry.row))
            name = FieldReader(fields.mapping("object")).text("name")
            self._last_about[fields.text("what"), name] = entry

    def last_about(self, action_name: str, election_name: str) -> Entry | None:
        """Return the last row "annul", "count" or "committee-decides" that names an election."""
        return self._last_about.get((action_name, election_name))

    def has_id(self, action_id: bytes) -> bool:
        """Return whether a row has this id."""
        return action_id in self._positions

    def position_of(self, action_id: bytes) -> int:
        """Return the position of the row with this id; 0 if there is none."""
        return self._positions.get(action_id, 0)

    def time_of(self, action_id: bytes) -> int:
        """Return the time of the row with this id, in microseconds; 0 if there is none."""
        if action_id not in self._positions:
            return 0
        return cast("int", self._parse_row(action_id)["at"])

    def is_same(self, action_id: bytes, action_name: str, action_object: bytes) -> bool:
        """Return whether the row with this id has this action's name and signed JSON object."""
        row = self._parse_row(action_id)
        return row["what"] == action_name and to_json(row["object"]) == action_object

    def _parse_row(self, action_id: bytes) -> dict[str, object]:
        entry = self._rows[self._positions[action_id]]
        return cast("dict[str, object]", from_json(entry.row))

    @property
    def root(self) -> bytes:
        """The Merkle root of all rows."""
        return self._tree.root

    @property
    def shared_head(self) -> Head:
        """The head of the shared chain."""
        return Head(self._shared_tree.count, self._shared_tree.root)

    def chain_after(self, chain: bytes, position: int) -> Sequence[bytes]:
        """Return the rows of a chain, starting at a position of the whole log."""
        entries = self._chains.get(chain, [])
        first = bisect_left(entries, position, key=_POSITION)
        return [entry.row for entry in entries[first:]]

    def after(self, position: int, limit: int) -> Sequence[bytes]:
        """Return up to `limit` rows, starting at `position`."""
        return [entry.row for entry in self._rows[position : position + limit]]

    def freeze(self) -> FrozenAuditLog:
        """Return an immutable view."""
        return FrozenAuditLog(self._rows, len(self._rows), self._chains)


class Withdrawal(NamedTuple):
    """One election that an officer withdrew."""

    request_id: bytes
    name: str
    reason: str
    creator: str
    creation_id: bytes
    """The id of the request that had created the election."""
    annulled: bool
    """Whether the election had ballots, and so was annulled instead of removed."""

    @property
    def outcome(self) -> Outcome:
        """The answer that the officer got."""
        return Outcome.ANNULLED if self.annulled else Outcome.ACCEPTED


class Withdrawals:
    """The latest withdrawals, in log order.

    An election that is withdrawn before its first ballot leaves only this record. With it, a
    repeated withdrawal gets the first answer, and a delayed request to create the election does not
    bring it back.
    """

    def __init__(self, withdrawals: Iterable[Withdrawal] = ()) -> None:
        self._by_request: dict[bytes, Withdrawal] = {}
        self._creations: set[tuple[str, str, bytes]] = set()  # name, creator and creation id
        for withdrawal in withdrawals:
            self.add(withdrawal)

    def add(self, withdrawal: Withdrawal) -> None:
        """Record a withdrawal. At the limit, forget the oldest."""
        self._by_request[withdrawal.request_id] = withdrawal
        self._creations.add((withdrawal.name, withdrawal.creator, withdrawal.creation_id))
        if len(self._by_request) > limits.MAX_WITHDRAWALS:
            oldest = self._by_request.pop(next(iter(self._by_request)))
            self._creations.discard((oldest.name, oldest.creator, oldest.creation_id))

    def rename_creator(self, name: str, new_name: str) -> None:
        """Replace a creator's name."""
        for withdrawal in list(self._by_request.values()):
            if withdrawal.creator == name:
                self._creations.discard((withdrawal.name, name, withdrawal.creation_id))
                self.add(withdrawal._replace(creator=new_name))

    def get(self, request_id: bytes) -> Withdrawal | None:
        """Return the withdrawal that a request made."""
        return self._by_request.get(request_id)

    def created(self, name: str, creator: str, creation_id: bytes) -> bool:
        """Return whether the request created an election of this name that was later withdrawn."""
        return (name, creator, creation_id) in self._creations

    def freeze(self) -> tuple[Withdrawal, ...]:
        """Return all withdrawals, oldest first."""
        return tuple(self._by_request.values())
