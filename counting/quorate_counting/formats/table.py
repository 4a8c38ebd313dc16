"""The table reader for ballot sheets and member lists: CSV, TSV and workbooks.

1. A table is the same rows of trimmed text in NFC, however it was saved.
2. Every row keeps the number of the line on which it begins, for messages.
3. Nothing is dropped here. The caller finds its header, and reports the titles and footers that it
   leaves out.
"""

import csv
import io
import re
import unicodedata
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from itertools import islice
from typing import NamedTuple

from quorate_counting.folding import fold as fold  # noqa: PLC0414
from quorate_counting.folding import heading_key as heading_key  # noqa: PLC0414
from quorate_counting.formats.table_limits import TableLimits
from quorate_counting.formats.text import InputError, as_utf8, refuse_other_formats
from quorate_counting.formats.workbook import LIMITS, is_workbook, read_workbook
from quorate_counting.vocabulary import Words

MAX_LINES = LIMITS.lines
MAX_HEADER_ROW = 30
"""The header is among the first rows: titles may stand above it."""
SPREADSHEET_ERROR = re.compile(r"#N/?[ADV]|#[^\sa-z]+[!?]|Err:\d+|=\S+")
"""What a spreadsheet leaves in a cell, in several languages: #N/A, #NV, #REF!, #NAME?, =A1&B1."""

_SEPARATORS = "\t;,|"
_NO_SEPARATOR = "\x1f"
_SEPARATOR_LINE = re.compile(r'"?sep=(.)"?[ ,;\t]*(?:\r\n?|\n)', re.IGNORECASE)  # Excel's
_SAMPLE_CHARS = 1 << 20
_SAMPLE_LINES = 200
_MAX_SHARED_ROWS = 50_000

_TOTAL = r"<rows.total>(?: <rows.counted>)?(?:\s*[:=(].*|\s+[0-9].*)?"
_REMARK = r"<rows.remark>|©|[-=_`*]{3}|# "
_STATED_COUNT = (
    r"(?:<rows.in_all>:? )?([0-9]{1,9}) <rows.counted>(?: <rows.found>)?\.?"
    r"|(?!<rows.single> [0-9])"  # `Member 7` names one
    r"(?:<rows.number_of> )?<rows.counted>(?: <rows.after_counted>)?\s*[:=]? ([0-9]{1,9})"
    r"|<rows.count>: ([0-9]{1,9})"
)


class Row(NamedTuple):
    """Cells, and the line that they begin on. Equal rows may share their list: never change it."""

    line: int
    cells: list[str]

    def text(self, places: Iterable[int]) -> str:
        """Return the non-empty cells of these columns, joined by spaces. One keeps its type."""
        found = [cell for c in places if c < len(self.cells) and (cell := self.cells[c])]
        return found[0] if len(found) == 1 else " ".join(found)

    @property
    def filled(self) -> list[str]:
        """The cells that are not empty."""
        return [cell for cell in self.cells if cell]


@dataclass(frozen=True, slots=True)
class Table:
    """A CSV file, or one sheet of a workbook.

    Attributes:
        rows: the rows that have something in a cell.
        empty_lines: the rows that have cells, all empty. A line without a separator has none.
        sheet: the sheet's name, or "" for CSV.
        guessed_encoding: the encoding, if the file does not show it.
        hides_rows: the workbook has hidden rows, which are read like the others.
    """

    rows: list[Row] = field(default_factory=list[Row])
    empty_lines: list[int] = field(default_factory=list[int])
    sheet: str = ""
    guessed_encoding: str = ""
    hides_rows: bool = False


def read_tables(  # noqa: PLR0913 - the file, and how to read it
    data: bytes,
    encoding: str | None = None,
    sheet: str = "",
    *,
    limits: TableLimits = LIMITS,
    leading_zeros: bool = True,
    one_column: bool = False,
) -> list[Table]:
    """Return the one table of a CSV file, or a workbook's sheets that are not empty.

    With `sheet`, return only the sheet of that name. With `leading_zeros`, an integer keeps the
    zeros that its format shows. With `one_column`, a line of CSV is one cell. Raises InputError.
    """
    if not is_workbook(data):
        if sheet:
            raise InputError("sheet", "it is not a workbook, so it has no sheets; omit --sheet")
        return [_read_csv(*as_utf8(data, encoding), limits, one_column=one_column)]
    book = read_workbook(data, limits, leading_zeros=leading_zeros)
    tables = list[Table]()
    for name, rows in book.sheets:
        if not sheet or fold(sheet) == fold(name):
            tables.append(table := Table(sheet=name, hides_rows=book.hides_rows))
            _add_rows(table, enumerate(rows, 1))
    if sheet and not tables:
        names = ", ".join(repr(each.name) for each in book.sheets)
        raise InputError("sheet", f"there is no sheet {sheet!r}; --sheet takes one of {names}")
    return [table for table in tables if table.rows] or [Table()]


