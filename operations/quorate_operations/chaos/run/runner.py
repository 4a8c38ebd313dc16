"""One run from start to end: the workload, the faults, the final reads, and the verdict."""

import asyncio
import os
import platform
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Generic

from quorate_client import QuorateError
from quorate_operations.chaos.run.active_fault import Planned
from quorate_operations.chaos.run.checker import check
from quorate_operations.chaos.run.cluster.base import NodeError
from quorate_operations.chaos.run.kinds import C, Kind
from quorate_operations.chaos.run.narrator import Narrator
from quorate_operations.chaos.run.nemesis import Nemesis
from quorate_operations.chaos.run.records import NodeFinal, Run, Verdict, Violation
from quorate_operations.chaos.run.report.tables import group_by_reason
from quorate_operations.chaos.run.schedule import draw_schedule
from quorate_operations.chaos.run.tools import ToolError
from quorate_operations.chaos.run.waiting import eventually
from quorate_operations.chaos.run.workload.load import Workload
from quorate_operations.processes.tasks import running

CALM_S = 1.0  # before the first fault and after the last, for comparison
MIN_BALLOTS = 200  # a short run on a busy machine goes on until so many are acknowledged
MIN_BALLOTS_TIMEOUT_S = 60.0
LAST_CALLS_TIMEOUT_S = 300.0
STOPPED_LAST_CALLS_TIMEOUT_S = 30.0  # if the run has failed already
FINAL_READS_TIMEOUT_S = 180.0


@dataclass(frozen=True, slots=True, kw_only=True)
class Scenario(Generic[C]):
    """The faults of a run.

    Attributes:
        seconds: how long faults are injected.
        kinds: the kinds to draw from, which must all be possible here.
        left_out: the reason for each kind that is impossible here.
        command: the command that replays the schedule.
    """

    seed: int
    seconds: float
    kinds: Sequence[Kind[C]]
    left_out: Mapping[str, str]
    command: str

    @property
    def schedule(self) -> Sequence[Planned]:
        """The faults that the seed selects."""
        return draw_schedule(self.seed, self.seconds, self.kinds)

    def introduction(self) -> list[str]:
        """Return the lines that say how to replay the run, and which faults it lacks."""
        lines = [f"{self.seconds:g} s of faults; to replay the schedule: {self.command}"]
        for reason, kinds in group_by_reason(self.left_out).items():
            lines.append(f"left out ({reason}): {kinds}")
        return lines


