"""Checks of the client's arguments, and parsing of times and durations as users type them.

Rule 1. A wrong type raises TypeError, and an impossible value ValueError. The message names the
        argument and what is expected.
Rule 2. Values that the cluster judges (an empty name, an end in the past) are sent to it. Its
        verdict is an outcome.
Rule 3. Nodes cannot judge the order of yes and no in every language, so the client does.
        It also explains a ballot that is too long, which nodes know only as an attachment.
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
from quorate_counting.answer_words import check_answer_order, describe_unsure, misplaced, unsure
from quorate_counting.definition import MAX_DEFINITION_BYTES
from quorate_counting.fields import QuestionError
from quorate_counting.questions import Question
from quorate_proto.signing.encoding import to_json

REQUEST_ID_BYTES = 16
MAX_REQUEST_ID_BYTES = 64  # the longest id that a node accepts
MAX_PAGE_SIZE = 1000  # the most items that a node sends at once
MAX_SECONDS = 7 * 86400.0  # the longest timeout of a call
_MAX_QUOTED_CHARS = 60  # of a question's text in an error
_NOT_LISTS: tuple[type, ...] = (str, bytes, AbstractSet, Mapping)  # iterable, but see `texts`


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


def ballot_size(written: bytes, limit: int = MAX_DEFINITION_BYTES) -> None:
    """Raise LocalError, in an officer's words, if the nodes would find a definition too long."""
    if len(written) > limit:
        raise local_error(
            f"the ballot has {len(written)} bytes, and {limit} are allowed; shorten its statements "
            "and explanations, or ask fewer questions",
            code="definition-too-long",
            size=len(written),
            most=limit,
        )


def answer_warnings(questions: Iterable[Question]) -> tuple[str, ...]:
    """Return a warning for each question with an answer that only its position explains."""
    return tuple(
        f"question {number}: {describe_unsure(question)}; if that is wrong, change the order"
        for number, question in enumerate(questions, 1)
        if unsure(question)
    )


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


# ---------------------------------------------------------------------- times and durations

# The start of an ISO 8601 time: a calendar date or a week date, and then "T" or a space.
_DATE_AND_SEPARATOR = re.compile(r"[0-9W-]{7,10}[T ]", re.ASCII)
_UNITS = ("weeks", "days", "hours", "minutes", "seconds")  # each is written as its first letter
_DURATION = re.compile(
    r"(?:(?P<weeks>[0-9]{1,9})w)?"
    r"(?:(?P<days>[0-9]{1,9})d)?"
    r"(?:(?P<hours>[0-9]{1,9})h)?"
    r"(?:(?P<minutes>[0-9]{1,9})m)?"
    r"(?:(?P<seconds>[0-9]{1,9})s)?"
)
_LAST_MINUTE = time(23, 59)  # the time of day that an error suggests for a bare date
_NOT_A_TIME = "is not a time such as 2030-01-31T20:00:00Z"


def parse_time(text: str) -> datetime:
    """Parse an ISO 8601 time with a zone, and return it in UTC.

    Raises ValueError with a message that continues the sentence after the quoted text.
    """
    try:
        day = date.fromisoformat(text)
    except ValueError:
        day = None
    if day is not None:
        example = _format_in_local_zone(datetime.combine(day, _LAST_MINUTE))
        raise ValueError(f"has no time of day; write for example {example}")

    # Python accepts any separator, and would read 2030-01-31+02:00 as 02:00 on that day.
    if not _DATE_AND_SEPARATOR.match(text):
        raise ValueError(_NOT_A_TIME)
    try:
        parsed_time = datetime.fromisoformat(text)
    except ValueError:
        raise ValueError(_NOT_A_TIME) from None

    if parsed_time.tzinfo is None:
        local_text = _format_in_local_zone(parsed_time)
        utc_text = f"{parsed_time.isoformat()}Z"
        local_advice = "" if local_text == utc_text else f"{local_text} for the time here, or "
        raise ValueError(f"has no time zone; write {local_advice}{utc_text} for UTC")
    return parsed_time.astimezone(UTC)


def parse_duration(text: str) -> timedelta:
    """Parse a duration such as 90s, 5m, 1h30m, 3d or 1w. Raises ValueError."""
    match = _DURATION.fullmatch(text)
    if match is None or not text:  # every unit is optional, so the empty text matches
        raise ValueError("is not a duration such as 90s, 5m, 1h30m, 3d or 1w")
    counts = {unit: int(digits) for unit, digits in match.groupdict().items() if digits}
    return timedelta(**counts)


def format_duration(length: timedelta) -> str:
    """Format a duration in whole seconds, such as `1d12h` or `0`."""
    parts = list[str]()
    remainder = length
    for unit in _UNITS:
        unit_length = timedelta(**{unit: 1})
        count, remainder = divmod(remainder, unit_length)
        if count:
            parts.append(f"{count}{unit[0]}")
    return "".join(parts) or "0"


def _format_in_local_zone(naive_time: datetime) -> str:
    """Format a naive time in this machine's time zone."""
    try:
        return naive_time.astimezone().isoformat().replace("+00:00", "Z")
    except (OverflowError, ValueError, OSError):  # at the ends of the calendar
        return f"{naive_time.isoformat()}Z"


def from_microseconds(time_us: int) -> datetime:
    """Convert microseconds since 1970 to a UTC time."""
    return datetime.fromtimestamp(0, UTC) + timedelta(microseconds=time_us)
