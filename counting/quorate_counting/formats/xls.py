"""Reading the binary workbooks of Excel 97 to 2003, with xlrd.

python-calamine cannot measure such a sheet before it fills the whole rectangle, and reports
neither errors nor number formats.
"""

import io
from collections.abc import Iterator, Sequence

import xlrd
from xlrd.book import Book
from xlrd.sheet import Cell, Sheet

from quorate_counting.formats.number_formats import PERCENT, padded_width, tag_percent
from quorate_counting.formats.table_limits import WorkbookBudget

_END_OF_DATES = 2_957_000  # in the year 9995


def read_xls(
    data: bytes, budget: WorkbookBudget, *, leading_zeros: bool
) -> Iterator[tuple[str, Iterator[list[object]]]]:
    """Yield each visible sheet's name and values. A damaged file can raise any exception."""
    book = xlrd.open_workbook(
        file_contents=data,
        logfile=io.StringIO(),
        formatting_info=True,
        on_demand=True,
        ragged_rows=True,
        ignore_workbook_corruption=True,  # PHP's exporters write overlapping sectors
    )
    formats = (book.format_map[style.format_key].format_str for style in book.xf_list)
    widths = [padded_width(each or "") for each in formats] if leading_zeros else []
    for at in range(book.nsheets):
        sheet = book.sheet_by_index(at)
        book.unload_sheet(at)
        if not sheet.visibility:
            yield sheet.name, _rows(sheet, budget, book, widths)


def _rows(
    sheet: Sheet, budget: WorkbookBudget, book: Book, widths: Sequence[int]
) -> Iterator[list[object]]:
    unfilled = bytes((xlrd.XL_CELL_EMPTY, xlrd.XL_CELL_BLANK))
    lengths = [len(bytes(sheet.row_types(at)).rstrip(unfilled)) for at in range(sheet.nrows)]
    height = max((line for line, length in enumerate(lengths, 1) if length), default=0)
    width = max(lengths, default=0)
    budget.add_sheet(height, width)
    for at, length in enumerate(lengths[:height]):
        row = [_value(cell, book, widths) for cell in sheet.row_slice(at, 0, length)]
        budget.add_text(sum(len(each) for each in row if isinstance(each, str)))
        yield [*row, *[""] * (width - length)]


def _value(cell: Cell, book: Book, widths: Sequence[int]) -> object:
    value = cell.value
    style = cell.xf_index or 0
    if isinstance(value, str):
        return value
    if cell.ctype == xlrd.XL_CELL_ERROR:
        return "#VALUE!"
    if cell.ctype == xlrd.XL_CELL_BOOLEAN:
        return bool(value)
    if cell.ctype == xlrd.XL_CELL_DATE and 0 <= value < _END_OF_DATES:
        moment = xlrd.xldate_as_datetime(value, book.datemode)
        return moment.time() if value < 1 else moment if value % 1 else moment.date()
    width = widths[style] if style < len(widths) else 0
    if width == PERCENT:
        return tag_percent(value)
    return f"{value:0{width}.0f}" if width and not value % 1 else value
