"""Ballot files: reads tables, BLT, ABIF, PrefLib and Debian's tally sheets; writes BLT and ABIF.

`read` returns a `BallotSet` that `quorate_counting.count` can count, or raises a `BallotFileError`
that names the bad lines. It accepts the variants found in real archives and refuses ambiguous
input. `table` is also the reader for member lists.
"""

from quorate_counting.formats.abif import write_abif
from quorate_counting.formats.blt import write_blt
from quorate_counting.formats.load import MAX_BYTES, read
from quorate_counting.formats.model import (
    BallotFileError,
    BallotSet,
    Candidate,
    CountOptions,
    LineError,
    ReadOptions,
)
from quorate_counting.formats.report import error_line, report_line

__all__ = [
    "MAX_BYTES",
    "BallotFileError",
    "BallotSet",
    "Candidate",
    "CountOptions",
    "LineError",
    "ReadOptions",
    "error_line",
    "read",
    "report_line",
    "write_abif",
    "write_blt",
]
