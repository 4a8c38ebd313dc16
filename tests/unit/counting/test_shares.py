"""The units in which weights are shown as shares."""

import pytest

from quorate_counting.shares import WeightUnit


@pytest.mark.parametrize("text", ["0.02", "1", "0.0000000001", "1/1", "2/3", "1/1000000000"])
def test_a_unit_that_is_no_power_of_ten_or_simple_fraction_is_refused(text):
    with pytest.raises(ValueError, match="must be a unit such as"):
        WeightUnit(text)


@pytest.mark.parametrize(("text", "share"), [("", "105"), ("0.01", "1.05"), ("1/8", "105/8")])
def test_a_weight_is_shown_as_its_share(text, share):
    assert WeightUnit(text).format(105) == share
