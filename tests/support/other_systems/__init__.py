"""Processes in which Quorate finds itself on Windows or macOS. `sitecustomize.py` says how far."""

import json
import os
import shlex
import subprocess
import sys
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

WINDOWS = "win32"
MACOS = "darwin"
ZONE = "Europe/Berlin"

_INTERPRETER = """
import json, sys
from quorate_cli.main import main
for line in open(0, "rb", closefd=False):
    status = 0
    exec(json.loads(line))
    sys.stdout.write(f"\\0{status}\\n")
    sys.stdout.flush()
"""


def environment(system: str) -> dict[str, str]:
    """Return the variables under which Python, and every Python that it starts, simulates it."""
    variables = {"PYTHONPATH": str(Path(__file__).parent), "SIMULATED_SYSTEM": system, "TZ": ZONE}
    if system == WINDOWS:
        variables |= {"PYTHONIOENCODING": "cp1252", "PYTHONTZPATH": ""}
        variables |= {"PYTHONWARNDEFAULTENCODING": "1"}
    return dict(os.environ) | variables


class Computer:
    """Runs commands one after another in one process, which saves their imports."""

    def __init__(self, process: subprocess.Popen[bytes], system: str, folder: Path) -> None:
        self._process = process
        self.system = system
        self.folder = folder

    def python(self, source: str, status: int = 0) -> str:
        """Run Python code, and return all that it prints."""
        self._process.stdin.write(json.dumps(source).encode() + b"\n")
        self._process.stdin.flush()
        printed = b""
        while b"\0" not in printed and (line := self._process.stdout.readline()):
            printed += line
        output, _, ended = printed.decode().partition("\0")
        assert ended == f"{status}\n", output
        return output

    def type(self, line: str, status: int = 0) -> str:
        """Run `quorate LINE`, and return all that it prints."""
        return self.python(f"status = main({shlex.split(line)!r})", status)


@contextmanager
def computer(system: str, folder: Path, cluster: Path) -> Generator[Computer]:
    """Start one, with `folder` as its current and its home folder."""
    own = {"QUORATE_CLUSTER": str(cluster), "HOME": str(folder), "XDG_STATE_HOME": ""}
    with subprocess.Popen(
        [sys.executable, "-P", "-c", _INTERPRETER],
        cwd=folder,
        env=environment(system) | own,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    ) as process:
        try:
            yield Computer(process, system, folder)
        finally:
            process.kill()
