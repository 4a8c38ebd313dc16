"""Opening a member's storage finishes what a crash has interrupted, or refuses the start."""

import errno
from dataclasses import replace
from pathlib import Path
from random import Random
from unittest.mock import patch

import pytest

from quorate_replication.errors import DiskFailure, EngineStartError, RemovedError
from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.raft.bootstrap import OpenedStorage, open_storage
from quorate_replication.runtime import PeerTls, RaftOptions
from quorate_replication.storage.disk import OsDisk
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.transport.messages import Standing
from support.raft.peers import ALL, CLUSTER_ID, found, roster_of


def opened(folder: Path) -> OpenedStorage:
    options = RaftOptions(
        CLUSTER_ID,
        "n1",
        roster_of(ALL),
        "localhost:1",
        folder,
        PeerTls(folder, folder, folder),
        replace=True,
    )
    return open_storage(options, OsDisk(folder), ElectionMachine(), Random(1), 1 << 20)  # noqa: S311 - not for secrets


def test_a_new_disk_counts_though_it_was_killed_between_snapshot_and_member_file(
    tmp_path: Path,
) -> None:
    """Found by the simulator: it caught up, and never voted again."""
    first = opened(tmp_path)
    assert (first.identity.standing, first.identity.config.number) == (Standing.REPLACING, 0)
    machine = ElectionMachine()
    machine.apply_config(replace(roster_of(ALL), number=1))
    for _ in first.store.write(7, 1, machine.dump()):
        pass
    first.wal.reset(7, 1)
    first.wal.close()
    again = opened(tmp_path).identity
    again.caught_up()
    assert again.standing is not Standing.REPLACING


def test_a_disk_whose_snapshot_records_its_replacement_does_not_start(tmp_path: Path) -> None:
    first, config = opened(tmp_path), replace(roster_of(ALL), number=1)
    first.identity.save_config(config)
    first.identity.caught_up()
    machine = ElectionMachine()
    machine.apply_config(config.with_member(replace(config.members[0], since=2)))
    for _ in first.store.write(7, 1, machine.dump()):
        pass
    first.wal.reset(7, 1)
    first.wal.close()
    with pytest.raises(RemovedError, match="its disk replaced"):
        opened(tmp_path)


@pytest.mark.parametrize("error", [OSError(errno.EIO, "broken"), DiskFailure("broken")])
def test_a_disk_error_while_the_log_is_opened_refuses_the_start(
    tmp_path: Path, error: Exception
) -> None:
    with (
        patch.object(WriteAheadLog, "open", side_effect=error),
        pytest.raises(EngineStartError, match=r"cannot use the data in .*broken"),
    ):
        opened(tmp_path)


def test_members_in_the_data_take_precedence_over_the_settings_with_a_warning(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    found(tmp_path, "n1", ["n1", "n2"])
    storage = opened(tmp_path)
    storage.wal.close()
    assert storage.identity.config.names == ("n1", "n2")
    assert "the settings list the members n1, n2, n3, but the data" in caplog.text
