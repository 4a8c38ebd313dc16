"""`quorate down`: stopping all nodes and web servers of a cluster's folder.

Rule 1: a running `up` is stopped first, and stops its nodes. Otherwise it would restart them.
Rule 2: remaining processes, such as those of a killed `up`, get SIGTERM and then SIGKILL.
Rule 3: only processes that `process_table` attributes to this cluster are signalled.
"""

import contextlib
import os
import signal
import time
from collections.abc import Generator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from quorate_client import LocalError, NotDone
from quorate_operations.processes.process_table import (
    ProcessHandle,
    lock_holder,
    node_handles,
    owner_of,
    quorate_command,
    running_nodes,
    running_web_servers,
    web_server_handles,
)
from quorate_operations.processes.run_file import RunFile
from quorate_operations.processes.spawn import GRACE_S
from quorate_operations.supervisor.before_start import LOCK_FILE, supervisor_lock, user_name

_UP_GRACE_S = (GRACE_S + 5.0, 5.0)
"""The waits after the first and the second SIGTERM to `up`. At the second, it kills its nodes."""
_KILL_TIMEOUT_S = 5.0  # how long a SIGKILL may take


@dataclass(frozen=True, slots=True)
class Shutdown:
    """The pids that were stopped: of `up`, of nodes by name, and of web servers by address."""

    up: int | None
    nodes: dict[str, int]
    pages: dict[str, int] = field(default_factory=dict[str, int])


def shut_down(directory: Path, *, grace_s: float = GRACE_S) -> Shutdown:
    """Stop every process of the cluster in `directory`, and wait until all have exited.

    Raises LocalError, and stops nothing, if one belongs to another user. Raises NotDone if a
    process survives.
    """
    nodes = running_nodes(directory)
    pages = running_web_servers(directory)
    _check_may_signal(directory, nodes | pages)
    up = _stop_supervisor(directory / LOCK_FILE)
    leftovers = stop_leftovers(directory, grace_s=grace_s)
    nodes = nodes | leftovers.nodes
    pages = pages | leftovers.pages
    return Shutdown(up, dict(sorted(nodes.items())), dict(sorted(pages.items())))


def stop_leftovers(directory: Path, *, grace_s: float = GRACE_S) -> Shutdown:
    """Stop the processes that no supervisor runs. Raises LocalError if an `up` is running."""
    with _block_supervisor(directory):
        node_processes = node_handles(directory)
        web_processes = web_server_handles(directory)
        nodes = {name: pid for name, (pid, _) in node_processes.items()}
        pages = {listen: pid for listen, (pid, _) in web_processes.items()}
        _check_may_signal(directory, nodes | pages)
        stop_processes(node_processes | web_processes, grace_s)
        RunFile(directory).remove()
    return Shutdown(None, nodes, pages)


def _check_may_signal(directory: Path, pids: Mapping[str, int]) -> None:
    """Raise LocalError if one of these processes is another user's, unless this user is root."""
    own_uid = os.geteuid()
    for name, pid in pids.items():
        owner = owner_of(pid)
        if owner is not None and own_uid not in (0, owner):
            user = user_name(owner)
            raise LocalError(
                f"{name} (pid {pid}) is {user}'s process; to end it: "
                f"{quorate_command('down', directory.absolute(), user=user)}"
            )


def _stop_supervisor(lock: Path) -> int | None:
    """Stop the `up` that holds the lock, and return its pid or None."""
    pid = lock_holder(lock)
    if pid is None:
        return None
    with contextlib.suppress(ProcessLookupError):
        up = ProcessHandle(pid)
        if lock_holder(lock) != pid:  # check again, now that the handle pins the process
            return None
        for timeout_s in _UP_GRACE_S:
            _terminate(up)
            if up.wait(timeout_s):
                return pid
        up.signal(signal.SIGKILL)
        up.wait(_KILL_TIMEOUT_S)
    return pid


@contextlib.contextmanager
def _block_supervisor(directory: Path) -> Generator[None]:
    """Keep `up` from starting, if this user can take its lock."""
    if os.access(directory / LOCK_FILE, os.R_OK | os.W_OK, effective_ids=True):
        with supervisor_lock(directory):
            yield
    else:
        yield


def stop_processes(processes: Mapping[str, tuple[int, ProcessHandle]], grace_s: float) -> None:
    """Send SIGTERM to all, and SIGKILL to those that outlast `grace_s`. Raises NotDone."""
    deadline = time.monotonic() + grace_s
    for _, process in processes.values():
        _terminate(process)
    for _, process in processes.values():
        if not process.wait(max(0.0, deadline - time.monotonic())):
            process.signal(signal.SIGKILL)
    for name, (pid, process) in processes.items():
        if not process.wait(_KILL_TIMEOUT_S):
            raise NotDone(f"{name} (pid {pid}) survived SIGKILL; check whether its disk hangs")


def _terminate(process: ProcessHandle) -> None:
    process.signal(signal.SIGTERM)
    process.signal(signal.SIGCONT)  # a paused process would not handle SIGTERM
