"""The officers' store: opaque records with a revision, and leases. See `quorate/v1/store.proto`.

The officers' desks share their data through this store. They encrypt it, so to a node a record is
only an id and a value. `commands/office_store.py` passes their requests on to this file.

- A commit changes any number of records at once, if the store still has the revision that the desk
  has read. A commit that is too large for one log entry is first uploaded in parts.
- A change is a record's id followed by its value. The store keeps each record's latest change, in
  the order of the revisions. A desk catches up by reading pages of the changes after its revision.
- The horizon is the revision up to which deletions are forgotten. A desk that is further behind
  must read all records again.
- A lease is a named lock that expires. A commit may list leases as its `fences`, and is then
  rejected unless each still has the holder that it names.

Rule 1. A commit takes the next revision for itself, and one more for each record. So every change
        has a revision of its own, which is the cursor of a page.
Rule 2. A repeated commit is recognised by its request id. Once the id is forgotten, the commit's
        revision has passed, so it is never applied twice.
Rule 3. A deletion leaves a tombstone: the record's id without a value. Dropping a tombstone, or
        clearing the store, moves the horizon to that revision.
Rule 4. A lease or an upload lasts from its proposer's clock reading, because the cluster clock
        stands still while a majority proposes nothing. It ends by the cluster clock.
Rule 5. An expired lease keeps its holder until somebody else takes it, or the limit on leases
        evicts it.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from hashlib import sha256
from itertools import islice, pairwise
from typing import NamedTuple

from google.protobuf.message import DecodeError

from quorate_proto import store_limits as api
from quorate_proto.internal import snapshot_pb2
from quorate_proto.store_limits import MAX_STORE_BYTES, RECORD_ID_BYTES
from quorate_proto.v1 import store_pb2 as pb
from quorate_replication.state.collections import SortedMap, SortedView
from quorate_replication.state.limits import SnapshotError
from quorate_replication.state.outcome import Outcome

OVERHEAD_BYTES = 256
"""The memory that a record or a part takes besides its content. It counts towards the quotas."""
MAX_TOMBSTONES = 100_000
MAX_UPLOADED_BYTES = 128 << 20
MAX_UPLOADS = 100
UPLOAD_LIFETIME_US = 600 * 10**6
"""Counted from an upload's latest part."""
REMEMBERED_COMMITS = 1000
PAGE_BYTES = 2 << 20
SNAPSHOT_CHUNK_BYTES = 32 << 10
"""Part of the snapshot format, because replicas compare digests."""
_FRAMING_BYTES = 8
"""What a change takes in a page besides its own bytes."""

# Protobuf's wire format.
_WIRE_TYPE_MASK = 0x07
_HAS_LENGTH = 2  # the wire type of bytes and messages
_VARINT_CONTINUES = 0x80
_VARINT_VALUE_MASK = 0x7F
_MAX_VARINT_BITS = 64


class Lease(NamedTuple):
    """A lease's holder, and its end by the cluster clock."""

    holder: bytes
    end_us: int


class Upload(NamedTuple):
    """The parts of one commit, by number. It is never changed in place."""

    parts: Mapping[int, bytes]
    end_us: int

    @property
    def size(self) -> int:
        """The bytes that count towards the quota."""
        return sum(map(len, self.parts.values())) + OVERHEAD_BYTES * len(self.parts)


@dataclass(frozen=True, slots=True)
class Summary:
    """What the commits so far have set, besides the records."""

    revision: int = 0
    head: bytes = b""
    """What the desks authenticate the records with. Each commit replaces it; nodes only keep it."""
    horizon: int = 0
    """The latest revision whose deletions are forgotten (rule 3)."""
    recovery_key: bytes = b""
    public_record: bytes | None = None
    """The one record that anybody may read, or None if no commit has set it."""
    public_hash: bytes = b""

    def with_public_record(self, content: bytes) -> "Summary":
        """Return a copy with another public record."""
        return replace(self, public_record=content, public_hash=sha256(content).digest())


