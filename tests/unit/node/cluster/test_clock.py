"""A node waits before it believes a leap of its machine's clock."""

import asyncio
from unittest.mock import Mock

import pytest

from quorate_node.application.clock_leaps import ClockChecks
from quorate_node.cluster import node_clock as clock_module
from quorate_node.cluster.node_clock import NodeClock
from quorate_replication import NotCommitted
from support.fakes.node_clock import LoneMachine
from support.state.actions import CHAIR, announce, define, draft
from support.state.state_commands import END, HOUR, NOON, SECOND, Machine, create, register

MINUTE = 60 * SECOND
MONTH = 30 * 24 * HOUR


class Node:
    """A node's clock on a machine whose time is set by hand. The election "budget" is open."""

    def __init__(self):
        self.uptime_us = 0
        self.wall_us = NOON
        self.is_synchronised = True
        self.log = Machine()
        self.log.given(register("ann"), create("ann"))
        self.log.read(NOON)

    def start(self):
        machine = LoneMachine(lambda: self.wall_us)
        self.clock = NodeClock(machine, leap_wait_s=600, start_wait_s=120)
        self.checks = ClockChecks(self, self.clock)
        self.clock.reading_us()

    def pass_time(self, duration_us):
        self.uptime_us += duration_us
        self.wall_us += duration_us

    async def run_for_a_moment(self):
        running = asyncio.create_task(self.clock.run(self))
        await self.clock.start_checked.wait()
        await asyncio.sleep(0)
        running.cancel()

    async def takes_ballots(self, name="budget"):
        try:
            await self.checks.check_ballots(lambda state: [state.elections[name]], 1)
        except NotCommitted:
            return False
        return True

    # As its own replica:

    @property
    def cluster_us(self):
        return self.log.state.clock.now_us

    async def read(self, query):
        return query(self.log.state)

    async def read_latest(self, query, _timeout_s):
        return query(self.log.state)


@pytest.fixture
def node(monkeypatch):
    made = Node()
    monkeypatch.setattr(clock_module, "uptime_us", lambda: made.uptime_us)
    monkeypatch.setattr(clock_module, "is_synchronised", lambda: made.is_synchronised)
    return made


async def test_a_leap_is_believed_only_after_ten_minutes(node):
    node.start()
    node.wall_us += MONTH
    await node.run_for_a_moment()
    node.pass_time(10 * MINUTE - SECOND)
    assert node.clock.reading_us() == NOON + 10 * MINUTE - SECOND
    assert (node.clock.wait.leap_us, node.clock.wait.left_us) == (MONTH, SECOND)
    node.pass_time(SECOND)
    assert (node.clock.reading_us(), node.clock.wait) == (node.wall_us, None)


def test_a_leap_that_is_corrected_in_time_leaves_no_trace(node):
    node.start()
    node.wall_us += MONTH
    assert node.clock.reading_us() == NOON
    node.pass_time(6 * SECOND)
    node.wall_us -= MONTH
    assert (node.clock.reading_us(), node.clock.wait) == (NOON + 6 * SECOND, None)


def test_a_further_leap_gets_a_wait_of_its_own(node):
    node.start()
    node.wall_us += 2 * HOUR
    assert node.clock.wait
    node.pass_time(9 * MINUTE)
    node.wall_us += MONTH
    assert node.clock.wait.left_us == 10 * MINUTE
    assert node.clock.reading_us() == NOON + 9 * MINUTE


@pytest.mark.parametrize("step_us", [HOUR, -MONTH])
def test_a_step_of_an_hour_or_a_step_back_is_believed_at_once(node, step_us):
    node.start()
    node.wall_us += step_us
    assert (node.clock.reading_us(), node.clock.wait) == (NOON + step_us, None)


def test_time_that_the_uptime_also_counts_is_no_leap(node):
    node.start()
    node.pass_time(MONTH)
    assert (node.clock.reading_us(), node.clock.wait) == (NOON + MONTH, None)


async def test_a_clock_that_was_behind_is_believed_as_soon_as_it_is_right_again(node):
    node.start()
    node.wall_us -= MONTH
    node.clock.reading_us()
    node.wall_us += MONTH
    await node.run_for_a_moment()
    assert (node.clock.reading_us(), node.clock.wait) == (NOON, None)


async def test_a_clock_that_was_behind_is_not_believed_when_it_would_close_an_election(node):
    node.start()
    node.wall_us -= MONTH
    node.clock.reading_us()
    node.wall_us += 2 * MONTH
    await node.run_for_a_moment()
    assert node.clock.reading_us() == NOON - MONTH


