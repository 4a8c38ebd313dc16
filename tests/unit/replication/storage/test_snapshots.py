"""Snapshots: what was written is read again, and nothing cut, changed or older takes its place.

Journal and snapshot after a crash between the two.
"""

from struct import pack

import pytest
from google_crc32c import value
from hypothesis import given
from hypothesis import strategies as st

from quorate_replication.runtime import Job, T
from quorate_replication.storage.disk import SNAPSHOT
from quorate_replication.storage.snapshots import (
    BLOCK_BYTES,
    INCOMING,
    SnapshotDamaged,
    SnapshotHeader,
    SnapshotStore,
    reconcile,
)
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.storage.wal_format import WalError
from quorate_replication.transport.messages import MAX_SNAPSHOT_BYTES, Entry
from support.disks.crashing_disk import CrashingDisk, Inode


def finish(job: Job[T]) -> T:
    """Run a job through."""

    def whole() -> Job[None]:
        result.append((yield from job))

    result: list[T] = []
    for _ in whole():
        pass
    return result[0]


@pytest.fixture
def disk() -> CrashingDisk:
    return CrashingDisk()


@pytest.fixture
def store(disk: CrashingDisk) -> SnapshotStore:
    return SnapshotStore(disk)


def file_of(index: int, term: int, *stream: bytes) -> bytes:
    disk = CrashingDisk()
    finish(SnapshotStore(disk).write(index, term, stream))
    return bytes(disk.files[SNAPSHOT].data)


def put(disk: CrashingDisk, data: bytes, name: str = SNAPSHOT) -> None:
    disk.files[name] = Inode(bytearray(data), len(data))


def receive(store: SnapshotStore, index: int, term: int, data: bytes) -> None:
    receiver = store.receiver(index, term, len(data))
    for offset in range(0, len(data), 1000):
        assert not receiver.complete
        assert receiver.add(offset, data[offset : offset + 1000])
    assert receiver.complete
    receiver.close()


@given(st.lists(st.binary(max_size=300) | st.just(b"x" * 100_000), max_size=10))
def test_a_stream_in_any_pieces_is_read_as_it_was_written(pieces: list[bytes]) -> None:
    disk = CrashingDisk()
    store = SnapshotStore(disk)
    header = finish(store.write(42, 7, pieces))
    assert header == store.header() == SnapshotHeader(42, 7, len(disk.files[SNAPSHOT].data))
    assert b"".join(store.stream()) == b"".join(pieces)
    assert disk.names() == [SNAPSHOT]


def test_without_a_snapshot_there_is_no_header(store: SnapshotStore) -> None:
    assert store.header() is None
    with pytest.raises(FileNotFoundError):
        list(store.stream())


def test_small_pieces_are_gathered_into_large_blocks(
    store: SnapshotStore, disk: CrashingDisk
) -> None:
    finish(store.write(1, 1, (bytes(100) for _ in range(10_000))))
    assert disk.operations.count("append") == 1_000_000 // BLOCK_BYTES + 3  # header, rest, end


def test_a_write_interrupted_at_any_block_leaves_the_old_snapshot(
    store: SnapshotStore,
) -> None:
    finish(store.write(1, 1, [b"old"]))
    steps = sum(1 for _ in SnapshotStore(CrashingDisk()).write(2, 1, [bytes(BLOCK_BYTES)] * 3))
    assert steps > 3
    for count in range(1, steps):
        job = store.write(2, 1, [bytes(BLOCK_BYTES)] * 3)
        for _ in range(count):
            next(job)
        job.close()
        assert b"".join(store.stream()) == b"old"


def test_a_truncated_snapshot_is_refused(disk: CrashingDisk, store: SnapshotStore) -> None:
    whole = file_of(42, 7, b"state" * 20)
    for length in range(len(whole)):
        put(disk, whole[:length])
        with pytest.raises(SnapshotDamaged, match=r"data/snapshot .*--replace"):
            list(store.stream())


