"""One member in its own thread, with a real disk: starts, restarts and failures."""

import asyncio
import errno
import os
import random
import threading
from collections.abc import AsyncGenerator, Callable
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import pytest

from quorate_replication.engine import Committed, ProposalResult
from quorate_replication.errors import DiskFailure, EngineStartError, FailStop
from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.raft import thread
from quorate_replication.raft.driver import Driver
from quorate_replication.raft.thread import RaftEngine
from quorate_replication.replica import Replica
from quorate_replication.runtime import MetricsHooks, RaftOptions
from quorate_replication.state import snapshot
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from quorate_replication.storage.disk import OsDisk
from quorate_replication.storage.snapshots import SnapshotStore
from quorate_replication.transport.messages import Hello, Rejected, Standing
from support.nodes.cluster import TIMEOUT_S, free_ports
from support.raft.peers import CLUSTER_ID, found, peer_certificates, roster_of
from support.raft.single_raft_node import Inbox as Silence
from support.raft.single_raft_node import Later, batch, registration

NEVER = 10_000


class Alone:
    """A cluster of one; each start is a new engine on the same folder."""

    def __init__(self, folder: Path) -> None:
        self.data = folder / "data"
        self.data.mkdir()
        found(self.data, "n1", ["n1"])
        self.tls = peer_certificates(folder, ["n1"])["n1"]
        self.address = f"127.0.0.1:{free_ports(1)}"
        self.failures: list[FailStop] = []

    def options(
        self,
        *,
        snapshot_entries: int = NEVER,
        election_timeout_s: tuple[float, float] = (0.4, 0.5),
        address: str | None = None,
    ) -> RaftOptions:
        own = address or self.address
        return RaftOptions(
            CLUSTER_ID,
            "n1",
            roster_of(["n1"], {"n1": own}),
            own,
            self.data,
            self.tls,
            snapshot_entries=snapshot_entries,
            election_timeout_s=election_timeout_s,
        )

    @asynccontextmanager
    async def running(self, *, snapshot_entries: int = NEVER) -> AsyncGenerator[Replica]:
        options = self.options(snapshot_entries=snapshot_entries)
        replica = Replica(
            lambda applied: RaftEngine(options, ElectionMachine(), applied, self.failures.append),
            "n1",
            lambda: 1,
        )
        await replica.start()
        try:
            yield replica
        finally:
            await replica.stop()

    async def measured(self, count: int, *, snapshot_entries: int) -> tuple[int, int]:
        """Register voters; return how many syncs who measures is told of, and how many commands."""
        syncs: list[float] = []
        batches: list[int] = []

        class Reported(MetricsHooks):
            def synced(self, seconds: float) -> None:
                assert threading.current_thread().name == "raft"
                syncs.append(seconds)

            def committed(self, seconds: float, commands: int) -> None:
                assert seconds > 0
                batches.append(commands)

        reported = Reported()
        options = self.options(snapshot_entries=snapshot_entries)
        replica = Replica(
            lambda applied: RaftEngine(
                options, ElectionMachine(), applied, self.failures.append, metrics=reported
            ),
            "n1",
            lambda: 1,
            reported,
        )
        await replica.start()
        for number in range(count):
            await replica.propose(registration(f"voter {number:03}"), TIMEOUT_S)
        await self.await_snapshot(count - snapshot_entries)
        await replica.stop()
        return len(syncs), sum(batches)

    async def start_only(self, options: RaftOptions | None = None) -> RaftEngine:
        engine = RaftEngine(
            options or self.options(), ElectionMachine(), lambda: None, self.failures.append
        )
        await engine.start()
        return engine

    async def fill(self, count: int, *, snapshot_entries: int = NEVER) -> bytes:
        """Register voters one after another; return the digest."""
        async with self.running(snapshot_entries=snapshot_entries) as replica:
            for number in range(count):
                reported = await replica.propose(registration(f"voter {number:03}"), TIMEOUT_S)
                assert reported is Outcome.ACCEPTED
            await self.await_snapshot(count - snapshot_entries)
            return (await replica.digest())[1]

    async def await_snapshot(self, beyond_index: int) -> None:
        """A snapshot that is due begins only with the next full step."""
        await until(lambda: self.snapshot_index() > beyond_index)

    def snapshot_index(self) -> int:
        header = SnapshotStore(OsDisk(self.data)).header()
        return 0 if header is None else header.index


