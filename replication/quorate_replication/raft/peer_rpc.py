"""RPC between nodes over their Raft connections.

These calls need no client address, pass no proxy and never queue behind voters. Their content is
opaque. A response may never arrive, and consensus does not depend on one. A notification is a
response with id 0, which older versions drop.

Only `received`, `unsent` and `notify` run in the Raft thread. The rest runs in the node's loop.
"""

import asyncio
import logging
from collections import defaultdict
from collections.abc import Awaitable, Callable
from itertools import count

from quorate_replication.runtime import post, set_result
from quorate_replication.transport.messages import (
    RpcRequest,
    RpcResponse,
)

log = logging.getLogger(__name__)


Send = Callable[[str, RpcRequest | RpcResponse], None]
Reply = Callable[[bytes, float], Awaitable[bytes]]
"""Builds the response to a request, given the caller's timeout in seconds."""
OnNotification = Callable[[str, bytes], None]
"""Receives a peer's name and its notification."""
NOTIFICATION_ID = 0
MAX_CONCURRENT_REQUESTS = 200
"""One peer's requests in progress. Its further ones are dropped.

While sealed ballots are cast, each peer has a request pending until the newest are applied and
durable here.
"""
MAX_SILENCE_STEP_S = 3.0
"""What one failed request adds to a silence at most. Time without attempts does not count."""


class RpcChannel:
    """Sends requests to peers and answers theirs. Create it in the node's loop."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._ids = count(1)
        self._pending: dict[int, asyncio.Future[bytes | None]] = {}
        self._answering = defaultdict[str, set[asyncio.Task[None]]](set)
        self._silences: dict[str, tuple[float, float]] = {}  # length, and the last failure's time
        self.send: Send = lambda _peer, _message: None
        """Sends without waiting; set by the engine."""
        self.send_here: Send = self.send
        """The same, in the Raft thread."""
        self.on_notification: OnNotification = lambda _peer, _content: None
        """Takes, in the Raft thread, a peer's notifications; set by the node."""
        self.reply: Reply | None = None
        """Set by the node, once it can answer."""

    async def ask(self, peer: str, question: bytes, timeout_s: float) -> bytes | None:
        """Return a peer's answer; None if there is none in time."""
        number = next(self._ids)
        answer: asyncio.Future[bytes | None] = self._loop.create_future()
        self._pending[number] = answer
        self.send(peer, RpcRequest(number, int(timeout_s * 1000), question))
        try:
            async with asyncio.timeout(timeout_s):
                content = await answer
        except TimeoutError:
            content = None
        finally:
            del self._pending[number]
        if content is None:
            now = self._loop.time()
            length_s, last = self._silences.get(peer, (0.0, now))
            self._silences[peer] = length_s + min(now - last, MAX_SILENCE_STEP_S), now
        return content

    def silent_s(self, peer: str) -> float:
        """Return for how long this node has asked a peer in vain, without any response between."""
        return self._silences.get(peer, (0.0, 0.0))[0]

    # ------------------------------------------------------------------ in the Raft thread

    def received(self, peer: str, message: RpcRequest | RpcResponse) -> None:
        """Handle a peer's request, response or notification."""
        if isinstance(message, RpcRequest):
            post(self._loop, self._on_request, peer, message)
        elif message.id == NOTIFICATION_ID:
            self.on_notification(peer, message.content)
        else:
            post(self._loop, self._on_response, peer, message)

    def notify(self, peer: str, content: bytes) -> None:
        """Send a notification along with the next Raft message to that peer."""
        self.send_here(peer, RpcResponse(NOTIFICATION_ID, content))

    def unsent(self, message: RpcRequest | RpcResponse) -> None:
        """Fail a request that could not be sent: no connection, or the peer is too old."""
        if isinstance(message, RpcRequest):
            post(self._loop, self._resolve, message.id, None)

    # ------------------------------------------------------------------ in the node's loop

    def _on_response(self, peer: str, response: RpcResponse) -> None:
        self._silences.pop(peer, None)  # also if it is too late: that peer is slow, and not gone
        self._resolve(response.id, response.content)

    def _resolve(self, number: int, content: bytes | None) -> None:
        if (answer := self._pending.get(number)) is not None:
            set_result(answer, content)

    def _on_request(self, peer: str, question: RpcRequest) -> None:
        answering = self._answering[peer]
        if self.reply is not None and len(answering) < MAX_CONCURRENT_REQUESTS:
            task = self._loop.create_task(self._answer(self.reply, peer, question))
            answering.add(task)
            task.add_done_callback(answering.discard)

    async def _answer(self, reply: Reply, peer: str, question: RpcRequest) -> None:
        timeout_s = question.timeout_ms / 1000
        try:
            async with asyncio.timeout(timeout_s):
                content = await reply(question.content, timeout_s)
        except Exception as error:  # noqa: BLE001 - the asker does without, whatever it is
            log.debug("no answer to %s: %r", peer, error)
        else:
            self.send(peer, RpcResponse(question.id, content))
