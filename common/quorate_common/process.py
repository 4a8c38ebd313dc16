"""Setting up this process as a server, and handing it over to another program."""

import os
import signal
import subprocess
import sys
from typing import NoReturn

if sys.platform != "win32":
    import resource


def prepare_process() -> None:
    """Raise the file descriptor limit, disable core dumps, and make new files private.

    The usual soft limit of 1,024 descriptors would let a few idle connections lock everybody out. A
    core dump would contain secrets, tallies or voters' input.
    """
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    os.umask(0o077)


def replace_process(command: list[str]) -> NoReturn:
    """Run a program in place of this process. It receives Ctrl-C, and sets the exit status."""
    if sys.platform == "win32":
        # On Windows, exec returns to the shell at once, and splits arguments at spaces.
        with subprocess.Popen(command) as program:  # noqa: S603 - no shell
            signal.signal(signal.SIGINT, signal.SIG_IGN)  # the console sends it to both
            sys.exit(program.wait())
    os.execv(command[0], command)  # noqa: S606 - no shell
