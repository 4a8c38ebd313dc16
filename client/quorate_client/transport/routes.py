"""Routes to the voters' and the officers' listeners, and endpoint discovery.

A route is the addresses of one of these listeners on all nodes, with their connections. Responses
list the cluster's current nodes, so a client keeps working when its profile is out of date.

Rule 1. A node that the profile names is also tried at the profile's address. The client may be
        behind published ports, where advertised addresses do not work. Former nodes are dropped.
Rule 2. Only a newer list counts, because a node may lag.
Rule 3. An address is only a hint. The node there must still prove its identity by certificate.
Rule 4. A new route begins with the node that another route prefers. Streams are not hedged, so
        they would wait for a frozen node that the client has already given up on.
"""

import random
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from quorate_client.errors import LocalError
from quorate_client.profile import OfficerRole, Profile
from quorate_client.transport.channels import ChannelPool
from quorate_client.transport.probes import Prober
from quorate_client.transport.retry_policy import EndpointHealth
from quorate_client.transport.tls import Tls, load_tls, profiles_by_ca
from quorate_common.address import parse_address

MEMBERS_KEY = "quorate-members"  # in a response's trailing metadata
# A list of nodes is its version, then each node's name and endpoint: "7 n1=a:7000 n2=b:7000".
_MEMBER_LIST = re.compile(r"(?P<version>\d{1,18})(?P<nodes>(?: [^ =]+=[^ =]+)+)", re.ASCII)


class Discovery:
    """Keeps the voters' or the officers' endpoints in `health` up to date.

    `configured` maps node names to the profile's endpoints. If a user typed an endpoint, its node's
    name is not known, and the endpoint stands in for it.
    """

    def __init__(self, configured: Mapping[str, str], health: EndpointHealth) -> None:
        self._configured = configured
        self._health = health
        self._last_list = ""  # as it was received, even if it was ignored
        self._version = 0
        self._advertised: Mapping[str, str] = {}  # endpoints by node name

    def update(self, advertised: str) -> None:
        """Apply an advertised list of nodes: its version, then NAME=HOST:PORT for each node."""
        if advertised == self._last_list:  # the usual case
            return
        self._last_list = advertised
        match = _MEMBER_LIST.fullmatch(advertised)
        if match is None:
            return
        version = int(match["version"])
        if version <= self._version:  # rule 2
            return

        endpoints = dict(entry.split("=") for entry in match["nodes"].split())
        try:
            for endpoint in endpoints.values():
                parse_address(endpoint)
        except ValueError:  # perhaps a newer format
            return
        self._version = version
        self._advertised = endpoints
        self._health.endpoints = self._merge_endpoints()

    def _merge_endpoints(self) -> tuple[str, ...]:
        """Return the configured and the advertised endpoints of the current nodes (rule 1)."""
        current = list[str]()
        for name, endpoint in self._configured.items():
            is_typed = name == endpoint
            if is_typed or name in self._advertised:
                current.append(endpoint)
        current += self._advertised.values()

        # Those that are in use keep their order, which was shuffled to spread the load.
        in_use = [endpoint for endpoint in self._health.endpoints if endpoint in current]
        return tuple(dict.fromkeys([*in_use, *current]))

    def hint(self, leader: str) -> None:
        """Prefer the node with this name, at its known endpoints."""
        endpoints = (self._configured.get(leader), self._advertised.get(leader))
        known_endpoints = [endpoint for endpoint in endpoints if endpoint is not None]
        self._health.hint(*known_endpoints)

    def suggest(self, leader: str) -> None:
        """Like `hint`, but never prefer an endpoint that has failed since it last responded."""
        endpoint = self.endpoint_of(leader)
        if endpoint is not None and not self._health.has_failed(endpoint):
            self._health.hint(endpoint)

    def endpoint_of(self, name: str) -> str | None:
        """Return a node's endpoint: the profile's, or else the advertised one."""
        return self._configured.get(name) or self._advertised.get(name)

    def node_at(self, endpoint: str) -> str | None:
        """Return the name of the node that has this endpoint, if it is known."""
        for name, known_endpoint in (*self._advertised.items(), *self._configured.items()):
            is_typed = name == known_endpoint
            if known_endpoint == endpoint and not is_typed:
                return name
        return None

    def follow(self, other: "Discovery") -> None:
        """Prefer the node that another route prefers, if there is one."""
        for name, endpoint in other._configured.items():  # noqa: SLF001 - the same class
            if other._health.is_preferred(endpoint):  # noqa: SLF001
                self.hint(name)

    def is_configured(self, endpoint: str) -> bool:
        """Return whether the endpoint is in the profile, and so could be misconfigured."""
        return endpoint in self._configured.values()


