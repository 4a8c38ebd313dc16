"""The officers' store: opaque records with a revision, and leases. See `quorate/v1/store.proto`.

Rule 1. A commit takes the next revision for itself, and one more for each record. So every change
        has a revision of its own, which is the cursor of a page.
Rule 2. A repeated commit is recognised by its request id. Once the id is forgotten, the commit's
        revision has passed, so it is never applied twice.
Rule 3. A deletion leaves a tombstone. Dropping one, or clearing the store, moves the horizon to
        that revision.
Rule 4. A lease or an upload lasts from its proposer's clock reading, because the cluster clock
        is frozen while a majority proposes nothing. It ends by the cluster clock.
Rule 5. An expired lease keeps its holder until somebody else takes it, or needs its room.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from hashlib import sha256
from itertools import islice
from operator import lt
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
"""From an upload's latest part."""
REMEMBERED_COMMITS = 1000
PAGE_BYTES = 2 << 20
SNAPSHOT_CHUNK_BYTES = 32 << 10
"""Part of the snapshot format, because replicas compare digests."""
_HAS_LENGTH, _MAX_VARINT_BITS = 2, 64  # of protobuf's wire format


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
    horizon: int = 0
    recovery_key: bytes = b""
    public_record: bytes | None = None
    public_hash: bytes = b""

    def with_public_record(self, content: bytes) -> "Summary":
        """Return a copy with another public record."""
        return replace(self, public_record=content, public_hash=sha256(content).digest())


class ChangePage(NamedTuple):
    """Changes, each an id followed by its value, and the revision after which more follow, or 0."""

    changes: list[bytes]
    next_after: int


