"""Draws QR codes for pages and terminals."""

import segno

_QR_MASK = 3
"""A fixed mask pattern, one of the eight in ISO/IEC 18004.

Trying all eight takes three times as long, and helps only repetitive content.
"""


def qr_svg(text: str) -> str:
    """Return a QR code as SVG, with the white border that readers need."""
    code = segno.make(text, error="m", mask=_QR_MASK, micro=False, boost_error=False)
    drawn: str = code.svg_inline(omitsize=True, svgclass=None, lineclass=None, border=4)
    return drawn


def qr_lines(text: str) -> list[str]:
    """Return a QR code as lines of block characters, to be shown black on white."""
    code = segno.make(text, error="m", micro=False)
    rows = [list(row) for row in code.matrix_iter(border=4)]
    rows.append([0] * len(rows))  # a line has two rows, and their number is odd
    return [
        "".join(" ▀▄█"[upper + 2 * lower] for upper, lower in zip(*pair, strict=True))
        for pair in zip(rows[::2], rows[1::2], strict=True)
    ]
