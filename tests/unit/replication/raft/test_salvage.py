"""Rebuilding the state from one stopped member's disk, after a majority of disks is lost."""

import errno
from unittest.mock import patch

import pytest

from quorate_common.data_format import LATEST_FORMAT
from quorate_replication.errors import EngineStartError
from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.raft.bootstrap import salvage_node
from quorate_replication.raft.membership import CONFIG_ENTRY
from quorate_replication.state.snapshot import digest
from quorate_replication.storage.disk import OsDisk
from quorate_replication.transport.messages import AppendEntries, Entry, RejectReason
from support.raft.single_raft_node import Lone, MakeLone, applied, batch, registration


def state_in(member: Lone):
    machine = ElectionMachine()
    salvage_node(member.disk, machine)
    return machine.state


def names_in(member: Lone) -> list[str]:
    return [voter.name for voter in state_in(member).roll]


def test_a_salvage_applies_uncommitted_entries_too(lone: MakeLone) -> None:
    member = lone(0, term=1)
    applied(member, 4)
    last = member.log[-1]
    uncommitted = Entry(b"\0" + batch(registration("zoe")), last.index + 1, 1)
    member.receive("n2", AppendEntries(1, last.index, last.index, last.term, (uncommitted,)))
    member.journal.close()
    found = salvage_node(member.disk, ElectionMachine())
    assert (found.member.name, found.index, found.term) == ("n1", uncommitted.index, 1)
    assert (found.damage, found.counts) == ("", True)
    assert names_in(member) == ["2", "3", "4", "5", "zoe"]


def test_a_salvage_does_not_apply_entries_of_the_snapshot_again(lone: MakeLone) -> None:
    member = lone(0, term=1, snapshot_entries=5)
    applied(member, 12)
    member.later.finish()
    assert member.store.header() is not None
    applied(member, 2)
    member.journal.close()
    assert digest(state_in(member)) == digest(member.machine.state)


def test_a_salvage_applies_a_damaged_log_up_to_the_damage(lone: MakeLone) -> None:
    member = lone(0, term=1)
    applied(member, 6)
    member.journal.close()
    (wal,) = member.folder.glob("journal-*")
    data = bytearray(wal.read_bytes())
    data[data.index(b"staff", data.index(b"staff") + 60)] ^= 4
    wal.write_bytes(data)
    found = salvage_node(member.disk, ElectionMachine())
    assert f"{wal.name} is damaged at offset" in found.damage
    assert 0 < len(names_in(member)) < 6


def test_a_salvage_reads_an_older_copy_and_reports_it_as_one(lone: MakeLone) -> None:
    member = lone(0, term=1)
    applied(member, 4)
    member.membership.record_rejection(RejectReason.OTHER_START)
    member.journal.close()
    found = salvage_node(member.disk, ElectionMachine())
    assert found.counts
    assert found.damage.endswith("is an older copy of the disk")


def test_a_folder_without_a_member_is_refused(tmp_path_factory: pytest.TempPathFactory) -> None:
    with pytest.raises(EngineStartError, match="no member's data"):
        salvage_node(OsDisk(tmp_path_factory.mktemp("empty")), ElectionMachine())


def test_a_configuration_in_the_log_is_applied(lone: MakeLone) -> None:
    member = lone(0, term=1)
    config = member.roster.with_format(LATEST_FORMAT)
    member.journal.append(Entry(CONFIG_ENTRY + config.encode(), 2, 1))
    member.journal.close()
    assert state_in(member).cluster_config == config


def test_an_entry_of_an_unknown_kind_is_refused(lone: MakeLone) -> None:
    member = lone(0, term=1)
    member.journal.append(Entry(b"\x09", 2, 1))
    member.journal.close()
    with pytest.raises(EngineStartError, match="entry 2 of the log is of no kind that we know"):
        state_in(member)


def test_a_log_whose_snapshot_is_missing_is_refused(lone: MakeLone) -> None:
    member = lone(0, term=1)
    member.journal.reset(7, 1)
    member.journal.close()
    with pytest.raises(EngineStartError, match=r"begins with entry 7, but .*snapshot is missing"):
        state_in(member)


@pytest.mark.parametrize(
    ("name", "message"),
    [("member.json", r"member\.json can't be read"), ("snapshot", "snapshot is damaged")],
)
def test_a_damaged_member_file_or_snapshot_is_refused(
    lone: MakeLone, name: str, message: str
) -> None:
    member = lone(0, term=1)
    member.journal.close()
    (member.folder / name).write_bytes(b"damaged")
    with pytest.raises(EngineStartError, match=message):
        state_in(member)


def test_a_disk_that_cannot_be_read_is_refused(lone: MakeLone) -> None:
    member = lone(0, term=1)
    member.journal.close()
    with (
        patch.object(member.disk, "open", side_effect=OSError(errno.EIO, "broken")),
        pytest.raises(EngineStartError, match=r"cannot read .*: broken"),
    ):
        state_in(member)
