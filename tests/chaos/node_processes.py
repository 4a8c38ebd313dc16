"""The nodes of a stage as processes: started, signalled, ended, each by its name."""

import asyncio
import signal
from collections.abc import Callable, Coroutine, Sequence
from pathlib import Path
from typing import Any

from chaos.clocks import Clocks
from chaos.nodes import NodeProcess


class Crew:
    """The processes, with bendable clocks.

    Args:
        folder: where the nodes' output and the clocks' files go.
        names: the members.
        command: what starts the node of that name.
    """

    def __init__(
        self, folder: Path, names: Sequence[str], command: Callable[[str], Sequence[str]]
    ) -> None:
        self.names = tuple(names)
        """The members; a new tuple whenever somebody comes or goes."""
        self.faulty: tuple[str, ...] = ()
        """The members that have a lasting fault."""
        self.clocks = Clocks(folder / "clocks")
        self._logs = folder / "logs"
        self._command = command
        self._nodes = {name: NodeProcess(name, self._logs / f"{name}.log") for name in names}

    @property
    def healthy(self) -> tuple[str, ...]:
        """The members without a lasting fault; in most runs, all."""
        return tuple(name for name in self.names if name not in self.faulty)

    def log(self, name: str) -> Path:
        """Where a node's output goes."""
        return self._nodes[name].log

    def running(self, name: str) -> bool:
        """Whether a node's process has not ended; it may be paused."""
        return self._nodes[name].running

    def pid(self, name: str) -> int:
        """The id of a node's process."""
        return self._nodes[name].pid

    async def start(self, name: str) -> None:
        """Start a node that does not run; it is not ready yet."""
        await self._nodes[name].start(self._command(name), self.clocks.environment(name))

    async def start_all(self) -> None:
        """Start every healthy member that does not run; none is waited for."""
        await self.each(self.start, [name for name in self.healthy if not self.running(name)])

    async def kill(self, name: str) -> None:
        """SIGKILL a node, and wait until it is gone; nothing if it has ended."""
        await self._nodes[name].kill()

    async def stop(self, name: str) -> None:
        """SIGTERM a node, and wait for its end. Raises NodeEnded if it ends badly."""
        await self._nodes[name].stop()

    async def wait_exit(self, name: str) -> int:
        """Wait until a node ends by itself; return its exit status."""
        return await self._nodes[name].wait()

    def ending(self, name: str) -> str:
        """How a node that does not run ended, with its last line."""
        return self._nodes[name].ending

    def pause(self, name: str) -> None:
        """SIGSTOP a node."""
        self._nodes[name].signal(signal.SIGSTOP)

    def resume(self, name: str) -> None:
        """SIGCONT a node."""
        self._nodes[name].signal(signal.SIGCONT)

    async def each(
        self, work: Callable[[str], Coroutine[Any, Any, object]], names: Sequence[str] | None = None
    ) -> None:
        """Do something to these nodes, or all, at once; raise what went wrong first, at the end."""
        every = (work(name) for name in (self.names if names is None else names))
        for outcome in await asyncio.gather(*every, return_exceptions=True):
            if isinstance(outcome, BaseException):
                raise outcome
