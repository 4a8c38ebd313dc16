"""Reading the cells of .xlsx, .xls and .ods workbooks as text.

`table` calls `read_workbook`. An .xls file is passed on to `xls`. The other two formats are zip
archives of XML files, the "parts", and python-calamine reads them. It needs help in three ways:

1. It has no limits, and builds a sheet's whole rectangle in memory. So an archive is unpacked and
   measured here, and the library gets an uncompressed copy of exactly what was measured.
2. It reads an error such as `#N/A`, and a formula that was never calculated, as an empty cell. On a
   ballot that would be a valid answer. So the copy has them as text, as a CSV export would.
3. It ignores number formats. So the copy has a number such as 00042 as text; see `number_formats`.

An .xlsx file stores most texts once, in a table of "shared texts" to which its cells refer. An .ods
file stores equal rows or cells once, with a number of repetitions. Either way a small file can fill
much memory, so both are measured as if they were written out.
"""

import io
import re
import zipfile
import zlib
from collections.abc import Generator, Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import NamedTuple

from quorate_counting.formats.number_formats import (
    NumberCell,
    pad_ods,
    pad_xlsx,
    read_xlsx_widths,
    restore_percent,
)
from quorate_counting.formats.table_limits import TableLimits, WorkbookBudget, too_large
from quorate_counting.formats.text import InputError, clean, trim, unsupported

MAX_UNPACKED_BYTES = 256 << 20
MAX_CELLS = 50_000_000
"""The most cells in the rectangles from A1 to the last cell of each sheet, together."""
LIMITS = TableLimits(
    lines=5_000_000,
    cells=MAX_CELLS,
    unpacked_bytes=MAX_UNPACKED_BYTES,
    text_bytes=4 * MAX_UNPACKED_BYTES,
)
_MAX_CACHED_TEXTS = 4096
_MAX_PARTS = 10_000
_SHORT_TEXT_BYTES = 100
"""Shared texts up to this size are not added up, since the limit on cells bounds them."""
_CHUNK_BYTES = 1 << 20
_LETTERS_IN_ALPHABET = 26
_ENCRYPTED = "EncryptedPackage".encode("utf-16-le")
"""The name of a stream that an .xlsx file has only if it has a password."""
_ZIP = b"PK\3\4"
_COMPOUND_FILE = b"\xd0\xcf\x11\xe0"
"""The container of .xls, and of an .xlsx that has a password."""

_ROW_END = re.compile(rb"</(?:\w+:)?(?:table-)?row>")
_XLSX_ROW = re.compile(rb"""<(?:\w+:)?row\b(?:[^<>]*?\sr=["']([0-9]{1,12}))?""")
_UNPLACED_CELL = re.compile(rb"c(?! r=)(?<=[<:]c)(?=[\s>/])(?![^<>]*?\br=)")
"""A cell without an address such as `r="B7"`. It follows the cell before it."""
# The next two patterns also match a cell without a value, and then leave their last group empty.
# A pattern that failed there would be slow, as it would reread the tag from each further attribute.
_PLACED_CELL = re.compile(rb"""r=["']([A-Za-z]{1,9})([0-9]{1,12})["'][^<>/]*(>?)""")
"""A cell with an address. The groups are its column, its row, and `>` if it has content."""
_SHARED_TEXT = re.compile(rb"""t=["']s["'][^<>]*(?:>\s*<(?:\w+:)?v>([0-9]{1,9})<)?""")
"""A cell that refers to a shared text. The group is the text's index."""
_SHARED_END = re.compile(rb"</(?:\w+:)?si>")
_UNCALCULATED = re.compile(
    rb'<c (r="\w+")(?![^<>]*t="str")[^<>]*><f\b[^<>]*(?:/>|>[^<>]*</f>)(?:<v ?/>|<v></v>)?</c>'
)
"""A cell with a formula, `<f>`, but no saved value, `<v>`."""
_ODS_ERROR = re.compile(rb'<table:table-cell [^<>]*calcext:value-type="error"[^<>]*>')
_ODS_VALUE = re.compile(rb' (?:office|calcext):(?:value-type|value|string-value)="[^"]*"')
_ODS_ROWS = re.compile(rb'rows-repeated="([0-9]{1,12})"')
_ODS_COLUMNS = re.compile(rb'columns-repeated="([0-9]{1,12})"[^<>]*>?')
_ODS_SPACES = re.compile(rb'text:c="([0-9]{1,12})"')
_HIDDEN_ROW = re.compile(
    rb'row (?:(?!row )[^<>])*(?:hidden="(?:1|true)"|visibility="(?:filter|collapse)")'
)


