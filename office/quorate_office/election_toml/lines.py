"""Finds the line of a value in a TOML file.

`tomllib` reports a line only for syntax errors. But a prefix of a TOML file is valid TOML unless it
ends inside a list or a string, and those can be closed. So `line_of` finds a value's line by a
binary search for the shortest prefix that contains it.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import cast

from quorate_common.files.parsing import ParseError, parse_toml

_MAX_UNFINISHED_LINES = 100
"""How far back a prefix is cut if it cannot be closed."""
_MAX_SEARCH_CHARS = 1 << 20
"""Characters that one search may parse, so that no file makes it slow."""


def line_of(text: str, place: Sequence[str | int]) -> int:
    """Return the line (from 1) of the value at `place`, such as ("questions", 1, "choices", 0).

    For a missing value, return the line of its parent. Return 0 if that is the whole file, or if
    the search would take too long.
    """
    whole = parse_toml(text)
    lines = text.split("\n")
    while place and not _has(whole, place):
        place = place[:-1]
    if not place:
        return 0

    # The first `too_few` lines lack the value, and the first `enough` lines have it.
    too_few = 0
    enough = len(lines)
    budget = _MAX_SEARCH_CHARS
    while enough - too_few > 1:
        middle = (too_few + enough) // 2
        parsed = {}
        for prefix in _prefixes(lines, middle):
            budget -= len(prefix)
            if budget < 0:
                return 0
            with suppress(ParseError):
                parsed = parse_toml(prefix)
                break
        if _has(parsed, place):
            enough = middle
        else:
            too_few = middle
    return enough


def _prefixes(lines: Sequence[str], count: int) -> Iterator[str]:
    """Yield prefixes of at most `count` lines that may be valid TOML, the longest first."""
    for end in range(count, max(0, count - _MAX_UNFINISHED_LINES), -1):
        prefix = "\n".join(lines[:end])
        yield prefix
        for closing in ("]", '"""', "'''"):
            yield f"{prefix}\n{closing}"


def _has(value: object, place: Sequence[str | int]) -> bool:
    """Return whether parsed TOML has a value at `place`."""
    for step in place:
        if isinstance(value, list):
            value = dict(enumerate(cast("list[object]", value)))
        if not isinstance(value, dict) or step not in value:
            return False
        value = cast("dict[object, object]", value)[step]
    return True
