"""Runs `quorate` as a voter would, and captures its output and exit code.

`Terminal` calls it in this process, which is quick. `shell` runs it in a real bash, and `Typist`
in a pseudo-terminal, for prompts and Ctrl-C.
"""

import os
import pty
import re
import select
import shlex
import subprocess
import sys
import termios
from codecs import getincrementaldecoder
from collections.abc import Mapping
from types import TracebackType
from typing import Self

import pytest

from quorate_cli.main import main
from support.fakes.client_fakes import FakeCluster

AS_ALICE = ("--as", "alice", "--key", "alice.pem")


class Terminal:
    """Runs `quorate` against a cluster, in a folder with the key alice.pem."""

    def __init__(self, cluster: FakeCluster, capsys: pytest.CaptureFixture[str]) -> None:
        self.cluster = cluster
        self._capsys = capsys

    def run(self, *arguments: str, exit_code: int = 0) -> tuple[str, str]:
        """Run a command, check its exit code, and return standard output and error."""
        code = main(arguments)
        captured = self._capsys.readouterr()
        assert code == exit_code, captured
        return captured.out, captured.err

    def ask(self, *arguments: str, exit_code: int = 0) -> tuple[str, str]:
        """Like `run`, with the flags that connect to the cluster."""
        return self.run(*arguments, *self.cluster.flags, exit_code=exit_code)


_AGAIN_S = 1.0  # how long a silent program has before Ctrl-C is pressed again
_MAIN = "import sys; from quorate_cli.main import main; sys.exit(main())"
QUORATE = f"quorate() {{ '{sys.executable}' -c '{_MAIN}' \"$@\"; }}"


def typed(terminal: Terminal, *words: str) -> str:
    """Return a shell line that runs `quorate` with these words against the terminal's cluster."""
    return shlex.join(["quorate", *words, *terminal.cluster.flags])


def shell(
    line: str, environment: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[bytes]:
    """Run a line as bash does; `quorate` in it is the one under test."""
    return subprocess.run(
        ["bash", "-o", "pipefail", "-c", f"{QUORATE}\n{line}"],
        env=os.environ | dict(environment or {}),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=False,
    )


class Typist:
    """A user at an 80-column pseudo-terminal that runs one shell line. Use it in `with`."""

    def __init__(self, line: str) -> None:
        self._seen = ""
        self._typed_at = 0
        self._decoder = getincrementaldecoder("utf-8")("replace")
        user_end, program_end = pty.openpty()
        termios.tcsetwinsize(program_end, (24, 80))
        self._terminal = user_end
        self._process = subprocess.Popen(
            # As the controlling terminal, it sends a typed Ctrl-C to this process alone.
            ["setsid", "--ctty", "bash", "-c", f"{QUORATE}\n{line}"],
            stdin=program_end,
            stdout=program_end,
            stderr=program_end,
        )
        os.close(program_end)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        self._process.kill()
        self._process.wait()
        os.close(self._terminal)

    @property
    def screen(self) -> str:
        """All output so far."""
        return self._seen.replace("\r\n", "\n")

    def until(self, *texts: str) -> str:
        """Read until one of `texts` comes after what was typed last, and return it."""
        while True:
            for text in texts:
                if text in self._seen[self._typed_at :]:
                    return text
            assert self._read(), self.screen

    def type(self, line: str) -> None:
        """Type a line, and Enter."""
        self._typed_at = len(self._seen)
        os.write(self._terminal, f"{line}\n".encode(errors="surrogateescape"))

    def interrupt(self) -> int:
        """Type Ctrl-C, and return the exit status.

        Python looks for signals just before it begins to read; one that comes between the two waits
        for the next key. So this presses again, as people do.
        """
        while True:
            os.write(self._terminal, b"\x03")
            while select.select([self._terminal], [], [], _AGAIN_S)[0]:
                if not self._read():
                    return self._process.wait()

    def end(self) -> int:
        """Read the rest, and return the exit status."""
        while self._read():
            pass
        return self._process.wait()

    def _read(self) -> bool:
        try:
            output = os.read(self._terminal, 4096)
        except OSError:  # nobody has it open any more
            return False
        self._seen += self._decoder.decode(output)
        return bool(output)


def command_in(screen: str, behind: str) -> str:
    """Return the `quorate` command that the screen shows right after the text `behind`."""
    match = re.search(rf"{re.escape(behind)}(quorate .*)", screen)
    assert match is not None, screen
    return match[1]
