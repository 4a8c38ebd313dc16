"""How a language or a region writes numbers.

The separators of decimals and thousands come from the catalogue: the translation of `SAMPLE` is
that number as the reader writes it. So all code that has a `gettext` can format a number.
`booth/formats/numbers.js` reads the same.
"""

import re
from collections.abc import Callable
from functools import cache
from typing import NamedTuple


def _(text: str) -> str:
    """Mark a text for the catalogues."""
    return text


SAMPLE = _("1,234,567.8")
_WRITTEN_SAMPLE = re.compile(r"(?:1\D234|(?P<lakhs>12\D34))(?P<group>\D)567(?P<decimal>\D)8")


class NumberFormat(NamedTuple):
    """The marks in a number.

    Attributes:
        decimal_mark: stands before the decimals.
        group_mark: stands between groups of digits.
        group_size: the digits in each group but the last, which has three. India has two.
    """

    decimal_mark: str
    group_mark: str
    group_size: int

    def grouped(self, digits: str) -> str:
        """Return the digits of a whole number with the marks between their groups."""
        groups = [digits[-3:]]
        rest = digits[:-3]
        while rest:
            groups.append(rest[-self.group_size :])
            rest = rest[: -self.group_size]
        return self.group_mark.join(reversed(groups))


def number_format(gettext: Callable[[str], str]) -> NumberFormat:
    """Return the format of those who read these translations."""
    return _read_sample(gettext(SAMPLE))


@cache
def _read_sample(sample: str) -> NumberFormat:
    match = _WRITTEN_SAMPLE.fullmatch(sample)
    if match is None:  # A `gettext` that changes every text must not change the figures.
        return _read_sample(SAMPLE)
    return NumberFormat(match["decimal"], match["group"], 2 if match["lakhs"] else 3)
