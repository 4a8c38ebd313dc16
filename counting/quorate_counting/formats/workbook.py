"""Reading the cells of .xlsx, .xls and .ods workbooks as text.

python-calamine reads .xlsx and .ods. It needs help in two ways:

1. It has no limits, and builds a sheet's whole rectangle in memory. So an archive is unpacked and
   measured here, and the library gets an uncompressed copy of exactly what was measured.
2. It reads an error such as `#N/A`, and a formula that was never calculated, as an empty cell. On a
   ballot that would be a valid answer. So the copy has them as text, as a CSV export would.
"""

import io
import re
import unicodedata
import zipfile
import zlib
from collections.abc import Generator, Iterable, Iterator, Sequence
from contextlib import contextmanager
from itertools import chain, pairwise
from typing import NamedTuple

from quorate_counting.formats.number_formats import (
    NumberCell,
    pad_ods,
    pad_xlsx,
    restore_percent,
    xlsx_widths,
)
from quorate_counting.formats.table_limits import TableLimits, WorkbookBudget, too_large
from quorate_counting.formats.text import InputError, unsupported

MAX_UNPACKED_BYTES = 256 << 20
MAX_CELLS = 50_000_000
"""In the rectangles from A1 to the last cell of each sheet."""
LIMITS = TableLimits(5_000_000, MAX_CELLS, MAX_UNPACKED_BYTES, 4 * MAX_UNPACKED_BYTES)
_MAX_KEPT_TEXTS = 4096
_MAX_PARTS = 10_000
_SHORT_TEXT_BYTES = 100  # the limit on cells bounds these
_CHUNK_BYTES = 1 << 20
_ENCRYPTED = "EncryptedPackage".encode("utf-16-le")
_ZIP = b"PK\3\4"
_COMPOUND_FILE = b"\xd0\xcf\x11\xe0"

_ROW_END = re.compile(rb"</(?:\w+:)?(?:table-)?row>")
_XLSX_ROW = re.compile(rb"""<(?:\w+:)?row\b(?:[^<>]*?\sr=["']([0-9]{1,12}))?""")
_UNPLACED_CELL = re.compile(rb"c(?! r=)(?<=[<:]c)(?=[\s>/])(?![^<>]*?\br=)")
# The last group of these two is empty for a cell without a value. A pattern that failed there would
# read the rest of the tag again from each further attribute.
_PLACED_CELL = re.compile(rb"""r=["']([A-Za-z]{1,9})([0-9]{1,12})["'][^<>/]*(>?)""")
_SHARED_TEXT = re.compile(rb"""t=["']s["'][^<>]*(?:>\s*<(?:\w+:)?v>([0-9]{1,9})<)?""")
_SHARED_END = re.compile(rb"</(?:\w+:)?si>")
_UNCALCULATED = re.compile(
    rb'<c (r="\w+")(?![^<>]*t="str")[^<>]*><f\b[^<>]*(?:/>|>[^<>]*</f>)(?:<v ?/>|<v></v>)?</c>'
)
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
        copy, hides_rows = _checked_copy(data, limits, leading_zeros=leading_zeros)
        return Workbook(_read_sheets(copy), hides_rows)
    from quorate_counting.formats.xls import read_xls  # noqa: PLC0415 - slow to import, and rare

    with _library_errors(is_encrypted=_ENCRYPTED in data):
        sheets = read_xls(data, WorkbookBudget(limits, len(data)), leading_zeros=leading_zeros)
        return Workbook([Worksheet(name, _as_rows(rows, 0)) for name, rows in sheets], False)


def _read_sheets(file: io.BytesIO) -> list[Worksheet]:
    import python_calamine as calamine  # noqa: PLC0415 - auditors and nodes do without it

    with _library_errors(), calamine.CalamineWorkbook.from_filelike(file) as book:
        file.close()  # the library has copied it
        sheets = (
            book.get_sheet_by_name(sheet.name)
            for sheet in book.sheets_metadata
            if sheet.visible == calamine.SheetVisibleEnum.Visible
            and sheet.typ == calamine.SheetTypeEnum.WorkSheet
        )
        return [
            Worksheet(each.name, _as_rows(each.iter_rows(), each.start[1]) if each.start else [])
            for each in sheets
        ]


