"""Setting up the run of `quorate chaos run`: its cluster, its faults and its temporary folder."""

import asyncio
import random
from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, TypeVar

from quorate_client import event_loop
from quorate_operations.chaos.run.cluster.base import node_names
from quorate_operations.chaos.run.cluster.compose import ComposeCluster
from quorate_operations.chaos.run.cluster.compose_project import ComposeProject
from quorate_operations.chaos.run.cluster.processes import SNAPSHOT_ENTRIES, ProcessCluster
from quorate_operations.chaos.run.kinds import C
from quorate_operations.chaos.run.records import Run, Verdict
from quorate_operations.chaos.run.runner import Runner, Scenario
from quorate_operations.chaos.run.selection import (
    Selection,
    select_for_compose,
    select_for_processes,
)
from quorate_operations.chaos.run.workload.load import Size, Workload
from quorate_operations.processes.tasks import handle_signals

T = TypeVar("T")
Show = Callable[[str], None]


@dataclass(frozen=True, slots=True, kw_only=True)
class RunOptions:
    """The options of a run.

    Attributes:
        command: the command that replays it.
        logs: the folder for the nodes' logs.
        compose_file: the file of the Compose project to start, or None to start processes.
        image: an existing image for that project, or None to build one.
        kinds: the names of the faults to inject, or none for all that are possible.
    """

    seed: int
    seconds: float
    nodes: int
    command: str
    logs: Path
    compose_file: Path | None = None
    image: str | None = None
    kinds: tuple[str, ...] = ()


def check_kinds(options: RunOptions) -> None:
    """Raise UsageError or LocalError if the run could not inject one of the named kinds."""
    if options.compose_file is None:
        select_for_processes(options.nodes, options.kinds)
    else:
        select_for_compose(options.nodes, options.kinds)


def run_chaos(options: RunOptions, show: Show) -> tuple[Run, Verdict]:
    """Make a run on a new cluster, and return its record and verdict.

    Raises LocalError if this machine cannot make the run, and KeyboardInterrupt after a signal.
    The cluster is removed in every case.
    """
    return run_in_temporary_folder(lambda folder: _run(options, folder, show), show)


def run_in_temporary_folder(work: Callable[[Path], Coroutine[Any, Any, T]], show: Show) -> T:
    """Run `work` with a new folder, which is removed afterwards.

    SIGINT, SIGTERM or SIGHUP cancels it, and raises KeyboardInterrupt after it has cleaned up.
    """

    async def work_in_folder() -> T:
        with TemporaryDirectory(prefix="quorate-chaos-", ignore_cleanup_errors=True) as folder:
            return await work(Path(folder))

    async def work_until_signal() -> T:
        task = asyncio.create_task(work_in_folder())

        def interrupt(_signal_name: str) -> None:
            show("stopping; please wait while the cluster is removed")
            if not task.cancelling():  # a second cancellation would break off the clean-up
                task.cancel()

        with handle_signals(interrupt):
            return await task

    try:
        return event_loop.run(work_until_signal())
    except asyncio.CancelledError:
        raise KeyboardInterrupt from None


def snapshot_entries_for(seconds: float) -> int:
    """Return the log entries between two snapshots.

    The state grows throughout a run. In a long one, frequent snapshots would occupy the nodes.
    """
    return max(SNAPSHOT_ENTRIES, int(2 * seconds))


async def _run(options: RunOptions, folder: Path, show: Show) -> tuple[Run, Verdict]:
    if options.compose_file is None:
        return await _run_on_processes(options, folder, show)
    return await _run_on_compose(options, options.compose_file, folder, show)


async def _run_on_processes(options: RunOptions, folder: Path, show: Show) -> tuple[Run, Verdict]:
    cluster = ProcessCluster(
        folder,
        options.logs,
        nodes=options.nodes,
        rng=random.Random(options.seed),  # noqa: S311  a seed must replay it
        snapshot_entries=snapshot_entries_for(options.seconds),
    )
    selection = select_for_processes(options.nodes, options.kinds)
    show(f"a chaos run on {options.nodes} temporary nodes in {folder}")
    return await _run_on(cluster, _to_scenario(options, selection), show)


async def _run_on_compose(
    options: RunOptions, file: Path, folder: Path, show: Show
) -> tuple[Run, Verdict]:
    project = ComposeProject(file, folder, node_names(options.nodes), options.image)
    await project.configure()
    cluster = ComposeCluster(project, folder, options.logs, show)

    selection = select_for_compose(options.nodes, options.kinds)
    show(f"a chaos run on {options.nodes} temporary containers from {file}")
    return await _run_on(cluster, _to_scenario(options, selection), show)


def _to_scenario(options: RunOptions, selection: Selection[C]) -> Scenario[C]:
    return Scenario(
        seed=options.seed,
        seconds=options.seconds,
        kinds=selection.kinds,
        left_out=selection.left_out,
        command=options.command,
    )


async def _run_on(cluster: C, scenario: Scenario[C], show: Show) -> tuple[Run, Verdict]:
    for line in scenario.introduction():
        show(line)
    rng = random.Random(scenario.seed)  # noqa: S311  it draws no keys
    async with cluster, Workload(lambda: cluster.profile, rng, Size()) as workload:
        return await Runner(scenario, cluster, workload, show).run()
