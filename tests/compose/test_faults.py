"""An election goes on while containers are killed, paused, cut off, restarted and all stopped.

The load is that of the chaos suite, from outside of the containers, through the published ports;
its checker judges.
"""

import asyncio
import random
from collections.abc import AsyncGenerator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

import pytest

from chaos.checker import check
from chaos.full_records import FullRun
from chaos.load.workload import FullWorkload
from compose.engine import docker, needs_engine, run
from compose.project import TIMEOUT_S, Project
from quorate_client import AsyncClient
from quorate_operations.chaos.run.records import Fault
from quorate_operations.chaos.run.workload.load import Size
from support.nodes.cluster import eventually

pytestmark = [*needs_engine, pytest.mark.extended]

SEED = 20261125
LOAD = Size(voters=150, more_voters_per_s=2.0, casters=6, pause_s=0.1, readers_pause_s=0.3)
CALM_S, FAULT_S = 0.5, 2.0  # how long each lasts at least; nothing is measured by them


def _pause(container: str) -> None:
    """Pause a container. On a busy machine the engine may fail to freeze it at first."""

    def is_paused() -> bool:
        ran = run("docker", "pause", container, check=False)
        assert ran.returncode == 0 or "unable to freeze" in ran.stderr, ran.stderr
        return ran.returncode == 0

    eventually(is_paused, "the container is paused")


@dataclass(slots=True)
class Nemesis:
    """Breaks and mends containers, and writes down what it did, by the load's clock."""

    project: Project
    load: FullWorkload
    faults: list[Fault] = field(default_factory=list[Fault])

    @asynccontextmanager
    async def fault(self, kind: str, target: str, *, majority: bool = True) -> AsyncGenerator[None]:
        """What is broken at the beginning is mended at the end, and the cluster is well again."""
        start_s = self.load.recorder.now()
        yield
        await asyncio.to_thread(self.project.wait_ready)
        end_s = self.load.recorder.now()
        self.faults.append(
            Fault(kind=kind, target=target, start_s=start_s, end_s=end_s, majority=majority)
        )
        await asyncio.sleep(CALM_S)

    async def _await_service(self) -> None:
        """Wait until a change that begins from now on is acknowledged."""
        since_s = self.load.recorder.now()
        await asyncio.sleep(FAULT_S)
        await asyncio.to_thread(
            eventually,
            lambda: any(
                op.acknowledged and op.start_s > since_s for op in tuple(self.load.recorder.ops)
            ),
            "a change is acknowledged",
            TIMEOUT_S,
        )

    async def run(self) -> None:
        """Make every fault once."""
        project = self.project
        leader = await asyncio.to_thread(project.leader)
        async with self.fault("kill-leader", leader):
            await self._docker("kill", project.container(leader))
            await self._await_service()
            await self._docker("start", project.container(leader))
        leader, follower = await self._leader_and_follower()
        async with self.fault("pause-follower", follower):
            await asyncio.to_thread(_pause, project.container(follower))
            await self._await_service()
            await self._docker("unpause", project.container(follower))
        leader, follower = await self._leader_and_follower()
        for kind, name in (("cut-off-follower", follower), ("cut-off-leader", leader)):
            async with self.fault(kind, name):
                await self._docker(
                    "network", "disconnect", project.network, project.container(name)
                )
                await self._await_service()
                await self._connect(name, alias=kind == "cut-off-leader")
        for name in project.names:
            async with self.fault("restart", name):
                await self._docker("restart", project.container(name))
        async with self.fault("stop-all", ", ".join(project.names), majority=False):
            await self._docker("stop", *map(project.container, project.names))
            await asyncio.to_thread(project.start_again)
        await self._await_service()

    async def _leader_and_follower(self) -> tuple[str, str]:
        leader = await asyncio.to_thread(self.project.leader)
        return leader, next(name for name in self.project.names if name != leader)

    async def _connect(self, name: str, *, alias: bool) -> None:
        """Connect a container again; it must work without the alias too."""
        flags = ("--alias", name) if alias else ()
        container = self.project.container(name)
        await self._docker("network", "connect", *flags, self.project.network, container)

    async def _docker(self, *arguments: str) -> None:
        await asyncio.to_thread(docker, *arguments)


async def test_no_promise_is_broken_whatever_happens_to_the_containers(project: Project) -> None:
    rng = random.Random(SEED)  # noqa: S311 - not for keys
    async with AsyncClient(project.profile) as officer:
        await officer.set_creator_groups(None)
    async with FullWorkload(lambda: project.profile, rng, LOAD) as load:
        nemesis = Nemesis(project, load)
        await load.prepare()
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(load.run())
            try:
                await nemesis.run()
            finally:
                load.stop()
        await load.resolve()
        await load.wait_until_closed()
        finals = await load.read_finals()
        await load.read_results_again()
        sealed = await load.sealed()
    history = FullRun(
        seed=SEED,
        nodes=tuple(project.names),
        seconds=load.recorder.now(),
        machine="containers",
        faults=tuple(nemesis.faults),
        ops=tuple(load.recorder.ops),
        finals=finals,
        began_us=load.recorder.began_us,
        sealed=sealed,
    )
    verdict = check(history)
    assert verdict.passed, "\n".join(f"{each.rule}: {each.evidence}" for each in verdict.violations)
    assert any(each.stage == "FINAL" and each.ballots for each in sealed), "no sealed result"
    assert not load.recorder.unexpected
    assert {fault.kind for fault in nemesis.faults} == {
        "kill-leader",
        "pause-follower",
        "cut-off-follower",
        "cut-off-leader",
        "restart",
        "stop-all",
    }
    assert load.acknowledged_ballots > 0
