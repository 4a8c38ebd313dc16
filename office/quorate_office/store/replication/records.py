"""Applies the cluster's records to a copy, and makes records of its changed rows.

`office_records` indexes the copy: it has each record's id, its row's key, and its hash.
"""

import sqlite3
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from pathlib import Path

from quorate_client.errors import local_error
from quorate_office.store.replication import documents, errors, rows
from quorate_office.store.replication.documents import Received
from quorate_office.store.replication.office_key import DIGEST_MODULUS, OfficeKey
from quorate_office.store.replication.rows import Replicated, Row
from quorate_office.store.schema.documents import SETTINGS
from quorate_office.store.schema.members import CODES, ERASED_NUMBERS
from quorate_proto.store_limits import MAX_RECORD_BYTES, RECORD_ID_BYTES
from quorate_proto.v1.store_pb2 import StoreChanges, StoreRecord

_PAGE_ROWS = 500
_CACHE_KIB = 24_000


class MismatchError(Exception):
    """The records do not lead to the state that the cluster's head authenticates."""


class Footprint:
    """Which records some commits have changed, and in which tables."""

    def __init__(self) -> None:
        self.ids = bytearray()
        self.written, self.deleted = set[str](), set[str]()

    def __len__(self) -> int:
        return len(self.ids) // RECORD_ID_BYTES

    def touches(self, records: Iterable[StoreRecord]) -> bool:
        """Return whether it has one of these records."""
        ids = {each.id for each in records}
        own = bytes(self.ids)
        return any(
            own[at : at + RECORD_ID_BYTES] in ids for at in range(0, len(own), RECORD_ID_BYTES)
        )

    def orphans(self, other: "Footprint") -> bool:
        """Return whether it may have deleted the parent of a row that `other` has written."""
        return any(rows.replicated()[name].table.parent in self.deleted for name in other.written)


class Incoming:
    """Applies pages of records in the current transaction.

    Args:
        database: the copy.
        key: opens the records.
        digest: that of the copy before.
        unsent: what the transaction has changed itself. An overlap raises StoreConflictError.
    """

    def __init__(
        self,
        database: sqlite3.Connection,
        key: OfficeKey,
        digest: int,
        unsent: Footprint | None = None,
    ) -> None:
        self._database = database
        self._key = key
        self._digest = digest
        self._unsent = unsent
        self._seen = Footprint()
        self._documents = dict[tuple[str, str], Received]()
        database.execute("PRAGMA defer_foreign_keys = ON")  # a parent may come after its rows

    def clear(self) -> None:
        """Delete every replicated row."""
        for each in rows.replicated().values():
            sql = f"SELECT name FROM {each.table.name}"  # noqa: S608
            for (name,) in self._database.execute(sql).fetchall() if each.table.files else ():
                self._receive_document(each, name, None)
        self._database.execute(f"PRAGMA cache_size = -{_CACHE_KIB}")
        rows.delete_all(self._database)
        self._database.execute("DELETE FROM office_records")
        self._digest = 0
        self._seen.deleted.add(CODES.name)

    def apply(self, records: Sequence[StoreRecord]) -> None:
        """Apply one page. Raises MismatchError."""
        if self._unsent is not None and self._unsent.touches(records):
            raise errors.conflict()
        known = _indexed(self._database, [each.id for each in records])
        deleted = defaultdict[str, list[Row]](list)
        written = defaultdict[str, list[Row]](list)
        gone = list[tuple[bytes]]()
        index = list[tuple[bytes, bytes, bytes]]()
        for record in records:
            record_id = record.id
            value = record.value
            if before := known.pop(record_id, None):
                self._digest -= int.from_bytes(before[1])
            if value:
                each, row, content = self._open(record_id, value)
                written[each.table.name].append(row)
                index.append((record_id, each.encode(each.key_of(row)), self._key.hash(content)))
                self._digest += int.from_bytes(index[-1][2])
            elif before:
                each, key = rows.decode(before[0])
                deleted[each.table.name].append(key)
                gone.append((record_id,))
                if each.table.files:
                    self._receive_document(each, key[0], None)
        if len({each.id for each in records}) < len(records):
            raise MismatchError
        self._database.executemany("DELETE FROM office_records WHERE id = ?", gone)
        self._database.executemany("REPLACE INTO office_records VALUES (?, ?, ?)", sorted(index))
        self._store(deleted, written)

    def finish(self, digest: int, folder: Path) -> None:
        """Compare the result with the cluster's head, and write the documents' files."""
        if self._digest % DIGEST_MODULUS != digest:
            raise MismatchError
        if (self._seen.written | self._seen.deleted) & {CODES.name, ERASED_NUMBERS.name}:
            rows.outdate_code_file(self._database)
        rows.clear_log(self._database)
        for received in sorted(self._documents.values(), key=lambda each: each.name):
            documents.write(folder, received)  # a logo comes before the settings that name it

    def _open(self, record_id: bytes, value: bytes) -> tuple[Replicated, Row, bytes]:
        if (opened := self._key.open(record_id, value)) is None:
            raise MismatchError
        content, position = opened
        each, row = rows.decode(content)
        if each.table.files:
            row = row[0], self._receive_document(each, *row)
        return each, (*row, position), content

    def _receive_document(self, each: Replicated, name: str, content: bytes | None) -> bytes | None:
        earlier = self._documents.get((each.table.name, name))
        before = earlier.before if earlier else documents.stored(self._database, each.table, name)
        after = None if content is None else documents.incoming(name, content, before)
        self._documents[each.table.name, name] = Received(each.table, name, before, after)
        return after

    def _store(self, deleted: dict[str, list[Row]], written: dict[str, list[Row]]) -> None:
        self._seen.deleted.update(deleted)
        self._seen.written.update(written)
        unsent = self._unsent
        if unsent is not None and (unsent.orphans(self._seen) or self._seen.orphans(unsent)):
            raise errors.conflict()
        try:
            for name, each in rows.replicated().items():
                if name in deleted:
                    rows.delete(self._database, each, deleted[name])
                if name in written:
                    rows.put(self._database, each, written[name])
        except sqlite3.IntegrityError:
            raise (MismatchError() if unsent is None else errors.conflict()) from None


