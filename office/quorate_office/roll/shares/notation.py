"""Parses the ways to write one share: `125,50`, `85/1000`, `1 1/2`, `12,5 %`, or a number cell.

A *sign* is the percent or per mille sign, never a minus. A *mark* is a point or a comma. A *number
cell* is a workbook's cell that holds a number instead of text.
"""

import re
from fractions import Fraction
from typing import NamedTuple

from quorate_counting.folding import fold
from quorate_counting.formats.number_formats import NumberCell, PercentCell
from quorate_counting.formats.table import plain_digits

MAX_CHARS = 60
PARTS_OF_A_WHOLE = 100
"""From this denominator on, fractions are parts of one property, so none is above 1."""
_CELL_DIGITS = 14  # a number cell that agrees with a fraction in so many digits is that fraction
_MAX_CELL_DENOMINATOR = 1_000_000
_SIGNS = {"%": 100, "\N{PER MILLE SIGN}": 1000}
_SPACE = re.compile("(?<=[0-9])[ '\N{RIGHT SINGLE QUOTATION MARK}](?=[0-9]{3}(?![0-9]))")
"""A space or an apostrophe that sets off thousands."""
_BEFORE_SMALL_FRACTION = re.compile("(?<=[0-9])(?=[¼-¾⅐-⅞¹²³⁴-⁹])")  # or `1½` would fold to 11/2
_MIXED = re.compile("([0-9]+)[ -]([0-9]+) ?/ ?([0-9]+)")
_EXPONENT = re.compile(r"[0-9](?:[.,][0-9]+)?e-[0-9]{1,2}")
_GROUPED_DIGITS = re.compile("[1-9][0-9]{0,2}([.,][0-9]{3})+")
_LAKHS = "[1-9][0-9]?(?:,[0-9]{2})+,[0-9]{3}"  # as India writes: 12,34,567
_NUMBER = {
    ".": re.compile(r"([0-9]*|[1-9][0-9]{0,2}(?:[,][0-9]{3})+|" + _LAKHS + r")(?:[.]([0-9]+))?"),
    ",": re.compile(r"([0-9]*|[1-9][0-9]{0,2}(?:[.][0-9]{3})+)(?:[,]([0-9]+))?"),
}
"""A number's whole part and its decimals, by decimal mark. The other mark may set off thousands."""


class Written(NamedTuple):
    """A share as it is written.

    Attributes:
        value: the number before any percent or per mille sign.
        decimals: the number of decimals that are written, in a fraction's numerator too.
        denominator: the denominator as written, or 0 if it is no fraction.
        sign: the divisor that the sign stands for: 100 for percent, 1000 for per mille, else 1.
        is_cell: whether it comes from a number cell.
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
        """The value divided by the sign: 1/20 for `5%`."""
        return self.value / self.sign


def read_written(text: str) -> dict[str, Written]:
    """Return a text's reading with each decimal mark. It is empty if the text is no share.

    `1,5` has a reading only for ",". `15` has the same for both marks, and `1,250` two different.
    """
    if isinstance(text, NumberCell):
        written = _read_cell(text)
        return {} if written is None else {".": written, ",": written}
    readings = dict[str, Written]()
    for mark in ".,":
        if written := _read(text, mark):
            readings[mark] = written
    numerator, slash, denominator = text.partition("/")
    if not readings and slash and _GROUPED_DIGITS.fullmatch(denominator.strip()):
        # As in `12,5/10,000`, whose denominator is grouped with the decimal mark.
        return read_written(f"{numerator}/{_digits(denominator)}")
    return readings


def is_share(text: str) -> bool:
    """Return whether a cell reads as a share in some way."""
    return bool(read_written(text))


def _read_cell(cell: NumberCell) -> Written | None:
    """Return a number cell. One that uses all its digits, as a third does, is that fraction."""
    written = _read(cell, ".")
    if written is None:
        return None
    value = written.value
    denominator = 0
    nearest = value.limit_denominator(_MAX_CELL_DENOMINATOR)
    if nearest != value and abs(nearest - value) * 10**_CELL_DIGITS < value:
        value = nearest
        denominator = nearest.denominator
    sign = _SIGNS["%"] if isinstance(cell, PercentCell) else 1
    return Written(value * sign, written.decimals, denominator, sign, is_cell=True)


def _read(text: str, mark: str) -> Written | None:
    """Return a text's reading with one decimal mark, or None if it has none."""
    text = _BEFORE_SMALL_FRACTION.sub(" ", text[: MAX_CHARS + 1])
    text = _SPACE.sub("", fold(text))
    if len(text) > MAX_CHARS:
        return None
    if _EXPONENT.fullmatch(text):
        if mark == "," and "," not in text:
            return None
        return Written(Fraction(text.replace(",", ".")))

    sign = _SIGNS.get(text[-1:], 1)
    if sign > 1:
        text = text[:-1]
    text = text.replace("\N{FRACTION SLASH}", "/").strip()
    if mixed := _MIXED.fullmatch(text):
        whole, numerator, denominator = map(int, mixed.groups())
        if numerator >= denominator:
            return None
        return Written(whole + Fraction(numerator, denominator), denominator=denominator, sign=sign)
    return _read_number_or_fraction(text, mark, sign)


def _read_number_or_fraction(text: str, mark: str, sign: int) -> Written | None:
    above, slash, below = text.partition("/")
    above = above.strip()
    number = _NUMBER[mark].fullmatch(plain_digits(above) if "e+" in above else above)
    denominator = _read_denominator(below.strip(), mark) if slash else 1
    if not number or not number[0] or not denominator:
        return None
    whole_part, decimals = number.groups(default="")
    value = Fraction(_digits(whole_part + decimals), 10 ** len(decimals) * denominator)
    return Written(value, len(decimals), denominator if slash else 0, sign)


def _read_denominator(text: str, mark: str) -> int:
    """Return a whole number, or 0 for anything else."""
    number = _NUMBER[mark].fullmatch(text)
    if not number:
        return 0
    whole_part, decimals = number.groups(default="")
    return 0 if decimals else _digits(whole_part)


def _digits(text: str) -> int:
    """Return the number that a text's digits form, whatever marks stand between them."""
    return int(re.sub("[.,]", "", text) or 0)
