"""The readiness check behind `/ready`: whether this web server can reach a working cluster."""

import asyncio
import time

from quorate_client import QuorateError
from quorate_web.server.cluster import ClusterClient

READY_CACHE_S = 1.0
READY_TIMEOUT_S = 3.0
"""Shorter than the timeouts of the callers: the voter's script, a proxy, a health check."""


class Readiness:
    """Whether ballots can be cast. The nodes are asked at most once in READY_CACHE_S."""

    def __init__(self, client: ClusterClient) -> None:
        self._client = client
        self._lock = asyncio.Lock()
        self._checked_at = float("-inf")
        self._ready = False
        self.cluster = b""
        """The id by which the roll names its cluster, once a node has answered."""

    async def is_ready(self) -> bool:
        """Return whether the cluster answers."""
        async with self._lock:
            if time.monotonic() - self._checked_at > READY_CACHE_S:
                self._ready = await self._ask_nodes()
                self._checked_at = time.monotonic()
            return self._ready

    async def _ask_nodes(self) -> bool:
        try:
            async with asyncio.timeout(READY_TIMEOUT_S):
                head = await self._client.get_roll_head(cached=False)
        except (QuorateError, TimeoutError):
            return False
        self.cluster = head.cluster
        return True
