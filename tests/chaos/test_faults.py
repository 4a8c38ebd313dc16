"""Each family of faults does for real what it says, on a real cluster; and is mended."""

import asyncio
import os
import random
import re
import signal
import subprocess
import sys
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, suppress
from pathlib import Path

import pytest
import pytest_asyncio
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from chaos.faults import kinds_for
from chaos.stage import Stage
from quorate_client import AsyncClient, Ballot
from quorate_operations.chaos.run.active_fault import Planned
from quorate_operations.chaos.run.cluster import clocks, disks, namespace
from quorate_operations.chaos.run.cluster.base import NodeError
from quorate_operations.chaos.run.faults import host
from quorate_operations.chaos.run.faults.power import cut_power
from quorate_operations.chaos.run.narrator import Narrator
from quorate_operations.chaos.run.nemesis import Nemesis
from quorate_operations.chaos.run.records import Fault
from quorate_operations.chaos.run.waiting import eventually
from quorate_operations.chaos.run.workload import recorder

pytestmark = [pytest.mark.cluster, pytest.mark.extended, pytest.mark.asyncio(loop_scope="module")]

LONG_S = 600.0  # of a fault that is mended as soon as it has been seen
PAUSE_S = 0.05  # between two registrations: about one snapshot a second
TESTS = Path(__file__).parents[1]
needs_clocks = pytest.mark.skipif(bool(clocks.why_not()), reason=clocks.why_not())
needs_disks = pytest.mark.skipif(bool(disks.why_not()), reason=disks.why_not())


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def stage(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[Stage]:
    folder = tmp_path_factory.mktemp("stage")
    async with new_stage(folder, snapshot_entries=20) as made, AsyncExitStack() as stack:
        client = await stack.enter_async_context(AsyncClient(made.profile))
        load = asyncio.create_task(register_for_ever(client))
        yield made
        load.cancel()
        await asyncio.wait({load})


def new_stage(folder: Path, snapshot_entries: int = 200) -> Stage:
    rng = random.Random(1)  # noqa: S311 - not for secrets
    return Stage(folder, rng=rng, snapshot_entries=snapshot_entries)


async def register_for_ever(client: AsyncClient) -> None:
    number = 0
    while True:
        key = Ed25519PrivateKey.generate().public_key()
        with suppress(Exception):  # whatever is done to the cluster
            await client.register_voter(f"voter {number}", group="voters", key=key)
        number += 1
        await asyncio.sleep(PAUSE_S)


def planned(kind: str, target: str, seconds: float = 1.0, **more: object) -> Planned:
    settings: dict[str, object] = {"pause_s": 0.0, "seed": 1, **more}
    return Planned(kind=kind, target=target, seconds=seconds, **settings)  # type: ignore[arg-type]


def new_nemesis(stage: Stage) -> Nemesis[Stage]:
    return Nemesis(stage, kinds_for(3).values(), Narrator(print, time.monotonic, lambda: 0))


async def suffer(
    stage: Stage, plan: Planned, meanwhile: Callable[[], Awaitable[object]] | None = None
) -> list[Fault]:
    """Make a fault to its end; or cancel it as soon as `meanwhile` has come true."""
    nemesis = new_nemesis(stage)
    making = asyncio.create_task(nemesis.run([plan], float("inf")))
    if meanwhile is not None:
        try:
            await meanwhile()
            assert not making.done(), "it was seen only afterwards"
        finally:
            making.cancel()
            await asyncio.wait({making})
        assert making.cancelled()
        await stage.start_ended()
    else:
        await making
    await stage.wait_ready()
    return nemesis.faults


def state_of(pid: int) -> str:
    """Return a process's state as the kernel calls it, `T` for stopped; empty if it is gone."""
    stat = Path(f"/proc/{pid}/stat")
    return stat.read_text().rpartition(")")[2].split()[0] if stat.exists() else ""


def left_in(folder: Path) -> list[str]:
    return [path.name for path in folder.iterdir()]


def mounted_below(folder: Path) -> list[str]:
    mounts = Path("/proc/self/mountinfo").read_text().splitlines()
    return [line for line in mounts if str(folder) in line]


# ------------------------------------------------------------------ processes


async def test_a_killed_leader_is_another_process_afterwards(stage: Stage) -> None:
    leader = await stage.leader()
    pids = {name: stage.pid(name) for name in stage.names}
    (fault,) = await suffer(stage, planned("kill-leader", "leader", 0.3))
    assert fault.target == f"{leader} (leader)"
    assert fault.majority
    assert fault.start_s < fault.end_s
    assert [name for name in stage.names if stage.pid(name) != pids[name]] == [leader]


async def test_a_paused_node_says_nothing_and_is_the_same_process_afterwards(stage: Stage) -> None:
    leader = await stage.leader()
    follower = next(name for name in stage.names if name != leader)
    pid = stage.pid(follower)

    async def silent() -> None:
        async def stopped() -> bool:
            return state_of(pid) == "T"

        await eventually(stopped, "it is stopped")
        assert await stage.status(follower, timeout_s=0.3) is None

    await suffer(stage, planned("pause-follower", "follower 1", LONG_S), silent)
    assert stage.pid(follower) == pid


async def test_all_are_killed_and_that_is_no_majority(stage: Stage) -> None:
    pids = {stage.pid(name) for name in stage.names}
    (fault,) = await suffer(stage, planned("kill-all", "all", 0.1))
    assert not fault.majority
    assert pids.isdisjoint({stage.pid(name) for name in stage.names})


async def test_two_faults_at_once_are_both_noted_and_hit_different_nodes(stage: Stage) -> None:
    beside = planned("kill-leader", "leader", 0.5, pause_s=0.1)
    faults = await suffer(stage, planned("pause-leader", "leader", 2.0, beside=beside))
    assert [fault.kind for fault in faults] == ["pause-leader", "kill-leader"]
    assert faults[0].target.split()[0] != faults[1].target.split()[0]
    assert not any(fault.majority for fault in faults)


# ------------------------------------------------------------------ network


@pytest.mark.parametrize("kind", ["partition-leader", "partition-one-way"])
async def test_a_leader_whom_nobody_hears_is_replaced(stage: Stage, kind: str) -> None:
    old = await stage.leader()
    target = "leader" if kind == "partition-leader" else "leader to all"

    async def replaced() -> None:
        async def another() -> bool:
            return await stage.find_leader() not in {None, old}

        await eventually(another, "the others follow another")

    (fault,) = await suffer(stage, planned(kind, target, LONG_S), replaced)
    assert fault.majority


async def test_dropped_packets_are_dropped_and_nobody_elses(tmp_path: Path) -> None:
    if flaw := namespace.why_not():
        if not flaw.startswith("the network is shared"):
            pytest.skip(flaw)
        program = tmp_path / "program.py"
        program.write_text(DROPPING)
        environment = {**os.environ, "PYTHONPATH": str(TESTS)}
        ran = subprocess.run(  # noqa: ASYNC221 - nothing else is to be done meanwhile
            [sys.executable, str(program)], env=environment, capture_output=True, check=False
        )
        assert ran.stdout.decode().split() == ["passed", "dropped", "passed"], ran.stderr.decode()


DROPPING = """
import asyncio
from quorate_operations.chaos.run.cluster import namespace
from quorate_operations.chaos.run.cluster.packets import PacketFilter
namespace.enter()

async def main():
    server = await asyncio.start_server(lambda reader, writer: writer.close(), "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    packets = PacketFilter()
    await attempt(port)
    await packets.drop([("127.0.0.1", port)])
    await attempt(port)
    await packets.accept([("127.0.0.1", port)])
    await attempt(port)

async def attempt(port):
    try:
        async with asyncio.timeout(0.7):
            reader, writer = await asyncio.open_connection("127.0.0.1", port)
            await reader.read()
            writer.close()
        print("passed")
    except TimeoutError:
        print("dropped")

asyncio.run(main())
"""


# ------------------------------------------------------------------ clocks


@needs_clocks
@pytest.mark.parametrize("rng", [1, 2])
async def test_a_bent_clock_is_seen_and_told_and_is_right_again(stage: Stage, rng: int) -> None:
    leader = await stage.leader()
    bent = next(name for name in stage.names if name != leader)

    async def off_s(name: str) -> float:
        status = await stage.status(name)
        return 0.0 if status is None else status.clock.ToNanoseconds() / 1e9 - time.time()

    async def seen() -> None:
        async def is_off() -> bool:
            return abs(await off_s(bent)) > 4

        await eventually(is_off, "its clock is off")
        assert abs(await off_s(leader)) < 4

    await suffer(stage, planned("clock-jump", "follower 1", LONG_S, seed=rng), seen)
    assert abs(await off_s(bent)) < 4


# ------------------------------------------------------------------ disks


@needs_disks
async def test_a_frozen_disk_takes_no_write_until_it_thaws(stage: Stage) -> None:
    disk = stage.disks["n1"]
    took_s: list[float] = []

    def write() -> None:
        begun = time.monotonic()
        with (disk.data.parent / "probe").open("wb") as file:
            file.write(b"x")
            os.fsync(file.fileno())
        took_s.append(time.monotonic() - begun)

    freezing = asyncio.create_task(disk.freeze([disks.Stall(1.0, 0.0)]))
    while not freezing.done():
        await asyncio.to_thread(write)
    await freezing
    assert max(took_s) > 0.5
    await stage.wait_ready()


@needs_disks
async def test_a_disk_thaws_when_the_nemesis_is_cancelled(stage: Stage) -> None:
    waiting: list[asyncio.Task[None]] = []

    def write() -> None:
        for name in stage.names:
            (stage.data(name).parent / "probe").write_bytes(b"x")

    async def frozen() -> None:
        async def a_write_waits() -> bool:
            writing = asyncio.create_task(asyncio.to_thread(write))
            _, pending = await asyncio.wait({writing}, timeout=0.5)
            waiting.extend(pending)
            return bool(pending)

        await eventually(a_write_waits, "a write waits")

    (fault,) = await suffer(stage, planned("stalled-disk", "follower 1", LONG_S), frozen)
    assert fault.kind == "stalled-disk"
    async with asyncio.timeout(10):
        await waiting[0]


@needs_disks
async def test_a_full_disk_ends_its_node_which_says_so(stage: Stage) -> None:
    async def ended() -> None:
        async def one_has() -> bool:
            return not all(map(stage.running, stage.names))

        await eventually(one_has, "it has ended")

    (fault,) = await suffer(stage, planned("full-disk", "follower 1", LONG_S), ended)
    assert "No space left on device" in stage.log(fault.target.split()[0]).read_text()


@needs_disks
@pytest.mark.parametrize("names", [("n1",), ("n1", "n2", "n3")])
async def test_a_power_cut_loses_what_was_not_synced_and_keeps_the_rest(
    stage: Stage, names: tuple[str, ...]
) -> None:
    """Now and then the kernel has written it all the same: then once more."""
    for _ in range(5):
        kept = await what_a_cut_leaves(stage, names)
        assert all(each.startswith(b"s" * 5000) for each in kept)
        if kept == [b"s" * 5000] * len(names):
            return
    raise AssertionError("nothing is ever lost")


async def what_a_cut_leaves(stage: Stage, names: tuple[str, ...]) -> list[bytes]:
    probes = [stage.data(name).parent / "probe" for name in names]
    for probe in probes:
        with probe.open("wb", buffering=0) as file:
            file.write(b"s" * 5000)
            os.fsync(file.fileno())
            file.write(b"u" * 5000)
    await cut_power(stage, names)
    assert [stage.running(name) for name in names] == [False] * len(names)
    kept = [probe.read_bytes().strip(b"\0") for probe in probes]
    await stage.start_ended()
    await stage.wait_ready()
    return kept


async def test_the_tail_of_a_journal_is_cut_and_its_node_comes_back(stage: Stage) -> None:
    (fault,) = await suffer(stage, planned("truncated-tail", "follower 2", 0.1))
    lost = re.search(r"(\d+) bytes", fault.target)
    assert lost is not None
    assert int(lost[1]) > 0


@pytest.mark.parametrize("rng", [1, 2])
async def test_a_kill_finds_a_node_in_the_midst_of_a_snapshot(stage: Stage, rng: int) -> None:
    plan = planned("kill-in-snapshot", "follower 1", 0.1, seed=rng)
    (fault,) = await suffer(stage, plan)
    assert fault.target.endswith(("snapshot written", "snapshot renamed"))


# ------------------------------------------------------------------ the host


@pytest.mark.parametrize("target", [host.KILLED, host.STOPPED])
async def test_the_leader_is_restarted_while_nobody_reads_the_logs(
    stage: Stage, target: str
) -> None:
    leader = await stage.leader()
    pid = stage.pid(leader)
    (fault,) = await suffer(stage, planned("stalled-log", target, 0.1))
    assert fault.majority
    assert stage.pid(leader) != pid
    assert b"\0" not in stage.log(leader).read_bytes()


@pytest.mark.parametrize(("rng", "manner"), [(1, host.MOVED), (0, host.REPLACED)])
async def test_a_vanished_folder_ends_its_node_which_starts_from_the_copy(
    stage: Stage, rng: int, manner: str
) -> None:
    async def ended() -> None:
        async def one_has() -> bool:
            return not all(map(stage.running, stage.names))

        await eventually(one_has, "it has ended")

    plan = planned("vanished-folder-one", "follower 1", LONG_S, seed=rng)
    (fault,) = await suffer(stage, plan, ended)
    assert fault.target.endswith(manner)


# ------------------------------------------------------------------ certificates


async def test_a_renewed_ca_replaces_the_old_one_and_the_nodes_stay_ready(tmp_path: Path) -> None:
    async with new_stage(tmp_path) as made:
        authority = made.cluster_folder / "ca.pem"
        old_authority = authority.read_text()
        (fault,) = await suffer(made, planned("renew", "CA", 0.1))
        assert fault.target == "CA"
        assert old_authority not in authority.read_text()


# ------------------------------------------------------------------ the record


@pytest.mark.parametrize("by_stream", [False, True])
async def test_a_slow_cast_is_recorded_with_the_node_of_each_attempt(
    stage: Stage, monkeypatch: pytest.MonkeyPatch, *, by_stream: bool
) -> None:
    monkeypatch.setattr(recorder, "SLOW_S", 0)
    history = recorder.Recorder(lambda: stage.profile.nodes)
    leader = await stage.leader()
    frozen = next(node for node in stage.profile.nodes if node.name != leader)

    async def send() -> recorder.Answer:
        async with AsyncClient(stage.profile) as client:
            client._routes.clients().health.hint(frozen.client)  # noqa: SLF001
            if by_stream:
                await client.cast_ballots([Ballot("none", b"no token", "yes")])
            else:
                await client.cast_ballot("none", "yes", by=b"no token")
        return recorder.Answer("INVALID_TOKEN")

    await stage.pause(frozen.name)
    try:
        await history.call(recorder.Request(process="p", kind="cast"), send)
    finally:
        await stage.resume(frozen.name)

    [cast] = history.ops
    first, *others = cast.attempts
    assert first.node == frozen.name
    assert first.result != "answered"
    assert any(attempt.result == "answered" for attempt in others)
    for attempt in cast.attempts:
        assert attempt.node in stage.names
        assert cast.start_s <= attempt.start_s <= attempt.end_s <= cast.end_s


# ------------------------------------------------------------------ the stage


async def test_a_node_that_does_not_come_back_is_named_with_its_last_line(stage: Stage) -> None:
    leader = await stage.leader()
    lame = next(name for name in stage.names if name != leader)
    config = stage.folder / "cluster" / "nodes" / lame / "node.toml"
    good = config.read_text()
    config.write_text(good.replace("[raft]", "[draft]"))
    nemesis = new_nemesis(stage)
    try:
        with pytest.raises(NodeError, match=rf"{lame} ended \(6\): error: .*node.toml.*draft"):
            await nemesis.run([planned("kill-follower", "follower 1", 0.1)], float("inf"))
    finally:
        config.write_text(good)
        await stage.kill(lame)
        await stage.start_ended()
        await stage.wait_ready()
    assert [fault.kind for fault in nemesis.faults] == ["kill-follower"]


async def test_a_stage_leaves_nothing_but_its_logs(tmp_path: Path) -> None:
    async with new_stage(tmp_path) as made:
        pids = [made.pid(name) for name in made.names]
        await made.pause("n1")
        made.network.cut(made.network.links)
    assert [state_of(pid) for pid in pids] == ["", "", ""]
    assert left_in(tmp_path) == ["logs"]
    assert mounted_below(tmp_path) == []


KILLED = """
import asyncio, random, sys
from pathlib import Path
from chaos.stage import Stage
from quorate_operations.chaos.run.cluster.disks import Stall

async def main():
    async with Stage(Path(sys.argv[1]), rng=random.Random(1)) as stage:
        print(*(stage.pid(name) for name in stage.names), flush=True)
        await stage.disks["n1"].freeze([Stall(2.0, 0.0)]) if stage.disks["n1"].is_image else None
        await asyncio.sleep(60)

asyncio.run(main())
"""


async def test_what_a_killed_run_left_does_not_harm_the_next(tmp_path: Path) -> None:
    process = await asyncio.create_subprocess_exec(
        *(sys.executable, "-c", KILLED, str(tmp_path)),
        env={**os.environ, "PYTHONPATH": str(TESTS)},
        stdout=asyncio.subprocess.PIPE,
    )
    assert process.stdout is not None
    pids = [int(word) for word in (await process.stdout.readline()).split()]
    process.send_signal(signal.SIGKILL)
    await process.wait()

    async def gone() -> bool:
        return not any(map(state_of, pids))

    await eventually(gone, "its nodes have ended")
    assert len(pids) == 3
    async with new_stage(tmp_path) as made:
        assert await made.leader()
