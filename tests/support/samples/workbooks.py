"""Small workbooks, written as Excel and LibreOffice write them."""

import io
import zipfile
from collections.abc import Mapping, Sequence
from xml.sax.saxutils import escape

import xlwt


class Percent(float):
    """A number cell that is shown as a percentage."""


Cell = str | float | bool | None
Sheets = Mapping[str, Sequence[Sequence[Cell]]]
ERROR = "#N/A"
"""A cell with this text is written as an error."""

_MAIN = 'xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"'
_RELATIONS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
_PACKAGE = 'xmlns="http://schemas.openxmlformats.org/package/2006/relationships"'
_STYLES = (
    f'<styleSheet {_MAIN}><cellXfs><xf numFmtId="0"/><xf numFmtId="10"/></cellXfs></styleSheet>'
)
_OASIS = "urn:oasis:names:tc:opendocument:xmlns"


def archive(parts: Mapping[str, str | bytes]) -> bytes:
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as written:
        for name, content in parts.items():
            written.writestr(name, content)
    return file.getvalue()


def edited(workbook: bytes, old: str, new: str) -> bytes:
    """Return an .xlsx or .ods file with a piece of its XML replaced."""
    with zipfile.ZipFile(io.BytesIO(workbook)) as parts:
        texts = {name: parts.read(name).decode() for name in parts.namelist()}
    assert any(old in text for text in texts.values())
    return archive({name: text.replace(old, new) for name, text in texts.items()})


def xlsx(sheets: Sheets) -> bytes:
    texts = dict[str, int]()
    styles = dict[str, str]()

    def cell(place: str, value: Cell) -> str:
        if value == ERROR:
            return f'<c r="{place}" t="e"><v>{value}</v></c>'
        if isinstance(value, str):
            return f'<c r="{place}" t="s"><v>{texts.setdefault(value, len(texts))}</v></c>'
        if isinstance(value, bool):
            return f'<c r="{place}" t="b"><v>{value:d}</v></c>'
        if isinstance(value, Percent):
            styles["xl/styles.xml"] = _STYLES
            return f'<c r="{place}" s="1"><v>{value}</v></c>'
        return "" if value is None else f'<c r="{place}"><v>{value}</v></c>'

    parts = dict[str, str]()
    names = ""
    links = ""
    for number, (name, rows) in enumerate(sheets.items(), 1):
        data = ""
        for line, row in enumerate(rows, 1):
            cells = [
                cell(f"{chr(ord('A') + column)}{line}", value) for column, value in enumerate(row)
            ]
            data += f'<row r="{line}">{"".join(cells)}</row>'
        part = f"worksheets/sheet{number}.xml"
        parts[f"xl/{part}"] = f"<worksheet {_MAIN}><sheetData>{data}</sheetData></worksheet>"
        names += f'<sheet name="{name}" sheetId="{number}" r:id="r{number}"/>'
        links += f'<Relationship Id="r{number}" Type="{_RELATIONS}/worksheet" Target="{part}"/>'
    shared = "".join(f"<si><t>{escape(text)}</t></si>" for text in texts)
    root = f'<Relationship Id="r" Type="{_RELATIONS}/officeDocument" Target="xl/workbook.xml"/>'
    book = f'<workbook {_MAIN} xmlns:r="{_RELATIONS}"><sheets>{names}</sheets></workbook>'
    parts["_rels/.rels"] = f"<Relationships {_PACKAGE}>{root}</Relationships>"
    parts["xl/_rels/workbook.xml.rels"] = f"<Relationships {_PACKAGE}>{links}</Relationships>"
    parts["xl/sharedStrings.xml"] = f"<sst {_MAIN}>{shared}</sst>"
    return archive(parts | styles | {"xl/workbook.xml": book})


def ods(sheets: Sheets) -> bytes:
    def cell(value: Cell) -> str:
        if value is None:
            return "<table:table-cell/>"
        if value == ERROR:
            kind = '"string" office:string-value="" calcext:value-type="error"'
        elif isinstance(value, bool):
            kind = f'"boolean" office:boolean-value="{str(value).lower()}"'
        elif isinstance(value, Percent):
            kind = f'"percentage" office:value="{value}"'
        elif isinstance(value, str):
            kind = '"string"'
        else:
            kind = f'"float" office:value="{value}"'
        text = f"<text:p>{escape(str(value))}</text:p>"
        return f"<table:table-cell office:value-type={kind}>{text}</table:table-cell>"

    # LibreOffice pads each row and each sheet with a repeated empty cell or row.
    row_end = '<table:table-cell table:number-columns-repeated="16000"/></table:table-row>'
    tables = ""
    for name, rows in sheets.items():
        tables += f'<table:table table:name="{name}">'
        for row in rows:
            tables += f"<table:table-row>{''.join(map(cell, row))}{row_end}"
        tables += f'<table:table-row table:number-rows-repeated="900000">{row_end}</table:table>'
    spaces = " ".join(
        f'xmlns:{prefix}="{_OASIS}:{prefix}:1.0"'
        for prefix in ("office", "table", "text", "calcext")
    )
    body = f"<office:body><office:spreadsheet>{tables}</office:spreadsheet></office:body>"
    return archive(
        {
            "mimetype": "application/vnd.oasis.opendocument.spreadsheet",
            "META-INF/manifest.xml": f'<manifest:manifest xmlns:manifest="{_OASIS}:manifest:1.0"/>',
            "content.xml": f"<office:document-content {spaces}>{body}</office:document-content>",
        }
    )


def xls(sheets: Sheets) -> bytes:
    book = xlwt.Workbook()
    file = io.BytesIO()
    for name, rows in sheets.items():
        sheet = book.add_sheet(name)
        for line, row in enumerate(rows):
            for column, value in enumerate(row):
                if value == ERROR:
                    sheet.row(line).set_cell_error(column, "#N/A!")
                elif isinstance(value, Percent):
                    sheet.write(line, column, float(value), xlwt.easyxf(num_format_str="0.0%"))
                elif value is not None:
                    sheet.write(line, column, value)
    book.save(file)
    return file.getvalue()
