"""What a workbook knows of a number beyond its digits: that it is one, and how it is shown.

A format can put zeros before it, as in the member number 00042, or show it as a percentage.
python-calamine reads only the value, so these functions rewrite such cells as text.
"""

import re

PERCENT = -1
"""In place of a width: the format shows a percentage."""
_PERCENT_TAG = "\U0010fffd"  # of private use; it begins the text of a rewritten percentage
_VALUE = r"-?[0-9]{0,30}\.?[0-9]{1,30}(?:[eE][-+]?[0-9]{1,3})?"
_TAGGED = re.compile(f"{_PERCENT_TAG}({_VALUE})")
_LITERAL = re.compile(r'"[^"]*"|&quot;.*?&quot;|[\\_*].')
_ZEROS = re.compile(r"(?:\[[^\]]*\])*(0{2,30})(?:_.)?(?:;.*)?")
_ATTRIBUTE = re.compile(rb'\s(\w+)="([^"]*)"')
_FORMAT = re.compile(rb"<(?:\w+:)?numFmt\s[^<>]*>")
_STYLE = re.compile(rb"<(?:\w+:)?xf\b[^<>]*>")
_BUILT_IN = {b"9": PERCENT, b"10": PERCENT}
_XLSX_NUMBER = re.compile(
    rb"<((?:\w+:)?)c(\s[^<>/]*)>\s*(?:<\1f\b[^<>]*(?:/>|>[^<>]*</\1f>)\s*)?"
    rb"<\1v>(([0-9]{1,15})(?:\.0)?|%s)(?=<)" % _VALUE.encode()
)
_ODS_INTEGER = re.compile(
    rb'office:value-type="float" office:value="([0-9]{1,15})"(?=[^<>/]{0,300}>\s*<text:p>(0+\1)<)'
)
_ODS_PERCENT = re.compile(rb'office:value-type="percentage" office:value="(%s)"' % _VALUE.encode())


class NumberCell(str):
    """The text of a number cell. Its point is a decimal point, in whatever language."""

    __slots__ = ()


class PercentCell(NumberCell):
    """A number cell that is shown as a percentage. Its text is the value: 0.125 for 12.5%."""

    __slots__ = ()


def tag_percent(value: float) -> str:
    """Return the text as which a percentage is rewritten."""
    return f"{_PERCENT_TAG}{value:.15g}"


def restore_percent(text: str) -> str:
    """Return a text, or the `PercentCell` that was rewritten as this text."""
    found = _TAGGED.fullmatch(text)
    return PercentCell(f"{float(found[1]):.15g}") if found else text


def padded_width(number_format: str) -> int:
    """Return the digits that a format such as `00000` pads to, or PERCENT, or else 0."""
    if "%" in _LITERAL.sub("", number_format[:255]):
        return PERCENT
    found = _ZEROS.fullmatch(number_format)
    return len(found[1]) if found else 0


def xlsx_widths(styles: bytes) -> dict[bytes, int]:
    """Return the `padded_width` of each cell style that has one, by the style's index."""
    declared = (dict(_ATTRIBUTE.findall(tag[0])) for tag in _FORMAT.finditer(styles))
    widths = _BUILT_IN | {
        each.get(b"numFmtId"): padded_width(each.get(b"formatCode", b"").decode(errors="replace"))
        for each in declared
    }
    tags = _STYLE.finditer(styles, styles.find(b"cellXfs"), styles.rfind(b"cellXfs"))
    used = (widths.get(dict(_ATTRIBUTE.findall(tag[0])).get(b"numFmtId")) for tag in tags)
    return {b"%d" % at: width for at, width in enumerate(used) if width}


def pad_xlsx(sheet: bytes, widths: dict[bytes, int]) -> bytes:
    """Return a sheet whose padded integers and percentages are text."""

    def padded(cell: re.Match[bytes]) -> bytes:
        attributes = dict(_ATTRIBUTE.findall(cell[2]))
        width = widths.get(attributes.get(b"s", b"0"))
        if not width or attributes.get(b"t", b"n") != b"n" or not (cell[4] or width == PERCENT):
            return cell[0]
        text = _PERCENT_TAG.encode() + cell[3] if width == PERCENT else cell[4].zfill(width)
        others = cell[2].replace(b' t="n"', b"")
        return b'<%sc%s t="str"><%sv>%s' % (cell[1], others, cell[1], text)

    return _XLSX_NUMBER.sub(padded, sheet) if widths else sheet


def pad_ods(content: bytes) -> bytes:
    """Return the sheets with padded integers and percentages as text."""
    as_text = b'office:value-type="string" office:string-value="%s"'
    content = _ODS_PERCENT.sub(as_text % (_PERCENT_TAG.encode() + rb"\1"), content)
    return _ODS_INTEGER.sub(as_text % rb"\2", content)
