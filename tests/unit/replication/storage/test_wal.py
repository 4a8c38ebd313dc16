"""The journal: what it keeps across a restart, what it refuses, what it writes."""

from random import Random

import pytest

from quorate_replication.errors import DiskFailure, FailStop
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.storage.wal_format import WalError
from quorate_replication.transport.messages import Entry
from support.disks.crashing_disk import CrashingDisk


@pytest.fixture
def disk() -> CrashingDisk:
    return CrashingDisk()


def fill(wal: WriteAheadLog, first: int, last: int, term: int = 1) -> None:
    for index in range(first, last + 1):
        wal.append(Entry(b"command %d" % index, index, term))


def reopen(wal: WriteAheadLog, disk: CrashingDisk, segment_bytes: int = 400) -> WriteAheadLog:
    wal.close()
    return WriteAheadLog.open(disk, segment_bytes=segment_bytes)


def segments(disk: CrashingDisk) -> list[str]:
    return [name for name in disk.names() if name.startswith("journal-")]


def test_a_new_wal_is_empty(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    assert (wal.log, wal.first_index, wal.last_index) == ([], 1, 0)
    assert (wal.term, wal.voted_for, wal.commit_index) == (0, None, 0)
    assert wal.term_at(1) is None
    assert not wal.dirty


def test_data_synced_is_there_after_a_restart(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    fill(wal, 1, 9)
    wal.save_vote(3, "n2")
    wal.note_commit(7)
    wal.sync()
    log = list(wal.log)
    wal = reopen(wal, disk)
    assert wal.log == log
    assert (wal.term, wal.voted_for, wal.commit_index) == (3, "n2", 7)
    assert wal.content_bytes == sum(len(entry.command) for entry in log)


def test_all_changes_since_the_last_sync_take_one_write_and_one_sync(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    disk.operations.clear()
    fill(wal, 1, 50)
    wal.save_vote(2, "n1")
    assert wal.dirty
    assert disk.operations == []
    wal.sync()
    wal.sync()
    assert disk.operations == ["append", "sync"]
    assert not wal.dirty


def test_dropped_entries_do_not_come_back(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    fill(wal, 1, 9)
    wal.truncate_from(6)
    wal.append(Entry(b"another", 6, 2))
    wal = reopen(wal, disk)
    assert [(e.index, e.term) for e in wal.log[-2:]] == [(5, 1), (6, 2)]
    assert wal.content_bytes == sum(len(entry.command) for entry in wal.log)


def test_a_reset_leaves_a_sentinel(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    fill(wal, 1, 9)
    wal.reset(100, 4)
    wal.append(Entry(b"next", 101, 4))
    wal = reopen(wal, disk)
    assert wal.log == [Entry(b"\x01", 100, 4), Entry(b"next", 101, 4)]
    assert wal.commit_index == 100


def test_compaction_removes_only_the_segments_before_its_index(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk, segment_bytes=400)
    for index in range(1, 41):
        fill(wal, index, index)
        wal.sync()
    before = segments(disk)
    assert len(before) > 4
    wal.compact(20)
    assert wal.first_index == 20
    after = segments(disk)
    assert after == before[-len(after) :]
    assert 1 < len(after) < len(before)
    wal = reopen(wal, disk)
    assert wal.first_index <= 20
    assert wal.log[20 - wal.first_index] == Entry(b"command 20", 20, 1)
    assert wal.last_index == 40


def test_a_segment_is_kept_while_a_kept_entry_is_in_it(disk: CrashingDisk) -> None:
    """The tail that replaces a dropped one lies in a later segment than its index suggests."""
    wal = WriteAheadLog.open(disk, segment_bytes=400)
    for index in range(1, 21):
        fill(wal, index, index)
        wal.sync()
    wal.truncate_from(10)
    fill(wal, 10, 12, term=2)
    wal.sync()
    wal.compact(9)
    assert reopen(wal, disk).log[-4:] == [
        Entry(b"command 9", 9, 1),
        *(Entry(b"command %d" % index, index, 2) for index in (10, 11, 12)),
    ]


def test_term_and_vote_survive_the_removal_of_older_segments(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk, segment_bytes=400)
    wal.save_vote(5, "n3")
    for index in range(1, 31):
        fill(wal, index, index, term=5)
        wal.sync()
    wal.compact(30)
    assert len(segments(disk)) <= 2
    wal = reopen(wal, disk)
    assert (wal.term, wal.voted_for) == (5, "n3")


def test_an_idle_member_writes_nothing(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    fill(wal, 1, 3)
    wal.sync()
    wal.note_commit(3)
    for _ in range(3):
        wal.mark()
        wal.sync()
    disk.operations.clear()
    wal.mark()
    wal.sync()
    assert disk.operations == []


def test_a_wal_that_is_opened_and_closed_again_does_not_grow(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    fill(wal, 1, 3)
    wal = reopen(wal, disk)
    size = len(disk.files[segments(disk)[0]].data)
    reopen(wal, disk).close()
    assert len(disk.files[segments(disk)[0]].data) == size


def test_data_read_at_start_is_synced_before_it_is_relied_on(disk: CrashingDisk) -> None:
    """A killed process may leave records that are in the system's cache only."""
    wal = WriteAheadLog.open(disk)
    fill(wal, 1, 3)
    disk.crash_at = len(disk.operations) + 1  # appended, not synced
    with pytest.raises(Exception, match=r"^$"):
        wal.sync()
    found = disk.after_kill()
    assert WriteAheadLog.open(found).last_index == 3
    assert all(inode.synced == len(inode.data) for inode in found.files.values())


def test_pages_that_a_failed_sync_left_in_the_cache_are_rewritten_at_start(
    disk: CrashingDisk,
) -> None:
    """Linux takes pages for written that it could not write: a later sync says that all is well."""
    wal = WriteAheadLog.open(disk)
    fill(wal, 1, 3)
    wal.sync()
    fill(wal, 4, 6)
    disk.error, disk.error_in = OSError(5, "Input/output error"), "sync"
    with pytest.raises(DiskFailure):
        wal.sync()
    found = disk.after_kill()
    again = WriteAheadLog.open(found)
    fill(again, again.last_index + 1, 9)
    again.sync()  # acknowledged, and on top of what may never have been written
    for seed in range(20):
        rng = Random(seed)  # noqa: S311 - not for secrets
        assert WriteAheadLog.open(found.after_power_cut(rng)).last_index == 9


def test_the_sentinel_survives_the_removal_of_older_segments(
    disk: CrashingDisk,
) -> None:
    """So a log whose beginning is lost never looks like a new one."""
    wal = WriteAheadLog.open(disk, segment_bytes=400)
    while len(segments(disk)) < 3:
        fill(wal, wal.last_index + 1, wal.last_index + 1)
        wal.sync()
    last = wal.last_index
    wal.close()
    for name in segments(disk)[:-1]:
        disk.remove(name)
    assert WriteAheadLog.open(disk).log == [Entry(b"\x01", last, 1)]


# ------------------------------------------------------------------ what it refuses


def test_two_votes_in_one_term_are_refused(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    wal.save_vote(3, None)
    wal.save_vote(3, "n1")
    wal.save_vote(3, "n1")
    for term, name in ((3, "n2"), (3, None), (2, "n1")):
        with pytest.raises(FailStop, match="vote"):
            wal.save_vote(term, name)
    assert (wal.term, wal.voted_for) == (3, "n1")


def test_a_committed_entry_is_not_dropped(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    fill(wal, 1, 9)
    wal.note_commit(5)
    with pytest.raises(FailStop, match="committed"):
        wal.truncate_from(5)
    wal.truncate_from(6)
    wal.compact(5)
    with pytest.raises(FailStop, match="committed"):
        wal.truncate_from(4)
    assert wal.last_index == 5


def test_an_entry_that_leaves_a_gap_or_goes_back_in_term_is_refused(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    fill(wal, 1, 3, term=2)
    for entry in (Entry(b"", 5, 2), Entry(b"", 3, 2), Entry(b"", 4, 1)):
        with pytest.raises(ValueError, match="entry"):
            wal.append(entry)
    assert wal.last_index == 3


def test_an_entry_that_is_too_large_changes_nothing(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    with pytest.raises(ValueError, match="limit"):
        wal.append(Entry(bytes(2 << 20), 1, 1))
    assert wal.log == []
    assert not wal.dirty


def test_compaction_to_an_entry_outside_the_log_is_refused(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    fill(wal, 1, 3)
    for index in (0, 4):
        with pytest.raises(ValueError, match="cut"):
            wal.compact(index)


@pytest.mark.parametrize("operation", ["append", "sync", "create", "sync_folder", "remove"])
def test_after_an_error_of_the_disk_the_wal_refuses_any_use(
    disk: CrashingDisk, operation: str
) -> None:
    wal = WriteAheadLog.open(disk, segment_bytes=200)
    fill(wal, 1, 3)
    wal.sync()  # it is longer than a segment now
    fill(wal, 4, 6)
    disk.error, disk.error_in = OSError(28, "No space left on device"), operation
    with pytest.raises(DiskFailure, match=r"data/journal-.*No space left.*start the node again"):
        wal.compact(5)
    disk.error = None
    size = {name: len(inode.data) for name, inode in disk.files.items()}
    for use in (
        wal.sync,
        wal.mark,
        lambda: wal.append(Entry(b"", 7, 1)),
        lambda: wal.save_vote(9, "n1"),
        lambda: wal.compact(6),
        lambda: wal.truncate_from(7),
        lambda: wal.reset(9, 9),
    ):
        with pytest.raises(DiskFailure):
            use()
    wal.close()
    assert size == {name: len(inode.data) for name, inode in disk.files.items()}
    assert 3 <= WriteAheadLog.open(disk.after_kill()).last_index <= 6


def test_a_closed_wal_refuses_any_use(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk)
    wal.close()
    wal.close()
    with pytest.raises(ValueError, match="closed"):
        wal.append(Entry(b"", 1, 1))


def test_a_wal_that_is_gone_beside_a_snapshot_is_refused(disk: CrashingDisk) -> None:
    disk.create("snapshot")
    with pytest.raises(WalError, match=r"journal in data is missing.*--replace"):
        WriteAheadLog.open(disk)
    assert disk.names() == ["snapshot"]


def test_an_emptied_wal_is_refused_where_one_must_exist(
    disk: CrashingDisk,
) -> None:
    wal = WriteAheadLog.open(disk, must_exist=False)
    fill(wal, 1, 3)
    wal.close()
    disk.files[segments(disk)[0]].data.clear()
    with pytest.raises(WalError, match=r"is empty, but it was not.*--replace"):
        WriteAheadLog.open(disk, must_exist=True)


def test_a_wal_of_another_disk_is_refused(disk: CrashingDisk) -> None:
    wal = WriteAheadLog.open(disk, key=b"this disk's incarnation")
    fill(wal, 1, 40)
    wal.close()
    with pytest.raises(WalError, match=r"another disk's.*--replace"):
        WriteAheadLog.open(disk.after_kill(), key=b"another disk's incarnation")
