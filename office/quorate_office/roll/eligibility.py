"""Which rows of a member list are voters: the officer's filters, and signs of lapsed members.

Only a filter leaves anybody out. Who may vote is for the statutes to say, so a lapsed member is
flagged and imported.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import date
from pathlib import Path
from shlex import quote
from typing import NamedTuple

from quorate_client import LocalError
from quorate_common.messages import Message
from quorate_counting.formats.model import listing
from quorate_counting.formats.table import Row, fold, heading_key
from quorate_office.roll.columns import find_column
from quorate_office.roll.findings import Finding, note

_YES = frozenset({"yes", "y", "true", "1", "x", "ja", "j", "wahr"})
_NO = frozenset({"no", "n", "false", "0", "nein", "falsch"})
_LAPSED = re.compile(
    r"(?:lapsed|expired|deceased|dead|died|inactive|resigned|cancell?ed|suspended|terminated|former"
    r"|archived|expelled|unpaid|overdue|in arrears|not paid|non-?member|non-?voting|ex-member"
    r"|verstorben|ausgetreten|gekündigt|inaktiv|ehemalig|ausgeschlossen|ruhend)\b(?!.*@).{0,20}"
    r"|left|pending(?: - (?:new|renewal))?|ex member|past (?:member|due)|not (?:active|renewed)"
    r"|removed|dormant|withdrawn|applicant|deactivated|disabled|ended|rip|left the \w+.*"
)
_MENTION = re.compile(
    r"(?!.*@).*(?:\b(?:deceased|died|passed away|lapsed|resigned|expelled|verstorben|ausgetreten"
    r"|estate of|the late)\b|†).*"
)
"""Words that mark a former member anywhere in a remark, or in the name."""
# Headings, as `heading_key` writes them.
_SHOULD_BE_YES = re.compile(
    r"(?:is|has|dues|fees?|subs(?:cription)?|membership|beitrag)?(?:paid(?:up)?|active|current|eligible|member|voting|canvote"
    r"|(?:in)?goodstanding|membershipenabled|bezahlt|aktiv|stimmberechtigt)[0-9]*"
)
_SHOULD_BE_NO = re.compile(
    r"(?:is|date)?(?:deceased|lapsed|expired|archived|suspended|resigned|left|cancell?ed)(?:on|date)?"
    r"|dateofdeath|verstorben(?:am)?|sterbedatum|ausgetreten(?:am)?"
)
_END_DATE = re.compile(
    r"(?:membership)?(?:expir(?:es|y|ation)|end|renewaldue|(?:valid|paid)(?:until|through|to))"
    r"(?:date|on)?|austritt(?:sdatum)?|gültigbis"
)
_ISO_DATE = re.compile(r"([0-9]{4})[-/]([0-9]{2})[-/]([0-9]{2})(?![0-9])")
_LOCAL_DATE = re.compile(r"([0-9]{1,2})([-./])([0-9]{1,2})\2([0-9]{4})\b")
_MAX_VALUES_SHOWN = 8


class Filter(NamedTuple):
    """A condition on a column, as in `Paid=yes` or `Status!=Lapsed`."""

    column: str
    value: str
    negated: bool = False

    def __str__(self) -> str:
        return f"{self.column}{'!=' if self.negated else '='}{self.value}"

    @classmethod
    def parse(cls, text: str) -> "Filter":
        """Parse a condition. Raises LocalError."""
        column, sign, value = text.partition("=")
        if not sign or not column.strip(" !"):
            raise LocalError(
                Message(
                    f"{text!r} is not COLUMN=VALUE or COLUMN!=VALUE",
                    code="filter-invalid",
                    filter=text,
                )
            )
        return cls(column.removesuffix("!").strip(), value.strip(), column.endswith("!"))


def apply_filters(
    header: Row, rows: list[Row], filters: Sequence[Filter], path: Path
) -> tuple[list[Row], list[Finding]]:
    """Return the rows that pass, and notes on the others. Raises LocalError.

    A row must pass the filters of every column. Of several values for one column, it needs one.
    """
    by_column, findings = dict[int, list[Filter]](), list[Finding]()
    for each in filters:
        by_column.setdefault(_column_of(header, each, path), []).append(each)
    for at, conditions in by_column.items():
        cells, title = Counter(row.text([at]) for row in rows), header.cells[at]
        has_codes = any(comparable(cell) not in ("yes", "no", "") for cell in cells)
        is_code = has_codes and all(len(each.value) <= 1 for each in conditions)
        same = fold if is_code else comparable  # J may mean junior, and N north
        wanted = {same(each.value) for each in conditions if not each.negated}
        unwanted = {same(each.value) for each in conditions if each.negated}
        keys = {cell: same(cell) for cell in cells}
        present = set(keys.values())
        findings += (
            _matches_nobody(title, each.value, cells)
            for each in conditions
            if same(each.value) not in present
        )
        out = {c for c, key in keys.items() if key in unwanted or (wanted and key not in wanted)}
        values = listing(
            (cell for cell, _ in cells.most_common() if cell in out), _MAX_VALUES_SHOWN
        )
        if rows and len(out) == len(cells):
            raise LocalError(
                Message(
                    f"{path}: --where leaves nobody: the column {title!r} has {values}",
                    code="filter-leaves-nobody",
                    column=title,
                    values=values,
                )
            )
        if count := sum(cells[cell] for cell in out):
            message = Message(
                f"--where leaves out {count:,} of {len(rows):,}, for whom {title!r} is {values}",
                code="filter-leaves-out",
                count=count,
                column=title,
            )
            findings.append(note(0, message))
        rows = [row for row in rows if row.text([at]) not in out]
    return rows, findings


def _matches_nobody(title: str, value: str, cells: Iterable[str]) -> Finding:
    values = listing(cells, _MAX_VALUES_SHOWN)
    message = Message(
        f"--where: nobody has {value!r} in the column {title!r}, only {values}",
        code="filter-value-unknown",
        value=value,
        column=title,
        values=values,
    )
    return note(0, message)


def find_lapsed(
    header: Row, rows: Sequence[Row], columns: Sequence[int], name: Sequence[int], today: date
) -> Iterator[Finding]:
    """Yield a note for each row in which one of these columns says that the membership is over."""
    flagged = set[int]()
    for at in (*columns, *name):
        title, key = header.cells[at], heading_key(header.cells[at])
        cells = Counter(row.cells[at] for row in rows if at < len(row.cells))
        is_lapsed = _MENTION.fullmatch if at in name else lapsed_test(title, today)
        lapsed = {cell for cell in cells if is_lapsed(fold(cell))}
        for row in rows if lapsed else ():
            cell = row.text([at])
            if cell not in lapsed or row.line in flagged:
                continue
            flagged.add(row.line)
            if _END_DATE.fullmatch(key) and not _LAPSED.fullmatch(fold(cell)):
                message = Message(
                    f"{row.text(name)!r} is imported, but {title!r} is in the past; delete the "
                    "line if they may not vote",
                    code="member-expired",
                    name=row.text(name),
                    column=title,
                )
            else:
                is_dated = _SHOULD_BE_NO.fullmatch(key) and fold(cell) not in _YES and "" in cells
                option = quote(f"{title}=" if is_dated else f"{title}!={cell}")
                message = Message(
                    f"{row.text(name)!r} is imported, but {title!r} is {cell!r}; to leave such "
                    f"members out, add --where {option}",
                    code="member-lapsed",
                    name=row.text(name),
                    column=title,
                    value=cell,
                )
            yield note(row.line, message)


def lapsed_test(title: str, today: date) -> Callable[[str], object]:
    """Return a test of whether a folded cell below this heading marks a former member."""
    heading = heading_key(title)
    if _SHOULD_BE_YES.fullmatch(heading):
        return lambda cell: not cell or cell in _NO or _LAPSED.fullmatch(cell)
    if _SHOULD_BE_NO.fullmatch(heading):
        return lambda cell: cell and cell not in _NO
    if _END_DATE.fullmatch(heading):
        return lambda cell: max(_readings(cell), default=today) < today or _LAPSED.fullmatch(cell)
    return lambda cell: _LAPSED.fullmatch(cell) or _MENTION.fullmatch(cell)


def _readings(text: str) -> Iterator[date]:
    """Yield the dates that a text can mean. 01/02/2027 has two."""
    orders = [(1, 2, 3)]
    if not (found := _ISO_DATE.match(text)):
        found = _LOCAL_DATE.match(text)
        orders = [(4, 3, 1)] if found and found[2] == "." else [(4, 3, 1), (4, 1, 3)]
    for order in orders:
        with suppress(ValueError):
            if found:
                yield date(*map(int, found.group(*order)))


def _column_of(header: Row, condition: Filter, path: Path) -> int:
    at = find_column(header, condition.column)
    if at is None:
        columns = listing(header.filled)
        raise LocalError(
            Message(
                f"{path}: --where: there is no column {condition.column!r}, only {columns}",
                code="filter-column-unknown",
                column=condition.column,
                columns=columns,
            )
        )
    return at


def comparable(value: str) -> str:
    """Return a value for comparing. A workbook's checkbox is TRUE, where a user types yes."""
    folded = fold(value)
    return "yes" if folded in _YES else "no" if folded in _NO else folded
