"""Reads shares such as `125,50`, `85/1000` or `12,5 %` as whole weights of a unit.

Rule 1. Nothing is rounded. A share that is no multiple of the unit is refused.
Rule 2. `1,250` is read only if something says what its comma means: the officer, the column's
        other cells, or a unit with three decimals when all cells have that form.
Rule 3. With a unit 1/N, a column of whole numbers counts units: `85` is 85/1000.
Rule 4. With a decimal unit, `12,5 %` is 12.5. So a column cannot mix it with other forms.
"""

import re
from collections.abc import Iterable
from fractions import Fraction
from functools import cached_property
from math import lcm
from typing import NamedTuple

from quorate_client.errors import LocalError, local_error
from quorate_common.messages import Message
from quorate_counting.formats.model import excerpt
from quorate_counting.formats.table import fold, plain_digits
from quorate_counting.shares import WeightUnit

MAX_WEIGHT = 1_000_000
MAX_CHARS = 60
_MAX_DENOMINATOR = 10**9 - 1
_PARTS_OF_A_WHOLE = 100
"""From this denominator on, fractions are parts of one property, so none is above 1."""
_SIGNS = {"%": 100, "\N{PER MILLE SIGN}": 1000}
_SPACE = re.compile("(?<=[0-9])[ '\N{RIGHT SINGLE QUOTATION MARK}](?=[0-9]{3}(?![0-9]))")
_EXPONENT = re.compile(r"[0-9](?:[.,][0-9]+)?e-[0-9]{1,2}")
_NUMBER = {
    mark: re.compile(rf"([0-9]*|[1-9][0-9]{{0,2}}(?:[{other}][0-9]{{3}})+)(?:[{mark}]([0-9]+))?")
    for mark, other in (".,", ",.")
}


class _Reading(NamedTuple):
    """A cell's number, its decimals as written, and what follows it: "/", a sign, or nothing."""

    number: Fraction
    decimals: int
    form: str = ""
    denominator: int = 1

    @property
    def is_whole(self) -> bool:
        return not self.form and self.number.denominator == 1


def _read(text: str, mark: str) -> _Reading | None:
    """Return a cell as it reads with this decimal mark, if it does."""
    text = _SPACE.sub("", fold(text[: MAX_CHARS + 1]))
    if len(text) > MAX_CHARS:
        return None
    if _EXPONENT.fullmatch(text):
        return _Reading(Fraction(text.replace(",", ".")), 0) if mark in text + "." else None
    above, slash, below = (each.strip() for each in text.partition("/"))
    form = slash or (above[-1] if above[-1:] in _SIGNS else "")
    above = above.removesuffix(form).strip()
    found = _NUMBER[mark].fullmatch(plain_digits(above) if "e+" in above else above)
    base = _NUMBER[mark].fullmatch(below if slash else "1")
    if not (found and found[0] and base) or base[2] or not _digits(base[1]):
        return None
    decimals = found[2] or ""
    number = Fraction(_digits(found[1] + decimals), 10 ** len(decimals))
    return _Reading(number, len(decimals), form, _digits(base[1]))


def _digits(text: str) -> int:
    return int(re.sub("[.,]", "", text) or 0)


def _readings(text: str) -> dict[str, _Reading]:
    """Return a cell's readings by decimal mark. Fractions may group their denominator with it."""
    found = {mark: reading for mark in ".," if (reading := _read(text, mark))}
    above, slash, below = text.partition("/")
    if not found and slash and re.fullmatch("[1-9][0-9]{0,2}([.,][0-9]{3})+", below.strip()):
        return _readings(f"{above}/{_digits(below)}")
    return found


def is_share(text: str) -> bool:
    """Return whether a cell reads as a share in some way."""
    return bool(_readings(text))


def parse_unit(text: str) -> WeightUnit:
    """Return the unit that an officer typed. `1` is for whole weights. Raises ValueError."""
    text = "".join(text.split())
    plain = re.sub("[.,]", "", text) if "/" in text else text.replace(",", ".")
    return WeightUnit("" if plain == "1" else plain or "?")


