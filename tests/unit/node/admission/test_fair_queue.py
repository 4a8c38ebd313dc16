"""The fair queue: a client gains nothing by sending more calls."""

import asyncio

import grpc
import pytest

from quorate_node.admission.concurrency import FairQueue, Peer
from quorate_node.errors import Refusal

GREEDY, SECOND = Peer("ipv4:192.0.2.1:1000"), Peer("ipv4:192.0.2.1:1001")
HONEST = Peer("ipv4:192.0.2.2:1000")


async def waits(turns: FairQueue, peer: Peer, served: list[Peer]) -> None:
    await turns.acquire(peer)
    served.append(peer)


async def queue(turns: FairQueue, served: list[Peer], *visitors: Peer) -> list[asyncio.Task[None]]:
    calls = [asyncio.create_task(waits(turns, peer, served)) for peer in visitors]
    await asyncio.sleep(0)
    return calls


async def test_clients_are_served_round_robin() -> None:
    turns, served = FairQueue(1, 100, 60), list[Peer]()
    await turns.acquire(GREEDY)
    calls = await queue(turns, served, *[GREEDY] * 20, SECOND, HONEST)
    for _ in calls:
        turns.release()
        await asyncio.sleep(0)
    assert served[:3] == [GREEDY, HONEST, SECOND], "addresses take turns, then connections"
    assert served[3:] == [GREEDY] * 19


async def test_a_full_queue_drops_the_newest_call_of_the_busiest_connection() -> None:
    turns, served = FairQueue(1, 3, 60), list[Peer]()
    await turns.acquire(GREEDY)
    first, second, third = await queue(turns, served, *[GREEDY] * 3)
    (honest,) = await queue(turns, served, HONEST)
    with pytest.raises(Refusal) as caught:
        await third
    assert caught.value.code is grpc.StatusCode.RESOURCE_EXHAUSTED
    for _ in range(3):
        turns.release()
    await asyncio.gather(first, second, honest)


async def test_address_with_many_queued_connections_does_not_block_other_addresses() -> None:
    turns, served = FairQueue(1, 3, 60), list[Peer]()
    await turns.acquire(GREEDY)
    callers = [Peer(f"ipv4:192.0.2.1:{port}") for port in range(2000, 2003)]
    calls = await queue(turns, served, *callers)
    (honest,) = await queue(turns, served, HONEST)
    assert not honest.done()
    for _ in calls:
        turns.release()
    results = await asyncio.gather(honest, *calls, return_exceptions=True)
    assert HONEST in served
    assert sum(isinstance(result, Refusal) for result in results) == 1


async def test_a_full_queue_of_single_calls_refuses_the_next_one() -> None:
    turns, served = FairQueue(1, 2, 60), list[Peer]()
    await turns.acquire(GREEDY)
    calls = await queue(turns, served, SECOND, HONEST)
    with pytest.raises(Refusal):
        await turns.acquire(GREEDY)
    for _ in calls:
        turns.release()
    await asyncio.gather(*calls)


async def test_cancellation_never_leaks_a_slot() -> None:
    turns, served = FairQueue(1, 100, 60), list[Peer]()
    await turns.acquire(GREEDY)
    waiting, just_served = await queue(turns, served, SECOND, HONEST)
    waiting.cancel()
    turns.release()  # she has gone, and does not know it yet
    just_served.cancel()  # his place has come, and he goes
    await asyncio.gather(waiting, just_served, return_exceptions=True)
    async with asyncio.timeout(5):
        await turns.acquire(GREEDY)


async def test_a_queued_call_times_out() -> None:
    turns = FairQueue(1, 100, 0)
    await turns.acquire(GREEDY)
    with pytest.raises(Refusal, match="try again, or use another node"):
        await turns.acquire(HONEST)
    turns.release()
    await turns.acquire(HONEST)
