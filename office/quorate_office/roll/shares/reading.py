"""The one reader of shares, for imports, single members, hands and papers. It gives whole weights.

Rule 1. Nothing is rounded. A share that is no multiple of the unit is refused.
Rule 2. `1,250` is read only if something says what its comma means: the officer, the column's
        other cells, a unit with three decimals when all cells have that form, or the list's mark.
Rule 3. The first import sets the scale. With a unit 1/N, a column of whole numbers counts units:
        `85` is 85/1000. With a decimal unit, `12,5 %` is 12.5, and a workbook's 12.5% is 0.125.
Rule 4. Later shares are read in that scale, so stored weights keep their meaning. A list without
        a stored scale may show it by its total.
Rule 5. A share that still has two meanings is refused, with a clear way to write each.

A *part* is a share that names its part of the total, as `5%` and `85/1000` do. A *bare* number has
neither a sign nor a denominator. A list's *whole* is the bare number that equals 100%.
"""

import re
from collections import Counter
from collections.abc import Collection, Iterable, Mapping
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
_EXAMPLE_WEIGHT = 125
_PLAIN_DECIMALS = 9
_ERRORS_IN_ANY_UNIT = frozenset({"share-invalid", "share-ambiguous", UNCLEAR})


class Scale(NamedTuple):
    """How a list writes its shares.

    Attributes:
        unit: the share that the weight 1 stands for.
        mark: its decimal mark, or "" if that is unknown.
        whole: the bare number that equals `100%` or `1/1`, or 0 if that is unknown.
        total: the weight of all members; 0 before the first import.
        largest: the greatest weight of a single member.
    """

    unit: WeightUnit = WeightUnit()
    mark: str = ""
    whole: int = 0
    total: int = 0
    largest: int = 0

    @property
    def likely_whole(self) -> int:
        """The 1, 100 or 1000 that the shares add up to, give or take a half. Otherwise 0."""
        total = self.total * self.unit.value
        largest = self.largest * self.unit.value
        if self.unit and 0 < total < Fraction(3, 2):
            return 1
        for whole in (100, 1000):
            is_near = Fraction(1, 2) <= total / whole < Fraction(3, 2)
            # Many members with a vote or two each are no percentages.
            has_large_share = largest / whole >= Fraction(1, 50)
            if is_near and has_large_share:
                return whole
        return 0


def parse_unit(text: str) -> WeightUnit:
    """Return the unit that an officer typed. `1` is for whole weights. Raises ValueError."""
    text = "".join(text.split())
    text = re.sub("[.,]", "", text) if "/" in text else text.replace(",", ".")
    if text == "1":
        return WeightUnit("")
    return WeightUnit(text or "?")  # an empty text must be refused, and not mean whole weights


def _is_fraction(unit: WeightUnit) -> bool:
    return "/" in unit.text


def _has_three_decimals(unit: WeightUnit) -> bool:
    """Return whether a unit has three decimals or more, so that `1,250` can be a decimal in it."""
    return unit.text.startswith("0.00")


def _has_one_meaning(readings: Mapping[str, Written]) -> bool:
    return len(set(readings.values())) == 1


