"""Leader election: pre-vote, leader stickiness and leadership transfer.

PySyncObj holds the election itself. `LeaderElection` stands before it, and decides when this member
may campaign and which vote requests the library sees. The *lease* is the time after a leader's
message during which a follower helps no other candidate.

Rule 1 (pre-vote, dissertation 9.6): a member campaigns only after a majority said that it would
vote for it. Asking changes no term, so a partitioned member disrupts nobody when it returns.
Rule 2 (stickiness, 4.2.3): a member that hears from its leader grants no vote and adopts no
candidate's term, unless the leader requested the transfer.
Rule 3: a vote counts once, and a late vote only after its voter has confirmed it (`votes`).
Rule 4: a member whose disk does not count yet (`storage.identity`) neither campaigns nor votes. A
learner does not campaign but does vote, because the candidate may already know of its promotion.
Rule 5: only voters in this member's configuration are asked and counted.
Rule 6: the waits for a leader, for votes and for a majority's replies grow when disks or peers are
slow (`timeouts`). The wait between pre-votes does not: they disturb nobody, and they end an outage.
Rule 7: a leader sends nothing while it waits for a majority beyond the configured time. Otherwise
its heartbeats would keep those that still hear it from joining a healthy majority.
Rule 8: a voter that a slow disk has held up answers all waiting requests at once. That must not
start two campaigns. So a member that grants a pre-vote gives up its own round of them. And a member
that has just voted grants none for an election timeout, in which its candidate may win.
Rule 9: a member that is stopping still votes, but begins no campaign, even at the leader's request.
Otherwise two that stop together would hand the leadership back and forth.

Check-quorum is the other half of rule 2: a leader steps down if no majority answers it in time.
That time is SyncObj's `leaderFallbackTimeout`.
"""

from collections.abc import Callable

from quorate_replication.raft.pysyncobj.core import RaftCore
from quorate_replication.raft.timeouts import AdaptiveTimeouts
from quorate_replication.raft.votes import Candidacy
from quorate_replication.transport.messages import (
    AppendReply,
    LeaderConfirmed,
    PreVote,
    RequestPreVote,
    RequestVote,
    TimeoutNow,
    Vote,
)

TERMS_BEFORE_BACKOFF = 2
"""This many terms may fail before timeouts grow, so that a split vote does not slow a failover."""


