"""Supervising the services beside the nodes: the web servers and the desk.

A service that fails stops nothing else. One that exits because of its settings is not restarted.
One that was stuck is always restarted.
"""

import asyncio
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from quorate_client import LocalError
from quorate_common.watchdog import EXIT_STUCK
from quorate_operations.processes.process_table import Service
from quorate_operations.processes.spawn import (
    EXIT_CONFIG,
    ChildProcess,
    ProcessExit,
    rotate_log,
    start_process,
)
from quorate_operations.supervisor.events import Died, Event, Started, Unfit
from quorate_operations.supervisor.run import LOGS, MAINTENANCE_INTERVAL_S, Backoff


async def supervise_web_servers(
    servers: Sequence[Service], report: Callable[[Event], None], *, restart: bool
) -> None:
    """Run web servers and the desk until cancelled. `restart` restarts those that die."""
    async with asyncio.TaskGroup() as group:
        for server in servers:
            group.create_task(_supervise(server, report, restart=restart))
        group.create_task(_rotate_logs([_log(server) for server in servers]))


async def _supervise(server: Service, report: Callable[[Event], None], *, restart: bool) -> None:
    """Run one web server or the desk until it is permanently down."""
    backoff = Backoff()
    while True:
        began = time.monotonic()
        will_restart = restart
        try:
            process = await start_process(server.command, _log(server))
            report(Started(server.name, process.pid))
            exited = await _wait(process)
        except LocalError as error:  # out of disk space or processes
            how = str(error)
            error_line = ""
        else:
            if exited.returncode == EXIT_CONFIG:
                report(Unfit(server.name, exited.reason))
                return
            will_restart = restart or exited.returncode == EXIT_STUCK
            how = exited.how
            error_line = exited.error_line
        restart_in_s = backoff.delay_s(time.monotonic() - began) if will_restart else None
        report(Died(server.name, how, error_line, restart_in_s))
        if restart_in_s is None:
            return
        await asyncio.sleep(restart_in_s)


async def _wait(process: ChildProcess) -> ProcessExit:
    """Wait for a process to exit, and stop it on cancellation."""
    try:
        return await process.wait()
    finally:
        await process.stop()


async def _rotate_logs(logs: Sequence[Path]) -> None:
    while True:
        await asyncio.sleep(MAINTENANCE_INTERVAL_S)
        for log in logs:
            rotate_log(log)


def _log(server: Service) -> Path:
    return server.directory / LOGS / f"{server.log}.log"
