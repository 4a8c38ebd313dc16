"""Reads the column of weights in a member list: whole numbers, or shares of a unit."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property
from typing import NamedTuple

from quorate_client.errors import LocalError, local_error
from quorate_common.messages import Message, message_of
from quorate_counting.display import quoted
from quorate_counting.formats.table import Row, plain_digits
from quorate_counting.shares import WeightUnit
from quorate_office.roll.findings import Finding, note
from quorate_office.roll.shares.notation import is_share
from quorate_office.roll.shares.reading import (
    MAX_WEIGHT,
    UNCLEAR,
    Scale,
    ShareColumn,
    as_message,
    too_large,
)

_MAX_DIGITS = 15
_ZERO_DECIMALS = re.compile("(?<=[0-9])[.,]0{4,}$")
"""Four zeros or more after a mark are decimals. Three could be thousands."""


class ColumnScale(NamedTuple):
    """The scale in which a column was read.

    `doubts` are the shares with two meanings, by line. They were read as in a first import.
    """

    scale: Scale
    doubts: Mapping[int, Finding]

    def settle(
        self, former: Scale, stored: Mapping[int, tuple[int, int]], *, has_everybody: bool
    ) -> tuple[Scale, list[Finding]]:
        """Return the list's scale after the import, and the doubts that remain.

        `stored` has, by line, a known member's weight and the file's. A file that gives everybody
        another share has a scale of its own. One that repeats the stored shares confirms its
        reading of them.
        """

        def repeats_most(lines: Iterable[int]) -> bool:
            known = [stored[line] for line in lines if line in stored]
            unchanged = [old for old, new in known if old == new]
            return 2 * len(unchanged) > len(known)

        in_file = self.scale
        is_confirmed = repeats_most(stored)
        if in_file.unit != former.unit or (has_everybody and not is_confirmed):
            return in_file._replace(mark=in_file.mark or former.mark), []
        if is_confirmed:
            scale = Scale(in_file.unit, in_file.mark or former.mark, former.whole or in_file.whole)
        else:
            scale = Scale(in_file.unit, former.mark or in_file.mark, former.whole)
        doubts = [] if repeats_most(self.doubts) else list(self.doubts.values())
        return scale, doubts


class Weights:
    """The weights of a list's rows.

    Args:
        rows: the members, with every line of each.
        places: the column.
        unit: the unit of the shares.
        picks_unit: whether to take another unit if a share does not fit.
        decimal_mark: as in `ShareColumn`.
        meaning: as in `ShareColumn.weight`.
        find_scale: returns the scale of the members so far. Whole weights do without it.
        is_export: Quorate wrote the file, so its decimal mark is not the list's.
        are_whole: the cells are weights, whatever the unit.
    """

    def __init__(  # noqa: PLR0913 - the officer's answers
        self,
        rows: Sequence[Row],
        places: Sequence[int],
        unit: WeightUnit,
        *,
        picks_unit: bool = False,
        decimal_mark: str = "",
        meaning: int | None = None,
        find_scale: Callable[[], Scale] = Scale,
        is_export: bool = False,
        are_whole: bool = False,
    ) -> None:
        self._rows = rows
        self._places = places
        self._decimal_mark = decimal_mark
        self._meaning = meaning
        self._find_scale = find_scale
        self._is_export = is_export
        self._doubts = dict[int, Finding]()
        self.unit = unit
        self._are_shares = bool(places) and bool(unit or decimal_mark) and not are_whole
        if picks_unit and places and (unit or any(map(self._has_share, rows))):
            self._are_shares = True
            if not self._column.fits(unit, meaning):
                self.unit = self._column.fitting_unit()
        if self._are_shares:
            # Making the column asks the cluster. Later, its error would pass for a cell's mistake.
            _ = self._column

    @cached_property
    def _column(self) -> ShareColumn:
        cells = (row.text(self._places) for row in self._rows)
        return ShareColumn(cells, self._decimal_mark, self._find_scale())

    @property
    def scale(self) -> ColumnScale:
        """The scale of the rows that were read."""
        scale = self._column.scale(self.unit) if self._are_shares else Scale(self.unit)
        if self._is_export:
            scale = scale._replace(mark="")
        if self._meaning:  # the file was not read in the whole that it shows
            scale = scale._replace(whole=0)
        return ColumnScale(scale, self._doubts)

    def _has_share(self, row: Row) -> bool:
        cell = row.text(self._places)
        return bool(cell) and _whole_number(cell) is None and is_share(cell)

    def weight_of(self, row: Row, findings: list[Finding]) -> int:
        """Return a row's weight. It is 0 if the row has none, or a wrong one, which is reported."""
        cell = row.text(self._places)
        if not cell:
            return 0
        try:
            return self._read_share(cell, row.line) if self._are_shares else self._read_whole(cell)
        except LocalError as error:
            findings.append(Finding(row.line, message_of(error)))
            return 0

    def describe(self, row: Row) -> str:
        """Return a row's weight as it was read, for the table of readings."""
        weight = self.weight_of(row, [])
        return self.unit.format(weight) if weight else "-"

    def sum_of(self, name: str, rows: Sequence[Row], findings: list[Finding]) -> int:
        """Return the weight of an owner's rows together, and report the sum."""
        weights = [self.weight_of(row, findings) for row in rows]
        if len(rows) == 1 or not all(weights):
            return weights[0]
        weight = sum(weights)
        share = as_message(weight, self.unit)
        if weight > MAX_WEIGHT:
            findings.append(Finding(rows[0].line, message_of(too_large(share, self.unit))))
            return 0
        lines = ", ".join(str(row.line) for row in rows)
        text = f"the lines {lines} of {quoted(name)} are added up to {share}"
        message = Message(text, code="weights-summed", name=name, text=lines, value=share)
        findings.append(note(rows[0].line, message))
        return weight

    def _read_share(self, cell: str, line: int) -> int:
        try:
            return self._column.weight(cell, self.unit, meaning=self._meaning)
        except LocalError as error:
            if error.args[0].code != UNCLEAR:
                raise
            # The stored weights may still settle it: see `ColumnScale.settle`.
            self._doubts[line] = Finding(line, message_of(error))
            return self._column.weight(cell, self.unit, meaning=0)

    def _read_whole(self, cell: str) -> int:
        weight = _whole_number(cell)
        if weight is not None and 0 < weight <= MAX_WEIGHT:
            return weight
        raise local_error(
            f"the weight {cell!r} is not a whole number from 1 to {MAX_WEIGHT:,}{self._hint(cell)}",
            code="weight-invalid",
            weight=cell,
            most=MAX_WEIGHT,
        )

    def _hint(self, cell: str) -> str:
        """Return the end of an error that names the options with which a cell could be read."""
        unit = self._fitting_unit
        try:
            self._column.weight(cell, unit, meaning=0)
        except LocalError as error:
            if getattr(error.args[0], "code", "") != "share-ambiguous":
                return ""
            mark = "," if "," in cell else "."
            other_mark = "." if mark == "," else ","
            return (
                "; if it has decimals, add --weight-unit 0.001 "
                f"--decimal-mark {mark} and if it has thousands, add --decimal-mark {other_mark}"
            )
        return f"; for shares, add --weight-unit {unit.text}" if unit else ""

    @cached_property
    def _fitting_unit(self) -> WeightUnit:
        return self._column.fitting_unit()


def _whole_number(cell: str) -> int | None:
    digits = cell if _is_digits(cell) else plain_digits(_ZERO_DECIMALS.sub("", cell))
    return int(digits) if _is_digits(digits) and len(digits) <= _MAX_DIGITS else None


def _is_digits(text: str) -> bool:
    return text.isascii() and text.isdecimal()
