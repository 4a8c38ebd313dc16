"""Keeps a store a copy of the cluster's records.

The *head* describes a state of the records, under the office key: see `Head`. The cluster has its
own, and each copy keeps the last one that it has reached. The cluster lists the changes since any
revision from its *horizon* on. A copy that is further behind reads all records again.

Rule 1. A transaction commits to the cluster first, and then locally. After a crash between the two,
        the next read brings the change.
Rule 2. A commit names the revision that it has seen. If other desks were faster, it reads their
        changes and commits again, unless both have changed the same row.
Rule 3. Records are taken only if they lead to the digest of an authentic head that is no older than
        the copy's. So nodes can bring back no old record, and leave none out.
Rule 4. A copy whose head is not in the cluster's history stays as it is, until an officer chooses.
"""

import os
import sqlite3
import time
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager, suppress
from itertools import chain
from typing import NamedTuple

from quorate_client import Unknown
from quorate_client.errors import LocalError, local_error
from quorate_office.store.replication import errors, leases, rows
from quorate_office.store.replication.connection import Connection, State
from quorate_office.store.replication.office_key import DIGEST_MODULUS, Head, OfficeKey
from quorate_office.store.replication.records import (
    Footprint,
    Incoming,
    MismatchError,
    Outgoing,
    digest_of_rows,
)
from quorate_office.store.schema import MIGRATIONS, RESCUED, TABLES, replica
from quorate_office.store.schema.table import Holds, Table
from quorate_proto.store_limits import MAX_PART_BYTES
from quorate_proto.v1 import store_pb2 as pb

_REQUEST_ID_BYTES = 16
_MAX_CONFLICTS = 50
_MAX_UNKNOWN = 3
_MAX_OVERRIDES = 6
"""A head remembers this many of the copies that officers have discarded."""

Writing = Callable[[], AbstractContextManager[sqlite3.Connection]]
"""Begins a local transaction."""


class Amendment(NamedTuple):
    """The changes that a commit makes besides records.

    Attributes:
        head: changes the head.
        recovery_key: replaces the cluster's encrypted copy of the office key.
    """

    head: Callable[[Head], Head] = lambda head: head
    recovery_key: bytes | None = None


