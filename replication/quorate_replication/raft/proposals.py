"""Proposals: appending or forwarding them, and reporting their results.

A proposal asks for an entry to be added to the log. The leader appends it, and a follower forwards
it to the leader. It ends as `Committed`, as `Dropped` (it can never be committed), or as
`Indeterminate` (it may be committed, now or later).

Rule 1: an entry is identified by index and term. Its proposer gets the results when it is applied
locally, or a definite failure if another entry took its place.
Rule 2: only a leader appends, and a forwarded proposal only in the term in which it was sent. So a
delayed proposal cannot be appended after its own retry.
Rule 3: when leadership or the connection to the leader is lost, pending proposals are indeterminate
at once.
"""

import logging
from collections.abc import Callable, Sequence
from typing import Any

from quorate_replication.cluster_config import ClusterConfig, decode_config
from quorate_replication.engine import Committed, Dropped, Indeterminate, ProposalResult
from quorate_replication.raft.log_replication import CommitWaiters
from quorate_replication.raft.membership import CONFIG_ENTRY
from quorate_replication.raft.pysyncobj.core import REGULAR, RaftCore
from quorate_replication.transport.messages import (
    MAX_PROPOSAL_BYTES,
    NotProposed,
    Propose,
    ProposeConfig,
    Proposed,
)

log = logging.getLogger(__name__)


Done = Callable[[ProposalResult], None]
MAX_UNCOMMITTED = 4096
"""The most unapplied entries in the leader's log. Further proposals are refused."""


class Proposals:
    """This member's pending proposals.

    `first_id` is random, so that a reply to an earlier process matches no forwarded proposal.
    """

    def __init__(
        self,
        raft: RaftCore,
        first_id: int,
        accepts_config: Callable[[ClusterConfig, bool], bool],
        commit_waiters: CommitWaiters,
    ) -> None:
        self._raft = raft
        self._commit_waiters = commit_waiters
        self._accepts_config = accepts_config
        self._last_id = first_id
        self._in_log: dict[int, list[tuple[int, Done]]] = {}
        """The proposals at each index, with their terms. Several terms may have used an index."""
        self._forwarded: dict[int, Done] = {}
        """The proposals that the leader has not answered yet, by id."""
        self._paused_until = float("-inf")

    def pause(self, for_s: float) -> None:
        """Refuse proposals for a while, during a leadership transfer."""
        self._paused_until = max(self._paused_until, self._raft.now() + for_s)

    # ------------------------------------------------------------------ proposing

    def propose(self, entry: bytes, done: Done) -> None:
        """Append an entry here as leader, or forward it. `done` is called at most once."""
        if not 0 < len(entry) <= MAX_PROPOSAL_BYTES:
            complete(done, Dropped(f"an entry has 1 to {MAX_PROPOSAL_BYTES} bytes"))
        else:
            self._submit(Propose(self._raft.term, self._next_id(), entry), done)

    def propose_config(self, config: ClusterConfig, done: Done, *, forced: bool) -> None:
        """Propose a configuration, which the leader must accept."""
        term = self._raft.term
        proposal_id = self._next_id()
        self._submit(ProposeConfig(term, proposal_id, forced, config.encode()), done)

    def _submit(self, message: Propose | ProposeConfig, done: Done) -> None:
        raft = self._raft
        if self._can_append(message):
            entry = raft.append(_log_command(message))
            self._wait_for_entry(entry.index, raft.term, done)
        elif raft.is_leader or not raft.leader:
            complete(done, Dropped("there is no leader that takes it"))
        elif raft.send(raft.leader, message):
            self._forwarded[message.id] = done
        else:
            complete(done, Dropped("the leader can't be reached"))

    def _next_id(self) -> int:
        self._last_id += 1
        return self._last_id

    def on_propose(self, peer: str, message: Propose | ProposeConfig) -> None:
        """Handle a proposal that a follower forwarded."""
        raft = self._raft
        if self._can_append(message):
            entry = raft.append(_log_command(message))
            self._commit_waiters.add(peer, entry.index)
            raft.send(peer, Proposed(message.id, entry.index, entry.term))
        else:
            raft.send(peer, NotProposed(message.id))

    def _can_append(self, message: Propose | ProposeConfig) -> bool:
        raft = self._raft
        if not raft.is_leader or message.term != raft.term:  # rule 2
            return False
        if isinstance(message, ProposeConfig):
            config = decode_config(message.config)
            if not self._accepts_config(config, message.forced):
                return False
        if raft.now() < self._paused_until:
            return False
        unapplied = raft.log[-1].index - raft.applied_index
        return unapplied < MAX_UNCOMMITTED

    # ------------------------------------------------------------------ results

    def on_proposed(self, message: Proposed) -> None:
        """Note that the leader appended a forwarded proposal."""
        done = self._forwarded.pop(message.id, None)
        if done is None:
            return
        if message.index <= self._raft.applied_index:  # a snapshot was installed meanwhile
            complete(done, Indeterminate("its place in the log was passed already"))
        else:
            self._wait_for_entry(message.index, message.term, done)

    def on_not_proposed(self, message: NotProposed) -> None:
        """Fail a forwarded proposal that the leader refused."""
        done = self._forwarded.pop(message.id, None)
        if done is not None:
            complete(done, Dropped("the leader does not take it"))

    def applied(self, index: int, term: int, outcomes: Sequence[Any]) -> None:
        """Complete the proposals that an applied entry decides."""
        for proposed_term, done in self._in_log.pop(index, ()):
            if proposed_term == term:
                complete(done, Committed(outcomes))
            else:
                complete(done, Dropped("another entry took its place"))

    def abort_all(self, why: str) -> None:
        """Complete all pending proposals as indeterminate."""
        pending: list[Done] = []
        for proposals in self._in_log.values():
            pending += [done for _, done in proposals]
        pending += self._forwarded.values()
        self._in_log = {}
        self._forwarded = {}
        for done in pending:
            complete(done, Indeterminate(why))

    def _wait_for_entry(self, index: int, term: int, done: Done) -> None:
        self._in_log.setdefault(index, []).append((term, done))


def _log_command(message: Propose | ProposeConfig) -> bytes:
    """Return a proposal as it is stored in the log: a type byte, then its content."""
    if isinstance(message, ProposeConfig):
        return CONFIG_ENTRY + message.config
    return REGULAR + message.entry


def complete(done: Done, result: ProposalResult) -> None:
    """Call a proposer's callback. Its exceptions must not interrupt applying entries."""
    try:
        done(result)
    except Exception:
        log.exception("a proposer's callback raised")
