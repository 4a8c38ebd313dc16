"""The process supervisor: starts, watches, restarts and stops a cluster's nodes.

Rule 1: no node outlives the `async with` block, however it ends.
Rule 2: no failure of one node, a web server or the supervisor's own files stops the other nodes.
Rule 3: a node that exits with status 6 (bad configuration, or an unexpected disk) is never
restarted, and its message goes to the operator. If fewer than `needed` nodes are left (by default a
majority), the supervisor fails. Status 75 (clock not set, port in use) may be temporary: with
`restart` it is an ordinary death, and without it is treated like status 6.
Rule 4: a node that was killed with `kill` stays down until `release`, with or without `restart`.
Rule 5: a node that keeps dying is restarted with exponential backoff.
Rule 6: a node that exits with status 72 was removed from the cluster. It is neither restarted nor
counted.
Rule 7: `--replace` is passed only at a node's first start, because the operator judged the folder
as it was then.
Rule 8: a node that was stuck (status 76), or stopped for `quorate node restart`, is restarted with
or without `restart`.
Rule 9: if the cluster's folder is moved, deleted or replaced, the supervisor fails. It starts and
creates nothing at the old place. This overrides rule 2.
"""

import asyncio
import time
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Self

from quorate_client import LocalError, Node, NotDone, Profile
from quorate_common.watchdog import EXIT_STUCK
from quorate_operations.cluster_folder import NODES, is_joining
from quorate_operations.processes.process_table import node_command, quorate_command
from quorate_operations.processes.run_file import RunEntry, RunFile
from quorate_operations.processes.spawn import (
    EXIT_CONFIG,
    EXIT_REMOVED,
    EXIT_TEMPORARY,
    GRACE_S,
    ChildProcess,
    ProcessExit,
    rotate_log,
    start_process,
)
from quorate_operations.supervisor.events import (
    Died,
    Event,
    Left,
    Restarting,
    Started,
    Stopped,
    Unfit,
    Unrecorded,
)
from quorate_operations.supervisor.folder_watch import FolderWatch

MIN_BACKOFF_S = 1.0
MAX_BACKOFF_S = 30.0
BACKOFF_RESET_S = 30.0


class Backoff:
    """Exponential backoff for restarts: 1 s, doubling up to 30 s while the process dies quickly."""

    def __init__(self) -> None:
        self._next_s = MIN_BACKOFF_S

    def delay_s(self, uptime_s: float) -> float:
        """Return the seconds to wait after a process died `uptime_s` seconds after its start."""
        if uptime_s >= BACKOFF_RESET_S:
            self._next_s = MIN_BACKOFF_S
        delay_s = self._next_s
        self._next_s = min(2 * delay_s, MAX_BACKOFF_S)
        return delay_s


LOGS = "logs"
MAINTENANCE_INTERVAL_S = 5.0
FOLDER_POLL_S = 0.5


def restart_request(directory: Path, name: str, pid: int) -> Path:
    """Return the file that asks for a node's restart once the process `pid` has exited."""
    return directory / NODES / name / f"restart-requested-{pid}"


class RunFiles:
    """Maintains `run.json` and the nodes' logs. `pid_of` returns a node's pid, or None.

    Rule 1: `run.json` always lists what runs, and is removed when nothing does.
    Rule 2: if it cannot be written, the outdated file is removed. That is reported once, and it is
    written again as soon as possible.
    Rule 3: nothing is written unless the folder `is_in_place`.
    """

    def __init__(  # noqa: PLR0913 - injected dependencies
        self,
        directory: Path,
        profile: Profile,
        pid_of: Callable[[str], int | None],
        report: Callable[[Event], None],
        *,
        interval_s: float = MAINTENANCE_INTERVAL_S,
        is_in_place: Callable[[], bool] = lambda: True,
    ) -> None:
        self._is_in_place = is_in_place
        self._directory = directory
        self._cluster_id = profile.cluster_id
        self.nodes = profile.nodes
        """The nodes to list. The supervisor updates it when members change."""
        self._pid_of = pid_of
        self._report = report
        self._interval_s = interval_s
        self._run_file = RunFile(directory)
        self._written = True
        self._reported = False

    def log(self, name: str) -> Path:
        """Return the path of a node's log."""
        return self._directory / LOGS / f"{name}.log"

    def update(self) -> None:
        """Write `run.json`."""
        if not self._is_in_place():
            return
        entries = [
            RunEntry(
                name=node.name,
                endpoint=node.client,
                officer_endpoint=node.officer,
                pid=self._pid_of(node.name),
                log=f"{LOGS}/{node.name}.log",
            )
            for node in self.nodes
        ]
        try:
            self._run_file.write(self._cluster_id, entries)
        except LocalError as error:
            self._run_file.remove()
            self._written = False
            if not self._reported:
                self._report(Unrecorded(str(error)))
                self._reported = True
        else:
            self._written = True

    async def maintain(self) -> None:
        """Rotate the logs, and retry a failed write of `run.json`, until cancelled."""
        while True:
            await asyncio.sleep(self._interval_s)
            for node in self.nodes:
                rotate_log(self.log(node.name))
            if not self._written:
                self.update()

    def remove(self) -> None:
        """Remove `run.json`."""
        self._run_file.remove()