class Replica:
    """A store's copy, on one of its connections. Everything raises LocalError.

    Methods without `writing` work in the current transaction. Without `writes_files`, the files of
    the documents that it receives stay as they are. `check_migration` raises unless a commit may
    give an older office this version.
    """

    def __init__(
        self,
        database: sqlite3.Connection,
        key: OfficeKey,
        connection: Connection,
        check_migration: Callable[[Connection], None],
        *,
        writes_files: bool = True,
    ) -> None:
        self._check_migration = check_migration
        self._writes_files = writes_files
        self._database = database
        self.key = key
        self.connection = connection

    @property
    def head(self) -> Head | None:
        """The copy's head. None if it has never read the cluster."""
        stored = self._database.execute("SELECT head FROM office_head").fetchall()
        return Head.read(stored[0][0]) if stored else None

    @property
    def _is_indexed(self) -> bool:
        """Whether `office_records` is complete. A backup and a repair keep the head, but not it."""
        marker = self._database.execute("SELECT 1 FROM office_records WHERE id = x''").fetchall()
        return bool(marker)

    @property
    def _indexed_head(self) -> Head | None:
        """The head from which the copy can follow single changes, if there is one."""
        return self.head if self._is_indexed else None

    def catch_up(self, writing: Writing, timeout_s: float | None = None) -> None:
        """Read the cluster's changes. If the cluster has no office, this copy becomes it."""
        # Usually nothing has changed, so the first read is made without the store's write lock.
        local = self._indexed_head
        page = self._read(local.revision if local else 0, timeout_s)
        if local is None or self._head_of(page) != local:
            with writing():
                has_moved = self.head != local or self._is_indexed != (local is not None)
                if has_moved:  # another thread or process may have caught up meanwhile
                    current = self._indexed_head
                    page = self._read(current.revision if current else 0)
                self._follow(page)
        self._note_state()

    def commit(
        self,
        amendment: Amendment | None = None,
        problem: LocalError | None = None,
        *,
        may_merge: bool = True,
    ) -> None:
        """Commit the changed rows to the cluster. If there are any, `problem` prevents that.

        Without `may_merge`, any change that the copy lacks is a conflict.
        """
        outgoing = Outgoing(self._database, self.key)
        pieces = outgoing.serialize()
        first_piece = next(pieces, b"")
        if not first_piece and not amendment:
            return
        if problem is not None:
            raise problem
        if self._indexed_head is None:
            raise errors.diverged(self.connection.folder)
        request = self._upload(first_piece, pieces)
        self._commit(request, outgoing, amendment or Amendment(), may_merge=may_merge)

    def choose(self, *, own: bool) -> None:
        """Replace the cluster's store by this copy, or the reverse, and put it into service."""
        page = self._read(0)
        local = self.head
        remote = self.key.open_head(page.head) or Head(page.cluster_id, page.revision)
        discarded = [local] if local else []
        if own:
            discarded.insert(0, remote)
            scrubs = max(head.scrubs for head in discarded) + 1  # all desks clean their copies
            self._publish(page, remote._replace(scrubs=scrubs), discarded)
        elif not page.revision:
            raise no_office()
        else:
            self._adopt(page, remote)
            self.commit(Amendment(lambda head: _in_service(head, discarded)))
        self._note_state()

    def _adopt(self, page: pb.ReadRecordsResponse, remote: Head) -> None:
        """Replace this copy by the cluster's, but keep the rows that must never be lost."""
        rescued = {
            insertion: self._database.execute(f"SELECT * FROM {table.name}").fetchall()  # noqa: S608
            for table, insertion in RESCUED.items()
        }
        try:
            self._replace_copy(page, remote)
        except MismatchError:
            problem = (
                "the servers' copy of this office is incomplete, or was tampered with; tell "
                "the person who runs them, and use a desk that has the data"
            )
            raise local_error(problem, code="store-untrusted") from None
        for insertion, own_rows in rescued.items():
            self._database.executemany(insertion, own_rows)

    def read_rows(self, table: Table) -> list[rows.Row]:
        """Return a table's rows as the cluster has them, unverified. The copy stays as it is."""
        rows_by_id = dict[bytes, rows.Row]()
        after = 0
        while True:
            page = self._read(after)
            for record in page.records:
                rows_by_id.pop(record.id, None)  # a later page may replace or delete it
                if opened := self.key.open(record.id, record.value):
                    content, _rowid = opened
                    layout, row = rows.decode(content)
                    if layout.table == table:
                        rows_by_id[record.id] = row
            after = page.next
            if not after:
                return list(rows_by_id.values())

    def _follow(self, page: pb.ReadRecordsResponse) -> None:
        """Apply the changes that begin with this page (rule 3), or note a divergence (rule 4)."""
        local = self.head
        remote = self._head_of(page)
        try:
            if local is None:
                self._begin(page, remote)
            elif not self._is_indexed:
                self._follow_without_index(page, local, remote)
            elif remote != local and not self._try_changes(page, local):
                self._follow_from_scratch(page, local, remote)
        except MismatchError:
            self.connection.state = State.DIVERGED
            self.connection.diverged = local
            raise errors.diverged(self.connection.folder) from None

    def _follow_without_index(
        self, page: pb.ReadRecordsResponse, local: Head, remote: Head
    ) -> None:
        """Replace a restored or repaired copy, unless it is newer than the cluster's store."""
        is_remote_as_new = bool(page.revision) and remote.revision >= local.revision
        if not is_remote_as_new and not remote.replaces(local):
            raise MismatchError
        self._replace_copy(page, remote)

    def _follow_from_scratch(self, page: pb.ReadRecordsResponse, local: Head, remote: Head) -> None:
        """Replace a copy that the changes do not fit, if it is merely old or was discarded."""
        is_behind_horizon = local.revision < page.horizon <= remote.revision
        is_merely_old = is_behind_horizon and remote.cluster == local.cluster
        if not is_merely_old and not remote.replaces(local):
            raise MismatchError
        self._replace_copy(self._read(0), remote)

    def _begin(self, page: pb.ReadRecordsResponse, remote: Head) -> None:
        """Join the cluster's office, or found it, with a copy that has never read the cluster."""
        digest = digest_of_rows(self._database, self.key)
        has_nothing_to_lose = digest in {0, remote.digest}  # it is empty, or has the same rows
        if page.revision and has_nothing_to_lose:
            self._replace_copy(page, remote)
        elif remote.digest:
            raise MismatchError
        else:
            try:
                self._publish(page, remote, [remote] if page.revision else [])
            except errors.StoreConflictError:  # another desk has begun in the same moment
                page = self._read(0)
                self._database.execute("DELETE FROM office_head")
                self._begin(page, self._head_of(page))

    def _try_changes(self, page: pb.ReadRecordsResponse, local: Head) -> bool:
        """Apply the changes since the copy's head. Return false, unchanged, if they do not fit."""
        if not page.horizon <= local.revision < page.revision:
            return False
        self._database.execute("SAVEPOINT changes")
        try:
            incoming = Incoming(self._database, self.key, local.digest)
            self._apply(page, incoming, min_revision=local.revision + 1)
        except MismatchError:
            self._database.execute("ROLLBACK TO changes")
            return False
        finally:
            self._database.execute("RELEASE changes")
        return True

    def _replace_copy(self, page: pb.ReadRecordsResponse, remote: Head) -> None:
        """Replace all rows by the records that begin with this page, which must be the first."""
        had_head = self.head is not None
        incoming = Incoming(self._database, self.key, digest=0)
        self._empty_derived()
        incoming.clear()
        self._apply(page, incoming, min_revision=remote.revision)
        self._mark_indexed()
        self._database.execute("UPDATE office_head SET is_scrub_due = ?", (had_head,))

    def _apply(self, page: pb.ReadRecordsResponse, incoming: Incoming, min_revision: int) -> None:
        """Apply a page and all that follow it. The last must have at least `min_revision`."""
        while True:
            remote = self._head_of(page)
            incoming.apply(page.records)
            if not page.next:
                break
            page = self._read(page.next)
        if remote.revision < min_revision:
            raise MismatchError
        incoming.finish(remote.digest)
        if self._writes_files:
            incoming.write_files(self.connection.folder)
        local = self.head
        self._save(remote)
        if local is not None and local.scrubs != remote.scrubs:
            self._empty_derived()
            self._database.execute("UPDATE office_head SET is_scrub_due = true")

    def _empty_derived(self) -> None:
        """Empty this desk's derived tables. They may have people whom another desk has erased."""
        for table in reversed(TABLES):  # a trigger may write to an earlier table
            if Holds.DERIVED in table.holds and not table.key and table != replica.RECORDS:
                self._database.execute(f"DELETE FROM {table.name}")  # noqa: S608

    def _publish(self, page: pb.ReadRecordsResponse, remote: Head, discarded: list[Head]) -> None:
        """Make this copy the cluster's store. Desks at the `discarded` heads will take it over."""
        self._database.execute("DELETE FROM office_records")
        self._mark_indexed()
        self._save(remote._replace(revision=page.revision, digest=0))
        rows.log_all(self._database)
        outgoing = Outgoing(self._database, self.key)
        no_branding = pb.Branding(lacks_mail=True).SerializeToString()  # any settings replace it
        clearing = pb.StoreChanges(clear=bool(page.revision), public_record=no_branding)
        request = self._upload(clearing.SerializeToString(), outgoing.serialize())
        # Without a recipient, any recovery key in the cluster is that of another office key.
        recovery_key = None if remote.recipient else b""
        amendment = Amendment(lambda head: _in_service(head, discarded), recovery_key)
        self._commit(request, outgoing, amendment, may_merge=False)

    def _upload(self, first: bytes, pieces: Iterable[bytes]) -> pb.CommitRecordsRequest:
        """Upload all but the end of a commit's changes, and return its request."""
        request = pb.CommitRecordsRequest(request_id=os.urandom(_REQUEST_ID_BYTES))
        unsent = b""
        for piece in chain([first], pieces):
            unsent += piece
            while len(unsent) > MAX_PART_BYTES:
                self._put_part(request.request_id, request.parts, unsent[:MAX_PART_BYTES])
                request.parts += 1
                unsent = unsent[MAX_PART_BYTES:]
        request.changes = unsent
        return request

    def _put_part(self, request_id: bytes, number: int, part: bytes) -> None:
        try:
            is_stored = self.connection.call(
                lambda client: client.put_commit_part(request_id, number, part)
            )
        except Unknown as error:  # a part changes nothing
            raise errors.unavailable(error) from error
        if not is_stored:
            raise errors.over_quota()

    def _commit(
        self,
        request: pb.CommitRecordsRequest,
        outgoing: Outgoing,
        amendment: Amendment,
        *,
        may_merge: bool = True,
    ) -> None:
        """Send a commit, and merge the other desks' changes for as long as they overtake it."""
        if self.head and 0 < self.head.schema < len(MIGRATIONS):
            self._check_migration(self.connection)
        request.fences.extend(leases.fences(self.connection))
        if amendment.recovery_key is not None:
            request.recovery_key = amendment.recovery_key
        for _ in range(_MAX_CONFLICTS):
            local = self.head or Head()
            new = amendment.head(self._next_head(local, outgoing))
            request.revision = local.revision
            request.head = self.key.seal_head(new)
            if new.scrubs != local.scrubs:
                request.purge = True
            outcome = self._send(request)
            if outcome == pb.COMMIT_OUTCOME_DONE:
                self._save(new)
                self.connection.head = new
                return
            if outcome != pb.COMMIT_OUTCOME_CONFLICT or not may_merge:
                raise _refusal(outcome)
            self._merge(local, outgoing.footprint)
        raise errors.conflict()

    def _next_head(self, head: Head, outgoing: Outgoing) -> Head:
        record_count = len(outgoing.footprint)
        return head._replace(
            cluster=self.connection.cluster_id or head.cluster,
            revision=head.revision + 1 + record_count,  # as the cluster will count it
            digest=(head.digest + outgoing.added) % DIGEST_MODULUS,
            changed=int(time.time()) if record_count else head.changed,
            schema=len(MIGRATIONS),
        )

    def _merge(self, local: Head, unsent: Footprint) -> None:
        """Apply the other desks' changes, unless they conflict with the unsent ones (rule 2)."""
        page = self._read(local.revision)
        with suppress(MismatchError):
            if page.horizon <= local.revision:
                incoming = Incoming(self._database, self.key, local.digest, unsent)
                self._apply(page, incoming, min_revision=local.revision + 1)
                return
        raise errors.conflict()  # the next transaction begins with a read, which decides

    def _send(self, request: pb.CommitRecordsRequest) -> int:
        """Repeat a commit until its outcome is known. The cluster applies it at most once."""
        for attempt in range(_MAX_UNKNOWN):
            try:
                return self.connection.call(lambda client: client.commit_records(request))
            except Unknown:
                continue
            except LocalError:
                if attempt == 0:
                    raise
                break  # this attempt has failed, but an earlier one may have succeeded
        raise errors.outcome_unknown(request.request_id)

    def _read(self, after: int, timeout_s: float | None = None) -> pb.ReadRecordsResponse:
        page = self.connection.call(lambda client: client.read_records(after), timeout_s)
        self.connection.cluster_id = page.cluster_id
        self.connection.note_leases(page)
        return page

    def _head_of(self, page: pb.ReadRecordsResponse) -> Head:
        """Return a page's head. Raises unless it is this office's, and this version can use it."""
        head = self.key.open_head(page.head) if page.revision else Head()
        self.connection.head = head
        if head is None or head.revision != page.revision:
            self.connection.state = State.FOREIGN
            raise errors.foreign(self.connection.folder)
        if head.schema > len(MIGRATIONS):
            raise errors.newer_store(self.connection.folder)
        return head

    def _save(self, head: Head) -> None:
        self._database.execute(
            "INSERT INTO office_head (id, head) VALUES (1, ?1) ON CONFLICT DO UPDATE SET head = ?1",
            (head.written,),
        )

    def _mark_indexed(self) -> None:
        self._database.execute("REPLACE INTO office_records VALUES (x'', x'', x'')")

    def _note_state(self) -> None:
        is_in_service = (self.head or Head()).in_service == self.connection.cluster_id
        self.connection.state = State.CURRENT if is_in_service else State.RESTORED


def no_office() -> LocalError:
    """Return the error for a cluster that has no store."""
    problem = "this cluster has no shared office; share one with `quorate desk share`"
    return local_error(problem, code="share-none")


def _in_service(head: Head, discarded: Iterable[Head]) -> Head:
    """Return a head whose cluster may run jobs, and that replaces the discarded copies."""
    positions = [(copy.cluster, copy.revision) for copy in discarded]
    overrides = (*head.overrides, *positions)
    return head._replace(in_service=head.cluster, overrides=overrides[-_MAX_OVERRIDES:])


def _refusal(outcome: int) -> LocalError:
    if outcome == pb.COMMIT_OUTCOME_FENCED:
        return errors.lease_lost()
    if outcome == pb.COMMIT_OUTCOME_FULL:
        return errors.over_quota()
    return errors.conflict()
