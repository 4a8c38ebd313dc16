"""Log replication: the leader's AppendEntries, and syncing before acknowledging.

`Replicator` sends each follower its entries and heartbeats, and `CommitWaiters` tells it which
followers must hear of a commit at once. Every Raft message that a member sends goes through
`SyncGate`, which holds back those that promise something that is not on disk yet.

Rule 1 (flow control): the bytes in flight to a follower are limited by a window and by its
connection's send queue.
Rule 2: a follower that needs compacted entries is sent the snapshot (`compaction.SnapshotSender`).
Rule 3: every follower gets a heartbeat in each period. It learns of a commit at once if it waits
for it, otherwise within `COMMIT_LAG_S`.
Rule 4: no message is built for a follower that cannot receive it.
Rule 5: a follower that a commit does not need may get entries a moment later (`fanout`). Its
heartbeat and its news of commits then wait with them.
"""

import logging
from collections import defaultdict, deque
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from heapq import heappop, heappush
from typing import NamedTuple

from quorate_replication.raft.compaction import SnapshotSender
from quorate_replication.raft.fanout import Fanout
from quorate_replication.raft.pysyncobj.core import RaftCore
from quorate_replication.raft.timeouts import AdaptiveTimeouts
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.transport.interface import Network
from quorate_replication.transport.messages import (
    AppendEntries,
    AppendReply,
    Entry,
    Message,
    RequestVote,
    Vote,
)

log = logging.getLogger(__name__)


class CommitWaiters:
    """The indexes whose commit each follower waits for, after a proposal or a read.

    These followers are notified at once. The others learn of a commit with the next entries. A
    message and a reply for each commit would be half of all the work per entry.
    """

    def __init__(self) -> None:
        self._indexes = defaultdict[str, list[int]](list)  # a heap for each follower

    def add(self, peer: str, index: int) -> None:
        """Record that the follower waits for this entry's commit."""
        heappush(self._indexes[peer], index)

    def has_waiter(self, peer: str) -> bool:
        """Return whether the follower waits for any commit."""
        return bool(self._indexes[peer])

    def is_waiting(self, peer: str, commit_index: int) -> bool:
        """Return whether the follower waits for an entry up to `commit_index`."""
        indexes = self._indexes[peer]
        return bool(indexes) and indexes[0] <= commit_index

    def notified(self, peer: str, commit_index: int) -> None:
        """Record that the follower was sent this commit index."""
        indexes = self._indexes[peer]
        while indexes and indexes[0] <= commit_index:
            heappop(indexes)

    def clear(self) -> None:
        """Drop all waiters, after a change of leader or term."""
        self._indexes.clear()


MAX_MESSAGE_BYTES = 512 * 1024
"""A soft limit on the entries in one message. The last batch (256 KiB) may exceed it."""
MAX_MESSAGE_ENTRIES = 4096
MAX_INFLIGHT_BYTES = 4 << 20
"""The window of unacknowledged entries for each follower (rule 1)."""
ENTRY_ALLOWANCE_BYTES = 64
"""What an entry counts for in these limits, besides its command."""
COMMIT_LAG_S = 0.01
"""The longest that the news of a commit waits for entries to travel with (rule 3)."""
HEARTBEAT_DUE_SHARE = 0.9
"""A heartbeat may be sent once this share of its period has passed."""


class _LastSent(NamedTuple):
    """The last AppendEntries that a follower was sent."""

    sent_at: float
    commit_index: int


_NOTHING_SENT = _LastSent(sent_at=float("-inf"), commit_index=0)


@dataclass(slots=True)
class _Inflights:
    """The messages in flight to one follower: each one's last index and size."""

    sent: deque[tuple[int, int]] = field(default_factory=deque[tuple[int, int]])
    size: int = 0

    def add(self, last_index: int, size: int) -> None:
        self.sent.append((last_index, size))
        self.size += size

    def acknowledged(self, next_index: int) -> None:
        """Drop the messages whose entries all lie before `next_index`."""
        while self.sent:
            last_index, size = self.sent[0]
            if last_index >= next_index:
                break
            self.sent.popleft()
            self.size -= size

    def clear(self) -> None:
        self.sent.clear()
        self.size = 0


