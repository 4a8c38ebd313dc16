"""The limits of a retention period."""

from datetime import timedelta

import pytest

from quorate_client.api.deletion import retention_seconds


@pytest.mark.parametrize(
    ("period", "seconds"),
    [(None, 0), (timedelta(seconds=1), 1), (timedelta(days=36500), 36500 * 86400)],
)
def test_retention_period_is_sent_in_seconds(period, seconds):
    assert retention_seconds(period) == seconds


@pytest.mark.parametrize("period", [timedelta(seconds=0.9), timedelta(days=36500, seconds=1)])
def test_retention_period_out_of_range_is_refused(period):
    with pytest.raises(ValueError, match="from 1 second to 36500 days"):
        retention_seconds(period)


def test_retention_period_as_a_number_is_refused():
    with pytest.raises(TypeError, match="a timedelta or None, not int"):
        retention_seconds(90)
