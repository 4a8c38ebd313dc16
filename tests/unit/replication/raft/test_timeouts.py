"""Timeouts grow when they prove too short and shrink again, and late votes stay safe."""

import pytest

from quorate_replication.raft.timeouts import MAX_EXTRA_S, AdaptiveTimeouts
from quorate_replication.raft.votes import VOTE_ROUND
from quorate_replication.transport.messages import (
    AppendEntries,
    AppendReply,
    ConfirmLeader,
    LeaderConfirmed,
    PreVote,
    RequestPreVote,
    RequestVote,
    Standing,
    Vote,
)
from support.raft.single_raft_node import Time

FIVE = ("n1", "n2", "n3", "n4", "n5")


def stand(member, *supporters):
    """Let a member win a pre-vote, and return the term that it stands in."""
    member.forget()
    while not member.sent(RequestPreVote):
        member.pass_time(0.02)
    for peer in supporters:
        member.receive(peer, PreVote(member.member.raft.term + 1))
    return member.sent(RequestVote)[-1].term


def test_a_slow_sync_extends_the_timeouts_until_a_quick_one():
    timeouts = AdaptiveTimeouts(Time().read, shortest_s=0.4)
    timeouts.synced(1.0)
    assert timeouts.extra_s == 3.0
    timeouts.synced(0.01)
    assert timeouts.extra_s == 0.0


def test_an_idle_member_forgets_that_its_disk_was_slow():
    time = Time()
    timeouts = AdaptiveTimeouts(time.read, shortest_s=0.4)
    for _ in range(3):
        timeouts.synced(1.0)
    assert timeouts.slow_sync_s == 1.0
    time.now += 61
    assert (timeouts.extra_s, timeouts.slow_sync_s) == (0.0, 0.0)


def test_an_answer_after_a_long_partition_only_doubles_the_timeout():
    timeouts = AdaptiveTimeouts(Time().read, shortest_s=0.4)
    timeouts.answered(3600, configured_s=0.4)
    assert timeouts.extra_s == pytest.approx(0.4)


def test_a_pause_of_the_process_extends_no_timeout():
    pause_s = 20
    timeouts = AdaptiveTimeouts(Time().read, 0.4, lambda duration_s: duration_s - pause_s)
    timeouts.answered(pause_s + 0.1, configured_s=0.4)
    timeouts.voted(pause_s + 0.1)
    assert timeouts.extra_s == 0.0


def test_the_backoff_is_limited():
    timeouts = AdaptiveTimeouts(Time().read, shortest_s=0.4)
    for _ in range(100):
        timeouts.round_failed()
    assert timeouts.extra_s == MAX_EXTRA_S


def test_timeouts_grow_from_the_third_failed_election_and_shrink_again(lone):
    member = lone(0, 1, term=1)
    extras_s = []
    for _ in range(5):
        stand(member, "n2")
        member.step()
        extras_s.append(member.member.timeouts.extra_s)
    assert extras_s[:2] == [0.0, 0.0]
    assert 0 < extras_s[2] < extras_s[3] < extras_s[4]
    member.time.now += 60
    assert member.member.timeouts.extra_s < 0.01


def test_pre_votes_that_nobody_answers_extend_no_timeout(lone):
    member = lone(0, 1, term=1)
    member.pass_time(20)
    assert member.member.timeouts.extra_s == 0.0
    assert len(member.sent(RequestPreVote, "n2")) >= 19


def test_grown_timeouts_do_not_delay_the_failover_from_a_killed_leader(lone):
    member = lone(0, 1, term=1)
    for _ in range(5):
        member.member.timeouts.round_failed()
    member.follow("n2", 1)
    member.member.disconnected("n2")
    member.pass_time(0.3)
    assert member.sent(RequestPreVote, "n3")


def test_a_leader_that_stepped_down_too_early_waits_longer_next_time(lone):
    member = lone(0, 1, term=1)
    member.lead()
    member.pass_time(1.5)
    assert not member.member.raft.is_leader
    member.receive("n2", AppendReply(2, 4, success=True, reset=False))
    member.lead()
    member.pass_time(1.5)
    assert member.member.raft.is_leader


def test_a_follower_that_gave_its_leader_up_too_early_waits_longer_next_time(lone):
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    for _ in range(2):
        member.pass_time(1.2)
        member.receive("n2", AppendEntries(1, 0, 2, 1))
    member.pass_time(1.2)
    assert member.member.status.leader == "n2"


def test_a_follower_supports_its_own_leader_that_has_stepped_down(lone):
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.receive("n2", RequestPreVote(2, 2, 1))
    assert member.sent(PreVote) == [PreVote(2)]


def test_a_late_vote_counts_once_the_earlier_voter_has_confirmed_too(lone):
    member = lone(0, 1, term=1, names=FIVE)
    term = stand(member, "n2", "n3")
    member.receive("n2", Vote(term))
    member.pass_time(5)  # n2 could have a new disk by now, and have voted again
    member.receive("n3", Vote(term))
    assert member.sent(ConfirmLeader) == 2 * [ConfirmLeader(term, VOTE_ROUND)]
    member.receive("n3", LeaderConfirmed(term, VOTE_ROUND))
    member.receive("n4", LeaderConfirmed(term, VOTE_ROUND))
    assert not member.member.raft.is_leader
    member.receive("n2", LeaderConfirmed(term, VOTE_ROUND))
    assert member.member.raft.is_leader


def test_a_member_confirms_only_the_vote_that_it_cast(lone):
    member = lone(0, 1, term=1)
    member.receive("n2", RequestVote(2, 2, 1))
    member.receive("n3", ConfirmLeader(2, VOTE_ROUND))
    member.receive("n2", ConfirmLeader(1, VOTE_ROUND))
    assert member.sent(LeaderConfirmed) == []
    member.receive("n2", ConfirmLeader(2, VOTE_ROUND))
    assert member.sent(LeaderConfirmed, "n2") == [LeaderConfirmed(2, VOTE_ROUND)]


def test_a_new_disk_does_not_confirm_the_vote_of_the_lost_one(lone):
    member = lone(standing=Standing.REPLACING)
    member.follow("n3", 2)
    member.receive("n2", ConfirmLeader(2, VOTE_ROUND))
    assert member.sent(LeaderConfirmed) == []


def test_a_confirmation_of_another_term_does_not_count_a_late_vote(lone):
    member = lone(0, 1, term=1)
    term = stand(member, "n2")
    member.pass_time(1.2)
    member.receive("n2", Vote(term))
    member.receive("n2", LeaderConfirmed(term - 1, VOTE_ROUND))
    assert not member.member.raft.is_leader
    member.receive("n2", LeaderConfirmed(term, VOTE_ROUND))
    assert member.member.raft.is_leader


def test_a_confirmation_that_was_not_asked_for_does_not_count_a_late_vote(lone):
    member = lone(0, 1, term=1, names=FIVE)
    term = stand(member, "n2", "n3")
    member.pass_time(1.2)
    member.receive("n2", Vote(term))
    member.receive("n2", LeaderConfirmed(term, VOTE_ROUND))
    member.receive("n3", Vote(term))
    member.receive("n3", LeaderConfirmed(term, VOTE_ROUND))
    assert not member.member.raft.is_leader


def test_a_further_late_vote_does_not_restart_the_confirmation(lone):
    member = lone(0, 1, term=1)
    term = stand(member, "n2")
    member.pass_time(1.2)
    member.receive("n2", Vote(term))
    member.receive("n3", Vote(term))
    member.receive("n2", LeaderConfirmed(term, VOTE_ROUND))
    assert member.member.raft.is_leader
