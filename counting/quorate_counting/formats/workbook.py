"""Reading the cells of .xlsx, .xls and .ods workbooks as text, with python-calamine.

The library needs help in two ways:

1. It has no limits, and builds a sheet's whole rectangle in memory. So an archive is unpacked and
   measured here, and the library gets an uncompressed copy of exactly what was measured.
2. It reads an error such as `#N/A`, and a formula that was never calculated, as an empty cell. On a
   ballot that would be a valid answer. So the copy has them as text, as a CSV export would.
"""

import io
import re
import struct
import unicodedata
import zipfile
import zlib
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from quorate_counting.formats.text import InputError, unsupported

MAX_UNPACKED_BYTES = 256 << 20
MAX_CELLS = 50_000_000
"""In the rectangle from A1 to the last cell of a sheet."""
_MAX_KEPT_TEXTS = 4096
_MAX_PARTS = 10_000
_MAX_TEXT_BYTES = 4 * MAX_UNPACKED_BYTES  # cells share texts in the file, but not in memory
_ZIP, _COMPOUND_FILE = b"PK\3\4", b"\xd0\xcf\x11\xe0"

_FAR_CELL = re.compile(rb"""r=["'](?:[A-Za-z]{2}|[A-Za-z][0-9]{7})""")
_FILLED_CELL = re.compile(rb"""[<:]c\s[^<>]*?\br=["']([A-Za-z]{1,9})([0-9]{1,12})["'][^<>/]*>""")
_SHARED_TEXT = re.compile(rb'\bt="s"[^<>]*><v>([0-9]{1,9})<')
_UNCALCULATED = re.compile(
    rb'<c (r="\w+")(?![^<>]*t="str")[^<>]*><f\b[^<>]*(?:/>|>[^<>]*</f>)(?:<v ?/>|<v></v>)?</c>'
)
_ODS_ERROR = re.compile(rb'<table:table-cell [^<>]*calcext:value-type="error"[^<>]*>')
_ODS_VALUE = re.compile(rb' (?:office|calcext):(?:value-type|value|string-value)="[^"]*"')
_ODS_REPEAT = re.compile(
    rb's-repeated="(?:(?<=rows-repeated=")([0-9]{1,12})"'
    rb'|([0-9]{2,12})"(?![^<>]*/>\s*</?table:table-(?:row|column)))'
)
"""Repeated rows, and repeated cells except the empty ones that fill a row to the sheet's edge."""
_HIDDEN_ROW = re.compile(rb'row [^<>]*(?:hidden="(?:1|true)"|visibility="(?:filter|collapse)")')
_XLS_ERROR = re.compile(
    rb"\x05\x02\x08\x00(...\x00)..[\x00\x07\x0f\x17\x1d\x24\x2a]\x01"  # the record BoolErr
    rb"|\x06\x00..(...\x00)..\x02.[\x00\x07\x0f\x17\x1d\x24\x2a]...\xff\xff",  # and Formula
    re.DOTALL,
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


def read_workbook(data: bytes) -> Workbook:
    """Return the cells of a workbook, trimmed and in NFC. Raises InputError."""
    if data.startswith(_ZIP):
        copy, hides_rows = _checked_copy(data)
        return Workbook(_read_sheets(copy), hides_rows)
    sheets = _read_sheets(io.BytesIO(data))
    for found in _XLS_ERROR.finditer(data):
        row, column = struct.unpack("<HH", found[1] or found[2])
        for sheet in sheets:  # the record does not name its sheet
            if row < len(sheet.rows) and sheet.rows[row][column : column + 1] == [""]:
                sheet.rows[row][column] = "#VALUE!"
    return Workbook(sheets, hides_rows=False)


def _read_sheets(file: io.BytesIO) -> list[Worksheet]:
    import python_calamine as calamine  # noqa: PLC0415 - auditors and nodes do without it

    try:
        with calamine.CalamineWorkbook.from_filelike(file) as book:
            sheets = (
                book.get_sheet_by_name(sheet.name)
                for sheet in book.sheets_metadata
                if sheet.visible == calamine.SheetVisibleEnum.Visible
                and sheet.typ == calamine.SheetTypeEnum.WorkSheet
            )
            return [
                Worksheet(
                    each.name, _as_rows(each.iter_rows(), each.start[1]) if each.start else []
                )
                for each in sheets
            ]
    except calamine.PasswordError:
        raise InputError("workbook", "the workbook has a password; save it without one") from None
    except (KeyboardInterrupt, SystemExit):
        raise
    except BaseException as error:  # a panic in Rust is no Exception
        raise _damaged() from error


def _as_rows(rows: Iterable[Sequence[object]], empty_columns: int) -> list[list[str]]:
    """Return rows as text. The library leaves out the empty columns on the left."""
    as_text = _Texts().__getitem__
    found = [list(map(as_text, row)) for row in rows]
    return [[""] * empty_columns + row for row in found] if empty_columns else found


class _Texts(dict[object, str]):
    """The text of each value. Ballots have many cells and few values, so the first are kept."""

    def __missing__(self, value: object) -> str:
        if type(value) is str:
            text = unicodedata.normalize("NFC", value).strip()
        elif type(value) is float:  # with the digits that a spreadsheet shows
            text = f"{value:.15g}"
        else:
            text = str(value).upper() if type(value) is bool else str(value)
        if len(self) < _MAX_KEPT_TEXTS and value not in (0, 1):  # as keys, these equal booleans
            self[value] = text
        return text


def _checked_copy(data: bytes) -> tuple[io.BytesIO, bool]:
    """Return an uncompressed copy for the library, and whether it has hidden rows."""
    copy, hides_rows = io.BytesIO(), False
    parts = dict(_unpack(data))
    shared = [len(text) for text in parts.get("xl/sharedStrings.xml", b"").split(b"</si>")]
    with zipfile.ZipFile(copy, "w") as archive:
        while parts:
            name, part = parts.popitem()
            sign = b""
            if name == "content.xml":
                part, sign = _checked_ods(part), b"visibility="
            elif b"sheetData" in part:
                part, sign = _checked_xlsx(part, shared), b"hidden="
            if sign and sign in part:  # faster than the pattern
                hides_rows = hides_rows or _HIDDEN_ROW.search(part) is not None
            archive.writestr(name, part)
    copy.seek(0)
    return copy, hides_rows


def _unpack(data: bytes) -> Iterator[tuple[str, bytes]]:
    """Yield the parts that can hold cells, each no longer than the archive declares."""
    try:
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            parts, names = archive.infolist(), archive.namelist()
            if sum(part.file_size for part in parts) > MAX_UNPACKED_BYTES:
                raise _too_large(f"unpacks to more than {MAX_UNPACKED_BYTES >> 20} MiB")
            if len(parts) > _MAX_PARTS:
                raise _too_large(f"has more than {_MAX_PARTS:,} parts")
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


def _checked_xlsx(sheet: bytes, shared: list[int]) -> bytes:
    """Check a sheet's size, and turn its errors into text. `shared` has the texts' lengths."""
    if _FAR_CELL.search(sheet):
        cells = _FILLED_CELL.findall(sheet)
        width = max(map(_column_number, {letters for letters, _ in cells}), default=0)
        _check_cells(width * max((int(row) for _, row in cells), default=0))
    if max(shared) * sheet.count(b't="s"') > _MAX_TEXT_BYTES:
        used = map(int, _SHARED_TEXT.findall(sheet))
        if sum(shared[at] for at in used if at < len(shared)) > _MAX_TEXT_BYTES:
            raise _too_large(f"has more than {_MAX_TEXT_BYTES >> 20} MiB of text")
    if b"<f" in sheet:
        sheet = _UNCALCULATED.sub(rb'<c \1 t="str"><v>#FORMULA?</v></c>', sheet)
    return sheet.replace(b' t="e"', b' t="str"')


def _column_number(letters: bytes) -> int:
    number = 0
    for letter in letters.upper():
        number = number * 26 + letter - ord("A") + 1
    return number


def _checked_ods(content: bytes) -> bytes:
    """Check the size that repeated rows and cells give, and turn errors into text."""
    start = 0
    while start < len(content):
        following = content.find(b"<table:table ", start + 1)
        following = len(content) if following < 0 else following
        end = max(content.rfind(b"office:value-type", start, following), start)
        if repeats := _ODS_REPEAT.findall(content, start, end):
            rows = content.count(b"<table:table-row", start, end) + 1
            width = content.count(b"<table:table-cell", start, end) // rows + 1
            width += max(int(columns or 0) for _, columns in repeats)
            _check_cells(width * (rows + sum(int(more or 0) for more, _ in repeats)))
        start = following
    if b'value-type="error"' not in content:
        return content
    as_text = b' office:value-type="string">'
    return _ODS_ERROR.sub(lambda cell: _ODS_VALUE.sub(b"", cell[0][:-1]) + as_text, content)


def _check_cells(count: int) -> None:
    if count > MAX_CELLS:
        raise _too_large(f"has a sheet that spans more than {MAX_CELLS:,} cells")


def _too_large(reason: str) -> InputError:
    return InputError("size", f"the workbook {reason}; save the sheet that you need as CSV")


def _damaged() -> InputError:
    reason = "this is a damaged workbook, or another kind of document; save it as CSV or .xlsx"
    return InputError("workbook", reason)
