"""PySyncObj's `SyncObj` without threads, sockets, pickle or files of its own.

This subclass overrides private methods, so version 0.3.17 is pinned exactly and checked at start.
Other modules use it through `core.RaftCore`.

`EmbeddedSyncObj`, at the end, is that subclass. The code before it presents our parts in the form
that the library expects: messages as dictionaries, the write-ahead log as its `Journal`
(`JournalAdapter`), and the network as its transport (`TransportAdapter`).
"""

import random
from collections.abc import Callable, Iterable
from typing import Any, Protocol, overload
from zlib import crc32

from pysyncobj import SyncObj, SyncObjConf
from pysyncobj import syncobj as upstream
from pysyncobj.node import Node
from pysyncobj.version import VERSION

from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.errors import EngineStartError
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.transport.messages import (
    AppendEntries,
    AppendReply,
    Entry,
    Message,
    RequestVote,
    TimeoutNow,
    Vote,
)

SyncObjMessage = dict[str, Any]


def to_syncobj(message: Message) -> SyncObjMessage:
    """Translate a message for `SyncObj`. Only those that it handles have a translation."""
    match message:
        case AppendEntries():
            return {
                "type": "append_entries",
                "term": message.term,
                "commit_index": message.commit_index,
                "prevLogIdx": message.previous_index,
                "prevLogTerm": message.previous_term,
                "entries": list(message.entries),
            }
        case AppendReply():
            return {
                "type": "next_node_idx",
                "next_node_idx": message.next_index,
                "reset": message.reset,
                "success": message.success,
            }
        case RequestVote():
            return {
                "type": "request_vote",
                "term": message.term,
                "last_log_index": message.last_index,
                "last_log_term": message.last_term,
            }
        case Vote():
            return {"type": "response_vote", "term": message.term}
        case TimeoutNow():
            return {"type": "timeout_now", "term": message.term}
        case _:
            raise AssertionError(f"PySyncObj knows no {type(message).__name__}")


def from_syncobj(raw: SyncObjMessage, term: int) -> Message:
    """Translate a message from `SyncObj`. `term` is the current term, which its replies lack."""
    match raw["type"]:
        case "next_node_idx":
            return AppendReply(term, raw["next_node_idx"], raw["success"], raw["reset"])
        case "request_vote":
            return RequestVote(raw["term"], raw["last_log_index"], raw["last_log_term"])
        case "response_vote":
            return Vote(raw["term"])
        case "timeout_now":
            return TimeoutNow(raw["term"])
        case kind:
            raise AssertionError(f"PySyncObj must not send {kind}: sending is ours")


class LogObserver(Protocol):
    """Is notified of every append and truncation."""

    def appended(self, entry: Entry) -> None:
        """Note an appended entry."""
        ...

    def truncated_from(self, index: int) -> None:
        """Note that the log was truncated from this entry on."""
        ...


class JournalAdapter:
    """Presents our log as PySyncObj's `Journal`. A position counts from the log's first entry."""

    def __init__(self, wal: WriteAheadLog, observer: LogObserver) -> None:
        self._wal = wal
        self._observer = observer
        self.postpones_mark = False
        """Whether `onOneSecondTimer` skips its mark, whose sync would hold up a slow disk."""

    def __len__(self) -> int:
        return len(self._wal.log)

    @overload
    def __getitem__(self, position: int) -> Entry: ...
    @overload
    def __getitem__(self, position: slice) -> list[Entry]: ...
    def __getitem__(self, position: int | slice) -> Entry | list[Entry]:
        return self._wal.log[position]

    def add(self, command: bytes, index: int, term: int) -> None:
        entry = Entry(command, index, term)
        self._wal.append(entry)
        self._observer.appended(entry)

    def deleteEntriesFrom(self, position: int) -> None:  # noqa: N802 - PySyncObj's name
        """Drop the entries from a position on."""
        if position < len(self):
            index = self._wal.log[position].index
            self._wal.truncate_from(index)
            self._observer.truncated_from(index)

    def setCurrentTerm(self, term: int, voted_for: str | None) -> None:  # noqa: N802 - PySyncObj's name
        self._wal.save_vote(term, voted_for)

    def getCurrentTerm(self) -> int:  # noqa: N802 - PySyncObj's name
        return self._wal.term

    def getVotedForNodeId(self) -> str | None:  # noqa: N802 - PySyncObj's name
        return self._wal.voted_for

    def setRaftCommitIndex(self, index: int) -> None:  # noqa: N802 - PySyncObj's name
        """Save the commit index as a hint."""
        self._wal.note_commit(index)

    def getRaftCommitIndex(self) -> int:  # noqa: N802 - PySyncObj's name
        return max(1, self._wal.commit_index)  # entry 1 is a no-op with which every log begins

    def onOneSecondTimer(self) -> None:  # noqa: N802 - PySyncObj's name
        """Record in the log that the last sync has finished; see `WriteAheadLog.mark`.

        After a crash, damage to the synced records is then not mistaken for an unfinished write.
        """
        if not self.postpones_mark:
            self._wal.mark()


