"""Totals of a show of hands are refused only if the members cannot have raised them."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_client import Hands
from quorate_office.meetings.hands import impossible_total


@pytest.mark.parametrize(
    ("heads", "weights", "total"),
    [
        ((), (7, 5), 7),
        ((), (750, 5), 5),
        ((), (950, 0), 950),
        ((), (100, 100), 200),
        ((2, 1), (150, 750), 150),
        ((1, 1), (850, 150), 850),
        ((), (600, 150), None),
    ],
)
def test_total_that_the_members_weights_cannot_add_up_to_is_found(heads, weights, total):
    assert impossible_total(Hands(heads, weights), [100, 150, 750]) == total


@given(st.lists(st.tuples(st.integers(1, 50), st.integers(0, 3)), min_size=1, max_size=8))
def test_totals_that_members_really_raised_are_never_impossible(members):
    raised = [[weight for weight, choice in members if choice == at] for at in range(3)]
    weights, ascending = tuple(map(sum, raised)), sorted(weight for weight, _ in members)
    for heads in ((), tuple(map(len, raised))):
        assert impossible_total(Hands(heads, weights), ascending) is None
