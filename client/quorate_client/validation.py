"""Checks of the client's arguments, and parsing of times and durations as users type them.

Rule 1. A wrong type raises TypeError, and an impossible value ValueError. The message names the
        argument and what is expected.
Rule 2. Values that the cluster judges (an empty name, an end in the past) are sent to it. Its
        verdict is an outcome.
Rule 3. Nodes cannot judge the order of yes and no in every language, so the client does.
"""

import math
import os
import re
import secrets
from collections.abc import Iterable, Mapping
from collections.abc import Set as AbstractSet
from datetime import UTC, date, datetime, time, timedelta
from pathlib import Path
from typing import cast

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from google.protobuf.timestamp_pb2 import Timestamp

from quorate_client.errors import local_error
from quorate_counting.answer_words import check_answer_order, misplaced
from quorate_counting.questions import Question, QuestionError
from quorate_proto.signing.encoding import to_json

REQUEST_ID_BYTES = 16
MAX_REQUEST_ID_BYTES = 64  # that a node takes
MAX_PAGE_SIZE = 1000  # that a node sends at once
MAX_SECONDS = 7 * 86400.0  # that a call may take
_MAX_QUOTED_CHARS = 60
_NOT_LISTS: tuple[type, ...] = (str, bytes, AbstractSet, Mapping)


def new_request_id() -> bytes:
    """Return a new request id: an idempotency key, under which a request applies at most once."""
    return secrets.token_bytes(REQUEST_ID_BYTES)


def request_id(value: object, name: str) -> bytes:
    """Validate a request id or a ballot id."""
    if not isinstance(value, bytes):
        raise _type_error(name, "bytes, as new_request_id() makes them", value)
    if not REQUEST_ID_BYTES <= len(value) <= MAX_REQUEST_ID_BYTES:
        limits = f"{REQUEST_ID_BYTES} to {MAX_REQUEST_ID_BYTES}"
        raise ValueError(f"{name} must have {limits} bytes, not {len(value)}")
    return value


def text(value: object, name: str) -> str:
    """Validate a string that must be encodable as UTF-8."""
    if not isinstance(value, str):
        raise _type_error(name, "a str", value)
    try:
        value.encode()
    except UnicodeEncodeError:
        raise ValueError(f"{name} is not valid Unicode: {value!a}") from None
    return value


def answer_order(questions: Iterable[Question]) -> None:
    """Raise LocalError if a word such as "Contre" stands where it would count as yes (rule 3)."""
    for question in questions:
        try:
            check_answer_order(question)
        except QuestionError as error:
            raise local_error(
                f"{question.text[:_MAX_QUOTED_CHARS]!r}: {error}",
                code="answers-misplaced",
                choice=misplaced(question)[0].name,
            ) from None


def flag(value: object, name: str) -> bool:
    """Validate a bool. A string such as "no" is refused, because it would be true."""
    if not isinstance(value, bool):
        raise _type_error(name, "a bool", value)
    return value


def texts(values: object, name: str) -> list[str]:
    """Validate a list of strings.

    A single string is refused, because it would be split into letters. So are sets and mappings,
    because voters would see the choices in an arbitrary order.
    """
    if isinstance(values, _NOT_LISTS) or not isinstance(values, Iterable):
        raise _type_error(name, "a list of str", values)
    return [text(value, f"each of {name}") for value in cast("Iterable[object]", values)]


def json(value: object, name: str) -> bytes:
    """Return the value as canonical JSON. Errors do not quote it, since it may be secret."""
    try:
        return to_json(value)
    except ValueError:
        raise ValueError(f"{name} must be lists of whole numbers and texts") from None


def path(value: object, name: str) -> Path:
    """Validate a path."""
    if not isinstance(value, str | os.PathLike):
        raise _type_error(name, "a path", value)
    return Path(cast("str | os.PathLike[str]", value))


def seconds(value: object, name: str) -> float:
    """Validate a timeout."""
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise _type_error(name, "a number of seconds", value)
    if not (math.isfinite(value) and 0 < value <= MAX_SECONDS):
        raise ValueError(f"{name} must be more than 0 and at most {MAX_SECONDS:.0f}, not {value}")
    return float(value)