class NodeLike(Protocol):
    """PySyncObj's `Node`."""

    @property
    def id(self) -> str:
        """The member's name."""
        ...


class MessageSource(Protocol):
    """The core that the messages come from."""

    @property
    def term(self) -> int:
        """Its current term."""
        ...

    @property
    def send_out(self) -> Callable[[str, Message], bool]:
        """The callback for outgoing messages."""
        ...


class TransportAdapter:
    """`SyncObj`'s transport. It passes every outgoing message to the Raft node."""

    ready = True  # SyncObj's tick holds no election and commits nothing until this is set

    def __init__(self, core: MessageSource, _own: NodeLike, _others: Iterable[NodeLike]) -> None:
        self._core = core
        self.on_message: Callable[[NodeLike, SyncObjMessage], None]
        self.on_connected: Callable[[NodeLike], None]
        self.on_disconnected: Callable[[NodeLike], None]

    def setOnMessageReceivedCallback(  # noqa: N802 - PySyncObj's name
        self, call: Callable[[NodeLike, SyncObjMessage], None]
    ) -> None:
        self.on_message = call

    def setOnNodeConnectedCallback(self, call: Callable[[NodeLike], None]) -> None:  # noqa: N802 - PySyncObj's name
        self.on_connected = call

    def setOnNodeDisconnectedCallback(self, call: Callable[[NodeLike], None]) -> None:  # noqa: N802 - PySyncObj's name
        self.on_disconnected = call

    def setOnReadonlyNodeConnectedCallback(self, _call: object) -> None:  # noqa: N802 - PySyncObj's name
        """There are no read-only members."""

    setOnReadonlyNodeDisconnectedCallback = setOnReadonlyNodeConnectedCallback  # noqa: N815

    def setOnUtilityMessageCallback(self, _name: str, _call: object) -> None:  # noqa: N802 - PySyncObj's name
        """Nobody sends PySyncObj's administrative commands."""

    def send(self, node: NodeLike, message: SyncObjMessage) -> bool:
        return self._core.send_out(node.id, from_syncobj(message, self._core.term))

    def destroy(self) -> None:
        """There is nothing to close."""


TESTED_VERSION = "0.3.17"
NEVER = 1 << 60
"""A number of entries or seconds that is never reached."""


class _Peer(Node):
    """A member as PySyncObj sees it.

    Its hash does not depend on PYTHONHASHSEED, so sets of members have a reproducible order.
    """

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self._hash = crc32(name.encode())

    def __hash__(self) -> int:
        return self._hash


class _Nodes(dict[str, _Peer]):
    """PySyncObj's nodes by name, created on demand for peers outside our configuration."""

    def __missing__(self, name: str) -> _Peer:
        self[name] = _Peer(name)
        return self[name]


class _NoPoller:
    """`SyncObj` has no sockets to wait for."""

    def poll(self, _seconds: float) -> None:
        """Return at once."""


