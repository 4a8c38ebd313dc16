"""The one reader of shares, for imports, single members, hands and papers. It gives whole weights.

Rule 1. Nothing is rounded. A share that is no multiple of the unit is refused.
Rule 2. `1,250` is read only if something says what its comma means: the officer, the column's
        other cells, a unit with three decimals when all cells have that form, or the list's mark.
Rule 3. The first import sets the scale. With a unit 1/N, a column of whole numbers counts units:
        `85` is 85/1000. With a decimal unit, `12,5 %` is 12.5, and a workbook's 12.5% is 0.125.
Rule 4. Later shares are read in that scale, so stored weights keep their meaning. A list without
        a stored scale may show it by its total.
Rule 5. A share that still has two meanings is refused, with a clear way to write each.
"""

import re
from collections.abc import Collection, Iterable
from fractions import Fraction
from functools import cached_property
from math import lcm
from typing import NamedTuple

from quorate_client.errors import LocalError, local_error
from quorate_common.messages import Message
from quorate_counting.formats.model import excerpt
from quorate_counting.shares import WeightUnit
from quorate_office.roll.shares.notation import MAX_CHARS, PARTS_OF_A_WHOLE, Written, read_written
from quorate_proto.signing.encoding import MAX_JSON_INT

MAX_WEIGHT = 1_000_000
UNCLEAR = "share-unclear"
"""The code of rule 5's error. Its parameters `first` and `second` are the meanings."""
_MAX_DENOMINATOR = 10**9 - 1
_WHOLES = (1, 100, 1000, 10_000)
_MAX_PADDING = 4  # decimals; more zeros would leave no room for a larger share


class Scale(NamedTuple):
    """How a list writes its shares.

    Attributes:
        unit: the share that the weight 1 stands for.
        mark: its decimal mark, or "" if that is unknown.
        whole: the bare number that equals `100%` or `1/1`, or 0 if that is unknown.
        total: the weight of all members; 0 before the first import.
        largest: the greatest weight of one.
    """

    unit: WeightUnit = WeightUnit()
    mark: str = ""
    whole: int = 0
    total: int = 0
    largest: int = 0

    @property
    def likely_whole(self) -> int:
        """The 1, 100 or 1000 that the shares nearly add up to, or 0."""
        total = self.total * self.unit.value
        largest = self.largest * self.unit.value
        if self.unit and 0 < 2 * total < 3:  # noqa: PLR2004
            return 1
        # Many members with a vote or two each are no percentages.
        return next((n for n in (100, 1000) if n <= 2 * total < 3 * n and n <= 50 * largest), 0)


def parse_unit(text: str) -> WeightUnit:
    """Return the unit that an officer typed. `1` is for whole weights. Raises ValueError."""
    text = "".join(text.split())
    plain = re.sub("[.,]", "", text) if "/" in text else text.replace(",", ".")
    return WeightUnit("" if plain == "1" else plain or "?")