def plain_digits(cell: str) -> str:
    """Return a folded cell without a number's formatting, as in `3.0`, `1 200` and `1.20E+02`.

    An exponent that hides digits stays, and so do marks that could mean thousands or decimals.
    """
    text = re.sub(r"(?<=[0-9]) (?=[0-9]{3}\b)", "", fold(cell))
    if found := re.fullmatch(r"([0-9])[.,]?([0-9]*)e\+0([0-9])", text):
        places = int(found[3])
        if places <= len(found[2]):
            text = f"{found[1]}{found[2][:places]}.{found[2][places:].rstrip('0') or 0}"
    return re.sub(r"(?<=[0-9])[.,]00?$", "", text)


class RowLabels:
    """Recognises the titles, totals and footers of a table. `words` says in which languages."""

    def __init__(self, words: Callable[[str], Words]) -> None:
        self._total = words(_TOTAL)
        self._remark = words(_REMARK)
        self._stated_count = words(_STATED_COUNT)

    def is_total(self, row: Row) -> bool:
        """Return whether a row begins with a label such as `Total`."""
        return next(filter(None, row.cells), "") in self._total

    def is_remark(self, row: Row) -> bool:
        """Return whether a row is about the table, such as `Exported on ...` or `12 members`."""
        filled = row.filled
        if self.is_total(row) or self.stated_count(row) is not None:
            return True
        return bool(self._remark.match(filled[0])) and (len(filled) <= 2 or ":" in filled[0])  # noqa: PLR2004

    def stated_count(self, row: Row) -> int | None:
        """Return the number of rows that a title or a footer claims, as in `Total: 12 members`."""
        text = " ".join(row.filled)
        found = self._stated_count.fullmatch(re.sub(r"(?<=[0-9])[,.](?=[0-9]{3}\b)", "", text))
        return int(found[1] or found[2] or found[3]) if found else None


_IN_ANY_LANGUAGE = RowLabels(Words)
is_total = _IN_ANY_LANGUAGE.is_total
is_remark = _IN_ANY_LANGUAGE.is_remark
stated_count = _IN_ANY_LANGUAGE.stated_count


def _read_csv(
    utf8: bytes, guessed_encoding: str, limits: TableLimits, *, one_column: bool
) -> Table:
    refuse_other_formats(utf8)
    if b"\0" in utf8:
        line = utf8.count(b"\n", 0, utf8.index(b"\0")) + 1
        raise InputError("format", "not a text file; save it as CSV", line)
    text = unicodedata.normalize("NFC", utf8.decode())
    declared = _SEPARATOR_LINE.match(text)
    separator = _NO_SEPARATOR if one_column else declared[1] if declared else _guess_separator(text)
    if max(text.count("\n"), text.count("\r")) > limits.lines:
        raise InputError("size", f"more than {limits.lines:,} lines; is it the right file?")
    if text.count(separator) > limits.cells:
        raise InputError("cells", f"more than {limits.cells:,} cells; delete unused columns")
    if declared:
        text = "\n" + text[declared.end() :]
    if '" ' in text:  # the parser refuses spaces after a closing quote
        text = re.sub(rf'" +(?=[\r\n{re.escape(separator)}]|\Z)', '"', text)
    table = Table(guessed_encoding=guessed_encoding)
    _add_rows(table, _parse_csv(text, separator))
    return table


def _parse_csv(text: str, separator: str) -> Iterator[tuple[int, list[str]]]:
    shared = dict[tuple[str, ...], list[str]]()  # a million ballots have few different rows
    line = 1
    try:
        reader = csv.reader(
            io.StringIO(text, newline=""), delimiter=separator, skipinitialspace=True, strict=True
        )
        for raw in reader:
            cells = list(map(str.strip, raw))
            if len(shared) == _MAX_SHARED_ROWS:
                shared.clear()
            yield line, shared.setdefault(tuple(cells), cells)
            line = reader.line_num + 1
    except (csv.Error, ValueError) as error:  # ValueError: a separator that cannot be one
        reason = f"not CSV ({error}); check for an unmatched quotation mark"
        raise InputError("csv", reason, line) from None


def _add_rows(table: Table, rows: Iterable[tuple[int, list[str]]]) -> None:
    for line, cells in rows:
        if any(cells):
            table.rows.append(Row(line, cells))
        elif len(cells) > 1:
            table.empty_lines.append(line)


def _guess_separator(text: str) -> str:
    """Return the separator that the most lines have, and have equally often, outside quotes."""
    bare = re.sub(r'"[^"]*"', "", text[:_SAMPLE_CHARS])
    lines = list(islice(filter(str.strip, bare.splitlines()), _SAMPLE_LINES))

    def evidence(separator: str) -> tuple[int, int, int]:
        counts = Counter(line.count(separator) for line in lines if separator in line)
        usual, agreeing = counts.most_common(1)[0] if counts else (0, 0)
        return counts.total(), agreeing, usual

    best = max(_SEPARATORS, key=evidence)
    if evidence(best)[0]:
        return best
    are_spaced = all(re.fullmatch(r" *[0-9]{1,4}(?: +[0-9]{1,2})+ *", line) for line in lines[1:])
    return " " if are_spaced and lines[1:] else ","
