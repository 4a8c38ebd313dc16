"""Log formats, and rate limiting so that a flood of requests cannot fill a disk.

A log is plain text, or one JSON object a line.
A JSON object has `time` (UTC), `level`, the source's fields, `logger` and `message`. It also has
`error` if there is a traceback, and the record's structured `fields`.
"""

import json
import logging
import time
from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from functools import partial
from typing import Literal

LogFormat = Literal["text", "json"]


class JsonFormatter(logging.Formatter):
    """Formats a record as one line of JSON. `source` names the process, e.g. `{"node": "n1"}`."""

    def __init__(self, source: Mapping[str, str]) -> None:
        super().__init__()
        self._source = source

    def format(self, record: logging.LogRecord) -> str:
        """Return the record as JSON."""
        entry: dict[str, object] = {
            "time": _format_utc(record.created),
            "level": record.levelname.lower(),
            **self._source,
            "logger": record.name,
            "message": record.getMessage(),
            **getattr(record, "fields", {}),
        }
        if record.exc_info:
            entry["error"] = self.formatException(record.exc_info)
        return json.dumps(entry, default=str)


def make_formatter(log_format: LogFormat, source: Mapping[str, str]) -> logging.Formatter:
    """Return the formatter for a log format."""
    if log_format == "json":
        return JsonFormatter(source)
    return logging.Formatter("%(asctime)s %(levelname)s %(name)s: %(message)s")


def _format_utc(seconds: float) -> str:
    timestamp = datetime.fromtimestamp(seconds, UTC).isoformat(timespec="milliseconds")
    return timestamp.replace("+00:00", "Z")


BURST = 10
INTERVAL_S = 5.0


class LogRateLimiter:
    """A token bucket that passes `burst` lines at once, then one every `interval_s`."""

    def __init__(
        self,
        now: Callable[[], float] = time.monotonic,
        burst: int = BURST,
        interval_s: float = INTERVAL_S,
    ) -> None:
        self._now = now
        self._burst = burst
        self._interval_s = interval_s
        self._tokens = float(burst)
        self._refilled_at = now()
        self._suppressed = 0

    def admit(self) -> str | None:
        """Return None to drop a line, or else a suffix that counts the lines dropped before it."""
        now = self._now()
        new_tokens = (now - self._refilled_at) / self._interval_s
        self._tokens = min(self._burst, self._tokens + new_tokens)
        self._refilled_at = now
        if self._tokens < 1:
            self._suppressed += 1
            return None
        self._tokens -= 1
        suppressed = self._suppressed
        self._suppressed = 0
        return f" ({suppressed} similar lines suppressed)" if suppressed else ""


class RateLimitedLog:
    """Logs warnings through a `LogRateLimiter`.

    With `per_message`, each distinct message has a limiter of its own. The messages must then come
    from a small, fixed set.
    """

    def __init__(
        self,
        log: logging.Logger,
        now: Callable[[], float] = time.monotonic,
        burst: int = BURST,
        interval_s: float = INTERVAL_S,
        *,
        per_message: bool = False,
    ) -> None:
        self._log = log
        self._new_limiter = partial(LogRateLimiter, now, burst, interval_s)
        self._per_message = per_message
        self._limiters: dict[str, LogRateLimiter] = {}

    def warning(self, message: str) -> None:
        """Log a warning, or count it if the limit is reached."""
        key = message if self._per_message else ""
        if key not in self._limiters:
            self._limiters[key] = self._new_limiter()
        suffix = self._limiters[key].admit()
        if suffix is not None:
            self._log.warning("%s%s", message, "" if self._per_message else suffix)


def once_a_minute(logger_name: str) -> RateLimitedLog:
    """Return a log that repeats each distinct warning at most once a minute."""
    log = logging.getLogger(logger_name)
    return RateLimitedLog(log, burst=1, interval_s=60.0, per_message=True)
