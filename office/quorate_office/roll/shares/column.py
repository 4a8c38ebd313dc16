"""Reads the column of weights in a member list: whole numbers, or shares of a unit."""

from collections.abc import Sequence
from functools import cached_property

from quorate_client.errors import LocalError, local_error
from quorate_common.messages import Message, message_of
from quorate_counting.display import quoted
from quorate_counting.formats.table import Row, plain_digits
from quorate_counting.shares import WeightUnit
from quorate_office.roll.findings import Finding, note
from quorate_office.roll.shares.reading import (
    MAX_WEIGHT,
    ShareColumn,
    as_message,
    is_share,
    too_large,
)

_MAX_DIGITS = 15


class Weights:
    """The weights of a list's rows.

    Args:
        rows: the members, with every line of each.
        places: the column.
        unit: that of the shares.
        picks_unit: whether to take another unit if a share does not fit.
        decimal_mark: as in `ShareColumn`.
    """

    def __init__(
        self,
        rows: Sequence[Row],
        places: Sequence[int],
        unit: WeightUnit,
        *,
        picks_unit: bool = False,
        decimal_mark: str = "",
    ) -> None:
        self._rows, self._places, self._decimal_mark = rows, places, decimal_mark
        self.unit, self._are_shares = unit, bool(unit or decimal_mark)
        if picks_unit and places and (unit or any(map(self._has_share, rows))):
            self._are_shares = True
            self.unit = unit if self._column.fits(unit) else self._column.fitting_unit()

    @cached_property
    def _column(self) -> ShareColumn:
        return ShareColumn((row.text(self._places) for row in self._rows), self._decimal_mark)

    def _has_share(self, row: Row) -> bool:
        cell = row.text(self._places)
        return bool(cell) and _whole_number(cell) is None and is_share(cell)

    def of(self, row: Row, findings: list[Finding]) -> int:
        """Return a row's weight; 0 if it has none, or a wrong one, which is reported."""
        try:
            return self._read(cell) if (cell := row.text(self._places)) else 0
        except LocalError as error:
            findings.append(Finding(row.line, message_of(error)))
            return 0

    def sum_of(self, name: str, rows: Sequence[Row], findings: list[Finding]) -> int:
        """Return the weight of an owner's rows together, and report the sum."""
        weights = [self.of(row, findings) for row in rows]
        if len(rows) == 1 or not all(weights):
            return weights[0]
        total, lines = as_message(sum(weights), self.unit), ", ".join(str(it.line) for it in rows)
        if sum(weights) > MAX_WEIGHT:
            findings.append(Finding(rows[0].line, message_of(too_large(total, self.unit))))
            return 0
        text = f"the lines {lines} of {quoted(name)} are added up to {total}"
        message = Message(text, code="weights-summed", name=name, text=lines, value=total)
        findings.append(note(rows[0].line, message))
        return sum(weights)

    def _read(self, cell: str) -> int:
        if self._are_shares:
            return self._column.weight(cell, self.unit)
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
            self._column.weight(cell, self._fitting)
        except LocalError as error:
            if error.args[0].code != "share-ambiguous":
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
    digits = cell if cell.isascii() and cell.isdecimal() else plain_digits(cell)
    is_number = digits.isascii() and digits.isdecimal() and len(digits) <= _MAX_DIGITS
    return int(digits) if is_number else None
