"""ReadIndex: linearizable reads without a write (Raft dissertation, section 6.4).

A read must see every write that was acknowledged before it began. The *read index* is the commit
index that the local state must reach for that. A leader may have been replaced without knowing, so
it first asks its followers whether they still follow it. One such exchange is a *round*, and serves
all reads that arrived since the previous one.

Rule 1: a read may proceed once the state has applied the leader's commit index as of the request.
Rule 2: the leader knows that index only after an entry of its own term is committed, and after a
majority confirmed its leadership later than the request. No disk is touched.
Rule 3: followers ask the leader for the index, and wait until they have applied it.
Rule 4: messages may be lost. An open round is resent with each heartbeat, and reads time out.
"""

from collections.abc import Callable
from heapq import heappop, heappush
from itertools import count
from typing import NamedTuple

from quorate_replication.raft.log_replication import CommitWaiters
from quorate_replication.raft.pysyncobj.core import RaftCore
from quorate_replication.transport.messages import (
    ConfirmLeader,
    LeaderConfirmed,
    NoReadIndex,
    ReadIndex,
    RequestReadIndex,
)

Ready = Callable[[bool], None]
"""Is called with True when a read may proceed, or with False when it has failed."""
READ_TIMEOUT_S = 10.0
"""A pending read fails after this time. None of our callers waits longer for one answer."""
EXPIRY_CHECK_S = 1.0


class ForwardedReads:
    """Read requests forwarded to the leader, by id."""

    def __init__(self, first_id: int) -> None:
        self._last_id = first_id
        self._pending: dict[int, tuple[float, Ready]] = {}  # with the time of asking, oldest first

    def __len__(self) -> int:
        return len(self._pending)

    def next_id(self) -> int:
        """Return an unused request id."""
        self._last_id += 1
        return self._last_id

    def add(self, request_id: int, ready: Ready, now: float) -> None:
        """Register a request's callback."""
        self._pending[request_id] = (now, ready)

    def take(self, request_id: int) -> Ready | None:
        """Remove and return a request's callback, or None if it is not pending."""
        if request_id not in self._pending:
            return None
        _, ready = self._pending.pop(request_id)
        return ready

    def expire(self, now: float) -> None:
        """Fail the requests that have timed out."""
        while self._pending:
            request_id, (asked_at, ready) = next(iter(self._pending.items()))
            if now - asked_at < READ_TIMEOUT_S:
                return
            del self._pending[request_id]
            ready(False)

    def abort_all(self) -> None:
        """Fail all requests."""
        pending = list(self._pending.values())
        self._pending = {}
        for _, ready in pending:
            ready(False)


class _Waiter(NamedTuple):
    """A read that waits for an index. Waiters sort by index, and then in order of arrival."""

    read_index: int
    serial: int
    """Unique, so that a comparison never reaches `ready`."""
    added_at: float
    ready: Ready


class ApplyWaiters:
    """Reads that wait until an index is applied."""

    def __init__(self) -> None:
        self._heap: list[_Waiter] = []
        self._serial = count()
        self._next_check_at = 0.0

    def __len__(self) -> int:
        return len(self._heap)

    def add(self, index: int, ready: Ready, now: float) -> None:
        """Wait until that index is applied."""
        heappush(self._heap, _Waiter(index, next(self._serial), now, ready))

    def release(self, applied: int) -> None:
        """Complete the reads whose index is applied."""
        while self._heap and self._heap[0].read_index <= applied:
            heappop(self._heap).ready(True)

    def expire(self, now: float) -> None:
        """Fail the reads that have timed out. Checks once a second."""
        if now < self._next_check_at:
            return
        self._next_check_at = now + EXPIRY_CHECK_S
        expired = [waiter for waiter in self._heap if now - waiter.added_at >= READ_TIMEOUT_S]
        if expired:
            remaining = [waiter for waiter in self._heap if now - waiter.added_at < READ_TIMEOUT_S]
            self._heap = sorted(remaining)  # a sorted list is a valid heap
        for waiter in expired:
            waiter.ready(False)


OnIndex = Callable[[int | None], None]
"""Is called with a confirmed read index, or with None if there is none."""
MAX_WAITING = 20_000
"""The most pending reads. Further ones fail at once."""