class ChangePage(NamedTuple):
    """One page of the store's changes."""

    changes: list[bytes]
    """Each is a record's id, followed by its value."""
    next_after: int
    """The revision after which more changes follow, or 0 on the last page."""


@dataclass(slots=True)
class _Changes:
    """A parsed `StoreChanges`. `records` maps each id to its change: that id, then the value."""

    records: dict[bytes, bytes]
    clear: bool = False
    public_record: bytes | None = None

    def merge(self, message: pb.StoreChanges) -> bool:
        """Add one piece of a `StoreChanges`. Return false if one of its records is malformed."""
        for record in message.records:
            record_id = record.id
            value = record.value
            if len(record_id) != RECORD_ID_BYTES or len(value) > api.MAX_RECORD_BYTES:
                return False
            self.records[record_id] = record_id + value
        if message.clear:
            self.clear = True
        if message.HasField("public_record"):
            self.public_record = message.public_record
        return True


@dataclass(frozen=True, slots=True)
class FrozenOfficeStore:
    """An immutable view of the store."""

    summary: Summary
    changes: SortedView[bytes]
    request_ids: tuple[bytes, ...]
    leases: Mapping[str, Lease]
    uploads: Mapping[bytes, Upload]

    def records(self) -> Iterator[snapshot_pb2.SnapshotRecord]:
        """Yield its records in a snapshot. An unused store has none."""
        summary = self.summary
        if summary.revision or self.leases:
            state = snapshot_pb2.StoreState(
                revision=summary.revision,
                head=summary.head,
                horizon=summary.horizon,
                recovery_key=summary.recovery_key,
                public_record=summary.public_record,
                request_ids=self.request_ids,
                leases=[
                    snapshot_pb2.LeaseState(name=name, holder=lease.holder, end_us=lease.end_us)
                    for name, lease in sorted(self.leases.items())
                ],
            )
            yield snapshot_pb2.SnapshotRecord(store=state)
        for keyed_changes in _chunks(self.changes.in_order()):
            chunk = snapshot_pb2.StoreChunk(
                revisions=[_revision_of(key) for key, _ in keyed_changes],
                changes=[change for _, change in keyed_changes],
            )
            yield snapshot_pb2.SnapshotRecord(store_chunk=chunk)
        for request_id, upload in sorted(self.uploads.items()):
            for number, content in sorted(upload.parts.items()):
                part = snapshot_pb2.StorePart(
                    request_id=request_id, number=number, content=content, end_us=upload.end_us
                )
                yield snapshot_pb2.SnapshotRecord(store_part=part)