class Worksheet(NamedTuple):
    """A sheet's name and its rows, from row 1 and column A."""

    name: str
    rows: list[list[str]]


class Workbook(NamedTuple):
    """The visible sheets, and whether any sheet has hidden rows. Those are read like others."""

    sheets: list[Worksheet]
    hides_rows: bool


def is_workbook(data: bytes) -> bool:
    """Return whether a file has the container of a workbook."""
    return data.startswith((_ZIP, _COMPOUND_FILE))


def read_workbook(
    data: bytes, limits: TableLimits = LIMITS, *, leading_zeros: bool = True
) -> Workbook:
    """Return the cells of a workbook, trimmed and in NFC. Raises InputError.

    A number is a `NumberCell`. With `leading_zeros` formats are read too: an integer keeps the
    zeros that it shows, and a percentage is a `PercentCell`.
    """
    if data.startswith(_ZIP):
        copy, hides_rows = _copy_within_limits(data, limits, leading_zeros=leading_zeros)
        return Workbook(_read_sheets(copy), hides_rows)
    from quorate_counting.formats.xls import read_xls  # noqa: PLC0415 - slow to import, and rare

    with _translate_library_errors(is_encrypted=_ENCRYPTED in data):
        sheets = read_xls(data, WorkbookBudget(limits, len(data)), leading_zeros=leading_zeros)
        worksheets = [
            Worksheet(name, _convert_rows(rows, empty_columns=0)) for name, rows in sheets
        ]
        return Workbook(worksheets, hides_rows=False)


def _read_sheets(file: io.BytesIO) -> list[Worksheet]:
    """Return the visible worksheets of an .xlsx or .ods file that has been measured."""
    import python_calamine as calamine  # noqa: PLC0415 - auditors and nodes do without it

    with _translate_library_errors(), calamine.CalamineWorkbook.from_filelike(file) as book:
        file.close()  # the library has copied it
        worksheets = list[Worksheet]()
        for metadata in book.sheets_metadata:
            is_visible = metadata.visible == calamine.SheetVisibleEnum.Visible
            if not is_visible or metadata.typ != calamine.SheetTypeEnum.WorkSheet:
                continue
            sheet = book.get_sheet_by_name(metadata.name)
            rows = list[list[str]]()
            if sheet.start:  # an empty sheet has no first cell
                _, first_column = sheet.start
                rows = _convert_rows(sheet.iter_rows(), empty_columns=first_column)
            worksheets.append(Worksheet(sheet.name, rows))
        return worksheets


@contextmanager
def _translate_library_errors(*, is_encrypted: bool = False) -> Generator[None]:
    """Turn whatever a library raises for a workbook into InputError."""
    try:
        yield
    except (InputError, KeyboardInterrupt, SystemExit):
        raise
    except BaseException as error:  # a panic in Rust is no Exception
        if is_encrypted or re.search("(?i)password|encrypted", repr(error)):
            reason = "the workbook has a password; save it without one"
            raise InputError("workbook", reason) from None
        raise _damaged_error() from error


def _convert_rows(rows: Iterable[Sequence[object]], empty_columns: int) -> list[list[str]]:
    """Return rows as text, after the empty columns on the left. Equal neighbours share a list."""
    as_text = _Texts().__getitem__
    margin = [""] * empty_columns
    text_rows = list[list[str]]()
    for row in rows:
        cells = margin + list(map(as_text, row))
        if text_rows and text_rows[-1] == cells:
            cells = text_rows[-1]
        text_rows.append(cells)
    return text_rows


class _Texts(dict[object, str]):
    """A cache of each value's text. Ballots have many cells, and few different values."""

    def __missing__(self, value: object) -> str:
        if type(value) is str:
            text = restore_percent(trim(clean(value)))
        elif type(value) is float:  # with the digits that a spreadsheet shows
            text = NumberCell(f"{value:.15g}")
        elif type(value) is bool:
            text = str(value).upper()
        else:
            text = str(value)
        # 0 and 1 are not cached: as keys they equal False and True, which have other texts.
        if len(self) < _MAX_CACHED_TEXTS and value not in (0, 1):
            self[value] = text
        return text


