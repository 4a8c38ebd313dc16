"""Asks each node by itself for its result and its state digest, so that they can be compared."""

import asyncio
import time
from collections.abc import Mapping
from dataclasses import replace

from quorate_client import (
    AsyncClient,
    GetResultsOutcome,
    Node,
    Profile,
    QuorateError,
)
from quorate_operations.demo.checker import NodeAnswer

SAME_INDEX_WITHIN_S = 15.0
_POLL_S = 0.2


async def ask_every_node(
    profile: Profile, election: str, *, within_s: float
) -> dict[str, NodeAnswer]:
    """Get each node's result and digest, without failover. `within_s` limits the wait."""
    answers = await asyncio.gather(
        *(_result(profile, node, election, within_s) for node in profile.nodes)
    )
    by_name = {node.name: answer for node, answer in zip(profile.nodes, answers, strict=True)}
    return await _with_digests(profile, by_name)


async def _result(profile: Profile, node: Node, election: str, within_s: float) -> NodeAnswer:
    try:
        async with _only(profile, node) as client, asyncio.timeout(within_s):
            results = await client.wait_results(election)
    except TimeoutError:
        return NodeAnswer({}, error=f"no result within {within_s:.0f} s")
    except QuorateError as error:
        return NodeAnswer({}, error=str(error))
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return NodeAnswer({}, error=f"no result: {results.outcome}")
    return NodeAnswer({count.choice: count.count for count in results.counts})


async def _with_digests(
    profile: Profile, answers: Mapping[str, NodeAnswer]
) -> dict[str, NodeAnswer]:
    """Add the nodes' digests once all agree, or the last ones seen before the timeout."""
    deadline = time.monotonic() + SAME_INDEX_WITHIN_S
    while True:
        states = await asyncio.gather(*(_state(profile, node) for node in profile.nodes))
        _, first_digest = states[0]
        all_agree = len(set(states)) == 1 and first_digest != b""
        if all_agree or time.monotonic() > deadline:
            return {
                node.name: replace(answers[node.name], applied_index=index, digest=digest)
                for node, (index, digest) in zip(profile.nodes, states, strict=True)
            }
        await asyncio.sleep(_POLL_S)


async def _state(profile: Profile, node: Node) -> tuple[int, bytes]:
    """Return a node's own applied index and digest, or (0, b"") if it does not answer."""
    try:
        async with _only(profile, node) as client:
            status = await client.cluster_status(include_digest=True)
    except QuorateError:
        return 0, b""
    if status.answered_by == node.name:
        for reported in status.nodes:
            if reported.name == node.name:
                return reported.applied_index, reported.digest
    return 0, b""


def _only(profile: Profile, node: Node) -> AsyncClient:
    """Return a client that knows one node, and so cannot fail over."""
    return AsyncClient(replace(profile, nodes=(node,)))
