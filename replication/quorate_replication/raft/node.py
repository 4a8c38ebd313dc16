"""One Raft member, without a thread, socket or clock of its own.

`RaftNode` connects the Raft core to the helpers in the neighbouring modules. `driver.Driver` passes
it network events and requests, and then calls `step`. `Dispatcher` routes incoming messages, and
`Applier` feeds committed entries to the state machine. The package's docstring defines the terms.

Rule 1: when the leader or term changes, pending proposals and reads are aborted, and nothing is
considered in flight.
Rule 2: a message's term is checked before anything else.
Rule 3: committed entries are applied once and in order. Any error is a `FailStop`; upstream
PySyncObj would log it and apply the entry again.
Rule 4: under a settled leader, a `quick_step` may take the place of a step. It only syncs, commits,
applies and replicates. Timeouts, snapshots and the like wait for the next full step, which is due
after half a heartbeat, and at once if the leader or the configuration changes.
"""

import random
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.engine import EngineStatus, StateMachine
from quorate_replication.errors import FailStop
from quorate_replication.raft.compaction import SnapshotSender, Snapshotter
from quorate_replication.raft.handover import TRANSFER_PAUSE_S, Handover
from quorate_replication.raft.handshake import AddressBook, Handshake
from quorate_replication.raft.leader_election import LeaderElection
from quorate_replication.raft.log_replication import CommitWaiters, Replicator, SyncGate
from quorate_replication.raft.membership import CONFIG_ENTRY, CatchUp, ConfigChanges, ConfigTracker
from quorate_replication.raft.proposals import Proposals
from quorate_replication.raft.purge import Purger
from quorate_replication.raft.pysyncobj.core import NO_OP, REGULAR, RaftCore
from quorate_replication.raft.pysyncobj.fixes import LogFixes
from quorate_replication.raft.read_index import ReadIndexTracker
from quorate_replication.raft.timeouts import AdaptiveTimeouts, WithoutPauses, no_pauses
from quorate_replication.raft.votes import VOTE_ROUND, confirm_vote
from quorate_replication.runtime import JobRunner, RaftOptions
from quorate_replication.storage.identity import NodeIdentity
from quorate_replication.storage.snapshots import SnapshotStore
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.transport import messages as m
from quorate_replication.transport.interface import Network


