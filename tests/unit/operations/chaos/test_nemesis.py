"""The nemesis and the runner on a cluster of fakes: what they make, narrate and record."""

import asyncio
import random
from dataclasses import replace
from pathlib import Path

import pytest

from quorate_operations.chaos.run import runner, schedule
from quorate_operations.chaos.run.active_fault import Planned
from quorate_operations.chaos.run.cluster import disks, namespace
from quorate_operations.chaos.run.cluster.base import Cluster, NodeError
from quorate_operations.chaos.run.cluster.packets import Flow, PacketFilter
from quorate_operations.chaos.run.faults.catalog import compose_kinds
from quorate_operations.chaos.run.narrator import Narrator
from quorate_operations.chaos.run.nemesis import Nemesis
from quorate_operations.chaos.run.selection import select_for_compose
from quorate_operations.chaos.run.tools import ToolError, run_tool
from quorate_operations.chaos.run.workload.load import Size, Workload
from quorate_proto.v1.cluster_pb2 import NodeStatus

NOW_S = 12.0


class FakeCluster(Cluster):
    """Three nodes that follow n2 whenever they run. `start` raises `start_error`, if set."""

    ready_timeout_s = 0.001

    def __init__(self) -> None:
        super().__init__(3)
        self.down: set[str] = set()
        self.statuses = {name: NodeStatus(ready=True, leader_name="n2") for name in self.names}
        self.start_error: Exception | None = None

    def running(self, name):
        return name not in self.down

    def describe_exit(self, name):
        return f"{name} ended"

    async def status(self, name, _timeout_s=0):
        return self.statuses[name]

    async def start(self, name):
        if self.start_error is not None:
            raise self.start_error
        self.down.discard(name)

    async def kill(self, name):
        self.down.add(name)

    async def _do_nothing(self, *_):
        pass

    stop = kill
    _create = pause = resume = heal = _do_nothing


def planned(kind: str, target: str) -> Planned:
    return Planned(pause_s=0, kind=kind, target=target, seconds=0, seed=1)


def nemesis_of(cluster: FakeCluster, lines: list[str]) -> Nemesis:
    return Nemesis(cluster, compose_kinds(3), Narrator(lines.append, lambda: NOW_S, lambda: 1234))


async def test_fault_is_narrated_with_its_time_and_target() -> None:
    lines: list[str] = []
    await nemesis_of(FakeCluster(), lines).run([planned("kill-leader", "leader")], until_s=60)
    assert lines == [
        "  12.0 s  kill-leader: killing n2 (leader)",
        "  12.0 s    kill-leader is undone",
        "  12.0 s    3 nodes are ready, n2 leads, 1,234 ballots acknowledged so far",
    ]


async def test_late_run_still_makes_each_essential_fault_once() -> None:
    plan = [
        planned("kill-leader", "leader"),
        planned("pause-leader", "leader"),
        planned("kill-majority", "majority"),
        planned("kill-all", "all"),
        planned("kill-leader", "leader"),
    ]
    nemesis = nemesis_of(FakeCluster(), [])
    await nemesis.run(plan, until_s=NOW_S - 1)
    assert [(fault.kind, fault.majority) for fault in nemesis.faults] == [
        ("kill-leader", True),
        ("pause-leader", True),
        ("kill-majority", False),
        ("kill-all", False),
    ]
    assert {fault.ready_s for fault in nemesis.faults} == {NOW_S}


async def test_short_and_late_run_still_makes_each_named_fault() -> None:
    names = ["kill-follower", "leader-transfer", "pause-follower", "rolling-restart"]
    kinds = select_for_compose(3, names).kinds
    drawn = schedule.draw_schedule(1, 1, kinds)
    plan = [replace(fault, pause_s=0, seconds=0, beside=None) for fault in drawn]
    nemesis = Nemesis(FakeCluster(), kinds, Narrator(print, lambda: NOW_S, lambda: 0))
    await nemesis.run(plan, until_s=NOW_S - 1)
    assert sorted(fault.kind for fault in nemesis.faults) == names


