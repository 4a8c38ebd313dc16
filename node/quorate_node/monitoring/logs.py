"""Logging to standard error, with a rate limit on the loggers that clients can trigger."""

import logging
import sys
from collections.abc import Callable
from time import monotonic

from quorate_common.logs import LogFormat, LogRateLimiter, make_formatter

RATE_LIMITED_LOGGERS = (
    "grpc",
    "asyncio",
    "quorate_node.services",
    "quorate_node.admission",
    "quorate_node.monitoring",
)


class RateLimitFilter(logging.Filter):
    """Rate-limits the records of `RATE_LIMITED_LOGGERS`. `now` is a clock in seconds."""

    def __init__(self, now: Callable[[], float] = monotonic) -> None:
        super().__init__()
        self._limiter = LogRateLimiter(now)

    def filter(self, record: logging.LogRecord) -> bool:
        """Return whether to log a record, and add the number suppressed before it."""
        if not record.name.startswith(RATE_LIMITED_LOGGERS):
            return True
        # None drops the record. Any text says how many were dropped before it, and may be empty.
        suffix = self._limiter.admit()
        if suffix is None:
            return False
        if record.name.startswith("grpc"):
            record.exc_info = None  # gRPC's traceback for a client that left is noise
        if suffix:
            record.msg = record.getMessage() + suffix
            record.args = None
        return True


def start_logging(level: str, log_format: LogFormat, node: str) -> None:
    """Write the log to standard error from now on."""
    handler = logging.StreamHandler(sys.stderr)
    handler.addFilter(RateLimitFilter())
    handler.setFormatter(make_formatter(log_format, {"node": node}))
    logging.basicConfig(level=level.upper(), handlers=[handler])
    for library in ("asyncio", "grpc", "pysyncobj"):
        logging.getLogger(library).setLevel(logging.WARNING)
