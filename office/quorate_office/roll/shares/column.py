"""Reads the column of weights in a member list: whole numbers, or shares of a unit."""

import re
from collections.abc import Callable, Mapping, Sequence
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

        def repeats(lines: Mapping[int, object]) -> bool:
            pairs = [stored[line] for line in lines if line in stored]
            return 2 * sum(old == new for old, new in pairs) > len(pairs)

        own = self.scale
        is_same = repeats(stored)
        if own.unit != former.unit or (has_everybody and not is_same):
            return own._replace(mark=own.mark or former.mark), []
        mark = (own.mark if is_same else "") or former.mark or own.mark
        scale = Scale(own.unit, mark, former.whole or own.whole * is_same)
        return scale, [] if repeats(self.doubts) else list(self.doubts.values())


class Weights:
    """The weights of a list's rows.

    Args:
        rows: the members, with every line of each.
        places: the column.
        unit: that of the shares.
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
        self._meaning, self._find_scale, self._doubts = meaning, find_scale, dict[int, Finding]()
        self.unit, self._are_shares = (
            unit,
            bool(places and (unit or decimal_mark)) and not are_whole,
        )
        self._is_export = is_export
        if picks_unit and places and (unit or any(map(self._has_share, rows))):
            self._are_shares = True
            self.unit = unit if self._column.fits(unit, meaning) else self._column.fitting_unit()
        if self._are_shares:
            _ = self._column  # it asks the cluster, whose refusal is no mistake in a cell

    @cached_property
    def _column(self) -> ShareColumn:
        cells = (row.text(self._places) for row in self._rows)
        return ShareColumn(cells, self._decimal_mark, self._find_scale())

    @property
    def scale(self) -> ColumnScale:
        """The scale of the rows that were read."""
        scale = self._column.scale(self.unit) if self._are_shares else Scale(self.unit)
        scale = scale._replace(mark="") if self._is_export else scale
        return ColumnScale(scale._replace(whole=0) if self._meaning else scale, self._doubts)

    def _has_share(self, row: Row) -> bool:
        cell = row.text(self._places)
        return bool(cell) and _whole_number(cell) is None and is_share(cell)

    def of(self, row: Row, findings: list[Finding]) -> int:
        """Return a row's weight; 0 if it has none, or a wrong one, which is reported."""
        try:
            return self._read(cell, row.line) if (cell := row.text(self._places)) else 0
        except LocalError as error:
            findings.append(Finding(row.line, message_of(error)))
            return 0

    def sum_of(self, name: str, rows: Sequence[Row], findings: list[Finding]) -> int:
        """Return the weight of an owner's rows together, and report the sum."""
        weights = [self.of(row, findings) for row in rows]
        if len(rows) == 1 or not all(weights):
            return weights[0]
        total = as_message(sum(weights), self.unit)
        lines = ", ".join(str(it.line) for it in rows)
        if sum(weights) > MAX_WEIGHT:
            findings.append(Finding(rows[0].line, message_of(too_large(total, self.unit))))
            return 0
        text = f"the lines {lines} of {quoted(name)} are added up to {total}"
        message = Message(text, code="weights-summed", name=name, text=lines, value=total)
        findings.append(note(rows[0].line, message))
        return sum(weights)

    def _read(self, cell: str, line: int) -> int:
        if self._are_shares:
            try:
                return self._column.weight(cell, self.unit, meaning=self._meaning)
            except LocalError as error:
                if error.args[0].code != UNCLEAR:
                    raise
                self._doubts[line] = Finding(line, message_of(error))
                return self._column.weight(cell, self.unit, meaning=0)
        if 0 < (weight := _whole_number(cell) or 0) <= MAX_WEIGHT:
            return weight
        raise local_error(
            f"the weight {cell!r} is not a whole number from 1 to {MAX_WEIGHT:,}{self._hint(cell)}",
            code="weight-invalid",
            weight=cell,
            most=MAX_WEIGHT,
        )

    def _hint(self, cell: str) -> str:
        """Name the option with which a cell could be read."""
        try:
            self._column.weight(cell, self._fitting, meaning=0)
        except LocalError as error:
            if getattr(error.args[0], "code", "") != "share-ambiguous":
                return ""
            mark = "," if "," in cell else "."
            return (
                "; if it has decimals, add --weight-unit 0.001 "
                f"--decimal-mark {mark} and if it has thousands, add "
                f"--decimal-mark {'.' if mark == ',' else ','}"
            )
        return f"; for shares, add --weight-unit {self._fitting.text}" if self._fitting else ""

    @cached_property
    def _fitting(self) -> WeightUnit:
        return self._column.fitting_unit()


def _whole_number(cell: str) -> int | None:
    digits = (
        cell if cell.isascii() and cell.isdecimal() else plain_digits(_ZERO_DECIMALS.sub("", cell))
    )
    is_number = digits.isascii() and digits.isdecimal() and len(digits) <= _MAX_DIGITS
    return int(digits) if is_number else None
