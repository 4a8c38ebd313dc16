"""Clock skew detection: a minority of skewed clocks is detected and harms no correct one.

Log lines about data format upgrades.
"""

import asyncio
import logging
from dataclasses import replace
from time import time_ns
from typing import Any, cast
from unittest.mock import Mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_common.data_format import LATEST_FORMAT, DataFormat
from quorate_node.cluster import peers
from quorate_node.cluster.peers import PeerMonitor, own_offset_us
from quorate_proto.v1 import cluster_pb2 as pb
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_replication import EngineStatus, Replica
from quorate_replication.cluster_config import ClusterConfig, ClusterMember

SPREAD_US = 500_000  # how far good clocks are from the true time
SKEWED = st.integers(-(10**15), 10**15)
OTHERS = [ClusterMember(name, "127.0.0.1:2", "127.0.0.1:1") for name in ("n2", "n3")]
GOOD = st.integers(-SPREAD_US, SPREAD_US)


@st.composite
def clocks(draw: st.DrawFn) -> tuple[list[int], list[int]]:
    """Return good clocks and fewer skewed ones, as offsets from the true time."""
    good = draw(st.lists(GOOD, min_size=1, max_size=8))
    return good, draw(st.lists(SKEWED, max_size=len(good) - 1))


@given(clocks())
def test_a_minority_of_skewed_clocks_never_discredits_a_correct_one(
    these: tuple[list[int], list[int]],
) -> None:
    good, skewed = these
    own, *others = good
    offset = own_offset_us(clock - own for clock in (*others, *skewed))
    assert abs(offset) <= 2 * SPREAD_US


@given(clocks(), SKEWED)
def test_a_skewed_clock_among_a_correct_majority_is_detected(
    these: tuple[list[int], list[int]], own: int
) -> None:
    good, skewed = these
    if len(skewed) + 1 >= len(good):
        return  # with it the skewed ones are no minority
    offset = own_offset_us(clock - own for clock in (*good, *skewed))
    assert abs(offset - own) <= SPREAD_US


@given(st.lists(SKEWED, max_size=9), st.randoms())
def test_the_clock_offset_does_not_depend_on_the_order_of_the_answers(
    offsets: list[int], rng: object
) -> None:
    shuffled = offsets.copy()
    getattr(rng, "shuffle")(shuffled)  # noqa: B009 - Hypothesis's type of it is private
    assert own_offset_us(shuffled) == own_offset_us(offsets)


@given(SKEWED)
def test_with_one_or_two_members_the_clock_offset_is_zero(offset: int) -> None:
    assert own_offset_us([]) == 0
    assert own_offset_us([offset]) == 0


def test_among_three_members_only_the_skewed_clock_has_an_offset() -> None:
    assert own_offset_us([90_000_000, 90_000_000]) == -90_000_000
    assert own_offset_us([0, 90_000_000]) == 0
    assert own_offset_us([-90_000_000, 90_000_000]) == 0


async def test_a_clock_is_not_trusted_before_a_majority_has_reported() -> None:
    clocks = Clocks()
    clocks.reachable = False
    peers = PeerMonitor(lambda: OTHERS, clocks.ask, lambda: 0, limit_us=2_000_000)
    assert not peers.clock_is_sane()
    assert [status.reachable for status in await peers.poll()] == [False] * 2
    assert not peers.clock_is_sane()


async def test_a_malformed_status_counts_as_no_response() -> None:
    async def garbage(_peer: str, _question: bytes, _timeout_s: float) -> bytes:
        return b"\xff\xff"

    peers = PeerMonitor(lambda: OTHERS, garbage, lambda: 0, limit_us=2_000_000)
    assert [status.reachable for status in await peers.poll()] == [False] * 2


@pytest.mark.parametrize(("free_bytes", "is_kept"), [(0, True), (50 * 10**9, False)])
async def test_a_silent_members_status_still_shows_its_full_disk(free_bytes, is_kept) -> None:
    disk, is_up = {"free_bytes": free_bytes, "total_bytes": 10**11}, True

    async def ask(peer: str, _question: bytes, _timeout_s: float) -> bytes | None:
        status = NodeStatus(name=peer, reachable=True, disk=disk)
        return status.SerializeToString() if is_up else None

    peers = PeerMonitor(lambda: OTHERS, ask, lambda: 0, limit_us=2_000_000)
    await peers.poll()
    is_up = False
    await peers.poll()
    assert [status.HasField("disk") for status in await peers.poll()] == [is_kept] * 2


