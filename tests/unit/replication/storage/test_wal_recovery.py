"""The journal's recovery: a torn tail is cut, damage to what was synced is refused."""

from random import Random
from struct import pack

import pytest
from google_crc32c import value

from quorate_replication.storage import wal_format
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.storage.wal_format import HEADER_BYTES as RECORD
from quorate_replication.storage.wal_format import (
    MAGIC,
    Begin,
    Body,
    SaveVote,
    Truncate,
    WalError,
    encode,
    encode_header,
    segment_name,
)
from quorate_replication.storage.wal_recovery import recover, salvage
from quorate_replication.transport.messages import Entry
from support.disks.crashing_disk import CrashingDisk, Inode

FIRST = f"journal-{1:020}"


def entry(index: int) -> Entry:
    return Entry(b"command %d" % index, index, 3)


def closed(entries: int = 8, segment_bytes: int = 1 << 20) -> CrashingDisk:
    """Return a folder with a vote and synced entries, closed in order."""
    disk = CrashingDisk()
    wal = WriteAheadLog.open(disk, segment_bytes=segment_bytes)
    wal.save_vote(3, "n2")
    for index in range(1, entries + 1):
        wal.append(entry(index))
        wal.sync()
    wal.close()
    return disk.after_kill()


def content(disk: CrashingDisk, name: str = FIRST) -> bytes:
    return bytes(disk.files[name].data)


def with_content(disk: CrashingDisk, data: bytes, name: str = FIRST) -> CrashingDisk:
    changed = disk.after_kill()
    changed.files[name] = Inode(bytearray(data), len(data))
    return changed


def recovered(disk: CrashingDisk) -> WriteAheadLog:
    wal = WriteAheadLog.open(disk)
    assert wal.log == [entry(index) for index in range(1, wal.last_index + 1)]
    return wal


def test_a_log_truncated_at_any_length_recovers_its_complete_records() -> None:
    """Also the acknowledged ones: a file that ends early says nothing of what is missing."""
    disk = closed()
    data = content(disk)
    for length in range(len(data) - 200, len(data)):
        torn = with_content(disk, data[:length])
        wal = recovered(torn)
        assert wal.last_index >= 4
        assert (wal.term, wal.voted_for) == (3, "n2")
        wal.append(Entry(b"next", wal.last_index + 1, 3))
        wal.close()
        assert WriteAheadLog.open(torn.after_kill()).log[-1].command == b"next"


@pytest.mark.parametrize("tail", [bytes(4096), b"\xff" * 99, bytes(range(256)) * 20])
def test_zeros_and_garbage_after_the_last_record_are_truncated(tail: bytes) -> None:
    disk = closed()
    data = content(disk)
    padded = with_content(disk, data + tail)
    assert recovered(padded).last_index == 8
    assert content(padded) == data


