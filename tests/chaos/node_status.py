"""What the nodes of a stage say of themselves: their status, asked of each one alone."""

from collections import Counter
from contextlib import suppress

import grpc

from quorate_client.profile import Profile
from quorate_client.transport.tls import load_tls
from quorate_proto.v1 import cluster_pb2, cluster_pb2_grpc

TIMEOUT_S = 1.0
_OPTIONS = (
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 300),
    ("grpc.enable_retries", 0),
    ("grpc.use_local_subchannel_pool", 1),  # no backoff in common with the workload's channels
)


class Views:
    """Asks the nodes of a cluster. Use it in one event loop, and `close` it."""

    def __init__(self, profile: Profile) -> None:
        self._endpoints: dict[str, str] = {}
        self._channels: dict[tuple[str, bytes | None], grpc.aio.Channel] = {}  # by place and CA
        self.follow(profile)

    def follow(self, profile: Profile) -> None:
        """Ask the nodes of this profile from now on."""
        self._endpoints = {node.name: node.officer for node in profile.nodes if node.officer}
        self._operator = load_tls(profile, profile.officers["operator"])  # others are told less
        self._ca = profile.ca

    def _channel(self, name: str) -> grpc.aio.Channel:
        place = (self._endpoints[name], self._ca)
        if place not in self._channels:
            self._channels[place] = grpc.aio.secure_channel(
                place[0], self._operator.credentials, options=_OPTIONS
            )
        return self._channels[place]

    async def status(
        self, name: str, *, include_digest: bool = False, timeout_s: float = TIMEOUT_S
    ) -> cluster_pb2.NodeStatus | None:
        """Return what a node says of itself; None if it does not answer."""
        stub = cluster_pb2_grpc.ClusterServiceStub(self._channel(name))
        request = cluster_pb2.GetNodeStatusRequest(include_digest=include_digest)
        with suppress(grpc.aio.AioRpcError):
            return (await stub.GetNodeStatus(request, timeout=timeout_s)).node
        return None

    async def close(self) -> None:
        """Close the channels."""
        for channel in self._channels.values():
            await channel.close()


def agreed_leader(views: list[cluster_pb2.NodeStatus], nodes: int) -> str:
    """Return whom a majority of `nodes` takes for the leader; empty if there is none."""
    named = Counter(view.leader_name for view in views if view.leader_name)
    return next((name for name, count in named.items() if 2 * count > nodes), "")