def page_size(value: object) -> int:
    """Validate a page size."""
    if isinstance(value, bool) or not isinstance(value, int):
        raise _type_error("page_size", "an int", value)
    if not 1 <= value <= MAX_PAGE_SIZE:
        raise ValueError(f"page_size must be 1 to {MAX_PAGE_SIZE}, not {value}")
    return value


def timestamp(value: object, name: str) -> Timestamp:
    """Validate a timezone-aware datetime, and convert it for protobuf."""
    if not isinstance(value, datetime):
        raise _type_error(name, "a datetime", value)
    if value.utcoffset() is None:
        raise ValueError(f"{name} needs a time zone: datetime(..., tzinfo=UTC), for example")
    message = Timestamp()
    message.FromDatetime(value)
    return message


def private_key(value: object, name: str) -> Ed25519PrivateKey:
    """Validate a voter's private key."""
    if not isinstance(value, Ed25519PrivateKey):
        raise _type_error(name, "an Ed25519PrivateKey, as load_private_key(file) returns it", value)
    return value


def public_key(value: object, name: str) -> bytes:
    """Validate a voter's public key, and return its 32 bytes."""
    if isinstance(value, Ed25519PrivateKey):
        raise TypeError(f"{name} is a private key; give its public half: key.public_key()")
    if not isinstance(value, Ed25519PublicKey):
        raise _type_error(name, "an Ed25519PublicKey, as load_public_key(file) returns it", value)
    return value.public_bytes(Encoding.Raw, PublicFormat.Raw)


def _type_error(name: str, expected: str, value: object) -> TypeError:
    """Return the error for a wrong type. It does not quote the value, which may be secret."""
    return TypeError(f"{name} must be {expected}, not {type(value).__name__}")


_DATE_AND_SEPARATOR = re.compile(r"[0-9W-]{7,10}[T ]", re.ASCII)
_UNITS = ("weeks", "days", "hours", "minutes", "seconds")
_DURATION = re.compile("".join(rf"(?:(?P<{u}>[0-9]{{1,9}}){u[0]})?" for u in _UNITS))
_LAST_MINUTE = time(23, 59)


def parse_time(text: str) -> datetime:
    """Parse an ISO 8601 time with a zone, and return it in UTC.

    Raises ValueError with a message that continues the sentence after the quoted text.
    """
    try:
        day = date.fromisoformat(text)
    except ValueError:
        day = None
    if day is not None:
        example = _with_local_zone(datetime.combine(day, _LAST_MINUTE))
        raise ValueError(f"has no time of day; write for example {example}")
    try:
        # Python accepts any separator, and would read 2030-01-31+02:00 as 02:00 on that day.
        moment = datetime.fromisoformat(text if _DATE_AND_SEPARATOR.match(text) else "")
    except ValueError:
        raise ValueError("is not a time such as 2030-01-31T20:00:00Z") from None
    if moment.tzinfo is None:
        here = _with_local_zone(moment)
        in_utc = f"{moment.isoformat()}Z"
        either = "" if here == in_utc else f"{here} for the time here, or "
        raise ValueError(f"has no time zone; write {either}{in_utc} for UTC")
    return moment.astimezone(UTC)


def parse_duration(text: str) -> timedelta:
    """Parse a duration such as 90s, 5m, 1h30m, 3d or 1w. Raises ValueError."""
    match = _DURATION.fullmatch(text)
    numbers = {unit: int(n) for unit, n in match.groupdict().items() if n} if match else {}
    if not numbers:
        raise ValueError("is not a duration such as 90s, 5m, 1h30m, 3d or 1w")
    return timedelta(**numbers)


def format_duration(length: timedelta) -> str:
    """Format a duration in whole seconds, such as `1d12h` or `0`."""
    text = ""
    left = length
    for unit in _UNITS:
        count, left = divmod(left, timedelta(**{unit: 1}))
        text += f"{count}{unit[0]}" if count else ""
    return text or "0"


def _with_local_zone(moment: datetime) -> str:
    """Format a naive time in this machine's time zone."""
    try:
        return moment.astimezone().isoformat().replace("+00:00", "Z")
    except (OverflowError, ValueError, OSError):  # at the ends of the calendar
        return f"{moment.isoformat()}Z"


def from_microseconds(time_us: int) -> datetime:
    """Convert microseconds since 1970 to a UTC time."""
    return datetime.fromtimestamp(0, UTC) + timedelta(microseconds=time_us)
