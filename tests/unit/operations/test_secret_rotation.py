"""`quorate secret rotate`: every node gets the same lines, whatever was there."""

import datetime as dt
import json
import os
import shutil
import stat
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import LocalError
from quorate_node.auth.secrets import FOREVER_US, ClusterSecret, read_secrets
from quorate_operations.provision import Ports, plan_cluster, plan_machines, provision
from quorate_operations.secret_rotation import MAX_SECRETS, rotate_secret

NOON = dt.datetime(2030, 1, 31, 12, tzinfo=dt.UTC)
NOON_US = int(NOON.timestamp()) * 1_000_000
HOUR_US = 3_600_000_000


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    provision(tmp_path / "c", plan_cluster(nodes=3, client_port=7401))
    return tmp_path / "c"


def files(folder: Path) -> list[Path]:
    return [folder / "nodes" / name / "cluster.secret" for name in ("n1", "n2", "n3")]


def known(folder: Path) -> tuple[ClusterSecret, ...]:
    """Return what every node reads."""
    [secrets] = {read_secrets(file) for file in files(folder)}
    return secrets


def known_lines(folder: Path) -> list[str]:
    """Return the secrets as they are written."""
    return [line.split(" ")[0] for line in files(folder)[0].read_text().splitlines()]


def test_nodes_of_other_machines_need_a_copy_though_a_folder_of_them_is_here(
    tmp_path: Path,
) -> None:
    provision(tmp_path / "c", plan_machines(["n1=198.51.100.1", "n2=198.51.100.2"], Ports()))
    rotation = rotate_secret(tmp_path / "c", NOON, stolen=False)
    assert rotation.elsewhere == ("n1", "n2")
    assert len(rotation.files) == 2
    mounted = [tmp_path / "c/nodes/n2"]
    assert rotate_secret(tmp_path / "c", NOON, stolen=False, also=mounted).elsewhere == ()


@pytest.mark.parametrize(("stolen", "life_us"), [(False, HOUR_US), (True, 0)])
def test_old_tokens_stay_valid_for_an_hour_unless_the_secret_was_stolen(
    folder: Path, stolen: bool, life_us: int
) -> None:
    [old] = known(folder)
    rotation = rotate_secret(folder, NOON, stolen=stolen)
    ended, new = known(folder)
    assert (ended.value, ended.from_us) == (old.value, 0)
    assert NOON_US + life_us < ended.until_us < NOON_US + life_us + 10_000_000
    assert (new.from_us, new.until_us) == (NOON_US, FOREVER_US)
    assert new.value != old.value
    assert int(rotation.old_end.timestamp()) * 1_000_000 == ended.until_us
    for file in files(folder):
        assert stat.S_IMODE(file.stat().st_mode) == 0o600
    assert [path.name for path in (folder / "nodes/n1").iterdir() if path.name[0] == "."] == []


def test_a_theft_also_ends_the_grace_period_of_an_earlier_rotation(folder: Path) -> None:
    rotate_secret(folder, NOON, stolen=False)
    rotate_secret(folder, NOON + dt.timedelta(minutes=1), stolen=True)
    first, second, _ = known(folder)
    assert first.until_us == second.until_us < NOON_US + 70_000_000


def test_an_interrupted_rotation_is_completed_by_the_next(folder: Path) -> None:
    before = files(folder)[2].read_bytes()
    rotate_secret(folder, NOON, stolen=False)
    half = read_secrets(files(folder)[0])[-1].value
    files(folder)[2].write_bytes(before)
    rotate_secret(folder, NOON + dt.timedelta(minutes=1), stolen=False)
    assert half in [secret.value for secret in known(folder)]


def test_secret_file_keeps_a_limited_number_of_secrets(folder: Path) -> None:
    for minute in range(2 * MAX_SECRETS):
        rotate_secret(folder, NOON + dt.timedelta(minutes=minute), stolen=False)
    assert len(known(folder)) == MAX_SECRETS


def test_nodes_that_are_elsewhere_are_named_or_reached(folder: Path, tmp_path: Path) -> None:
    volume = tmp_path / "volume"
    shutil.move(folder / "nodes/n3", volume)
    assert rotate_secret(folder, NOON, stolen=False).elsewhere == ("n3",)
    rotate_secret(folder, NOON, stolen=False, also=[volume])
    assert read_secrets(volume / "cluster.secret") == read_secrets(files(folder)[0])
    shutil.rmtree(folder / "nodes")
    with pytest.raises(LocalError, match="no node's folder is here"):
        rotate_secret(folder, NOON, stolen=False)


def test_an_invalid_secret_file_is_neither_changed_nor_echoed(folder: Path) -> None:
    whole = [file.read_bytes() for file in files(folder)]
    files(folder)[1].write_text("hunter2")
    with pytest.raises(LocalError, match=r"n2/cluster\.secret: not a cluster's secret") as caught:
        rotate_secret(folder, NOON, stolen=True)
    assert "hunter2" not in str(caught.value)
    assert files(folder)[0].read_bytes() == whole[0]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_leaves_the_files_to_their_owner(folder: Path) -> None:
    for file in files(folder):
        os.chown(file, 12345, 12345)
    rotate_secret(folder, NOON, stolen=False)
    assert {file.stat().st_uid for file in files(folder)} == {12345}


def test_the_command_says_what_it_changed_and_who_still_needs_it(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    shutil.rmtree(folder / "nodes/n3")
    assert main(["secret", "rotate", str(folder), "--stolen", "--in", "1h"]) == 0
    output = capsys.readouterr()
    assert str(files(folder)[0]) in output.out
    assert "n3" in output.err
    assert main(["secret", "rotate", str(folder), "--json"]) == 0
    document = json.loads(capsys.readouterr().out)
    assert document["files"] == [str(file) for file in files(folder)[:2]]
    assert document["elsewhere"] == ["n3"]
    for secret in known_lines(folder):
        assert secret not in output.out + output.err + str(document)


@pytest.mark.parametrize("time", ["soon", "4s", ""])
def test_invalid_time_is_a_usage_error_that_names_the_option(
    folder: Path, capsys: pytest.CaptureFixture[str], time: str
) -> None:
    assert main(["secret", "rotate", str(folder), "--in", time]) == 2
    assert "--in" in capsys.readouterr().err
    assert len(known(folder)) == 1
