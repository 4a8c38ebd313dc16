"""Looking into a data folder: everything is checked, nothing is changed."""

import json
import re
from collections.abc import Callable
from pathlib import Path
from unittest.mock import patch

import pytest

from quorate_replication.storage import check
from quorate_replication.storage.check import as_dict, inspect_folder, render
from quorate_replication.storage.disk import OsDisk
from quorate_replication.storage.identity import NodeIdentity
from quorate_replication.storage.snapshots import SnapshotStore
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.storage.wal_format import crc_seed
from quorate_replication.storage.wal_recovery import recover
from quorate_replication.transport.messages import Entry, Hello, Standing
from support.raft.peers import found, greet, roster_of

WAL = f"journal-{1:020}"


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A member that knows one other, has a snapshot up to entry 6, and a log up to 9."""
    disk = OsDisk(tmp_path)
    found(tmp_path, "n1", ["n1", "n2"], "c")
    member = NodeIdentity.open(
        disk,
        cluster_id="c",
        name="n1",
        listed=roster_of(["n1", "n2"]),
        fresh_incarnation=b"o" * 16,
        replacing=False,
    )
    wal = WriteAheadLog.open(disk, key=member.incarnation)
    greet(member, Hello("c", "n2", b"p" * 16, Standing.VOTER))
    wal.save_vote(3, "n2")
    for index in range(1, 10):
        wal.append(Entry(b"%d" % index, index, 2))
    wal.note_commit(7)
    for _ in SnapshotStore(disk).write(6, 2, [b"state" * 100]):
        pass
    wal.close()
    return tmp_path


def files(folder: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in folder.iterdir()}


def flip(path: Path, offset: int) -> None:
    data = bytearray(path.read_bytes())
    data[offset] ^= 1
    path.write_bytes(data)


def test_a_sound_folder_is_described(folder: Path) -> None:
    before = files(folder)
    report = inspect_folder(OsDisk(folder))
    assert report.ok
    assert report.problems == []
    assert report.member is not None
    assert (report.member.name, report.member.standing, report.member.known) == (
        "n1",
        "voter",
        ["n2"],
    )
    assert report.snapshot is not None
    assert (report.snapshot.index, report.snapshot.term) == (6, 2)
    wal = report.journal
    assert wal is not None
    assert (wal.first_index, wal.last_index, wal.commit_index) == (1, 9, 7)
    assert (wal.term, wal.voted_for, wal.torn_bytes) == (3, "n2", 0)
    assert files(folder) == before


def test_the_report_is_rendered_as_text_and_as_json(folder: Path) -> None:
    report = inspect_folder(OsDisk(folder))
    text = render(report)
    for words in (str(folder), "n1 of cluster c", "up to entry 6", "entries 1 to 9", "\nOK"):
        assert words in text
    content = json.loads(json.dumps(as_dict(report)))
    assert content["ok"] is True
    assert content["journal"]["last_index"] == 9


def test_a_torn_tail_is_harmless_and_is_left_there(folder: Path) -> None:
    with (folder / WAL).open("ab") as file:
        file.write(b"half a record")
    before = files(folder)
    report = inspect_folder(OsDisk(folder))
    assert report.ok
    assert report.journal is not None
    assert report.journal.torn_bytes == 13
    assert "Harmless" in render(report)
    assert files(folder) == before


def damage_the_wal(folder: Path) -> None:
    flip(folder / WAL, 200)


def damage_the_snapshot(folder: Path) -> None:
    flip(folder / "snapshot", 100)


def damage_the_member_file(folder: Path) -> None:
    (folder / "member.json").write_text("{}")


def lose_the_member_file(folder: Path) -> None:
    (folder / "member.json").unlink()


def lose_the_wal(folder: Path) -> None:
    (folder / WAL).unlink()


def lose_the_snapshot(folder: Path) -> None:
    (folder / "snapshot").unlink()
    wal = WriteAheadLog.open(OsDisk(folder), key=b"o" * 16)
    wal.reset(50, 3)
    wal.close()


@pytest.mark.parametrize(
    ("harm", "words"),
    [
        (damage_the_wal, f"{WAL} is damaged at offset"),
        (damage_the_snapshot, "snapshot is damaged"),
        (damage_the_member_file, "member.json can't be read"),
        (lose_the_member_file, "member.json is missing"),
        (lose_the_wal, "the journal in .* is missing"),
        (lose_the_snapshot, "begins with entry 50, but .*snapshot is missing"),
    ],
)
def test_each_kind_of_damage_is_reported_and_nothing_is_changed(
    folder: Path, harm: Callable[[Path], None], words: str
) -> None:
    harm(folder)
    before = files(folder)
    report = inspect_folder(OsDisk(folder))
    assert not report.ok
    assert [problem for problem in report.problems if re.search(words, problem)]
    assert "NOT OK" in render(report)
    assert as_dict(report)["ok"] is False
    assert files(folder) == before


def test_several_problems_are_all_reported(folder: Path) -> None:
    for harm in (damage_the_wal, damage_the_snapshot):
        harm(folder)
    assert len(inspect_folder(OsDisk(folder)).problems) == 2


def test_a_new_folder_is_no_problem(tmp_path: Path) -> None:
    assert inspect_folder(OsDisk(tmp_path)).ok
    assert list(tmp_path.iterdir()) == []


def test_a_folder_in_use_can_be_inspected(folder: Path) -> None:
    wal = WriteAheadLog.open(OsDisk(folder), key=b"o" * 16, segment_bytes=100)
    wal.compact(6)
    for index in range(10, 40):
        wal.append(Entry(b"%d" % index, index, 2))
        wal.sync()
        assert inspect_folder(OsDisk(folder)).ok
    wal.close()


def test_a_segment_that_vanishes_once_is_read_again(folder: Path) -> None:
    recovered = recover(OsDisk(folder), crc_seed(b"o" * 16))
    with patch.object(check, "recover", side_effect=[FileNotFoundError, recovered]):
        assert inspect_folder(OsDisk(folder)).ok


def test_segments_that_keep_vanishing_are_reported(folder: Path) -> None:
    with patch.object(check, "recover", side_effect=FileNotFoundError):
        problems = inspect_folder(OsDisk(folder)).problems
    assert problems == [f"{folder} changes while it is read; try again, or stop its node"]