def _copy_within_limits(
    data: bytes, limits: TableLimits, *, leading_zeros: bool
) -> tuple[io.BytesIO, bool]:
    """Return an uncompressed copy for the library, and whether it has hidden rows."""
    parts = dict(_unpack(data, limits.unpacked_bytes))
    budget = WorkbookBudget(limits, sum(map(len, parts.values())))
    shared_text_sizes = _measure_shared_texts(parts.get("xl/sharedStrings.xml", b""))
    padded_widths = read_xlsx_widths(parts.get("xl/styles.xml", b"")) if leading_zeros else {}

    copy = io.BytesIO()
    hides_rows = False
    with zipfile.ZipFile(copy, "w") as archive:
        while parts:
            name, part = parts.popitem()  # which frees each part once it is copied
            chunks = _split(part, _ROW_END, _CHUNK_BYTES)
            if name == "content.xml":  # all sheets of an .ods file
                _measure_ods(part, budget)
                hides_rows = hides_rows or _has_hidden_row(part, attribute=b"visibility=")
                chunks = map(_ods_errors_as_text, chunks)
                if leading_zeros:
                    chunks = map(pad_ods, chunks)
            elif b"sheetData" in part:  # one sheet of an .xlsx file
                _measure_xlsx(part, shared_text_sizes, budget)
                hides_rows = hides_rows or _has_hidden_row(part, attribute=b"hidden=")
                chunks = (pad_xlsx(_xlsx_errors_as_text(chunk), padded_widths) for chunk in chunks)
            with archive.open(name, "w") as stream:
                stream.writelines(chunks)
    copy.seek(0)
    return copy, hides_rows


def _has_hidden_row(xml: bytes, attribute: bytes) -> bool:
    # Looking for the attribute is faster than the pattern, and most sheets lack it.
    return attribute in xml and _HIDDEN_ROW.search(xml) is not None


def _measure_shared_texts(xml: bytes) -> dict[int, int]:
    """Return the sizes of the long texts in an .xlsx file's table of shared texts, by index."""
    sizes = dict[int, int]()
    start = xml.find(b"si>")
    for index, end_tag in enumerate(_SHARED_END.finditer(xml)):
        size = end_tag.start() - start
        if size > _SHORT_TEXT_BYTES:
            sizes[index] = size
        start = end_tag.start()
    return sizes


def _split(xml: bytes, end: re.Pattern[bytes], min_bytes: int = 0) -> Iterator[bytes]:
    """Yield pieces of at least `min_bytes` that close with `end`, and then the rest."""
    start = 0
    while match := end.search(xml, start + min_bytes):
        yield xml[start : match.end()]
        start = match.end()
    yield xml[start:]


def _unpack(data: bytes, max_bytes: int) -> Iterator[tuple[str, bytes]]:
    """Yield the parts that can hold cells, each no longer than the archive declares."""
    try:
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            parts = archive.infolist()
            names = archive.namelist()
            if sum(part.file_size for part in parts) > max_bytes:
                raise too_large(f"unpacks to more than {max_bytes >> 20} MiB")
            if len(parts) > _MAX_PARTS:
                raise too_large(f"has more than {_MAX_PARTS:,} parts")
            if not {"xl/workbook.xml", "content.xml"} & set(names):
                raise unsupported(_name_archive_format(names))
            for part in parts:
                if part.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                    raise _damaged_error()
                if part.filename.endswith((".xml", ".rels", "mimetype")):
                    with archive.open(part) as stream:
                        yield part.filename, stream.read(part.file_size)
    except InputError:
        raise
    except (zipfile.BadZipFile, zlib.error, EOFError, RuntimeError, ValueError) as error:
        raise _damaged_error() from error


def _name_archive_format(names: list[str]) -> str:
    """Return what a zip archive with these parts is, for a message."""
    formats_by_part = {
        "word/document.xml": "a Word document",
        "xl/workbook.bin": "a binary workbook (.xlsb)",
        "Index/Document.iwa": "a document of Apple's Numbers",
    }
    for name in names:
        if name in formats_by_part:
            return formats_by_part[name]
    return "an archive (zip)"