class ReadIndexTracker:
    """This member's pending reads. An unconfirmed round is resent after `resend_s`.

    On the leader a read moves from `_queued` to `_rounds`. On a follower it waits in `_forwarded`.
    Once its index is known, either kind waits in `_to_apply` until that index is applied.

    `counts` returns whether this member counts towards a majority. One that is still catching up
    after the loss of its disk does not, and so confirms no leader.
    """

    def __init__(
        self,
        raft: RaftCore,
        counts: Callable[[], bool],
        first_id: int,
        resend_s: float,
        commit_waiters: CommitWaiters,
    ) -> None:
        self._raft = raft
        self._commit_waiters = commit_waiters
        self._counts = counts
        self._resend_s = resend_s
        self._round = 0  # the number of the latest round of confirmation
        self._sent_at = 0.0
        self._queued: list[OnIndex] = []
        """The reads that wait for the next round."""
        self._rounds: dict[int, tuple[int, list[OnIndex]]] = {}
        """The open rounds by number, each with its read index and its reads."""
        self._confirmed: dict[str, int] = {}
        """The latest round that each peer has confirmed."""
        self._forwarded = ForwardedReads(first_id)
        self._to_apply = ApplyWaiters()

    # ------------------------------------------------------------------ asking

    def read_index(self, ready: Ready) -> None:
        """See `Engine.read_index`."""
        raft = self._raft
        has_leader = raft.is_leader or raft.leader != ""
        if self._is_full() or not has_leader:
            ready(False)
        elif raft.is_leader:
            self._queued.append(lambda index: self._on_index(index, ready))
        else:
            request_id = self._forwarded.next_id()
            if raft.send(raft.leader, RequestReadIndex(raft.term, request_id)):
                self._forwarded.add(request_id, ready, raft.now())
            else:
                ready(False)

    def on_request(self, peer: str, message: RequestReadIndex) -> None:
        """Handle a follower's request for a read index."""
        raft = self._raft
        if not raft.is_leader or message.term != raft.term or self._is_full():
            raft.send(peer, NoReadIndex(message.id))
            return

        def respond(index: int | None) -> None:
            if index is None:
                raft.send(peer, NoReadIndex(message.id))
            else:
                self._commit_waiters.add(peer, index)
                raft.send(peer, ReadIndex(message.id, index))

        self._queued.append(respond)

    def on_response(self, message: ReadIndex | NoReadIndex) -> None:
        """Handle the leader's response."""
        ready = self._forwarded.take(message.id)
        if ready is not None:
            index = message.index if isinstance(message, ReadIndex) else None
            self._on_index(index, ready)

    def _on_index(self, index: int | None, ready: Ready) -> None:
        """Fail a read that got no index. Otherwise let it proceed once its index is applied."""
        if index is None:
            ready(False)
        elif self._raft.applied_index >= index:
            ready(True)
        else:
            self._to_apply.add(index, ready, self._raft.now())

    def applied(self) -> None:
        """Release the reads whose index is now applied."""
        self._to_apply.release(self._raft.applied_index)

    def _is_full(self) -> bool:
        in_rounds = sum(len(waiters) for _, waiters in self._rounds.values())
        pending = len(self._queued) + in_rounds + len(self._forwarded) + len(self._to_apply)
        return pending >= MAX_WAITING

    # ------------------------------------------------------------------ confirming

    def tick(self) -> None:
        """Start a round for the reads since the last step, or resend an open one (rule 4)."""
        raft = self._raft
        now = raft.now()
        self._forwarded.expire(now)
        self._to_apply.expire(now)
        if not raft.has_committed_in_term:  # rule 2
            return

        if self._queued:
            self._round += 1
            self._rounds[self._round] = (raft.commit_index, self._queued)
            self._queued = []
        elif not self._rounds or now < self._sent_at + self._resend_s:
            return

        self._sent_at = now
        for peer in raft.voters:
            raft.send(peer, ConfirmLeader(raft.term, self._round))
        self._release()

    def on_confirm_leader(self, peer: str, message: ConfirmLeader) -> None:
        """Answer a leader's check that this member still follows it."""
        raft = self._raft
        if message.term == raft.term and raft.leader == peer and self._counts():
            raft.send(peer, LeaderConfirmed(message.term, message.round))

    def on_leader_confirmed(self, peer: str, message: LeaderConfirmed) -> None:
        """Count a follower's confirmation."""
        if message.term == self._raft.term and self._raft.is_leader:
            self._confirmed[peer] = max(message.round, self._confirmed.get(peer, 0))
            self._release()

    def _release(self) -> None:
        """Answer the reads of every round that a majority has confirmed."""
        # A peer that confirms a round also confirms all earlier ones.
        peers = self._raft.voters
        needed_peers = (len(peers) + 1) // 2  # with this member they are a majority
        if needed_peers:
            rounds = sorted((self._confirmed.get(peer, 0) for peer in peers), reverse=True)
            latest_confirmed = rounds[needed_peers - 1]
        else:
            latest_confirmed = self._round

        confirmed_rounds = [number for number in self._rounds if number <= latest_confirmed]
        for number in confirmed_rounds:
            index, waiters = self._rounds.pop(number)
            for respond in waiters:
                respond(index)

    def abort_all(self) -> None:
        """Fail all reads, after losing leadership or the connection to the leader."""
        waiting: list[OnIndex] = []
        for _, waiters in self._rounds.values():
            waiting += waiters
        waiting += self._queued
        self._rounds = {}
        self._queued = []
        self._confirmed = {}
        for respond in waiting:
            respond(None)
        self._forwarded.abort_all()
