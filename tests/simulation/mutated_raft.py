"""Guards of consensus: what counts, who leads, what is read, and which disks take part."""

from collections.abc import Generator
from dataclasses import replace
from typing import Any
from unittest.mock import patch

from quorate_replication.errors import NotCommitted, OutcomeUnknown
from quorate_replication.proposer import Proposer
from quorate_replication.raft.compaction import Snapshotter
from quorate_replication.raft.handshake import Handshake
from quorate_replication.raft.leader_election import LeaderElection
from quorate_replication.raft.membership import CatchUp
from quorate_replication.raft.node import Dispatcher
from quorate_replication.raft.proposals import Proposals
from quorate_replication.raft.pysyncobj.core import RaftCore, has_entry
from quorate_replication.raft.pysyncobj.fixes import LogFixes
from quorate_replication.raft.read_index import ReadIndexTracker
from quorate_replication.raft.votes import Candidacy
from quorate_replication.storage.identity import NodeIdentity
from quorate_replication.transport.messages import AppendEntries, SnapshotChunk, Standing, Vote
from simulation.mutation import always, mutation

# ------------------------------------------------------------------ the log


@mutation("an append deletes only what it contradicts")
def append_truncates() -> Generator[None]:
    def append(self: Any, peer: str, message: AppendEntries) -> None:
        self.leader_commit = message.commit_index
        if has_entry(self._raft.log, message.previous_index, message.previous_term):
            self._raft.handle(peer, message)
        else:
            self._reject(peer, message)

    with patch.object(LogFixes, "append", append):
        yield


@mutation("a message commits only what it proves")
def commit_unproven() -> Generator[None]:
    def believe(_self: object, message: AppendEntries, _proven: int) -> int:
        return message.commit_index

    with patch.object(LogFixes, "commit_only_proven", believe):
        yield


@mutation("an acknowledgement claims only what its message proved")
def ack_unproven() -> Generator[None]:
    def claim(_self: object, message: Any) -> Any:
        return message

    with patch.object(LogFixes, "reply", claim):
        yield


@mutation("an acknowledgement counts in its own term only")
def ack_of_any_term() -> Generator[None]:
    def leads(self: Any, _peer: str, _term: int) -> Any:
        return self._raft.is_leader

    with patch.object(Dispatcher, "_check_reply_term", leads):
        yield


@mutation("a snapshot is not installed over a newer state")
def older_snapshot_installed() -> Generator[None]:
    install: Any = vars(Snapshotter)["_install"]

    def regardless(self: Any, peer: str, message: SnapshotChunk, state: Any) -> None:
        if state is not None and message.index <= self._raft.applied_index:
            self._busy = False
            self._machine.state = state
        else:
            install(self, peer, message, state)

    with (
        patch.object(Snapshotter, "_is_obsolete", always(value=False)),
        patch.object(Snapshotter, "_install", regardless),
    ):
        yield


# ------------------------------------------------------------------ leaders, proposals and reads


@mutation("a vote counts once")
def vote_counts_twice() -> Generator[None]:
    def on_vote(self: Any, peer: str, message: Vote) -> None:
        if message.term == self._raft.term:
            self._raft.handle(peer, message)
            self._raft.handle(peer, message)

    with patch.object(LeaderElection, "on_vote", on_vote):
        yield


@mutation("a late vote counts only once its voter has confirmed it")
def late_vote_unconfirmed() -> Generator[None]:
    start = Candidacy.__init__

    def never_late(self: Any, raft: RaftCore, term: int, _prompt_until: float) -> None:
        start(self, raft, term, float("inf"))

    with patch.object(Candidacy, "__init__", never_late):
        yield


@mutation("a stopping member begins no campaign")
def stopping_member_campaigns() -> Generator[None]:
    with patch.object(LeaderElection, "stop_campaigning", always(None)):
        yield


@mutation("pre-vote and stickiness")
def no_pre_vote() -> Generator[None]:
    def before_tick(self: Any) -> None:
        raft = self._raft
        due = raft.election_deadline < raft.now() and not raft.is_leader
        raft.may_campaign = False
        if due and self._counts():
            self._campaign()
        if due and not self._counts():
            raft.election_deadline = raft.now() + raft.next_timeout()

    with (
        patch.object(LeaderElection, "before_tick", before_tick),
        patch.object(LeaderElection, "has_leader", always(value=False)),
    ):
        yield


@mutation("a forwarded proposal is bound to the term that it was sent in")
def proposal_of_any_term() -> Generator[None]:
    takes: Any = vars(Proposals)["_can_append"]

    def any_term(self: Any, message: Any) -> Any:
        return takes(self, replace(message, term=self._raft.term))

    with patch.object(Proposals, "_can_append", any_term):
        yield


@mutation("a leader is confirmed by a majority before a read")
def read_without_confirmation() -> Generator[None]:
    def release(self: Any) -> None:
        rounds, self._rounds = self._rounds, {}
        for index, waiting in rounds.values():
            for report in waiting:
                report(index)

    with patch.object(ReadIndexTracker, "_release", release):
        yield


@mutation("a leader answers reads once an entry of its own term is committed")
def read_in_unproven_term() -> Generator[None]:
    def leads(self: Any) -> Any:
        return self.is_leader

    with patch.object(RaftCore, "has_committed_in_term", property(leads)):
        yield


@mutation("an unknown outcome is not called definite")
def unknown_called_definite() -> Generator[None]:
    propose = Proposer.propose

    async def sure(self: Proposer, command: Any, timeout_s: float) -> Any:
        try:
            return await propose(self, command, timeout_s)
        except OutcomeUnknown as error:
            raise NotCommitted("surely not") from error

    with patch.object(Proposer, "propose", sure):
        yield


# ------------------------------------------------------------------ disks that were lost


@mutation("a replaced disk does not count before it has caught up")
def replaced_counts_at_once() -> Generator[None]:
    def counts(self: Any) -> bool:
        return self.standing is not Standing.ASKING

    with patch.object(NodeIdentity, "counts", property(counts)):
        yield


@mutation("an empty disk does not count before all others say that it is new")
def empty_disk_counts() -> Generator[None]:
    accept: Any = vars(NodeIdentity)["_accept"]

    def any_disk(self: Any, peer: str, incarnation: bytes, _standing: Standing) -> Any:
        return accept(self, peer, incarnation, Standing.REPLACING)

    with (
        patch.object(NodeIdentity, "counts", property(always(value=True))),
        patch.object(NodeIdentity, "_accept", any_disk),
    ):
        yield


@mutation("of one disk only the latest start may speak")
def older_copy_accepted() -> Generator[None]:
    with (
        patch.object(NodeIdentity, "_is_latest", always(value=True)),
        patch.object(Handshake, "acknowledged", always(None)),
    ):
        yield


@mutation("a copy on a former disk is forgotten when the peer connects again")
def match_not_forgotten() -> Generator[None]:
    with patch.object(RaftCore, "reset_match_index", always(None)):
        yield


@mutation("a replaced disk counts only after those it may have on_vote for gave up")
def replaced_counts_too_early() -> Generator[None]:
    start = CatchUp.__init__

    def at_once(self: Any, *args: Any, **named: Any) -> None:
        start(self, *args, **named)
        self._not_before = 0.0

    with patch.object(CatchUp, "__init__", at_once):
        yield
