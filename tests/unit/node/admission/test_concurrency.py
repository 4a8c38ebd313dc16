"""A client that waits for a response may stay silent, and does not block other clients."""

import asyncio
from types import SimpleNamespace
from typing import cast

import pytest

from quorate_node.admission import limits
from quorate_node.admission.concurrency import AdmissionControl, StreamLimiter
from quorate_node.errors import Context, Refusal


class Silent:
    """A call whose caller sends nothing."""

    async def read(self) -> bytes:
        await asyncio.Event().wait()
        return b""


async def test_clients_awaiting_a_response_do_not_evict_others() -> None:
    hung_up = list[str]()
    listener = AdmissionControl(hung_up.append)
    context = cast("Context", Silent())

    def call(peer: str, *, waits: bool) -> asyncio.Task[bytes | None]:
        caller = listener.peers.get_or_add(peer)
        return asyncio.create_task(listener.read_message(context, caller, lambda: waits))

    many = 4 * limits.MAX_PENDING_READS
    busy = [call(f"ipv4:10.0.0.{n % 250}:{n}", waits=True) for n in range(many)]
    await asyncio.sleep(0)
    for _ in range(5):  # looks: time passes
        listener.expire()
    newcomer = call("ipv4:10.1.0.1:1", waits=False)
    for _ in range(5):
        await asyncio.sleep(0)
        listener.expire()
    assert not newcomer.done()
    assert not any(task.done() for task in busy)
    assert not hung_up
    for task in (*busy, newcomer):
        task.cancel()
    await asyncio.gather(*busy, newcomer, return_exceptions=True)


async def hold_stream(limiter: StreamLimiter, peer: str) -> None:
    async with limiter.slot(SimpleNamespace(peer=lambda: peer)):
        await asyncio.Event().wait()


async def start_stream(limiter: StreamLimiter, peer: str) -> asyncio.Task[None]:
    stream = asyncio.create_task(hold_stream(limiter, peer))
    await asyncio.sleep(0)
    return stream


async def test_stream_beyond_the_limit_of_its_connection_is_refused() -> None:
    limiter = StreamLimiter(capacity=10, per_connection=1)
    first = await start_stream(limiter, "ipv4:192.0.2.1:1")
    second = await start_stream(limiter, "ipv4:192.0.2.1:1")
    with pytest.raises(Refusal, match="one connection may have 1 such calls at once"):
        second.result()

    first.cancel()  # as its client does
    with pytest.raises(asyncio.CancelledError):
        await first


async def test_streams_that_the_node_ends_tell_their_clients_to_reconnect() -> None:
    limiter = StreamLimiter(capacity=1, per_connection=1)
    oldest = await start_stream(limiter, "ipv4:192.0.2.1:1")
    newest = await start_stream(limiter, "ipv4:192.0.2.1:2")
    await asyncio.sleep(0)
    with pytest.raises(Refusal, match="has too many streams: reconnect"):
        oldest.result()
    assert not newest.done()

    limiter.end_all()
    with pytest.raises(Refusal, match="this node is stopping"):
        await newest


async def test_read_that_its_client_cancels_is_not_reported_as_a_timeout() -> None:
    admission = AdmissionControl(lambda _: None)
    peer = admission.peers.get_or_add("ipv4:192.0.2.1:1")
    read = asyncio.create_task(admission.read_message(cast("Context", Silent()), peer))
    await asyncio.sleep(0)
    read.cancel()
    with pytest.raises(asyncio.CancelledError):
        await read
