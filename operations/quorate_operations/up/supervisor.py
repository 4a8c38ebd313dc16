"""Keeping the processes of one cluster: started, watched, started again, ended.

Rule 1. No node outlives the `async with` block, whatever ends it.
Rule 2. Nothing that happens to one node, nor to our own files, ends the others; see `records.py`.
Rule 3. A node that ends with status 6 (bad configuration, another disk than the others know it
        with) is not started again, restarts or not: its message is for the person. If fewer than
        `needed` others are left (the default: a majority), all is over. Status 75 (a clock that is
        not set yet, a port still in use) may mend itself: that is a death like others where nodes
        are started again, and for the person where they are not.
Rule 4. A node that is held stays down until it is released, restarts or not.
Rule 5. One that dies again and again is started again after longer and longer pauses.
Rule 6. A node that ends with status 72 was removed from the cluster: it is not started again, and
        nobody misses it.
Rule 7. A node whose disk was lost is told so (`--replace`) at its first start only: whoever asked
        for that looked at its folder once, and not at what becomes of it later.
"""

import asyncio
import time
from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from types import TracebackType
from typing import Self

from quorate_client.errors import LocalError, NotDone
from quorate_client.profile import Node, Profile
from quorate_operations.processes import (
    EXIT_NOT_YET,
    EXIT_REMOVED,
    EXIT_UNFIT,
    GRACE_S,
    Ending,
    NodeProcess,
    node_command,
    quorate_command,
    start_process,
)
from quorate_operations.provision.newcomers import is_joining
from quorate_operations.up.backoff import Backoff
from quorate_operations.up.events import Died, Event, Left, Started, Stopped, Unfit
from quorate_operations.up.records import Records

REPLACE = "--replace"  # a node's flag, ours, and what a node that needs it speaks of
Command = Callable[[Node], Sequence[str]]