@pytest.mark.parametrize(
    ("error", "raised", "message"),
    [
        (TimeoutError("no answer"), NodeError, "^kill-all: no answer"),
        (ToolError("no docker"), ToolError, "^no docker"),
    ],
)
async def test_failed_fault_blames_the_cluster_unless_a_tool_failed(error, raised, message) -> None:
    cluster = FakeCluster()
    cluster.start_error = error
    nemesis = nemesis_of(cluster, [])
    with pytest.raises(raised, match=message):
        await nemesis.run([planned("kill-all", "all")], until_s=60)
    assert [fault.kind for fault in nemesis.faults] == ["kill-all"]


async def test_target_that_selects_no_node_is_refused() -> None:
    plan = [replace(planned("kill-all", "all"), target="all-links")]
    with pytest.raises(ValueError, match="does not select nodes"):
        await nemesis_of(FakeCluster(), []).run(plan, until_s=60)


@pytest.mark.parametrize(
    ("status", "reason"),
    [
        (None, "n3 does not answer"),
        (NodeStatus(not_ready_reason="catching up", leader_name="n2"), "n3 says: catching up"),
        (NodeStatus(ready=True, leader_name="n3"), "they follow different leaders"),
    ],
)
async def test_node_that_is_not_ready_is_named(status, reason) -> None:
    cluster = FakeCluster()
    cluster.statuses["n3"] = status
    with pytest.raises(NodeError, match=reason):
        await cluster.wait_ready()


async def test_node_that_ended_is_not_awaited() -> None:
    cluster = FakeCluster()
    cluster.down.add("n1")
    with pytest.raises(NodeError, match="n1 ended"):
        await cluster.wait_ready()


async def test_packets_are_not_dropped_in_the_machines_own_network(monkeypatch) -> None:
    monkeypatch.setattr(namespace, "_why_impossible", lambda: "")
    monkeypatch.setattr("quorate_operations.chaos.run.cluster.packets.run_tool", None)
    with pytest.raises(ToolError, match="the network is shared"):
        await PacketFilter().drop([Flow("127.0.1.1", 1)])


def test_plain_folder_is_not_filled(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(disks, "why_not", lambda: "needs root")
    with pytest.raises(ToolError, match="on this machine's own disk"):
        disks.Disk(tmp_path).fill()


@pytest.mark.parametrize(
    ("command", "message"),
    [
        (("sh", "-c", "echo first >&2; echo last >&2; exit 1"), "failed: last$"),
        (("/no/such/program",), "cannot be run: No such file"),
    ],
)
async def test_failed_tool_is_reported_with_its_last_line(command, message) -> None:
    with pytest.raises(ToolError, match=message):
        await run_tool(*command)


class StuckWorkload(Workload):
    """Gets one answer that no call should get, and never ends."""

    async def run(self) -> None:
        self.recorder.unexpected.append("a wrong receipt")
        await asyncio.Event().wait()

    async def prepare(self) -> None:
        pass


async def test_cluster_that_does_not_recover_gets_a_failed_verdict(monkeypatch) -> None:
    monkeypatch.setattr(runner, "CALM_S", 0)
    monkeypatch.setattr(runner, "STOPPED_LAST_CALLS_TIMEOUT_S", 0)
    monkeypatch.setattr(schedule, "CALM_S", (0, 0))
    cluster = FakeCluster()
    cluster.start_error = NodeError("n1 cannot read its log")
    kinds = [replace(kind, seconds=(0, 0)) for kind in compose_kinds(3) if kind.name == "kill-all"]
    scenario = runner.Scenario(seed=1, seconds=1, kinds=kinds, left_out={}, command="")
    workload = StuckWorkload(lambda: None, random.Random(1), Size())  # noqa: S311

    run, verdict = await runner.Runner(scenario, cluster, workload, print).run()

    assert run.stopped == "kill-all: n1 cannot read its log"
    assert {violation.rule for violation in verdict.violations} == {
        "did-not-recover",
        "not-converged",
        "nothing-was-tried",
        "unexpected-answer",
    }
