"""The operating system, and what differs between systems apart from files (see `files`).

Nodes and web servers run on Linux. The client, the command line and the desk also run on Windows
and macOS. The command line imports this module before anything else, so it must stay light.
"""

import shlex
import signal
import sys
from typing import NoReturn

LINUX = sys.platform == "linux"
MACOS = sys.platform == "darwin"
WINDOWS = sys.platform == "win32"

if sys.platform == "win32":
    TERMINATION_SIGNALS = (signal.SIGTERM, signal.SIGBREAK)
else:
    TERMINATION_SIGNALS = (signal.SIGTERM, signal.SIGHUP)

ON_A_LINUX_MACHINE = "run it on a Linux machine (docs/guides/windows-and-macos.md)"
_EXIT_LOCAL_PROBLEM = 6  # the exit status for a problem on this machine


def needs_linux(command: str, instead: str = ON_A_LINUX_MACHINE) -> str:
    """Return the error message for a command that this system cannot run."""
    return f"`{command}` needs Linux; {instead}"


def exit_for_lack_of_linux(program: str) -> NoReturn:
    """End a server's process with one line, before it imports what this system lacks."""
    sys.stderr.write(f"error: {needs_linux(program)}\n")
    sys.exit(_EXIT_LOCAL_PROBLEM)


def split_command(command: str) -> list[str]:
    """Split a command into words. On Windows a backslash is part of a path. Raises ValueError."""
    words = shlex.shlex(command, posix=True)
    words.whitespace_split = True
    words.commenters = ""
    if WINDOWS:
        words.escape = ""
    return list(words)


def quote_word(word: str) -> str:
    """Quote a word for the system's shell, which on Windows is PowerShell."""
    if not WINDOWS:
        return shlex.quote(word)
    has_powershell_operator = "@" in word or "," in word
    if shlex.quote(word) == word and not has_powershell_operator:
        return word
    quotes = "'\u2018\u2019\u201a\u201b"  # PowerShell takes each of them for an apostrophe
    escaped = "".join(char * 2 if char in quotes else char for char in word)
    return f"'{escaped}'"
