"""Weight units, with which whole weights are shown as shares such as 125.50 or 85/1000.

Every data format and every count has whole weights. The unit only says how people read them.
"""

import re
from dataclasses import dataclass
from fractions import Fraction

_DECIMAL = re.compile(r"0\.0{0,8}1")
_FRACTION = re.compile(r"1/([2-9]|[1-9][0-9]{1,8})")


@dataclass(frozen=True, slots=True)
class WeightUnit:
    """The share that the weight 1 stands for: "0.1", "0.01" and so on, or "1/N". "" is 1.

    Raises ValueError for any other text.
    """

    text: str = ""

    def __post_init__(self) -> None:
        """Check the text."""
        if self.text and not (_DECIMAL.fullmatch(self.text) or _FRACTION.fullmatch(self.text)):
            raise ValueError('must be a unit such as "0.01", "0.001" or "1/1000"')

    def __bool__(self) -> bool:
        return bool(self.text)

    @property
    def value(self) -> Fraction:
        """The unit as an exact number."""
        return Fraction(self.text or 1)

    def format(self, weight: int, decimal_mark: str = ".") -> str:
        """Return a weight as the share that it stands for, as it is typed: 1000.0."""
        if not self.text:
            return str(weight)
        if "/" in self.text:
            return f"{weight}/{self.value.denominator}"
        whole = weight // self.value.denominator
        fraction = weight % self.value.denominator
        decimal_places = len(self.text.removeprefix("0."))
        return f"{whole}{decimal_mark}{fraction:0{decimal_places}}"

    def brief(self, weight: int) -> str:
        """Return a share like `format`, but a whole one without decimals: 1000, or 1250.50."""
        whole, _, decimals = self.format(weight).partition(".")
        return f"{whole}.{decimals}" if decimals.strip("0") else whole
