"""Reading each node's final state: every election's result, and the digest of the whole state."""

import asyncio
import time
from collections.abc import Mapping

from quorate_client import AsyncClient, NotDone, QuorateError
from quorate_operations.chaos.run.records import NodeFinal
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_proto.v1.election_pb2 import GetResultsOutcome

TIMEOUT_S = 30.0  # for an election to close, and for the nodes to converge
POLL_INTERVAL_S = 0.3
CONCURRENT_READS = 8
_PAGE_SIZE = 1000


async def read_finals(clients: Mapping[str, AsyncClient]) -> tuple[NodeFinal, ...]:
    """Return the final state of each node. `clients` has a client of each node alone, by name.

    All are read again if an entry was appended between two nodes' answers.
    """
    deadline = time.monotonic() + TIMEOUT_S
    while True:
        reads = (_read_final(node, client) for node, client in clients.items())
        finals = tuple(await asyncio.gather(*reads))
        indexes = {final.applied_index for final in finals}
        if len(indexes) == 1 or time.monotonic() > deadline:
            return finals


async def _read_final(node: str, client: AsyncClient) -> NodeFinal:
    # An officer's or a sealed election is not in the history, so the checker cannot judge it.
    names = [
        election.name
        async for election in client.list_elections(page_size=_PAGE_SIZE)
        if not election.definition_hash and not election.sealed
    ]
    slots = asyncio.Semaphore(CONCURRENT_READS)

    async def read_in_turn(name: str) -> dict[str, int]:
        async with slots:
            return await _read_counts(client, name)

    counts = await asyncio.gather(*(read_in_turn(name) for name in names))
    status = await _wait_for_convergence(node, client)
    return NodeFinal(
        node=node,
        applied_index=status.applied_index,
        digest=status.digest.hex(),
        results=dict(zip(names, counts, strict=True)),
    )


async def _read_counts(client: AsyncClient, election: str) -> dict[str, int]:
    """Wait for an election's counts. If there are none, the checker misses their ballots."""
    try:
        async with asyncio.timeout(TIMEOUT_S):
            reply = await client.wait_results(election)
    except (TimeoutError, NotDone):
        return {}
    if reply.outcome != GetResultsOutcome.GET_RESULTS_OUTCOME_AVAILABLE:
        return {}
    return {entry.choice: entry.count for entry in reply.counts}


async def _wait_for_convergence(node: str, client: AsyncClient) -> NodeStatus:
    """Wait until a node sees all nodes in the same state, and return its last own status."""
    own_status = NodeStatus()
    try:
        async with asyncio.timeout(TIMEOUT_S):
            while True:
                cluster = await client.cluster_status(include_digest=True)
                [own_status] = [status for status in cluster.nodes if status.name == node]
                states = {(status.applied_index, status.digest) for status in cluster.nodes}
                if len(states) == 1:
                    return own_status
                await asyncio.sleep(POLL_INTERVAL_S)
    except (TimeoutError, QuorateError):
        return own_status
