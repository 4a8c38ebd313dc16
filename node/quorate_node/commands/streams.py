"""The standard streams and the argument parsers of `quorate-node`.

Rule 1. Standard input, output and error are always open. Otherwise the write-ahead log or a socket
        could get the descriptor of a closed one, and a library's errors would be written into it.
Rule 2. A failure to print never changes the exit status. If standard output fails, the text goes
        to standard error.
"""

import argparse
import os
import sys
from typing import TextIO

_STDERR = 2


def prepare() -> None:
    """Open any closed standard stream (rule 1), and escape characters that cannot be encoded."""
    # Opening a file takes the lowest free descriptor, so this fills the closed ones in turn.
    while (descriptor := os.open(os.devnull, os.O_RDWR)) <= _STDERR:
        os.set_inheritable(descriptor, True)
    os.close(descriptor)

    for stream in (sys.stdout, sys.stderr):
        # A stream is None if it was closed. A substitute may lack the method.
        reconfigure = getattr(stream, "reconfigure", None)
        if reconfigure is not None:
            reconfigure(errors="backslashreplace")


def make_parser(prog: str, description: str, epilog: str) -> argparse.ArgumentParser:
    """Return a parser whose help keeps the line breaks of its epilog."""
    return argparse.ArgumentParser(
        prog=prog,
        description=description,
        epilog=epilog,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )


def print_result(text: str) -> None:
    """Print a command's result."""
    if not _try_write(sys.stdout, text):
        _try_write(sys.stderr, text)


def print_error(text: str) -> None:
    """Print to standard error."""
    _try_write(sys.stderr, text)


def flush() -> None:
    """Flush both streams, so that nothing can fail when the interpreter exits."""
    _try_write(sys.stdout, "")
    _try_write(sys.stderr, "")


def _try_write(stream: TextIO | None, text: str) -> bool:
    """Write and flush, and return whether that worked. A stream that fails is silenced."""
    if stream is None:
        return False
    try:
        stream.write(text)
        stream.flush()
    except OSError:
        # Point the stream at /dev/null, or the rest of its buffer would fail again at exit.
        null = os.open(os.devnull, os.O_WRONLY)
        os.dup2(null, stream.fileno())
        os.close(null)
        return False
    return True
