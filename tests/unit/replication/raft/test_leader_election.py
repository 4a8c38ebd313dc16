"""Pre-vote, leader stickiness, check-quorum and leadership transfer (defects 14 and 15)."""

import pytest

from quorate_replication.transport.messages import (
    AppendEntries,
    AppendReply,
    PreVote,
    RequestPreVote,
    RequestVote,
    Standing,
    TimeoutNow,
    Vote,
)
from support.raft.single_raft_node import Lone, MakeLone


def test_a_partitioned_member_sends_pre_votes_and_keeps_its_term(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.pass_time(60)
    assert member.member.raft.term == 1
    assert member.sent(RequestPreVote)
    assert not member.sent(RequestVote)


@pytest.mark.parametrize("standing", [Standing.VOTER, Standing.REPLACING])
def test_a_deadline_that_passes_during_a_step_does_not_skip_the_pre_vote(
    lone: MakeLone, standing: Standing
) -> None:
    """Stock compares the deadline with a clock reading of its own."""
    voter = standing is Standing.VOTER
    member = lone(0, 1, term=1) if voter else lone(standing=standing)
    for reading in range(20):
        member.member.raft.election_deadline = member.time.now + (reading + 0.5) * 1e-6
        member.step()
        assert not member.sent(RequestVote)


def test_a_member_that_grants_a_pre_vote_gives_up_its_own_round(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    while not member.sent(RequestPreVote):
        member.pass_time(0.02)
    member.receive("n2", RequestPreVote(2, 2, 1))
    member.receive("n3", PreVote(2))  # n3 was held up, and now answers both n1 and n2
    member.step()
    assert member.sent(PreVote, "n2") == [PreVote(2)]
    assert not member.sent(RequestVote)


def test_a_member_that_has_just_voted_gives_its_candidate_time_to_win(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.receive("n2", RequestVote(2, 2, 1))
    member.receive("n3", RequestPreVote(3, 2, 1))
    assert not member.sent(PreVote)
    member.pass_time(0.5)
    member.receive("n3", RequestPreVote(3, 2, 1))
    assert member.sent(PreVote, "n3") == [PreVote(3)]


def test_a_member_campaigns_after_a_majority_of_pre_votes(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.pass_time(1.1)
    member.receive("n3", PreVote(2))
    assert member.sent(RequestVote, "n2") == [RequestVote(2, 2, 1)]
    member.receive("n3", Vote(2))
    assert member.member.raft.is_leader


def test_a_pre_vote_of_another_term_does_not_count(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.pass_time(1.1)
    member.receive("n3", PreVote(5))
    assert not member.sent(RequestVote)


def test_a_repeated_pre_vote_counts_once(lone: MakeLone) -> None:
    member = lone(0, 1, term=1, names=("n1", "n2", "n3", "n4", "n5"))
    member.pass_time(1.1)
    member.receive("n3", PreVote(2))
    member.receive("n3", PreVote(2))
    assert not member.sent(RequestVote)
    member.receive("n4", PreVote(2))
    assert member.sent(RequestVote)


def test_a_repeated_vote_counts_once(lone: MakeLone) -> None:
    member = lone(0, 1, term=1, names=("n1", "n2", "n3", "n4", "n5"))
    member.pass_time(1.1)
    for peer in ("n3", "n4"):
        member.receive(peer, PreVote(2))
    member.receive("n3", Vote(2))
    member.receive("n3", Vote(2))
    assert not member.member.raft.is_leader
    member.receive("n4", Vote(2))
    assert member.member.raft.is_leader


def test_a_member_that_hears_its_leader_would_vote_for_nobody_else(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.receive("n3", RequestPreVote(2, 9, 1))
    assert member.sent(PreVote) == []


def test_a_member_that_hears_its_leader_adopts_no_newer_term_from_a_candidate(
    lone: MakeLone,
) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.receive("n3", RequestVote(7, 9, 1))
    assert member.member.raft.term == 1
    assert member.sent(Vote) == []


def test_a_leader_is_not_disturbed_by_a_candidate(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    member.receive("n3", RequestVote(7, 9, 2))
    assert member.member.raft.is_leader


def test_a_transfer_candidate_gets_the_vote_despite_a_live_leader(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.receive("n3", RequestVote(2, 2, 1, transfer=True))
    assert member.sent(Vote, "n3") == [Vote(2)]


def test_a_member_that_has_not_heard_a_leader_for_long_would_vote_for_a_longer_log(
    lone: MakeLone,
) -> None:
    member = lone(0, 1, 1, term=1)
    member.follow("n2", 1)
    member.pass_time(0.52)
    member.receive("n3", RequestPreVote(2, 2, 1))  # lacks an entry
    assert member.sent(PreVote) == []
    member.receive("n3", RequestPreVote(2, 3, 1))
    assert member.sent(PreVote, "n3") == [PreVote(2)]


def test_a_pre_vote_request_of_an_old_term_is_answered_with_the_current_term(
    lone: MakeLone,
) -> None:
    member = lone(0, 1, term=9)
    member.receive("n3", RequestPreVote(6, 50, 5))  # may be the only one that can be elected
    assert member.sent(AppendReply, "n3") == [AppendReply(9, 0, success=False, reset=False)]
    member.receive("n3", AppendReply(12, 0, success=False, reset=False))
    assert member.member.raft.term == 12


def test_a_member_votes_once_in_a_term_also_after_a_restart(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.receive("n2", RequestVote(2, 2, 1))
    assert member.sent(Vote) == [Vote(2)]
    member.open()  # without a clean stop
    member.receive("n3", RequestVote(2, 2, 1))
    assert member.sent(Vote) == []


def test_a_leader_without_a_majority_steps_down_and_reports_no_leader(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    member.pass_time(1.1)
    assert not member.member.raft.is_leader
    assert member.member.status.leader == ""


def test_replies_of_members_that_do_not_count_do_not_satisfy_check_quorum(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    for _ in range(12):
        member.pass_time(0.1)
        member.receive("n2", AppendReply(2, 3, success=True, reset=False, counts=False))
    assert not member.member.raft.is_leader


def test_a_member_with_a_new_disk_neither_campaigns_nor_votes(lone: MakeLone) -> None:
    member = lone(standing=Standing.REPLACING)
    member.pass_time(5)
    member.receive("n2", RequestPreVote(3, 9, 2))
    member.receive("n2", RequestVote(3, 9, 2))
    assert member.network.sent == []


def test_timeout_now_from_the_leader_starts_an_election_at_once(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.receive("n2", TimeoutNow(1))
    assert member.sent(RequestVote, "n3") == [RequestVote(2, 2, 1, transfer=True)]


def test_timeout_now_from_another_member_is_ignored(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.receive("n3", TimeoutNow(1))
    assert member.sent(RequestVote) == []


def test_a_vote_that_comes_when_its_candidacy_is_long_over_does_not_count(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.pass_time(1.1)
    member.receive("n3", PreVote(2))
    assert member.sent(RequestVote)
    member.time.now += 600  # frozen, with the vote in its socket
    member.receive("n3", Vote(2))
    assert not member.member.raft.is_leader


def test_a_won_pre_vote_lapses_when_the_member_votes_for_another(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.pass_time(1.1)
    member.member.received("n3", PreVote(2))
    member.member.received("n2", RequestVote(2, 2, 1))
    member.step()
    member.pass_time(1.2)
    assert member.sent(RequestVote) == []


def test_a_transfer_request_lapses_with_its_term(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.member.received("n2", TimeoutNow(1))
    member.member.received("n3", RequestVote(2, 2, 1, transfer=True))
    member.step()
    member.forget()
    for _ in range(30):
        member.pass_time(0.1)
        member.receive("n3", AppendEntries(2, 0, 2, 1))
    assert member.sent(RequestVote) == []


def test_a_follower_forgets_a_silent_leader(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.pass_time(1.1)
    assert member.member.status.leader == ""
    assert not member.member.status.caught_up


def test_a_stopping_leader_asks_connected_followers_in_turn(
    lone: MakeLone,
) -> None:
    member = lone(0, 1, term=1, names=("n1", "n2", "n3", "n4", "n5"))
    member.lead()
    last = member.log[-1].index
    for peer in ("n2", "n3", "n5"):
        member.receive(peer, AppendReply(2, last + 1, success=True, reset=False))
    member.member.disconnected("n5")
    for _ in range(12):
        member.member.transfer_leadership()
    asked = {to for to, message in member.network.sent if isinstance(message, TimeoutNow)}
    assert asked == {"n2", "n3"}


def test_a_stopping_leader_asks_the_follower_with_the_whole_log(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    last = member.log[-1].index
    member.receive("n3", AppendReply(2, last + 1, success=True, reset=False))
    member.member.transfer_leadership()
    assert member.sent(TimeoutNow) == [TimeoutNow(2)]
    assert member.sent(TimeoutNow, "n3")


def test_a_follower_campaigns_soon_after_losing_its_connection_to_the_leader(
    lone: MakeLone,
) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.member.disconnected("n2")
    assert member.member.status.leader == ""
    member.pass_time(0.3)  # less than the shortest election timeout
    assert member.sent(RequestPreVote)


def test_a_leader_that_is_heard_after_a_disconnection_is_followed_again(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.member.disconnected("n2")
    member.receive("n2", AppendEntries(1, 0, 2, 1))
    assert member.member.status.leader == "n2"


def test_a_member_with_a_new_disk_ignores_a_request_to_take_over(lone: MakeLone) -> None:
    member = lone(standing=Standing.REPLACING)
    member.follow("n2", 1)
    member.receive("n2", TimeoutNow(1))
    assert not member.member.raft.transfer_requested


@pytest.mark.parametrize("term", [1, 3])
def test_a_request_to_take_over_of_another_term_is_ignored(lone: MakeLone, term: int) -> None:
    member = lone(0, 1, term=2)
    member.follow("n2", 2)
    member.receive("n2", TimeoutNow(term))
    assert member.sent(RequestVote) == []


def candidate_of_term_2(lone: MakeLone) -> Lone:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.receive("n2", TimeoutNow(1))
    return member


def test_a_vote_from_a_node_that_is_no_voter_does_not_count(lone: MakeLone) -> None:
    member = candidate_of_term_2(lone)
    member.receive("n9", Vote(2))
    assert not member.member.raft.is_leader


def test_a_vote_of_an_older_term_does_not_use_up_its_voters_vote(lone: MakeLone) -> None:
    member = candidate_of_term_2(lone)
    member.receive("n3", Vote(1))
    assert not member.member.raft.is_leader
    member.receive("n3", Vote(2))
    assert member.member.raft.is_leader


def test_a_stopping_member_votes_but_does_not_campaign_even_on_request(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.member.election.stop_campaigning()
    member.receive("n2", TimeoutNow(1))
    member.pass_time(5)
    assert not member.sent(RequestVote)
    assert not member.sent(RequestPreVote)
    member.receive("n3", RequestVote(2, 2, 1))
    assert member.sent(Vote, "n3")