@contextmanager
def _library_errors(*, is_encrypted: bool = False) -> Generator[None]:
    try:
        yield
    except (InputError, KeyboardInterrupt, SystemExit):
        raise
    except BaseException as error:  # a panic in Rust is no Exception
        if is_encrypted or re.search("(?i)password|encrypted", repr(error)):
            reason = "the workbook has a password; save it without one"
            raise InputError("workbook", reason) from None
        raise _damaged() from error


def _as_rows(rows: Iterable[Sequence[object]], empty_columns: int) -> list[list[str]]:
    """Return rows as text, after the empty columns on the left. Equal neighbours share a list."""
    as_text = _Texts().__getitem__
    margin = [""] * empty_columns
    found = list[list[str]]()
    for row in rows:
        cells = margin + list(map(as_text, row))
        found.append(found[-1] if found and found[-1] == cells else cells)
    return found


class _Texts(dict[object, str]):
    """The text of each value. Ballots have many cells and few values, so the first are kept."""

    def __missing__(self, value: object) -> str:
        if type(value) is str:
            text = restore_percent(unicodedata.normalize("NFC", value).strip())
        elif type(value) is float:  # with the digits that a spreadsheet shows
            text = NumberCell(f"{value:.15g}")
        else:
            text = str(value).upper() if type(value) is bool else str(value)
        if len(self) < _MAX_KEPT_TEXTS and value not in (0, 1):  # as keys, these equal booleans
            self[value] = text
        return text


def _checked_copy(
    data: bytes, limits: TableLimits, *, leading_zeros: bool
) -> tuple[io.BytesIO, bool]:
    """Return an uncompressed copy for the library, and whether it has hidden rows."""
    copy = io.BytesIO()
    hides_rows = False
    parts = dict(_unpack(data, limits.unpacked_bytes))
    budget = WorkbookBudget(limits, sum(map(len, parts.values())))
    texts = parts.get("xl/sharedStrings.xml", b"")
    ends = (found.start() for found in _SHARED_END.finditer(texts))
    spans = enumerate(pairwise(chain([texts.find(b"si>")], ends)))
    shared = {at: end - start for at, (start, end) in spans if end - start > _SHORT_TEXT_BYTES}
    widths = xlsx_widths(parts.get("xl/styles.xml", b"")) if leading_zeros else {}
    with zipfile.ZipFile(copy, "w") as archive:
        while parts:
            name, part = parts.popitem()
            chunks = _split(part, _ROW_END, _CHUNK_BYTES)
            sign = b""
            if name == "content.xml":
                _measure_ods(part, budget)
                chunks = map(_ods_errors_as_text, chunks)
                sign = b"visibility="
                chunks = map(pad_ods, chunks) if leading_zeros else chunks
            elif b"sheetData" in part:
                _measure_xlsx(part, shared, budget)
                chunks = (pad_xlsx(_xlsx_errors_as_text(chunk), widths) for chunk in chunks)
                sign = b"hidden="
            if sign and sign in part:  # faster than the pattern
                hides_rows = hides_rows or _HIDDEN_ROW.search(part) is not None
            with archive.open(name, "w") as stream:
                stream.writelines(chunks)
    copy.seek(0)
    return copy, hides_rows


def _split(xml: bytes, end: re.Pattern[bytes], least: int = 0) -> Iterator[bytes]:
    """Yield pieces of at least `least` bytes that close with `end`, and then the rest."""
    start = 0
    while found := end.search(xml, start + least):
        yield xml[start : found.end()]
        start = found.end()
    yield xml[start:]


