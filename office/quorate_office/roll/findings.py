"""Errors and notes about a member list, and their summary for people."""

from collections.abc import Iterable
from typing import NamedTuple

from quorate_common.messages import Message

_MIN_REPEATS = 3
_MAX_LINES_SHOWN = 20
_PART_OF_THE_KIND = ("problem", "column", "value", "text")
"""Findings with one code are still different problems if these parameters differ."""


class Finding(NamedTuple):
    """An error (`wrong`) or a note about a line, or about the whole file if `line` is 0.

    In a summary, `others` has the further lines with the same problem.
    """

    line: int
    text: str
    wrong: bool = True
    others: tuple[int, ...] = ()

    def __str__(self) -> str:
        where = f"line {self.line}: " if self.line else ""
        more = f" (and {len(self.others):,} more like it: lines {self.other_lines})"
        return f"{where}{'' if self.wrong else 'note: '}{self.text}{more if self.others else ''}"

    @property
    def code(self) -> str:
        """The kind of finding, if it has a name."""
        return self.text.code if isinstance(self.text, Message) else ""

    @property
    def other_lines(self) -> str:
        """The first of `others`, as text."""
        shown = ", ".join(map(str, self.others[:_MAX_LINES_SHOWN]))
        return f"{shown}, ..." if len(self.others) > _MAX_LINES_SHOWN else shown


def note(line: int, text: str) -> Finding:
    """Return a finding that does not prevent the import."""
    return Finding(line, text, wrong=False)


def summarize(findings: Iterable[Finding]) -> list[Finding]:
    """Return the findings by line, with each problem that repeats only once."""
    kinds = dict[tuple[object, ...], list[Finding]]()
    for finding in sorted(findings, key=lambda each: each.line):
        kinds.setdefault((finding.wrong, *_kind(finding.text)), []).append(finding)
    summary = list[Finding]()
    for first, *rest in kinds.values():
        if len(rest) + 1 < _MIN_REPEATS:
            summary += [first, *rest]
        else:
            summary.append(first._replace(others=tuple(each.line for each in rest)))
    return sorted(summary, key=lambda each: each.line)


def _kind(text: object) -> tuple[object, ...]:
    if not isinstance(text, Message):
        return (text,)
    return (text.code, *(_kind(text.params.get(name)) for name in _PART_OF_THE_KIND))
