"""Draws QR codes for pages."""

import segno

_QR_MASK = 3
"""A fixed mask pattern, one of the eight in ISO/IEC 18004.

Trying all eight takes three times as long, and helps only repetitive content.
"""
_BORDER_MODULES = 4


def qr_svg(text: str) -> str:
    """Return a QR code as SVG, with the white border that readers need."""
    code = segno.make(text, error="m", mask=_QR_MASK, micro=False, boost_error=False)
    svg: str = code.svg_inline(omitsize=True, svgclass=None, lineclass=None, border=_BORDER_MODULES)
    return svg
