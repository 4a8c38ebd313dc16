"""Background probes of failed endpoints, so that no call waits to learn whether a node is back.

Rule 1. Only a node that reports itself ready has recovered. A node that is cut off from the others
        still answers, but would keep a ballot waiting.
Rule 2. Calls start the probes, and never wait for them. So an idle client sends none, and a
        synchronous client, whose event loop runs only during calls, needs no thread.
Rule 3. An endpoint has at most one probe in flight, PROBE_INTERVAL_S after its latest failure.
"""

import asyncio
import time

import grpc
from grpc import aio

from quorate_client.errors import UsageError
from quorate_client.transport.channels import ChannelPool, NotConnected
from quorate_client.transport.retry_policy import EndpointHealth
from quorate_proto.v1.cluster_pb2 import GetNodeStatusRequest
from quorate_proto.v1.cluster_pb2_grpc import ClusterServiceStub

PROBE_INTERVAL_S = 2.0
PROBE_TIMEOUT_S = 5.0


class Prober:
    """Probes the failed endpoints of one route."""

    def __init__(self, health: EndpointHealth, channels: ChannelPool) -> None:
        self._health = health
        self._channels = channels
        self._in_flight: dict[str, asyncio.Task[None]] = {}  # by endpoint

    def start_due(self) -> None:
        """Start the probes that are due (rule 3)."""
        for endpoint in self._health.failed_before(time.monotonic() - PROBE_INTERVAL_S):
            if endpoint not in self._in_flight:
                self._in_flight[endpoint] = asyncio.create_task(self._probe(endpoint))

    async def close(self) -> None:
        """Cancel the probes in flight."""
        probes = list(self._in_flight.values())
        for probe in probes:
            probe.cancel()
        await asyncio.gather(*probes, return_exceptions=True)

    async def _probe(self, endpoint: str) -> None:
        try:
            if await self._is_ready(endpoint):
                self._health.recovered(endpoint)
            elif self._health.has_failed(endpoint):  # it may have answered a call meanwhile
                self._health.failed(endpoint, time.monotonic())
        finally:
            del self._in_flight[endpoint]

    async def _is_ready(self, endpoint: str) -> bool:
        try:
            async with self._channels.ready(endpoint) as lease:
                started_at = time.monotonic()
                get_status = ClusterServiceStub(lease.channel).GetNodeStatus
                try:
                    status = await get_status(GetNodeStatusRequest(), timeout=PROBE_TIMEOUT_S)
                except aio.AioRpcError as error:
                    if error.code() is grpc.StatusCode.DEADLINE_EXCEEDED:
                        self._channels.retire_if_silent(endpoint, lease, since=started_at)
                    return False
                return status.node.ready
        except (NotConnected, UsageError):  # the latter if the client was closed
            return False
