"""Queries of the system's clocks: the uptime, and whether the wall clock is synchronised."""

import ctypes
import sys
import time

_TIMEX_BYTES = 512  # more than `struct timex` has on any architecture
_TIME_ERROR = 5  # the state in which adjtimex(2) reports an unsynchronised clock


def uptime_us() -> int:
    """Return a monotonic clock in microseconds.

    On Linux it also runs while the machine sleeps, so waking up does not look like a clock jump.
    """
    if sys.platform == "linux":
        return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1000
    return time.monotonic_ns() // 1000


def is_synchronised() -> bool | None:
    """Return whether a time server keeps the wall clock, or None if the system does not say."""
    query = ctypes.create_string_buffer(_TIMEX_BYTES)  # all zeros: it changes nothing
    try:
        state = int(ctypes.CDLL(None).adjtimex(query))
    except (OSError, AttributeError):
        return None
    if state < 0:  # the call failed
        return None
    return state != _TIME_ERROR
