"""Snapshots on their way to followers: in chunks, within bounds, and begun again when lost.

Defects 1, 21 and 24.
"""

import errno
from unittest.mock import patch

import pytest

from quorate_replication.raft import compaction
from quorate_replication.raft.compaction import Snapshotter
from quorate_replication.state.snapshot import load
from quorate_replication.transport.messages import (
    AppendEntries,
    AppendReply,
    SnapshotChunk,
    SnapshotReply,
)
from support.raft.single_raft_node import Lone, MakeLone, applied, batch, registration

PIECE = 100


def leader_with_snapshot(lone: MakeLone) -> Lone:
    member = lone(0, 1, term=1, snapshot_entries=4)
    applied(member, 300)
    member.later.finish()
    member.reopen()
    applied(member, 0)
    member.lead()
    assert member.log[0].index > 2
    return member


def test_a_follower_that_lacks_compacted_entries_gets_the_snapshot_in_chunks(
    lone: MakeLone,
) -> None:
    leader = leader_with_snapshot(lone)
    leader.receive("n3", AppendReply(2, 2, success=False, reset=True))
    data = (leader.folder / "snapshot").read_bytes()
    got = b""
    while len(got) < len(data):
        chunk = leader.sent(SnapshotChunk, "n3")[-1]
        assert chunk.offset == len(got)
        got += chunk.data
        leader.receive("n3", SnapshotReply(2, chunk.index, len(got)))
    assert got == data


def test_a_follower_that_has_the_snapshots_last_entry_gets_the_entries_after_it(
    lone: MakeLone,
) -> None:
    leader = leader_with_snapshot(lone)
    first, last = leader.log[0].index, leader.log[-1].index
    leader.receive("n3", AppendReply(2, last + 1, success=True, reset=False))
    # A gap makes it ask from its commit index, which lags behind what it has acknowledged.
    leader.receive("n3", AppendReply(2, first, success=False, reset=True))
    assert leader.sent(SnapshotChunk, "n3")
    leader.forget()
    leader.receive("n3", AppendReply(2, first + 1, success=True, reset=False))
    sent = [entry.index for each in leader.sent(AppendEntries, "n3") for entry in each.entries]
    assert sent == list(range(first + 1, last + 1))


def test_a_follower_that_is_down_is_sent_nothing_and_does_not_block_compaction(
    lone: MakeLone,
) -> None:
    leader = leader_with_snapshot(lone)
    leader.receive("n3", AppendReply(2, 2, success=False, reset=True))
    leader.member.disconnected("n3")
    leader.network.full.add("n3")
    leader.forget()
    before = leader.log[0].index
    for index in range(30):
        leader.member.proposals.propose(batch(registration(f"late {index}")), lambda _: None)
        leader.step()
        reply = AppendReply(2, leader.log[-1].index + 1, success=True, reset=False)
        leader.receive("n2", reply)
        leader.later.finish()
    assert leader.sent(SnapshotChunk) == []
    assert leader.log[0].index > before + 20


