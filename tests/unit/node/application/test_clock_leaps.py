"""Ballots wait until a starting node has checked its clock."""

import pytest

from quorate_node.application.voting import Ballot
from quorate_replication import NotCommitted
from support.fakes.lone_node import LoneNode
from support.sealed import SealedElection


async def test_ballots_are_refused_if_the_clock_check_at_startup_does_not_finish():
    node = LoneNode()
    node.clock.start_checked.clear()
    with pytest.raises(NotCommitted, match="the cluster has no leader; nothing was done"):
        await node.application.clock_checks.check_ballots(lambda _: [], timeout_s=0)


async def test_plain_and_sealed_ballots_both_wait_for_the_clock_check():
    election = SealedElection({"ada": 1, "bob": 1}, trustees=1)
    election.begin()
    sealed_ballot = election.casting("ada", election.seal("ada", [0]).cast).cast_sealed
    node = LoneNode(election)
    node.clock.start_checked.clear()
    with pytest.raises(NotCommitted, match="nothing was done"):
        await node.application.cast_sealed(sealed_ballot, timeout_s=0)
    with pytest.raises(NotCommitted, match="nothing was done"):
        await node.application.cast([Ballot(node.token("ada"), b"id", "board", "yes")], timeout_s=0)
    assert not node.replica.proposed
