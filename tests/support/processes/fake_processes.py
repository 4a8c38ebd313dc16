"""Processes that look like nodes in the process table, and only sleep."""

import os
import signal
import subprocess
import sys
from collections.abc import Generator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from quorate_operations.processes.process_table import running_nodes
from support.nodes.cluster import eventually

SLEEPS = "import time; time.sleep(600)"


def like_a_node(config: Path, code: str = SLEEPS) -> list[str]:
    """Return the command line of a stand-in that runs `code`."""
    return [sys.executable, "-c", code, "quorate_node", "--config", str(config)]


@contextmanager
def sleeper(command: Sequence[str], cwd: Path | None = None) -> Generator[subprocess.Popen[bytes]]:
    """Run a command in its own session, and kill its process group on exit."""
    with subprocess.Popen(command, cwd=cwd, start_new_session=True) as process:
        try:
            yield process
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


@contextmanager
def left_over(folder: Path, *names: str, code: str = SLEEPS) -> Generator[dict[str, int]]:
    """Run stand-ins for nodes that have lost their supervisor. Yield their pids by name."""
    with ExitStack() as stack:
        pids: dict[str, int] = {}
        for name in names:
            command = like_a_node(folder / "nodes" / name / "node.toml", code)
            pids[name] = stack.enter_context(sleeper(command)).pid
        eventually(
            lambda: pids.items() <= running_nodes(folder).items(), "their command lines are there"
        )
        yield pids
