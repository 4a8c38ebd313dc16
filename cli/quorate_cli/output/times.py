"""Time formatting: UTC, plus the local time where the local zone is not UTC."""

from collections.abc import Sequence
from datetime import datetime, timedelta


def format_iso(time: datetime) -> str:
    """Format a UTC time as ISO 8601, at full precision."""
    return time.isoformat().replace("+00:00", "Z")


def format_minute(time: datetime) -> str:
    """Format a UTC time as ISO 8601, to the minute."""
    return time.isoformat(timespec="minutes").replace("+00:00", "Z")


def format_time(time: datetime) -> str:
    """Write a time for people: `2030-01-31T20:00:00Z (21:00 CET)`."""
    utc = format_iso(time.replace(microsecond=0))
    local = to_local(time)
    if local is None:
        return utc
    day = "" if local.date() == time.date() else f"{local.date()} "
    clock = f"{local:%H:%M:%S}" if local.second else f"{local:%H:%M}"
    return f"{utc} ({day}{clock} {local.tzname()})"


def event_timestamp(time: datetime) -> str:
    """Format the UTC time of an event for JSON and logs, to the millisecond."""
    return time.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def with_event_time(line: str, time: datetime) -> str:
    """Put the local time of day before a line, for somebody who watches a terminal."""
    return f"{time.astimezone():%H:%M:%S} {line}"


def time_columns(times: Sequence[datetime]) -> list[tuple[str, ...]]:
    """Write times for a table, to the minute: in UTC and, if that is another, the reader's zone."""
    local_times = [to_local(time) for time in times]
    utc_cells = [format_minute(time) for time in times]
    if not any(local_times):
        return [(cell,) for cell in utc_cells]
    local_cells = [_local_cell(local) for local in local_times]
    return list(zip(utc_cells, local_cells, strict=True))


def _local_cell(local: datetime | None) -> str:
    if local is None:
        return ""
    return f"{local.date()} {local:%H:%M} {local.tzname()}"


def to_local(time: datetime) -> datetime | None:
    """Return the time in the reader's zone. Return None if that is UTC, or if conversion fails."""
    try:
        local = time.astimezone()
    except (OverflowError, ValueError, OSError):  # at the ends of the calendar
        return None
    return local if local.utcoffset() != timedelta(0) else None
