"""Applies the cluster's records to a desk's copy of the store, and makes records of changed rows.

The table `office_records` indexes the copy: it has each record's id, its row's key, and its hash.
The *digest* is the sum of those hashes. It is kept up to date record by record, and must equal the
one in the cluster's head. A record with an empty value deletes its row.
"""

import sqlite3
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from quorate_client.errors import local_error
from quorate_office.store.replication import documents, errors, rows
from quorate_office.store.replication.documents import Received
from quorate_office.store.replication.office_key import DIGEST_MODULUS, OfficeKey
from quorate_office.store.replication.rows import ChangedRow, RecordLayout, Row
from quorate_office.store.schema.documents import SETTINGS
from quorate_office.store.schema.members import CODES, ERASED_NUMBERS
from quorate_proto.store_limits import MAX_RECORD_BYTES, RECORD_ID_BYTES
from quorate_proto.v1.store_pb2 import StoreChanges, StoreRecord

_PAGE_ROWS = 500
_CACHE_KIB = 24_000


class MismatchError(Exception):
    """The records do not lead to the state that the cluster's head authenticates."""


class _IndexEntry(NamedTuple):
    """A row of `office_records`."""

    record_id: bytes
    row_key: bytes
    hash: bytes


class Footprint:
    """Which records some commits have changed, and the tables that they wrote and deleted in."""

    def __init__(self) -> None:
        self.ids = bytearray()  # joined, which is smaller than a set of them
        self.written = set[str]()
        self.deleted = set[str]()

    def __len__(self) -> int:
        return len(self.ids) // RECORD_ID_BYTES

    @property
    def tables(self) -> set[str]:
        """The names of all changed tables."""
        return self.written | self.deleted

    def touches(self, records: Iterable[StoreRecord]) -> bool:
        """Return whether it has one of these records."""
        wanted = {record.id for record in records}
        ids = bytes(self.ids)
        offsets = range(0, len(ids), RECORD_ID_BYTES)
        return any(ids[offset : offset + RECORD_ID_BYTES] in wanted for offset in offsets)

    def orphans(self, other: "Footprint") -> bool:
        """Return whether it may have deleted the parent of a row that `other` has written."""
        return any(rows.replicated()[name].table.parent in self.deleted for name in other.written)


class Incoming:
    """Applies pages of records in the current transaction.

    Args:
        database: the copy.
        key: opens the records.
        digest: the copy's digest before the first page.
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
        self._applied = Footprint()
        self._documents = dict[tuple[str, str], Received]()
        database.execute("PRAGMA defer_foreign_keys = ON")  # a parent may come after its rows

    def clear(self) -> None:
        """Delete every replicated row."""
        for layout in rows.replicated().values():
            if layout.has_documents:  # their files are deleted too, unless they come back
                sql = f"SELECT name FROM {layout.name}"  # noqa: S608
                for (name,) in self._database.execute(sql).fetchall():
                    self._receive_document(layout, name, None)
        self._database.execute(f"PRAGMA cache_size = -{_CACHE_KIB}")
        rows.delete_all(self._database)
        self._database.execute("DELETE FROM office_records")
        self._digest = 0
        self._applied.deleted.add(CODES.name)

    def apply(self, records: Sequence[StoreRecord]) -> None:
        """Apply one page. Raises MismatchError."""
        if self._unsent is not None and self._unsent.touches(records):
            raise errors.conflict()
        record_ids = [record.id for record in records]
        if len(set(record_ids)) < len(record_ids):  # the digest would count such a record twice
            raise MismatchError
        index = _read_index(self._database, record_ids)
        deleted_keys = defaultdict[str, list[Row]](list)
        written_rows = defaultdict[str, list[Row]](list)
        deleted_ids = list[bytes]()
        new_entries = list[_IndexEntry]()
        for record_id, record in zip(record_ids, records, strict=True):
            former = index.get(record_id)
            if former:
                self._digest -= int.from_bytes(former.hash)
            if value := record.value:
                layout, row, entry = self._open(record_id, value)
                written_rows[layout.name].append(row)
                new_entries.append(entry)
                self._digest += int.from_bytes(entry.hash)
            elif former:
                layout, key = rows.decode(former.row_key)
                deleted_keys[layout.name].append(key)
                deleted_ids.append(record_id)
                if layout.has_documents:
                    self._receive_document(layout, key[0], None)
        _update_index(self._database, deleted_ids, sorted(new_entries))
        self._store(deleted_keys, written_rows)

    def finish(self, digest: int) -> None:
        """Compare the result with the cluster's head."""
        if self._digest % DIGEST_MODULUS != digest:
            raise MismatchError
        if self._applied.tables & {CODES.name, ERASED_NUMBERS.name}:
            rows.outdate_code_file(self._database)
        rows.clear_log(self._database)  # received rows must not be sent back

    def write_files(self, folder: Path) -> None:
        """Write the files of the received documents, after `finish`."""
        # In this order, a logo comes before the settings that name it.
        for received in sorted(self._documents.values(), key=lambda document: document.name):
            documents.write(folder, received)

    def _open(self, record_id: bytes, value: bytes) -> tuple[RecordLayout, Row, _IndexEntry]:
        """Decrypt a record. Return its table, its row followed by the row id, and its entry."""
        opened = self._key.open(record_id, value)
        if opened is None:
            raise MismatchError
        content, rowid = opened
        layout, row = rows.decode(content)
        if layout.has_documents:
            name, document = row
            row = (name, self._receive_document(layout, name, document))
        entry = _IndexEntry(record_id, layout.encode(layout.key_of(row)), self._key.hash(content))
        return layout, (*row, rowid), entry

    def _receive_document(
        self, layout: RecordLayout, name: str, content: bytes | None
    ) -> bytes | None:
        """Note a document, and return it as this desk stores it. None deletes it."""
        earlier = self._documents.get((layout.name, name))
        before = earlier.before if earlier else documents.stored(self._database, layout.table, name)
        after = None if content is None else documents.incoming(name, content, before)
        self._documents[layout.name, name] = Received(layout.table, name, before, after)
        return after

    def _store(self, deleted: dict[str, list[Row]], written: dict[str, list[Row]]) -> None:
        self._applied.deleted.update(deleted)
        self._applied.written.update(written)
        unsent = self._unsent
        if unsent is not None and (unsent.orphans(self._applied) or self._applied.orphans(unsent)):
            raise errors.conflict()
        try:
            for name, layout in rows.replicated().items():
                if name in deleted:
                    rows.delete(self._database, layout, deleted[name])
                if name in written:
                    rows.put(self._database, layout, written[name])
        except sqlite3.IntegrityError:
            if unsent is None:
                raise MismatchError from None
            raise errors.conflict() from None


