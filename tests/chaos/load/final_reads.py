"""The last word of one node: every election's result, and the digest of the whole state."""

import asyncio
import time
from collections.abc import Callable

from chaos.load.clients import one_node_client
from chaos.records import NodeFinal
from quorate_client import AsyncClient, NotDone, Profile, QuorateError
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_proto.v1.election_pb2 import GetResultsOutcome

SETTLE_S = 0.3  # between two looks
AT_ONCE = 8
CALL_S = 5.0  # nobody else can answer


async def finals_of(profile: Callable[[], Profile], timeout_s: float) -> tuple[NodeFinal, ...]:
    """Ask every node for everything that it knows; see `final_of`.

    They are asked again if a last entry came between two answers: a sealed election goes on.
    """

    async def one(name: str) -> NodeFinal:
        async with one_node_client(profile, name, timeout_s=CALL_S) as client:
            return await final_of(name, client, timeout_s)

    until = time.monotonic() + timeout_s
    while True:
        finals = tuple(await asyncio.gather(*(one(node.name) for node in profile().nodes)))
        if len({final.applied_index for final in finals}) == 1 or time.monotonic() > until:
            return finals


async def final_of(node: str, client: AsyncClient, timeout_s: float) -> NodeFinal:
    """Ask `node` (all that `client` knows) for its last word.

    Waits, so long at most, until every election is closed and its state has stopped to move.
    """
    every = [election async for election in client.list_elections(page_size=1000)]
    # `holding` judges what officers announced, and `chaos.sealed` what is sealed
    names = [each.name for each in every if not (each.definition_hash or each.sealed)]
    places = asyncio.Semaphore(AT_ONCE)

    async def results(name: str) -> dict[str, int]:
        async with places:
            return await _results(client, name, timeout_s)

    counts = await asyncio.gather(*map(results, names))
    status = await _still(node, client, timeout_s)
    return NodeFinal(
        node=node,
        applied_index=status.applied_index,
        digest=status.digest.hex(),
        results=dict(zip(names, counts, strict=True)),
    )


async def _results(client: AsyncClient, name: str, timeout_s: float) -> dict[str, int]:
    """Return the counts; none if it is open for ever, which the checker then finds."""
    try:
        async with asyncio.timeout(timeout_s):
            told = await client.wait_results(name)
    except (TimeoutError, NotDone):
        return {}
    if told.outcome != GetResultsOutcome.GET_RESULTS_OUTCOME_AVAILABLE:
        return {}
    return {count.choice: count.count for count in told.counts}


async def _still(node: str, client: AsyncClient, timeout_s: float) -> NodeStatus:
    """Wait until all members are at the same index, as far as this node sees them."""
    seen = NodeStatus()
    try:
        async with asyncio.timeout(timeout_s):
            while True:
                status = await client.cluster_status(include_digest=True)
                [seen] = [each for each in status.nodes if each.name == node]
                if len({(each.applied_index, each.digest) for each in status.nodes}) == 1:
                    return seen
                await asyncio.sleep(SETTLE_S)
    except (TimeoutError, QuorateError):
        return seen
