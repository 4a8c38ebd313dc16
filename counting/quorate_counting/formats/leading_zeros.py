"""The zeros that a cell's format puts before a number, as in the member number 00042.

python-calamine reads only the value, so these functions rewrite such cells as text.
"""

import re

_ZEROS = re.compile(r"(?:\[[^\]]*\])*(0{2,30})(?:_.)?(?:;.*)?")
_ATTRIBUTE = re.compile(rb'\s(\w+)="([^"]*)"')
_FORMAT = re.compile(rb"[<:]numFmt\s[^<>]*>")
_STYLE = re.compile(rb"<(?:\w+:)?xf\b[^<>]*>")
_XLSX_INTEGER = re.compile(
    rb"<((?:\w+:)?)c(\s[^<>/]*)>\s*(?:<\1f\b[^<>]*(?:/>|>[^<>]*</\1f>)\s*)?"
    rb"<\1v>([0-9]{1,15})(?:\.0)?(?=<)"
)
_ODS_INTEGER = re.compile(
    rb'office:value-type="float" office:value="([0-9]{1,15})"(?=[^<>/]*>\s*<text:p>(0+\1)<)'
)


def padded_width(number_format: str) -> int:
    """Return the digits that a format such as `00000` pads to, or 0 for another format."""
    found = _ZEROS.fullmatch(number_format)
    return len(found[1]) if found else 0


def xlsx_widths(styles: bytes) -> dict[bytes, int]:
    """Return the padded width of each cell style that has one, by the style's index."""
    declared = (dict(_ATTRIBUTE.findall(tag[0])) for tag in _FORMAT.finditer(styles))
    widths = {
        each.get(b"numFmtId"): padded_width(each.get(b"formatCode", b"").decode(errors="replace"))
        for each in declared
    }
    tags = _STYLE.finditer(styles, styles.find(b"cellXfs"), styles.rfind(b"cellXfs"))
    used = (widths.get(dict(_ATTRIBUTE.findall(tag[0])).get(b"numFmtId")) for tag in tags)
    return {b"%d" % at: width for at, width in enumerate(used) if width}


def pad_xlsx(sheet: bytes, widths: dict[bytes, int]) -> bytes:
    """Return a sheet whose padded integers are text."""

    def padded(cell: re.Match[bytes]) -> bytes:
        attributes = dict(_ATTRIBUTE.findall(cell[2]))
        width = widths.get(attributes.get(b"s", b"0"))
        if not width or attributes.get(b"t", b"n") != b"n":
            return cell[0]
        others = cell[2].replace(b' t="n"', b"")
        return b'<%sc%s t="str"><%sv>%s' % (cell[1], others, cell[1], cell[3].zfill(width))

    return _XLSX_INTEGER.sub(padded, sheet) if widths else sheet


def pad_ods(content: bytes) -> bytes:
    """Return the sheets with padded integers as text. The file has what each cell shows."""
    return _ODS_INTEGER.sub(rb'office:value-type="string" office:string-value="\2"', content)