class ShareColumn:
    """The filled cells of a column of shares, which explain each other.

    `decimal_mark` is the officer's word on cells such as `1,250`.
    """

    def __init__(self, cells: Iterable[str], decimal_mark: str = "") -> None:
        self._cells = {cell: _readings(cell) for cell in dict.fromkeys(cells) if cell}
        self._stated_mark = decimal_mark

    @cached_property
    def _mark(self) -> str:
        shown = {mark for each in self._cells.values() if len(each) == 1 for mark in each}
        return self._stated_mark or (shown.pop() if len(shown) == 1 else "")

    @cached_property
    def _is_all_ambiguous(self) -> bool:
        return all(len(set(each.values())) != 1 for each in self._cells.values())

    @cached_property
    def _usual_form(self) -> str:
        forms = [r.form for each in self._cells.values() for r in each.values()]
        return max(dict.fromkeys(forms), key=forms.count, default="")

    @cached_property
    def _is_all_whole(self) -> bool:
        found = (self._reading(cell, WeightUnit()) for cell in self._cells)
        return all(each.is_whole for each in found if each)

    def _reading(self, cell: str, unit: WeightUnit) -> _Reading | None:
        """Return None for a cell that is no share, or is ambiguous (rule 2)."""
        found = self._cells[cell]
        if len(set(found.values())) == 1:
            return next(iter(found.values()))
        if self._mark:
            return found.get(self._mark)
        if self._is_all_ambiguous and unit.text.startswith("0.00"):
            return max(found.values(), key=lambda each: each.decimals, default=None)
        return None

    def fitting_unit(self) -> WeightUnit:
        """Return the unit in which the column is written, as far as the weights' limit allows."""
        found = [each for cell in self._cells if (each := self._reading(cell, WeightUnit()))]
        values = [each.number / each.denominator for each in found]
        most = min(MAX_WEIGHT / (max(values, default=0) or Fraction(1)), _MAX_DENOMINATOR)
        if any(each.form == "/" for each in found):
            parts = 1
            written = (each.denominator * 10 ** _decimals(each.number) for each in found)
            for each in sorted(set(written)):
                parts = finer if (finer := lcm(parts, each)) <= most else parts
            return WeightUnit(f"1/{parts}" if parts > 1 else "")
        needed = max((n for n in map(_decimals, values) if 10**n <= most), default=0)
        shown = max((each.decimals for each in found if 10**each.decimals <= most), default=0)
        decimals = needed and max(needed, shown)
        return WeightUnit(f"0.{1:0{decimals}}" if decimals else "")

    def fits(self, unit: WeightUnit) -> bool:
        """Return whether no cell needs another unit."""
        for cell in self._cells:
            try:
                self.weight(cell, unit)
            except LocalError as error:
                if error.args[0].code not in {"share-invalid", "share-ambiguous"}:
                    return False
        return True

    def weight(self, cell: str, unit: WeightUnit, *, least: int = 1, most: int = MAX_WEIGHT) -> int:
        """Return one of the cells as a whole weight. Raises LocalError."""
        shown, reading = excerpt(cell), self._reading(cell, unit)
        if reading is None and self._cells[cell]:
            for_lists = ", or import with --decimal-mark" * (len(self._cells) > 1)
            raise local_error(
                f"the share {shown} may have decimals or thousands; write thousands without a "
                f"mark and decimals with a fourth digit{for_lists}",
                code="share-ambiguous",
                share=shown,
            )
        if reading is None or (least and not reading.number):
            raise local_error(
                f"the share {shown} is not a number{' above 0' * bool(least)}, such as "
                f"{unit.format(125)}",
                code="share-invalid",
                share=shown,
                example=as_message(125, unit),
            )
        weight = self._value(cell, reading, unit) / unit.value
        if weight.denominator != 1:
            raise local_error(
                f"the share {shown} is no multiple of {unit.text or 1}, and is never rounded; "
                f"{self._cure(unit)}",
                code="share-too-fine",
                share=shown,
                unit=as_message(1, unit),
            )
        if weight > most:
            raise too_large(shown, unit, most)
        return int(weight)

    def _value(self, cell: str, reading: _Reading, unit: WeightUnit) -> Fraction:
        value = reading.number / reading.denominator
        if "/" not in unit.text:
            is_clear = reading.form == self._usual_form
        elif reading.form:
            return value / _SIGNS.get(reading.form, 1)
        elif self._is_all_whole:
            return value * unit.value
        else:
            is_part = unit.value.denominator >= _PARTS_OF_A_WHOLE
            is_clear = not reading.is_whole and not (is_part and value > 1)
        if is_clear:
            return value
        form = "/" if "/" in unit.text else self._usual_form
        alike = (c for c, its in self._cells.items() for r in its.values() if r.form == form)
        example = next(alike, as_message(1, unit))
        raise local_error(
            f"the share {excerpt(cell)} is not written like the others; write it like {example}",
            code="share-form-differs",
            share=excerpt(cell),
            example=example,
        )

    def _cure(self, unit: WeightUnit) -> str:
        if (fitting := self.fitting_unit()) and fitting != unit and len(self._cells) > 1:
            return f"--weight-unit {fitting.text} fits this list"
        return "correct it, or import the whole list in a finer --weight-unit, such as a fraction"


def _decimals(value: Fraction) -> int:
    """Return how many decimals a number needs that was written with decimals."""
    return next(n for n in range(10 * MAX_CHARS) if 10**n % value.denominator == 0)


def as_message(weight: int, unit: WeightUnit) -> str:
    """Return a share as a message's parameter, so that a page can give it its own decimal mark."""
    whole, point, decimals = (text := unit.format(weight)).partition(".")
    return Message(text, code="share-decimal", whole=whole, decimals=decimals) if point else text


def too_large(share: str, unit: WeightUnit, most: int = MAX_WEIGHT) -> LocalError:
    """Return the error for a share beyond a limit."""
    return local_error(
        f"the share {share} is above {unit.format(most)}, the most in units of {unit.text or 1}; "
        "correct it, or give all shares fewer digits",
        code="share-too-large",
        share=share,
        most=as_message(most, unit),
    )


def parse_share(
    text: str, unit: WeightUnit, *, decimal_mark: str = "", least: int = 1, most: int = MAX_WEIGHT
) -> int:
    """Return a typed share as a whole weight. `least` is 0 or 1. Raises LocalError.

    `decimal_mark` is that of the person's language, if it is known.
    """
    text = text.strip() or "?"
    return ShareColumn([text], decimal_mark).weight(text, unit, least=least, most=most)