async def test_during_a_wait_only_ballots_whose_outcome_depends_on_the_leap_are_put_off(node):
    opens_soon = define(CHAIR, opens_us=END, ends_us=NOON + 2 * MONTH)
    node.log.given(draft(opens_soon), announce(opens_soon))
    node.log.given(create("ann", "long", end_us=NOON + 2 * MONTH))
    node.log.given(create("ann", "over", end_us=NOON))
    node.start()
    assert await node.takes_ballots("budget")
    node.wall_us += MONTH
    assert not await node.takes_ballots("budget")
    assert not await node.takes_ballots("board")
    assert await node.takes_ballots("long")
    assert await node.takes_ballots("over"), "it gets its final answer"


def start_unsynchronised(node, wall_us):
    node.is_synchronised = False
    node.wall_us = wall_us
    node.start()


async def test_an_unsynchronised_clock_closes_nothing_for_two_minutes_after_the_start(node):
    start_unsynchronised(node, NOON + MONTH)
    assert node.clock.batch_reading_us() is None
    await node.run_for_a_moment()
    node.pass_time(2 * MINUTE - SECOND)
    assert node.clock.batch_reading_us() == NOON + 2 * MINUTE - SECOND
    assert node.clock.wait.at_start
    assert not await node.takes_ballots()
    node.pass_time(SECOND)
    assert node.clock.batch_reading_us() == node.wall_us


async def test_refusals_during_the_wait_at_the_start_speak_of_no_leap(node):
    start_unsynchronised(node, NOON + MONTH)
    await node.run_for_a_moment()
    with pytest.raises(NotCommitted, match="was not synchronised when the node started"):
        await node.checks.check_ballots(lambda state: state.elections.values(), 1)
    with pytest.raises(NotCommitted, match="is not synchronised"):
        await node.checks.check_setting_back()


async def test_the_wait_at_the_start_ends_when_the_clock_is_synchronised(node):
    start_unsynchronised(node, NOON + MONTH)
    await node.run_for_a_moment()
    node.is_synchronised = True
    await node.run_for_a_moment()
    assert (node.clock.reading_us(), node.clock.wait) == (NOON + MONTH, None)


async def test_the_wait_at_the_start_ends_when_the_clock_is_corrected(node):
    start_unsynchronised(node, NOON + MONTH)
    await node.run_for_a_moment()
    node.wall_us = END - SECOND
    await node.run_for_a_moment()
    assert (node.clock.reading_us(), node.clock.wait) == (END - SECOND, None)


async def test_a_start_that_closes_nothing_does_not_wait(node):
    start_unsynchronised(node, END - SECOND)
    await node.run_for_a_moment()
    assert (node.clock.batch_reading_us(), node.clock.wait) == (END - SECOND, None)


@pytest.mark.parametrize("is_synchronised", [True, None])
def test_a_start_waits_only_if_the_system_calls_its_clock_unsynchronised(node, is_synchronised):
    node.is_synchronised = is_synchronised
    node.wall_us = NOON + MONTH
    node.start()
    assert node.clock.batch_reading_us() == NOON + MONTH


def test_the_cluster_clock_is_ahead_once_the_machines_clock_is_right_again(node):
    node.log.read(NOON + MONTH)
    node.start()
    assert node.clock.cluster_ahead_us(node.cluster_us) == MONTH
    assert node.checks.has_passed_early(END)
    assert not node.checks.has_passed_early(NOON - SECOND)
    assert not node.checks.has_passed_early(NOON + 2 * MONTH)


async def test_the_cluster_clock_is_not_set_back_to_a_time_that_is_in_doubt(node):
    node.start()
    await node.checks.check_setting_back()
    node.wall_us += MONTH
    with pytest.raises(NotCommitted, match="leapt"):
        await node.checks.check_setting_back()


def test_a_correction_by_the_first_comparison_with_the_members_is_no_leap():
    peers = Mock(clock_is_known=False)
    clock = NodeClock(peers, leap_wait_s=600, start_wait_s=0)
    peers.reading_us.return_value = NOON - MONTH
    clock.reading_us()
    peers.clock_is_known = True
    peers.reading_us.return_value = NOON
    assert (clock.reading_us(), clock.wait) == (NOON, None)


@pytest.mark.parametrize("doubt", ["skew", "leap"])
def test_a_node_whose_own_clock_is_in_doubt_does_not_call_the_cluster_clock_ahead(doubt):
    peers = Mock(offset_us=0)
    peers.reading_us.return_value = NOON
    clock = NodeClock(peers, leap_wait_s=600, start_wait_s=0)
    assert clock.cluster_ahead_us(NOON + MONTH) == MONTH
    if doubt == "skew":
        peers.clock_is_sane.return_value = False
    else:
        peers.reading_us.return_value = NOON + MONTH
    assert clock.cluster_ahead_us(NOON + MONTH) == 0
