"""Which clock is mad: a minority of mad ones never makes a good one insane, nor passes for sane."""

import asyncio
from dataclasses import replace
from time import time_ns

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_node.members.peers import Peers, own_offset_us
from quorate_proto.v1 import cluster_pb2 as pb
from quorate_replication.roster import Seat

SPREAD_US = 500_000  # how far good clocks are from the true time
MAD = st.integers(-(10**15), 10**15)
OTHERS = [Seat(name, "127.0.0.1:2", "127.0.0.1:1") for name in ("n2", "n3")]
GOOD = st.integers(-SPREAD_US, SPREAD_US)


@st.composite
def clocks(draw: st.DrawFn) -> tuple[list[int], list[int]]:
    """Return good clocks and fewer mad ones, as offsets from the true time."""
    good = draw(st.lists(GOOD, min_size=1, max_size=8))
    return good, draw(st.lists(MAD, max_size=len(good) - 1))


@given(clocks())
def test_a_minority_of_mad_clocks_never_makes_a_good_one_insane(
    these: tuple[list[int], list[int]],
) -> None:
    good, mad = these
    own, *others = good
    offset = own_offset_us(clock - own for clock in (*others, *mad))
    assert abs(offset) <= 2 * SPREAD_US


@given(clocks(), MAD)
def test_a_mad_clock_among_a_majority_of_good_ones_is_found_out(
    these: tuple[list[int], list[int]], own: int
) -> None:
    good, mad = these
    if len(mad) + 1 >= len(good):
        return  # with it the mad ones are no minority
    offset = own_offset_us(clock - own for clock in (*good, *mad))
    assert abs(offset - own) <= SPREAD_US


@given(st.lists(MAD, max_size=9), st.randoms())
def test_the_order_of_the_answers_does_not_matter(offsets: list[int], dice: object) -> None:
    shuffled = offsets.copy()
    getattr(dice, "shuffle")(shuffled)  # noqa: B009 - Hypothesis's type of it is private
    assert own_offset_us(shuffled) == own_offset_us(offsets)


@given(MAD)
def test_alone_or_between_two_nobody_can_tell(offset: int) -> None:
    assert own_offset_us([]) == 0
    assert own_offset_us([offset]) == 0


def test_among_three_the_one_that_is_off_knows_by_how_much() -> None:
    assert own_offset_us([90_000_000, 90_000_000]) == -90_000_000
    assert own_offset_us([0, 90_000_000]) == 0
    assert own_offset_us([-90_000_000, 90_000_000]) == 0


async def test_a_clock_is_not_called_sane_before_a_majority_told_the_time() -> None:
    clocks = Clocks()
    clocks.reachable = False
    peers = Peers(lambda: OTHERS, clocks.ask, lambda: 0, limit_us=2_000_000)
    assert not peers.clock_is_sane()
    assert [status.reachable for status in await peers.ask()] == [False] * 2
    assert not peers.clock_is_sane()


async def test_an_answer_that_is_none_counts_as_no_answer() -> None:
    async def garbage(_peer: str, _question: bytes, _timeout_s: float) -> bytes:
        return b"\xff\xff"

    peers = Peers(lambda: OTHERS, garbage, lambda: 0, limit_us=2_000_000)
    assert [status.reachable for status in await peers.ask()] == [False] * 2


class Clocks:
    """Members that tell the time, and nothing else, while they can be reached."""

    def __init__(self) -> None:
        self.reachable = True

    async def ask(self, _peer: str, _question: bytes, _timeout_s: float) -> bytes | None:
        status = pb.NodeStatus(reachable=True)
        status.clock.FromMicroseconds(time_ns() // 1000)
        return status.SerializeToString() if self.reachable else None


@pytest.mark.parametrize("learners_clock_us", [None, 90_000_000], ids=["never started", "mad"])
async def test_learners_keep_no_member_from_trusting_its_clock(
    learners_clock_us: int | None,
) -> None:
    async def ask(name: str, _question: bytes, _within_s: float) -> bytes | None:
        if learners_clock_us is None:
            return None
        status = pb.NodeStatus(name=name, reachable=True)
        status.clock.FromMicroseconds(time_ns() // 1000 + learners_clock_us)
        return status.SerializeToString()

    learners = [replace(seat, votes=False) for seat in OTHERS]
    peers = Peers(lambda: learners, ask, lambda: time_ns() // 1000, limit_us=2_000_000)
    running = asyncio.create_task(peers.run())
    async with asyncio.timeout(30):
        while not peers.clock_is_known:  # noqa: ASYNC110 - there is no event to wait for
            await asyncio.sleep(0.01)
    assert peers.clock_is_sane()
    running.cancel()


async def test_a_clock_that_jumps_is_found_out_before_anybody_is_asked_again() -> None:
    clocks = Clocks()
    jump_us = 0
    peers = Peers(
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
        assert [status.reachable for status in await peers.ask()] == [False] * 2
        assert not peers.clock_is_sane(), "it passes for sane when nobody can be asked"
        jump_us = 0
        assert peers.clock_is_sane()
    finally:
        asking.cancel()


async def test_where_two_clocks_differ_the_third_is_waited_for_at_the_start() -> None:
    """Else a mad node would be ready until the last of the others has told the time."""
    asked: dict[str, int] = {"n2": 0, "n3": 0}
    third_answers = asyncio.Event()

    async def ask(name: str, _question: bytes, _within_s: float) -> bytes | None:
        asked[name] += 1
        if name == "n3" and not third_answers.is_set():
            return None
        status = pb.NodeStatus(name=name, reachable=True)
        status.clock.FromMicroseconds(time_ns() // 1000 + 90_000_000)
        return status.SerializeToString()

    peers = Peers(lambda: OTHERS, ask, lambda: time_ns() // 1000, limit_us=2_000_000)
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
