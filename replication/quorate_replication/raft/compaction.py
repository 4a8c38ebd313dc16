"""Log compaction: writing snapshots, sending them to followers, and installing them.

A snapshot is the whole state as of one entry, and replaces the log up to that entry. `Snapshotter`
writes this member's snapshots and installs a leader's. `SnapshotSender` sends the leader's to a
follower that needs entries which are no longer in the log.

Rule 1: the log is compacted only up to a durable snapshot. Entries that a connected follower is
about to need are kept, unless they are too large.
Rule 2: the Raft thread only freezes the state. Encoding, checking, writing and reading run in the
background. An idle member writes no snapshot.
Rule 3: a leader's snapshot is verified in full before it replaces ours, and is never installed over
a newer state.
Rule 4: snapshots can wait. Without descriptors or memory, a due snapshot is retried later and an
incoming one is refused. The log continues.
"""

import logging
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any, NamedTuple

from quorate_replication.engine import StateMachine
from quorate_replication.errors import is_resource_exhaustion
from quorate_replication.raft.pysyncobj.core import RaftCore, has_entry
from quorate_replication.runtime import Job, JobRunner
from quorate_replication.storage.disk import ReadFile
from quorate_replication.storage.snapshots import (
    INCOMING,
    SnapshotDamaged,
    SnapshotHeader,
    SnapshotReceiver,
    SnapshotStore,
)
from quorate_replication.transport.messages import AppendReply, SnapshotChunk, SnapshotReply

log = logging.getLogger(__name__)


CHUNK_BYTES = 128 * 1024
MAX_INFLIGHT_CHUNKS = 4
RESEND_AFTER_S = 3.0
"""The wait for an acknowledgement, and the pause before a transfer starts again."""
STALL_TIMEOUT_S = 120.0
"""A transfer without progress ends after this time. A follower must load the snapshot within it."""


@dataclass(slots=True)
class _Transfer:
    """A snapshot on its way to one follower."""

    file: ReadFile
    header: SnapshotHeader
    sent_bytes: int = 0
    acked_bytes: int = 0
    last_reply_at: float = 0.0
    last_progress_at: float = 0.0


class SnapshotSender:
    """The leader's side of InstallSnapshot: one transfer per follower.

    Rule 1: a transfer keeps its file open, because a newer snapshot may take the name.
    Rule 2: only a few chunks are in flight. Each acknowledgement releases more.
    Rule 3: unacknowledged chunks are resent after a timeout. After a complete transfer the last
    chunk is resent, and the follower replies with its position.
    Rule 4: a refused or stalled transfer ends, and restarts after a pause. A refusal also calls
    `refused` to request a new snapshot, because ours may be damaged.
    """

    def __init__(self, raft: RaftCore, store: SnapshotStore, refused: Callable[[], None]) -> None:
        self._raft = raft
        self._store = store
        self._on_refused = refused
        self._transfers: dict[str, _Transfer] = {}
        self._paused_until: dict[str, float] = {}

    @property
    def oldest_index(self) -> int | None:
        """The index of the oldest snapshot that is being sent. The log after it is still needed."""
        return min((transfer.header.index for transfer in self._transfers.values()), default=None)

    def send(self, peer: str) -> None:
        """Start or continue a follower's transfer."""
        transfer = self._transfers.get(peer) or self._begin(peer)
        if transfer is None:
            return

        now = self._raft.now()
        if now - transfer.last_progress_at > STALL_TIMEOUT_S:
            self._pause(peer)
            return
        if now - transfer.last_reply_at > RESEND_AFTER_S:
            transfer.last_reply_at = now
            # Rule 3: go back to the first unacknowledged byte, or at least to the last chunk.
            last_chunk_offset = max(0, transfer.header.size - CHUNK_BYTES)
            transfer.sent_bytes = min(transfer.acked_bytes, last_chunk_offset)

        while transfer.sent_bytes < transfer.header.size and _has_room(transfer):
            chunk = SnapshotChunk(
                term=self._raft.term,
                index=transfer.header.index,
                last_term=transfer.header.term,
                offset=transfer.sent_bytes,
                size=transfer.header.size,
                data=transfer.file.read(transfer.sent_bytes, CHUNK_BYTES),
            )
            if not self._raft.send(peer, chunk):
                return
            transfer.sent_bytes += len(chunk.data)

    def on_reply(self, peer: str, message: SnapshotReply) -> None:
        """Handle a follower's progress report."""
        transfer = self._transfers.get(peer)
        if transfer is None or message.index != transfer.header.index:
            return
        if message.refused:
            self._pause(peer)
            self._on_refused()
            return

        transfer.last_reply_at = self._raft.now()
        if message.offset > transfer.acked_bytes:
            transfer.last_progress_at = transfer.last_reply_at
        elif message.offset < transfer.acked_bytes:  # the follower has restarted the transfer
            transfer.sent_bytes = message.offset
        transfer.acked_bytes = message.offset
        transfer.sent_bytes = max(transfer.sent_bytes, transfer.acked_bytes)
        self.send(peer)

    def _pause(self, peer: str) -> None:
        self.end(peer)
        self._paused_until[peer] = self._raft.now() + RESEND_AFTER_S

    def end(self, peer: str) -> None:
        """Close a follower's transfer, if there is one."""
        transfer = self._transfers.pop(peer, None)
        if transfer is not None:
            transfer.file.close()

    def end_all(self) -> None:
        """Close all transfers, after losing leadership."""
        for peer in list(self._transfers):
            self.end(peer)

    def _begin(self, peer: str) -> _Transfer | None:
        """Start a transfer, or return None if that is not possible now."""
        if self._raft.now() < self._paused_until.get(peer, 0.0):
            return None
        try:
            header, file = self._store.open()
        except FileNotFoundError:  # a follower asks for more than was ever compacted
            return None
        except OSError as error:
            if not is_resource_exhaustion(error):
                raise
            self._paused_until[peer] = self._raft.now() + RESEND_AFTER_S
            return None
        now = self._raft.now()
        transfer = _Transfer(file, header, last_reply_at=now, last_progress_at=now)
        self._transfers[peer] = transfer
        return transfer


