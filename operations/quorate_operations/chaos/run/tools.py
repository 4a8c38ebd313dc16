"""Running this machine's programs (mount, iptables, docker) from the event loop."""

import asyncio
import contextlib
import os
import shutil
import signal
from collections.abc import Iterable, Mapping

from quorate_client import LocalError
from quorate_operations.chaos.run.waiting import finish


class ToolError(LocalError):
    """A program failed. The message has its command and its last line."""


def why_not_as_root(tools: Iterable[str]) -> str:
    """Return why these programs cannot be run as root, or "" if they can."""
    if os.geteuid() != 0:
        return "needs root"
    missing = [tool for tool in tools if shutil.which(tool) is None]
    return f"needs {', '.join(missing)}" if missing else ""


async def run_tool(
    *command: str, stdin: bytes = b"", environment: Mapping[str, str] | None = None
) -> str:
    """Run a program to its end, even if cancelled, and return its output. Raises ToolError."""
    return await finish(run_cancellable(*command, stdin=stdin, environment=environment))


async def run_cancellable(
    *command: str, stdin: bytes = b"", environment: Mapping[str, str] | None = None
) -> str:
    """Run a program, and return its output. A cancellation kills it. Raises ToolError."""
    try:
        process = await asyncio.create_subprocess_exec(
            *command,
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
            env=environment,
            start_new_session=True,  # so that Ctrl-C does not break off a clean-up
        )
    except OSError as error:
        raise ToolError(f"{command[0]} cannot be run: {error.strerror}") from error
    try:
        output, errors = await process.communicate(stdin)
    except asyncio.CancelledError:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        await process.wait()
        raise
    if process.returncode:
        raise ToolError(f"`{' '.join(command)}` failed: {last_line_of(errors)}")
    return output.decode(errors="replace").strip()


def last_line_of(errors: bytes) -> str:
    """Return the last line of a program's error output."""
    lines = errors.decode(errors="replace").strip().splitlines()
    return lines[-1] if lines else "no message"
