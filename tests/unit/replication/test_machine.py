"""Entries that go wrong: they change nothing, or they end the node; never in between."""

import subprocess
import sys

import pytest

from quorate_common.data_format import LATEST_FORMAT
from quorate_proto.internal import command_pb2 as pb
from quorate_replication.errors import DiskFailure, FailStop, RejectedByCluster
from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.runtime import run_job
from quorate_replication.state import snapshot
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from quorate_replication.storage.snapshots import SnapshotDamaged

REGISTER = pb.Command(
    register_voter=pb.RegisterVoter(
        request_id=b"1", name="Ada", group="staff", public_key=bytes(32)
    )
)


def test_a_batch_returns_an_outcome_for_each_command() -> None:
    batch = pb.Batch(version=LATEST_FORMAT, commands=[REGISTER, pb.Command()])
    outcomes = ElectionMachine().apply(batch.SerializeToString())
    assert outcomes == [Outcome.ACCEPTED, Outcome.MALFORMED]


def test_bytes_that_are_no_batch_change_nothing() -> None:
    machine = ElectionMachine()
    before = snapshot.digest(machine.state)
    for garbage in (b"\xff", b"\x0a\xff", b"not a batch", bytes(100)):
        assert machine.apply(garbage) == []
    assert snapshot.digest(machine.state) == before


def test_a_loaded_dump_is_the_same_state() -> None:
    machine = ElectionMachine()
    machine.apply(pb.Batch(version=LATEST_FORMAT, commands=[REGISTER]).SerializeToString())
    other = ElectionMachine(snapshot.load(machine.dump()))
    assert snapshot.digest(other.state) == snapshot.digest(machine.state)


def test_a_dump_holds_the_state_at_the_time_of_the_call() -> None:
    machine = ElectionMachine()
    empty, dump = snapshot.digest(machine.state), machine.dump()
    machine.apply(pb.Batch(version=LATEST_FORMAT, commands=[REGISTER]).SerializeToString())
    assert snapshot.digest(snapshot.load(dump)) == empty


def test_a_batch_of_a_newer_version_ends_the_node_and_says_what_to_do() -> None:
    with pytest.raises(FailStop, match="update it"):
        ElectionMachine().apply(pb.Batch(version=LATEST_FORMAT + 1).SerializeToString())


def test_a_state_machine_that_raises_ends_the_node(monkeypatch: pytest.MonkeyPatch) -> None:
    def defect(_state: Elections, _batch: pb.Batch) -> list[Outcome]:
        raise KeyError("a defect")

    monkeypatch.setattr(Elections, "apply", defect)
    with pytest.raises(FailStop, match="the state machine raised"):
        ElectionMachine().apply(pb.Batch(version=LATEST_FORMAT).SerializeToString())


@pytest.mark.long
@pytest.mark.parametrize("kind", [FailStop, DiskFailure, RejectedByCluster])
def test_a_node_that_must_end_does_so_with_its_status_and_says_why(kind: type[FailStop]) -> None:
    program = (
        "import logging; logging.basicConfig()\n"
        "from quorate_replication.runtime import fail_stop\n"
        f"from quorate_replication.errors import {kind.__name__}\n"
        f"fail_stop({kind.__name__}('the reason'))\n"
        "print('went on')"
    )
    ended = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, check=False
    )
    assert ended.returncode == kind.exit_status
    assert "the reason" in ended.stderr
    assert ended.stdout == ""


def test_a_snapshot_that_does_not_decode_is_reported_as_damaged() -> None:
    with pytest.raises(SnapshotDamaged):
        run_job(ElectionMachine().load([b"not a snapshot"]))
