"""Keeps a store a copy of the cluster's records.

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
from quorate_office.store.schema import MIGRATIONS, TABLES, replica
from quorate_office.store.schema.electorates import KEEP_SECRET
from quorate_office.store.schema.table import Holds, Table
from quorate_proto.store_limits import MAX_PART_BYTES
from quorate_proto.v1 import store_pb2 as pb

_REQUEST_ID_BYTES = 16
_MAX_CONFLICTS = 50
_MAX_UNKNOWN = 3
_MAX_OVERRIDES = 6

Writing = Callable[[], AbstractContextManager[sqlite3.Connection]]
"""Begins a local transaction."""


class Amendment(NamedTuple):
    """What a commit changes besides records.

    Attributes:
        head: changes the head.
        recovery_key: replaces the cluster's encrypted copy of the office key.
    """

    head: Callable[[Head], Head] = lambda head: head
    recovery_key: bytes | None = None


class Replica:
    """A store's copy, on one of its connections. Everything raises LocalError.

    Methods without `writing` work in the current transaction.
    """

    def __init__(
        self, database: sqlite3.Connection, key: OfficeKey, connection: Connection
    ) -> None:
        self._database = database
        self.key = key
        self.connection = connection

    @property
    def head(self) -> Head | None:
        """The copy's head. None if it has never read the cluster."""
        found = self._database.execute("SELECT head FROM office_head").fetchall()
        return Head.read(found[0][0]) if found else None

    @property
    def _is_indexed(self) -> bool:
        """A backup and a repair keep the head, but no index."""
        return bool(
            self._database.execute("SELECT 1 FROM office_records WHERE id = x''").fetchall()
        )

    def catch_up(self, writing: Writing, timeout_s: float | None = None) -> None:
        """Read the cluster's changes. If the cluster has no office, this copy becomes it."""
        own = self.head if self._is_indexed else None
        page = self._read(own.revision if own else 0, timeout_s)
        if own is None or self._head_of(page) != own:
            with writing():
                if (own, own is not None) != (self.head, self._is_indexed):
                    page = self._read(self.head.revision if self.head and self._is_indexed else 0)
                self._follow(page)
        self._note_state()

    def commit(self, amendment: Amendment | None = None, problem: LocalError | None = None) -> None:
        """Commit the changed rows to the cluster. If there are any, `problem` prevents that."""
        outgoing = Outgoing(self._database, self.key)
        pieces = outgoing.serialize()
        if (first := next(pieces, b"")) or amendment:
            if problem is not None:
                raise problem
            if self.head is None or not self._is_indexed:
                raise errors.diverged(self.connection.folder)
            self._commit(self._upload(first, pieces), outgoing, amendment or Amendment())

    def choose(self, *, own: bool) -> None:
        """Replace the cluster's store by this copy, or the reverse, and put it into service."""
        page = self._read(0)
        former = self.head
        theirs = self.key.open_head(page.head) or Head(page.cluster_id, page.revision)
        passed = [former] if former else []
        if own:
            scrubs = max(each.scrubs for each in (theirs, *passed)) + 1
            self._publish(page, theirs._replace(scrubs=scrubs), [theirs, *passed])
        elif not page.revision:
            raise no_office()
        else:
            opened = self._database.execute("SELECT * FROM openings").fetchall()  # write-once
            secrets = self._database.execute("SELECT * FROM electorates").fetchall()
            try:
                self._replace_copy(page, theirs)
            except MismatchError:
                problem = (
                    "the servers' copy of this office is incomplete, or was tampered with; tell "
                    "the person who runs them, and use a desk that has the data"
                )
                raise local_error(problem, code="store-untrusted") from None
            self._database.executemany("INSERT OR IGNORE INTO openings VALUES (?, ?)", opened)
            self._database.executemany(KEEP_SECRET, secrets)
            self.commit(Amendment(lambda head: _in_service(head, passed)))
        self._note_state()

    def read_rows(self, table: Table) -> list[rows.Row]:
        """Return a table's rows as the cluster has them, unverified. The copy stays as it is."""
        found = dict[bytes, rows.Row]()
        after = 0
        while True:
            page = self._read(after)
            for record in page.records:
                found.pop(record.id, None)
                if opened := self.key.open(record.id, record.value):
                    each, row = rows.decode(opened[0])
                    found.update({record.id: row} if each.table == table else {})
            if not (after := page.next):
                return [*found.values()]

    def _follow(self, page: pb.ReadRecordsResponse) -> None:
        """Apply rules 3 and 4 to the first page of the changes since the copy's head."""
        own = self.head
        theirs = self._head_of(page)
        try:
            if own is None:
                self._begin(page, theirs)
            elif not self._is_indexed:
                is_as_new = bool(page.revision) and theirs.revision >= own.revision
                if not is_as_new and not theirs.replaces(own):
                    raise MismatchError  # noqa: TRY301
                self._replace_copy(page, theirs)
            elif theirs != own and not self._try_changes(page, own):
                is_far_behind = own.revision < page.horizon <= theirs.revision
                if not (is_far_behind and theirs.cluster == own.cluster) and not theirs.replaces(
                    own
                ):
                    raise MismatchError  # noqa: TRY301
                self._replace_copy(self._read(0), theirs)
        except MismatchError:
            self.connection.state = State.DIVERGED
            self.connection.diverged = own
            raise errors.diverged(self.connection.folder) from None

    def _begin(self, page: pb.ReadRecordsResponse, theirs: Head) -> None:
        digest = digest_of_rows(self._database, self.key)
        if page.revision and digest in {0, theirs.digest}:
            self._replace_copy(page, theirs)
        elif theirs.digest:
            raise MismatchError
        else:
            try:
                self._publish(page, theirs, [theirs] if page.revision else [])
            except errors.StoreConflictError:  # another desk has begun in the same moment
                page = self._read(0)
                self._database.execute("DELETE FROM office_head")
                self._begin(page, self._head_of(page))

    def _try_changes(self, page: pb.ReadRecordsResponse, own: Head) -> bool:
        if not page.horizon <= own.revision < page.revision:
            return False
        self._database.execute("SAVEPOINT changes")
        try:
            self._apply(page, Incoming(self._database, self.key, own.digest), own.revision + 1)
        except MismatchError:
            self._database.execute("ROLLBACK TO changes")
            return False
        finally:
            self._database.execute("RELEASE changes")
        return True

    def _replace_copy(self, page: pb.ReadRecordsResponse, theirs: Head) -> None:
        had_head = self.head is not None
        incoming = Incoming(self._database, self.key, 0)
        self._empty_derived()
        incoming.clear()
        self._apply(page, incoming, theirs.revision)
        self._mark_indexed()
        self._database.execute("UPDATE office_head SET is_scrub_due = ?", (had_head,))

    def _apply(self, page: pb.ReadRecordsResponse, incoming: Incoming, least: int) -> None:
        """Apply a page and all that follow it. The last must have at least the revision `least`."""
        while True:
            theirs = self._head_of(page)
            incoming.apply(page.records)
            if not page.next:
                break
            page = self._read(page.next)
        if theirs.revision < least:
            raise MismatchError
        incoming.finish(theirs.digest, self.connection.folder)
        is_scrubbed = theirs.scrubs != (self.head or theirs).scrubs
        self._save(theirs)
        if is_scrubbed:
            self._empty_derived()
            self._database.execute("UPDATE office_head SET is_scrub_due = true")

    def _empty_derived(self) -> None:
        """They may have people who were erased at another desk."""
        for table in reversed(TABLES):  # a trigger may write to an earlier table
            if Holds.DERIVED in table.holds and not table.key and table != replica.RECORDS:
                self._database.execute(f"DELETE FROM {table.name}")  # noqa: S608

    def _publish(self, page: pb.ReadRecordsResponse, theirs: Head, passed: list[Head]) -> None:
        """Make this copy the cluster's store."""
        self._database.execute("DELETE FROM office_records")
        self._mark_indexed()
        self._save(theirs._replace(revision=page.revision, digest=0))
        rows.log_all(self._database)
        outgoing = Outgoing(self._database, self.key)
        unset = pb.Branding(lacks_mail=True).SerializeToString()  # any settings replace it
        clearing = pb.StoreChanges(clear=bool(page.revision), public_record=unset)
        request = self._upload(clearing.SerializeToString(), outgoing.serialize())
        amendment = Amendment(
            lambda head: _in_service(head, passed), None if theirs.recipient else b""
        )
        self._commit(request, outgoing, amendment, may_merge=False)

    def _upload(self, first: bytes, pieces: Iterable[bytes]) -> pb.CommitRecordsRequest:
        """Upload all but the end of a commit's changes, and return its request."""
        request = pb.CommitRecordsRequest(request_id=os.urandom(_REQUEST_ID_BYTES))
        left = b""
        for piece in chain([first], pieces):
            left += piece
            while len(left) > MAX_PART_BYTES:
                self._put_part(request.request_id, request.parts, left[:MAX_PART_BYTES])
                request.parts, left = request.parts + 1, left[MAX_PART_BYTES:]
        request.changes = left
        return request

    def _put_part(self, request_id: bytes, number: int, part: bytes) -> None:
        try:
            is_stored = self.connection.call(
                lambda it: it.put_commit_part(request_id, number, part)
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
        request.fences.extend(leases.fences(self.connection))
        if amendment.recovery_key is not None:
            request.recovery_key = amendment.recovery_key
        for _ in range(_MAX_CONFLICTS):
            own = self.head or Head()
            new = amendment.head(
                own._replace(
                    cluster=self.connection.cluster_id or own.cluster,
                    revision=own.revision + 1 + len(outgoing.footprint),
                    digest=(own.digest + outgoing.added) % DIGEST_MODULUS,
                    changed=int(time.time()) if len(outgoing.footprint) else own.changed,
                    schema=len(MIGRATIONS),
                )
            )
            request.revision, request.head = own.revision, self.key.seal_head(new)
            request.purge |= new.scrubs != own.scrubs
            if (outcome := self._send(request)) == pb.COMMIT_OUTCOME_DONE:
                self._save(new)
                self.connection.head = new
                return
            if outcome != pb.COMMIT_OUTCOME_CONFLICT or not may_merge:
                raise _refusal(outcome)
            self._merge(own, outgoing.footprint)
        raise errors.conflict()

    def _merge(self, own: Head, unsent: Footprint) -> None:
        """Apply rule 2."""
        page = self._read(own.revision)
        with suppress(MismatchError):
            if page.horizon <= own.revision:
                incoming = Incoming(self._database, self.key, own.digest, unsent)
                self._apply(page, incoming, own.revision + 1)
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
                if not attempt:
                    raise
                break
        raise errors.outcome_unknown(request.request_id)

    def _read(self, after: int, timeout_s: float | None = None) -> pb.ReadRecordsResponse:
        page = self.connection.call(lambda client: client.read_records(after), timeout_s)
        self.connection.cluster_id = page.cluster_id
        self.connection.leases = {each.name: each.holder for each in page.leases}
        return page

    def _head_of(self, page: pb.ReadRecordsResponse) -> Head:
        head = self.key.open_head(page.head) if page.revision else Head()
        self.connection.head = head
        if head is None or head.revision != page.revision:
            self.connection.state = State.FOREIGN
            raise errors.foreign(self.connection.folder)
        if head.schema > len(MIGRATIONS):
            problem = (
                f"a newer version of Quorate has written {self.connection.folder}; upgrade this one"
            )
            raise local_error(problem, code="store-newer", file=self.connection.folder)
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


def _in_service(head: Head, passed: Iterable[Head]) -> Head:
    overrides = (*head.overrides, *((each.cluster, each.revision) for each in passed))
    return head._replace(in_service=head.cluster, overrides=overrides[-_MAX_OVERRIDES:])


def _refusal(outcome: int) -> LocalError:
    if outcome == pb.COMMIT_OUTCOME_FENCED:
        return errors.lease_lost()
    return errors.over_quota() if outcome == pb.COMMIT_OUTCOME_FULL else errors.conflict()