class ShareColumn:
    """The filled cells of a column of shares, which explain each other.

    `decimal_mark` is the officer's word on cells such as `1,250`. `scale` is that of the members
    whom they join.
    """

    def __init__(
        self, cells: Iterable[str], decimal_mark: str = "", scale: Scale | None = None
    ) -> None:
        self._cells = {cell: read_written(cell) for cell in dict.fromkeys(cells) if cell}
        self._stated_mark, self._scale = decimal_mark, scale or Scale()

    @cached_property
    def _mark(self) -> str:
        shown = {mark for each in self._cells.values() if len(each) == 1 for mark in each}
        return self._stated_mark or (shown.pop() if len(shown) == 1 else "")

    @cached_property
    def _is_all_ambiguous(self) -> bool:
        return all(len(set(each.values())) != 1 for each in self._cells.values())

    @cached_property
    def _forms(self) -> list[Written]:
        """A reading of each cell that has one, for what does not depend on the mark."""
        return [next(iter(each.values())) for each in self._cells.values() if each]

    @cached_property
    def _own_whole(self) -> int:
        """The `Scale.whole` of this column alone, with a decimal unit (rule 3)."""
        if any(each.is_cell and each.is_part for each in self._forms):
            return 1
        has_parts = True in self._fractions_are_parts
        signs = [it.sign * bool(it.is_part or (it.denominator and has_parts)) for it in self._forms]
        return max(dict.fromkeys(signs), key=signs.count, default=0)

    @cached_property
    def _is_all_whole(self) -> bool:
        found = (self._written(cell, WeightUnit()) for cell in self._cells)
        return all(each.is_whole for each in found if each)

    @cached_property
    def _fractions_are_parts(self) -> set[bool]:
        return {each.is_part for each in self._forms if each.denominator}

    def _written(self, cell: str, unit: WeightUnit) -> Written | None:
        """Return None for a cell that is no share, or is ambiguous (rule 2)."""
        found = self._cells[cell]
        if len(set(found.values())) == 1:
            return next(iter(found.values()))
        if not self._mark and self._is_all_ambiguous and unit.text.startswith("0.00"):
            return max(found.values(), key=lambda each: each.decimals, default=None)
        return found.get(self._mark or self._scale.mark)

    def _scale_in(self, unit: WeightUnit) -> Scale:
        """Return the list's scale. Another unit replaces every weight, and so has none."""
        return self._scale if self._scale.total and unit == self._scale.unit else Scale(unit)

    def scale(self, unit: WeightUnit) -> Scale:
        """Return the mark and the whole that the column shows, as it is read in a unit."""
        known = self._scale_in(unit)
        mark = self._mark
        if not mark and self._is_all_ambiguous and unit.text.startswith("0.00"):
            mark = "," if "," in next(iter(self._cells), "") else "."
        if "/" not in unit.text:
            first = next((each for each in self._forms if each.is_part and each.value), None)
            if first is None or not self._own_whole:
                return Scale(unit, mark)
            return Scale(unit, mark, int(self._decimal_meanings(first, known)[0] / first.exact))
        if self._forms and self._is_all_whole:
            return Scale(unit, mark, known.whole or unit.value.denominator)
        return Scale(unit, mark, int(any(it.is_bare and it.value >= 1 for it in self._forms)))

    def fitting_unit(self) -> WeightUnit:
        """Return the unit in which the column is written, as far as the weights' limit allows."""
        found = [each for cell in self._cells if (each := self._written(cell, WeightUnit()))]
        has_fractions = any(each.denominator for each in found)
        whole = 1 if has_fractions else self._own_whole or 1
        values = [each.exact * whole if each.is_part else each.value for each in found]
        largest = max(values, default=0) or Fraction(1)
        most = min(MAX_WEIGHT / largest, _MAX_DENOMINATOR)
        if has_fractions:
            parts = 1
            for needs in sorted(set(map(_denominator, found))):
                parts = finer if (finer := lcm(parts, needs)) <= most else parts
            return WeightUnit(f"1/{parts}" if parts > 1 else "")
        needed = max((n for n in map(_decimals, values) if 10**n <= most), default=0)
        written = (it.decimals for it in found if it.decimals <= _MAX_PADDING or largest < 1)
        shown = max((n for n in written if 10**n <= most), default=0)
        decimals = needed and max(needed, shown)
        return WeightUnit(f"0.{1:0{decimals}}" if decimals else "")

    def fits(self, unit: WeightUnit, meaning: int | None = None) -> bool:
        """Return whether no cell needs another unit."""
        for cell in self._cells:
            try:
                self.weight(cell, unit, meaning=meaning)
            except LocalError as error:
                if error.args[0].code not in {"share-invalid", "share-ambiguous", UNCLEAR}:
                    return False
        return True

    def weight(
        self,
        cell: str,
        unit: WeightUnit,
        *,
        least: int = 1,
        most: int = MAX_WEIGHT,
        meaning: int | None = None,
    ) -> int:
        """Return one of the cells as a whole weight. Raises LocalError.

        `meaning` answers rule 5: 0 takes the share as a first import would, and 1 the other way.
        """
        shown = excerpt(cell)
        written = self._written(cell, unit)
        if written is None and self._cells[cell]:
            for_lists = ", or import with --decimal-mark" * (len(self._cells) > 1)
            raise local_error(
                f"the share {shown} may have decimals or thousands; write thousands without a "
                f"mark and decimals with a fourth digit{for_lists}",
                code="share-ambiguous",
                share=shown,
            )
        if written is None or (least and not written.value):
            raise local_error(
                f"the share {shown} is not a number{' above 0' * bool(least)}, such as "
                f"{unit.format(125)}",
                code="share-invalid",
                share=shown,
                example=as_message(125, unit),
            )
        if not written.value:
            return 0
        meanings = self._fraction_meanings if "/" in unit.text else self._decimal_meanings
        if not (values := meanings(written, self._scale_in(unit))):
            raise self._form_error(cell, unit)
        if meaning is None and values[1:] and any(not each % unit.value for each in values):
            raise _unclear(shown, written, values, unit)
        weight = values[-1 if meaning else 0] / unit.value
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

    def _fraction_meanings(self, it: Written, scale: Scale) -> list[Fraction]:
        """Return the shares that a cell can mean with a unit 1/N; none if it is out of place."""
        if it.sign > 1 and scale.likely_whole > 1:  # such as 33 1/3 of 100
            return [it.exact, it.exact * scale.likely_whole]
        if not it.is_bare:
            return [it.exact]
        is_fine = scale.unit.value.denominator >= PARTS_OF_A_WHOLE and scale.whole != 1
        as_units = it.value * scale.unit.value
        if not self._is_all_whole:
            if any(self._fractions_are_parts or [is_fine]) and it.value >= 1:
                return []
            return [it.value, as_units] if it.is_whole and scale.whole > 1 else [it.value]
        if scale.whole:
            return [it.value / scale.whole]
        is_clear = not scale.total or (is_fine and scale.likely_whole == 1)
        return [as_units] if is_clear else [as_units, it.value]

    def _decimal_meanings(self, it: Written, scale: Scale) -> list[Fraction]:
        """Like `_fraction_meanings`, for a decimal unit or whole weights."""
        own = self._own_whole
        whole = scale.whole or scale.likely_whole
        if it.is_part and own:
            if scale.whole or not scale.total or whole in {1, own}:
                return [it.exact * (whole or own)]
            total = scale.total * scale.unit.value
            other = min((n for n in _WHOLES if n != own), key=lambda n: max(n / total, total / n))
            return [it.exact * own, it.exact * other]
        if it.is_part or own > 1 or (own and it.is_bare and it.value >= 1):
            return []
        if own:  # among parts of 1, a smaller number is one too
            return self._decimal_meanings(Written(it.value * 100, sign=100), scale)
        if it.denominator and not it.is_cell and whole > 1 and it.value < 1:
            return [it.value, it.value * whole]
        if scale.unit and whole == 1 and (it.value > 1 or (it.value == 1 and not it.decimals)):
            return [it.value, it.value / 100]
        return [it.value]

    def _form_error(self, cell: str, unit: WeightUnit) -> LocalError:
        is_part = "/" in unit.text or bool(self._own_whole)
        alike = (
            f"{_plain(it.value)}%" if it.is_cell and it.is_part else text
            for text, its in self._cells.items()
            for it in its.values()
            if it.is_part == is_part
        )
        example = next(alike, as_message(1, unit))
        return local_error(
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


def _denominator(it: Written) -> int:
    """Return the parts that a share needs: as written, or in lowest terms for a cell or a sign."""
    if it.is_cell or it.sign > 1:
        return it.exact.denominator
    below = it.denominator or 1
    return int(below * 10 ** _decimals(it.value * below))


def _plain(value: Fraction) -> str:
    """Return a number in digits that mean the same with either decimal mark."""
    whole, rest = divmod(round(value * 10**9), 10**9)
    decimals = f"{rest:09}".rstrip("0")
    is_like_thousands = whole and len(decimals) == len("000")
    return f"{whole}.{decimals}{'0' * bool(is_like_thousands)}".removesuffix(".")


def _unclear(share: str, it: Written, values: list[Fraction], unit: WeightUnit) -> LocalError:
    if "/" in unit.text:
        first, second = (unit.format(int(each / unit.value)) for each in values)
    elif values[1] * 100 == it.exact:
        first, second = (f"{_plain(each * 100)}%" for each in values)
    else:
        first, second = map(_plain, values)
    return _question(share, first, second)


def _question(share: str, first: str, second: str) -> LocalError:
    return local_error(
        f"in this list the share {share} can mean {first} or {second}; write the one that you mean",
        code="share-unclear",
        share=share,
        first=first,
        second=second,
    )


def read_share(text: str, scale: Scale, *, page_mark: str = "", is_total: bool = False) -> int:
    """Return a typed share as a whole weight. Raises LocalError.

    `page_mark` is the decimal mark of the page on which it is typed. A total of several members
    may be 0, or above the limit for one.
    """
    text = text.strip() or "?"
    least, most = (0, MAX_JSON_INT) if is_total else (1, MAX_WEIGHT)
    mark = _typed_mark(text, scale, page_mark, (scale.total or most) if is_total else most)
    return ShareColumn([text], mark, scale).weight(text, scale.unit, least=least, most=most)


def _typed_mark(text: str, scale: Scale, page_mark: str, most: int) -> str:
    """Return the mark with which to read a typed `1,250`, or "" to leave that to rule 2."""
    found = read_written(text)
    unit = scale.unit
    if len(set(found.values())) <= 1:
        return ""
    own, other = sorted(found, key=lambda mark: found[mark].value)  # `own` gives it decimals
    marks = {scale.mark, page_mark} - {""}
    is_possible = found[other].value <= most * unit.value
    if unit.text.startswith("0.00") and (marks != {other} or not is_possible):
        return own
    if own in marks and not is_possible:
        return own
    if not unit and not scale.mark:
        return page_mark
    if marks == {scale.mark} and not (unit.text.startswith("0.00") and not page_mark):
        return scale.mark
    if not marks:
        return ""
    first, second = (_plain(found[mark].value) + "%" * ("%" in text) for mark in (own, other))
    raise _question(excerpt(text), first, second)


def find_weight(text: str, unit: WeightUnit, weights: Collection[int]) -> int | None:
    """Return the one of these weights that a typed share can mean, if exactly one can be meant."""
    found = set[Fraction]()
    for weight in weights:  # as it is printed, in any language
        if "".join(text.split()).replace(",", ".") == unit.format(weight):
            return weight
    for it in read_written(text).values():
        if "/" in unit.text:
            found |= {it.exact, it.value * unit.value if it.is_whole else it.exact}
        else:
            found |= {it.exact * n for n in (_WHOLES if it.is_part else [1])}
    meant = [weight for weight in weights if weight * unit.value in found]
    return meant[0] if len(meant) == 1 else None
