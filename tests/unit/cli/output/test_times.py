"""Times as people write and read them: in their own zone, too."""

import re
from collections.abc import Callable
from datetime import UTC, datetime, timedelta

import pytest
import typer

from quorate_cli.options.common import end_time
from quorate_cli.output.times import format_time, time_columns

NOW = datetime(2029, 1, 1, tzinfo=UTC)


@pytest.fixture
def berlin(live_in: Callable[[str], None]) -> None:
    live_in("CET-1CEST,M3.5.0,M10.5.0/3")


@pytest.mark.parametrize(
    ("text", "length"),
    [
        ("90s", timedelta(seconds=90)),
        ("2h", timedelta(hours=2)),
        ("1w", timedelta(days=7)),
        ("5d10h", timedelta(days=5, hours=10)),
        ("1h30m", timedelta(minutes=90)),
    ],
)
def test_a_duration_counts_from_now(text: str, length: timedelta) -> None:
    assert end_time(None, text, NOW) == NOW + length


@pytest.mark.parametrize("text", ["", "10", "0s", "1.5h", "10h5d", "h", "-1h", "1h 5m", "٣h"])
def test_an_invalid_duration_is_refused(text: str) -> None:
    with pytest.raises(
        typer.BadParameter, match=r"not a duration|duration must be greater than zero"
    ):
        end_time(None, text, NOW)


def test_end_time_needs_a_time_zone() -> None:
    assert end_time("2029-01-01T02:00:00+02:00", None, NOW) == NOW
    assert end_time("2029-01-01 00:00Z", None, NOW) == NOW


@pytest.mark.usefixtures("berlin")
@pytest.mark.parametrize(
    ("text", "meant"),
    [
        ("2030-07-31", "2030-07-31T21:59:00+00:00"),
        ("2030-07-31T18:00", "2030-07-31T16:00:00+00:00"),
        ("2030-01-31 18:00", "2030-01-31T17:00:00+00:00"),
        ("2030-07-31+02:00", "2030-01-31T20:00:00+00:00"),
        ("2030-07-31Z", "2030-01-31T20:00:00+00:00"),
        ("tomorrow", "2030-01-31T20:00:00+00:00"),
        ("9999-12-31", "9999-12-31T23:59:00+00:00"),
    ],
)
def test_end_time_suggested_by_an_error_is_accepted(text: str, meant: str) -> None:
    with pytest.raises(typer.BadParameter) as refused:
        end_time(text, None, NOW)
    advice = re.search(r"(?:example|such as|write) (\d\S+)", str(refused.value))
    assert advice is not None
    assert end_time(advice[1], None, NOW).isoformat() == meant


@pytest.mark.usefixtures("berlin")
def test_people_read_a_time_in_their_own_zone_too() -> None:
    summer = datetime(2030, 7, 31, 16, tzinfo=UTC)
    assert format_time(summer) == "2030-07-31T16:00:00Z (18:00 CEST)"
    assert format_time(summer.replace(hour=23)) == "2030-07-31T23:00:00Z (2030-08-01 01:00 CEST)"
    assert format_time(summer.replace(month=1, second=5)) == "2030-01-31T16:00:05Z (17:00:05 CET)"
    assert time_columns([summer]) == [("2030-07-31T16:00Z", "2030-07-31 18:00 CEST")]
    assert format_time(datetime.max.replace(tzinfo=UTC)) == "9999-12-31T23:59:59Z"
