"""The Raft core: typed access to PySyncObj's state.

PySyncObj provides leader election, the commit rule and the AppendEntries handler. The log, the
transport, applying, sending and compaction are ours. Peers are identified by member name, and times
are monotonic seconds.

`peers` and `voters` never include this member. `subclass.EmbeddedSyncObj` sets them.
"""

from collections.abc import Sequence
from typing import cast

from quorate_replication.engine import Role
from quorate_replication.raft.pysyncobj import subclass
from quorate_replication.raft.pysyncobj.subclass import EmbeddedSyncObj, TransportAdapter
from quorate_replication.transport.messages import Entry, Message

REGULAR = b"\x00"
NO_OP = b"\x01"
"""The type bytes that begin an entry's command: one for the state machine, or an empty one.

They are PySyncObj's. The only other type in our log is `membership.CONFIG_ENTRY`.
"""
_ROLES = (Role.FOLLOWER, Role.CANDIDATE, Role.LEADER)  # by PySyncObj's number for each
_LEADER = _ROLES.index(Role.LEADER)


class RaftCore(EmbeddedSyncObj):
    """One member's Raft state."""

    # ------------------------------------------------------------------ state

    @property
    def role(self) -> Role:
        """This member's role in the current term."""
        return _ROLES[self._SyncObj__raftState]

    @property
    def is_leader(self) -> bool:
        """Whether this member leads in the current term."""
        return self._SyncObj__raftState == _LEADER

    @property
    def term(self) -> int:
        """The current term."""
        return self._SyncObj__raftCurrentTerm

    @property
    def leader(self) -> str:
        """The current term's leader, or empty while none is known."""
        leader = self._SyncObj__raftLeader
        return "" if leader is None else leader.id

    def forget_leader(self) -> None:
        """Clear the leader until the next message from one."""
        self._SyncObj__raftLeader = None

    @property
    def log(self) -> list[Entry]:
        """The entries in memory; never empty. Entry `index` is at `log[index - log[0].index]`."""
        return self.wal.log

    @property
    def commit_index(self) -> int:
        """The last entry that is known to be committed."""
        return max(self._SyncObj__raftCommitIndex, self._SyncObj__raftLastApplied)

    @property
    def applied_index(self) -> int:
        """The last entry that is applied to the state."""
        return self._SyncObj__raftLastApplied

    @applied_index.setter
    def applied_index(self, index: int) -> None:
        self._SyncObj__raftLastApplied = index
        self._SyncObj__raftCommitIndex = max(self._SyncObj__raftCommitIndex, index)

    @property
    def has_committed_in_term(self) -> bool:
        """Whether an entry of this member's own term as leader is committed (dissertation, 6.4)."""
        first_index = self._SyncObj__noopIDx  # of the no-op with which a leader begins its term
        return self.is_leader and first_index is not None and self.raftCommitIndex >= first_index

    @property
    def may_commit(self) -> bool:
        """Whether this leader's next tick may commit: it is alone, or a peer is past its commit."""
        match_indexes = self._SyncObj__raftMatchIndex.values()
        return not self.voters or max(match_indexes, default=0) > self._SyncObj__raftCommitIndex

    @property
    def transfer_requested(self) -> bool:
        """Whether the leader asked this member to take over, and it has not tried yet."""
        return self._SyncObj__transferInProgress

    def forget_transfer(self) -> None:
        """Clear a stale transfer request. Upstream keeps it beyond the term."""
        self._SyncObj__transferInProgress = False

    def next_index(self, peer: str) -> int:
        """Return the next index to send to a peer, or 0 if none is recorded for it."""
        return cast(int, self._SyncObj__raftNextIndex.get(self._nodes[peer], 0))

    def set_next_index(self, peer: str, index: int) -> None:
        """Set the next index to send to a peer."""
        self._SyncObj__raftNextIndex[self._nodes[peer]] = index

    def match_index(self, peer: str) -> int:
        """Return the last index known to match and be durable on a peer, or 0 if none is known."""
        return cast(int, self._SyncObj__raftMatchIndex.get(self._nodes[peer], 0))

    def is_connected(self, peer: str) -> bool:
        """Return whether messages to that peer can be sent."""
        return self.isNodeConnected(self._nodes[peer])

    def voters_with(self, index: int) -> list[str]:
        """Return the connected other voters that have acknowledged the log up to an index."""
        connected = (peer for peer in self.voters if self.is_connected(peer))
        return [peer for peer in connected if self.match_index(peer) >= index]

    def is_majority(self, count: int) -> bool:
        """Return whether `count` members are a majority of the other voters and this member."""
        return 2 * count > len(self.voters) + 1

    def quorum_heard_at(self) -> float:
        """Return when this leader last heard from a majority: the oldest reply that it needs."""
        needed_peers = (len(self.voters) + 1) // 2  # with this member they are a majority
        if not needed_peers:
            return self.now()
        heard_at = [self._SyncObj__lastResponseTime[self._nodes[peer]] for peer in self.voters]
        heard_at.sort(reverse=True)
        return cast(float, heard_at[needed_peers - 1])

    def set_quorum_timeout(self, seconds: float) -> None:
        """Set check-quorum: a leader steps down after this long without a majority's replies."""
        self.conf.leaderFallbackTimeout = seconds

    def reset_match_index(self, peer: str) -> None:
        """Reset a peer's match index until its next reply, because its disk may be new."""
        if self._nodes[peer] in self._SyncObj__raftMatchIndex:
            self._SyncObj__raftMatchIndex[self._nodes[peer]] = 0

    def send(self, peer: str, message: Message) -> bool:
        """Send a message. Return False if there is no connection, or no room."""
        return self.send_out(peer, message)

    # ------------------------------------------------------------------ driving

    @property
    def adapter(self) -> TransportAdapter:
        """The transport through which `SyncObj` gets messages and connection events."""
        return cast(TransportAdapter, self._SyncObj__transport)

    def handle(self, peer: str, message: Message) -> None:
        """Let PySyncObj act on a message. The caller has checked that it may be acted on."""
        self.adapter.on_message(self._nodes[peer], subclass.to_syncobj(message))

    def follow(self, peer: str, term: int) -> None:
        """Accept a peer as the leader of `term`, without any claim about the log."""
        # An empty snapshot chunk: PySyncObj notes the leader, and leaves the log alone.
        message = {"type": "append_entries", "term": term, "commit_index": 0, "serialized": None}
        self.adapter.on_message(self._nodes[peer], message)

    def step_down(self, term: int) -> None:
        """Adopt a peer's newer term, by simulating a vote request that cannot win."""
        losing_request = {
            "type": "request_vote",
            "term": term,
            "last_log_index": 0,
            "last_log_term": -1,
        }
        # The sender is a made-up member without a name. A refused vote request gets no answer.
        self.adapter.on_message(self._nodes[""], losing_request)

    def connected(self, peer: str) -> None:
        """Report a new connection to that peer."""
        self.adapter.on_connected(self._nodes[peer])

    def disconnected(self, peer: str) -> None:
        """Report a lost connection to that peer."""
        self.adapter.on_disconnected(self._nodes[peer])

    def tick(self, *, is_disk_busy: bool = False) -> None:
        """Do what is due: elections, commits, applying, heartbeats.

        With `is_disk_busy`, skip the periodic `WriteAheadLog.mark`, which needs a sync.
        """
        self._log_adapter.postpones_mark = is_disk_busy
        self.doTick(0.0)
        self.may_campaign = False

    def next_timeout(self) -> float:
        """Return a random election timeout in seconds."""
        return self._SyncObj__generateRaftTimeout()

    def append(self, command: bytes) -> Entry:
        """Append to the leader's log; the caller has checked that it leads."""
        entry = Entry(command, self.log[-1].index + 1, self.term)
        self._log_adapter.add(entry.command, entry.index, entry.term)
        return entry

    def transfer_to(self, peer: str) -> None:
        """Ask that peer to take over; PySyncObj checks that it has the whole log."""
        self.transferLeadership(self._nodes[peer])


def has_entry(log: Sequence[Entry], index: int, term: int) -> bool:
    """Return whether the log holds an entry with this index and term."""
    first_index = log[0].index
    last_index = log[-1].index
    return first_index <= index <= last_index and log[index - first_index].term == term
