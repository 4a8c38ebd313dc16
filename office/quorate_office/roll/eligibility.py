"""Which rows of a member list are voters: the officer's filters, and signs of lapsed members.

Only a filter leaves anybody out. Who may vote is for the statutes to say, so a lapsed member is
flagged and imported. For those who have plainly left or died, a form proposes the filter.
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
from quorate_counting.vocabulary import ExactWords, Headings, Words, position_in
from quorate_office.roll.columns import find_column
from quorate_office.roll.findings import Finding, note

_FILTER_YES = ExactWords("1|x|<import.yes>")
_FILTER_NO = ExactWords("0|<import.no>")
"""A script's filter must keep leaving out the same members, so these words are frozen."""
_YES = Words("1|x|<import.yes>|<answers.yes>|<marks.ticked>")
_NO = Words("0|<import.no>|<answers.no>|<marks.unticked>")
_LAPSED = Words(r"<statuses.lapsed_start>\b(?!.*@).{0,20}|<statuses.lapsed>")
_MENTION = Words(r"(?!.*@).*(?:\b<statuses.mention>\b|†).*")
"""Words that mark a former member anywhere in a remark, or in the name."""
_SHOULD_BE_YES = Headings("<status_headings.should_be_yes>[0-9]*")
_SHOULD_BE_NO = Headings("<status_headings.should_be_no>")
_END_DATE = Headings("<status_headings.end_date>")
_LEFT_HEADING = Headings("<status_headings.left>")
_ACTIVE_HEADING = Headings("<status_headings.active>")
_STATUS_HEADING = Headings("<status_headings.status>")
_OF_SOMETHING_ELSE = Words("<statuses.of_something_else>")
_WHEN = r"(?:[\W\d]|\b(?:<statuses.when>|<numbers.months>)\b){0,30}"
_DEAD = Words("<statuses.dead>|†")
_LEFT = Words(
    rf"{_WHEN}(?:<statuses.dead>|†|<statuses.left>){_WHEN}(?:(?<=[-,;:(] )\w.*|(?<=\()\w.*)?"
    rf"|†{_WHEN}"
)
"""A cell that says it of the member. "Resigned as treasurer" and "wife died" do not."""
_LEFT_STATUS = Words(f"<statuses.ended>{_WHEN}")
"""Under another heading, these may describe a flat or a newsletter."""
_RETURNED = Words("<statuses.returned>")
_DEAD_NAME = Words(r"(?!.*<statuses.heirs>).*(?:†|[-,(] ?<statuses.dead>\b).*")
_MONTH_OF_YEAR = Words(
    r"\b(?:(<numbers.months>)|([0-9]{1,2})(?=[./]))\W+"
    r"(?:[0-9]{1,2}\W+|<statuses.when> )?([0-9]{4})"
)
_ISO_DATE = re.compile(r"([0-9]{4})[-/]([0-9]{2})[-/]([0-9]{2})(?![0-9])")
_LOCAL_DATE = re.compile(r"([0-9]{1,2})([-./])([0-9]{1,2})\2([0-9]{4})\b")
_DATED = re.compile(r"\b(?:19(?!00)|20)[0-9]{2}\b|\b0?[1-9][0-9]?[./][0-9]{1,2}[./][0-9]{2}\b")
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
    header: Row,
    rows: list[Row],
    filters: Sequence[Filter],
    path: Path,
    reasons: dict[int, tuple[str, str]] | None = None,
) -> tuple[list[Row], list[Finding]]:
    """Return the rows that pass, and notes on the others. Raises LocalError.

    A row must pass the filters of every column. Of several values for one column, it needs one.
    `reasons` gets the heading and the cell that leave out each line.
    """
    by_column = dict[int, list[Filter]]()
    findings = list[Finding]()
    for each in filters:
        by_column.setdefault(_column_of(header, each, path), []).append(each)
    for at, conditions in by_column.items():
        cells = Counter(row.text([at]) for row in rows)
        title = header.cells[at]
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
        if reasons is not None:
            reasons.update((r.line, (title, r.text([at]))) for r in rows if r.text([at]) in out)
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
        title = header.cells[at]
        key = heading_key(header.cells[at])
        cells = Counter(row.cells[at] for row in rows if at < len(row.cells))
        is_lapsed = _MENTION.fullmatch if at in name else lapsed_test(title, today)
        has_left = former_test(title, today, is_name=at in name)
        lapsed = set[str]()
        for cell in cells:
            text = fold(cell)
            if is_lapsed(text) or has_left(text):
                lapsed.add(cell)
        is_about_leaving = _SHOULD_BE_NO.fullmatch(key) or _LEFT_HEADING.fullmatch(key)
        # `--where Left=` would also leave out whoever has "no" or a later day there.
        has_only_leavers = is_about_leaving and cells.keys() - lapsed == {""}
        for row in rows if lapsed else ():
            cell = row.text([at])
            if cell not in lapsed or row.line in flagged:
                continue
            flagged.add(row.line)
            is_dated = has_only_leavers and cell not in _YES
            option = quote(f"{title}=" if is_dated else f"{title}!={cell}")
            if _END_DATE.fullmatch(key) and not _LAPSED.fullmatch(fold(cell)):
                message = Message(
                    f"{row.text(name)!r} is imported, but {title!r} is in the past; delete the "
                    f"line if they may not vote, or add --where {option}",
                    code="member-expired",
                    name=row.text(name),
                    column=title,
                )
            else:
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
    """Return a test of whether a folded cell below this heading casts doubt on a membership."""
    heading = heading_key(title)
    if _SHOULD_BE_YES.fullmatch(heading):
        return lambda cell: not cell or cell in _NO or _LAPSED.fullmatch(cell)
    if _SHOULD_BE_NO.fullmatch(heading):
        return lambda cell: cell and cell not in _NO
    if _END_DATE.fullmatch(heading):
        return lambda cell: max(_readings(cell), default=today) < today or _LAPSED.fullmatch(cell)
    return lambda cell: _LAPSED.fullmatch(cell) or _MENTION.fullmatch(cell)


