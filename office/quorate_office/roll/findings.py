"""Errors and notes about a member list, and their summary for people."""

from collections.abc import Iterable
from operator import attrgetter
from typing import NamedTuple

from quorate_common.messages import Message

_MIN_REPEATS = 3
"""A summary merges a problem into one finding once it is on so many lines."""
_MAX_LINES_SHOWN = 20
_DISTINGUISHING_PARAMS = ("problem", "column", "value", "text")
"""Findings with one code are still different problems if these parameters differ."""


class Finding(NamedTuple):
    """An error or a note about a line of a member list.

    Attributes:
        line: the line's number, or 0 for the whole file.
        text: the problem. It is usually a `Message`, which has a code and can be translated.
        wrong: True for an error, which prevents the import, and False for a note.
        others: in a summary, the further lines with the same problem.
    """

    line: int
    text: str
    wrong: bool = True
    others: tuple[int, ...] = ()

    def __str__(self) -> str:
        text = str(self.text) if self.wrong else f"note: {self.text}"
        if self.line:
            text = f"line {self.line}: {text}"
        if self.others:
            text += f" (and {len(self.others):,} more like it: lines {self.other_lines})"
        return text

    @property
    def code(self) -> str:
        """The kind of finding, if it has a name."""
        return self.text.code if isinstance(self.text, Message) else ""

    @property
    def other_lines(self) -> str:
        """The numbers in `others` as text, cut short if they are many."""
        lines = ", ".join(map(str, self.others[:_MAX_LINES_SHOWN]))
        return f"{lines}, ..." if len(self.others) > _MAX_LINES_SHOWN else lines


def note(line: int, text: str) -> Finding:
    """Return a finding that does not prevent the import."""
    return Finding(line, text, wrong=False)


def summarize(findings: Iterable[Finding]) -> list[Finding]:
    """Return the findings in the order of their lines. A frequent problem appears once."""
    by_kind = dict[tuple[object, ...], list[Finding]]()
    for finding in sorted(findings, key=attrgetter("line")):
        kind = (finding.wrong, *_kind(finding.text))
        by_kind.setdefault(kind, []).append(finding)
    summary = list[Finding]()
    for similar in by_kind.values():
        if len(similar) < _MIN_REPEATS:
            summary += similar
        else:
            other_lines = tuple(finding.line for finding in similar[1:])
            summary.append(similar[0]._replace(others=other_lines))
    return sorted(summary, key=attrgetter("line"))


def _kind(text: object) -> tuple[object, ...]:
    """Return a key that is equal for messages about the same problem. Messages can be nested."""
    if not isinstance(text, Message):
        return (text,)
    parts = [_kind(text.params.get(name)) for name in _DISTINGUISHING_PARAMS]
    return (text.code, *parts)
