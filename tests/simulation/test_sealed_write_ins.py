"""A secret ballot with cumulative votes and write-ins, among the simulator's faults."""

import pytest

from simulation.run import judge
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long


@pytest.mark.parametrize(("seed", "nodes"), first_in_gate([(2052, 3), (2188, 5), (2100, 3)]))
def test_secret_ballot_with_write_ins_is_reviewed_and_has_the_acknowledged_votes(seed, nodes):
    verdict = judge((seed, nodes))
    assert verdict.violations == []
    for kind in ("cumulative_votes", "written_votes", "reviews", "early_confirmations"):
        assert verdict.counts.get(f"sealed {kind}"), f"this seed has no {kind}"
