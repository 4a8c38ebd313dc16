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
    # The thresholds that are fractions. A fixed number is no percentage.
    fractions = [
        (threshold, threshold.denominator) for threshold in thresholds if threshold.denominator
    ]

    # Add decimals until the percentage differs from each limit that the exact share differs from.
    limits = [(0, 1), (1, 1)]  # 0% and 100%
    limits += [(threshold.numerator, denominator) for threshold, denominator in fractions]
    decimals = 1
    while any(_looks_equal(part, whole, limit, decimals) for limit in limits):
        decimals += 1
    rounded = _round(part, whole, decimals)

    # A share may be exactly on a threshold that has no decimal form. Rounding must not move it to
    # the wrong side: 66.7% would look like more than 2/3. Thirds are then written as fractions, and
    # any other share is rounded the other way.
    rounding_error = rounded * whole - part * 100 * 10**decimals
    for threshold, denominator in fractions:
        is_on_threshold = part * denominator == threshold.numerator * whole
        misleads = rounding_error > 0 if threshold.more_than else rounding_error < 0
        if is_on_threshold and misleads:
            if part * 3 % whole == 0:
                return gettext("{}%").format(_THIRDS[part * 3 // whole])
            rounded += -1 if threshold.more_than else 1
            break
    return gettext("{}%").format(decimal(rounded, decimals, gettext))


def _looks_equal(part: int, whole: int, limit: tuple[int, int], decimals: int) -> bool:
    """Return whether a share and a limit differ, but round to the same percentage."""
    numerator, denominator = limit
    if part * denominator == numerator * whole:
        return False
    return _round(part, whole, decimals) == _round(numerator, denominator, decimals)


def _round(part: int, whole: int, decimals: int) -> int:
    """Return the percentage in units of its last decimal, with halves rounded up."""
    scale: int = 100 * 10**decimals
    return (2 * part * scale + whole) // (2 * whole)
