"""The ways to write one share: `125,50`, `85/1000`, `1 1/2`, `12,5 %`, or a number cell."""

import re
from fractions import Fraction
from typing import NamedTuple

from quorate_counting.formats.number_formats import NumberCell, PercentCell
from quorate_counting.formats.table import fold, plain_digits

MAX_CHARS = 60
PARTS_OF_A_WHOLE = 100
"""From this denominator on, fractions are parts of one property, so none is above 1."""
_CELL_DIGITS = 14
_MAX_CELL_DENOMINATOR = 1_000_000
_SIGNS = {"%": 100, "\N{PER MILLE SIGN}": 1000}
_SPACE = re.compile("(?<=[0-9])[ '\N{RIGHT SINGLE QUOTATION MARK}](?=[0-9]{3}(?![0-9]))")
_BEFORE_SMALL_FRACTION = re.compile("(?<=[0-9])(?=[¼-¾⅐-⅞¹²³⁴-⁹])")  # or `1½` would fold to 11/2
_MIXED = re.compile("([0-9]+)[ -]([0-9]+) ?/ ?([0-9]+)")
_EXPONENT = re.compile(r"[0-9](?:[.,][0-9]+)?e-[0-9]{1,2}")
_NUMBER = {
    mark: re.compile(rf"([0-9]*|[1-9][0-9]{{0,2}}(?:[{other}][0-9]{{3}})+)(?:[{mark}]([0-9]+))?")
    for mark, other in (".,", ",.")
}


class Written(NamedTuple):
    """A share as it is written.

    Attributes:
        value: the number before the sign.
        decimals: as many as are written, in a fraction's numerator too.
        denominator: as written; 0 if it is no fraction.
        sign: 100 for a percentage, 1000 for per mille, and else 1.
        is_cell: it is a workbook's number.
    """

    value: Fraction
    decimals: int = 0
    denominator: int = 0
    sign: int = 1
    is_cell: bool = False

    @property
    def is_bare(self) -> bool:
        """Whether it has neither a sign nor a denominator."""
        return self.sign == 1 and not self.denominator

    @property
    def is_whole(self) -> bool:
        """Whether it is a bare whole number."""
        return self.is_bare and self.value.denominator == 1

    @property
    def is_part(self) -> bool:
        """Whether it names a part of all shares, as `5%` and `85/1000` do."""
        return self.sign > 1 or (self.denominator >= PARTS_OF_A_WHOLE and not self.is_cell)

    @property
    def exact(self) -> Fraction:
        """Its value with the sign: 1/20 for `5%`."""
        return self.value / self.sign


def read_written(text: str) -> dict[str, Written]:
    """Return what a text says with each decimal mark with which it is a share."""
    if isinstance(text, NumberCell):
        return dict.fromkeys(".,", cell) if (cell := _read_cell(text)) else {}
    found = {mark: written for mark in ".," if (written := _read(text, mark))}
    above, slash, below = text.partition("/")
    if not found and slash and re.fullmatch("[1-9][0-9]{0,2}([.,][0-9]{3})+", below.strip()):
        return read_written(f"{above}/{_digits(below)}")  # grouped with the decimal mark
    return found


def is_share(text: str) -> bool:
    """Return whether a cell reads as a share in some way."""
    return bool(read_written(text))


def _read_cell(cell: NumberCell) -> Written | None:
    """Return a number cell. One that uses all its digits, as a third does, is that fraction."""
    if (written := _read(cell, ".")) is None:
        return None
    value = written.value
    denominator = 0
    near = value.limit_denominator(_MAX_CELL_DENOMINATOR)
    if near != value and abs(near - value) * 10**_CELL_DIGITS < value:
        value = near
        denominator = near.denominator
    sign = _SIGNS["%"] if isinstance(cell, PercentCell) else 1
    return Written(value * sign, written.decimals, denominator, sign, is_cell=True)


def _read(text: str, mark: str) -> Written | None:
    text = _SPACE.sub("", fold(_BEFORE_SMALL_FRACTION.sub(" ", text[: MAX_CHARS + 1])))
    if len(text) > MAX_CHARS:
        return None
    if _EXPONENT.fullmatch(text):
        return Written(Fraction(text.replace(",", "."))) if mark in text + "." else None
    sign = _SIGNS.get(text[-1:], 1)
    text = (text[:-1] if sign > 1 else text).replace("\N{FRACTION SLASH}", "/").strip()
    if mixed := _MIXED.fullmatch(text):
        whole, parts, of = map(int, mixed.groups())
        return Written(whole + Fraction(parts, of), 0, of, sign) if parts < of else None
    above, slash, below = (each.strip() for each in text.partition("/"))
    found = _NUMBER[mark].fullmatch(plain_digits(above) if "e+" in above else above)
    base = _NUMBER[mark].fullmatch(below if slash else "1")
    if not (found and found[0] and base) or base[2] or not (of := _digits(base[1])):
        return None
    decimals = found[2] or ""
    value = Fraction(_digits(found[1] + decimals), 10 ** len(decimals) * of)
    return Written(value, len(decimals), of if slash else 0, sign)


def _digits(text: str) -> int:
    return int(re.sub("[.,]", "", text) or 0)