class OfficeStore:
    """The records, the leases and the parts of unfinished commits."""

    def __init__(self) -> None:
        self.summary = Summary()
        self.size = 0
        """The bytes that count towards `MAX_STORE_BYTES`."""
        self.leases: dict[str, Lease] = {}
        self._changes = SortedMap[bytes]()  # by `_key`: each record's id, followed by its value
        self._keys: dict[bytes, str] = {}  # each record's key in `_changes`, by the record's id
        self._tombstones: dict[str, None] = {}  # their keys, oldest first
        self._request_ids: dict[bytes, None] = {}  # of the latest commits, oldest first
        self._uploads: dict[bytes, Upload] = {}

    # ------------------------------------------------------------------ reading

    def page(self, after: int) -> ChangePage:
        """Return the changes after a revision: up to `PAGE_BYTES`, and at least one."""
        changes = list[bytes]()
        bytes_left = PAGE_BYTES
        if after < self.summary.revision:
            for change in self._changes.after(_key(after)):
                bytes_left -= len(change) + _FRAMING_BYTES
                if bytes_left < 0 and changes:
                    last_id = changes[-1][:RECORD_ID_BYTES]
                    return ChangePage(changes, _revision_of(self._keys[last_id]))
                changes.append(change)
        return ChangePage(changes, 0)

    def running_leases(self, now_us: int) -> dict[str, Lease]:
        """Return the leases that have not expired, in the order of their names."""
        return {name: lease for name, lease in sorted(self.leases.items()) if lease.end_us > now_us}

    def next_end_us(self, now_us: int) -> int | None:
        """Return when the next lease or upload expires."""
        ends = [lease.end_us for lease in self.leases.values()]
        ends += [upload.end_us for upload in self._uploads.values()]
        return min((end_us for end_us in ends if end_us > now_us), default=None)

    def has_committed(self, request_id: bytes) -> bool:
        """Return whether one of the latest commits had this request id."""
        return request_id in self._request_ids

    def freeze(self) -> FrozenOfficeStore:
        """Return an immutable view."""
        return FrozenOfficeStore(
            self.summary,
            self._changes.freeze(),
            tuple(self._request_ids),
            dict(self.leases),
            dict(self._uploads),
        )

    # ------------------------------------------------------------------ leases and uploads

    def put_lease(self, command: pb.PutLeaseRequest, now_us: int, start_us: int) -> Outcome:
        """Take, renew or release a lease. The outcome says whether the caller holds it afterwards.

        `now_us` is the cluster clock, and `start_us` the time from which the lease lasts (rule 4).
        """
        if lease_error(command):
            return Outcome.MALFORMED
        name = command.lease.name
        holder = command.lease.holder
        is_holder = self._holds(command.lease)

        if not command.duration_ms:  # a release
            if is_holder:
                self.leases.pop(name, None)
            return Outcome.LEASE_NOT_HELD

        if not is_holder:
            running = self.running_leases(now_us)
            if command.renew or name in running or len(running) >= api.MAX_LEASES:
                return Outcome.LEASE_NOT_HELD
            if name not in self.leases and len(self.leases) >= api.MAX_LEASES:
                self.leases = running  # evicts the expired ones (rule 5)
        self.leases[name] = Lease(holder, start_us + 1000 * command.duration_ms)
        return Outcome.ACCEPTED

    def put_part(self, command: pb.PutCommitPartRequest, start_us: int) -> Outcome:
        """Store a part of a commit. `start_us` is the time from which the upload lasts (rule 4)."""
        if part_error(command):
            return Outcome.MALFORMED
        request_id = command.request_id
        if self.has_committed(request_id):  # a delayed copy of a part that was already used
            return Outcome.ACCEPTED

        parts = self._parts_of(request_id) | {command.number: command.content}
        uploads = self._uploads | {request_id: Upload(parts, start_us + UPLOAD_LIFETIME_US)}
        size = sum(upload.size for upload in uploads.values())
        if len(uploads) > MAX_UPLOADS or size > MAX_UPLOADED_BYTES:
            return Outcome.STORE_FULL
        self._uploads = uploads
        return Outcome.ACCEPTED

    def expire_uploads(self, now_us: int) -> None:
        """Drop the uploads that have expired."""
        if self._uploads:
            self._uploads = {
                request_id: upload
                for request_id, upload in self._uploads.items()
                if upload.end_us > now_us
            }

    def shift_ends(self, by_us: int) -> None:
        """Move the ends of leases and uploads with the clock, so that each keeps its time left."""
        for name, lease in self.leases.items():
            self.leases[name] = lease._replace(end_us=lease.end_us + by_us)
        for request_id, upload in self._uploads.items():
            self._uploads[request_id] = upload._replace(end_us=upload.end_us + by_us)

    def leave_cluster(self) -> None:
        """Drop the leases and uploads after a restore, because they belong to the old cluster."""
        self.leases = {}
        self._uploads = {}

    def _holds(self, lease: pb.StoreLease) -> bool:
        """Return whether a lease has this holder. It may have expired (rule 5)."""
        current = self.leases.get(lease.name)
        return current is not None and current.holder == lease.holder

    def _parts_of(self, request_id: bytes) -> dict[int, bytes]:
        """Return a new dict of the parts that a commit has uploaded so far, by number."""
        upload = self._uploads.get(request_id)
        return {} if upload is None else dict(upload.parts)

    # ------------------------------------------------------------------ committing

    def commit(self, command: pb.CommitRecordsRequest) -> Outcome:
        """Apply all of a commit's changes, or none."""
        if commit_error(command):
            return Outcome.MALFORMED
        if self.has_committed(command.request_id):
            return Outcome.ACCEPTED
        if not all(map(self._holds, command.fences)):
            return Outcome.LEASE_NOT_HELD
        if command.revision != self.summary.revision:
            return Outcome.REVISION_DIFFERS

        pieces = self._take_parts(command.request_id, command.parts)
        if pieces is None:
            return Outcome.PARTS_MISSING
        pieces.append(command.changes)
        changes = _parse_changes(pieces)
        if isinstance(changes, Outcome):
            return changes
        return self._commit_changes(command, changes)

    def _take_parts(self, request_id: bytes, count: int) -> deque[bytes] | None:
        """Remove an upload and return its first `count` parts. If one is missing, return None."""
        parts = self._parts_of(request_id)
        if not all(number in parts for number in range(count)):
            return None
        self._uploads.pop(request_id, None)
        return deque(parts[number] for number in range(count))

    def _commit_changes(self, command: pb.CommitRecordsRequest, changes: _Changes) -> Outcome:
        """Apply a commit's parsed changes, if the store has room for them."""
        # First find the size that the store would have after the commit.
        records = changes.records
        replaced_keys = list[str]()
        size = _size(records.values())
        if not changes.clear:
            replaced_keys = [key for key in map(self._keys.get, records) if key is not None]
            size += self.size - _size(self._changes[key] for key in replaced_keys)
        if size > max(MAX_STORE_BYTES, self.size):  # a store beyond the limit may still shrink
            return Outcome.STORE_FULL

        commit_revision = self.summary.revision + 1  # rule 1
        summary = replace(self.summary, revision=commit_revision + len(records), head=command.head)
        if changes.clear:
            self._changes = SortedMap[bytes]()
            self._keys = {}
            self._tombstones = {}
            summary = replace(summary, horizon=commit_revision)
        if changes.public_record is not None:
            summary = summary.with_public_record(changes.public_record)
        if command.HasField("recovery_key"):
            summary = replace(summary, recovery_key=command.recovery_key)
        self.summary = summary
        self.size = size

        # A changed record leaves its old place, and goes to the end under its new revision.
        self._remove(replaced_keys)
        self._append(range(commit_revision + 1, summary.revision + 1), records)
        self._drop_tombstones()
        self._remember_commit(command.request_id)
        if command.purge:  # the desk wants all earlier values gone, and uploads may hold some
            self._uploads = {}
        return Outcome.ACCEPTED

    def _remember_commit(self, request_id: bytes) -> None:
        self._request_ids[request_id] = None
        if len(self._request_ids) > REMEMBERED_COMMITS:
            oldest = next(iter(self._request_ids))
            del self._request_ids[oldest]

    def _append(self, revisions: Iterable[int], changes: Mapping[bytes, bytes]) -> None:
        """Add changes, given by record id, under revisions that follow all existing ones."""
        keys = list(map(_key, revisions))
        self._changes.extend(keys, list(changes.values()))
        self._keys.update(zip(changes, keys, strict=True))
        for key, change in zip(keys, changes.values(), strict=True):
            if len(change) == RECORD_ID_BYTES:  # an id without a value
                self._tombstones[key] = None

    def _remove(self, keys: list[str]) -> None:
        """Remove the changes with these keys. The caller updates `_keys`."""
        self._changes.delete_all(keys)
        for key in self._tombstones.keys() & keys:
            del self._tombstones[key]

    def _drop_tombstones(self) -> None:
        """Drop the oldest tombstones beyond the limit, and move the horizon (rule 3)."""
        excess = len(self._tombstones) - MAX_TOMBSTONES
        if excess <= 0:
            return
        oldest_keys = list(islice(self._tombstones, excess))
        for key in oldest_keys:
            record_id = self._changes[key]  # a tombstone is only its id
            del self._keys[record_id]
        self._remove(oldest_keys)
        self.summary = replace(self.summary, horizon=_revision_of(oldest_keys[-1]))

    # ------------------------------------------------------------------ loading

    def load(self, record: snapshot_pb2.SnapshotRecord) -> None:
        """Add a snapshot's record. Raises SnapshotError."""
        if record.HasField("store"):
            self._load_summary(record.store)
        elif record.HasField("store_chunk"):
            self._load_chunk(record.store_chunk)
        else:
            part = record.store_part
            parts = self._parts_of(part.request_id) | {part.number: part.content}
            self._uploads[part.request_id] = Upload(parts, part.end_us)

    def _load_summary(self, state: snapshot_pb2.StoreState) -> None:
        self.summary = Summary(state.revision, state.head, state.horizon, state.recovery_key)
        if state.HasField("public_record"):
            self.summary = self.summary.with_public_record(state.public_record)
        self._request_ids = dict.fromkeys(state.request_ids)
        self.leases = {lease.name: Lease(lease.holder, lease.end_us) for lease in state.leases}

    def _load_chunk(self, chunk: snapshot_pb2.StoreChunk) -> None:
        revisions = chunk.revisions[:]
        changes = chunk.changes[:]

        # The revisions ascend from the last one that was loaded, up to the store's own.
        last_key = next(reversed(self._keys.values()), _key(0))
        in_order = [_revision_of(last_key), *revisions, self.summary.revision + 1]
        if any(earlier >= later for earlier, later in pairwise(in_order)):
            raise SnapshotError("snapshot: the store's records are not in sorted order")
        if len(revisions) != len(changes) or min(map(len, changes), default=0) < RECORD_ID_BYTES:
            raise SnapshotError("snapshot: a record of the store is incomplete")

        by_id = {change[:RECORD_ID_BYTES]: change for change in changes}
        if len(by_id) < len(changes) or not self._keys.keys().isdisjoint(by_id):
            raise SnapshotError("snapshot: the store has a record twice")
        self._append(revisions, by_id)
        self.size += _size(changes)