class Outgoing:
    """The records for the rows that the current transaction has changed.

    Attributes:
        footprint: what `serialize` has yielded.
        added: what that adds to the digest.
    """

    def __init__(self, database: sqlite3.Connection, key: OfficeKey) -> None:
        self._database = database
        self._key = key
        self.footprint = Footprint()
        self.added = 0

    def serialize(self) -> Iterator[bytes]:
        """Yield the pieces of one `StoreChanges`, and update the index. Raises LocalError."""
        changed = rows.logged(self._database)
        while page := list(islice(changed, _PAGE_ROWS)):
            if records := self._records(page):
                yield StoreChanges(records=records).SerializeToString()
        rows.clear_log(self._database)
        if SETTINGS.name in self.footprint.written | self.footprint.deleted:
            public = documents.public_record(self._database)
            yield StoreChanges(public_record=public).SerializeToString()

    def _records(
        self, page: Sequence[tuple[Replicated, Row, int, Row | None]]
    ) -> list[StoreRecord]:
        keys = [each.encode(key) for each, key, *_ in page]
        ids = list(map(self._key.record_id, keys))
        known = _indexed(self._database, ids)
        records = list[StoreRecord]()
        gone = list[tuple[bytes]]()
        index = list[tuple[bytes, bytes, bytes]]()
        for (each, _, position, row), key, record_id in zip(page, keys, ids, strict=True):
            content = b"" if row is None else content_of(each, row)
            before = known[record_id][1] if record_id in known else b""
            after = content and self._key.hash(content)
            if content is None or after is None or after == before:
                continue
            value = content and self._key.seal(record_id, content, position)
            if len(value) > MAX_RECORD_BYTES:
                what = row[0] if row and each.table.files else each.table.name
                most = MAX_RECORD_BYTES >> 20
                problem = f"{what}: is too large for a shared folder, which takes {most} MiB"
                raise local_error(problem, code="store-record-size")
            records.append(StoreRecord(id=record_id, value=value))
            if value:
                index.append((record_id, key, after))
            else:
                gone.append((record_id,))
            self.added += int.from_bytes(after) - int.from_bytes(before)
            self.footprint.ids += record_id
            (self.footprint.written if value else self.footprint.deleted).add(each.table.name)
        self._database.executemany("DELETE FROM office_records WHERE id = ?", gone)
        self._database.executemany("REPLACE INTO office_records VALUES (?, ?, ?)", index)
        return records


def content_of(each: Replicated, row: Row) -> bytes | None:
    """Return a row as a record's content, or None if it must stay at this desk."""
    if not each.table.files:
        return each.encode(row)
    content = documents.outgoing(*row)
    return None if content is None else each.encode((row[0], content))


def digest_of_rows(database: sqlite3.Connection, key: OfficeKey) -> int:
    """Return the digest that a copy's rows would have as records."""
    contents = filter(None, (content_of(*each) for each in rows.all_rows(database)))
    return sum(int.from_bytes(key.hash(each)) for each in contents) % DIGEST_MODULUS


def _indexed(
    database: sqlite3.Connection, ids: Sequence[bytes]
) -> dict[bytes, tuple[bytes, bytes]]:
    """Return the row's key and the hash of each record that the copy has."""
    found = dict[bytes, tuple[bytes, bytes]]()
    for start in range(0, len(ids), _PAGE_ROWS):
        page = ids[start : start + _PAGE_ROWS]
        sql = f"SELECT * FROM office_records WHERE id IN ({', '.join('?' * len(page))})"  # noqa: S608
        found.update((each, (key, hashed)) for each, key, hashed in database.execute(sql, page))
    return found
