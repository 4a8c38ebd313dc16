"""Tuning of glibc's allocator, to keep the memory use of a long-running process low."""

import ctypes
from contextlib import suppress

from quorate_common.system import LINUX

# Parameters of mallopt(3).
_M_MMAP_THRESHOLD = -3
_M_ARENA_MAX = -8

_LARGE_BYTES = 128 << 10
"""A block of this size is mapped on its own, so freeing it returns it to the system."""


def reuse_freed_memory() -> None:
    """Let all threads share one heap, and return large blocks at once. Call it before any thread.

    With glibc each thread keeps what it has freed, so the peaks of their work would add up.
    """
    if LINUX:
        with suppress(AttributeError):  # another C library
            mallopt = ctypes.CDLL(None).mallopt
            mallopt(_M_ARENA_MAX, 1)
            mallopt(_M_MMAP_THRESHOLD, _LARGE_BYTES)


def return_freed_memory() -> None:
    """Give the heap's free pages back to the system, before work that needs many Python objects.

    Python keeps its objects outside that heap, so it cannot reuse what SQLite and protobuf free.
    """
    if LINUX:
        with suppress(AttributeError):  # another C library
            ctypes.CDLL(None).malloc_trim(ctypes.c_size_t(0))
