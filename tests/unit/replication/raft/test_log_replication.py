"""No vote or acknowledgement is sent before its data is synced (defects 5 and 6)."""

import errno
import os
from unittest.mock import patch

import pytest

from quorate_replication.errors import DiskFailure
from quorate_replication.raft import node
from quorate_replication.transport.messages import (
    AppendEntries,
    AppendReply,
    PreVote,
    RequestVote,
    Standing,
    Vote,
)
from support.raft.single_raft_node import MakeLone, batch, entry


def test_entries_are_acknowledged_after_they_are_synced(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.member.received("n2", AppendEntries(1, 1, 2, 1, (entry(3, 1),)))
    assert member.journal.dirty
    assert member.sent(AppendReply) == []
    member.step()
    assert member.sent(AppendReply) == [AppendReply(1, 4, success=True, reset=False)]
    assert member.network.unsynced_when_sent == []


def test_entries_of_one_step_share_one_sync_and_one_acknowledgement(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    member = lone(0, 1, term=1)
    syncs: list[bool] = []
    sync = member.journal.sync

    def counted() -> None:
        syncs.append(member.journal.dirty)
        sync()

    monkeypatch.setattr(member.journal, "sync", counted)
    for index in range(3, 13):
        member.member.received("n2", AppendEntries(1, 1, index - 1, 1, (entry(index, 1),)))
    member.step()
    assert syncs.count(True) == 1
    assert [m.next_index for m in member.sent(AppendReply)] == [13]


def test_a_vote_is_granted_after_it_is_synced(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.member.received("n2", RequestVote(2, 2, 1))
    assert member.sent(Vote) == [Vote(2)]
    assert member.network.unsynced_when_sent == []


def test_a_member_asks_for_votes_after_its_own_is_synced(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.pass_time(1.1)
    member.receive("n2", PreVote(2))
    assert member.sent(RequestVote)
    assert not [m for m in member.network.unsynced_when_sent if isinstance(m, RequestVote)]


def test_the_leaders_own_copy_counts_after_it_is_synced(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.lead()
    member.member.proposals.propose(b"x", lambda _: None)
    last = member.log[-1].index
    member.member.received("n2", AppendReply(2, last + 1, success=True, reset=False))
    assert member.journal.dirty
    assert member.member.raft.commit_index < last
    member.step()
    assert member.member.raft.commit_index == last
    assert not member.journal.dirty


def test_a_held_acknowledgement_is_dropped_when_the_term_changes(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.member.received("n2", AppendEntries(1, 1, 2, 1, (entry(3, 1),)))
    member.member.received("n3", RequestVote(5, 0, 0, transfer=True))
    member.step()
    assert member.sent(AppendReply) == []


def test_a_member_with_a_new_disk_says_that_its_copy_does_not_count(lone: MakeLone) -> None:
    member = lone(standing=Standing.REPLACING)
    member.receive("n2", AppendEntries(1, 1, 1, 0, (entry(2, 1),)))
    assert member.sent(AppendReply)[-1] == AppendReply(
        1, 3, success=True, reset=False, counts=False
    )


def test_nothing_is_sent_after_a_failed_sync(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    member = lone(0, 1, term=1)
    member.member.received("n2", AppendEntries(1, 1, 2, 1, (entry(3, 1),)))
    monkeypatch.setattr(os, "fdatasync", broken)
    with pytest.raises(DiskFailure):
        member.member.step()
    with pytest.raises(DiskFailure):
        member.member.received("n3", RequestVote(5, 9, 9, transfer=True))
    assert member.sent(AppendReply) == []
    assert member.sent(Vote) == []


def broken(_descriptor: int) -> None:
    raise OSError(errno.EIO, os.strerror(errno.EIO))


def test_entries_that_the_connection_did_not_take_are_sent_again(lone: MakeLone) -> None:
    leader = lone(0, 1, term=1)
    leader.lead()
    leader.member.proposals.propose(batch(), lambda _: None)
    with patch.object(leader.network, "send", return_value=False):
        leader.step()
    leader.step()
    assert [message.entries for message in leader.sent(AppendEntries, "n2")] == [(leader.log[-1],)]


def test_a_follower_is_sent_a_new_commit_index_on_request_and_only_once(lone: MakeLone) -> None:
    leader = lone(0, 1, term=1)
    leader.lead()
    leader.receive("n2", AppendReply(2, 4, success=True, reset=False))
    leader.forget()
    leader.member.send_commit("n3")
    leader.member.send_commit("n3")
    assert [message.commit_index for message in leader.sent(AppendEntries, "n3")] == [3]


def test_slow_syncs_in_a_row_are_logged_once(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    member = lone(0, 1, term=1)

    def sync_slowly(_descriptor: int) -> None:
        member.time.now += 0.3

    monkeypatch.setattr(os, "fdatasync", sync_slowly)
    for index in (3, 4):
        member.receive("n2", AppendEntries(1, 1, index - 1, 1, (entry(index, 1),)))
    assert caplog.text.count("the disk took 0.30 s to sync") == 1


def test_a_rejection_is_sent_at_once_and_does_not_wait_for_the_sync(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.member.received("n2", AppendEntries(1, 1, 9, 1))
    assert member.sent(AppendReply) == [AppendReply(1, 2, success=False, reset=True)]


def test_a_follower_sends_no_commit_index(lone: MakeLone) -> None:
    member = lone(0, 1, term=1)
    member.follow("n2", 1)
    member.member.send_commit("n3")
    assert member.network.sent == []


def test_a_step_applies_only_as_many_entries_as_it_has_time_for(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(node, "MAX_APPLY_S", 0.0)
    member = lone(0, 1, term=1)
    member.member.received("n2", AppendEntries(1, 3, 2, 1, (entry(3, 1),)))
    assert member.member.step()
    assert member.member.raft.applied_index == 2
