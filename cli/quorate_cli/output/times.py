"""Time formatting: UTC, plus the local time where the local zone is not UTC."""

from collections.abc import Sequence
from datetime import datetime, timedelta


def format_iso(at: datetime) -> str:
    """Format a UTC time as ISO 8601, at full precision."""
    return at.isoformat().replace("+00:00", "Z")


def format_minute(at: datetime) -> str:
    """Format a UTC time as ISO 8601, to the minute."""
    return at.isoformat(timespec="minutes").replace("+00:00", "Z")


def format_time(at: datetime) -> str:
    """Write a time for people: `2030-01-31T20:00:00Z (21:00 CET)`."""
    utc = format_iso(at.replace(microsecond=0))
    here = to_local(at)
    if here is None:
        return utc
    day = "" if here.date() == at.date() else f"{here.date()} "
    clock = f"{here:%H:%M:%S}" if here.second else f"{here:%H:%M}"
    return f"{utc} ({day}{clock} {here.tzname()})"


def event_timestamp(at: datetime) -> str:
    """Format the UTC time of an event for JSON and logs, to the millisecond."""
    return at.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def with_event_time(line: str, at: datetime) -> str:
    """Put the local time of day before a line, for somebody who watches a terminal."""
    return f"{at.astimezone():%H:%M:%S} {line}"


def time_columns(times: Sequence[datetime]) -> list[tuple[str, ...]]:
    """Write times for a table, to the minute: in UTC and, if that is another, the reader's zone."""
    here = [to_local(at) for at in times]
    in_utc = [format_minute(at) for at in times]
    if not any(here):
        return [(text,) for text in in_utc]
    in_zone = [f"{h.date()} {h:%H:%M} {h.tzname()}" if h else "" for h in here]
    return list(zip(in_utc, in_zone, strict=True))


def to_local(at: datetime) -> datetime | None:
    """Return the time in the reader's zone; None if that is UTC, or cannot have it."""
    try:
        here = at.astimezone()
    except (OverflowError, ValueError, OSError):  # at the ends of the calendar
        return None
    return here if here.utcoffset() != timedelta(0) else None