def _key(revision: int) -> str:
    """Return a revision as a string that sorts like it."""
    return revision.to_bytes(8).hex()


def _revision_of(key: str) -> int:
    """Return the revision that `_key` has turned into this string."""
    return int(key, 16)


def _size(changes: Iterable[bytes]) -> int:
    """Return what changes count towards the quota. A tombstone is free."""
    return sum(length + OVERHEAD_BYTES for length in map(len, changes) if length > RECORD_ID_BYTES)


def _parse_changes(pieces: deque[bytes]) -> _Changes | Outcome:
    """Parse a `StoreChanges` that is cut into pieces at any bytes, or return why it is rejected.

    Each piece is freed once it is parsed. Joining them first would take four times the memory.
    """
    changes = _Changes({})
    record_count = 0
    unparsed = b""  # the start of a field that the next piece continues
    while pieces:
        content = unparsed + pieces.popleft()
        end = _end_of_whole_fields(content)
        unparsed = content[end:]
        try:
            message = pb.StoreChanges.FromString(content[:end])
        except DecodeError:
            return Outcome.MALFORMED

        record_count += len(message.records)
        if record_count > api.MAX_COMMIT_RECORDS:
            return Outcome.STORE_FULL
        if not changes.merge(message):
            return Outcome.MALFORMED
        if len(unparsed) > 2 * api.MAX_RECORD_BYTES:  # no valid field is that long
            return Outcome.MALFORMED

    has_repeated_id = len(changes.records) < record_count
    is_public_record_too_long = len(changes.public_record or b"") > api.MAX_PUBLIC_RECORD_BYTES
    if unparsed or has_repeated_id or is_public_record_too_long:
        return Outcome.MALFORMED
    return changes