def _has_room(transfer: _Transfer) -> bool:
    return transfer.sent_bytes - transfer.acked_bytes < MAX_INFLIGHT_CHUNKS * CHUNK_BYTES


MAX_LOG_BYTES = 64 << 20
"""A snapshot is due when the log's commands exceed this size, and that of the last snapshot.

Without the second condition, a state ten times as large would be written ten times as often, at a
hundred times the cost.
"""
MAX_LOG_GROWTH = 3
"""However large the snapshot is, the log stays within this multiple of MAX_LOG_BYTES."""
MAX_RETAINED_BYTES = 256 << 20
"""The most that the log retains for lagging followers."""
RETRY_S = 5.0
"""The delay after a snapshot failed for lack of descriptors or memory."""
TRAILING_ENTRIES = 1000
"""Entries kept before a snapshot, for followers that lag only slightly."""


class _Incoming(NamedTuple):
    """A snapshot that is being received."""

    peer: str
    receiver: SnapshotReceiver


class Snapshotter:
    """Writes and installs snapshots and compacts the log. Called in the Raft thread.

    A snapshot is due every `entries` entries. `installed` is called with the index of each snapshot
    that is installed from a leader.
    """

    def __init__(  # noqa: PLR0913 - injected dependencies
        self,
        raft: RaftCore,
        machine: StateMachine[Any],
        store: SnapshotStore,
        sender: SnapshotSender,
        background: JobRunner,
        *,
        entries: int,
        installed: Callable[[int], None],
    ) -> None:
        self._raft = raft
        self._machine = machine
        self._store = store
        self._sender = sender
        self._background = background
        self._snapshot_entries = entries
        self._on_installed = installed
        self._busy = False  # a snapshot is being written or loaded in the background
        self._forced = False  # see `force`
        self._requested_index = 0  # see `request`
        self._began_at = 0.0
        self.took_s = 0.0
        """How long the last snapshot took to write."""
        self._not_before = 0.0  # when a snapshot that failed may be tried again
        self._incoming: _Incoming | None = None
        header = store.header()
        self._snapshot_index = 0 if header is None else header.index  # the snapshot's last entry
        self._snapshot_bytes = 0 if header is None else header.size

    # ------------------------------------------------------------------ writing our own

    def tick(self) -> None:
        """Begin a snapshot if one is due. Called at each step."""
        self._drop_abandoned()
        if self._busy or self._incoming is not None:
            return  # our snapshot must not be renamed over an incoming one
        raft = self._raft
        if not self._is_due() or raft.now() < self._not_before:
            return

        index = raft.applied_index
        term = raft.log[index - raft.log[0].index].term
        self._busy = True
        self._forced = False
        self._began_at = raft.now()
        job = self._write(index, term, self._machine.dump())
        self._background.run(job, self._on_written)

    def _write(self, index: int, term: int, state: Iterable[bytes]) -> Job[SnapshotHeader | None]:
        """Write a snapshot. Return the current one's header, or None if resources are exhausted."""
        try:
            return (yield from self._store.write(index, term, state))
        except (OSError, MemoryError) as error:
            if not is_resource_exhaustion(error):
                raise
            log.warning("no snapshot now, it is tried again: %s", _describe_exhaustion(error))
            return None

    def _is_due(self) -> bool:
        raft = self._raft
        new_entries = raft.applied_index - self._snapshot_index
        is_requested = self._snapshot_index < self._requested_index <= raft.applied_index
        if new_entries >= self._snapshot_entries or self._forced or is_requested:
            return True
        max_log_bytes = max(MAX_LOG_BYTES, self._snapshot_bytes)
        if raft.wal.content_bytes <= min(max_log_bytes, MAX_LOG_GROWTH * MAX_LOG_BYTES):
            return False
        # A large log calls for a snapshot only if most of it could then be dropped. Otherwise one
        # snapshot would follow another.
        droppable = self._compaction_index(raft.applied_index) - raft.log[0].index
        return 2 * droppable > len(raft.log)

    def force(self) -> None:
        """Write a new snapshot, because a follower found ours damaged."""
        self._forced = True

    def request(self, index: int) -> None:
        """Write a snapshot once this entry is applied, unless the current one covers it."""
        self._requested_index = index

    def has_settled_at(self, index: int) -> bool:
        """Return whether the snapshot covers this entry, and no other is written or received."""
        return self._snapshot_index >= index and not self._busy and self._incoming is None

    def drop_covered(self) -> None:
        """Remove temporary snapshots, and the log's segments that the snapshot covers.

        A purge calls this once `has_settled_at` is true.
        Entries that a connected follower is about to need stay, but only in memory.
        """
        self._store.clean()
        self._compact(trailing=False)
        self._raft.wal.remove_segments(self._snapshot_index)

    def _on_written(self, header: SnapshotHeader | None) -> None:
        self._busy = False
        if header is None:
            self._not_before = self._raft.now() + RETRY_S
            return
        self._snapshot_index = max(self._snapshot_index, header.index)
        self._snapshot_bytes = header.size
        self.took_s = self._raft.now() - self._began_at
        log.info("snapshot at index %d: %d bytes", header.index, header.size)
        self._compact()

    def _compact(self, *, trailing: bool = True) -> None:
        raft = self._raft
        first_kept = self._compaction_index(self._snapshot_index, trailing=trailing)
        if first_kept > raft.log[0].index:
            raft.wal.compact(first_kept)

    def _compaction_index(self, index: int, *, trailing: bool = True) -> int:
        """Return the first index to keep after a snapshot at `index` (rule 1).

        With `trailing`, up to `TRAILING_ENTRIES` before the snapshot are kept too.
        """
        raft = self._raft
        log_bytes = raft.wal.content_bytes
        if log_bytes > MAX_RETAINED_BYTES:
            return index  # the log is too large to keep anything for followers

        needed_indexes = [index]
        if oldest_sent := self._sender.oldest_index:
            needed_indexes.append(oldest_sent)
        if raft.is_leader:
            # A follower that is catching up must not need another snapshot.
            for peer in raft.peers:
                next_index = raft.next_index(peer)
                if raft.is_connected(peer) and next_index > raft.log[0].index:
                    needed_indexes.append(next_index - 1)  # AppendEntries names the previous entry
        if trailing and log_bytes <= MAX_LOG_BYTES // 2:
            needed_indexes.append(index - min(TRAILING_ENTRIES, self._snapshot_entries // 2))
        return min(needed_indexes)

    # ------------------------------------------------------------------ installing the leader's

    def on_chunk(self, peer: str, message: SnapshotChunk) -> None:
        """Take a chunk from the leader of the current term."""
        raft = self._raft
        if self._is_obsolete(message):
            self._drop_incoming()
            raft.send(peer, self._progress_reply(message))
            return
        receiver = self._receiver_for(peer, message)
        if receiver is None:
            return  # not possible now; the leader will send the chunk again

        receiver.add(message.offset, message.data)  # an out-of-order chunk is ignored
        raft.send(peer, SnapshotReply(raft.term, message.index, receiver.offset))
        if receiver.offset == receiver.size:
            self._drop_incoming()
            self._busy = True
            job = self._load_incoming(message.index, message.last_term)
            self._background.run(job, lambda state: self._install(peer, message, state))

    def disconnected(self, peer: str) -> None:
        """Drop a partial transfer, since chunks may be lost with the connection."""
        if self._incoming is not None and self._incoming.peer == peer:
            self._drop_incoming()

    def _receiver_for(self, peer: str, message: SnapshotChunk) -> SnapshotReceiver | None:
        """Return the receiver of this chunk's snapshot, or None if none can be started now."""
        if self._incoming is not None:
            receiver = self._incoming.receiver
            is_same_transfer = (
                self._incoming.peer == peer
                and receiver.index == message.index
                and receiver.term == message.last_term
                and receiver.size == message.size
            )
            if is_same_transfer:
                return receiver
            self._drop_incoming()
        if self._busy:
            return None
        try:
            receiver = self._store.receiver(message.index, message.last_term, message.size)
        except OSError as error:
            if not is_resource_exhaustion(error):
                raise
            return None
        self._incoming = _Incoming(peer, receiver)
        return receiver

    def _drop_abandoned(self) -> None:
        """Drop an incoming snapshot that is obsolete, or whose sender no longer leads."""
        if self._incoming is not None:
            peer, receiver = self._incoming
            if peer != self._raft.leader or receiver.index <= self._raft.applied_index:
                self._drop_incoming()

    def _drop_incoming(self) -> None:
        if self._incoming is not None:
            self._incoming.receiver.close()
            self._incoming = None

    def _is_obsolete(self, message: SnapshotChunk) -> bool:
        """Return whether the state or the log already holds the snapshot's last entry."""
        raft = self._raft
        if message.index <= raft.applied_index:
            return True
        return has_entry(raft.log, message.index, message.last_term)

    def _progress_reply(self, message: SnapshotChunk) -> AppendReply:
        """Build the reply to an obsolete chunk: the index from which the leader is to continue."""
        raft = self._raft
        if has_entry(raft.log, message.index, message.last_term):
            return AppendReply(raft.term, message.index + 1, success=True, reset=False)
        return AppendReply(raft.term, raft.commit_index + 1, success=False, reset=True)

    def _load_incoming(self, index: int, term: int) -> Job[object]:
        """Return the state in the received file, or None if it is unusable."""
        try:
            intact = yield from self._store.verify_incoming(index, term)
            if not intact:
                return None
            return (yield from self._machine.load(self._store.stream(INCOMING)))
        except SnapshotDamaged as error:
            log.error("the leader's snapshot is damaged: %s", error)  # noqa: TRY400 - no traceback needed
            return None
        except (OSError, MemoryError) as error:
            if not is_resource_exhaustion(error):
                raise
            log.warning("the leader's snapshot is not taken now: %s", _describe_exhaustion(error))
            return None

    def _install(self, peer: str, message: SnapshotChunk, state: object) -> None:
        """Replace the snapshot, the log and the state with what `_load_incoming` returned."""
        self._busy = False
        raft = self._raft
        if state is None:
            raft.send(peer, SnapshotReply(raft.term, message.index, 0, refused=True))
            return
        if message.index <= raft.applied_index:
            return  # rule 3: the log has passed it while it was loaded

        # The snapshot must be in place before the log is changed.
        self._store.install_incoming()
        if has_entry(raft.log, message.index, message.last_term):
            raft.wal.compact(message.index)
        else:
            raft.wal.reset(message.index, message.last_term)
        raft.wal.sync()

        # `restore` swaps the state at once. Only freeing the old one is left to the background.
        self._background.run(self._machine.restore(state), lambda _: None)
        self._snapshot_index = message.index
        self._snapshot_bytes = message.size
        raft.applied_index = message.index
        log.info("snapshot of %s installed at index %d", peer, message.index)
        self._on_installed(message.index)

        reply = AppendReply(raft.term, message.index + 1, success=True, reset=False)
        if raft.leader == peer:
            raft.send(peer, reply)


def _describe_exhaustion(error: Exception) -> str:
    return str(error) or "no memory left"  # a MemoryError usually has no text
