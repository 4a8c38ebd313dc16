"""The organisation's colour, which must be dark enough for white text on it."""

USUAL_COLOUR = "#1f4e8c"
COLOUR_PATTERN = r"^#[0-9a-fA-F]{6}$"
MIN_CONTRAST = 4.5
"""The least contrast of white text on the colour: WCAG 2.2, 1.4.3."""
_LINEAR_BELOW = 0.04045  # the sRGB curve is linear below this value


def contrast_with_white(colour: str) -> float:
    """Return the contrast ratio of white on `#rrggbb`, from 1 to 21.

    The formulas and their constants are those of WCAG 2.2.
    """
    red, green, blue = (_linear(channel) for channel in bytes.fromhex(colour.removeprefix("#")))
    luminance = 0.2126 * red + 0.7152 * green + 0.0722 * blue
    return 1.05 / (luminance + 0.05)


def _linear(channel: int) -> float:
    """Return the intensity of light, from 0 to 1, for an sRGB value from 0 to 255."""
    value = channel / 255
    if value <= _LINEAR_BELOW:
        return value / 12.92
    return float(((value + 0.055) / 1.055) ** 2.4)
