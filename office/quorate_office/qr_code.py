"""Draws QR codes for pages and terminals."""

import segno

_QR_MASK = 3
"""A fixed mask pattern, one of the eight in ISO/IEC 18004.

Trying all eight takes three times as long, and helps only repetitive content.
"""
_BORDER_MODULES = 4
_HALF_BLOCKS = {(0, 0): " ", (1, 0): "▀", (0, 1): "▄", (1, 1): "█"}
"""The character for two modules, one above the other. 1 is dark."""


def qr_svg(text: str) -> str:
    """Return a QR code as SVG, with the white border that readers need."""
    code = segno.make(text, error="m", mask=_QR_MASK, micro=False, boost_error=False)
    svg: str = code.svg_inline(omitsize=True, svgclass=None, lineclass=None, border=_BORDER_MODULES)
    return svg


def qr_lines(text: str) -> list[str]:
    """Return a QR code as lines of block characters, to be shown black on white."""
    code = segno.make(text, error="m", micro=False)
    rows = [list(row) for row in code.matrix_iter(border=_BORDER_MODULES)]
    rows.append([0] * len(rows))  # a line shows two rows, and their number is odd
    lines: list[str] = []
    for upper_row, lower_row in zip(rows[::2], rows[1::2], strict=True):
        columns = zip(upper_row, lower_row, strict=True)
        lines.append("".join(_HALF_BLOCKS[column] for column in columns))
    return lines
