"""Percentages that never contradict a decision.

A percentage has one decimal, and more where that would put it on a threshold or beyond one. So
5,001 of 10,000 is 50.01% where more than half is needed, and one vote is never 0.0%.
"""

from collections.abc import Iterable

from quorate_counting.publishing.sentences import Translate, decimal, untranslated
from quorate_counting.rules import Threshold

_THIRDS = {1: "33⅓", 2: "66⅔"}


def percentage(
    part: int,
    whole: int,
    thresholds: Iterable[Threshold] = (),
    gettext: Translate = untranslated,
) -> str:
    """Return `part` as a percentage of `whole`; "" if that is 0."""
    if not whole:
        return ""
    shares = [each for each in thresholds if each.denominator]
    limits = [(0, 1), (1, 1), *((each.numerator, each.denominator or 1) for each in shares)]
    others = [(top, bottom) for top, bottom in limits if part * bottom != top * whole]
    decimals = 1
    while any(_round(part, whole, decimals) == _round(*limit, decimals) for limit in others):
        decimals += 1
    rounded = _round(part, whole, decimals)
    error = rounded * whole - part * 100 * 10**decimals
    for each in shares:
        # Exactly on a threshold that has no decimal form: 66.7% would look like more than 2/3.
        is_on = part * (each.denominator or 1) == each.numerator * whole
        if is_on and error and (error > 0) == each.more_than:
            if part * 3 % whole == 0:
                return gettext("{}%").format(_THIRDS[part * 3 // whole])
            rounded += -1 if each.more_than else 1
            break
    return gettext("{}%").format(decimal(rounded, decimals, gettext))


def _round(part: int, whole: int, decimals: int) -> int:
    """Return the percentage in units of its last decimal, with halves rounded up."""
    scale: int = 100 * 10**decimals
    return (2 * part * scale + whole) // (2 * whole)