def one_of_two(alone: Alone, *, new_disk: bool = False) -> Driver:
    """Return a member of two whose peer is never there."""
    options = alone.options()
    if (alone.data / "newborn.json").exists():
        found(alone.data, "n1", ["n1", "n2"])
    return Driver(
        replace(options, members=roster_of(["n1", "n2"]), replace=new_disk),
        ElectionMachine(),
        disk=OsDisk(alone.data),
        network=lambda _greeter: Silence(),
        background=Later(),
        rng=random.Random(1),  # noqa: S311 - not for secrets
        on_applied=lambda: None,
        on_failure=alone.failures.append,
    )


@pytest.fixture
def alone(tmp_path: Path) -> Alone:
    return Alone(tmp_path)


async def test_metrics_report_commits_and_log_syncs_but_not_snapshot_syncs(
    alone: Alone,
) -> None:
    syncs, commands = await alone.measured(20, snapshot_entries=5)
    assert (syncs >= 20, commands) == (True, 20)
    assert (alone.data / "snapshot").exists()


async def test_a_restart_keeps_every_entry(alone: Alone) -> None:
    digest = await alone.fill(30)
    async with alone.running() as replica:
        await replica.barrier(TIMEOUT_S)
        assert (await replica.digest())[1] == digest


@pytest.mark.long
async def test_a_restart_after_compaction_keeps_every_entry(alone: Alone) -> None:
    digest = await alone.fill(55, snapshot_entries=10)
    assert (alone.data / "snapshot").exists()
    async with alone.running() as replica:
        await replica.barrier(TIMEOUT_S)
        assert (await replica.digest())[1] == digest


async def test_the_first_read_after_a_restart_sees_the_snapshot(alone: Alone) -> None:
    await alone.fill(55, snapshot_entries=10)
    async with alone.running() as replica:
        assert await replica.read(lambda state: len(state.roll)) >= 40


async def test_a_peek_sees_what_is_applied_and_is_false_on_a_lookup_error(alone: Alone) -> None:
    async with alone.running() as replica:
        await replica.propose(registration("ann"), TIMEOUT_S)
        assert replica.peek(lambda state: state.roll.get("ann") is not None)
        assert not replica.peek(lambda state: state.elections["gone meanwhile"] is not None)


async def test_a_damaged_snapshot_is_refused(alone: Alone) -> None:
    await alone.fill(30, snapshot_entries=10)
    path = alone.data / "snapshot"
    data = bytearray(path.read_bytes())
    data[-20] ^= 4
    path.write_bytes(data)
    with pytest.raises(EngineStartError, match="snapshot"):
        await alone.start_only()


