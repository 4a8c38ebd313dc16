"""A quick step keeps the promises of a full one, and gives way to it when more is due."""

import os

import pytest

from quorate_replication.engine import Committed, ProposalResult
from quorate_replication.transport.messages import AppendEntries, AppendReply, Propose
from support.raft.single_raft_node import Lone, MakeLone, batch, entry


def follower(lone: MakeLone) -> Lone:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    return member


def acknowledgement(leader: Lone) -> AppendReply:
    return AppendReply(2, leader.log[-1].index + 1, success=True, reset=False)


def settled_leader(lone: MakeLone) -> Lone:
    leader = lone(0, 1, term=1)
    leader.lead()
    while leader.member.raft.commit_index < leader.log[-1].index:
        leader.receive("n2", acknowledgement(leader))
    leader.forget()
    return leader


def test_follower_syncs_acknowledges_and_applies(lone: MakeLone) -> None:
    member = follower(lone)
    member.member.received("n2", AppendEntries(1, 3, 2, 1, (entry(3, 1),)))
    assert member.member.quick_step()
    assert member.sent(AppendReply) == [AppendReply(1, 4, success=True, reset=False)]
    assert member.network.unsynced_when_sent == []
    assert member.member.raft.applied_index == 3


def test_leader_syncs_before_it_commits(lone: MakeLone) -> None:
    leader = settled_leader(lone)
    results: list[tuple[ProposalResult, bool]] = []
    proposals = leader.member.proposals
    proposals.propose(batch(), lambda result: results.append((result, leader.journal.dirty)))
    leader.member.received("n2", acknowledgement(leader))
    assert leader.member.quick_step()
    assert results == [(Committed([]), False)]


def test_waiting_follower_hears_of_the_commit_before_the_leader_applies(lone: MakeLone) -> None:
    leader = settled_leader(lone)
    leader.receive("n2", Propose(2, 1, batch()))
    leader.member.received("n2", acknowledgement(leader))
    told_before: list[int] = []

    def apply(_entry: bytes) -> list[object]:
        told_before.append(leader.sent(AppendEntries, "n2")[-1].commit_index)
        return []

    leader.machine.apply = apply
    leader.member.quick_step()
    assert told_before == [leader.log[-1].index]


def test_full_step_is_due_after_half_a_heartbeat(lone: MakeLone) -> None:
    member = follower(lone)
    assert member.member.quick_step()
    member.time.now += member.options.heartbeat_s / 2
    assert not member.member.quick_step()


def test_full_step_is_due_after_a_slow_sync(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    member = follower(lone)

    def sync_slowly(_descriptor: int) -> None:
        member.time.now += 0.3

    monkeypatch.setattr(os, "fdatasync", sync_slowly)
    member.member.received("n2", AppendEntries(1, 1, 2, 1, (entry(3, 1),)))
    assert not member.member.quick_step()


def test_full_step_is_due_under_a_new_leader(lone: MakeLone) -> None:
    member = follower(lone)
    member.member.received("n3", AppendEntries(2, 1, 2, 1))
    assert not member.member.quick_step()


def test_member_without_a_leader_takes_only_full_steps(lone: MakeLone) -> None:
    assert not lone(0, 1, term=1).member.quick_step()
