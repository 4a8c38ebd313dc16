"""Ballots wait until a starting node has checked its clock."""

import pytest

from quorate_replication import NotCommitted
from unit.node.application.lone_node import LoneNode


async def test_ballots_are_refused_if_the_clock_check_at_startup_does_not_finish():
    node = LoneNode()
    node.clock.start_checked.clear()
    with pytest.raises(NotCommitted, match="the cluster has no leader; nothing was done"):
        await node.application.clock_checks.check_ballots(lambda _: [], timeout_s=0)
