"""A leader hands over on request, or when a follower's disk is quicker than its own."""

import pytest

from quorate_replication.engine import Dropped, ProposalResult
from quorate_replication.raft.handover import TRANSFER_PAUSE_S
from quorate_replication.raft.timeouts import RECENT_SYNCS
from quorate_replication.transport.messages import AppendReply, TimeoutNow, Vote
from support.raft.single_raft_node import Lone, MakeLone, batch


@pytest.fixture
def leader(lone: MakeLone) -> Lone:
    member = lone(0, 1, term=1)
    member.lead()
    return member


def acknowledge(leader: Lone, peer: str) -> None:
    leader.receive(peer, AppendReply(2, leader.log[-1].index + 1, success=True, reset=False))


def propose(member: Lone) -> list[ProposalResult]:
    results: list[ProposalResult] = []
    member.member.proposals.propose(batch(), results.append)
    member.member.broadcast()
    member.step()
    return results


def make_disk_slow(member: Lone) -> None:
    for _ in range(RECENT_SYNCS):
        member.member.timeouts.synced(1.0)


def test_a_request_pauses_proposals_until_a_follower_has_the_whole_log(leader: Lone) -> None:
    leader.member.handover.request()
    assert propose(leader) == [Dropped("there is no leader that takes it")]
    assert leader.sent(TimeoutNow) == []
    acknowledge(leader, "n3")
    assert leader.sent(TimeoutNow) == leader.sent(TimeoutNow, "n3") == [TimeoutNow(2)]


def test_a_request_is_given_up_after_the_pause(leader: Lone) -> None:
    leader.member.handover.request()
    leader.pass_time(TRANSFER_PAUSE_S + 0.1)
    acknowledge(leader, "n3")
    assert leader.sent(TimeoutNow) == []
    assert propose(leader) == []


def test_a_request_to_a_follower_does_not_pause_its_next_leadership(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.member.handover.request()
    member.receive("n2", TimeoutNow(1))
    member.receive("n2", Vote(2))
    assert member.member.raft.is_leader
    assert propose(member) == []


def test_a_slow_leader_hands_over_to_a_follower_that_is_quicker(leader: Lone) -> None:
    make_disk_slow(leader)
    propose(leader)
    acknowledge(leader, "n2")
    assert leader.sent(TimeoutNow, "n2") == [TimeoutNow(2)]


def test_a_leader_commits_nothing_while_it_postpones_its_sync(leader: Lone) -> None:
    make_disk_slow(leader)
    results = propose(leader)
    acknowledge(leader, "n2")
    assert leader.journal.dirty
    assert results == []


def test_a_slow_leader_without_a_quicker_follower_syncs_after_the_probe(leader: Lone) -> None:
    make_disk_slow(leader)
    propose(leader)
    assert leader.journal.dirty
    leader.pass_time(2 * leader.options.heartbeat_s)
    assert not leader.journal.dirty
    assert leader.sent(TimeoutNow) == []


def test_a_follower_that_acknowledges_after_the_probe_is_not_asked_to_take_over(
    leader: Lone,
) -> None:
    make_disk_slow(leader)
    propose(leader)
    leader.pass_time(2 * leader.options.heartbeat_s)
    acknowledge(leader, "n2")
    assert leader.sent(TimeoutNow) == []
