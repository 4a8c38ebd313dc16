"""A new entry goes to a majority at once, and to the other followers a moment later."""

from quorate_replication.raft.fanout import MAX_DEFERRAL_S, MAX_DEFERRED_ENTRIES
from quorate_replication.transport.messages import AppendEntries, AppendReply, Propose
from support.raft.single_raft_node import Lone, MakeLone, batch


def acknowledge(leader: Lone, peer: str, *, counts: bool = True) -> None:
    next_index = leader.log[-1].index + 1
    leader.receive(peer, AppendReply(2, next_index, success=True, reset=False, counts=counts))


def leader_with(lone: MakeLone, *, new_disk: str = "", **round_trips_ms: float) -> Lone:
    """Return a leader that has timed these followers, which are given from the quickest on."""
    leader = lone(0, 1, term=1, names=("n1", *sorted(round_trips_ms)))
    leader.lead()
    leader.pass_time(0.02)
    for peer in round_trips_ms:
        leader.member.connected(peer)  # it forgets the round trips so far
    leader.member.proposals.propose(batch(), lambda _: None)
    leader.step()
    sent_at = leader.time.now
    for peer, round_trip_ms in round_trips_ms.items():
        leader.time.now = sent_at + round_trip_ms / 1000
        acknowledge(leader, peer, counts=peer != new_disk)
    # The commit may have let the leader append its configuration. That is not timed.
    for peer in round_trips_ms:
        leader.member.send_commit(peer)
    leader.forget()
    return leader


def propose(leader: Lone) -> None:
    leader.member.proposals.propose(batch(), lambda _: None)
    leader.step()


def receivers(leader: Lone) -> set[str]:
    """Return the followers that were sent the last entry."""
    return {
        peer
        for peer, message in leader.network.sent
        if isinstance(message, AppendEntries) and leader.log[-1] in message.entries
    }


def test_leaders_own_entry_goes_to_the_quickest_follower(lone: MakeLone) -> None:
    leader = leader_with(lone, n3=1, n2=1.5)
    propose(leader)
    assert receivers(leader) == {"n3"}


def test_five_members_need_two_followers(lone: MakeLone) -> None:
    leader = leader_with(lone, n5=1, n3=2, n2=3, n4=4)
    propose(leader)
    assert receivers(leader) == {"n5", "n3"}


def test_forwarded_entry_goes_to_its_proposer(lone: MakeLone) -> None:
    leader = leader_with(lone, n3=1, n2=1.5)
    leader.receive("n2", Propose(2, 1, batch()))
    assert receivers(leader) == {"n2"}


def test_commit_does_not_wait_for_a_distant_proposer(lone: MakeLone) -> None:
    leader = leader_with(lone, n3=1, n2=4)
    leader.receive("n2", Propose(2, 1, batch()))
    assert receivers(leader) == {"n2", "n3"}


def test_nothing_is_deferred_where_all_round_trips_are_long(lone: MakeLone) -> None:
    leader = leader_with(lone, n3=6, n2=7)
    propose(leader)
    assert receivers(leader) == {"n2", "n3"}


def test_disk_that_does_not_count_is_no_part_of_the_majority(lone: MakeLone) -> None:
    leader = leader_with(lone, n3=1, n2=1.5, new_disk="n3")
    propose(leader)
    assert "n2" in receivers(leader)


def test_silent_follower_delays_one_entry_and_is_then_passed_over(lone: MakeLone) -> None:
    leader = leader_with(lone, n3=1, n2=1.5)
    propose(leader)
    assert leader.member.idle_s() <= MAX_DEFERRAL_S
    leader.time.now += MAX_DEFERRAL_S
    leader.step()
    assert receivers(leader) == {"n2", "n3"}
    acknowledge(leader, "n2")
    propose(leader)
    assert "n2" in receivers(leader)


def test_follower_that_needs_the_commit_gets_its_deferred_entries(lone: MakeLone) -> None:
    leader = leader_with(lone, n3=1, n2=1.5)
    propose(leader)
    acknowledge(leader, "n3")
    assert receivers(leader) == {"n3"}
    leader.member.send_commit("n2")
    assert receivers(leader) == {"n2", "n3"}


def test_only_a_few_entries_are_deferred(lone: MakeLone) -> None:
    leader = leader_with(lone, n3=1, n2=1.5)
    for _ in range(MAX_DEFERRED_ENTRIES + 1):
        propose(leader)
    (message,) = leader.sent(AppendEntries, "n2")
    assert len(message.entries) == MAX_DEFERRED_ENTRIES + 1
