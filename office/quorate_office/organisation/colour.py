"""The organisation's colour, which must be dark enough for white text on it."""

USUAL_COLOUR = "#1f4e8c"
COLOUR_PATTERN = r"^#[0-9a-fA-F]{6}$"
MIN_CONTRAST = 4.5
"""The least contrast of white text on the colour: WCAG 2.2, 1.4.3."""
_LINEAR_BELOW = 0.04045  # the sRGB curve is linear below this value


def contrast_with_white(colour: str) -> float:
    """Return the contrast ratio of white on `#rrggbb`, from 1 to 21 (WCAG 2.2)."""
    parts = [int(colour[at : at + 2], 16) / 255 for at in (1, 3, 5)]
    red, green, blue = (
        part / 12.92 if part <= _LINEAR_BELOW else ((part + 0.055) / 1.055) ** 2.4 for part in parts
    )
    return 1.05 / (0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05)