class ShareColumn:
    """The filled cells of a column of shares, which explain each other.

    `decimal_mark` is the officer's answer for cells such as `1,250`. `scale` is that of the
    members who are on the roll already.
    """

    def __init__(
        self, cells: Iterable[str], decimal_mark: str = "", scale: Scale | None = None
    ) -> None:
        self._readings = {cell: read_written(cell) for cell in dict.fromkeys(cells) if cell}
        self._stated_mark = decimal_mark
        self._scale = scale or Scale()

    @cached_property
    def _mark(self) -> str:
        """The officer's decimal mark, or else the only one that the cells allow, or ""."""
        if self._stated_mark:
            return self._stated_mark
        required_marks = set[str]()
        for readings in self._readings.values():
            if len(readings) == 1:
                required_marks.update(readings)
        return required_marks.pop() if len(required_marks) == 1 else ""

    @cached_property
    def _is_all_ambiguous(self) -> bool:
        return not any(map(_has_one_meaning, self._readings.values()))

    def _are_all_decimals(self, unit: WeightUnit) -> bool:
        """Return whether every cell is like `1,250`, and the unit says that those are decimals."""
        return not self._mark and self._is_all_ambiguous and _has_three_decimals(unit)

    @cached_property
    def _forms(self) -> list[Written]:
        """One reading of each share, for the questions that do not depend on the decimal mark."""
        return [next(iter(readings.values())) for readings in self._readings.values() if readings]

    @cached_property
    def _has_fractions(self) -> bool:
        return any(form.denominator for form in self._forms)

    @cached_property
    def _has_fractional_parts(self) -> bool:
        """Whether some cell is like `85/1000`. Then `1/2` is a part of the total too."""
        return any(form.denominator and form.is_part for form in self._forms)

    @cached_property
    def _own_whole(self) -> int:
        """The whole of this column alone, with a decimal unit (rule 3). 0 if it has few parts."""
        if any(form.is_cell and form.is_part for form in self._forms):
            return 1
        wholes = Counter[int]()
        for form in self._forms:
            is_part = form.is_part or (form.denominator and self._has_fractional_parts)
            wholes[form.sign if is_part else 0] += 1
        return max(wholes, key=lambda whole: wholes[whole], default=0)

    @cached_property
    def _clear_shares(self) -> list[Written]:
        """The shares whose decimal mark is clear, whatever the unit."""
        shares = [self._written(cell, WeightUnit()) for cell in self._readings]
        return [share for share in shares if share is not None]

    @cached_property
    def _is_all_whole(self) -> bool:
        return all(share.is_whole for share in self._clear_shares)

    def _written(self, cell: str, unit: WeightUnit) -> Written | None:
        """Return a cell's reading, by rule 2. None if it is no share, or its mark is unclear."""
        readings = self._readings[cell]
        if _has_one_meaning(readings):
            return next(iter(readings.values()))
        if self._are_all_decimals(unit):
            return max(readings.values(), key=lambda share: share.decimals, default=None)
        return readings.get(self._mark or self._scale.mark)

    def _scale_in(self, unit: WeightUnit) -> Scale:
        """Return the list's scale. Another unit replaces every weight, and so has none."""
        return self._scale if self._scale.total and unit == self._scale.unit else Scale(unit)

    def scale(self, unit: WeightUnit) -> Scale:
        """Return the mark and the whole that the column shows, as it is read in a unit."""
        mark = self._mark
        if self._are_all_decimals(unit):
            first_cell = next(iter(self._readings), "")
            mark = "," if "," in first_cell else "."
        if _is_fraction(unit):
            return Scale(unit, mark, self._whole_with_fraction_unit(unit))
        return Scale(unit, mark, self._whole_with_decimal_unit(unit))

    def _whole_with_fraction_unit(self, unit: WeightUnit) -> int:
        if self._forms and self._is_all_whole:  # the cells count units (rule 3)
            return self._scale_in(unit).whole or unit.value.denominator
        has_bare_shares = any(form.is_bare and form.value >= 1 for form in self._forms)
        return 1 if has_bare_shares else 0

    def _whole_with_decimal_unit(self, unit: WeightUnit) -> int:
        part = next((form for form in self._forms if form.is_part and form.value), None)
        if part is None or not self._own_whole:
            return 0
        share = self._decimal_meanings(part, self._scale_in(unit))[0]
        return int(share / part.exact)

    def fitting_unit(self) -> WeightUnit:
        """Return the unit in which the column is written, as far as the weights' limit allows."""
        shares = self._clear_shares
        has_fractions = any(share.denominator for share in shares)
        whole = 1 if has_fractions else (self._own_whole or 1)
        values = [share.exact * whole if share.is_part else share.value for share in shares]
        largest = max(values, default=0) or Fraction(1)
        # With a finer unit, the largest share would exceed the greatest weight.
        max_denominator = min(Fraction(MAX_WEIGHT, largest), Fraction(_MAX_DENOMINATOR))
        if has_fractions:
            return _common_fraction(shares, max_denominator)

        def most_that_fit(decimals: Iterable[int]) -> int:
            return max((count for count in decimals if 10**count <= max_denominator), default=0)

        needed = most_that_fit(map(_decimals, values))
        if not needed:
            return WeightUnit("")
        # Trailing zeros, as in `12.50`, show the unit that the list has in mind.
        padded = most_that_fit(
            share.decimals for share in shares if share.decimals <= _MAX_PADDING or largest < 1
        )
        return WeightUnit("0." + "1".zfill(max(needed, padded)))

    def fits(self, unit: WeightUnit, meaning: int | None = None) -> bool:
        """Return whether no cell needs another unit."""
        for cell in self._readings:
            try:
                self.weight(cell, unit, meaning=meaning)
            except LocalError as error:
                if error.args[0].code not in _ERRORS_IN_ANY_UNIT:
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
        written = self._require_written(cell, unit, allows_zero=not least)
        if not written.value:
            return 0
        if _is_fraction(unit):
            meanings = self._fraction_meanings(written, self._scale_in(unit))
        else:
            meanings = self._decimal_meanings(written, self._scale_in(unit))
        if not meanings:
            raise self._form_error(cell, unit)

        quoted_cell = excerpt(cell)
        some_meaning_fits = any(share % unit.value == 0 for share in meanings)
        if meaning is None and len(meanings) > 1 and some_meaning_fits:
            raise _unclear(quoted_cell, written, meanings, unit)
        share = meanings[-1] if meaning else meanings[0]
        weight = share / unit.value
        if weight.denominator != 1:
            raise local_error(
                f"the share {quoted_cell} is no multiple of {unit.text or 1}, and is never "
                f"rounded; {self._advice_on_unit(unit)}",
                code="share-too-fine",
                share=quoted_cell,
                unit=as_message(1, unit),
            )
        if weight > most:
            raise too_large(quoted_cell, unit, most)
        return int(weight)

    def _require_written(self, cell: str, unit: WeightUnit, *, allows_zero: bool) -> Written:
        written = self._written(cell, unit)
        if written is not None and (written.value or allows_zero):
            return written
        share = excerpt(cell)
        if written is None and self._readings[cell]:
            for_lists = ", or import with --decimal-mark" if len(self._readings) > 1 else ""
            raise local_error(
                f"the share {share} may have decimals or thousands; write thousands without a "
                f"mark and decimals with a fourth digit{for_lists}",
                code="share-ambiguous",
                share=share,
            )
        wanted = "a number" if allows_zero else "a number above 0"
        raise local_error(
            f"the share {share} is not {wanted}, such as {unit.format(_EXAMPLE_WEIGHT)}",
            code="share-invalid",
            share=share,
            example=as_message(_EXAMPLE_WEIGHT, unit),
        )

    def _fraction_meanings(self, written: Written, scale: Scale) -> list[Fraction]:
        """Return the shares that a cell can mean with a unit 1/N: one, or two (rule 5).

        The first is what a first import would take. None means that the cell is not written like
        the others.
        """
        if written.sign > 1 and scale.likely_whole > 1:  # such as 33 1/3 of 100
            return [written.exact, written.exact * scale.likely_whole]
        if not written.is_bare:
            return [written.exact]

        # A bare number is the share itself, or a number of units.
        as_units = written.value * scale.unit.value
        unit_suggests_parts = scale.unit.value.denominator >= PARTS_OF_A_WHOLE and scale.whole != 1
        if self._is_all_whole:
            if scale.whole:
                return [written.value / scale.whole]
            is_clear = not scale.total or (unit_suggests_parts and scale.likely_whole == 1)
            return [as_units] if is_clear else [as_units, written.value]

        is_among_parts = self._has_fractional_parts if self._has_fractions else unit_suggests_parts
        if is_among_parts and written.value >= 1:
            return []
        if written.is_whole and scale.whole > 1:
            return [written.value, as_units]
        return [written.value]

    def _decimal_meanings(self, written: Written, scale: Scale) -> list[Fraction]:
        """Like `_fraction_meanings`, for a decimal unit or whole weights."""
        if self._own_whole:  # the column consists of parts
            if written.is_part:
                return self._part_meanings(written, scale)
            if self._own_whole > 1 or (written.is_bare and written.value >= 1):
                return []
            # Among parts of 1, a smaller number is a part too.
            return self._part_meanings(Written(written.value * 100, sign=100), scale)
        if written.is_part:
            return []

        value = written.value
        whole = scale.whole or scale.likely_whole
        if written.denominator and not written.is_cell and whole > 1 and value < 1:
            return [value, value * whole]  # `1/2` may be a half of all shares
        is_too_large_for_part = value > 1 or (value == 1 and not written.decimals)
        if scale.unit and whole == 1 and is_too_large_for_part:
            return [value, value / 100]  # it may be a percentage without its sign
        return [value]

    def _part_meanings(self, part: Written, scale: Scale) -> list[Fraction]:
        """Return the shares that a part such as `5%` can mean. They depend on the list's whole."""
        own_whole = self._own_whole
        whole = scale.whole or scale.likely_whole
        if scale.whole or not scale.total or whole in {1, own_whole}:
            return [part.exact * (whole or own_whole)]
        total = scale.total * scale.unit.value
        others = [other for other in _WHOLES if other != own_whole]
        nearest_to_total = min(others, key=lambda other: max(other / total, total / other))
        return [part.exact * own_whole, part.exact * nearest_to_total]

    def _form_error(self, cell: str, unit: WeightUnit) -> LocalError:
        example = self._example(unit)
        return local_error(
            f"the share {excerpt(cell)} is not written like the others; write it like {example}",
            code="share-form-differs",
            share=excerpt(cell),
            example=example,
        )

    def _example(self, unit: WeightUnit) -> str:
        """Return a cell that is written in the column's usual form."""
        needs_part = _is_fraction(unit) or bool(self._own_whole)
        for cell, readings in self._readings.items():
            for written in readings.values():
                if written.is_part != needs_part:
                    continue
                # The text of a workbook's percentage has no sign.
                return f"{_plain(written.value)}%" if written.is_cell and written.is_part else cell
        return as_message(1, unit)

    def _advice_on_unit(self, unit: WeightUnit) -> str:
        fitting = self.fitting_unit()
        if fitting and fitting != unit and len(self._readings) > 1:
            return f"--weight-unit {fitting.text} fits this list"
        return "correct it, or import the whole list in a finer --weight-unit, such as a fraction"


