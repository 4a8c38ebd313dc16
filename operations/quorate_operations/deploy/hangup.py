"""Work that goes on when its terminal closes, which sends SIGHUP.

The programs that such work starts have sessions of their own, so the signal does not reach them.
"""

import signal
from collections.abc import Generator
from contextlib import contextmanager


@contextmanager
def ignored() -> Generator[None]:
    """Ignore a hangup during the block, as `nohup` does."""
    former_handler = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    try:
        yield
    finally:
        signal.signal(signal.SIGHUP, former_handler)


@contextmanager
def deferred() -> Generator[None]:
    """Act on a hangup only after the block.

    The command then ends, so it issues no recovery file whose words nobody sees.
    """
    hangups = list[int]()
    former_handler = signal.signal(signal.SIGHUP, lambda number, _frame: hangups.append(number))
    try:
        yield
    finally:
        signal.signal(signal.SIGHUP, former_handler)
    if hangups:
        signal.raise_signal(signal.SIGHUP)
