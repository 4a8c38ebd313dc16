"""The limits on a table's size, which bound the memory that reading it takes."""

from typing import NamedTuple

from quorate_counting import memory_limits
from quorate_counting.formats.text import InputError

# A workbook may have this much however small its file is, if the `TableLimits` allow it.
_BASE_CELLS = 3_000_000
_BASE_TEXT_BYTES = 32 << 20
_MAX_TEXT_RATIO = 4
"""The bytes of text that a workbook may have for each byte of its unpacked size."""
_NEARLY_EMPTY = (
    "the workbook spans millions of empty cells, which take much memory; copy the table that you "
    "need to a new workbook"
)


class TableLimits(NamedTuple):
    """The most that a CSV file, or all sheets of a workbook together, may have."""

    lines: int
    cells: int
    unpacked_bytes: int
    text_bytes: int


class WorkbookBudget:
    """Adds up a workbook's sheets before they are loaded. Its methods raise InputError.

    Empty cells and repeated texts take memory but no space in the file. So the budget grows with
    `size`, the file's unpacked bytes, and only a large file may reach the full limits.
    """

    def __init__(self, limits: TableLimits, size: int) -> None:
        self._max_lines = limits.lines
        self._full_max_cells = limits.cells
        self._max_cells = min(limits.cells, max(_BASE_CELLS, size // 2))
        self._max_text_bytes = min(limits.text_bytes, max(_BASE_TEXT_BYTES, _MAX_TEXT_RATIO * size))
        self._lines = 0
        self._cells = 0
        self._text_bytes = 0

    def add_sheet(self, height: int, width: int) -> None:
        """Count the rectangle from A1 to a sheet's last cell."""
        self._lines += height
        self._cells += height * width
        is_nearly_empty = self._max_cells < self._cells <= self._full_max_cells
        if is_nearly_empty and memory_limits.may_exceed(_NEARLY_EMPTY):
            self._max_cells = self._full_max_cells
        if self._cells > self._max_cells or self._lines > self._max_lines:
            raise InputError(
                "cells",
                f"the workbook spans more than {self._max_cells:,} cells or {self._max_lines:,} "
                f"rows: a sheet reaches row {height:,} and column {width:,}; copy the table that "
                "you need to a new workbook",
            )

    def add_text(self, size: int) -> None:
        """Count text that the file stores once for several cells."""
        self._text_bytes += size
        if self._text_bytes > self._max_text_bytes:
            raise too_large(f"has more than {self._max_text_bytes >> 20} MiB of text")


def too_large(reason: str) -> InputError:
    """Return the error for a workbook beyond a limit."""
    return InputError("size", f"the workbook {reason}; save the sheet that you need as CSV")