def _end_of_whole_fields(content: bytes) -> int:
    """Return where the last complete field of a `StoreChanges` ends.

    Each field is a tag of one byte and a varint, which is the value or the length of what follows.
    """
    end = 0
    with suppress(IndexError):  # the content ends here, or within a varint
        while True:
            varint, field_end = _read_varint(content, end + 1)
            wire_type = content[end] & _WIRE_TYPE_MASK
            if wire_type == _HAS_LENGTH:
                field_end += varint
            if field_end > len(content):
                break
            end = field_end
    return end


def _read_varint(content: bytes, offset: int) -> tuple[int, int]:
    """Return the varint at an offset, and the offset after it. Raises IndexError if it is cut."""
    value = 0
    shift = 0
    while content[offset] & _VARINT_CONTINUES and shift < _MAX_VARINT_BITS:
        value |= (content[offset] & _VARINT_VALUE_MASK) << shift
        offset += 1
        shift += 7
    value |= content[offset] << shift
    return value, offset + 1


def _chunks(keyed_changes: Iterable[tuple[str, bytes]]) -> Iterator[list[tuple[str, bytes]]]:
    """Yield the changes with their keys, in lists of about `SNAPSHOT_CHUNK_BYTES`."""
    chunk = list[tuple[str, bytes]]()
    chunk_bytes = 0
    for key, change in keyed_changes:
        chunk.append((key, change))
        chunk_bytes += len(change)
        if chunk_bytes >= SNAPSHOT_CHUNK_BYTES:
            yield chunk
            chunk = []
            chunk_bytes = 0
    if chunk:
        yield chunk


