"""Clients that call only the endpoints in their profile.

An ordinary client also tries the addresses that the nodes advertise. That would let a reader of
one node ask another. Under Compose it would look up names such as `n1` on the user's own network.
"""

from collections.abc import Mapping
from dataclasses import replace

from quorate_client import AsyncClient, Profile
from quorate_client.tokens import TokenCache
from quorate_client.transport.routes import Discovery, Route, Routes
from quorate_client.transport.tls import Tls


class PinnedClient(AsyncClient):
    """A client that ignores advertised addresses."""

    def __init__(self, profile: Profile, *, timeout_s: float) -> None:
        super().__init__(profile, timeout_s=timeout_s)
        self._routes = PinnedRoutes(profile)
        self._tokens = TokenCache(self._routes.logins)


class PinnedRoutes(Routes):
    """Routes that keep the profile's endpoints."""

    def _new_route(self, endpoint_of: Mapping[str, str], tls: Tls | None) -> Route:
        route = super()._new_route(endpoint_of, tls)
        return replace(route, discovery=_NoDiscovery(endpoint_of, route.health))


class _NoDiscovery(Discovery):
    def update(self, advertised: str) -> None:
        """Ignore the advertised nodes."""


def only_node(profile: Profile, name: str) -> Profile:
    """Return a profile that lists only the node `name`."""
    return replace(profile, nodes=tuple(node for node in profile.nodes if node.name == name))