class Runner(Generic[C]):
    """Runs a scenario on a cluster that is ready, and narrates it through `show`.

    A subclass can extend each public step, to judge further workloads.
    """

    min_ballots = MIN_BALLOTS

    def __init__(
        self, scenario: Scenario[C], cluster: C, workload: Workload, show: Callable[[str], None]
    ) -> None:
        self.scenario = scenario
        self.cluster = cluster
        self.workload = workload
        self.narrator = Narrator(show, workload.recorder.now, lambda: workload.acknowledged_ballots)
        self.stopped = ""
        """Why the run ended early, if it did."""
        self._nemesis = Nemesis(cluster, scenario.kinds, self.narrator)
        self._finals: tuple[NodeFinal, ...] = ()

    async def run(self) -> tuple[Run, Verdict]:
        """Return the run's record and verdict. Raises LocalError if this machine fails."""
        self.narrator.report("registering voters")
        await self.workload.prepare()

        self.narrator.report("voting begins")
        async with running([self.workload.run()]) as [voting]:
            await self.inject_faults(voting)
            await self._finish_voting(voting)

        try:
            async with asyncio.timeout(FINAL_READS_TIMEOUT_S):
                await self.read_final_state()
                await self.read_after_restart()
        except ToolError:
            raise  # the machine failed, which says nothing about the cluster
        except (QuorateError, TimeoutError) as error:
            self._stop(f"the final reads failed: {str(error) or 'no answer in time'}")

        self.narrator.report(f"checking {len(self.workload.recorder.ops):,} calls")
        run = self.record()
        verdict = self.check(run)
        return run, replace(verdict, violations=verdict.violations + run.observed)

    async def inject_faults(self, voting: asyncio.Task[None]) -> None:
        """Follow the schedule while the task `voting` runs the workload."""
        del voting
        await asyncio.sleep(CALM_S)
        until_s = self.narrator.now() + self.scenario.seconds
        try:
            await self._nemesis.run(self.scenario.schedule, until_s)
        except NodeError as error:
            self._stop(str(error))
            await self._repair()
            return
        await asyncio.sleep(until_s - self.narrator.now())  # the schedule may have ended sooner
        await self._wait_for_ballots()
        await asyncio.sleep(CALM_S)

    async def read_final_state(self) -> None:
        """Resolve the unknown outcomes, let all elections close, and read every node's state."""
        self.narrator.report("waiting for the last elections to close")
        await self.cluster.wait_ready()
        await self.workload.resolve()
        await self.workload.wait_until_closed()
        self._finals = await self.workload.read_finals()

    async def read_after_restart(self) -> None:
        """Kill and restart all nodes, and read every result again."""
        self.narrator.report("killing all nodes once more, to read the results from their disks")
        await self.cluster.for_each(self.cluster.kill)
        await self.cluster.start_ended()
        await self.cluster.wait_ready()
        await self.workload.read_results_again()

    def record(self) -> Run:
        """Return the record of the run."""
        recorder = self.workload.recorder
        return Run(
            seed=self.scenario.seed,
            nodes=self.cluster.names,
            seconds=self.scenario.seconds,
            machine=describe_machine(),
            faults=tuple(self._nemesis.faults),
            ops=tuple(recorder.ops),
            finals=self._finals,
            left_out=self.scenario.left_out,
            command=self.scenario.command,
            stopped=self.stopped,
            began_us=recorder.began_us,
            observed=self._observed_violations(),
        )

    def check(self, run: Run) -> Verdict:
        """Return the checker's verdict on the record."""
        return check(run)

    def _stop(self, reason: str) -> None:
        """Report a failure of the cluster. The first one is why the run stopped."""
        self.narrator.report(f"the cluster did not recover: {reason}")
        self.stopped = self.stopped or reason

    async def _repair(self) -> None:
        """Undo what a failed fault has left, so that the final reads have a chance."""
        with suppress(NodeError, TimeoutError):  # the run has failed already
            await self.cluster.heal()
            await self.cluster.start_ended()

    async def _wait_for_ballots(self) -> None:
        async def has_enough_ballots() -> bool:
            return self.workload.acknowledged_ballots >= self.min_ballots

        with suppress(TimeoutError):
            await eventually(has_enough_ballots, "enough ballots", MIN_BALLOTS_TIMEOUT_S, CALM_S)

    async def _finish_voting(self, voting: asyncio.Task[None]) -> None:
        """Stop the workload. Without a majority its last calls would be repeated for ever."""
        self.narrator.report("the faults are over; waiting for the last calls")
        self.workload.stop()
        timeout_s = STOPPED_LAST_CALLS_TIMEOUT_S if self.stopped else LAST_CALLS_TIMEOUT_S
        await asyncio.wait({voting}, timeout=timeout_s)
        if voting.done():
            voting.result()  # raises the workload's own error, if any
        else:
            self._stop(f"the last calls got no answer within {timeout_s:g} s")

    def _observed_violations(self) -> tuple[Violation, ...]:
        unexpected = self.workload.recorder.unexpected
        violations = [Violation("unexpected-answer", line) for line in unexpected]
        if self.stopped:
            violations.append(Violation("did-not-recover", self.stopped))
        if not self.workload.acknowledged_ballots:
            evidence = "no ballot was counted: this proves nothing"
            violations.append(Violation("nothing-was-tried", evidence))
        return tuple(violations)


def describe_machine() -> str:
    """Return this machine's processors and the versions of Linux and Python."""
    processor = platform.machine()
    with suppress(OSError):
        for line in Path("/proc/cpuinfo").read_text().splitlines():
            field, _, value = line.partition(":")
            if field.strip() == "model name":
                processor = value.strip()
    versions = f"Linux {platform.release()}, Python {platform.python_version()}"
    return f"{os.cpu_count()} x {processor}, {versions}"