# ---------------------------------------------------------------------- well-formed requests

_BAD_REQUEST_ID = f"request_id must have {api.REQUEST_ID_BYTES} bytes"
_BAD_LEASE = (
    f"a lease needs a name of 1 to {api.MAX_LEASE_NAME_BYTES} bytes, and a holder of "
    f"{api.HOLDER_BYTES} bytes"
)


def lease_error(request: pb.PutLeaseRequest) -> str:
    """Return why a request for a lease is malformed, or ""."""
    if request.duration_ms > api.MAX_LEASE_MS:
        return f"duration_ms must be at most {api.MAX_LEASE_MS}"
    return "" if _is_lease(request.lease) else _BAD_LEASE


def part_error(request: pb.PutCommitPartRequest) -> str:
    """Return why a request to upload a part is malformed, or ""."""
    if len(request.content) > api.MAX_PART_BYTES:
        return f"content must have at most {api.MAX_PART_BYTES} bytes"
    if request.number >= api.MAX_PARTS:
        return f"a commit has at most {api.MAX_PARTS} parts"
    return "" if len(request.request_id) == api.REQUEST_ID_BYTES else _BAD_REQUEST_ID


def commit_error(request: pb.CommitRecordsRequest) -> str:
    """Return why a request is malformed, or "". Its changes are checked when it is applied."""
    if not 0 < len(request.head) <= api.MAX_HEAD_BYTES:
        return f"head must have 1 to {api.MAX_HEAD_BYTES} bytes"
    if len(request.changes) > api.MAX_PART_BYTES:
        return f"changes must have at most {api.MAX_PART_BYTES} bytes; upload the rest as parts"
    if len(request.recovery_key) > api.MAX_RECOVERY_KEY_BYTES:
        return f"recovery_key must have at most {api.MAX_RECOVERY_KEY_BYTES} bytes"
    if len(request.fences) > api.MAX_LEASES:
        return f"a commit has at most {api.MAX_LEASES} fences"
    if not all(map(_is_lease, request.fences)):
        return _BAD_LEASE
    return "" if len(request.request_id) == api.REQUEST_ID_BYTES else _BAD_REQUEST_ID


def _is_lease(lease: pb.StoreLease) -> bool:
    has_name = 0 < len(lease.name.encode()) <= api.MAX_LEASE_NAME_BYTES
    return has_name and len(lease.holder) == api.HOLDER_BYTES