class Outgoing:
    """The records for the rows that the current transaction has changed.

    Attributes:
        footprint: the records that `serialize` has yielded.
        added: how much they change the digest.
    """

    def __init__(self, database: sqlite3.Connection, key: OfficeKey) -> None:
        self._database = database
        self._key = key
        self.footprint = Footprint()
        self.added = 0

    def serialize(self) -> Iterator[bytes]:
        """Yield the pieces of one `StoreChanges`, and update the index. Raises LocalError.

        Protobuf reads messages that are joined as one, so no piece needs more than a page's memory.
        """
        changed = rows.logged(self._database)
        while page := list(islice(changed, _PAGE_ROWS)):
            if records := self._make_records(page):
                yield StoreChanges(records=records).SerializeToString()
        rows.clear_log(self._database)
        if SETTINGS.name in self.footprint.tables:
            public = documents.public_record(self._database)
            yield StoreChanges(public_record=public).SerializeToString()

    def _make_records(self, page: Sequence[ChangedRow]) -> list[StoreRecord]:
        row_keys = [change.layout.encode(change.key) for change in page]
        record_ids = [self._key.record_id(row_key) for row_key in row_keys]
        index = _read_index(self._database, record_ids)
        records = list[StoreRecord]()
        deleted_ids = list[bytes]()
        new_entries = list[_IndexEntry]()
        for change, row_key, record_id in zip(page, row_keys, record_ids, strict=True):
            content = b"" if change.values is None else content_of(change.layout, change.values)
            if content is None:
                continue
            former_hash = index[record_id].hash if record_id in index else b""
            new_hash = self._key.hash(content) if content else b""
            if new_hash == former_hash:  # the cluster has it like this already
                continue
            if content:
                value = self._seal(record_id, content, change)
                records.append(StoreRecord(id=record_id, value=value))
                new_entries.append(_IndexEntry(record_id, row_key, new_hash))
                self.footprint.written.add(change.layout.name)
            else:
                records.append(StoreRecord(id=record_id))
                deleted_ids.append(record_id)
                self.footprint.deleted.add(change.layout.name)
            self.footprint.ids += record_id
            self.added += int.from_bytes(new_hash) - int.from_bytes(former_hash)
        _update_index(self._database, deleted_ids, new_entries)
        return records

    def _seal(self, record_id: bytes, content: bytes, change: ChangedRow) -> bytes:
        value = self._key.seal(record_id, content, change.rowid)
        if len(value) > MAX_RECORD_BYTES:
            what = change.key[0] if change.layout.has_documents else change.layout.name
            most = MAX_RECORD_BYTES >> 20
            problem = f"{what}: is too large for a shared folder, which takes {most} MiB"
            raise local_error(problem, code="store-record-size")
        return value


def content_of(layout: RecordLayout, row: Row) -> bytes | None:
    """Return a row as a record's content, or None if it must stay at this desk."""
    if not layout.has_documents:
        return layout.encode(row)
    name, document = row
    shared = documents.outgoing(name, document)
    return None if shared is None else layout.encode((name, shared))


def digest_of_rows(database: sqlite3.Connection, key: OfficeKey) -> int:
    """Return the digest that a copy's rows would have as records."""
    digest = 0
    for layout, row in rows.all_rows(database):
        if content := content_of(layout, row):
            digest += int.from_bytes(key.hash(content))
    return digest % DIGEST_MODULUS


def _read_index(database: sqlite3.Connection, ids: Sequence[bytes]) -> dict[bytes, _IndexEntry]:
    """Return the entries of those of these records that the copy has, by id."""
    entries = dict[bytes, _IndexEntry]()
    for start in range(0, len(ids), _PAGE_ROWS):
        page = ids[start : start + _PAGE_ROWS]
        placeholders = ", ".join("?" * len(page))
        sql = f"SELECT * FROM office_records WHERE id IN ({placeholders})"  # noqa: S608
        for row in database.execute(sql, page):
            entry = _IndexEntry(*row)
            entries[entry.record_id] = entry
    return entries


def _update_index(
    database: sqlite3.Connection, deleted_ids: Sequence[bytes], new_entries: Sequence[_IndexEntry]
) -> None:
    deletions = [(record_id,) for record_id in deleted_ids]
    database.executemany("DELETE FROM office_records WHERE id = ?", deletions)
    database.executemany("REPLACE INTO office_records VALUES (?, ?, ?)", new_entries)
