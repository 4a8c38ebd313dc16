"""`quorate node restart`: restarting nodes and web servers of a running `quorate up`.

Rule 1: this command stops the old process, and `up` starts the new one from the installed program.
Rule 2: during a rolling upgrade, `up` may still be of the previous version. That version may not
        know the request to restart a node, but it knows the request to start a stopped one
        (`start_requests`). So this command makes both.
"""

import os
import time
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from quorate_client import Client, LocalError, Node, NotDone, Profile, QuorateError
from quorate_operations.cluster_folder import file_errors
from quorate_operations.processes.process_table import (
    DESK,
    PROC,
    lock_holder,
    node_handles,
    quorate_command,
    running_nodes,
    running_web_servers,
    web_server_handles,
)
from quorate_operations.processes.spawn import GRACE_S, ProcessExit, last_line
from quorate_operations.supervisor.before_start import LOCK_FILE
from quorate_operations.supervisor.down import stop_processes
from quorate_operations.supervisor.run import LOGS, restart_request
from quorate_operations.supervisor.start_requests import is_listening, start_nodes
from quorate_proto.v1.cluster_pb2 import NodeStatus

READY_TIMEOUT_S = 120.0
_POLL_S = 0.2
_CALL_TIMEOUT_S = 2.0


@dataclass(frozen=True, slots=True)
class RestartedNode:
    """A node that is ready again. `version` is empty without an officer's certificate."""

    name: str
    pid: int
    version: str
    has_new_supervisor: bool
    """Whether the former `up` ended with this node, and a new one runs in the background."""


def check_supervisor(directory: Path, *, web: bool) -> None:
    """Raise LocalError unless an `up` runs that will start the processes again."""
    pid = lock_holder(directory / LOCK_FILE)
    if pid is None and not running_nodes(directory):
        raise LocalError(
            f"no node of {directory} runs on this machine; to start them:"
            f" {quorate_command('up', directory)}"
        )
    if pid is None:
        raise LocalError(
            f"the nodes of {directory} do not run under a `quorate up` of yours. Run this as their"
            " user, or restart them as they were started, such as with `systemctl restart`"
        )
    if web and not _web_addresses(directory):
        raise LocalError(f"no web server of {directory} runs; leave out --web")
    if web and not _restarts_services(pid):
        raise LocalError(
            "`quorate up` runs without --restart, so it would not start a web server again;"
            " leave out --web, or stop `up` and start it with --restart"
        )


def _restarts_services(supervisor_pid: int) -> bool:
    """Return whether a supervisor is `quorate up --restart` or `quorate start`."""
    command_line = PROC / str(supervisor_pid) / "cmdline"
    with file_errors(command_line):
        arguments = os.fsdecode(command_line.read_bytes()).split("\0")
    return "--restart" in arguments or "up" not in arguments


def restart_node(
    directory: Path, profile: Profile, name: str, timeout_s: float = READY_TIMEOUT_S
) -> RestartedNode:
    """Stop a node gracefully if it runs, have it started, and wait until it is ready.

    Raises LocalError, or NotDone if it does not start or is not ready in `timeout_s`.
    """
    running = node_handles(directory).get(name)
    if running is None:
        has_new_supervisor = start_nodes(directory, profile, [name])
    else:
        old_pid, _ = running
        request = restart_request(directory, name, old_pid)
        with file_errors(request):
            request.touch()
        # After Ctrl-C here, the request stays, so that `up` still starts the node.
        stop_processes({name: running}, GRACE_S)
        try:
            has_new_supervisor = _start_stopped_node(directory, profile, name)
        finally:
            with suppress(OSError):
                request.unlink()

    [node] = [node for node in profile.nodes if node.name == name]
    pid, status = _await_ready(directory, profile, node, timeout_s)
    return RestartedNode(name, pid, status.version, has_new_supervisor)


def _start_stopped_node(directory: Path, profile: Profile, name: str) -> bool:
    """Like `start_nodes`, for a node that has only just exited.

    A busy `up` may not know of the exit yet, and then drops the request as fulfilled. The node's
    log tells that from a start that has failed.
    """
    log = directory / LOGS / f"{name}.log"
    line_at_exit = last_line(log)
    try:
        return start_nodes(directory, profile, [name])
    except NotDone:
        if last_line(log) != line_at_exit:
            raise
    return start_nodes(directory, profile, [name])


def _await_ready(
    directory: Path, profile: Profile, node: Node, timeout_s: float
) -> tuple[int, NodeStatus]:
    """Return a started node's pid and status, once it is ready. Raises NotDone."""
    deadline = time.monotonic() + timeout_s
    log = directory / LOGS / f"{node.name}.log"
    with Client(replace(profile, nodes=(node,)), timeout_s=_CALL_TIMEOUT_S) as client:
        while True:
            pid = running_nodes(directory).get(node.name)
            if pid is None:
                reason = ProcessExit(1, last_line(log)).reason
                raise NotDone(f"{node.name} stopped again after its start: {reason}")
            status = _own_status(client, node.name)
            if status.ready:
                return pid, status
            if time.monotonic() >= deadline:
                reason = status.not_ready_reason or f"see {log}"
                raise NotDone(
                    f"{node.name} runs again, but is not ready after {timeout_s:g} s: {reason}."
                    " Restart no other node until `quorate status` shows it ready"
                )
            time.sleep(_POLL_S)


def _own_status(client: Client, name: str) -> NodeStatus:
    try:
        view = client.cluster_status()
    except QuorateError as error:
        return NodeStatus(not_ready_reason=str(error))
    return next((node for node in view.nodes if node.name == name), NodeStatus())


def restart_web_servers(directory: Path, timeout_s: float = READY_TIMEOUT_S) -> dict[str, int]:
    """Restart the web servers one at a time, and return their new pids by address.

    Raises NotDone if one does not listen again in `timeout_s`.
    """
    pids: dict[str, int] = {}
    for address in _web_addresses(directory):
        if running := web_server_handles(directory).get(address):
            stop_processes({address: running}, GRACE_S)
        pids[address] = _await_web_server(directory, address, timeout_s)
    return pids


def _web_addresses(directory: Path) -> list[str]:
    return [address for address in running_web_servers(directory) if address != DESK]


def _await_web_server(directory: Path, address: str, timeout_s: float) -> int:
    deadline = time.monotonic() + timeout_s
    while time.monotonic() < deadline:
        pid = running_web_servers(directory).get(address)
        if pid is not None and is_listening(address):
            return pid
        time.sleep(_POLL_S)
    raise NotDone(
        f"the web server at {address} is not back after {timeout_s:g} s; see {directory / LOGS}"
    )
