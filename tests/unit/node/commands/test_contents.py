"""`quorate-node contents` and `apply` refuse input that a node could not load."""

import io
import json
from unittest.mock import Mock

import pytest

from quorate_node.__main__ import main
from quorate_node.commands import contents
from quorate_node.config import lock_data_dir
from quorate_replication.errors import EngineStartError
from quorate_replication.state import snapshot
from quorate_replication.storage.disk import OsDisk
from quorate_replication.storage.identity import NodeIdentity
from quorate_replication.storage.wal import WriteAheadLog
from support.raft.peers import found, roster_of
from support.raft.single_raft_node import batch
from support.state.state_commands import Machine, create, register


@pytest.fixture
def pipe(monkeypatch):
    """Return a function that puts bytes on standard input."""
    return lambda content: monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(content)))


def test_a_backup_is_summarized_with_the_stage_of_each_election(pipe, capsys):
    machine = Machine()
    machine.given(register("ann"), create("ann", "a"), create("ann", "b"))
    machine.election("b").annulled_because = "a mistake"
    pipe(b"".join(snapshot.dump(machine.state)))
    assert main(["contents"]) == 0
    elections = json.loads(capsys.readouterr().out)["elections"]
    assert [election["state"] for election in elections] == ["open", "annulled"]


def test_a_damaged_backup_is_refused(pipe, capsys):
    pipe(b"no state")
    assert main(["contents"]) == 6
    output = capsys.readouterr()
    assert output.out == ""
    assert output.err.startswith("error: ")


def test_a_missing_folder_is_refused_and_not_created(tmp_path, capsys):
    assert main(["contents", "--of", str(tmp_path / "data")]) == 6
    assert capsys.readouterr().err == f"error: {tmp_path / 'data'} is not a folder\n"
    assert not (tmp_path / "data").exists()


def test_the_folder_of_a_running_node_is_not_read(tmp_path):
    with lock_data_dir(tmp_path):
        assert main(["contents", "--of", str(tmp_path)]) == 75


@pytest.mark.parametrize(
    ("message", "cause", "is_damage"),
    [
        ("no member's data", FileNotFoundError(), True),
        ("cannot read", PermissionError(), False),
        ("a wrong checksum", None, True),
        ("an unknown entry; update Quorate", None, False),
    ],
)
def test_unusable_data_is_reported_as_damaged_only_if_it_is(  # noqa: PLR0913, PLR0917
    tmp_path, monkeypatch, capsys, message, cause, is_damage
):
    error = EngineStartError(message)
    error.__cause__ = cause
    monkeypatch.setattr(contents, "salvage_node", Mock(side_effect=error))
    assert main(["contents", "--of", str(tmp_path)]) == 6
    output = capsys.readouterr()
    assert output.err == f"error: {message}\n"
    assert output.out == ('{"damaged": true}\n' if is_damage else "")


def test_a_nodes_state_is_not_written_over_an_existing_file(tmp_path, capsys):
    data_dir = tmp_path / "data"
    data_dir.mkdir()
    found(data_dir, "n1", ["n1"], "0" * 32)
    identity = NodeIdentity.open(
        OsDisk(data_dir),
        cluster_id="0" * 32,
        name="n1",
        listed=roster_of(["n1"]),
        fresh_incarnation=bytes(16),
        replacing=False,
    )
    WriteAheadLog.open(OsDisk(data_dir), key=identity.incarnation).close()
    target = tmp_path / "state"
    arguments = ["contents", "--of", str(data_dir), "--to", str(target)]
    assert main(arguments) == 0
    assert main(arguments) == 6
    assert capsys.readouterr().err.startswith(f"error: cannot write {target}: ")


def test_apply_refuses_input_that_does_not_begin_with_a_batch(pipe, capsys):
    pipe((3).to_bytes(4) + b"\xff\xff\xff")
    assert main(["apply"]) == 6
    assert "does not begin with a batch of commands" in capsys.readouterr().err


def test_apply_prints_the_state_after_the_batch(pipe, capsysbinary):
    commands = batch(register("ann"))
    pipe(len(commands).to_bytes(4) + commands + b"".join(snapshot.dump(Machine().state)))
    assert main(["apply"]) == 0
    assert snapshot.load([capsysbinary.readouterr().out]).roll.get("ann") is not None
