"""The process of one node.

It has its own session, so Ctrl-C reaches only the run. Where util-linux's `setpriv` is installed,
it also dies if the run is killed.
"""

import asyncio
import contextlib
import os
import shutil
import signal
from collections.abc import Mapping, Sequence
from pathlib import Path

from quorate_operations.chaos.run.cluster import clocks
from quorate_operations.chaos.run.cluster.base import NodeError
from quorate_operations.chaos.run.cluster.log_pipe import LogPipe
from quorate_operations.chaos.run.waiting import eventually, finish
from quorate_operations.processes.spawn import last_line

GRACE_S = 15.0
"""The time between SIGTERM and SIGKILL. A node drains its calls within 5 s."""


class NodeProcess:
    """The node `name`, which can be started again after it ended. Its output goes to `log`."""

    def __init__(self, name: str, log: Path) -> None:
        self.name = name
        self.log = log
        self.log_pipe = LogPipe(log)
        self._process: asyncio.subprocess.Process | None = None
        self._log_start = 0

    @property
    def running(self) -> bool:
        """Whether it was started, and its exit has not been observed. It may be paused."""
        return self._process is not None and self._process.returncode is None

    @property
    def pid(self) -> int:
        """The id of its latest process."""
        return self._latest().pid

    def describe_exit(self) -> str:
        """Return its latest exit status, with the last line that it wrote."""
        if not self.running:
            self.log_pipe.close()
        line = last_line(self.log, self._log_start) or "no message"
        return f"{self.name} ended ({self._latest().returncode}): {line}"

    async def start(self, command: Sequence[str], variables: Mapping[str, str]) -> None:
        """Start `command` with further environment variables."""
        if self.running:
            raise RuntimeError(f"{self.name} runs already")
        # Both prefixes replace themselves with the node. `env` comes last, so that only the node
        # loads what the variables preload.
        setpriv = ["setpriv", "--pdeathsig", "KILL", "--"] if shutil.which("setpriv") else []
        env = ["env", *(f"{name}={value}" for name, value in variables.items())]
        await finish(self._spawn([*setpriv, *env, *command]))  # a cancellation would lose the pid

    def send(self, number: signal.Signals) -> None:
        """Send a signal, unless the process has ended."""
        if self.running:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.pid, number)

    async def wait_paused(self) -> None:
        """Wait until SIGSTOP has taken effect. A thread first completes its call to the disk."""

        async def is_paused_or_gone() -> bool:
            options = os.WSTOPPED | os.WEXITED | os.WNOHANG | os.WNOWAIT
            try:
                change = os.waitid(os.P_PID, self.pid, options)  # noqa: ASYNC222 - WNOHANG
            except ChildProcessError:
                return True
            return change is not None

        await eventually(is_paused_or_gone, f"{self.name} is paused")

    async def wait(self) -> int:
        """Wait for its end, and return the exit status, which is negative for a signal."""
        process = self._latest()
        status = await process.wait()
        if not self.running:  # it may have been started again meanwhile
            self.log_pipe.close()
        clocks.remove_leftovers(process.pid)
        return status

    async def kill(self) -> None:
        """Send SIGKILL, and wait until the process is gone."""
        if self._process is not None:
            self.send(signal.SIGKILL)
            await self.wait()

    async def stop(self) -> None:
        """Send SIGTERM, and wait for its end. Raises NodeError if that is late or a failure."""
        self.send(signal.SIGTERM)
        try:
            async with asyncio.timeout(GRACE_S):
                status = await self.wait()
        except TimeoutError:
            await self.kill()
            raise NodeError(f"{self.name} did not stop within {GRACE_S:g} s of SIGTERM") from None
        if status:
            raise NodeError(self.describe_exit())

    async def _spawn(self, command: Sequence[str]) -> None:
        output = self.log_pipe.open()
        try:
            self.log.touch()
            self._log_start = self.log.stat().st_size
            self._process = await asyncio.create_subprocess_exec(
                *command,
                stdin=asyncio.subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
        finally:
            os.close(output)

    def _latest(self) -> asyncio.subprocess.Process:
        if self._process is None:
            raise RuntimeError(f"{self.name} was never started")
        return self._process
