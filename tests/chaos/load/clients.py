"""The load's own clients: they live as long as the run, whatever becomes of the cluster.

A program reads its certificates when it starts, so a client acts like a restarted one once the
cluster has another CA. It discovers new members by itself, unless it is fixed to one node.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace

from quorate_client import AsyncClient, Profile
from quorate_client.api.voting import LoginApi
from quorate_client.profile import OfficerRole
from quorate_client.tokens import TokenCache
from quorate_client.transport.routes import Route, Routes
from quorate_operations.chaos.run.workload.clients import PinnedRoutes


class LoadClient(AsyncClient, LoginApi):
    """A client of the cluster in `profile`, which may change."""

    def __init__(
        self,
        profile: Callable[[], Profile],
        *,
        timeout_s: float,
        routes: Callable[[Profile], Routes] = Routes,
    ) -> None:
        super().__init__(profile(), timeout_s=timeout_s)
        self._routes = _RenewedRoutes(profile, routes)
        self._tokens = TokenCache(self._routes.logins)


def one_node_client(profile: Callable[[], Profile], name: str, *, timeout_s: float) -> LoadClient:
    """Return a client that asks the node `name`, and never another."""
    [node] = [node for node in profile().nodes if node.name == name]
    return LoadClient(
        lambda: replace(profile(), nodes=(node,)), timeout_s=timeout_s, routes=PinnedRoutes
    )


class _RenewedRoutes(Routes):
    """The routes of the present profile; those made for another CA are left to calls under way."""

    def __init__(self, profile: Callable[[], Profile], routes: Callable[[Profile], Routes]) -> None:
        super().__init__(profile())
        self._now = profile
        self._new = routes
        self._made: dict[bytes | None, Routes] = {}

    def _present(self) -> Routes:
        profile = self._now()
        if profile.ca not in self._made:
            self._made[profile.ca] = self._new(profile)
        return self._made[profile.ca]

    def clients(self) -> Route:
        return self._present().clients()

    def logins(self) -> Mapping[bytes | None, Route]:
        return self._present().logins()

    def officers(self, *roles: OfficerRole) -> Route:
        return self._present().officers(*roles)

    async def close(self) -> None:
        for routes in self._made.values():
            await routes.close()