def former_test(title: str, today: date, *, is_name: bool = False) -> Callable[[str], object]:
    """Return a test of whether a folded cell plainly says that its member has left or died.

    Unpaid fees, a suspension and a resignation for a later day do not.
    """
    heading = heading_key(title)
    is_flag = _LEFT_HEADING.fullmatch(heading)
    is_active = _ACTIVE_HEADING.fullmatch(heading)
    is_status = is_flag or _STATUS_HEADING.fullmatch(heading)
    is_own = not _OF_SOMETHING_ELSE.search(title)

    def has_left(cell: str) -> bool:
        is_marked = (
            (is_flag and (cell in _YES or _DATED.search(cell)))
            or (is_active and cell in _NO)
            or (is_status and _LEFT_STATUS.fullmatch(cell))
            or (is_own and _LEFT.fullmatch(cell) and not _OF_SOMETHING_ELSE.search(cell))
        )
        if not is_marked or _RETURNED.search(cell):
            return False
        return bool(_DEAD.search(f"{title} {cell}")) or not _is_ahead(cell, today)

    return _DEAD_NAME.fullmatch if is_name else has_left


def _is_ahead(cell: str, today: date) -> bool:
    """Return whether a cell may name a day that is not over."""
    cell = re.sub(r"\b([0-9]{1,2}[./][0-9]{1,2}[./])([0-4][0-9])\b", r"\g<1>20\2", cell)
    days = [day for at in re.finditer(r"\b[0-9]", cell) for day in _readings(cell[at.start() :])]
    if not days and (month := _MONTH_OF_YEAR.search(cell)) and int(month[3]) == today.year:
        number = int(month[2]) if month[2] else position_in("numbers.months", month[1])
        if number >= today.month:
            return True
    years = map(int, re.findall(r"\b[0-9]{4}\b", cell))
    return any(day >= today for day in days) or any(year > today.year for year in years)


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
    return "yes" if folded in _FILTER_YES else "no" if folded in _FILTER_NO else folded
