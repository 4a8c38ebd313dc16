"""Starts `quorate`, `quorate-node` and `quorate-web` as processes, without paying for imports.

Imports are most of what a start costs. Under pytest a process is therefore forked from a server
that has imported its program (`fork_server.py`). It has its own session, streams, folder, umask,
environment and command line. It shares the hash seed and resource limits with its siblings.

Use `subprocess` where the start itself is under test. Outside pytest these functions do, so
benchmarks measure real starts.
"""

import atexit
import json
import math
import os
import select
import signal
import socket
import subprocess
import sys
from collections.abc import Generator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import IO

from quorate_operations.processes.process_table import ProcessHandle
from support.processes import fork_server
from support.processes.fork_server import NUMBER
from support.suite import cheap_hashing

_READ_AT_START = ("PYTHON", "LD_", "GRPC_", "LANG", "LC_", "TZ")
"""Prefixes of variables that a fork can no longer change. Other values get another server."""
_PADDING = " " * 2048  # reserves room in the server's command line for that of a child


class ForkedProcess:
    """A child of a fork server, with the methods of `subprocess.Popen` that tests use."""

    def __init__(self, command: list[str], pipe: int) -> None:
        self.args = command
        self.returncode: int | None = None
        self._pipe = pipe
        self.pid = self._read_number()

    def _read_number(self) -> int:
        packed = os.read(self._pipe, NUMBER.size)
        if not packed:
            raise ChildProcessError(f"the fork server of {self.args[0]} has ended")
        return NUMBER.unpack(packed)[0]

    def poll(self) -> int | None:
        """Return the exit status, or None while the process runs."""
        with suppress(subprocess.TimeoutExpired):
            self.wait(0)
        return self.returncode

    def wait(self, timeout: float | None = None) -> int:
        """Wait until the process has ended, and return its exit status."""
        if self.returncode is None:
            poller = select.poll()
            poller.register(self._pipe, select.POLLIN)
            if not poller.poll(None if timeout is None else timeout * 1000):
                raise subprocess.TimeoutExpired(self.args, timeout or 0)
            self.returncode = self._read_number()
            os.close(self._pipe)
        return self.returncode

    def send_signal(self, number: int) -> None:
        """Send a signal, unless the process has ended."""
        if self.poll() is None:
            with suppress(ProcessLookupError):
                os.kill(self.pid, number)

    def kill(self) -> None:
        """Send SIGKILL."""
        self.send_signal(signal.SIGKILL)


Process = ForkedProcess | subprocess.Popen[bytes]


def installed(program: str) -> str:
    """Return the path of one of Quorate's commands."""
    return str(Path(sys.executable).with_name(program))


def start(program: str, *arguments: str | Path, log: Path, cwd: Path | None = None) -> Process:
    """Start a program in a session of its own. Its output is appended to `log`."""
    with Path(os.devnull).open("rb") as nothing, log.open("ab") as output:
        return _spawn(program, arguments, (nothing, output, output), cwd or Path.cwd(), os.environ)


@contextmanager
def desk(*arguments: str | Path, cwd: Path) -> Generator[tuple[Process, str]]:
    """Yield the process of `quorate desk` and its first line. End it with Ctrl-C."""
    reading, writing = os.pipe()
    with os.fdopen(reading) as output:
        with Path(os.devnull).open("rb") as nothing, os.fdopen(writing, "wb") as child_output:
            streams = nothing, child_output, sys.__stderr__
            process = _spawn("quorate", ("desk", *arguments), streams, cwd, os.environ)
        try:
            yield process, output.readline()
        finally:
            process.send_signal(signal.SIGCONT)
            process.send_signal(signal.SIGINT)
            process.wait(60)


def kill_group(process: Process) -> None:
    """SIGKILL the leader of a process group and its members, and wait until all are gone.

    The leader may end first, while a child still holds its locks and ports.
    """
    members = []
    for entry in Path("/proc").glob("[0-9]*"):
        with suppress(ProcessLookupError):
            pid = int(entry.name)
            if os.getpgid(pid) == process.pid:
                members.append(ProcessHandle(pid))
    with suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    for member in members:
        member.wait(math.inf)
    process.wait()


def run(
    program: str,
    *arguments: str | Path,
    cwd: Path | None = None,
    env: Mapping[str, str] = os.environ,
    stdin: str = "",
    timeout_s: float = 120,
) -> subprocess.CompletedProcess[str]:
    """Run a program to its end, and capture its output. `stdin` must fit into a pipe."""
    with ExitStack() as stack:

        def open_pipe() -> tuple[IO[str], IO[str]]:
            read_end, write_end = os.pipe()
            reader = stack.enter_context(os.fdopen(read_end))
            writer = stack.enter_context(os.fdopen(write_end, "w"))
            return reader, writer

        stdin_reader, stdin_writer = open_pipe()
        stdout_reader, stdout_writer = open_pipe()
        stderr_reader, stderr_writer = open_pipe()
        stdin_writer.write(stdin)
        stdin_writer.close()
        streams = (stdin_reader, stdout_writer, stderr_writer)
        process = _spawn(program, arguments, streams, cwd or Path.cwd(), env)
        # The readers see the end of the output only once our copies of these are closed.
        stdout_writer.close()
        stderr_writer.close()

        pool = stack.enter_context(ThreadPoolExecutor())
        stack.callback(process.kill)
        stdout = pool.submit(stdout_reader.read)
        stderr = pool.submit(stderr_reader.read)
        status = process.wait(timeout_s)
        return subprocess.CompletedProcess(process.args, status, stdout.result(), stderr.result())


def _spawn(
    program: str,
    arguments: tuple[str | Path, ...],
    streams: tuple[IO, ...],
    cwd: Path,
    env: Mapping[str, str],
) -> Process:
    command = [installed(program), *map(str, arguments)]
    if "PYTEST_VERSION" not in os.environ:
        stdin, stdout, stderr = streams
        return subprocess.Popen(
            command,
            stdin=stdin,
            stdout=stdout,
            stderr=stderr,
            cwd=cwd,
            env=env,
            start_new_session=True,
        )
    startup_variables = frozenset(
        (name, value) for name, value in env.items() if name.startswith(_READ_AT_START)
    )
    request = {
        "command": command,
        "cwd": str(cwd.absolute()),
        "umask": _umask(),
        "env": dict(env),
        "scrypt_cost": cheap_hashing.current_cost(),
    }
    message = json.dumps(request).encode()
    server = _server(program, startup_variables)
    status_reader, status_writer = os.pipe()
    try:
        descriptors = [status_writer, *(stream.fileno() for stream in streams)]
        socket.send_fds(server, [message], descriptors)
    finally:
        os.close(status_writer)
    return ForkedProcess(command, status_reader)


def _umask() -> int:
    """Read the umask from /proc. `os.umask` would briefly change it for other threads too."""
    status = Path("/proc/self/status").read_text()
    return int(status.partition("Umask:")[2].split()[0], 8)


@cache
def _server(program: str, variables: frozenset[tuple[str, str]]) -> socket.socket:
    """Start a fork server that lasts as long as this process, and return its socket."""
    client_end, server_end = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with server_end:
        server = subprocess.Popen(
            [
                sys.executable,
                "-P",
                fork_server.__file__,
                program,
                str(server_end.fileno()),
                _PADDING,
            ],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            env=dict(variables),
            pass_fds=[server_end.fileno()],
            start_new_session=True,
        )
    # Exit handlers run in reverse order: closing the socket ends the server, then we wait for it.
    atexit.register(server.wait)
    atexit.register(client_end.close)
    return client_end
