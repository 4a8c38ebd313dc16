"""A styled console that survives a closed or full output, for commands that keep running."""

import errno
import io
import os
from collections.abc import Callable
from typing import TextIO, cast

from rich.console import Console, RenderableType
from rich.text import Text

from quorate_counting.display import visible

PIPE_WIDTH = 1000  # columns without a terminal, so that programs get whole lines

_DISK_FULL = (errno.ENOSPC, errno.EDQUOT)


class TolerantConsole(Console):
    """A console that never raises OSError, for commands that must clean up processes."""

    def __init__(self, stream: TextIO) -> None:
        width = None if stream.isatty() else PIPE_WIDTH
        tolerant = cast("TextIO", _TolerantStream(stream))  # it has all that rich uses of one
        super().__init__(file=tolerant, width=width, emoji=False, highlight=False)

    def print_line(self, line: str, style: str = "") -> None:
        """Print a line without interpreting markup. Control characters are escaped."""
        self.show(Text(visible(line), style))

    def show(self, renderable: RenderableType) -> None:
        """Print a text or table without wrapping its lines."""
        self.print(renderable, soft_wrap=True)

    def write_raw(self, line: str) -> None:
        """Write a line for programs as it is."""
        self.file.write(line + "\n")
        self.file.flush()


class _TolerantStream(io.TextIOBase):
    """A stream wrapper that never raises OSError.

    It goes silent when the reader or terminal is gone, and keeps trying on a full disk. Characters
    that the encoding lacks are escaped.
    """

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._gone = False

    @property
    def encoding(self) -> str:  # type: ignore[override]  # a property there, too
        """The encoding of the wrapped stream."""
        return self._stream.encoding or "utf-8"

    def isatty(self) -> bool:
        """Return whether the stream is a terminal."""
        return self._stream.isatty()

    def fileno(self) -> int:
        """Return the stream's descriptor."""
        return self._stream.fileno()

    def write(self, text: str) -> int:
        """Write the text if possible, and report all of it as written."""
        escaped = text.encode(self.encoding, "backslashreplace").decode(self.encoding)
        self._try(lambda: self._stream.write(escaped))
        return len(text)

    def flush(self) -> None:
        """Flush the stream."""
        self._try(self._stream.flush)

    def _try(self, operation: Callable[[], object]) -> None:
        if self._gone or self._stream.closed:
            return
        try:
            operation()
        except OSError as error:
            if error.errno in _DISK_FULL:
                return  # the stream keeps what it has room for, and tries it again
            self._gone = True
            # Python flushes the buffer at exit, so send it to /dev/null.
            devnull = os.open(os.devnull, os.O_WRONLY)
            os.dup2(devnull, self._stream.fileno())
            os.close(devnull)
