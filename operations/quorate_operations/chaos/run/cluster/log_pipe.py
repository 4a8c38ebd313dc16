"""The pipe that carries a node's output to its log file, as a log collector's does."""

import asyncio
import contextlib
import os
from pathlib import Path

_FILLER = b"\0"  # no log has it, so it can be taken out again
_FILL_STEPS_BYTES = (4096, 1)
_READ_BYTES = 2**16


class LogPipe:
    """Appends the output of one process after another to `file`, unless it is stalled."""

    def __init__(self, file: Path) -> None:
        self._file = file
        self._read_end: int | None = None
        self._is_stalled = False

    def open(self) -> int:
        """Make a pipe for a new process, and return its write end, which the caller closes."""
        self.close()
        self._read_end, write_end = os.pipe()
        os.set_blocking(self._read_end, False)
        if self._is_stalled:
            self.stall()
        else:
            self.resume()
        return write_end

    def stall(self) -> None:
        """Stop reading, and fill the pipe, so that the very next write waits."""
        self._is_stalled = True
        if self._read_end is None:
            return
        asyncio.get_running_loop().remove_reader(self._read_end)
        # Reopened, because a duplicate of the node's descriptor would share O_NONBLOCK with it.
        write_end = os.open(f"/proc/self/fd/{self._read_end}", os.O_WRONLY | os.O_NONBLOCK)
        try:
            for step_bytes in _FILL_STEPS_BYTES:
                with contextlib.suppress(BlockingIOError):  # less than one step is free
                    while True:
                        os.write(write_end, _FILLER * step_bytes)
        finally:
            os.close(write_end)

    def resume(self) -> None:
        """Undo `stall`."""
        self._is_stalled = False
        if self._read_end is not None:
            asyncio.get_running_loop().add_reader(self._read_end, self._copy_or_close)

    def close(self) -> None:
        """Copy what an ended process has left in the pipe, and close it."""
        if self._read_end is None:
            return
        self._copy()
        asyncio.get_running_loop().remove_reader(self._read_end)
        os.close(self._read_end)
        self._read_end = None

    def _copy_or_close(self) -> None:
        if not self._copy():
            self.close()

    def _copy(self) -> bool:
        """Empty the pipe into the file, and return whether it still has a writer."""
        while self._read_end is not None:
            try:
                output = os.read(self._read_end, _READ_BYTES)
            except BlockingIOError:
                return True
            if not output:
                break
            with contextlib.suppress(OSError), self._file.open("ab") as log:  # the disk is full
                log.write(output.replace(_FILLER, b""))
        return False
