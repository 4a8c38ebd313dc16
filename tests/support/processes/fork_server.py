"""A fork server: imports one of Quorate's programs once, and forks it on request.

`support.processes.programs` starts it as `python fork_server.py PROGRAM SOCKET PADDING`.

A request is one message on the socket. It holds JSON with the command, folder, umask, environment
and cost of password hashing, and four descriptors. The first is a pipe that gets the child's pid
and later its exit status. The others become the child's standard streams. When the socket closes,
the server kills its children and ends.

`quorate desk` normally replaces itself with a new interpreter. A forked child runs the desk in its
existing interpreter instead.
"""

import ctypes
import gc
import json
import os
import pkgutil
import select
import signal
import socket
import struct
import sys
from contextlib import suppress
from importlib import import_module
from importlib.metadata import entry_points
from pathlib import Path
from typing import Any, TextIO

NUMBER = struct.Struct("i")
MAX_REQUEST_BYTES = 1 << 17
_DESKS = ("quorate_web.desk", "quorate_web.desk.hosted")
_ARG_START = 45  # proc_pid_stat(5) has it as field 48; the first two are cut off


def serve(requests: socket.socket) -> dict[str, Any]:
    """Fork for each request. Only children return, each with its request."""
    children: dict[int, int] = {}  # the pipe of each pid
    exits, wakeup = socket.socketpair()
    wakeup.setblocking(False)
    signal.set_wakeup_fd(wakeup.fileno())
    signal.signal(signal.SIGCHLD, lambda *_: None)  # only a handled signal writes to `wakeup`
    while True:
        readable, _, _ = select.select([requests, exits], [], [])
        if exits in readable:
            exits.recv(4096)
            _report_exits(children)
            continue
        message, descriptors, _, _ = socket.recv_fds(requests, MAX_REQUEST_BYTES, 4)
        if not message:
            for pid in children:
                os.kill(pid, signal.SIGKILL)
            sys.exit()
        pipe, *streams = descriptors
        pid = os.fork()
        if pid == 0:
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            signal.set_wakeup_fd(-1)
            for inherited in (requests, exits, wakeup):
                inherited.close()
            for other_pipe in children.values():
                os.close(other_pipe)
            return _become(json.loads(message), pipe, streams)
        children[pid] = pipe
        for stream in streams:
            os.close(stream)


def _report_exits(children: dict[int, int]) -> None:
    """Write the exit status of each child that has ended to its pipe, and forget the child."""
    for pid in list(children):
        ended, status = os.waitpid(pid, os.WNOHANG)
        if ended:
            pipe = children.pop(pid)
            with suppress(BrokenPipeError):  # nobody waits for it
                os.write(pipe, NUMBER.pack(os.waitstatus_to_exitcode(status)))
            os.close(pipe)


def _become(request: dict[str, Any], pipe: int, streams: list[int]) -> dict[str, Any]:
    """Set up this child as `exec` would, in a session of its own, and report its pid."""
    os.setsid()
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
        os.close(stream)
    sys.stdin = sys.__stdin__ = _reopen(sys.stdin)
    sys.stdout = sys.__stdout__ = _reopen(sys.stdout)
    sys.stderr = sys.__stderr__ = _reopen(sys.stderr)
    _set_command_line([sys.executable, *request["command"]])
    os.write(pipe, NUMBER.pack(os.getpid()))
    os.close(pipe)
    os.chdir(request["cwd"])
    os.umask(request["umask"])
    os.environ.clear()
    os.environ.update(request["env"])
    if keystore := sys.modules.get("quorate_record.trustees.keystore"):
        keystore.SCRYPT_COST = request["scrypt_cost"]
    return request


def _reopen(stream: TextIO) -> TextIO:
    """Open a standard stream again: it remembers whether its former file was seekable."""
    buffering = 1 if stream.line_buffering or stream.write_through else -1
    return os.fdopen(
        stream.fileno(), stream.mode, buffering, stream.encoding, stream.errors, closefd=False
    )


def _set_command_line(words: list[str]) -> None:
    """Overwrite the padded command line, since Quorate finds its nodes by their command lines."""
    fields = Path("/proc/self/stat").read_text().rpartition(")")[2].split()
    start, end = map(int, fields[_ARG_START : _ARG_START + 2])
    line = b"\0".join(map(os.fsencode, words))
    assert len(line) < end - start, "the command is longer than the padding"
    ctypes.memmove(start, line.ljust(end - start, b"\0"), end - start)


def _preload(program: str) -> Any:
    """Import the program, and return its main function."""
    [script] = set(entry_points(group="console_scripts", name=program))
    if script.module == "quorate_cli.main":  # it imports these only when it runs
        import_module("quorate_cli.program")
        commands = import_module("quorate_cli.commands")
        for module in pkgutil.walk_packages(commands.__path__, f"{commands.__name__}."):
            import_module(module.name)
        dict(import_module("quorate_cli.app").build().commands)  # a lookup builds a parser
        for desk in _DESKS:
            with suppress(ImportError):  # an earlier version may lack it
                import_module(f"{desk}.__main__")
    main = script.load()
    if static := sys.modules.get("quorate_web.server.static_files"):
        static.static_files()  # joins the scripts, and caches the result
    return main


class _BecomesDesk(BaseException):
    """Raised in place of `execv` to leave the CLI. Its argument is the desk's command."""


def _run(main: Any) -> int:
    """Run the program, and then the desk that it would replace itself with."""
    execv = os.execv

    def replace(path: str, command: list[str]) -> None:
        if command[1:3] == ["-P", "-m"] and command[3] in _DESKS:
            raise _BecomesDesk(command)
        execv(path, command)

    os.execv = replace
    try:
        return main()
    except _BecomesDesk as handover:
        [command] = handover.args
    _set_command_line(command)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    sys.argv = command[3:]
    return import_module(f"{command[3]}.__main__").main()


if __name__ == "__main__":
    gc.disable()
    main = _preload(sys.argv[1])
    gc.freeze()  # collections in the children then leave the shared pages alone
    gc.enable()
    sys.argv = serve(socket.socket(fileno=int(sys.argv[2])))["command"]
    sys.exit(_run(main))