class Replicator:
    """Sends entries and heartbeats. `room` returns the free bytes in a peer's send queue."""

    def __init__(
        self,
        raft: RaftCore,
        snapshot_sender: SnapshotSender,
        commit_waiters: CommitWaiters,
        heartbeat_s: float,
        room: Callable[[str], int],
    ) -> None:
        self._raft = raft
        self._snapshot_sender = snapshot_sender
        self._commit_waiters = commit_waiters
        self._heartbeat_s = heartbeat_s
        self._room = room
        self._inflights = defaultdict[str, _Inflights](_Inflights)
        self._last_sent: dict[str, _LastSent] = {}
        self._fanout = Fanout(raft, commit_waiters.has_waiter)

    def send(self) -> None:
        """Send each follower its missing entries or a heartbeat."""
        raft = self._raft
        last_index = raft.log[-1].index
        commit_index = raft.commit_index
        now = raft.now()
        self._fanout.plan(now)
        for peer in raft.peers:
            if self._fanout.is_deferred(peer, now):
                continue
            lacks_entries = raft.next_index(peer) <= last_index
            is_due = lacks_entries or self._is_heartbeat_due(peer, commit_index, now)
            if is_due and self._room(peer) > 0:
                self._send_to(peer)

    def notify_waiters(self) -> None:
        """Send the commit index to the followers that wait for it (rule 3)."""
        commit_index = self._raft.commit_index
        for peer in self._raft.peers:
            if self._commit_waiters.is_waiting(peer, commit_index) and self._room(peer) > 0:
                self._send_to(peer)

    def send_commit(self, peer: str) -> None:
        """Send a follower the commit index at once, unless it has it."""
        commit_index = self._raft.commit_index
        last_sent = self._last_sent.get(peer, _NOTHING_SENT)
        if self._room(peer) > 0 and last_sent.commit_index != commit_index:
            self._commit_waiters.add(peer, commit_index)
            self._send_to(peer)

    def idle_s(self) -> float:
        """Return the time until the next message is due.

        An overdue follower is unreachable, and is retried with the next heartbeat.
        """
        commit_index = self._raft.commit_index
        now = self._raft.now()
        waits_s = [self._heartbeat_s, self._fanout.idle_s(now)]
        for last_sent in self._last_sent.values():
            if last_sent.commit_index != commit_index:
                waits_s.append(COMMIT_LAG_S)
            remaining_s = last_sent.sent_at + self._heartbeat_s - now
            if remaining_s > 0:
                waits_s.append(remaining_s)
        return min(waits_s)

    def acknowledged(self, peer: str, next_index: int) -> None:
        """Note that a follower has acknowledged everything before `next_index`."""
        self._inflights[peer].acknowledged(next_index)
        self._fanout.acknowledged(peer, next_index)

    def reset_peer(self, peer: str) -> None:
        """Forget the messages in flight to a follower: they were lost or rejected."""
        self._inflights[peer].clear()
        self._fanout.reset_peer(peer)
        self._last_sent.pop(peer, None)

    def _send_to(self, peer: str) -> None:
        raft = self._raft
        log = raft.log
        inflights = self._inflights[peer]
        next_index = raft.next_index(peer)
        # AppendEntries names the entry before its first one, so that must be in the log too.
        if next_index <= log[0].index:  # rule 2
            self._snapshot_sender.send(peer)
            self._send_heartbeat(peer, log[0])
            return

        self._snapshot_sender.end(peer)
        position = next_index - log[0].index
        if position == len(log) or inflights.size >= MAX_INFLIGHT_BYTES:
            self._send_heartbeat(peer, log[position - 1])
            return
        while position < len(log) and inflights.size < MAX_INFLIGHT_BYTES:
            entries, size = _take_entries(log, position)
            if not self._send_append(peer, log[position - 1], entries):
                return
            raft.set_next_index(peer, entries[-1].index + 1)
            inflights.add(entries[-1].index, size)
            self._fanout.sent(peer, entries[-1].index, raft.now())
            position += len(entries)

    def _send_heartbeat(self, peer: str, previous: Entry) -> None:
        """Send a heartbeat or a new commit index if one is due (rule 3)."""
        if self._is_heartbeat_due(peer, self._raft.commit_index, self._raft.now()):
            self._send_append(peer, previous, ())

    def _is_heartbeat_due(self, peer: str, commit_index: int, now: float) -> bool:
        last_sent = self._last_sent.get(peer, _NOTHING_SENT)
        silent_s = now - last_sent.sent_at
        is_commit_due = last_sent.commit_index != commit_index and (
            silent_s >= COMMIT_LAG_S or self._commit_waiters.is_waiting(peer, commit_index)
        )
        return is_commit_due or silent_s >= self._heartbeat_s * HEARTBEAT_DUE_SHARE

    def _send_append(self, peer: str, previous: Entry, entries: tuple[Entry, ...]) -> bool:
        raft = self._raft
        commit_index = raft.commit_index
        message = AppendEntries(raft.term, commit_index, previous.index, previous.term, entries)
        if not raft.send(peer, message):
            return False
        self._last_sent[peer] = _LastSent(raft.now(), commit_index)
        self._commit_waiters.notified(peer, commit_index)
        return True


