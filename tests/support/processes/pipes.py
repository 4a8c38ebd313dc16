"""A pipe as it is after its reader has stalled for a while."""

import os
from contextlib import suppress


def full_pipe() -> tuple[int, int]:
    """Return the reading and the writing end of a pipe that takes no further byte."""
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    for size in (4096, 1):
        with suppress(BlockingIOError):
            while True:
                os.write(writer, b"." * size)
    os.set_blocking(writer, True)
    return reader, writer