class LeaderElection:
    """One member's part in elections. `timeout_s` is the configured range of election timeouts."""

    def __init__(
        self,
        raft: RaftCore,
        counts: Callable[[], bool],
        timeouts: AdaptiveTimeouts,
        timeout_s: tuple[float, float],
    ) -> None:
        self._raft = raft
        self._counts = counts
        self._timeouts = timeouts
        self._shortest_s, self._longest_s = timeout_s
        self._quorum_timeout_s = max(self._longest_s, 2 * self._shortest_s)

        # The lease of the leader that this member follows (rule 2).
        self._leader_heard_at = float("-inf")
        self._leader_heard_term = 0
        self._voted_at = float("-inf")  # when its last vote for another member was synced (rule 8)

        # As leader: how long a majority has been silent (rule 7).
        self._led_term = 0  # the last term that it led; 0 once a late reply for it was noted
        self._quorum_heard_at = 0.0
        self._unanswered_s = 0.0
        self._unanswered_counted_at = 0.0

        # The terms that ended without a lasting leader, for the backoff.
        self._last_seen_term = raft.term
        self._leaderless_at = 0.0
        self._terms_without_leader = 0

        # This member's own campaign.
        self._pre_vote_term = 0  # 0 unless a round of pre-votes is under way
        self._pre_voters: set[str] = set()
        self._won_pre_vote = False
        self._campaigned_at = 0.0
        self._candidacy = Candidacy(raft, 0, 0.0)
        self.is_transfer = False
        """Whether this member campaigns because the leader asked it to."""
        self._is_stopping = False

    # ------------------------------------------------------------------ timeouts

    @property
    def deadline(self) -> float:
        """The time at which this member stops waiting for a leader (rule 6)."""
        raft = self._raft
        if not raft.awaits_leader:
            return raft.election_deadline
        # Members must not time out together, or they split the vote. So the extension is scaled by
        # this member's random timeout, and longer waits differ by more.
        spread = raft.last_timeout_s / self._shortest_s
        return raft.election_deadline + spread * self._timeouts.extra_s

    def _set_deadline(self, deadline: float) -> None:
        """Set a deadline that is not extended."""
        self._raft.election_deadline = deadline
        self._raft.awaits_leader = False

    def adapt_timeouts(self) -> None:
        """Back off if term follows term without a lasting leader, and extend check-quorum."""
        raft = self._raft
        quorum_timeout_s = self._quorum_timeout_s + self._timeouts.extra_s
        raft.set_quorum_timeout(quorum_timeout_s)
        if raft.is_leader:
            self._led_term = raft.term
            self._count_unanswered()

        # Count the terms that begin before a leader has lasted for a whole quorum timeout.
        if raft.term != self._last_seen_term:
            self._last_seen_term = raft.term
            self._leaderless_at = raft.now()
            self._terms_without_leader += 1
            if self._terms_without_leader > TERMS_BEFORE_BACKOFF:
                self._timeouts.round_failed()
        elif not raft.leader:
            self._leaderless_at = raft.now()
        elif raft.now() > self._leaderless_at + quorum_timeout_s:
            self._terms_without_leader = 0  # the leader has lasted

    def _count_unanswered(self) -> None:
        """Add up for how long this leader has sent heartbeats that no majority has answered."""
        now = self._raft.now()
        heard_at = self._raft.quorum_heard_at()
        if heard_at == self._quorum_heard_at:  # no majority has answered since the last step
            # It sends no heartbeats while a sync blocks it, so a gap counts for one period at most.
            heartbeat_s = self._raft.conf.appendEntriesPeriod
            self._unanswered_s += min(now - self._unanswered_counted_at, heartbeat_s)
        else:
            self._unanswered_s = 0.0
        self._quorum_heard_at = heard_at
        self._unanswered_counted_at = now

    @property
    def is_quiet(self) -> bool:
        """Whether this leader must send nothing for now (rule 7)."""
        if self._unanswered_s <= self._quorum_timeout_s:
            return False
        # A majority may have answered since the last step counted the silence.
        return self._raft.quorum_heard_at() == self._quorum_heard_at

    def on_append_reply(self, message: AppendReply) -> None:
        """Note how long a majority took to reply, even if this member has stepped down for it."""
        raft = self._raft
        is_for_led_term = message.term == self._led_term == raft.term
        if not message.counts or not is_for_led_term:
            return
        delay_s = raft.now() - raft.quorum_heard_at()
        self._timeouts.answered(delay_s, self._quorum_timeout_s)
        if not raft.is_leader:
            self._led_term = 0  # one backoff for one failure

    # ------------------------------------------------------------------ campaigning

    def stop_campaigning(self) -> None:
        """Begin no more campaigns, because this member is about to stop (rule 9)."""
        self._is_stopping = True

    def _may_lead(self) -> bool:
        """Return whether this member may campaign at all (rules 4 and 9)."""
        return self._counts() and self._raft.is_voter and not self._is_stopping

    def before_tick(self) -> None:
        """Let SyncObj campaign only after a successful pre-vote."""
        raft = self._raft
        self.is_transfer = raft.transfer_requested
        raft.may_campaign = False
        if raft.is_leader or self.deadline >= raft.now():
            return
        if not self._may_lead():
            self._set_deadline(raft.now() + raft.next_timeout())
        elif self._won_pre_vote or raft.transfer_requested or not raft.voters:
            self._campaign()
        else:
            self._start_pre_vote()
        self._won_pre_vote = False

    def _campaign(self) -> None:
        raft = self._raft
        raft.may_campaign = True
        self._campaigned_at = raft.now()
        prompt_until = self._campaigned_at + self._longest_s  # later votes need confirming
        self._candidacy = Candidacy(raft, raft.term + 1, prompt_until)

    def _start_pre_vote(self) -> None:
        raft = self._raft
        raft.forget_leader()  # it was silent for an election timeout: nobody may rely on it
        self._set_deadline(raft.now() + raft.next_timeout())
        self._pre_vote_term = raft.term + 1
        self._pre_voters = set()
        last_entry = raft.log[-1]
        for peer in raft.voters:
            raft.send(peer, RequestPreVote(self._pre_vote_term, last_entry.index, last_entry.term))

    def on_pre_vote(self, peer: str, message: PreVote) -> None:
        """Count a pre-vote. With a majority, campaign at the next tick."""
        raft = self._raft
        is_for_current_round = message.term == self._pre_vote_term == raft.term + 1
        if not is_for_current_round or raft.is_leader:
            return
        self._pre_voters.add(peer)
        pre_votes = len(self._pre_voters.intersection(raft.voters)) + 1  # with its own
        if raft.is_majority(pre_votes):
            self._pre_vote_term = 0
            self._won_pre_vote = True
            self._set_deadline(0.0)  # a deadline that has passed already

    def on_vote(self, peer: str, message: Vote) -> None:
        """Take a vote. Each new one postpones this member's next campaign."""
        raft = self._raft
        if not self._candidacy.on_vote(peer, message):
            return
        self._timeouts.voted(raft.now() - self._campaigned_at)
        if not raft.is_leader:
            self._cancel_pre_vote()
            raft.election_deadline = raft.now() + raft.next_timeout()
            raft.awaits_leader = True

    def on_vote_confirmed(self, peer: str, message: LeaderConfirmed) -> None:
        """Take a voter's confirmation of its vote."""
        self._candidacy.on_confirmed(peer, message)

    def _cancel_pre_vote(self) -> None:
        self._pre_vote_term = 0
        self._won_pre_vote = False

    # ------------------------------------------------------------------ granting

    def renew_lease(self, term: int) -> None:
        """Renew the lease after a message from the leader of a term, the current or a newer one."""
        self._cancel_pre_vote()
        now = self._raft.now()
        if term == self._leader_heard_term:  # a long gap between its messages extends the timeouts
            self._timeouts.answered(now - self._leader_heard_at, self._shortest_s)
        self._leader_heard_at = now
        self._leader_heard_term = term

    def _end_lease(self) -> None:
        self._leader_heard_at = float("-inf")
        self._leader_heard_term = 0
        self._voted_at = float("-inf")

    def on_leader_disconnected(self) -> None:
        """Campaign soon, after a random delay: the leader may be gone.

        If the leader is still alive, the others hear from it and grant nothing.
        """
        raft = self._raft
        raft.forget_leader()
        self._end_lease()
        soon = raft.now() + raft.next_timeout() / 4
        self._set_deadline(min(self.deadline, soon))

    def has_leader(self) -> bool:
        """Return whether this member leads or has recently heard from a leader."""
        lease_s = self._shortest_s + self._timeouts.disk_allowance_s
        return self._raft.is_leader or self._raft.now() < self._leader_heard_at + lease_s

    def on_request_pre_vote(self, peer: str, message: RequestPreVote) -> None:
        """Answer a pre-vote request. It promises nothing, so nothing is written.

        A peer with an older term is sent ours, because its log may make it the only electable
        member.
        """
        raft = self._raft
        if message.term <= raft.term:
            raft.send(peer, AppendReply(raft.term, 0, success=False, reset=False))
            return
        if peer == raft.leader:  # it has stepped down, or started again
            self._end_lease()
            # A backoff waits for a slow leader, and this one is gone. It may be unable to win,
            # while this member has the only log that can.
            soon = raft.now() + raft.next_timeout() + self._timeouts.disk_allowance_s
            self._set_deadline(min(self.deadline, soon))
        last_entry = raft.log[-1]
        # Raft compares logs by their last terms, and then by their lengths (section 5.4.1).
        up_to_date = (message.last_term, message.last_index) >= (last_entry.term, last_entry.index)
        has_just_voted = raft.now() < self._voted_at + self._shortest_s
        if self._counts() and not self.has_leader() and not has_just_voted and up_to_date:
            self._pre_vote_term = 0  # rule 8
            raft.send(peer, PreVote(message.term))

    def on_request_vote(self, peer: str, message: RequestVote) -> None:
        """Let SyncObj grant or refuse a vote."""
        raft = self._raft
        if not self._counts():
            return
        if message.term > raft.term:
            if self.has_leader() and not message.transfer:  # rule 2
                return
            self._won_pre_vote = False  # it was for a term that another candidate has begun
        raft.handle(peer, message)
        if message.term == raft.term and raft.wal.voted_for == peer:
            self._voted_at = raft.now()

    # ------------------------------------------------------------------ leadership transfer

    def on_timeout_now(self, peer: str, message: TimeoutNow) -> None:
        """Campaign at once, without a pre-vote, at the leader's request."""
        if self._may_lead() and message.term == self._raft.term:
            self._raft.handle(peer, message)
