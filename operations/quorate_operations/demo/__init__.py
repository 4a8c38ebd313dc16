"""`quorate demo`: an election on a real cluster whose leader is killed while voters cast."""

import asyncio
import shutil
import tempfile
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any, Protocol, TypeVar

from quorate_operations.demo.checker import DemoReport
from quorate_operations.demo.common import Display
from quorate_operations.demo.plain import DemoOptions, run_demo
from quorate_operations.processes.tasks import handle_signals
from quorate_operations.supervisor.run import LOGS

__all__ = ["DemoOptions", "DemoReport", "Display", "demo", "run_in_temp_folder"]


class DemoResult(Protocol):
    """The result of any demo."""

    @property
    def passed(self) -> bool:
        """Whether all checks passed."""
        ...


R = TypeVar("R", bound=DemoResult)


async def demo(options: DemoOptions, display: Display, *, keep: bool) -> DemoReport:
    """Run the plain demo; see `run_in_temp_folder`."""
    return await run_in_temp_folder(
        lambda folder: run_demo(folder, options, display), display, keep=keep
    )


async def run_in_temp_folder(
    run: Callable[[Path], Coroutine[Any, Any, R]],
    display: Display,
    *,
    keep: bool,
    leave: Callable[[], bool] = lambda: False,
) -> R:
    """Run a demo in a temporary folder, which is kept if the demo fails or `keep` is set.

    Raises QuorateError if the demo cannot run, and KeyboardInterrupt on SIGINT, SIGTERM or SIGHUP.
    No process is left running. SIGINT first calls `leave`, which may end the demo in good order.
    """
    signals_received: list[str] = []
    task: asyncio.Task[R] | None = None

    def stop(name: str) -> None:
        if name == "SIGINT" and leave():
            return
        signals_received.append(name)
        if task is not None:
            task.cancel()

    with handle_signals(stop):  # before there is anything to clean up
        root = Path(tempfile.mkdtemp(prefix="quorate-demo-"))
        task = asyncio.create_task(run(root / "cluster"))
        removable = False
        try:
            report = await task
            removable = report.passed
        except asyncio.CancelledError:
            removable = True
            if signals_received:
                raise KeyboardInterrupt from None
            raise
        finally:
            if keep or not removable:
                folder = root / "cluster"
                display.show(f"the cluster's folder is {folder}, the logs are in {folder / LOGS}")
            else:
                shutil.rmtree(root, ignore_errors=True)
    return report