async def test_a_pause_during_a_poll_does_not_look_like_a_skewed_clock(monkeypatch) -> None:
    now_us = 10**9

    async def answer_and_pause(_peer: str, _question: bytes, _timeout_s: float) -> bytes:
        nonlocal now_us
        status = NodeStatus(reachable=True)
        status.clock.FromMicroseconds(now_us)
        now_us += 20_000_000
        return status.SerializeToString()

    monkeypatch.setattr(peers, "uptime_us", lambda: now_us)
    monitor = PeerMonitor(lambda: OTHERS, answer_and_pause, lambda: now_us, limit_us=2_000_000)
    await monitor.poll()
    assert monitor.offset_us == 0


class Clocks:
    """Members that tell the time, and nothing else, while they can be reached."""

    def __init__(self) -> None:
        self.reachable = True

    async def ask(self, _peer: str, _question: bytes, _timeout_s: float) -> bytes | None:
        status = pb.NodeStatus(reachable=True)
        status.clock.FromMicroseconds(time_ns() // 1000)
        return status.SerializeToString() if self.reachable else None


@pytest.mark.parametrize("learners_clock_us", [None, 90_000_000], ids=["never started", "mad"])
async def test_learners_do_not_count_when_clocks_are_compared(
    learners_clock_us: int | None,
) -> None:
    async def ask(name: str, _question: bytes, _within_s: float) -> bytes | None:
        if learners_clock_us is None:
            return None
        status = pb.NodeStatus(name=name, reachable=True)
        status.clock.FromMicroseconds(time_ns() // 1000 + learners_clock_us)
        return status.SerializeToString()

    learners = [replace(member, votes=False) for member in OTHERS]
    peers = PeerMonitor(lambda: learners, ask, lambda: time_ns() // 1000, limit_us=2_000_000)
    running = asyncio.create_task(peers.run())
    async with asyncio.timeout(30):
        while not peers.clock_is_known:  # noqa: ASYNC110 - there is no event to wait for
            await asyncio.sleep(0.01)
    assert peers.clock_is_sane()
    running.cancel()


async def test_a_clock_jump_is_detected_before_the_next_poll() -> None:
    clocks = Clocks()
    jump_us = 0
    peers = PeerMonitor(
        lambda: OTHERS, clocks.ask, lambda: time_ns() // 1000 + jump_us, limit_us=2_000_000
    )
    asking = asyncio.create_task(peers.run())
    try:
        async with asyncio.timeout(30):
            while not peers.clock_is_sane():  # noqa: ASYNC110 - there is no event to wait for
                await asyncio.sleep(0.01)
        assert abs(peers.reading_us() - time_ns() // 1000) < SPREAD_US
        for jump_us in (3_000_000, -3_000_000):
            assert not peers.clock_is_sane()
            assert abs(peers.offset_us - jump_us) < SPREAD_US
            # What goes into the log is the time as it would be without the jump.
            assert abs(peers.reading_us() - time_ns() // 1000) < SPREAD_US
        clocks.reachable = False
        assert [status.reachable for status in await peers.poll()] == [False] * 2
        assert not peers.clock_is_sane(), "it passes for sane when nobody can be asked"
        jump_us = 0
        assert peers.clock_is_sane()
    finally:
        asking.cancel()


async def test_a_starting_node_waits_for_the_third_clock_if_two_differ() -> None:
    """Else a skewed node would be ready until the last of the others has told the time."""
    asked: dict[str, int] = {"n2": 0, "n3": 0}
    third_answers = asyncio.Event()

    async def ask(name: str, _question: bytes, _within_s: float) -> bytes | None:
        asked[name] += 1
        if name == "n3" and not third_answers.is_set():
            return None
        status = pb.NodeStatus(name=name, reachable=True)
        status.clock.FromMicroseconds(time_ns() // 1000 + 90_000_000)
        return status.SerializeToString()

    peers = PeerMonitor(lambda: OTHERS, ask, lambda: time_ns() // 1000, limit_us=2_000_000)
    running = asyncio.create_task(peers.run())
    async with asyncio.timeout(30):
        while asked["n2"] < 3:  # noqa: ASYNC110 - twice its answer was looked at
            await asyncio.sleep(0.01)
        assert not peers.clock_is_known
        third_answers.set()
        while not peers.clock_is_known:  # noqa: ASYNC110 - there is no event to wait for
            await asyncio.sleep(0.01)
    assert not peers.clock_is_sane()
    running.cancel()


class Switching:
    """A replica whose log has a newer format from the fifth look on."""

    def __init__(self) -> None:
        self._looks = 0
        self.seen_enough = asyncio.Event()

    @property
    def status(self) -> EngineStatus:
        self._looks += 1
        if self._looks > 9:
            self.seen_enough.set()
        return EngineStatus(
            configuration=ClusterConfig(format=DataFormat.V2 if self._looks < 5 else LATEST_FORMAT)
        )


async def test_an_outdated_member_and_the_upgrade_are_each_logged_once(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(peers, "UPGRADE_POLL_S", 0)
    caplog.set_level(logging.INFO, peers.__name__)
    replica = Switching()
    reported = [
        NodeStatus(name="n2", reachable=True, version="0.2.0", reads_format=LATEST_FORMAT),
        NodeStatus(name="n3", reachable=True, version="0.1.0"),
        NodeStatus(name="n4"),
    ]
    saying = asyncio.create_task(
        peers.log_format_upgrades(cast(Replica, cast(Any, replica)), lambda: reported)
    )
    await replica.seen_enough.wait()
    saying.cancel()
    waiting, switched = (record.getMessage() for record in caplog.records)
    assert waiting.startswith("n3 runs 0.1.0, which can't read format")
    assert switched.startswith(f"format {LATEST_FORMAT} is switched on")


@pytest.mark.parametrize("n3_answers", [True, False], ids=["stale report", "missing report"])
async def test_a_clock_that_jumped_is_not_trusted_on_reports_from_before_the_jump(
    n3_answers: bool,
) -> None:
    """Its reading could close an election together with that of a clock corrected meanwhile."""
    jump_us, n2_ahead_us = 0, 120_000_000 if n3_answers else 0

    async def ask(name: str, _question: bytes, _within_s: float) -> bytes | None:
        status = pb.NodeStatus(name=name, reachable=True)
        status.clock.FromMicroseconds(time_ns() // 1000 + (n2_ahead_us if name == "n2" else 0))
        return status.SerializeToString() if name == "n2" or n3_answers else None

    peers = PeerMonitor(lambda: OTHERS, ask, lambda: time_ns() // 1000 + jump_us, 2_000_000)
    await peers.poll()
    peers.clock_is_known = True
    assert peers.clock_is_sane()
    peers.reading_us()

    jump_us = 120_000_000

    assert not peers.clock_is_sane()
    assert abs(peers.reading_us() - time_ns() // 1000) < SPREAD_US


@pytest.mark.parametrize(
    ("n2_ahead_us", "agrees"), [(0, True), (120_000_000, False), (None, False)]
)
async def test_with_one_member_dead_a_majority_agrees_only_if_the_other_reads_the_same_time(
    n2_ahead_us, agrees
):
    async def ask(name, _question, _within_s):
        if name == "n3" or n2_ahead_us is None:
            return None
        status = pb.NodeStatus(name=name, reachable=True)
        status.clock.FromMicroseconds(time_ns() // 1000 + n2_ahead_us)
        return status.SerializeToString()

    peers = PeerMonitor(lambda: OTHERS, ask, lambda: time_ns() // 1000, 2_000_000)
    assert await peers.majority_agrees() is agrees


class StillClocks:
    """A machine whose uptime and clock are 0, and other members that report `times_us` by name."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, **times_us: int) -> None:
        monkeypatch.setattr(peers, "uptime_us", lambda: 0)
        self.times_us = times_us
        self.monitor = PeerMonitor(lambda: OTHERS, self._ask, lambda: 0, limit_us=2_000_000)

    async def _ask(self, name: str, _question: bytes, _timeout_s: float) -> bytes | None:
        if name not in self.times_us:
            return None
        status = NodeStatus(name=name, reachable=True)
        status.clock.FromMicroseconds(self.times_us[name])
        return status.SerializeToString()


async def test_an_isolated_node_neither_knows_its_clock_nor_logs_a_skew(monkeypatch, caplog):
    monitor = StillClocks(monkeypatch).monitor
    monkeypatch.setattr(
        peers, "asyncio", Mock(gather=asyncio.gather, sleep=Mock(side_effect=EOFError))
    )
    with pytest.raises(EOFError):  # after one round
        await monitor.run()
    assert not monitor.clock_is_known
    assert caplog.messages == []


async def test_a_clock_that_was_never_sane_reads_the_members_median(monkeypatch):
    monitor = StillClocks(monkeypatch, n2=90_000_000, n3=90_000_000).monitor
    await monitor.poll()
    assert monitor.reading_us() == 90_000_000


async def test_a_member_that_has_fallen_silent_confirms_no_time(monkeypatch):
    clocks = StillClocks(monkeypatch, n2=0)
    assert await clocks.monitor.majority_agrees()
    clocks.times_us.clear()
    assert not await clocks.monitor.majority_agrees()


async def test_a_status_with_a_digest_confirms_no_time(monkeypatch):
    """Computing the digest may take seconds, which would look like skew."""
    monitor = StillClocks(monkeypatch, n2=90_000_000, n3=90_000_000).monitor
    await monitor.poll(digest_within_s=5)
    assert monitor.offset_us == 0