def _measure_xlsx(sheet: bytes, shared_text_sizes: dict[int, int], budget: WorkbookBudget) -> None:
    """Add a sheet's rectangle, and the long shared texts in its cells, to the budget."""
    height = 0
    width = 0
    for chunk in _split(sheet, _ROW_END, _CHUNK_BYTES):
        cells = _PLACED_CELL.findall(chunk)
        column_names = {column for column, _, has_value in cells if has_value}
        row_numbers = {row for _, row, has_value in cells if has_value}
        if row_numbers:
            last_row = max(map(int, row_numbers))
            last_column = max(map(_column_number, column_names))
            height = max(height, last_row)
            width = max(width, last_column)
        if shared_text_sizes:
            indexes = filter(None, _SHARED_TEXT.findall(chunk))
            budget.add_text(sum(shared_text_sizes.get(int(index), 0) for index in indexes))

    if _UNPLACED_CELL.search(sheet):
        # Cells and rows without an address follow the one before, so the size must be estimated.
        # At worst, the row with the most such cells has them after the last placed column.
        line = 0
        for row_tag in _XLSX_ROW.finditer(sheet):
            line = int(row_tag[1]) if row_tag[1] else line + 1
            height = max(height, line)
        width += max(len(_UNPLACED_CELL.findall(row)) for row in _split(sheet, _ROW_END))
    budget.add_sheet(height, width)


def _xlsx_errors_as_text(sheet: bytes) -> bytes:
    """Return a sheet whose errors (`t="e"`) and uncalculated formulas are text (`t="str"`)."""
    if b"<f" in sheet:
        sheet = _UNCALCULATED.sub(rb'<c \1 t="str"><v>#FORMULA?</v></c>', sheet)
    return sheet.replace(b' t="e"', b' t="str"')


def _column_number(letters: bytes) -> int:
    """Return the number of a column: 1 for A, 27 for AA."""
    number = 0
    for letter in letters.upper():
        number = number * _LETTERS_IN_ALPHABET + letter - ord("A") + 1
    return number


def _measure_ods(content: bytes, budget: WorkbookBudget) -> None:
    """Add the sheets to the budget, with their repeated rows and cells."""
    line = 0
    height = 0
    width = 0
    expansion_bytes = 0  # the text that repetitions add to what the file stores
    for piece in _split(content, _ROW_END):
        if b"<table:table " in piece:  # the next sheet begins
            budget.add_sheet(height, width)
            line = 0
            height = 0
            width = 0
        repetitions = sum(map(int, _ODS_ROWS.findall(piece))) or 1
        line += repetitions

        # Empty rows, and the empty cells after a row's last value, are never loaded.
        last_value = piece.rfind(b"office:value")
        if last_value < 0:
            continue
        # Cut out the row from its opening tag to the end of its last cell with a value.
        row = piece[piece.find(b"<table:table-row") : piece.find(b"table:table-cell", last_value)]
        cell_count, text_bytes = _measure_ods_row(row)
        height = line
        width = max(width, cell_count)
        expansion_bytes += repetitions * text_bytes - len(row)
    budget.add_sheet(height, width)
    budget.add_text(expansion_bytes)


def _measure_ods_row(row: bytes) -> tuple[int, int]:
    """Return a row's cells and bytes, once its repeated cells and spaces are written out."""
    cell_count = row.count(b"<table:table-cell") + row.count(b"<table:covered-table-cell")
    text_bytes = len(row) + sum(map(int, _ODS_SPACES.findall(row)))
    for repeated_cell in _ODS_COLUMNS.finditer(row):
        further_copies = int(repeated_cell[1]) - 1
        cell_count += further_copies
        if not repeated_cell[0].endswith(b"/>"):
            # The cell is not empty, so each copy has its content too.
            content_end = row.find(b"</table:table-cell>", repeated_cell.end())
            text_bytes += further_copies * len(row[repeated_cell.end() : content_end])
    return cell_count, text_bytes


def _ods_errors_as_text(content: bytes) -> bytes:
    """Return sheets whose errors are text cells."""
    if b'value-type="error"' not in content:
        return content

    def rewrite_tag(tag: re.Match[bytes]) -> bytes:
        open_tag = _ODS_VALUE.sub(b"", tag[0].removesuffix(b">"))
        return open_tag + b' office:value-type="string">'

    return _ODS_ERROR.sub(rewrite_tag, content)


def _damaged_error() -> InputError:
    reason = "this is a damaged workbook, or another kind of document; save it as CSV or .xlsx"
    return InputError("workbook", reason)
