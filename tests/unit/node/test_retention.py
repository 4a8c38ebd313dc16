"""A node sends its clock, and the leader deletes ballots, only after the retention period."""

from unittest.mock import AsyncMock, Mock

import pytest

from quorate_node import retention
from quorate_proto.internal.command_pb2 import KeptResult
from quorate_replication import EngineStatus, NotCommitted, Outcome
from support.state.state_commands import END, HOUR, NOON, SECOND, Machine, create, register

DUE = END + HOUR


class EndOfRounds(Exception):  # noqa: N818 - not a failure
    """Ends the task, which would run until cancelled."""


class Node:
    """Node n1 and a state in which the elections "a" and "b" end at `END` and expire at `DUE`."""

    def __init__(self, cluster_us, now_us=DUE):
        self.machine = Machine()
        self.machine.given(register("ann"), create("ann", "a"), create("ann", "b"))
        self.machine.state.retention_s = HOUR // SECOND
        self.machine.read(cluster_us)
        self.replica = AsyncMock(status=EngineStatus(leader="n1"))
        self.replica.read.side_effect = lambda query: query(self.machine.state)
        self.replica.propose.side_effect = lambda command, _: self.machine.do(command, at_us=now_us)
        self.clock = Mock(reading_us=lambda: now_us, clock_is_sane=lambda: True)
        self.results = Mock(result_to_keep=AsyncMock(return_value=KeptResult()))

    async def run_two_rounds(self):
        """Run the task, and return the names of the elections that it proposed to delete."""
        task = retention.RetentionTask(self.replica, "n1", self.clock, self.results)
        with pytest.raises(EndOfRounds):
            await task.run()
        return [call.args[0].expire_election.name for call in self.replica.propose.call_args_list]


@pytest.fixture(autouse=True)
def two_rounds(monkeypatch):
    monkeypatch.setattr(retention, "POLL_S", 0)
    monkeypatch.setattr(retention, "wait_for_change", AsyncMock(side_effect=[None, EndOfRounds]))


async def test_the_leader_deletes_each_expired_election_once():
    node = Node(DUE)
    assert await node.run_two_rounds() == ["a", "b"]
    assert node.machine.election("a").deletion is not None
    node.replica.send_clock.assert_not_called()


@pytest.mark.parametrize(
    ("cluster_us", "now_us", "sends_clock"),
    [(DUE - 1, DUE, True), (END, DUE - 1, False), (NOON, DUE, False)],
    ids=["expired by this clock alone", "not expired", "not finished"],
)
async def test_nothing_is_deleted_before_the_cluster_clock_has_passed_the_period(
    cluster_us, now_us, sends_clock
):
    node = Node(cluster_us, now_us)
    assert await node.run_two_rounds() == []
    assert node.replica.send_clock.called is sends_clock


async def test_a_follower_deletes_nothing():
    node = Node(DUE)
    node.replica.status = EngineStatus(leader="n2")
    assert await node.run_two_rounds() == []


@pytest.mark.parametrize("cluster_us", [END, DUE])
async def test_a_node_with_a_skewed_clock_proposes_nothing(cluster_us):
    node = Node(cluster_us)
    node.clock.clock_is_sane = lambda: False
    assert await node.run_two_rounds() == []
    node.replica.send_clock.assert_not_called()


async def test_an_election_whose_result_is_too_large_keeps_its_ballots(caplog):
    node = Node(DUE)
    node.results.result_to_keep.side_effect = [Outcome.RESULT_TOO_LARGE, KeptResult()]
    assert await node.run_two_rounds() == ["b"]
    assert caplog.text.count("the ballots of 'a' stay") == 1


async def test_an_election_that_is_still_being_counted_delays_no_other():
    node = Node(DUE)
    node.results.result_to_keep.side_effect = [NotCommitted("counting"), KeptResult(), KeptResult()]
    assert await node.run_two_rounds() == ["b", "a"]


async def test_an_election_that_awaits_its_review_is_reported_and_not_polled(caplog):
    node = Node(DUE)
    node.results.result_to_keep.return_value = Outcome.AWAITS_WRITE_INS
    assert await node.run_two_rounds() == []
    assert node.results.result_to_keep.call_count == 2
    assert caplog.text.count("the ballots of 'a' stay until an officer reviews") == 1


async def test_an_election_that_awaited_its_review_is_tried_again_after_a_change():
    node = Node(DUE)
    node.results.result_to_keep.side_effect = [Outcome.AWAITS_WRITE_INS, KeptResult(), KeptResult()]
    assert await node.run_two_rounds() == ["b", "a"]
