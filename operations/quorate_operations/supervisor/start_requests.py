"""Starting nodes that are down, from another process than `quorate up`.

Rule 1: only `up` starts nodes, so that Ctrl-C and `quorate down` stop these too. Another process
asks for a node with a file in the node's folder, which `up` polls and removes.
Rule 2: `up` ends with its last node. Then a new one is started in the background, with only the
nodes that were asked for, and with web servers if the former one had them.
"""

import asyncio
import shlex
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

from quorate_client import LocalError, Node, NotDone, Profile
from quorate_common.address import split_address
from quorate_operations.cluster_folder import file_errors
from quorate_operations.processes.process_table import (
    lock_holder,
    quorate_command,
    running_nodes,
)
from quorate_operations.processes.spawn import last_line, open_log
from quorate_operations.supervisor.before_start import LOCK_FILE, check_all_local, check_owner
from quorate_operations.supervisor.detach import UP_LOG
from quorate_operations.supervisor.events import Event, Unfit
from quorate_operations.supervisor.run import LOGS, MAX_BACKOFF_S, Supervisor

_REQUEST = "start-requested"
_SERVED_WEB = Path(LOGS, "served-web")
_POLL_S = 0.1
_SERVE_POLL_S = 0.5
# `up --restart` starts the node by itself, after its backoff.
_START_TIMEOUT_S = MAX_BACKOFF_S + 30.0


def _request_file(directory: Path, name: str) -> Path:
    return directory / "nodes" / name / _REQUEST


def record_web(directory: Path, *, web: bool) -> None:
    """Record for rule 2 whether this `up` runs web servers. The nodes can run without that."""
    with suppress(OSError):
        if web:
            (directory / _SERVED_WEB).touch()
        else:
            (directory / _SERVED_WEB).unlink(missing_ok=True)


async def serve_start_requests(
    directory: Path, supervisor: Supervisor, report: Callable[[Event], None]
) -> None:
    """Start the nodes that other processes ask for, until cancelled."""
    while True:
        await asyncio.sleep(_SERVE_POLL_S)
        for node in supervisor.nodes:
            request = _request_file(directory, node.name)
            if not request.exists():
                continue
            if not supervisor.supervises(node.name):
                try:
                    await supervisor.join(node)
                except LocalError as error:
                    report(Unfit(node.name, str(error)))
            elif not supervisor.running(node.name):
                continue  # its restart is due, and the request waits for that
            with suppress(OSError):
                request.unlink()


def start_nodes(directory: Path, profile: Profile, names: Sequence[str]) -> bool:
    """Start nodes that are down, and wait until they listen for clients.

    Returns whether that took a new `quorate up`. Raises LocalError, or NotDone if a node does not
    start.
    """
    nodes = [node for node in profile.nodes if node.name in names]
    requests = [_request_file(directory, name) for name in names]
    deadline = time.monotonic() + _START_TIMEOUT_S
    new_supervisor: subprocess.Popen[bytes] | None = None
    try:
        for request in requests:
            with file_errors(request):
                request.touch()

        # The lock is checked in every round: an `up` whose last node has just died still holds it.
        while any(request.exists() for request in requests):
            if new_supervisor is None and lock_holder(directory / LOCK_FILE) is None:
                new_supervisor = _start_supervisor(directory, profile, names)
            if new_supervisor is not None and new_supervisor.poll() is not None:
                reason = last_line(directory / UP_LOG).removeprefix("error: ")
                raise NotDone(f"`quorate up` did not start: {reason}")
            _sleep_before(deadline, f"`quorate up` has not started {', '.join(names)}")
    finally:
        for request in requests:
            with suppress(OSError):
                request.unlink()

    for node in nodes:
        _await_listener(directory, node, deadline)
    return new_supervisor is not None


def _start_supervisor(
    directory: Path, profile: Profile, names: Sequence[str]
) -> subprocess.Popen[bytes]:
    """Start `quorate up` in the background, for the named nodes alone. Raises LocalError."""
    check_owner(directory)
    check_all_local(directory, profile)
    if running_nodes(directory):
        run_alone = ["quorate", "node", "run", "--cluster", str(directory), "--name", names[0]]
        raise LocalError(
            f"the other nodes do not run under a `quorate up` of yours, so start {names[0]} with: "
            f"{shlex.join(run_alone)}; or stop them with `{quorate_command('down', directory)}`"
        )

    command = [sys.executable, "-P", "-m", "quorate_cli", "up", str(directory.absolute())]
    for node in profile.nodes:
        if node.name not in names:
            command += ["--without", node.name]
    if (directory / _SERVED_WEB).exists():
        command.append("--web")

    log = directory / UP_LOG
    with file_errors(log), open(open_log(log), "ab") as output:  # noqa: PTH123  a descriptor
        return subprocess.Popen(  # noqa: S603  no shell
            command,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )


def _await_listener(directory: Path, node: Node, deadline: float) -> None:
    """Wait until a started node accepts connections. Raises NotDone if it exits first."""
    while True:
        if node.name not in running_nodes(directory):
            reason = last_line(directory / LOGS / f"{node.name}.log").removeprefix("error: ")
            raise NotDone(f"{node.name} did not start: {reason}")
        if is_listening(node.client):
            return
        _sleep_before(deadline, f"{node.name} runs, but does not listen at {node.client}")


def is_listening(address: str) -> bool:
    """Return whether a connection to `host:port` is accepted."""
    try:
        socket.create_connection(split_address(address), timeout=1.0).close()
    except OSError:
        return False
    return True


def _sleep_before(deadline: float, problem: str) -> None:
    """Sleep for one poll interval, or raise NotDone with `problem` after the deadline."""
    if time.monotonic() >= deadline:
        raise NotDone(f"{problem} after {_START_TIMEOUT_S:g} s; see the folder {LOGS}/")
    time.sleep(_POLL_S)
