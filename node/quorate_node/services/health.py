"""The standard gRPC health service, with limits on watchers.

gRPC's own asyncio implementation lacks `List`. It also writes to watchers under a lock, so one that
does not read would block status changes.
"""

import asyncio
from typing import Any, cast

import grpc
from grpc_health.v1 import health_pb2, health_pb2_grpc

from quorate_node.admission.concurrency import StreamLimiter
from quorate_node.errors import Context, Refusal

MAX_WATCHES = 1000  # beyond it the oldest is ended, and its client reconnects
MAX_WATCHES_PER_CONNECTION = 8  # a normal client needs one

_UNKNOWN = health_pb2.HealthCheckResponse.SERVICE_UNKNOWN


class Health:
    """The health status of each service, by name."""

    def __init__(self) -> None:
        self._changed = asyncio.Event()
        self.statuses: dict[str, int] = {}

    def set(self, service: str, status: int) -> None:
        """Set a service's status."""
        if self.statuses.get(service) != status:
            self.statuses[service] = status
            # Wake the watchers, and give later ones a fresh event to wait for.
            self._changed.set()
            self._changed = asyncio.Event()

    async def wait_for_change(self) -> None:
        """Wait for the next change."""
        await self._changed.wait()


class HealthService(health_pb2_grpc.HealthServicer):
    """Serves the health status at one listener."""

    def __init__(self, health: Health) -> None:
        self._health = health
        self._watches = StreamLimiter(MAX_WATCHES, MAX_WATCHES_PER_CONNECTION)

    async def Check(
        self, request: health_pb2.HealthCheckRequest, context: Context
    ) -> health_pb2.HealthCheckResponse:
        status = self._health.statuses.get(request.service)
        if status is None:
            raise Refusal(grpc.StatusCode.NOT_FOUND, "this node has no such service")
        return health_pb2.HealthCheckResponse(status=status)

    async def List(self, request: object, context: Context) -> object:
        statuses = {
            name: health_pb2.HealthCheckResponse(status=status)
            for name, status in self._health.statuses.items()
        }
        return cast(Any, health_pb2).HealthListResponse(statuses=statuses)  # the stubs lack it

    async def Watch(self, request: health_pb2.HealthCheckRequest, context: Context) -> None:
        """Stream status changes until the client leaves or is evicted. Raises Refusal."""
        async with self._watches.slot(context):
            sent_status: int | None = None
            while True:
                status = self._health.statuses.get(request.service, _UNKNOWN)
                if status != sent_status:
                    await context.write(health_pb2.HealthCheckResponse(status=status))
                    sent_status = status
                else:
                    await self._health.wait_for_change()
