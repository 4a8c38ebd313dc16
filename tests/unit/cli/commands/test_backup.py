"""`quorate backup --check` and `quorate restore`."""

import json
import tarfile
from pathlib import Path

import pytest
import time_machine

from quorate_client.files.backup import MemoryEncoder
from quorate_proto.v1.backup_pb2 import BackupHeader
from quorate_replication.state.snapshot import dump
from support.processes.terminal import Terminal
from support.state.state_commands import END, HOUR, NOON, Machine, cast, create, register

pytestmark = pytest.mark.long

PORTS = ("--client-port", "22901")


@pytest.fixture
def backup(tmp_path: Path) -> Path:
    """An unencrypted backup, as up to version 0.7, of a cluster where ann has voted, in 2027."""
    machine = Machine()
    machine.given(register("ann"), register("bob"), create("ann"), cast("ann"))
    machine.given(create("ann", "soon over", end_us=NOON + 1))
    machine.given(create("ann", "for long", end_us=END + 1_000_000 * HOUR))
    header = BackupHeader(cluster_id="0ld", node_name="n2", index=9, term=2, version="0.1.0")
    header.made_time.FromMicroseconds(NOON)
    encoder = MemoryEncoder()
    encoder.begin(header)
    for piece in dump(machine.state):
        encoder.add(piece)
    (tmp_path / "b").write_bytes(encoder.finish(tmp_path / "b").content)
    return tmp_path / "b"


def test_a_backups_contents_are_shown_without_a_cluster(terminal: Terminal, backup: Path) -> None:
    out, _ = terminal.run("backup", "b", "--check")
    assert "b is intact" in out
    assert "of cluster 0ld, made by n2 at 2027-01-15T08:00:00Z" in out
    assert "2 voters on the roll, 1 ballot in 3 elections, 3 of them open then" in out
    assert backup.exists()
    told = json.loads(terminal.run("backup", "b", "--check", "--json")[0])
    assert (told["cluster_id"], told["index"], told["voters"], told["ballots"]) == ("0ld", 9, 2, 1)
    assert told["elections"][0]["name"] == "budget"


@pytest.mark.usefixtures("backup")
def test_a_restored_cluster_lists_what_it_lacks_and_who_needs_new_files(
    terminal: Terminal, tmp_path: Path
) -> None:
    out, _ = terminal.run("restore", "b", "new", *PORTS)
    assert "what changed after 2027-01-15T08:00:00Z is not in it" in out
    assert "voters need the new cluster.toml" in out
    assert "quorate up new" in out
    assert "the backup lacks the nodes' settings" in out
    profile = (tmp_path / "new/cluster.toml").read_text()
    assert "0ld" not in profile
    begins = {path.name for path in (tmp_path / "new/nodes").glob("*/data/beginning-9-2-*")}
    assert len(begins) == 1, "the nodes do not begin with the same"
    told = json.loads(terminal.run("restore", "b", "newer", "--nodes", "1", *PORTS, "--json")[0])
    assert (told["backup"]["cluster_id"], told["backup"]["ballots"]) == ("0ld", 1)
    assert told["cluster_id"] != "0ld"
    assert told["lost"] is None


@pytest.mark.extended
@pytest.mark.usefixtures("backup")
def test_an_election_that_ended_since_the_backup_gets_a_warning_or_more_time(
    terminal: Terminal,
) -> None:
    with time_machine.travel((END + HOUR) / 1e6):
        _, err = terminal.run("restore", "b", "new", *PORTS)
        assert "budget, soon over: voting ended after the backup" in " ".join(err.split())
        assert "--more-time" in err
        told = json.loads(terminal.run("restore", "b", "open", "--more-time=2d", "--json")[0])
    assert (told["extended"], told["cut_short"]) == (["budget", "soon over"], [])
    for wrong in ("0s", "2", "366d", "9" * 30 + "w"):
        assert "365d" in terminal.run("restore", "b", "no", "--more-time", wrong, exit_code=2)[1]


@pytest.mark.usefixtures("backup")
def test_restore_for_several_machines_puts_the_state_in_each_archive(
    terminal: Terminal, tmp_path: Path
) -> None:
    terminal.run("restore", "b", "new", "--node", "n1=host1", "--node", "n2=host2")
    with tarfile.open(tmp_path / "new/archives/n2.tar.gz") as archive:
        assert any(name.startswith("n2/data/beginning-9-2-") for name in archive.getnames())


def test_damaged_backup_creates_no_cluster(
    terminal: Terminal, backup: Path, tmp_path: Path
) -> None:
    backup.write_bytes(backup.read_bytes()[:-1])
    _, err = terminal.run("restore", "b", "new", exit_code=6)
    assert err.startswith("error: b: cut short or damaged")
    assert err.count("\n") == 1
    assert not (tmp_path / "new").exists()
    assert terminal.run("backup", "b", "--check", exit_code=6)[1] == err
    assert "not a backup" in terminal.run("restore", "alice.pem", "new", exit_code=6)[1]


def test_a_state_that_no_node_could_read_is_refused_before_anything_is_made(
    terminal: Terminal, tmp_path: Path
) -> None:
    encoder = MemoryEncoder()
    encoder.begin(BackupHeader(cluster_id="0ld", index=9, term=2))
    encoder.add(b"of a future version")
    (tmp_path / "b").write_bytes(encoder.finish(tmp_path / "b").content)
    _, err = terminal.run("restore", "b", "new", exit_code=6)
    assert err.startswith("error: b: snapshot: ")
    assert not (tmp_path / "new").exists()


def test_restore_leaves_a_used_folder_unchanged(terminal: Terminal, backup: Path) -> None:
    _, err = terminal.run("restore", "b", ".", exit_code=6)
    assert "is not empty: nothing was changed" in err
    assert backup.exists()