def _unpack(data: bytes, most: int) -> Iterator[tuple[str, bytes]]:
    """Yield the parts that can hold cells, each no longer than the archive declares."""
    try:
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            parts, names = archive.infolist(), archive.namelist()
            if sum(part.file_size for part in parts) > most:
                raise too_large(f"unpacks to more than {most >> 20} MiB")
            if len(parts) > _MAX_PARTS:
                raise too_large(f"has more than {_MAX_PARTS:,} parts")
            if not {"xl/workbook.xml", "content.xml"} & set(names):
                raise unsupported(_archive_format(names))
            for part in parts:
                if part.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                    raise _damaged()
                if part.filename.endswith((".xml", ".rels", "mimetype")):
                    with archive.open(part) as stream:
                        yield part.filename, stream.read(part.file_size)
    except InputError:
        raise
    except (zipfile.BadZipFile, zlib.error, EOFError, RuntimeError, ValueError) as error:
        raise _damaged() from error


def _archive_format(names: list[str]) -> str:
    known = {
        "word/document.xml": "a Word document",
        "xl/workbook.bin": "a binary workbook (.xlsb)",
        "Index/Document.iwa": "a document of Apple's Numbers",
    }
    return next((known[name] for name in names if name in known), "an archive (zip)")


def _measure_xlsx(sheet: bytes, shared: dict[int, int], budget: WorkbookBudget) -> None:
    """Add a sheet to the budget. `shared` has the sizes of the long shared texts, by index."""
    height = width = 0
    for chunk in _split(sheet, _ROW_END, _CHUNK_BYTES):
        if cells := [cell for cell in _PLACED_CELL.findall(chunk) if cell[2]]:
            columns = {cell[0] for cell in cells}
            rows = {cell[1] for cell in cells}
            height = max(height, *map(int, rows))
            width = max(width, *map(_column_number, columns))
        if shared:
            indexes = filter(None, _SHARED_TEXT.findall(chunk))
            budget.add_text(sum(shared.get(int(index), 0) for index in indexes))
    if _UNPLACED_CELL.search(sheet):  # each follows the cell before it
        line = 0
        for row in _XLSX_ROW.finditer(sheet):
            line = int(row[1] or line + 1)
            height = max(height, line)
        width += max(len(_UNPLACED_CELL.findall(each)) for each in _split(sheet, _ROW_END))
    budget.add_sheet(height, width)


def _xlsx_errors_as_text(sheet: bytes) -> bytes:
    if b"<f" in sheet:
        sheet = _UNCALCULATED.sub(rb'<c \1 t="str"><v>#FORMULA?</v></c>', sheet)
    return sheet.replace(b' t="e"', b' t="str"')


def _column_number(letters: bytes) -> int:
    number = 0
    for letter in letters.upper():
        number = number * 26 + letter - ord("A") + 1
    return number


def _measure_ods(content: bytes, budget: WorkbookBudget) -> None:
    """Add the sheets to the budget, with their repeated rows and cells."""
    line = height = width = repeated = 0
    for piece in _split(content, _ROW_END):
        if b"<table:table " in piece:
            budget.add_sheet(height, width)
            line = height = width = 0
        times = sum(map(int, _ODS_ROWS.findall(piece))) or 1
        line += times
        if (last := piece.rfind(b"office:value")) < 0:
            continue
        row = piece[piece.find(b"<table:table-row") : piece.find(b"table:table-cell", last)]
        cells = row.count(b"<table:table-cell") + row.count(b"<table:covered-table-cell")
        text = len(row) + sum(map(int, _ODS_SPACES.findall(row)))
        for found in _ODS_COLUMNS.finditer(row):
            cells += int(found[1]) - 1
            if not found[0].endswith(b"/>"):
                end = row.find(b"</table:table-cell>", found.end())
                text += (int(found[1]) - 1) * len(row[found.end() : end])
        height = line
        width = max(width, cells)
        repeated += times * text - len(row)
    budget.add_sheet(height, width)
    budget.add_text(repeated)


def _ods_errors_as_text(content: bytes) -> bytes:
    if b'value-type="error"' not in content:
        return content
    as_text = b' office:value-type="string">'
    return _ODS_ERROR.sub(lambda cell: _ODS_VALUE.sub(b"", cell[0][:-1]) + as_text, content)


def _damaged() -> InputError:
    reason = "this is a damaged workbook, or another kind of document; save it as CSV or .xlsx"
    return InputError("workbook", reason)