class EmbeddedSyncObj(SyncObj):
    """One member's Raft state, driven from outside.

    Args:
        name: this member.
        config: the cluster configuration.
        wal: the log, already reconciled with the snapshot.
        timing: the minimum and maximum election timeout and the heartbeat, in seconds.
        rng: for election timeouts.
        observer: notified of appends and truncations.
        send_out: sends a message.
        apply: applies committed entries.
        replicate: sends followers their missing entries while this member leads.
    """

    def __init__(  # noqa: PLR0913 - injected dependencies
        self,
        name: str,
        config: ClusterConfig,
        wal: WriteAheadLog,
        *,
        timing: tuple[float, float, float],
        rng: random.Random,
        observer: LogObserver,
        send_out: Callable[[str, Message], bool],
        apply: Callable[[], None],
        replicate: Callable[[], None],
    ) -> None:
        if VERSION != TESTED_VERSION:
            raise EngineStartError(
                f"PySyncObj {VERSION} is installed, but only {TESTED_VERSION} is known to be safe"
            )
        shortest_s, longest_s, heartbeat_s = timing
        self.name = name
        self.wal = wal
        self._set_members(config)
        self.send_out = send_out
        self._apply = apply
        self._replicate = replicate
        self._rng = rng
        self.election_deadline = 0.0
        """The time at which this member stops waiting for a leader."""
        self.awaits_leader = False
        """Whether a leader's message, a vote or a candidacy has set that deadline.

        `LeaderElection.deadline` extends only such a deadline when disks or peers are slow.
        """
        self.last_timeout_s = shortest_s
        """The random election timeout that was drawn last."""
        self.may_campaign = False
        """Whether this member may campaign in this tick. `LeaderElection.before_tick` decides."""
        self._log_adapter = JournalAdapter(wal, observer)
        self._nodes = _Nodes()

        conf = SyncObjConf(
            autoTick=False,  # our driver ticks
            raftMinTimeout=shortest_s,
            raftMaxTimeout=longest_s,
            appendEntriesPeriod=heartbeat_s,
            appendEntriesUseBatch=True,  # otherwise it opens a pipe to wake its own thread
            connectionTimeout=max(2.0, longest_s),  # unused, but upstream asserts its range
            commandsWaitLeader=False,
            dynamicMembershipChange=False,  # its commands are pickles
            fullDumpFile=None,  # snapshots are ours
            useFork=False,
            logCompactionMinEntries=NEVER,
            logCompactionMinTime=NEVER,
        )
        try:
            super().__init__(
                _Peer(name),
                [self._nodes[peer] for peer in self.voters],
                conf=conf,
                nodeClass=_Peer,
                transportClass=TransportAdapter,
            )
        except AssertionError:  # upstream validates the timing in `conf` with `assert`
            raise EngineStartError(
                f"the election timeout must be longer than three heartbeats and end later than it "
                f"begins: {shortest_s} to {longest_s} s, heartbeat {heartbeat_s} s"
            ) from None
        self._poller = _NoPoller()
        # The stored commit index is only a hint, and must not be beyond the log.
        self._SyncObj__raftCommitIndex = min(self.raftCommitIndex, wal.log[-1].index)
        self.set_config(config)

    def _set_members(self, config: ClusterConfig) -> None:
        self.peers = tuple(name for name in config.names if name != self.name)
        """The other members."""
        self.voters = tuple(name for name in config.voters if name != self.name)
        """The other members that vote."""
        self.is_voter = self.name in config.voters
        """Whether this member is a voter, and not a learner."""

    def set_config(self, config: ClusterConfig) -> None:
        """Use this configuration from now on.

        Upstream's membership changes need pickled commands. Its `otherNodes` form the quorum; its
        `readonlyNodes` only have their indexes tracked.
        """
        previous_peers = set(self.peers)
        self._set_members(config)
        voters = {self._nodes[peer] for peer in self.voters}
        self._SyncObj__otherNodes = voters
        self._SyncObj__readonlyNodes = {self._nodes[peer] for peer in self.peers} - voters

        for peer in set(self.peers) - previous_peers:
            node = self._nodes[peer]
            self._SyncObj__raftNextIndex[node] = self.wal.last_index + 1
            self._SyncObj__raftMatchIndex[node] = 0
            self._SyncObj__lastResponseTime[node] = self.now()

    def now(self) -> float:
        """Return the monotonic time in seconds."""
        return upstream.monotonicTime()  # looked up on each call: the simulator replaces it

    # ------------------------------------------------------------------ overrides

    @property
    def _SyncObj__raftElectionDeadline(self) -> float:  # noqa: N802 - PySyncObj's name
        """The deadline that upstream sees: never or now, as `LeaderElection` decided.

        Upstream reads the clock itself. A real deadline could pass between our reading and its own,
        and let it campaign without a pre-vote, or with a disk that may not vote yet.
        """
        return float("-inf") if self.may_campaign else float("inf")

    @_SyncObj__raftElectionDeadline.setter
    def _SyncObj__raftElectionDeadline(self, deadline: float) -> None:  # noqa: N802 - PySyncObj's name
        self.election_deadline = deadline
        self.awaits_leader = deadline > 0  # 0: the leader has asked this member to take over

    @property
    def _SyncObj__raftLog(self) -> JournalAdapter:  # noqa: N802 - PySyncObj's name
        """Our open log, in place of the one that SyncObj would create."""
        return self._log_adapter

    @_SyncObj__raftLog.setter
    def _SyncObj__raftLog(self, wal: object) -> None:  # noqa: N802 - PySyncObj's name
        """Ignore the log that SyncObj creates."""

    def _SyncObj__generateRaftTimeout(self) -> float:  # noqa: N802 - PySyncObj's name
        """Use the injected random generator instead of the global one."""
        self.last_timeout_s = self._rng.uniform(self.conf.raftMinTimeout, self.conf.raftMaxTimeout)
        return self.last_timeout_s

    def _SyncObj__applyLogEntries(self) -> bool:  # noqa: N802 - PySyncObj's name
        """Apply what is committed. Upstream retries what raises, and applies it twice."""
        self._apply()
        return False  # True would make upstream send AppendEntries at once

    def _SyncObj__sendAppendEntries(self) -> None:  # noqa: N802 - PySyncObj's name
        """Send what followers lack. Upstream knows no back-pressure and floods laggards."""
        self._SyncObj__newAppendEntriesTime = self.now() + self.conf.appendEntriesPeriod
        self._replicate()

    def _SyncObj__tryLogCompaction(self) -> None:  # noqa: N802 - PySyncObj's name
        """Do nothing; see `compaction.Snapshotter`."""

    def _checkCommandsToApply(self) -> None:  # noqa: N802 - PySyncObj's name
        """Do nothing; see `proposals.Proposals`."""