class Dispatcher:
    """Routes each peer message to its handler."""

    def __init__(  # noqa: PLR0913 - one handler each
        self,
        raft: RaftCore,
        *,
        fixes: LogFixes,
        election: LeaderElection,
        proposals: Proposals,
        reads: ReadIndexTracker,
        snapshots: Snapshotter,
        snapshot_sender: SnapshotSender,
        replicator: Replicator,
        handshake: Handshake,
    ) -> None:
        self._raft = raft
        self._fixes = fixes
        self._election = election
        self._proposals = proposals
        self._reads = reads
        self._snapshots = snapshots
        self._snapshot_sender = snapshot_sender
        self._replicator = replicator
        self._handshake = handshake

    def dispatch(self, peer: str, message: m.Message) -> None:  # noqa: C901, PLR0912 - a dispatch table
        """Handle one message."""
        match message:
            case m.AppendEntries():
                if self._check_request_term(peer, message.term):
                    self._fixes.append(peer, message)
            case m.SnapshotChunk():
                if self._check_request_term(peer, message.term):
                    self._raft.follow(peer, message.term)
                    self._snapshots.on_chunk(peer, message)
            case m.AppendReply():
                self._election.on_append_reply(message)
                if self._check_reply_term(peer, message.term):
                    self._on_append_reply(peer, message)
            case m.SnapshotReply():
                if self._check_reply_term(peer, message.term):
                    self._snapshot_sender.on_reply(peer, message)
            case m.RequestPreVote():
                self._election.on_request_pre_vote(peer, message)
            case m.PreVote():
                self._election.on_pre_vote(peer, message)
            case m.RequestVote():
                self._election.on_request_vote(peer, message)
            case m.Vote():
                self._election.on_vote(peer, message)
            case m.TimeoutNow():
                self._election.on_timeout_now(peer, message)
            case m.Propose() | m.ProposeConfig():
                self._proposals.on_propose(peer, message)
            case m.Proposed():
                self._proposals.on_proposed(message)
            case m.NotProposed():
                self._proposals.on_not_proposed(message)
            case m.RequestReadIndex():
                self._reads.on_request(peer, message)
            case m.ReadIndex() | m.NoReadIndex():
                self._reads.on_response(message)
            # A candidate reuses these two messages to ask whether a late vote still stands. It
            # marks them with `VOTE_ROUND`. In any other round a leader is checked for a read.
            case m.ConfirmLeader() if message.round == VOTE_ROUND:
                confirm_vote(self._raft, peer, message)
            case m.LeaderConfirmed() if message.round == VOTE_ROUND:
                self._election.on_vote_confirmed(peer, message)
            case m.ConfirmLeader():
                self._reads.on_confirm_leader(peer, message)
            case m.LeaderConfirmed():
                self._reads.on_leader_confirmed(peer, message)
            case m.RpcRequest() | m.RpcResponse():
                pass  # peer RPC is handled by the driver

    def _check_request_term(self, peer: str, term: int) -> bool:
        """Return whether a leader's message is current. Send a stale leader our term."""
        if term < self._raft.term:
            # A reply without `success` or `reset` carries nothing but the term.
            self._raft.send(peer, m.AppendReply(self._raft.term, 0, success=False, reset=False))
            return False
        if self._raft.is_leader and term == self._raft.term:
            raise FailStop(f"{peer} leads in term {term}, and so do we")
        self._election.renew_lease(term)
        return True

    def _check_reply_term(self, peer: str, term: int) -> bool:
        """Return whether a reply is for this member as leader of the current term.

        A reply with a newer term makes this member a follower in that term.
        """
        if term > self._raft.term:
            self._raft.step_down(term)
        return self._raft.is_leader and term == self._raft.term and peer in self._raft.peers

    def _on_append_reply(self, peer: str, message: m.AppendReply) -> None:
        """Record a follower's progress, or go back to the index from which it asks for entries."""
        if message.success:
            self._replicator.acknowledged(peer, message.next_index)
            self._handshake.acknowledged(peer, message.next_index)
        previous_next_index = self._raft.next_index(peer)
        self._fixes.acknowledged(peer, message)
        if self._raft.next_index(peer) < previous_next_index:  # it rejected what was in flight
            self._replicator.reset_peer(peer)


MAX_APPLY_S = 0.02
"""The time per step spent applying entries, so that heartbeats are not delayed."""


class Applier:
    """Applies committed entries to the state machine.

    Args:
        machine: the state machine.
        applied: called with each entry's index, term and results.
        after_apply: called with the index of each regular entry, before `applied`.
        done: called after a run of entries.
        commit_config: saves and returns the configuration at an index, before it is applied.
    """

    def __init__(
        self,
        machine: StateMachine[Any],
        applied: Callable[[int, int, Sequence[Any]], None],
        after_apply: Callable[[int], None],
        done: Callable[[], None],
        commit_config: Callable[[int], ClusterConfig],
    ) -> None:
        self._commit_config = commit_config
        self._machine = machine
        self._applied = applied
        self._after_apply = after_apply
        self._done = done

    def apply(self, raft: RaftCore) -> None:
        """Apply at least one entry, if there is one, and more while there is time."""
        if raft.applied_index >= raft.commit_index:
            return
        deadline = raft.now() + MAX_APPLY_S
        while True:
            entry = raft.log[raft.applied_index + 1 - raft.log[0].index]
            kind = entry.command[:1]  # the type byte
            command = entry.command[1:]

            outcomes: Sequence[Any] = []
            if kind == REGULAR:
                outcomes = self._machine.apply(command)
                self._after_apply(entry.index)
            elif kind == CONFIG_ENTRY:
                self._machine.apply_config(self._commit_config(entry.index))
            elif kind != NO_OP:
                raise FailStop(f"entry {entry.index} of the log is of no kind that we write")

            raft.applied_index = entry.index
            self._applied(entry.index, entry.term, outcomes)
            if raft.applied_index >= raft.commit_index or raft.now() >= deadline:
                break
        self._done()


