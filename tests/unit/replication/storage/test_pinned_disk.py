"""A sync succeeds only while the next start would find the log, the vote and the snapshot."""

import os
from contextlib import closing

import pytest

from quorate_common.files.pinning import DisplacedError
from quorate_replication.errors import DataDisplaced
from quorate_replication.runtime import run_job
from quorate_replication.storage.data_dir import is_needed_at_start
from quorate_replication.storage.disk import MEMBER, SNAPSHOT, replace_file
from quorate_replication.storage.pinned_disk import PinnedDisk
from quorate_replication.storage.snapshots import SnapshotStore
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.transport.messages import Entry
from support.disks.displacing import delete, empty, move, replace_with_copy
from support.disks.failing_disks import small_disk


@pytest.fixture
def data(tmp_path):
    folder = tmp_path / "node" / "data"
    folder.mkdir(parents=True)
    (folder / MEMBER).write_text("of an earlier start")
    return folder


@pytest.fixture
def disk(data):
    with closing(PinnedDisk(data, is_needed_at_start)) as pinned:
        yield pinned


@pytest.fixture
def wal(disk):
    """A log of two segments, beside a snapshot."""
    log = WriteAheadLog.open(disk)
    append(log)
    log.rotate()
    run_job(SnapshotStore(disk).write(1, 1, [b"state"]))
    append(log)
    return log


def append(wal):
    wal.append(Entry(command=b"ballot", index=wal.last_index + 1, term=1))
    wal.sync()


def await_next_ctime(folder):
    """Wait until a change in the folder would get another ctime than our own last one."""
    probe = folder.parent.parent / "probe"
    probe.touch()
    while probe.stat().st_ctime_ns <= folder.stat().st_ctime_ns:
        probe.touch()


def path_of(target, data):
    older_segment, newest_segment = sorted(data.glob("journal-*"))
    paths = {
        "parent": data.parent,
        "folder": data,
        "newest segment": newest_segment,
        "older segment": older_segment,
    }
    return paths.get(target, data / target)


@pytest.mark.parametrize("displace", [move, delete, replace_with_copy])
@pytest.mark.parametrize(
    "target", ["parent", "folder", "newest segment", "older segment", MEMBER, SNAPSHOT]
)
def test_no_entry_is_synced_once_a_needed_file_has_left_its_path(wal, data, target, displace):
    await_next_ctime(data)
    displace(path_of(target, data))
    with pytest.raises(DataDisplaced, match="Put the node's data back"):
        append(wal)


@pytest.mark.parametrize("target", ["folder", "newest segment"])
def test_no_vote_is_synced_into_what_was_emptied(wal, data, target):
    empty(path_of(target, data))
    wal.save_vote(2, "n2")
    with pytest.raises(DataDisplaced):
        wal.sync()


@pytest.mark.parametrize("target", ["older segment", MEMBER, SNAPSHOT])
@pytest.mark.usefixtures("wal")
def test_the_check_finds_a_closed_file_that_was_emptied(disk, data, target):
    empty(path_of(target, data))
    with pytest.raises(DisplacedError, match="emptied or overwritten"):
        disk.check()


def test_nothing_is_written_into_a_file_system_that_was_mounted_over_the_folder(wal, disk, data):
    with small_disk(data, "1m"):
        with pytest.raises(DisplacedError):
            replace_file(disk, MEMBER, b"new")
        with pytest.raises(DataDisplaced):
            append(wal)
        assert list(data.iterdir()) == []


def test_our_own_changes_and_other_files_stop_nothing_and_leak_no_descriptor(wal, disk, data):
    def compact():
        wal.rotate()
        run_job(SnapshotStore(disk).write(wal.last_index, 1, [b"state"]))
        wal.compact(wal.last_index)
        replace_file(disk, MEMBER, b"short")
        append(wal)

    def open_here():
        links = [os.path.realpath(entry) for entry in os.scandir("/proc/self/fd")]
        return len([link for link in links if link.startswith(str(data))])

    compact()
    compact()
    descriptors = open_here()
    (data / "notes.txt").touch()
    (data / MEMBER).chmod(0o400)
    compact()
    disk.check()
    assert open_here() == descriptors


def test_another_file_is_pinned_only_while_it_is_open(disk, data):
    file = disk.create("ballots")
    move(data / "ballots")
    with pytest.raises(DisplacedError, match="moved or deleted"):
        file.sync()
    file.close()
    disk.check()
