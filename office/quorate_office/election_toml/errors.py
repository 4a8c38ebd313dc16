"""An invalid value in an election's file, and its description for users."""

from collections.abc import Mapping
from datetime import date
from typing import cast

from quorate_counting.vocabulary import Words

_FLAG_WORDS = {
    "true": Words("<marks.on>|<answers.yes>"),
    "false": Words("<marks.off>|<answers.no>"),
}
_MAX_QUOTED_CHARS = 30


Table = dict[str, object]
FieldPath = tuple[str | int, ...]
"""The path to a value, such as ("questions", 1, "choices", 0)."""


class ElectionFileError(ValueError):
    """An invalid value, with its path in `place`."""

    def __init__(self, place: FieldPath, reason: str) -> None:
        super().__init__(reason)
        self.place = place


def meant_flag(text: str) -> str:
    """Return "true" or "false" for a word that somebody wrote in its place, or else ""."""
    for flag, words in _FLAG_WORDS.items():
        if text in words:
            return flag
    return ""


def describe_error(table: Table, problem: ElectionFileError) -> str:
    """Describe an error for users, counting from 1: `question 2, choice 1 ('Ann'): ...`."""
    words: list[str] = []
    value: object = table
    for step in problem.place:
        if isinstance(step, int):  # "questions" and 1 become "question 2"
            words[-1] = f"{words[-1].removesuffix('s')} {step + 1}"
            value = cast("list[object]", value)[step]
        else:
            words.append(step)
            value = cast("Mapping[str, object]", value).get(step)
    description = f"{', '.join(words)}{_excerpt(value)}: {problem}"
    if _is_wrongly_quoted(value, str(problem)):
        description += ", without quotation marks"
    return description


def _excerpt(value: object) -> str:
    """Return a text or a date in brackets, after a space. Other values are not shown."""
    if isinstance(value, str) and value:
        excerpt = value if len(value) <= _MAX_QUOTED_CHARS else f"{value[:_MAX_QUOTED_CHARS]}..."
        return f" ({excerpt!r})"
    if isinstance(value, date):
        return f" ({value.isoformat()})"
    return ""


def _is_wrongly_quoted(value: object, reason: str) -> bool:
    """Return whether a flag or a number was refused because it was written as a text."""
    if not isinstance(value, str):
        return False
    if meant_flag(value) and "true or false" in reason:
        return True
    return value.isdecimal() and "whole number" in reason
