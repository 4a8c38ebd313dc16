"""Asking one node for its own status, without the client's retries and failover."""

import grpc

from quorate_client import Profile
from quorate_client.transport.tls import load_tls
from quorate_proto.v1.cluster_pb2 import GetNodeStatusRequest, NodeStatus
from quorate_proto.v1.cluster_pb2_grpc import ClusterServiceStub

TIMEOUT_S = 1.0
_CHANNEL_OPTIONS = (
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 300),
    ("grpc.enable_retries", 0),
    ("grpc.use_local_subchannel_pool", 1),  # share no backoff with the workload's channels
)


class StatusReader:
    """Keeps a channel to each node that it has asked. Use it in one event loop, and `close` it."""

    def __init__(self) -> None:
        self._channels: dict[tuple[str, bytes | None], grpc.aio.Channel] = {}
        """The channels by endpoint and CA."""

    async def read(self, profile: Profile, name: str, timeout_s: float) -> NodeStatus | None:
        """Return the status of the node `name`, or None if it does not answer."""
        stub = ClusterServiceStub(self._channel(profile, name))
        try:
            reply = await stub.GetNodeStatus(GetNodeStatusRequest(), timeout=timeout_s)
        except grpc.aio.AioRpcError:
            return None
        return reply.node

    async def close(self) -> None:
        """Close the channels."""
        for channel in self._channels.values():
            await channel.close()

    def _channel(self, profile: Profile, name: str) -> grpc.aio.Channel:
        endpoints = {node.name: node.officer for node in profile.nodes if node.officer}
        endpoint = endpoints[name]
        key = (endpoint, profile.ca)
        if key not in self._channels:
            # Only the operator is shown the whole status.
            tls = load_tls(profile, profile.officers["operator"])
            channel = grpc.aio.secure_channel(endpoint, tls.credentials, options=_CHANNEL_OPTIONS)
            self._channels[key] = channel
        return self._channels[key]