def _take_entries(log: list[Entry], start: int) -> tuple[tuple[Entry, ...], int]:
    """Return the entries from a position on that fit into one message, and their size."""
    size = 0
    end = start
    while end < len(log) and size < MAX_MESSAGE_BYTES and end - start < MAX_MESSAGE_ENTRIES:
        size += len(log[end].command) + ENTRY_ALLOWANCE_BYTES
        end += 1
    return tuple(log[start:end]), size


WARNING_INTERVAL_S = 10.0
"""The least time between two warnings of a slow disk."""


class SyncGate:
    """Holds back outgoing messages until the data that they promise is synced.

    Rule 1: acknowledgements wait for the step's single sync (group commit). Only the newest per
    peer is sent, and only if it is of the current term and does not repeat a recent one.
    Rule 2: votes and vote requests are rare, and sync at once.
    Rule 3: the leader's own copy also counts only when synced: a step syncs before it commits.

    Args:
        wal: the log to sync.
        network: the transport.
        counts: whether this member's copy counts towards a commit.
        timeouts: is notified of the duration of each sync.
        now: this member's clock.
        resend_s: the delay before the same acknowledgement is sent again. It must be short enough
            that an idle leader does not step down for lack of replies.
    """

    def __init__(  # noqa: PLR0913 - injected dependencies
        self,
        wal: WriteAheadLog,
        network: Network,
        counts: Callable[[], bool],
        *,
        timeouts: AdaptiveTimeouts,
        now: Callable[[], float],
        resend_s: float,
    ) -> None:
        self._wal = wal
        self._network = network
        self._counts = counts
        self._timeouts = timeouts
        self._now = now
        self._resend_s = resend_s
        self._next_warning_at = 0.0
        self._held: dict[str, AppendReply] = {}
        self._last_sent: dict[str, tuple[AppendReply, float]] = {}  # with the time of sending

    def send(self, peer: str, message: Message) -> bool:
        """Send a message now, or hold it until the next sync."""
        match message:
            case AppendReply():
                counts = self._counts()
                if message.counts != counts:
                    message = replace(message, counts=counts)
                return self._send_reply(peer, message)
            case RequestVote() | Vote():
                self.sync()
            case _:
                pass
        return self._network.send(peer, message)

    def _send_reply(self, peer: str, reply: AppendReply) -> bool:
        if not reply.success:  # it promises nothing, so it need not wait
            return self._network.send(peer, reply)
        held = self._held.get(peer)
        if held is None or (held.term, held.next_index) < (reply.term, reply.next_index):
            self._held[peer] = reply
        return True

    def sync(self) -> None:
        """Sync the log, and time it if there was something to write."""
        if not self._wal.dirty:
            self._wal.sync()  # it still raises after a disk error
            return
        began_at = self._now()
        self._wal.sync()
        took_s = self._timeouts.without_pauses(self._now() - began_at)
        self._timeouts.synced(took_s)
        self._warn_if_slow(began_at, took_s)

    def sync_and_send(self, term: int) -> None:
        """Sync the log, then send the held acknowledgements."""
        self.sync()
        held = self._held
        self._held = {}
        for peer, reply in held.items():
            now = self._now()
            is_due = reply.term == term and self._should_send(peer, reply, now)
            if is_due and self._network.send(peer, reply):
                self._last_sent[peer] = (reply, now)

    def forget(self, peer: str) -> None:
        """Forget the last acknowledgement sent to a peer, because it may be lost."""
        self._last_sent.pop(peer, None)

    def _should_send(self, peer: str, reply: AppendReply, now: float) -> bool:
        """Return whether a reply is new, or a duplicate that is due again (rule 1)."""
        last_reply, sent_at = self._last_sent.get(peer, (None, 0.0))
        return reply != last_reply or now - sent_at >= self._resend_s

    def _warn_if_slow(self, began_at: float, took_s: float) -> None:
        if self._timeouts.is_slow(took_s) and began_at >= self._next_warning_at:
            self._next_warning_at = began_at + WARNING_INTERVAL_S
            log.warning(
                "the disk took %.2f s to sync: ballots wait for it, and a failed leader is "
                "replaced later",
                took_s,
            )
