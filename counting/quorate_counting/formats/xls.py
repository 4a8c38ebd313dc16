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

_END_OF_DATES = 2_957_000
"""A date is a number of days. This one is in the year 9995, shortly before Python's dates end."""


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
    widths = list[int]()  # the `padded_width` of each cell style, by the style's index
    if leading_zeros:
        for style in book.xf_list:
            number_format = book.format_map[style.format_key].format_str
            widths.append(padded_width(number_format or ""))
    for index in range(book.nsheets):
        sheet = book.sheet_by_index(index)
        book.unload_sheet(index)
        if not sheet.visibility:  # xlrd has 0 for a visible sheet
            yield sheet.name, _read_rows(sheet, budget, book, widths)


def _read_rows(
    sheet: Sheet, budget: WorkbookBudget, book: Book, widths: Sequence[int]
) -> Iterator[list[object]]:
    """Yield a sheet's rows up to its last value, all of one width, within the budget."""
    unfilled_types = bytes((xlrd.XL_CELL_EMPTY, xlrd.XL_CELL_BLANK))
    # The length of each row, without the unfilled cells at its end.
    lengths = [
        len(bytes(sheet.row_types(index)).rstrip(unfilled_types)) for index in range(sheet.nrows)
    ]
    height = max((line for line, length in enumerate(lengths, 1) if length), default=0)
    width = max(lengths, default=0)
    budget.add_sheet(height, width)

    for index, length in enumerate(lengths[:height]):
        row = [_read_value(cell, book, widths) for cell in sheet.row_slice(index, 0, length)]
        budget.add_text(sum(len(value) for value in row if isinstance(value, str)))
        padding = [""] * (width - length)
        yield [*row, *padding]


def _read_value(cell: Cell, book: Book, widths: Sequence[int]) -> object:
    """Return a cell's value. A number becomes text if its format pads it or is a percentage."""
    value = cell.value
    style = cell.xf_index or 0
    if isinstance(value, str):
        return value
    if cell.ctype == xlrd.XL_CELL_ERROR:
        return "#VALUE!"
    if cell.ctype == xlrd.XL_CELL_BOOLEAN:
        return bool(value)
    if cell.ctype == xlrd.XL_CELL_DATE and 0 <= value < _END_OF_DATES:
        return _read_date(value, book)

    width = widths[style] if style < len(widths) else 0
    if width == PERCENT:
        return tag_percent(value)
    if width and value % 1 == 0:
        return f"{value:0{width}.0f}"
    return value


def _read_date(days: float, book: Book) -> object:
    """Return a time of day, a date, or both. The fraction of `days` is the time."""
    timestamp = xlrd.xldate_as_datetime(days, book.datemode)
    if days < 1:
        return timestamp.time()
    if days % 1 == 0:
        return timestamp.date()
    return timestamp
