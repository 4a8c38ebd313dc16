"""Fitting a text into a number of a terminal's cells."""

from rich.cells import cell_len, set_cell_size


def truncate(text: str, width: int) -> str:
    """Shorten a text to `width` cells, ending with "..." if it was too wide."""
    if cell_len(text) <= width:
        return text
    start = set_cell_size(text, width - len("..."))
    return f"{start.rstrip()}..."


def fit_width(text: str, width: int) -> str:
    """Truncate or pad a text to `width` cells, ending with a space."""
    return set_cell_size(truncate(text, width - 1), width)