def _common_fraction(shares: Iterable[Written], max_denominator: Fraction) -> WeightUnit:
    """Return the unit 1/N that fits the shares, except those that would make N too large."""
    common = 1
    for denominator in sorted({_denominator(share) for share in shares}):
        finer = lcm(common, denominator)
        if finer <= max_denominator:
            common = finer
    return WeightUnit(f"1/{common}" if common > 1 else "")


def _decimals(value: Fraction) -> int:
    """Return how many decimals a number needs. It must have been written with decimals."""
    return next(count for count in range(10 * MAX_CHARS) if 10**count % value.denominator == 0)


def as_message(weight: int, unit: WeightUnit) -> str:
    """Return a share as a message's parameter, so that a page can give it its own decimal mark."""
    text = unit.format(weight)
    whole, point, decimals = text.partition(".")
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


def _denominator(share: Written) -> int:
    """Return the denominator that a share needs. A written one counts as it is, unreduced."""
    if share.is_cell or share.sign > 1:
        return share.exact.denominator
    written = share.denominator or 1
    numerator = share.value * written
    return int(written * 10 ** _decimals(numerator))


def _plain(value: Fraction) -> str:
    """Return a number in digits that mean the same with either decimal mark."""
    whole, rest = divmod(round(value * 10**_PLAIN_DECIMALS), 10**_PLAIN_DECIMALS)
    decimals = str(rest).zfill(_PLAIN_DECIMALS).rstrip("0")
    if not decimals:
        return str(whole)
    if whole and len(decimals) == len("000"):  # `1.250` could be read as thousands
        decimals += "0"
    return f"{whole}.{decimals}"