REPLACE = "--replace"  # a flag of both `quorate-node` and `up`; a node's error may name it
Command = Callable[[Node], Sequence[str]]


class Supervisor:
    """Runs the nodes of the cluster in `directory` inside an `async with` block.

    Events go to `report`. `restart` restarts nodes that die. For `needed` see rule 3, and for
    `replace` rule 7. The nodes named in `without` stay down until `join`. Tests override a node's
    `command`, the `backoff`, and the `grace_s` between SIGTERM and SIGKILL.
    """

    def __init__(  # noqa: PLR0913  the last three are for tests
        self,
        directory: Path,
        profile: Profile,
        report: Callable[[Event], None],
        *,
        restart: bool,
        replace: Collection[str] = (),
        without: Collection[str] = (),
        needed: int | None = None,
        command: Command | None = None,
        backoff: Callable[[], Backoff] = Backoff,
        grace_s: float = GRACE_S,
    ) -> None:
        self._given_directory = directory  # as the operator wrote it, for hints
        self._directory = directory.resolve()
        self._nodes = profile.nodes
        self._report = report
        self._restart = restart
        self._given_needed = needed
        self._final_statuses = {EXIT_CONFIG, EXIT_REMOVED}  # a node is not restarted after these
        if not restart:
            self._final_statuses.add(EXIT_TEMPORARY)
        self._to_replace = set(replace)
        self._without = without
        self._unfit: set[str] = set()
        self._command = command or self._node_command
        self._backoff = backoff
        self._grace_s = grace_s
        self._folder = FolderWatch(self._directory)
        self._run_files = RunFiles(
            self._directory, profile, self._pid_of, report, is_in_place=self._folder.is_in_place
        )
        self._processes: dict[str, ChildProcess] = {}
        # A node's event is cleared while `kill` holds it down.
        self._released = {node.name: asyncio.Event() for node in profile.nodes}
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self._maintenance: asyncio.Task[None] | None = None
        self._hurry = asyncio.Event()

    async def __aenter__(self) -> Self:
        for event in self._released.values():
            event.set()
        wanted = [node for node in self._nodes if node.name not in self._without]
        try:
            for node in wanted:
                await self._start(node)
        except BaseException:
            await self._stop()
            raise
        self._tasks = {node.name: asyncio.create_task(self._supervise(node)) for node in wanted}
        self._maintenance = asyncio.create_task(self._run_files.maintain())
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._stop()

    async def failed(self) -> None:
        """Return once every node is permanently down. Raises an error by rules 3 and 9."""
        while pending := [task for task in self._tasks.values() if not task.done()]:
            await asyncio.wait(pending, timeout=FOLDER_POLL_S, return_when=asyncio.FIRST_COMPLETED)
            self._folder.check()
            for task in self._tasks.values():
                if task.done():
                    task.result()

    @property
    def nodes(self) -> Sequence[Node]:
        """The cluster's nodes, whether they run or not."""
        return self._nodes

    def supervises(self, name: str) -> bool:
        """Return whether the node runs or will be restarted."""
        return name in self._tasks and not self._tasks[name].done()

    async def join(self, node: Node) -> None:
        """Start a new node, or one that was permanently down. Raises LocalError."""
        by_name = {known.name: known for known in self._nodes}
        by_name[node.name] = node
        self._nodes = tuple(by_name.values())
        self._unfit.discard(node.name)
        self._run_files.nodes = self._nodes
        self._released.setdefault(node.name, asyncio.Event()).set()
        await self._start(node)
        self._tasks[node.name] = asyncio.create_task(self._supervise(node))

    @property
    def _has_quorum(self) -> bool:
        """Whether enough nodes are left (rule 3). Nodes that have yet to join do not count."""
        voters = {node.name for node in self._nodes if not is_joining(self._directory, node.name)}
        needed = self._given_needed or len(voters) // 2 + 1
        return len(voters - self._unfit) >= needed

    def running(self, name: str) -> bool:
        """Return whether the node's process runs."""
        process = self._processes.get(name)
        return process is not None and process.running

    def _pid_of(self, name: str) -> int | None:
        return self._processes[name].pid if self.running(name) else None

    def kill(self, name: str) -> None:
        """Send SIGKILL to a node, and keep it down until `release`."""
        self._released[name].clear()
        self._processes[name].kill()

    def release(self, name: str) -> None:
        """Let a killed node restart."""
        self._released[name].set()

    def hurry(self) -> None:
        """Skip the grace period: send SIGKILL to the nodes that are being stopped."""
        self._hurry.set()

    def _node_command(self, node: Node) -> Sequence[str]:
        return node_command(self._directory / "nodes" / node.name / "node.toml")

    async def _start(self, node: Node) -> None:
        self._folder.check()
        flags = [REPLACE] if node.name in self._to_replace else []
        command = [*self._command(node), *flags]
        process = await start_process(command, self._run_files.log(node.name))
        self._to_replace.discard(node.name)
        self._processes[node.name] = process
        self._run_files.update()
        self._report(Started(node.name, process.pid))

    async def _supervise(self, node: Node) -> None:
        """Watch and restart one node until it is permanently down."""
        backoff = self._backoff()
        while True:
            began = time.monotonic()
            exited = await self._processes[node.name].wait()
            self._run_files.update()
            if not self._folder.is_in_place():
                return  # `failed` reports it, once for all nodes
            is_requested = self._take_restart_request(node.name)
            if exited.returncode in self._final_statuses:
                self._give_up(node, exited)
                return
            if is_requested:
                self._report(Restarting(node.name))
                await self._restart_node(node, backoff)
                continue
            delay_s = backoff.delay_s(time.monotonic() - began)
            will_restart = await self._await_restart(node, exited, delay_s)
            if not will_restart:
                return
            await self._restart_node(node, backoff)

    def _take_restart_request(self, name: str) -> bool:
        """Return whether the restart of a node that has exited was requested."""
        with suppress(OSError):
            restart_request(self._directory, name, self._processes[name].pid).unlink()
            return True
        return False

    async def _restart_node(self, node: Node, backoff: Backoff) -> None:
        """Start a node, retrying while the machine is out of disk space or processes."""
        while True:
            try:
                return await self._start(node)
            except LocalError as error:
                delay_s = backoff.delay_s(0.0)
                self._report(Died(node.name, str(error), "", delay_s))
                await asyncio.sleep(delay_s)

    def _give_up(self, node: Node, exited: ProcessExit) -> None:
        """Leave a node down (rules 3 and 6). Raises LocalError or NotDone if too few are left."""
        if exited.returncode == EXIT_REMOVED:
            self._nodes = tuple(other for other in self._nodes if other.name != node.name)
            self._run_files.nodes = self._nodes
            self._run_files.update()
            self._report(Left(node.name))
            return
        self._unfit.add(node.name)
        why = exited.reason
        to_do = ""
        if exited.returncode == EXIT_TEMPORARY:
            to_do = "with --restart it is tried again"
        elif REPLACE in why:
            command = quorate_command("up", self._given_directory, REPLACE, node.name)
            to_do = f"then stop this and run: {command}"
        if self._has_quorum:
            self._report(Unfit(node.name, why, to_do))
        elif exited.returncode == EXIT_TEMPORARY:
            raise NotDone(f"{node.name} did not start: {why.rstrip('.')}; {to_do}")
        elif exited.has_stopped_itself:
            raise LocalError(f"{node.name} has stopped: {why}")
        else:
            raise LocalError(f"{node.name} did not start: {why}")

    async def _await_restart(self, node: Node, exited: ProcessExit, delay_s: float) -> bool:
        """Report a death and wait for the restart. Returns False if there will be none."""
        released = self._released[node.name]
        is_held = not released.is_set()
        will_restart = self._restart or exited.returncode == EXIT_STUCK
        restart_in_s = delay_s if will_restart and not is_held else None
        self._report(Died(node.name, exited.how, exited.error_line, restart_in_s))
        if is_held:
            await released.wait()
        elif restart_in_s is None:
            return False
        else:
            await asyncio.sleep(restart_in_s)
        await released.wait()  # `kill` may have been called during the delay
        return True

    async def _stop(self) -> None:
        """Stop supervising, and then stop every node (rule 1)."""
        tasks = list(self._tasks.values())
        if self._maintenance is not None:
            tasks.append(self._maintenance)
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        running = [process for process in self._processes.values() if process.running]
        try:
            hurry = asyncio.create_task(self._kill_when_hurried(running))
            try:
                await asyncio.gather(*(process.stop(grace_s=self._grace_s) for process in running))
            finally:
                hurry.cancel()
        finally:
            for process in running:
                process.kill()
            self._run_files.remove()
            self._folder.close()
        self._report(Stopped())

    async def _kill_when_hurried(self, running: Sequence[ChildProcess]) -> None:
        await self._hurry.wait()
        for process in running:
            process.kill()
