"""`wait_for_change` misses no change of the state."""

import asyncio
from collections.abc import Callable
from typing import cast
from unittest.mock import AsyncMock, Mock

import pytest

from quorate_node import timers
from quorate_node.timers import wait_for_change
from quorate_replication import Elections, EngineStatus, Replica
from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.engine import Engine
from support.state.state_commands import HOUR, NOON


def replica_and_its_news() -> tuple[Replica, Callable[[], None]]:
    reported = list[Callable[[], None]]()
    replica = Replica(lambda applied: cast(Engine, reported.append(applied)), "n1", int)
    return replica, reported[0]


async def test_a_change_between_the_read_and_the_sleep_is_not_missed() -> None:
    replica, applied = replica_and_its_news()
    since = replica.changes
    applied()
    await replica.wait_for_change(since)
    await wait_for_change(replica, since)


async def test_each_change_in_the_raft_thread_wakes_the_sleeper() -> None:
    replica, applied = replica_and_its_news()
    for _ in range(3):
        sleeping = asyncio.create_task(replica.wait_for_change())
        await asyncio.sleep(0)
        assert not sleeping.done()
        await asyncio.to_thread(applied)
        await sleeping


class EndOfRounds(Exception):  # noqa: N818 - not a failure
    """Ends a task that would run until cancelled."""


def clock_at(now_us: int, is_sane: bool = True) -> Mock:
    return Mock(reading_us=lambda: now_us, clock_is_sane=lambda: is_sane)


@pytest.mark.parametrize(
    ("end_us", "sent_us", "is_sane", "sends"),
    [
        (NOON, NOON - 1, True, True),
        (NOON + 1, NOON - 1, True, False),
        (NOON, NOON, True, False),
        (NOON, NOON - 1, False, False),
        (None, NOON + HOUR, True, True),
        (None, NOON + HOUR, False, False),
    ],
    ids=["due", "early", "sent", "due, but skewed", "sent a future time", "still skewed"],
)
async def test_a_reading_is_sent_only_if_needed_and_from_a_sane_clock(
    monkeypatch, end_us, sent_us, is_sane, sends
) -> None:
    monkeypatch.setattr(timers, "wait_for_change", AsyncMock())
    replica = AsyncMock()
    replica.read.side_effect = [(end_us, sent_us), EndOfRounds]
    with pytest.raises(EndOfRounds):
        await timers.close_on_time(replica, "n1", clock_at(NOON, is_sane))
    assert replica.send_clock.called is sends


@pytest.mark.parametrize(
    ("leader", "voters", "sent_us", "is_sane", "handovers"),
    [
        ("n1", ("n1", "n2"), NOON, True, 2),
        ("n1", ("n1", "n2"), NOON - 1, False, 2),
        ("n1", ("n1", "n2"), NOON - 1, True, 0),
        ("n2", ("n1", "n2"), NOON, False, 0),
        ("n1", ("n1",), NOON, False, 0),
    ],
    ids=["overdue", "skewed", "healthy", "a follower", "the only voter"],
)
async def test_only_a_stuck_leader_hands_over_and_ever_more_rarely(  # noqa: PLR0913, PLR0917
    monkeypatch, leader, voters, sent_us, is_sane, handovers
) -> None:
    ticks = 20  # it hands over after 4 and 11 ticks, and would again after 24
    monkeypatch.setattr(timers, "next_tick", AsyncMock(side_effect=[*range(ticks), EndOfRounds]))
    replica = Mock(read=AsyncMock(return_value=(NOON, sent_us)))
    replica.status.leader = leader
    replica.status.configuration.voters = voters
    with pytest.raises(EndOfRounds):
        await timers.hand_over_if_stuck(replica, "n1", clock_at(NOON, is_sane))
    assert replica.hand_over.call_count == handovers


@pytest.mark.parametrize("is_sane", [True, False])
async def test_the_members_are_announced_only_with_a_sane_clock(monkeypatch, is_sane) -> None:
    monkeypatch.setattr(timers, "RETRY_S", 0)
    replica = AsyncMock(status=EngineStatus())
    replica.read.side_effect = [False, False, True]  # whether the state knows the members
    await timers.announce_members(replica, clock_at(NOON, is_sane))
    assert replica.propose.called is is_sane


@pytest.mark.parametrize("learns_at_barrier", [False, True])
async def test_members_are_not_announced_if_the_log_has_a_configuration(learns_at_barrier) -> None:
    state = Elections()

    def learn_configuration(*_: object) -> None:
        state.cluster_config = ClusterConfig()

    replica = AsyncMock()
    replica.read.side_effect = lambda query: query(state)
    replica.barrier.side_effect = learn_configuration
    replica.propose.side_effect = AssertionError("the members were announced")
    if not learns_at_barrier:
        learn_configuration()
    await timers.announce_members(replica, clock_at(NOON))