@dataclass(frozen=True, slots=True)
class Route:
    """The voters' or the officers' endpoints, with their health and channels."""

    health: EndpointHealth
    channels: ChannelPool
    discovery: Discovery
    prober: Prober | None = None  # a route to a single endpoint needs none

    def start_probes(self) -> None:
        """Probe the failed endpoints in the background. Every call begins with this."""
        if self.prober is not None:
            self.prober.start_due()

    async def close(self) -> None:
        """End the probes, and close every channel."""
        if self.prober is not None:
            await self.prober.close()
        await self.channels.close()


class Routes:
    """The routes to one cluster, each created on first use."""

    def __init__(self, profile: Profile) -> None:
        self._profile = profile
        self._clients: Route | None = None
        self._officers: dict[OfficerRole, Route] = {}
        self._logins: dict[bytes | None, Route] = {}
        self.audit_logs: dict[object, object] = {}
        """What `api/audit_log.py` has verified. It is here, since a pool's clients share this."""

    def clients(self) -> Route:
        """Return the voters' route: server certificates only, or plaintext in lab mode."""
        if self._clients is None:
            tls = None if self._profile.lab else load_tls(self._profile, None)
            endpoints = {node.name: node.client for node in self._profile.nodes}
            self._clients = self._new_route(endpoints, tls)
        return self._clients

    def _new_route(self, endpoints_by_name: Mapping[str, str], tls: Tls | None) -> Route:
        endpoints = list(endpoints_by_name.values())
        random.shuffle(endpoints)  # so that not every client begins with the first node
        health = EndpointHealth(endpoints)
        discovery = Discovery(endpoints_by_name, health)
        # A profile without a cluster id was made from addresses that the user typed.
        channels = ChannelPool(tls, typed=not self._profile.cluster_id, node_at=discovery.node_at)
        route = Route(health, channels, discovery, Prober(health, channels))

        for other_route in (*self._officers.values(), self._clients):  # rule 4
            if other_route is not None:
                route.discovery.follow(other_route.discovery)
        return route

    def logins(self) -> Mapping[bytes | None, Route]:
        """Return the login routes by CA key hash, which is None in lab mode.

        During a CA rotation a profile has two CAs. Each route trusts only one, so a login signature
        can safely name the CA of the node that it goes to.
        """
        if self._logins:
            return self._logins
        if self._profile.lab:
            self._logins[None] = self.clients()
            return self._logins
        for ca_hash, profile in profiles_by_ca(self._profile).items():
            is_only_ca = profile is self._profile
            self._logins[ca_hash] = self.clients() if is_only_ca else Routes(profile).clients()
        return self._logins

    def officers(self, *roles: OfficerRole) -> Route:
        """Return the route for the first of `roles` whose certificate the profile has.

        In lab mode this is the voters' route. Raises LocalError without a certificate.
        """
        if self._profile.lab:
            return self.clients()
        for role in roles:
            if role in self._profile.officers:
                return self._officer_route(role)
        raise LocalError(
            f"this needs the {roles[0]}'s certificate; use a cluster folder that has it"
        )

    def _officer_route(self, role: OfficerRole) -> Route:
        if role not in self._officers:
            endpoints = {node.name: node.officer for node in self._profile.nodes if node.officer}
            if not endpoints:
                raise LocalError("the profile names no officers' endpoints")
            tls = load_tls(self._profile, self._profile.officers[role])
            self._officers[role] = self._new_route(endpoints, tls)
        return self._officers[role]

    def most_privileged(self, roles: Sequence[OfficerRole] = ("operator", "registrar")) -> Route:
        """Return the route of the first of `roles` that the profile has, else the voters'."""
        try:
            return self.officers(*roles)
        except LocalError:
            return self.clients()

    async def close(self) -> None:
        """Close every channel."""
        for route in (self._clients, *self._officers.values(), *self._logins.values()):
            if route is not None:
                await route.close()  # a second time does nothing: a login route may be the voters'
