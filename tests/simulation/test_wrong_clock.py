"""A wrong time on all machines, and its cure, among the simulator's other faults."""

import pytest

from simulation.run import judge
from support.suite.levels import first_in_gate

pytestmark = pytest.mark.long


@pytest.mark.parametrize(("seed", "nodes"), first_in_gate([(11, 3), (33, 5), (77, 3)]))
def test_a_secret_ballot_passes_its_audit_after_the_clock_is_set_back(seed, nodes):
    verdict = judge((seed, nodes))
    assert verdict.violations == []
    assert verdict.counts["clocks set back"] == 1
