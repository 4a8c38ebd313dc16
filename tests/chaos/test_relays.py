"""The relays between nodes, each with a real server behind it that sends back what it gets."""

import asyncio
import random
from collections.abc import AsyncIterator

import pytest

from quorate_operations.chaos.run.cluster.relays import Conditions, Proxy, Relay
from quorate_operations.chaos.run.waiting import eventually

SOON_S = 0.3  # in which nothing may pass a cut


@pytest.fixture
async def relay() -> AsyncIterator[Relay]:
    class Echo(asyncio.Protocol):
        def connection_made(self, transport: asyncio.BaseTransport) -> None:
            assert isinstance(transport, asyncio.Transport)
            self.transport = transport

        def data_received(self, data: bytes) -> None:
            self.transport.write(data)

    server = await asyncio.get_running_loop().create_server(Echo, "127.0.0.1", 0)
    made = Relay(f"127.0.0.1:{server.sockets[0].getsockname()[1]}", random.Random(1))  # noqa: S311
    try:
        yield made
    finally:
        await made.close()
        server.close()


@pytest.fixture
async def door(relay: Relay) -> AsyncIterator[Proxy]:
    made = Proxy({"127.0.0.1": relay})
    yield made
    await made.close()


async def call(door: Proxy) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    return await asyncio.open_connection("127.0.0.1", door.port)


async def echo(door: Proxy, data: bytes) -> bytes:
    reader, writer = await call(door)
    writer.write(data)
    try:
        return await reader.readexactly(len(data))
    finally:
        writer.close()


async def test_it_passes_everything_unchanged_and_in_order_whatever_the_size(door: Proxy) -> None:
    data = random.Random(2).randbytes(3_000_000)  # noqa: S311 - more than all buffers hold
    assert await echo(door, data) == data


async def test_in_any_weather_what_comes_is_unchanged_and_in_order(
    relay: Relay, door: Proxy
) -> None:
    relay.set_conditions(Conditions(delay_s=0.01, jitter_s=0.03))
    data = random.Random(3).randbytes(1_000_000)  # noqa: S311
    assert await echo(door, data) == data


async def test_a_delay_is_a_delay_each_way(relay: Relay, door: Proxy) -> None:
    relay.set_conditions(Conditions(delay_s=0.1))
    begun = asyncio.get_running_loop().time()
    await echo(door, b"x")
    assert asyncio.get_running_loop().time() - begun >= 0.2


async def test_through_a_cut_nothing_passes_and_all_comes_once_it_is_healed(
    relay: Relay, door: Proxy
) -> None:
    reader, writer = await call(door)
    writer.write(b"one")
    assert await reader.readexactly(3) == b"one"
    relay.set_conditions(Conditions(is_cut=True))
    writer.write(b"two")
    late = asyncio.create_task(reader.readexactly(3))
    new = asyncio.create_task(echo(door, b"new"))  # is accepted, and gets no answer
    done, _ = await asyncio.wait({late, new}, timeout=SOON_S)
    assert not done
    relay.set_conditions(Conditions())
    assert (await late, await new) == (b"two", b"new")
    writer.close()


async def test_who_hangs_up_during_a_cut_is_not_heard_of_before_it_is_healed(
    relay: Relay, door: Proxy
) -> None:
    reader, writer = await call(door)
    writer.write(b"one")
    await reader.readexactly(3)
    sides = len(relay.sides)
    relay.set_conditions(Conditions(is_cut=True))
    writer.close()
    await writer.wait_closed()
    await asyncio.sleep(SOON_S)
    assert len(relay.sides) == sides == 2
    relay.set_conditions(Conditions())

    async def ended() -> bool:
        return not relay.sides

    await eventually(ended, "both sides have ended")


async def test_a_reset_breaks_connections_and_lets_new_ones_be_made(
    relay: Relay, door: Proxy
) -> None:
    reader, writer = await call(door)
    writer.write(b"one")
    await reader.readexactly(3)
    relay.reset()
    with pytest.raises(ConnectionResetError):
        await reader.readexactly(1)
    writer.close()
    assert await echo(door, b"again") == b"again"


async def test_a_caller_is_reset_when_nobody_listens_behind_it() -> None:
    lonely = Relay("127.0.0.1:1", random.Random(1))  # noqa: S311
    door = Proxy({"127.0.0.1": lonely})
    with pytest.raises((ConnectionResetError, asyncio.IncompleteReadError)):
        await echo(door, b"x")
    await door.close()
    await lonely.close()


async def test_a_stranger_is_turned_away(relay: Relay) -> None:
    door = Proxy({"127.0.1.1": relay})
    with pytest.raises((ConnectionResetError, asyncio.IncompleteReadError)):
        await echo(door, b"x")
    await door.close()