class Supervisor:
    """The nodes of the cluster in `directory`, for `async with`; events go to `report`.

    `restart`: bring back those that die. `replace`: the nodes of rule 7. `needed`: see rule 3.
    `command` tells how a node is started (tests put a stand-in there), `pauses` how long one stays
    down, `grace_s` how many seconds one has to end.
    """

    def __init__(  # noqa: PLR0913  the last three are for tests
        self,
        directory: Path,
        profile: Profile,
        report: Callable[[Event], None],
        *,
        restart: bool,
        replace: Collection[str] = (),
        needed: int | None = None,
        command: Command | None = None,
        pauses: Callable[[], Backoff] = Backoff,
        grace_s: float = GRACE_S,
    ) -> None:
        self._given_directory = directory
        self._directory = directory.resolve()
        self._nodes = profile.nodes
        self._report = report
        self._restart = restart
        self._given_needed = needed
        self._final = {EXIT_UNFIT, EXIT_REMOVED}
        if not restart:
            self._final.add(EXIT_NOT_YET)
        self._to_replace = set(replace)
        self._unfit: set[str] = set()
        self._command = command or self._node_command
        self._pauses = pauses
        self._grace_s = grace_s
        self._records = Records(self._directory, profile, self._pid_of, report)
        self._processes: dict[str, NodeProcess] = {}
        self._released = {node.name: asyncio.Event() for node in profile.nodes}
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self._recording: asyncio.Task[None] | None = None
        self._hurry = asyncio.Event()

    async def __aenter__(self) -> Self:
        for event in self._released.values():
            event.set()
        try:
            for node in self._nodes:
                await self._start(node)
        except BaseException:
            await self._stop()
            raise
        self._tasks = {node.name: asyncio.create_task(self._keep(node)) for node in self._nodes}
        self._recording = asyncio.create_task(self._records.keep())
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        await self._stop()

    async def failed(self) -> None:
        """Wait until nothing is left to wait for: every node is down for good, or by rule 3.

        Returns when all are down. Raises LocalError, with the message of a node, by rule 3.
        """
        while left := [task for task in self._tasks.values() if not task.done()]:
            await asyncio.wait(left, return_when=asyncio.FIRST_COMPLETED)
            for task in self._tasks.values():
                if task.done():
                    task.result()

    def keeps(self, name: str) -> bool:
        """Whether the node runs, or will again by itself."""
        return name in self._tasks and not self._tasks[name].done()

    async def join(self, node: Node) -> None:
        """Run one more node, or one again that was down for good. Raises LocalError."""
        self._nodes = (*(each for each in self._nodes if each.name != node.name), node)
        self._unfit.discard(node.name)
        self._records.nodes = self._nodes
        self._released.setdefault(node.name, asyncio.Event()).set()
        await self._start(node)
        self._tasks[node.name] = asyncio.create_task(self._keep(node))

    @property
    def _enough_are_fit(self) -> bool:
        """Rule 3; who has yet to join is part of no majority."""
        voters = {node.name for node in self._nodes if not is_joining(self._directory, node.name)}
        return len(voters - self._unfit) >= (self._given_needed or len(voters) // 2 + 1)

    def running(self, name: str) -> bool:
        """Whether the node's process runs."""
        process = self._processes.get(name)
        return process is not None and process.running

    def _pid_of(self, name: str) -> int | None:
        return self._processes[name].pid if self.running(name) else None

    def kill(self, name: str) -> None:
        """SIGKILL a node and hold it down until it is released."""
        self._released[name].clear()
        self._processes[name].kill()

    def release(self, name: str) -> None:
        """Let a held node start again."""
        self._released[name].set()

    def hurry(self) -> None:
        """Give the nodes no more time to end: SIGKILL those that are being stopped."""
        self._hurry.set()

    def _node_command(self, node: Node) -> Sequence[str]:
        return node_command(self._directory / "nodes" / node.name / "node.toml")

    async def _start(self, node: Node) -> None:
        flags = [REPLACE] if node.name in self._to_replace else []
        command = [*self._command(node), *flags]
        process = await start_process(command, self._records.log(node.name))
        self._to_replace.discard(node.name)
        self._processes[node.name] = process
        self._records.note()
        self._report(Started(node.name, process.pid))

    async def _keep(self, node: Node) -> None:
        """Watch one node until it is down for good; see the rules."""
        pauses = self._pauses()
        while True:
            began = time.monotonic()
            ending = await self._processes[node.name].wait()
            self._records.note()
            if ending.returncode in self._final:
                self._give_up(node, ending)
                return
            if not await self._come_back(node, ending, pauses.pause_s(time.monotonic() - began)):
                return
            await self._start_again(node, pauses)

    async def _start_again(self, node: Node, pauses: Backoff) -> None:
        """Start a node as soon as that can be done: a machine may be out of room or processes."""
        while True:
            try:
                return await self._start(node)
            except LocalError as flaw:
                pause_s = pauses.pause_s(0.0)
                self._report(Died(node.name, str(flaw), "", pause_s))
                await asyncio.sleep(pause_s)

    def _give_up(self, node: Node, ending: Ending) -> None:
        """Leave a node down by rule 3. Raises LocalError or NotDone if too few others are left."""
        if ending.returncode == EXIT_REMOVED:
            self._nodes = tuple(each for each in self._nodes if each.name != node.name)
            self._records.nodes = self._nodes
            self._records.note()
            self._report(Left(node.name))
            return
        self._unfit.add(node.name)
        why, to_do = ending.reason, ""
        if ending.returncode == EXIT_NOT_YET:
            to_do = "with --restart it is tried again"
        elif REPLACE in why:
            again = quorate_command("up", self._given_directory, REPLACE, node.name)
            to_do = f"then stop this and run: {again}"
        if self._enough_are_fit:
            self._report(Unfit(node.name, why, to_do))
        elif ending.returncode == EXIT_NOT_YET:
            raise NotDone(f"{node.name} did not start: {why.rstrip('.')}; {to_do}")
        else:
            raise LocalError(f"{node.name} did not start: {why}")

    async def _come_back(self, node: Node, ending: Ending, pause_s: float) -> bool:
        """Report a death and wait as long as the node should be down; False: for good."""
        released = self._released[node.name]
        held = not released.is_set()
        back_s = pause_s if self._restart and not held else None
        self._report(Died(node.name, ending.how, ending.last_words, back_s))
        if held:
            await released.wait()
        elif back_s is None:
            return False
        else:
            await asyncio.sleep(back_s)
        await released.wait()
        return True

    async def _stop(self) -> None:
        tasks = [*self._tasks.values(), *filter(None, [self._recording])]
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
            self._records.remove()
        self._report(Stopped())

    async def _kill_when_hurried(self, running: Sequence[NodeProcess]) -> None:
        await self._hurry.wait()
        for process in running:
            process.kill()
