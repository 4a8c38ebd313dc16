"""The units in which weights are shown as shares."""

from gettext import NullTranslations

import pytest

from quorate_counting.publishing.sentences import format_weight
from quorate_counting.shares import WeightUnit


@pytest.mark.parametrize("text", ["0.02", "1", "0.0000000001", "1/1", "2/3", "1/1000000000"])
def test_a_unit_that_is_no_power_of_ten_or_simple_fraction_is_refused(text):
    with pytest.raises(ValueError, match="must be a unit such as"):
        WeightUnit(text)


@pytest.mark.parametrize(("text", "share"), [("", "105"), ("0.01", "1.05"), ("1/8", "105/8")])
def test_a_weight_is_shown_as_its_share(text, share):
    assert WeightUnit(text).format(105) == share


@pytest.mark.parametrize(
    ("unit", "weight", "share"),
    [
        ("", 1000, "1,000"),
        ("0.1", 10_000, "1,000"),
        ("0.01", 125_050, "1,250.50"),
        ("0.001", 5, "0.005"),
        ("0.1", 0, "0"),
        ("1/10000", 1250, "1250/10000"),
    ],
)
def test_a_share_is_read_with_thousands_and_without_empty_decimals(unit, weight, share):
    assert WeightUnit(unit).brief(weight) == share.replace(",", "")
    assert format_weight(weight, unit, NullTranslations().gettext) == share


def test_a_share_for_programs_has_all_decimals_and_no_mark_between_thousands():
    assert format_weight(10_000, "0.1") == "1000.0"