async def test_a_damaged_wal_is_refused_with_file_and_offset(alone: Alone) -> None:
    await alone.fill(30)
    (wal,) = alone.data.glob("journal-*")
    data = bytearray(wal.read_bytes())
    data[len(data) // 2] ^= 4
    wal.write_bytes(data)
    with pytest.raises(EngineStartError, match=rf"{wal.name}.*\d+"):
        await alone.start_only()


async def test_an_address_in_use_is_refused(alone: Alone, tmp_path: Path) -> None:
    second = tmp_path / "second"
    second.mkdir()
    async with alone.running():
        other = Alone(second)
        with pytest.raises(EngineStartError, match="cannot listen for peers"):
            await other.start_only(other.options(address=alone.address))


async def test_timeouts_that_cannot_work_are_refused(alone: Alone) -> None:
    with pytest.raises(EngineStartError, match="election timeout"):
        await alone.start_only(alone.options(election_timeout_s=(0.5, 0.4)))


async def test_a_disk_that_refuses_to_sync_ends_the_node_and_acknowledges_nothing(
    alone: Alone, monkeypatch: pytest.MonkeyPatch
) -> None:
    settled: list[ProposalResult] = []
    engine = await alone.start_only()
    await until(lambda: bool(engine.status.leader))
    monkeypatch.setattr(os, "fdatasync", no_space)
    engine.submit(batch(registration("ann")), settled.append)
    await until(lambda: bool(alone.failures))
    monkeypatch.undo()
    assert isinstance(alone.failures[0], DiskFailure)
    assert not [result for result in settled if isinstance(result, Committed)]
    await engine.stop()
    async with alone.running() as replica:  # unharmed once there is room
        assert await replica.propose(registration("ann"), TIMEOUT_S) is Outcome.ACCEPTED


async def test_a_member_that_cannot_record_a_peer_rejects_it_and_stops(
    alone: Alone, monkeypatch: pytest.MonkeyPatch
) -> None:
    driver = one_of_two(alone)
    await driver.start()
    monkeypatch.setattr(os, "fdatasync", no_space)
    reported = driver.on_hello(Hello(CLUSTER_ID, "n2", bytes(16), Standing.VOTER))
    monkeypatch.undo()
    assert isinstance(reported, Rejected)
    assert isinstance(alone.failures[0], DiskFailure)
    await driver.stop()


async def test_a_wal_that_was_emptied_is_not_taken_for_a_new_one(alone: Alone) -> None:
    driver = one_of_two(alone)
    await driver.start()
    driver.on_hello(Hello(CLUSTER_ID, "n2", bytes(16), Standing.VOTER))
    await driver.stop()
    (wal,) = alone.data.glob("journal-*")
    wal.write_bytes(b"")
    with pytest.raises(EngineStartError, match="it was whole when the node stopped"):
        await one_of_two(alone).start()


async def test_a_kill_between_installing_a_snapshot_and_resetting_the_log_is_repaired_at_start(
    alone: Alone,
) -> None:
    await alone.fill(5)
    machine = ElectionMachine()
    machine.apply(batch(*(registration(f"voter {number}") for number in range(50))))
    for _ in SnapshotStore(OsDisk(alone.data)).write(100, 1, machine.dump()):
        pass
    async with alone.running() as replica:
        assert await replica.propose(registration("one more"), TIMEOUT_S) is Outcome.ACCEPTED
        assert await replica.read(lambda state: len(state.roll)) == 51


async def test_a_thread_that_hangs_reports_no_leader(alone: Alone) -> None:
    engine = await alone.start_only()
    await until(lambda: engine.status.leader == "n1")
    go_on = threading.Event()

    def hang(_state: Elections) -> None:  # as a disk may
        go_on.wait(TIMEOUT_S)

    engine.inspect(hang)
    await until(lambda: not engine.status.leader and not engine.status.caught_up)
    go_on.set()
    await until(lambda: engine.status.leader == "n1")
    await engine.stop()


async def test_a_sync_that_hangs_is_reported_as_a_slow_one(alone: Alone, monkeypatch) -> None:
    engine = await alone.start_only()
    await until(lambda: engine.status.leader == "n1")
    go_on = threading.Event()
    monkeypatch.setattr("os.fdatasync", lambda _descriptor: go_on.wait(TIMEOUT_S))
    engine.submit(batch(), lambda _result: None)
    await until(lambda: engine.status.slow_sync_s > 0)
    go_on.set()
    await engine.stop()


async def test_a_write_that_hangs_is_reported_as_a_slow_sync(alone: Alone, monkeypatch) -> None:
    engine = await alone.start_only()
    await until(lambda: engine.status.leader == "n1")
    go_on = threading.Event()
    write = os.write

    def frozen_write(descriptor, data):
        if threading.current_thread().name == "raft":
            go_on.wait()
        return write(descriptor, data)

    monkeypatch.setattr("os.write", frozen_write)
    engine.submit(batch(), lambda _result: None)
    try:
        await until(lambda: not engine.status.leader)
        assert engine.status.slow_sync_s > 0
    finally:
        go_on.set()
        await engine.stop()


async def test_the_loss_of_a_majority_of_disks_is_logged_once(
    alone: Alone, caplog: pytest.LogCaptureFixture
) -> None:
    driver = one_of_two(alone, new_disk=True)
    await driver.start()
    for _ in range(2):
        driver.on_hello(Hello(CLUSTER_ID, "n2", bytes(16), Standing.REPLACING))
    assert caplog.text.count("2 of 2 members have new disks: no majority is left") == 1
    await driver.stop()


async def test_replace_on_a_voters_folder_is_logged_as_having_no_effect(
    alone: Alone, caplog: pytest.LogCaptureFixture
) -> None:
    await alone.fill(1)
    engine = await alone.start_only(replace(alone.options(), replace=True))
    assert "--replace has no effect" in caplog.text
    await engine.stop()


async def test_a_defect_ends_the_node_rather_than_apply_twice(
    alone: Alone, monkeypatch: pytest.MonkeyPatch
) -> None:
    engine = await alone.start_only()
    await until(lambda: bool(engine.status.leader))

    def defect(_state: Elections, _batch: object) -> list[Outcome]:
        raise KeyError("a defect")

    monkeypatch.setattr(Elections, "apply", defect)
    engine.submit(batch(registration("ann")), lambda _: None)
    await until(lambda: bool(alone.failures))
    assert type(alone.failures[0]) is FailStop
    await engine.stop()


async def test_nothing_is_written_after_a_stop(alone: Alone) -> None:
    async with alone.running() as replica:
        await replica.propose(registration("ann"), TIMEOUT_S)
    files = {path.name: path.read_bytes() for path in alone.data.iterdir()}
    await asyncio.sleep(0)
    assert {path.name: path.read_bytes() for path in alone.data.iterdir()} == files


async def test_an_idle_member_writes_nothing(alone: Alone) -> None:
    async with alone.running() as replica:
        await replica.propose(registration("ann"), TIMEOUT_S)
        sizes = await settled_sizes(alone.data)
        for _ in range(3):
            await replica.barrier(TIMEOUT_S)
        assert await settled_sizes(alone.data) == sizes


async def test_a_replicas_digest_is_that_of_its_state(alone: Alone) -> None:
    async with alone.running() as replica:
        await replica.propose(registration("ann"), TIMEOUT_S)
        index, digest = await replica.digest()
        assert digest == await replica.read(snapshot.digest)
        assert index == replica.status.applied_index


async def until(condition: Callable[[], bool]) -> None:
    """Wait for what happens in the raft thread."""
    async with asyncio.timeout(TIMEOUT_S):
        while not condition():  # noqa: ASYNC110 - it happens in another thread
            await asyncio.sleep(0.01)


async def settled_sizes(folder: Path) -> dict[str, int]:
    """Return the sizes of the files once they stay what they are for two marks."""
    measure: Callable[[], dict[str, int]] = lambda: {  # noqa: E731
        path.name: path.stat().st_size for path in folder.iterdir()
    }
    before = measure()
    for _ in range(10):
        await asyncio.sleep(1.1)  # marks are written once a second: there is no event to await
        after = measure()
        if after == before:
            return after
        before = after
    raise AssertionError("it goes on writing")


def no_space(_descriptor: int) -> None:
    raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


async def test_a_background_job_that_fails_stops_the_node(alone: Alone) -> None:
    failed = threading.Event()

    def on_failure(failure: FailStop) -> None:
        alone.failures.append(failure)
        failed.set()

    options = alone.options(snapshot_entries=1, election_timeout_s=(0.004, 0.005))
    engine = RaftEngine(
        replace(options, heartbeat_s=0.001), ElectionMachine(), lambda: None, on_failure
    )
    with patch.object(SnapshotStore, "write", side_effect=OSError(errno.ENOSPC, "full")):
        await engine.start()
        await asyncio.to_thread(failed.wait, TIMEOUT_S)
        await engine.stop()
    assert [type(failure) for failure in alone.failures] == [DiskFailure]


async def test_a_thread_that_has_ended_is_not_reported_as_a_slow_disk(
    alone: Alone, monkeypatch: pytest.MonkeyPatch
) -> None:
    engine = await alone.start_only()
    await engine.stop()
    monkeypatch.setattr(thread, "HANG_TIMEOUT_S", -100.0)
    assert (engine.status.leader, engine.status.slow_sync_s) == ("", 0)