def test_a_snapshot_with_a_flipped_bit_is_refused(disk: CrashingDisk, store: SnapshotStore) -> None:
    whole = file_of(42, 7, b"state" * 20)
    for bit in range(8 * len(whole)):
        changed = bytearray(whole)
        changed[bit // 8] ^= 1 << bit % 8
        put(disk, bytes(changed))
        with pytest.raises(SnapshotDamaged):
            list(store.stream())


def test_a_snapshot_whose_valid_parts_do_not_belong_together_is_refused(
    disk: CrashingDisk, store: SnapshotStore
) -> None:
    """Each block is right by itself, but they are not those, or not all, or in another order."""
    one, two = b"1" * BLOCK_BYTES, b"2" * BLOCK_BYTES
    whole = file_of(42, 7, one, two)
    head, block = 32, BLOCK_BYTES + 8
    first, second, end = whole[head:][:block], whole[head + block :][:block], whole[-20:]
    for parts in ([second, first], [first], [first, second, second], [second, second]):
        put(disk, whole[:head] + b"".join(parts) + end)
        with pytest.raises(SnapshotDamaged, match="belong together"):
            list(store.stream())
    put(disk, whole + b"\0")
    with pytest.raises(SnapshotDamaged, match="belong together"):
        list(store.stream())
    put(disk, whole)
    assert b"".join(store.stream()) == one + two


def test_a_block_that_claims_to_be_huge_is_refused_without_being_read(
    disk: CrashingDisk, store: SnapshotStore
) -> None:
    whole = file_of(42, 7, b"state")
    put(disk, whole[:32] + pack("<I", 1 << 31) + whole[36:])
    with pytest.raises(SnapshotDamaged):
        list(store.stream())


def test_a_newer_format_asks_for_a_newer_program(disk: CrashingDisk, store: SnapshotStore) -> None:
    whole = file_of(42, 7, b"state")
    fields = whole[:8] + pack("<I", 2) + whole[12:28]
    put(disk, fields + pack("<I", value(fields)) + whole[32:])
    with pytest.raises(SnapshotDamaged, match=r"newer than this program.*update it"):
        store.header()


# ------------------------------------------------------------------ receiving


def test_a_received_and_verified_snapshot_is_installed(store: SnapshotStore) -> None:
    data = file_of(42, 7, b"state" * 1000)
    receive(store, 42, 7, data)
    assert store.header() is None
    assert finish(store.verify_incoming(42, 7))
    assert store.install_incoming() == store.header() == SnapshotHeader(42, 7, len(data))
    assert b"".join(store.stream()) == b"state" * 1000
    header, file = store.open()
    assert header == store.header()
    assert file.read(0, file.size) == data
    file.close()


def test_a_received_snapshot_is_durable_once_it_is_installed(
    disk: CrashingDisk, store: SnapshotStore
) -> None:
    receive(store, 42, 7, file_of(42, 7, b"state"))
    assert finish(store.verify_incoming(42, 7))
    store.install_incoming()
    inode = disk.files[SNAPSHOT]
    assert inode.synced == len(inode.data)
    assert disk.operations[-2:] == ["rename", "sync_folder"]


def test_a_chunk_out_of_order_or_beyond_the_end_is_refused(store: SnapshotStore) -> None:
    receiver = store.receiver(42, 7, 10)
    assert receiver.add(0, b"01234")
    assert not receiver.add(0, b"01234")
    assert not receiver.add(6, b"6")
    assert not receiver.add(5, b"567890")
    assert receiver.offset == 5
    assert receiver.add(5, b"56789")
    assert receiver.complete


def test_verification_accepts_only_the_complete_announced_snapshot(
    disk: CrashingDisk, store: SnapshotStore
) -> None:
    assert not finish(store.verify_incoming(42, 7))
    data = file_of(42, 7, b"state" * 50)
    changed = data[:60] + b"?" + data[61:]
    for wrong in (data[:-1], changed, data + b"\0", data[:10], b""):
        put(disk, wrong, INCOMING)
        assert not finish(store.verify_incoming(42, 7))
    put(disk, data, INCOMING)
    assert not finish(store.verify_incoming(43, 7))
    assert not finish(store.verify_incoming(42, 8))
    assert finish(store.verify_incoming(42, 7))


def test_a_snapshot_that_is_too_large_is_not_begun(
    disk: CrashingDisk, store: SnapshotStore
) -> None:
    for size in (0, MAX_SNAPSHOT_BYTES + 1):
        with pytest.raises(ValueError, match="limit"):
            store.receiver(1, 1, size)
    assert disk.names() == []


def test_an_older_snapshot_never_replaces_a_newer_one(
    disk: CrashingDisk, store: SnapshotStore
) -> None:
    """One is being written while a newer one is received and put in force."""
    job = store.write(40, 7, [bytes(BLOCK_BYTES)] * 3)
    next(job)
    receive(store, 90, 7, file_of(90, 7, b"newer"))
    store.install_incoming()
    assert finish(job).index == 90
    assert b"".join(store.stream()) == b"newer"
    assert disk.names() == [SNAPSHOT]


def test_leftovers_are_removed_and_the_snapshot_is_not(
    disk: CrashingDisk, store: SnapshotStore
) -> None:
    finish(store.write(1, 1, [b"state"]))
    next(store.write(2, 1, [bytes(BLOCK_BYTES)]))
    store.receiver(3, 1, 100)
    store.clean()
    assert disk.names() == [SNAPSHOT]
    assert b"".join(store.stream()) == b"state"


def wal_of(first: int, last: int, disk: CrashingDisk | None = None) -> WriteAheadLog:
    """Return a journal with a sentinel in front unless it begins at 1; all of term 5."""
    wal = WriteAheadLog.open(disk or CrashingDisk())
    if first > 1:
        wal.reset(first, 5)
        first += 1
    for index in range(first, last + 1):
        wal.append(Entry(b"%d" % index, index, 5))
    wal.sync()
    return wal


def snapshot(index: int, term: int = 5) -> SnapshotHeader:
    return SnapshotHeader(index, term, 100)


def indexes(wal: WriteAheadLog) -> list[int]:
    return [entry.index for entry in wal.log]


def test_entries_after_the_snapshot_are_kept() -> None:
    for index in range(3, 8):
        wal = wal_of(3, 7)
        reconcile(wal, snapshot(index), "data")
        assert indexes(wal) == list(range(index, 8))


def test_a_wal_that_ends_before_the_snapshot_is_reset() -> None:
    wal = wal_of(1, 7)
    reconcile(wal, snapshot(8), "data")
    assert wal.log == [Entry(b"\x01", 8, 5)]


def test_a_wal_that_contradicts_the_snapshot_is_reset() -> None:
    wal = wal_of(1, 7)
    reconcile(wal, snapshot(4, term=6), "data")
    assert wal.log == [Entry(b"\x01", 4, 6)]


def test_an_empty_wal_begins_with_the_snapshot_and_keeps_its_vote() -> None:
    disk = CrashingDisk()
    wal = WriteAheadLog.open(disk)
    wal.save_vote(6, "n2")
    reconcile(wal, snapshot(4), "data")
    assert not wal.dirty
    again = WriteAheadLog.open(disk.after_kill())
    assert again.log == [Entry(b"\x01", 4, 5)]
    assert (again.term, again.voted_for) == (6, "n2")


def test_without_a_snapshot_a_wal_from_the_beginning_is_left_as_it_is() -> None:
    for wal in (WriteAheadLog.open(CrashingDisk()), wal_of(1, 3)):
        log = list(wal.log)
        reconcile(wal, None, "data")
        assert wal.log == log


@pytest.mark.parametrize(
    ("header", "state"), [(None, "is missing"), (snapshot(2), "ends with entry 2")]
)
def test_a_wal_that_begins_after_the_snapshot_is_refused(
    header: SnapshotHeader | None, state: str
) -> None:
    disk = CrashingDisk()
    wal = wal_of(4, 7, disk)
    before = {name: bytes(inode.data) for name, inode in disk.files.items()}
    with pytest.raises(WalError, match=f"begins with entry 4, .*{state}.*--replace"):
        reconcile(wal, header, "data")
    assert {name: bytes(inode.data) for name, inode in disk.files.items()} == before


def test_installing_without_an_incoming_file_is_refused(store: SnapshotStore) -> None:
    finish(store.write(5, 1, [b"state"]))
    with pytest.raises(FileNotFoundError, match=f"{INCOMING} is gone"):
        store.install_incoming()


def test_a_snapshot_with_a_damaged_header_is_not_opened_for_sending(
    disk: CrashingDisk, store: SnapshotStore
) -> None:
    put(disk, b"X" + file_of(5, 1, b"state")[1:])
    with pytest.raises(SnapshotDamaged, match="its header can't be read"):
        store.open()


def with_crc(fields: bytes) -> bytes:
    return fields + pack("<I", value(fields))


def block(length: int, data: bytes) -> bytes:
    """Return a block or trailer whose checksum is right, whatever its length field says."""
    return pack("<II", length, value(pack("<I", length) + data)) + data


def trailer(stream: bytes, extra_bytes: int = 0) -> bytes:
    return block(0, pack("<QI", len(stream) + extra_bytes, value(stream)))


HEADER = with_crc(pack("<8sIQQ", b"QUORSNAP", 1, 5, 1))
OVERSIZED = bytes(BLOCK_BYTES + 1)


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (with_crc(pack("<8sIQQ", b"OTHERFMT", 1, 5, 1)) + trailer(b""), "its header can't be read"),
        (HEADER + block(len(OVERSIZED), OVERSIZED) + trailer(OVERSIZED), "block at byte 32"),
        (HEADER + block(0, b"short"), "block at byte 32"),
        (HEADER + block(1, b"x") + trailer(b"x", extra_bytes=1), "parts don't belong together"),
    ],
    ids=["another magic", "an oversized block", "a short trailer", "another length"],
)
def test_a_malformed_snapshot_is_refused_though_its_checksums_are_right(
    disk: CrashingDisk, store: SnapshotStore, data: bytes, message: str
) -> None:
    put(disk, data)
    with pytest.raises(SnapshotDamaged, match=message):
        list(store.stream())