def _unclear(
    quoted_cell: str, written: Written, meanings: list[Fraction], unit: WeightUnit
) -> LocalError:
    """Return rule 5's error, with each meaning written so that it has no other."""
    if _is_fraction(unit):
        texts = [unit.format(int(share / unit.value)) for share in meanings]
    elif meanings[1] * 100 == written.exact:
        texts = [f"{_plain(share * 100)}%" for share in meanings]
    else:
        texts = [_plain(share) for share in meanings]
    first, second = texts
    return _question(quoted_cell, first, second)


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
    least = 0 if is_total else 1
    most = MAX_JSON_INT if is_total else MAX_WEIGHT
    largest_plausible = scale.total if is_total and scale.total else most
    mark = _typed_mark(text, scale, page_mark, largest_plausible)
    return ShareColumn([text], mark, scale).weight(text, scale.unit, least=least, most=most)


def _typed_mark(text: str, scale: Scale, page_mark: str, max_weight: int) -> str:
    """Return the mark with which to read a typed `1,250`, or "" to leave that to rule 2.

    The list's mark and the page's are evidence, and so is a number that would be too large.
    Raises LocalError if the evidence conflicts.
    """
    readings = read_written(text)
    if len(set(readings.values())) <= 1:
        return ""
    unit = scale.unit
    for_decimals, for_thousands = sorted(readings, key=lambda mark: readings[mark].value)
    known_marks = {scale.mark, page_mark} - {""}
    may_be_thousands = readings[for_thousands].value <= max_weight * unit.value
    surely_thousands = may_be_thousands and known_marks == {for_thousands}

    if _has_three_decimals(unit) and not surely_thousands:
        return for_decimals
    if for_decimals in known_marks and not may_be_thousands:
        return for_decimals
    if not unit and not scale.mark:
        return page_mark
    # Against a unit with three decimals, the list's mark needs the page's to confirm it.
    if known_marks == {scale.mark} and (page_mark or not _has_three_decimals(unit)):
        return scale.mark
    if not known_marks:
        return ""
    sign = "%" if "%" in text else ""
    first = _plain(readings[for_decimals].value) + sign
    second = _plain(readings[for_thousands].value) + sign
    raise _question(excerpt(text), first, second)


def find_weight(text: str, unit: WeightUnit, weights: Collection[int]) -> int | None:
    """Return the one of these weights that a typed share can mean, if exactly one can be meant."""
    as_printed = "".join(text.split()).replace(",", ".")
    for weight in weights:
        if as_printed == unit.format(weight):
            return weight

    possible_shares = set[Fraction]()
    for written in read_written(text).values():
        possible_shares.add(written.exact)
        if _is_fraction(unit) and written.is_whole:  # it may count units
            possible_shares.add(written.value * unit.value)
        elif not _is_fraction(unit) and written.is_part:
            possible_shares.update(written.exact * whole for whole in _WHOLES)
    candidates = [weight for weight in weights if weight * unit.value in possible_shares]
    return candidates[0] if len(candidates) == 1 else None