@dataclass(slots=True)
class _Changes:
    """A parsed `StoreChanges`. `records` are by id, each as in `ChangePage`."""

    records: dict[bytes, bytes]
    clear: bool = False
    public_record: bytes | None = None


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
        for some in _chunks(self.changes.in_order()):
            chunk = snapshot_pb2.StoreChunk(
                revisions=[int(key, 16) for key, _ in some], changes=[change for _, change in some]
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
        self._keys: dict[bytes, str] = {}  # by id
        self._tombstones: dict[str, None] = {}  # their keys, oldest first
        self._request_ids: dict[bytes, None] = {}  # oldest first
        self._uploads: dict[bytes, Upload] = {}

    # ------------------------------------------------------------------ reading

    def page(self, after: int) -> ChangePage:
        """Return the changes after a revision: up to `PAGE_BYTES`, and at least one."""
        changes = list[bytes]()
        room = PAGE_BYTES
        if after < self.summary.revision:
            for change in self._changes.after(_key(after)):
                room -= len(change) + 8  # with its framing
                if room < 0 and changes:
                    return ChangePage(changes, int(self._keys[changes[-1][:RECORD_ID_BYTES]], 16))
                changes.append(change)
        return ChangePage(changes, 0)

    def running_leases(self, now_us: int) -> dict[str, Lease]:
        """Return the leases that have not expired, in the order of their names."""
        return {name: each for name, each in sorted(self.leases.items()) if each.end_us > now_us}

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
        """Take, renew or release a lease. `start_us` is as in rule 4."""
        if lease_error(command):
            return Outcome.MALFORMED
        name = command.lease.name
        holder = command.lease.holder
        is_own = self._holds(command.lease)
        if not command.duration_ms:
            if is_own:
                self.leases.pop(name, None)
            return Outcome.LEASE_NOT_HELD
        if not is_own:
            running = self.running_leases(now_us)
            if command.renew or name in running or len(running) >= api.MAX_LEASES:
                return Outcome.LEASE_NOT_HELD
            if name not in self.leases and len(self.leases) >= api.MAX_LEASES:
                self.leases = running
        self.leases[name] = Lease(holder, start_us + 1000 * command.duration_ms)
        return Outcome.ACCEPTED

    def put_part(self, command: pb.PutCommitPartRequest, start_us: int) -> Outcome:
        """Store a part of a commit. `start_us` is as in rule 4."""
        if part_error(command):
            return Outcome.MALFORMED
        request_id = command.request_id
        if self.has_committed(request_id):  # a late copy
            return Outcome.ACCEPTED
        known = self._uploads.get(request_id)
        parts = {**(known.parts if known else {}), command.number: command.content}
        uploads = {**self._uploads, request_id: Upload(parts, start_us + UPLOAD_LIFETIME_US)}
        size = sum(upload.size for upload in uploads.values())
        if len(uploads) > MAX_UPLOADS or size > MAX_UPLOADED_BYTES:
            return Outcome.STORE_FULL
        self._uploads = uploads
        return Outcome.ACCEPTED

    def expire_uploads(self, now_us: int) -> None:
        """Drop the uploads that have expired."""
        if self._uploads:
            self._uploads = {key: of for key, of in self._uploads.items() if of.end_us > now_us}

    def shift_ends(self, by_us: int) -> None:
        """Move the ends of leases and uploads with the clock, so that each keeps its time left."""
        for name, lease in self.leases.items():
            self.leases[name] = lease._replace(end_us=lease.end_us + by_us)
        for request_id, upload in self._uploads.items():
            self._uploads[request_id] = upload._replace(end_us=upload.end_us + by_us)

    def leave_cluster(self) -> None:
        """Drop the leases and uploads, whose desks belong to the former cluster."""
        self.leases = {}
        self._uploads = {}

    def _holds(self, lease: pb.StoreLease) -> bool:
        known = self.leases.get(lease.name)
        return known is not None and known.holder == lease.holder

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
        return changes if isinstance(changes, Outcome) else self._commit_changes(command, changes)

    def _take_parts(self, request_id: bytes, count: int) -> deque[bytes] | None:
        """Remove an upload and return its parts, unless one is missing."""
        parts = self._uploads.get(request_id, Upload({}, 0)).parts
        if not all(number in parts for number in range(count)):
            return None
        self._uploads.pop(request_id, None)
        return deque(parts[number] for number in range(count))

    def _commit_changes(self, command: pb.CommitRecordsRequest, changes: _Changes) -> Outcome:
        records = changes.records
        replaced = [] if changes.clear else list(filter(None, map(self._keys.get, records)))
        kept = 0 if changes.clear else self.size - _size(map(self._changes.__getitem__, replaced))
        size = kept + _size(records.values())
        if size > max(MAX_STORE_BYTES, self.size):
            return Outcome.STORE_FULL
        own = self.summary.revision + 1
        summary = replace(self.summary, revision=own + len(records), head=command.head)
        if changes.clear:
            self._changes = SortedMap[bytes]()
            self._keys = {}
            self._tombstones = {}
            summary = replace(summary, horizon=own)
        if changes.public_record is not None:
            summary = summary.with_public_record(changes.public_record)
        if command.HasField("recovery_key"):
            summary = replace(summary, recovery_key=command.recovery_key)
        self.summary = summary
        self.size = size
        self._remove(replaced)
        self._append(range(own + 1, summary.revision + 1), records)
        self._drop_tombstones()
        self._request_ids[command.request_id] = None
        if len(self._request_ids) > REMEMBERED_COMMITS:
            del self._request_ids[next(iter(self._request_ids))]
        if command.purge:
            self._uploads = {}  # they may hold earlier values
        return Outcome.ACCEPTED

    def _append(self, revisions: Iterable[int], changes: Mapping[bytes, bytes]) -> None:
        keys = list(map(_key, revisions))
        self._changes.extend(keys, list(changes.values()))
        self._keys.update(zip(changes, keys, strict=True))
        for key, change in zip(keys, changes.values(), strict=True):
            if len(change) == RECORD_ID_BYTES:
                self._tombstones[key] = None

    def _remove(self, keys: list[str]) -> None:
        self._changes.delete_all(keys)
        for key in self._tombstones.keys() & keys:
            del self._tombstones[key]

    def _drop_tombstones(self) -> None:
        if (excess := len(self._tombstones) - MAX_TOMBSTONES) > 0:
            oldest = list(islice(self._tombstones, excess))
            for key in oldest:
                del self._keys[self._changes[key]]  # a tombstone is only its id
            self._remove(oldest)
            self.summary = replace(self.summary, horizon=int(oldest[-1], 16))

    # ------------------------------------------------------------------ loading

    def load(self, record: snapshot_pb2.SnapshotRecord) -> None:
        """Add a snapshot's record. Raises SnapshotError."""
        if record.HasField("store"):
            self._load_summary(record.store)
        elif record.HasField("store_chunk"):
            self._load_chunk(record.store_chunk)
        else:
            part = record.store_part
            known = self._uploads.get(part.request_id)
            parts = {**(known.parts if known else {}), part.number: part.content}
            self._uploads[part.request_id] = Upload(parts, part.end_us)

    def _load_summary(self, state: snapshot_pb2.StoreState) -> None:
        self.summary = Summary(state.revision, state.head, state.horizon, state.recovery_key)
        if state.HasField("public_record"):
            self.summary = self.summary.with_public_record(state.public_record)
        self._request_ids = dict.fromkeys(state.request_ids)
        self.leases = {each.name: Lease(each.holder, each.end_us) for each in state.leases}

    def _load_chunk(self, chunk: snapshot_pb2.StoreChunk) -> None:
        revisions = chunk.revisions[:]
        changes = chunk.changes[:]
        last = int(next(reversed(self._keys.values()), "0"), 16)
        if not all(map(lt, (last, *revisions), (*revisions, self.summary.revision + 1))):
            raise SnapshotError("snapshot: the store's records are not in sorted order")
        if len(revisions) != len(changes) or min(map(len, changes), default=0) < RECORD_ID_BYTES:
            raise SnapshotError("snapshot: a record of the store is incomplete")
        by_id = {change[:RECORD_ID_BYTES]: change for change in changes}
        if len(by_id) < len(changes) or any(map(self._keys.__contains__, by_id)):
            raise SnapshotError("snapshot: the store has a record twice")
        self._append(revisions, by_id)
        self.size += _size(changes)


def _key(revision: int) -> str:
    """Return a revision as a string that sorts like it."""
    return revision.to_bytes(8).hex()


def _size(changes: Iterable[bytes]) -> int:
    """Return what changes count towards the quota. A tombstone is free."""
    return sum(length + OVERHEAD_BYTES for length in map(len, changes) if length > RECORD_ID_BYTES)


def _parse_changes(pieces: deque[bytes]) -> _Changes | Outcome:
    """Parse a `StoreChanges` that is cut anywhere, or return why it is rejected.

    Each piece is freed once it is parsed. Joining them first would take four times the memory.
    """
    changes = _Changes({})
    count = 0
    rest = b""
    while pieces:
        content = rest + pieces.popleft()
        end = _end_of_whole_fields(content)
        try:
            some, rest = pb.StoreChanges.FromString(content[:end]), content[end:]
        except DecodeError:
            return Outcome.MALFORMED
        if (count := count + len(some.records)) > api.MAX_COMMIT_RECORDS:
            return Outcome.STORE_FULL
        for record in some.records:
            record_id = record.id
            value = record.value
            if len(record_id) != RECORD_ID_BYTES or len(value) > api.MAX_RECORD_BYTES:
                return Outcome.MALFORMED
            changes.records[record_id] = record_id + value
        changes.clear |= some.clear
        if some.HasField("public_record"):
            changes.public_record = some.public_record
        if len(rest) > 2 * api.MAX_RECORD_BYTES:
            break
    is_too_long = len(changes.public_record or b"") > api.MAX_PUBLIC_RECORD_BYTES
    return Outcome.MALFORMED if rest or is_too_long or len(changes.records) < count else changes


def _end_of_whole_fields(content: bytes) -> int:
    """Return where the last complete field of a `StoreChanges` ends.

    Each field is a tag of one byte and a varint, which is the value or the length of what follows.
    """
    end = 0
    with suppress(IndexError):
        while True:
            at = end + 1
            number = 0
            shift = 0
            while content[at] & 0x80 and shift < _MAX_VARINT_BITS:
                at, number, shift = at + 1, number | (content[at] & 0x7F) << shift, shift + 7
            at += 1 + (number | content[at] << shift if content[end] & 7 == _HAS_LENGTH else 0)
            if at > len(content):
                break
            end = at
    return end


def _chunks(changes: Iterable[tuple[str, bytes]]) -> Iterator[list[tuple[str, bytes]]]:
    some = list[tuple[str, bytes]]()
    room = SNAPSHOT_CHUNK_BYTES
    for change in changes:
        some.append(change)
        room -= len(change[1])
        if room <= 0:
            yield some
            some = []
            room = SNAPSHOT_CHUNK_BYTES
    if some:
        yield some


# ---------------------------------------------------------------------- well-formed requests

_REQUEST_ID = f"request_id must have {api.REQUEST_ID_BYTES} bytes"
_LEASE = (
    f"a lease needs a name of 1 to {api.MAX_LEASE_NAME_BYTES} bytes, and a holder of "
    f"{api.HOLDER_BYTES} bytes"
)


def lease_error(request: pb.PutLeaseRequest) -> str:
    """Return why a request is malformed, or ""."""
    if request.duration_ms > api.MAX_LEASE_MS:
        return f"duration_ms must be at most {api.MAX_LEASE_MS}"
    return "" if _is_lease(request.lease) else _LEASE


def part_error(request: pb.PutCommitPartRequest) -> str:
    """Return why a request is malformed, or ""."""
    if len(request.content) > api.MAX_PART_BYTES:
        return f"content must have at most {api.MAX_PART_BYTES} bytes"
    if request.number >= api.MAX_PARTS:
        return f"a commit has at most {api.MAX_PARTS} parts"
    return "" if len(request.request_id) == api.REQUEST_ID_BYTES else _REQUEST_ID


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
        return _LEASE
    return "" if len(request.request_id) == api.REQUEST_ID_BYTES else _REQUEST_ID


def _is_lease(lease: pb.StoreLease) -> bool:
    has_name = 0 < len(lease.name.encode()) <= api.MAX_LEASE_NAME_BYTES
    return has_name and len(lease.holder) == api.HOLDER_BYTES
