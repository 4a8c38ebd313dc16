"""Leader election: pre-vote, leader stickiness and leadership transfer.

Rule 1 (pre-vote, dissertation 9.6): a member campaigns only after a majority said that it would
vote for it. Asking changes no term, so a partitioned member disrupts nobody when it returns.
Rule 2 (stickiness, 4.2.3): a member that hears from its leader grants no vote and adopts no
candidate's term, unless the leader requested the transfer.
Rule 3: a vote counts once.
Rule 4: a member that does not count (`storage.identity`) neither campaigns nor votes. A learner
does not campaign but does vote, because the candidate may already know of its promotion.
Rule 5: only voters in this member's configuration are asked and counted.

Check-quorum, the other half of rule 2, is SyncObj's `leaderFallbackTimeout`.
"""

from collections.abc import Callable

from quorate_replication.raft.pysyncobj.core import RaftCore
from quorate_replication.transport.messages import (
    AppendReply,
    PreVote,
    RequestPreVote,
    RequestVote,
    TimeoutNow,
    Vote,
)


class LeaderElection:
    """One member's part in elections. A leader is trusted for `lease_s` after each message."""

    def __init__(self, raft: RaftCore, counts: Callable[[], bool], lease_s: float) -> None:
        self._raft = raft
        self._counts = counts
        self._lease_s = lease_s
        self._lease_until = 0.0
        self._pre_vote_term = 0  # of the round of pre-votes under way; 0: none is
        self._granted: set[str] = set()
        self._won_pre_vote = False
        self._voters: tuple[int, set[str]] = (0, set())
        self.is_transfer = False
        """Whether this member campaigns because the leader asked it to."""

    # ------------------------------------------------------------------ campaigning

    def before_tick(self) -> None:
        """Let SyncObj campaign only after a successful pre-vote."""
        raft = self._raft
        self.is_transfer, raft.may_campaign = raft.transfer_requested, False
        if raft.is_leader or raft.election_deadline >= raft.now():
            return
        if not (self._counts() and raft.is_voter):
            raft.election_deadline = raft.now() + raft.next_timeout()
        elif self._won_pre_vote or raft.transfer_requested or not raft.voters:
            raft.may_campaign = True
        else:
            self._start_pre_vote()
        self._won_pre_vote = False

    def _start_pre_vote(self) -> None:
        raft = self._raft
        raft.forget_leader()  # it was silent for an election timeout: nobody may rely on it
        raft.election_deadline = raft.now() + raft.next_timeout()
        self._pre_vote_term, self._granted = raft.term + 1, set()
        last = raft.log[-1]
        for peer in raft.voters:
            raft.send(peer, RequestPreVote(self._pre_vote_term, last.index, last.term))

    def on_pre_vote(self, peer: str, message: PreVote) -> None:
        """Count a pre-vote. With a majority, campaign at the next tick."""
        raft = self._raft
        if message.term != self._pre_vote_term or message.term != raft.term + 1 or raft.is_leader:
            return
        self._granted.add(peer)
        if 2 * (len(self._granted.intersection(raft.voters)) + 1) > len(raft.voters) + 1:
            self._pre_vote_term, self._won_pre_vote = 0, True
            raft.election_deadline = 0.0

    def on_vote(self, peer: str, message: Vote) -> None:
        """Count each peer's first vote, until the election deadline.

        A member that was paused with votes in its sockets must not win an election that is long
        over.
        """
        if message.term != self._raft.term or self._raft.now() > self._raft.election_deadline:
            return
        if self._voters[0] != message.term:
            self._voters = (message.term, set())
        if peer in self._raft.voters and peer not in self._voters[1]:
            self._voters[1].add(peer)
            self._raft.handle(peer, message)

    # ------------------------------------------------------------------ granting

    def renew_lease(self) -> None:
        """Renew the lease after a message from the current leader."""
        self._pre_vote_term = 0
        self._won_pre_vote = False
        self._lease_until = self._raft.now() + self._lease_s

    def on_leader_disconnected(self) -> None:
        """Campaign soon, after a random delay: the leader may be gone.

        If the leader is still alive, the others hear from it and grant nothing.
        """
        raft = self._raft
        raft.forget_leader()
        self._lease_until = 0.0
        soon = raft.now() + raft.next_timeout() / 4
        raft.election_deadline = min(raft.election_deadline, soon)

    def has_leader(self) -> bool:
        """Return whether this member leads or has recently heard from a leader."""
        return self._raft.is_leader or self._raft.now() < self._lease_until

    def on_request_pre_vote(self, peer: str, message: RequestPreVote) -> None:
        """Answer a pre-vote request. It promises nothing, so nothing is written.

        A peer with an older term is sent ours, because its log may make it the only electable
        member.
        """
        raft = self._raft
        if message.term <= raft.term:
            raft.send(peer, AppendReply(raft.term, 0, success=False, reset=False))
            return
        last = raft.log[-1]
        up_to_date = (message.last_term, message.last_index) >= (last.term, last.index)
        if self._counts() and not self.has_leader() and up_to_date:
            raft.send(peer, PreVote(message.term))

    def on_request_vote(self, peer: str, message: RequestVote) -> None:
        """Let SyncObj grant or refuse a vote."""
        raft = self._raft
        if not self._counts():
            return
        if message.term > raft.term and self.has_leader() and not message.transfer:
            return
        if message.term > raft.term:
            self._won_pre_vote = False  # what a majority would have voted for is over
        raft.handle(peer, message)

    # ------------------------------------------------------------------ leadership transfer

    def on_timeout_now(self, peer: str, message: TimeoutNow) -> None:
        """Campaign at once, without a pre-vote, at the leader's request."""
        if self._counts() and self._raft.is_voter and message.term == self._raft.term:
            self._raft.handle(peer, message)
