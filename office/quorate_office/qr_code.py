"""Draws QR codes for printed pages."""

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