@pytest.mark.long
def test_a_flipped_bit_anywhere_in_a_closed_wal_is_detected() -> None:
    """All but those of the last mark, which protects the others and says nothing itself."""
    disk = closed(entries=4)
    data = content(disk)
    mark = len(data) - RECORD
    for bit in range(8 * len(data)):
        flipped = bytearray(data)
        flipped[bit // 8] ^= 1 << bit % 8
        if bit // 8 < mark:
            with pytest.raises(WalError, match=FIRST):
                WriteAheadLog.open(with_content(disk, bytes(flipped)))
        else:
            assert recovered(with_content(disk, bytes(flipped))).last_index == 4


@pytest.mark.long
def test_damage_in_any_of_several_segments_is_refused() -> None:
    disk = closed(entries=60, segment_bytes=600)
    rng = Random(11)  # noqa: S311 - to be repeated
    names = disk.names()
    assert len(names) > 4
    for _ in range(600):
        name = rng.choice(names)
        flipped = bytearray(content(disk, name))
        end = len(flipped) - (RECORD if name == names[-1] else 0)
        flipped[rng.randrange(end)] ^= 1 << rng.randrange(8)
        with pytest.raises(WalError):
            WriteAheadLog.open(with_content(disk, bytes(flipped), name))


def test_damage_at_the_end_of_an_older_segment_is_reported_with_its_offset() -> None:
    """No later record of that segment proves anything; that there is a newer segment does."""
    disk = closed(entries=60, segment_bytes=600)
    name = disk.names()[1]
    data = content(disk, name)
    for changed in (data[:-1] + b"?", data[:-1], data + bytes(100)):
        with pytest.raises(WalError, match=f"{name} is damaged"):
            WriteAheadLog.open(with_content(disk, changed, name))


def test_the_error_says_which_file_where_and_what_to_do() -> None:
    disk = closed()
    data = bytearray(content(disk))
    data[200] ^= 1
    with pytest.raises(WalError, match=rf"data/{FIRST} .* offset \d+.* --replace") as caught:
        WriteAheadLog.open(with_content(disk, bytes(data)))
    assert "never put back an older copy" in str(caught.value)


def test_a_refused_wal_is_left_as_it_is() -> None:
    disk = closed()
    data = bytearray(content(disk))
    data[200] ^= 1
    damaged = with_content(disk, bytes(data))
    with pytest.raises(WalError):
        WriteAheadLog.open(damaged)
    assert content(damaged) == data
    assert damaged.operations == []


def test_pages_of_one_write_that_came_out_of_order_are_a_torn_tail() -> None:
    disk = closed()
    before = len(content(disk))
    wal = WriteAheadLog.open(disk, segment_bytes=1 << 20)
    for index in range(9, 30):
        wal.append(entry(index))
    wal.sync()  # the power went before this returned: a page in the middle is missing
    data = bytearray(content(disk))
    data[before + 64 : before + 128] = bytes(64)
    assert recovered(with_content(disk, bytes(data))).last_index in {8, 9}


def test_a_hole_before_a_later_write_is_corruption() -> None:
    disk = closed()
    before = len(content(disk))
    wal = WriteAheadLog.open(disk, segment_bytes=1 << 20)
    for index in range(9, 30):
        wal.append(entry(index))
    wal.sync()
    wal.mark()
    wal.sync()
    data = bytearray(content(disk))
    data[before + 64 : before + 128] = bytes(64)
    with pytest.raises(WalError):
        WriteAheadLog.open(with_content(disk, bytes(data)))


def test_a_missing_segment_in_the_middle_is_corruption() -> None:
    disk = closed(entries=60, segment_bytes=600)
    gap = disk.names()[2]
    disk.remove(gap)
    with pytest.raises(WalError, match=f"{gap} should come before it and is missing"):
        WriteAheadLog.open(disk)


def test_a_renamed_segment_is_noticed() -> None:
    disk = closed()
    disk.rename(FIRST, f"journal-{5:020}")
    with pytest.raises(WalError, match="renamed"):
        WriteAheadLog.open(disk)


def test_a_newer_format_asks_for_a_newer_program() -> None:
    disk = closed()
    fields = encode_header(1)[:8] + (2).to_bytes(4, "little") + encode_header(1)[12:20]
    header = fields + value(fields).to_bytes(4, "little")
    with pytest.raises(WalError, match=r"newer than this program.*update it"):
        WriteAheadLog.open(with_content(disk, header + content(disk)[len(header) :]))


def with_a_segment_begun() -> CrashingDisk:
    """Return a folder with nine entries, and a second segment that holds nothing yet."""
    disk = closed()
    wal = WriteAheadLog.open(disk, segment_bytes=1)
    wal.append(entry(9))
    wal.sync()
    return disk.after_kill()


def test_a_segment_that_was_being_created_is_removed() -> None:
    disk = with_a_segment_begun()
    name = disk.names()[-1]
    data = content(disk, name)
    lengths = range(len(data))
    for begun in [*(data[:length] for length in lengths), *map(bytes, lengths)]:
        found = with_content(disk, begun, name)
        assert recovered(found).last_index == 9
        assert found.names() == [FIRST]


def test_a_wal_whose_only_segment_lost_its_beginning_is_corruption() -> None:
    """It is not the first: what was in the older ones was taken as safe because of this one."""
    disk = closed(entries=60, segment_bytes=600)
    last = disk.names()[-1]
    for name in disk.names()[:-1]:
        disk.remove(name)
    for left in (b"", encode_header(int(last[8:]))):
        with pytest.raises(WalError, match="first record is damaged"):
            WriteAheadLog.open(with_content(disk, left, last))


# ------------------------------------------------------------------ valid records that contradict

VOTE = SaveVote(3, "n2")
BEGIN = Begin(0, 0, 0, VOTE)


def disk_with(*segments: list[Body]) -> CrashingDisk:
    """Return a folder whose segments hold these records, each with a checksum that is right."""
    disk = CrashingDisk()
    sequence = 1
    for bodies in segments:
        name = segment_name(sequence)
        data = encode_header(sequence)
        for body in bodies:
            data += encode(body, sequence, durable=0)
            sequence += 1
        disk.files[name] = Inode(bytearray(data), len(data))
    return disk


@pytest.mark.parametrize(
    ("segments", "message"),
    [
        ([[entry(1)]], "it begins with another record than it must"),
        ([[BEGIN, BEGIN]], "a segment begins within a segment"),
        ([[BEGIN, entry(1), entry(3)]], "entry 3 can't follow entry 1"),
        ([[BEGIN, entry(0)]], "entry 0 can't follow entry 0"),
        ([[BEGIN, entry(1)], [Begin(2, 3, 0, VOTE)]], "it goes on after entry 2 of term 3"),
        ([[BEGIN, entry(1)], [Begin(1, 2, 0, VOTE)]], "it goes on after entry 1 of term 2"),
        ([[BEGIN], [Begin(0, 0, 0, SaveVote(3, "n3"))]], "its term and vote are not those"),
    ],
)
def test_records_that_contradict_each_other_are_refused_and_end_a_salvage(
    segments: list[list[Body]], message: str
) -> None:
    disk = disk_with(*segments)
    with pytest.raises(WalError, match=message):
        recover(disk)
    assert message in salvage(disk, seed=0).damage


def test_a_record_of_an_unknown_type_is_refused_with_its_offset() -> None:
    disk = disk_with([BEGIN])
    offset = len(content(disk))
    fields = pack("<IQQB", 0, 2, 0, 99)
    disk = with_content(disk, content(disk) + MAGIC + pack("<I", value(fields)) + fields)
    with pytest.raises(
        WalError, match=f"at offset {offset}: a record of unknown type 99"
    ) as raised:
        recover(disk)
    assert salvage(disk, seed=0).damage == str(raised.value)


def test_a_segment_beyond_the_size_limit_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(wal_format, "MAX_SEGMENT_BYTES", 10)
    with pytest.raises(WalError, match="bytes long, 10 are the limit"):
        recover(disk_with([BEGIN]))


def test_a_log_that_was_truncated_into_a_removed_segment_continues_from_the_next_one() -> None:
    disk = disk_with([Begin(5, 3, 0, VOTE), Truncate(4)], [Begin(3, 3, 0, VOTE), entry(4)])
    assert [kept.index for kept in recover(disk).state.log] == [3, 4]


def test_a_salvage_without_segments_reports_the_missing_log() -> None:
    disk = CrashingDisk()
    assert salvage(disk, seed=0).damage == f"the log in {disk.path} is missing"


def test_a_salvage_stops_at_a_missing_segment() -> None:
    disk = disk_with([BEGIN, entry(1)], [Begin(1, 3, 0, VOTE)], [Begin(1, 3, 0, VOTE), entry(2)])
    del disk.files[segment_name(3)]
    salvaged = salvage(disk, seed=0)
    assert salvaged.damage == f"what comes before {segment_name(4)} is missing"
    assert salvaged.log.log == [entry(1)]


def test_a_salvage_stops_at_a_torn_tail_in_an_older_segment() -> None:
    disk = disk_with([BEGIN, entry(1)], [Begin(1, 3, 0, VOTE), entry(2)])
    salvaged = salvage(with_content(disk, content(disk) + b"torn"), seed=0)
    assert salvaged.damage == f"{FIRST} is damaged at offset {len(content(disk))}"
    assert salvaged.log.log == [entry(1)]


def test_a_salvage_ignores_a_newest_segment_that_was_being_created() -> None:
    salvaged = salvage(disk_with([BEGIN, entry(1)], []), seed=0)
    assert (salvaged.damage, salvaged.log.log) == ("", [entry(1)])


def test_a_salvage_reports_an_only_segment_without_records() -> None:
    assert salvage(disk_with([]), seed=0).damage.startswith(f"{FIRST} is damaged")


def test_a_valid_record_with_another_sequence_number_is_not_replayed() -> None:
    disk = disk_with([BEGIN, entry(1)])
    stale = encode(entry(2), sequence=2, durable=0)
    assert recover(with_content(disk, content(disk) + stale)).state.log == [entry(1)]


OTHER_MAGIC = b"OTHERFMT" + encode_header(1)[8:-4]


@pytest.mark.parametrize(
    "header",
    [OTHER_MAGIC + pack("<I", value(OTHER_MAGIC)), encode_header(1)[:-4] + bytes(4)],
    ids=["another magic", "another checksum"],
)
def test_a_segment_with_synced_records_and_an_invalid_header_is_refused(header: bytes) -> None:
    disk = closed(entries=1)
    with pytest.raises(WalError, match="is damaged at offset 0"):
        recover(with_content(disk, header + content(disk)[len(header) :]))
