"""Nominations fill a ballot: under mishaps, and with what happens to the club afterwards."""

import pytest

from lifecycle.script import ELECTORATES, OFFLINE_VOTES, OLD_ROLL, Step, found
from lifecycle.story import play

pytestmark = pytest.mark.long
STEPS = [
    found(seed=1, setting=ELECTORATES, mishap="none"),
    Step("elect_nominees", seed=2, mishap="none"),
]


def test_nominees_are_put_on_the_ballot_and_voted_on():
    failure = play(STEPS).failure
    assert not failure, failure.report()


@pytest.mark.extended
@pytest.mark.parametrize(
    ("setting", "mishap"),
    [(ELECTORATES, "killed"), (OLD_ROLL, "repeated"), (OFFLINE_VOTES, "raced")],
)
def test_nominations_survive_mishaps_a_restore_and_an_erasure(setting, mishap):
    later = ("back_up", "restore", "close", "count", "erase", "delete", "wind_up")
    steps = [
        found(seed=1, setting=setting, mishap="none"),
        Step("elect_nominees", seed=2, mishap=mishap),
        *(Step(name, seed=seed, mishap="none") for seed, name in enumerate(later, 3)),
    ]
    failure = play(steps).failure
    assert not failure, failure.report()
