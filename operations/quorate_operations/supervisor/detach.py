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
    if (child := os.fork()) == 0:
        os.close(reader)
        os.setsid()
        return partial(_release_parent, directory / UP_LOG, writer)
    os.close(writer)
    try:
        if os.read(reader, 1):
            return 0
    except KeyboardInterrupt:
        os.kill(child, signal.SIGTERM)
        os.waitpid(child, 0)
        raise
    finally:
        os.close(reader)
    status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    return status if status > 0 else 1  # it was stopped before it was ready


def _release_parent(log: Path, pipe: int) -> None:
    sys.stdout.flush()
    nothing = output = os.open(os.devnull, os.O_RDWR)
    with suppress(OSError):  # the nodes can run without it
        output = open_log(log)
    for stream, target in enumerate((nothing, output, output)):
        os.dup2(target, stream)
    with suppress(BrokenPipeError):  # the parent was killed
        os.write(pipe, b"!")
    for descriptor in {nothing, output, pipe}:
        os.close(descriptor)
