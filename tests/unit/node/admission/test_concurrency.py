"""A client that waits for a response may stay silent, and does not block other clients."""

import asyncio
from typing import cast

from quorate_node.admission import limits
from quorate_node.admission.concurrency import AdmissionControl
from quorate_node.errors import Context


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