TRANSFER_ATTEMPTS = 5
"""How often one follower is asked to take over before the next one is asked."""
FOREVER = float("inf")
MIN_IDLE_S = 0.001
_ID_BITS = 48
"""The size of the first, random id of forwarded proposals and reads."""
_PRE_VOTE_MESSAGES = (m.RequestPreVote, m.PreVote)  # they promise nothing


class RaftNode:
    """All parts of one member, owned by the Raft thread.

    `wal` and `machine` must already match the snapshot in `store`.
    """

    def __init__(  # noqa: PLR0913 - injected dependencies
        self,
        options: RaftOptions,
        *,
        wal: WriteAheadLog,
        store: SnapshotStore,
        machine: StateMachine[Any],
        network: Network,
        background: JobRunner,
        identity: NodeIdentity,
        rng: random.Random,
        on_applied: Callable[[], None],
        without_pauses: WithoutPauses = no_pauses,
    ) -> None:
        self._wal = wal
        self._identity = identity
        self._on_applied = on_applied
        self._transfer_attempts = 0
        shortest_s, longest_s = options.election_timeout_s
        self._heartbeat_s = options.heartbeat_s
        self._machine = machine
        self._broadcast_index = 0  # the last entry that `broadcast` has seen
        self._full_step_due_at = -FOREVER  # rule 4

        # The log and the Raft core.
        self._commit_waiters = CommitWaiters()
        self.timeouts = AdaptiveTimeouts(self._now, shortest_s, without_pauses)
        self._sync_gate = SyncGate(
            wal,
            network,
            self._disk_counts,
            timeouts=self.timeouts,
            now=self._now,
            resend_s=1.5 * options.heartbeat_s,  # with every other heartbeat
        )
        self._configs = ConfigTracker(
            machine.configuration or identity.config,
            wal.log[1:],  # the first entry is in the snapshot, and so is applied
            self._config_changed,
        )
        self.raft = RaftCore(
            options.name,
            self._configs.current,
            wal,
            timing=(shortest_s, longest_s, options.heartbeat_s),
            # A quick generator of its own, because a timeout is drawn for every AppendEntries.
            rng=random.Random(rng.getrandbits(64)),  # noqa: S311 - not a secret
            observer=self._configs,
            send_out=self._send,
            apply=self._apply,
            replicate=self._replicate,
        )
        header = store.header()
        if header is not None:
            self.raft.applied_index = header.index
        # Entries and acknowledgements pass through `fixes`, which corrects PySyncObj's defects.
        self.fixes = LogFixes(self.raft, resend_after_s=2 * options.heartbeat_s)

        # Leadership, membership, proposals and reads.
        self.election = LeaderElection(
            self.raft, self._disk_counts, self.timeouts, (shortest_s, longest_s)
        )
        self._changes = ConfigChanges(
            self.raft,
            self._configs,
            identity.format_of,
            options.max_format,
            transfer_leadership=lambda: self.transfer_leadership(TRANSFER_PAUSE_S),
            allowed_format=options.allowed_format,
        )
        self.proposals = Proposals(
            self.raft, rng.getrandbits(_ID_BITS), self._changes.accepts, self._commit_waiters
        )
        self.handover = Handover(
            self.raft, self.timeouts, self.proposals.pause, probe_s=options.heartbeat_s
        )
        listed_addresses = {member.name: member.peer for member in options.members.members}
        self.handshake = Handshake(
            self.raft,
            self._configs,
            identity,
            addresses=AddressBook(options.name, listed_addresses),
            own_address=listed_addresses.get(options.name, ""),
            max_format=options.max_format,
        )
        self.reads = ReadIndexTracker(
            self.raft,
            self._disk_counts,
            rng.getrandbits(_ID_BITS),
            options.heartbeat_s,
            self._commit_waiters,
        )
        self._catch_up = CatchUp(self.raft, self.reads, identity, longest_s)

        # Applying, replicating and compacting the log.
        self._applier = Applier(
            machine,
            applied=self.proposals.applied,
            after_apply=self._after_apply,
            done=self._notify_applied,
            commit_config=self._commit_config,
        )
        self._snapshot_sender = SnapshotSender(self.raft, store, self._force_snapshot)
        self._replicator = Replicator(
            self.raft,
            self._snapshot_sender,
            self._commit_waiters,
            options.heartbeat_s,
            # `room` is how many bytes a peer may be sent now. A leader that has not heard from a
            # majority for too long is quiet: it sends nothing, so that the others elect a new one.
            room=lambda peer: 0 if self.election.is_quiet else network.room(peer),
        )
        self._snapshots = Snapshotter(
            self.raft,
            machine,
            store,
            self._snapshot_sender,
            background,
            entries=options.snapshot_entries,
            installed=self._on_snapshot_installed,
        )
        self._purger = Purger(self.raft, machine, self._snapshots)

        self._dispatcher = Dispatcher(
            self.raft,
            fixes=self.fixes,
            election=self.election,
            proposals=self.proposals,
            reads=self.reads,
            snapshots=self._snapshots,
            snapshot_sender=self._snapshot_sender,
            replicator=self._replicator,
            handshake=self.handshake,
        )

    def _config_changed(self) -> None:
        """Adopt the configuration now in effect."""
        self._full_step_due_at = -FOREVER
        self._identity.raise_format(self._configs.current.format)
        previous_peers = set(self.raft.peers)
        self.raft.set_config(self._configs.current)
        for peer in previous_peers.difference(self.raft.peers):
            self._snapshot_sender.end(peer)
            self._replicator.reset_peer(peer)
        self.handshake.config_changed()

    def _commit_config(self, index: int) -> ClusterConfig:
        """Save and return the committed configuration at `index`."""
        self._full_step_due_at = -FOREVER
        config = self._configs.apply(index)
        self._identity.save_config(config)
        self.handshake.config_changed()
        return config

    # The next three methods are callbacks for the helpers that `__init__` builds.

    def _force_snapshot(self) -> None:
        self._snapshots.force()

    def _now(self) -> float:
        return self.raft.now()

    def _disk_counts(self) -> bool:
        """Return whether this member may vote, and its copy of the log counts towards a commit.

        That is false while its disk is empty or replaced, and has not caught up.
        """
        return self._identity.counts

    # ------------------------------------------------------------------ events

    def connected(self, peer: str) -> None:
        """Handle a new connection. Messages to the peer can be sent from now on."""
        self._sync_gate.forget(peer)
        self.raft.connected(peer)
        self.raft.reset_match_index(peer)
        self.fixes.connected(peer)
        self._replicator.reset_peer(peer)

    def disconnected(self, peer: str) -> None:
        """Handle a lost connection. Messages in flight may be lost."""
        self.raft.disconnected(peer)
        self._snapshot_sender.end(peer)
        self._snapshots.disconnected(peer)
        self._replicator.reset_peer(peer)
        if self.raft.leader == peer:
            self.election.on_leader_disconnected()
            self._abort_pending("the connection to the leader broke")

    def received(self, peer: str, message: m.Message) -> None:
        """Act on a peer's message."""
        if not isinstance(message, _PRE_VOTE_MESSAGES):
            self._identity.rely_on(peer)
        leadership = self._leadership()
        self._dispatcher.dispatch(peer, message)
        if self._leadership() != leadership:
            self._leader_changed("the leader has changed")

    # ------------------------------------------------------------------ stepping

    def broadcast(self) -> bool:
        """As leader, send new entries, so that the followers sync in parallel with us.

        Returns whether there were any.
        """
        if not self.raft.is_leader or self.raft.log[-1].index == self._broadcast_index:
            return False
        self._broadcast_index = self.raft.log[-1].index
        self._replicator.send()
        return True

    def send_commit(self, peer: str) -> None:
        """As leader, send a follower the commit index ahead of an RPC that depends on it."""
        if self.raft.is_leader and peer in self.raft.peers:
            self._replicator.send_commit(peer)

    def step(self) -> bool:
        """Do everything that is due. Return whether another step may be due at once."""
        raft = self.raft
        if self.handover.postpones_sync():
            # This leader is timing its followers (`handover`). The rest of the step waits too,
            # because the leader's own copy must be synced before it counts towards a commit.
            return False
        self._sync_gate.sync_and_send(raft.term)

        # PySyncObj's tick starts an election that is due, advances the commit index, and applies.
        leadership = self._leadership()
        self.election.adapt_timeouts()
        self.election.before_tick()
        last_index = raft.log[-1].index
        raft.tick(is_disk_busy=self.timeouts.is_disk_busy)
        if self._leadership() != leadership:
            self._leader_changed("leadership has changed")

        # Each helper does what is due. `_changes` may append a configuration to the log.
        self._catch_up.tick()
        self.reads.tick()
        self._purger.tick()
        self._snapshots.tick()
        self._changes.tick()
        self.handover.tick()

        has_appended = raft.log[-1].index != last_index
        self._replicate()
        self._full_step_due_at = (
            raft.now() + self._heartbeat_s / 2 if self._is_settled else -FOREVER
        )
        return has_appended or self._wal.dirty or raft.applied_index < raft.commit_index

    def quick_step(self) -> bool:
        """Move entries along (rule 4). Return False if a full step must follow at once."""
        raft = self.raft
        if raft.now() >= self._full_step_due_at:
            return False
        self._sync_gate.sync_and_send(raft.term)
        if raft.now() >= self._full_step_due_at:
            return False  # after a slow sync, the timeouts must adapt before PySyncObj's tick

        if not raft.is_leader:
            self._applier.apply(raft)
        else:
            if raft.may_commit:
                raft.tick()
            if raft.is_leader:
                self._replicator.send()
            else:  # the tick found that no majority answers
                self._leader_changed("leadership has changed")

        has_more_work = self._wal.dirty or raft.applied_index < raft.commit_index
        return not has_more_work and self._full_step_due_at != -FOREVER

    @property
    def _is_settled(self) -> bool:
        """Whether there is a leader that is neither new nor leaving, and the disk is quick."""
        raft = self.raft
        if self.timeouts.disk_allowance_s or self.timeouts.slow_sync_s:
            return False
        if raft.is_leader:
            return raft.has_committed_in_term and not self.handover.is_requested
        return raft.leader != ""

    def idle_s(self) -> float:
        """Return the time until the next step is due, if no message arrives."""
        raft = self.raft
        if raft.is_leader:
            return max(self._replicator.idle_s(), MIN_IDLE_S)
        until_election_s = max(self.election.deadline - raft.now(), MIN_IDLE_S)
        return min(until_election_s, self._heartbeat_s)

    def _send(self, peer: str, message: m.Message) -> bool:
        """Correct or complete an outgoing message, and pass it to the sync gate."""
        match message:
            case m.AppendReply():
                message = self.fixes.reply(message)
            case m.RequestVote():
                message = replace(message, transfer=self.election.is_transfer)
            case _:
                pass
        return self._sync_gate.send(peer, message)

    def _apply(self) -> None:
        """Apply what is committed. Followers that wait for it hear first, and apply in parallel."""
        raft = self.raft
        if raft.applied_index >= raft.commit_index:
            return
        if raft.is_leader:
            self._replicator.notify_waiters()
        self._applier.apply(raft)

    def _replicate(self) -> None:
        if self.raft.is_leader:
            self._replicator.send()

    def _leadership(self) -> tuple[str, int, bool]:
        """Return the leader, the term and whether this member leads, to detect a change."""
        return self.raft.leader, self.raft.term, self.raft.is_leader

    def _leader_changed(self, why: str) -> None:
        """Reset after a change of leader or term (rule 1)."""
        self._full_step_due_at = -FOREVER
        self._abort_pending(why)
        self._commit_waiters.clear()
        self.raft.forget_transfer()
        if self.raft.is_leader:
            self._sync_gate.sync()  # its term must be durable before any follower has its entries
        else:
            self._snapshot_sender.end_all()
        for peer in self.raft.peers:
            self._replicator.reset_peer(peer)

    def _abort_pending(self, why: str) -> None:
        self.proposals.abort_all(why)
        self.reads.abort_all()

    def _after_apply(self, index: int) -> None:
        """Run an entry's side effects, and note the followers that must hear of its commit."""
        # The lag is how far this entry is behind the newest commit that this member knows of.
        newest_commit = self.raft.commit_index
        if not self.raft.is_leader:
            newest_commit = max(newest_commit, self.fixes.leader_commit or 0)
        lag = newest_commit - index
        for peer in self._machine.after_apply(lag):
            if self.raft.is_leader and peer in self.raft.peers:
                self._commit_waiters.add(peer, index)

    def _notify_applied(self) -> None:
        self.reads.applied()
        self._on_applied()

    def _on_snapshot_installed(self, index: int) -> None:
        """Bring the other parts in line with the leader's snapshot, which replaced the state."""
        self._purger.installed()
        self._configs.install(self._machine.configuration, self.raft.log[1:])
        self._identity.save_config(self._configs.applied)
        self._abort_pending(f"a snapshot at index {index} has passed it")
        self._notify_applied()

    # ------------------------------------------------------------------ status

    @property
    def has_caught_up(self) -> bool:
        """Whether the leader's last known commit index is applied here."""
        raft = self.raft
        if raft.is_leader:
            return raft.applied_index >= raft.commit_index
        leader_commit = self.fixes.leader_commit
        if not raft.leader or leader_commit is None:
            return False
        return raft.applied_index >= leader_commit

    @property
    def status(self) -> EngineStatus:
        """This member's own view of the cluster."""
        raft = self.raft
        match_indexes: tuple[tuple[str, int], ...] = ()
        if raft.is_leader:
            match_indexes = tuple((peer, raft.match_index(peer)) for peer in raft.peers)
        return EngineStatus(
            role=raft.role,
            term=raft.term,
            first_index=raft.log[0].index,
            match_indexes=match_indexes,
            leader=raft.leader,
            commit_index=raft.commit_index,
            applied_index=raft.applied_index,
            caught_up=self.has_caught_up,
            votes=self._disk_counts() and raft.is_voter,
            standing=self._standing,
            configuration=self._configs.current,
            cache_token=self._machine.cache_token,
            forgotten=self._machine.purge_mark.forgotten,
            purged=self._purger.purged,
            purge_pending=self._purger.is_pending,
            slow_sync_s=self.timeouts.slow_sync_s,
        )

    @property
    def _standing(self) -> str:
        """The word for `EngineStatus.standing`: the disk's standing, or "learner".

        A learner's disk counts, but the configuration does not list it as a voter yet.
        """
        if self._disk_counts() and not self.raft.is_voter:
            return "learner"
        return self._identity.standing.name.lower()

    # ------------------------------------------------------------------ leaving

    def transfer_leadership(self, pause_s: float = FOREVER) -> None:
        """Pause proposals, and as leader ask an up-to-date follower to take over.

        Call it repeatedly until another member leads. The followers are asked in turn. By default
        the pause never ends, which suits a member that is about to stop.
        """
        self.proposals.pause(pause_s)
        raft = self.raft
        if not raft.is_leader:
            return
        candidates = raft.voters_with(raft.log[-1].index)
        if candidates:
            turn = self._transfer_attempts // TRANSFER_ATTEMPTS
            raft.transfer_to(candidates[turn % len(candidates)])
            self._transfer_attempts += 1
