"""Recognising an election that a wrong clock has closed."""

from datetime import UTC, datetime, timedelta

import pytest

from quorate_client import ElectionState
from quorate_client.api.clock import has_ended_early
from quorate_proto.v1.election_pb2 import Election

NOW = datetime(2030, 1, 1, tzinfo=UTC)


@pytest.mark.parametrize(
    ("state", "seconds_left", "is_early"),
    [
        (ElectionState.CLOSED, 11, True),
        (ElectionState.PUBLISHED, 11, True),
        (ElectionState.CLOSED, 10, False),
        (ElectionState.OPEN, 11, False),
    ],
)
def test_election_has_ended_early_if_it_is_closed_well_before_its_end(
    state, seconds_left, is_early
):
    election = Election(state=state, end_time=NOW + timedelta(seconds=seconds_left))
    assert has_ended_early(election, NOW) is is_early