def test_a_full_log_that_cannot_be_compacted_causes_no_repeated_snapshots(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(compaction, "MAX_LOG_BYTES", 100)
    member = lone(0, 1, term=1, snapshot_entries=1000)
    applied(member, 60)
    member.later.finish()
    member.member.raft.wal.compact(member.member.raft.applied_index)
    written = member.store.header()
    monkeypatch.setattr(Snapshotter, "_compaction_index", pinned)
    applied(member, 60)
    member.later.finish()
    assert member.store.header() == written


@pytest.mark.parametrize(("growth", "fewest", "most"), [(1, 15, 30), (3, 7, 14), (1000, 3, 6)])
def test_a_growing_state_is_written_less_often_up_to_a_limit(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch, growth: int, fewest: int, most: int
) -> None:
    monkeypatch.setattr(compaction, "MAX_LOG_BYTES", 1000)
    monkeypatch.setattr(compaction, "MAX_LOG_GROWTH", growth)
    member = lone(0, 1, term=1, snapshot_entries=10_000)
    snapshots = set()
    for _ in range(100):
        applied(member, 4)
        member.later.finish()
        snapshots.add(member.store.header())
    assert fewest <= len(snapshots - {None}) <= most


def test_the_last_chunk_is_resent_if_a_complete_transfer_is_not_answered(lone: MakeLone) -> None:
    leader = leader_with_snapshot(lone)
    leader.receive("n3", AppendReply(2, 2, success=False, reset=True))
    chunk = leader.sent(SnapshotChunk, "n3")[-1]
    leader.receive("n3", SnapshotReply(2, chunk.index, chunk.size))
    leader.forget()
    follow_for(leader, 4)
    assert leader.sent(SnapshotChunk, "n3")
    leader.receive("n3", SnapshotReply(2, chunk.index, 0))  # it knows of nothing
    assert leader.sent(SnapshotChunk, "n3")[-1].offset == 0


@pytest.mark.long
def test_a_follower_without_progress_does_not_hold_the_log_for_ever(lone: MakeLone) -> None:
    leader = leader_with_snapshot(lone)
    leader.receive("n3", AppendReply(2, 2, success=False, reset=True))
    assert holds_the_log(leader)
    held: list[bool] = []
    for _ in range(130):
        follow_for(leader, 1)
        held.append(holds_the_log(leader))
    assert not all(held)


def holds_the_log(leader: Lone) -> bool:
    return leader.member._snapshot_sender.oldest_index is not None  # noqa: SLF001 - nothing else tells


def pinned(_snapshots: Snapshotter, _index: int) -> int:
    """Stand in for a stream that keeps the log from being cut."""
    return 0


def test_a_leader_whose_snapshot_was_found_damaged_writes_another(lone: MakeLone) -> None:
    leader = leader_with_snapshot(lone)
    leader.receive("n3", AppendReply(2, 2, success=False, reset=True))
    index = leader.sent(SnapshotChunk, "n3")[-1].index
    path = leader.folder / "snapshot"
    damaged = bytearray(path.read_bytes())
    damaged[-5] ^= 1
    path.write_bytes(damaged)
    leader.receive("n3", SnapshotReply(2, index, 0, refused=True))
    leader.later.finish()
    assert path.read_bytes() != bytes(damaged)
    load(leader.store.stream())


def follow_for(leader: Lone, seconds: float) -> None:
    """Let time pass in which n2 follows the leader and n3 is there."""
    for _ in range(round(seconds / 0.2)):
        leader.pass_time(0.2)
        leader.receive("n2", AppendReply(2, 0, success=False, reset=False))


def test_a_follower_that_gets_a_snapshot_hears_heartbeats_too(lone: MakeLone) -> None:
    leader = leader_with_snapshot(lone)
    leader.receive("n3", AppendReply(2, 2, success=False, reset=True))
    leader.forget()
    leader.pass_time(0.5)
    assert len(leader.sent(AppendEntries, "n3")) >= 4


def test_a_follower_that_installed_the_snapshot_is_sent_the_entries_after_it(
    lone: MakeLone,
) -> None:
    leader = leader_with_snapshot(lone)
    leader.receive("n3", AppendReply(2, 2, success=False, reset=True))
    index = leader.sent(SnapshotChunk, "n3")[-1].index
    leader.receive("n3", AppendReply(2, index + 1, success=True, reset=False))
    sent = [e.index for m in leader.sent(AppendEntries, "n3") for e in m.entries]
    assert sent == list(range(index + 1, leader.log[-1].index + 1))


def test_chunks_in_flight_are_limited_and_each_acknowledgement_releases_one(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(compaction, "CHUNK_BYTES", PIECE)
    leader = leader_with_snapshot(lone)
    leader.receive("n3", AppendReply(2, 2, success=False, reset=True))
    leader.pass_time(0.5)
    assert len(leader.sent(SnapshotChunk, "n3")) == compaction.MAX_INFLIGHT_CHUNKS
    first = leader.sent(SnapshotChunk, "n3")[0]
    leader.receive("n3", SnapshotReply(2, first.index, PIECE))
    assert len(leader.sent(SnapshotChunk, "n3")) == compaction.MAX_INFLIGHT_CHUNKS + 1


def test_a_snapshot_that_was_refused_is_not_sent_again_at_once(lone: MakeLone) -> None:
    leader = leader_with_snapshot(lone)
    leader.receive("n3", AppendReply(2, 2, success=False, reset=True))
    index = leader.sent(SnapshotChunk, "n3")[-1].index
    leader.forget()
    leader.receive("n3", SnapshotReply(2, index, 0, refused=True))
    assert leader.sent(SnapshotChunk) == []
    for _ in range(40):
        leader.pass_time(0.1)
        leader.receive("n2", AppendReply(2, 0, success=False, reset=False))  # still follows
    assert leader.sent(SnapshotChunk, "n3")[0].offset == 0


# ------------------------------------------------------------------ failures

NEEDS_SNAPSHOT = AppendReply(2, 2, success=False, reset=True)


@pytest.fixture
def leader(lone: MakeLone) -> Lone:
    """Return a leader with a small snapshot, which a follower at entry 2 needs."""
    member = lone(0, 1, term=1, snapshot_entries=4)
    applied(member, 8)
    member.later.finish()
    member.lead()
    return member


def test_a_transfer_without_progress_is_ended(
    leader: Lone, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(compaction, "STALL_TIMEOUT_S", 0.1)
    leader.receive("n3", NEEDS_SNAPSHOT)
    assert holds_the_log(leader)
    leader.pass_time(0.2)
    assert not holds_the_log(leader)


def test_transfers_end_with_the_leadership(leader: Lone) -> None:
    leader.receive("n3", NEEDS_SNAPSHOT)
    leader.follow("n2", 3)
    assert not holds_the_log(leader)


def test_a_chunk_that_the_connection_did_not_take_is_sent_again(leader: Lone) -> None:
    with patch.object(leader.network, "send", return_value=False):
        leader.receive("n3", NEEDS_SNAPSHOT)
    leader.step()
    assert [chunk.offset for chunk in leader.sent(SnapshotChunk, "n3")] == [0]


def test_a_reply_about_another_transfer_is_ignored(leader: Lone) -> None:
    leader.receive("n3", NEEDS_SNAPSHOT)
    index = leader.sent(SnapshotChunk, "n3")[-1].index
    leader.receive("n3", SnapshotReply(2, index - 1, 0, refused=True))
    leader.receive("n2", SnapshotReply(2, index, 0, refused=True))
    assert holds_the_log(leader)
    assert leader.later.jobs == []


def test_nothing_is_sent_without_a_snapshot_file(leader: Lone) -> None:
    (leader.folder / "snapshot").unlink()
    leader.receive("n3", NEEDS_SNAPSHOT)
    assert leader.sent(SnapshotChunk) == []


def test_a_transfer_without_a_descriptor_is_not_retried_at_once(leader: Lone) -> None:
    with patch.object(leader.disk, "open", side_effect=OSError(errno.EMFILE, "none left")):
        leader.receive("n3", NEEDS_SNAPSHOT)
    leader.pass_time(0.2)
    assert leader.sent(SnapshotChunk) == []
    follow_for(leader, compaction.RESEND_AFTER_S)
    assert leader.sent(SnapshotChunk, "n3")


def test_a_disk_error_at_the_start_of_a_transfer_is_raised(leader: Lone) -> None:
    with (
        patch.object(leader.disk, "open", side_effect=OSError(errno.EIO, "broken")),
        pytest.raises(OSError, match="broken"),
    ):
        leader.receive("n3", NEEDS_SNAPSHOT)


def test_a_log_beyond_its_limit_is_not_kept_for_a_follower(
    leader: Lone, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(compaction, "MAX_RETAINED_BYTES", 1)
    leader.receive("n3", NEEDS_SNAPSHOT)
    for _ in range(4):
        leader.member.proposals.propose(batch(), lambda _: None)
    leader.step()
    leader.receive("n2", AppendReply(2, leader.log[-1].index + 1, success=True, reset=False))
    leader.later.finish()
    assert len(leader.log) == 1
