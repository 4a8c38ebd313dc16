"""`quorate up --detach`: running on in the background once the cluster is ready."""

import os
import signal
import sys
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

from quorate_operations.processes.spawn import open_log

UP_LOG = Path("logs/up.log")


def detach(directory: Path) -> Callable[[], None] | int:
    """Split the process in two. Call it before any thread or connection exists.

    The child gets a function, which it calls when the cluster is ready. Until then it writes where
    the parent does, and afterwards to UP_LOG. The parent waits for that call and gets 0, or gets
    the exit status of a child that ends first. If the parent is interrupted, it stops the child.
    """
    sys.stdout.flush()
    reader, writer = os.pipe()
    child = os.fork()
    if child == 0:
        os.close(reader)
        os.setsid()
        return partial(_release_parent, directory / UP_LOG, writer)
    os.close(writer)
    try:
        is_ready = bool(os.read(reader, 1))  # the pipe closes without a byte if the child ends
        if is_ready:
            return 0
    except KeyboardInterrupt:
        os.kill(child, signal.SIGTERM)
        os.waitpid(child, 0)
        raise
    finally:
        os.close(reader)
    _, wait_status = os.waitpid(child, 0)
    status = os.waitstatus_to_exitcode(wait_status)
    return status if status > 0 else 1  # it was stopped before it was ready


def _release_parent(log: Path, pipe: int) -> None:
    """Leave the terminal for `log`, and tell the parent through `pipe` that it may exit."""
    sys.stdout.flush()
    devnull = os.open(os.devnull, os.O_RDWR)
    output = devnull
    with suppress(OSError):  # the nodes can run without a log
        output = open_log(log)
    os.dup2(devnull, 0)  # stdin
    os.dup2(output, 1)  # stdout
    os.dup2(output, 2)  # stderr
    with suppress(BrokenPipeError):  # the parent was killed
        os.write(pipe, b"!")
    for descriptor in {devnull, output, pipe}:
        os.close(descriptor)
