"""The simulator notices a member who is counted twice, and new keys or a mark beside a ballot."""

import pytest

from simulation.run import verdicts
from support.nodes.meeting_votes import Counted, cast_twice, miscounted


def test_a_ballot_in_person_and_one_by_proxy_are_two() -> None:
    ballots = [Counted(1, 0, 0), Counted(2, 7, 1), Counted(1, 8, 1)]
    assert list(cast_twice(ballots[:2])) == []
    assert list(cast_twice(ballots)) == ["member 1 is counted twice: in person and by card 8"]


def test_a_result_must_equal_the_acknowledged_ballots() -> None:
    ballots = [Counted(1, 0, 0), Counted(2, 7, 2)]
    assert list(miscounted(ballots, [1, 0, 1])) == []
    assert list(miscounted(ballots, [1, 1, 1])) == [
        "the result is [1, 1, 1], and [1, 0, 1] were acknowledged"
    ]


@pytest.mark.extended
@pytest.mark.mutation
def test_a_meeting_without_its_entitled_set_counts_somebody_twice() -> None:
    found = verdicts([(3, 3)], 1, "entitled-set-ignored", keep=False)  # a seed of the gate
    assert any("is counted twice" in each for verdict in found for each in verdict.violations)


@pytest.mark.long
@pytest.mark.mutation
def test_an_entry_with_a_ballot_gets_new_keys_without_its_guard() -> None:
    found = verdicts([(seed, 3) for seed in (50, 34, 10)], 1, "ballot-of-entry-ignored", keep=False)
    assert any("new keys ACCEPTED" in each for verdict in found for each in verdict.violations)


@pytest.mark.long
@pytest.mark.mutation
def test_a_mark_and_a_ballot_both_count_without_their_guard() -> None:
    found = verdicts([(50, 3)], 1, "ballot-of-marked-ignored", keep=False)
    assert any("mark ACCEPTED" in each for verdict in found for each in verdict.violations)
