"""A peer's requests are limited, and one that fails is left unanswered."""

import asyncio
from unittest.mock import AsyncMock, Mock

import pytest

from quorate_replication.raft import peer_rpc
from quorate_replication.raft.peer_rpc import RpcChannel
from quorate_replication.transport.messages import RpcRequest, RpcResponse


async def deliver(channel: RpcChannel, *requests: tuple[str, int]) -> list[tuple[str, RpcResponse]]:
    """Deliver requests, each a peer and an id, all at once. Return the responses."""
    channel.send = Mock()
    for peer, request_id in requests:
        channel.received(peer, RpcRequest(request_id, 30_000, b"question"))
    await asyncio.sleep(0)  # the loop takes the requests
    await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})
    return [call.args for call in channel.send.call_args_list]


async def test_a_request_whose_handler_raises_gets_no_response() -> None:
    channel = RpcChannel()
    channel.reply = AsyncMock(side_effect=[ValueError("malformed"), b"answer"])
    assert await deliver(channel, ("n2", 1), ("n2", 2)) == [("n2", RpcResponse(2, b"answer"))]


async def test_requests_beyond_a_peers_limit_are_dropped_and_other_peers_are_answered(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(peer_rpc, "MAX_CONCURRENT_REQUESTS", 1)
    channel = RpcChannel()
    channel.reply = AsyncMock(return_value=b"answer")
    responses = await deliver(channel, ("n2", 1), ("n2", 2), ("n3", 3))
    assert [(peer, response.id) for peer, response in responses] == [("n2", 1), ("n3", 3)]
