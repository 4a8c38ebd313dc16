"""Routes to the voters' and the officers' listeners, and endpoint discovery.

Responses list the members, so a client outlives its profile.

Rule 1. A member that the profile names is also tried at the profile's address. The client may be
        behind published ports, where advertised addresses do not work. Former members are dropped.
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
from quorate_client.transport.retry_policy import EndpointHealth
from quorate_client.transport.tls import Tls, load_tls, profiles_by_ca
from quorate_common.address import parse_address

MEMBERS_KEY = "quorate-members"
_MEMBER_LIST = re.compile(r"(\d{1,18})((?: [^ =]+=[^ =]+)+)", re.ASCII)


class Discovery:
    """Keeps the voters' or the officers' endpoints in `health` up to date.

    `configured` maps node names to the profile's endpoints. A typed endpoint is its own name.
    """

    def __init__(self, configured: Mapping[str, str], health: EndpointHealth) -> None:
        self._configured = configured
        self._health = health
        self._last_advertised = ""
        self._version = 0
        self._advertised: Mapping[str, str] = {}

    def update(self, advertised: str) -> None:
        """Apply an advertised member list: its version, then NAME=HOST:PORT for each member."""
        if advertised == self._last_advertised:  # the usual case
            return
        self._last_advertised = advertised
        listed = _MEMBER_LIST.fullmatch(advertised)
        if listed is None or int(listed[1]) <= self._version:
            return
        endpoints = dict(each.split("=") for each in listed[2].split())
        try:
            for endpoint in endpoints.values():
                parse_address(endpoint)
        except ValueError:  # perhaps a newer format
            return
        self._version = int(listed[1])
        self._advertised = endpoints
        configured = [
            at for name, at in self._configured.items() if name in endpoints or name == at
        ]
        all_of_them = dict.fromkeys([*configured, *endpoints.values()])
        known = [endpoint for endpoint in self._health.endpoints if endpoint in all_of_them]
        self._health.endpoints = tuple(dict.fromkeys([*known, *all_of_them]))  # known: shuffled

    def hint(self, leader: str) -> None:
        """Prefer the member with this name, at its known endpoints."""
        endpoints = (self._configured.get(leader), self._advertised.get(leader))
        self._health.hint(*(place for place in endpoints if place is not None))

    def suggest(self, leader: str) -> None:
        """Like `hint`, but never prefer an endpoint that has failed since it last responded."""
        endpoint = self.endpoint_of(leader)
        if endpoint is not None and not self._health.has_failed(endpoint):
            self._health.hint(endpoint)

    def endpoint_of(self, name: str) -> str | None:
        """Return a member's endpoint: the profile's, or else the advertised one."""
        return self._configured.get(name) or self._advertised.get(name)

    def follow(self, other: "Discovery") -> None:
        """Prefer the member that another route prefers, if there is one."""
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


class Routes:
    """The routes to one cluster, each created on first use."""

    def __init__(self, profile: Profile) -> None:
        self._profile = profile
        self._clients: Route | None = None
        self._officers: dict[OfficerRole, Route] = {}
        self._logins: dict[bytes | None, Route] = {}

    def clients(self) -> Route:
        """Return the voters' route: server certificates only, or plaintext in lab mode."""
        if self._clients is None:
            tls = None if self._profile.lab else load_tls(self._profile, None)
            endpoints = {node.name: node.client for node in self._profile.nodes}
            self._clients = self._new_route(endpoints, tls)
        return self._clients

    def _new_route(self, endpoint_of: Mapping[str, str], tls: Tls | None) -> Route:
        route = _route(endpoint_of, tls, self._profile)
        for other in filter(None, (*self._officers.values(), self._clients)):
            route.discovery.follow(other.discovery)
        return route

    def logins(self) -> Mapping[bytes | None, Route]:
        """Return the login routes by CA key hash, which is None in lab mode.

        During a CA rotation a profile has two CAs. Each route trusts only one, so a login signature
        can safely name the CA of the node that it goes to.
        """
        if not self._logins:
            profiles = {None: self._profile} if self._profile.lab else profiles_by_ca(self._profile)
            for name, profile in profiles.items():
                alone = profile is self._profile
                self._logins[name] = self.clients() if alone else Routes(profile).clients()
        return self._logins

    def officers(self, *roles: OfficerRole) -> Route:
        """Return the route for the first of `roles` whose certificate the profile has.

        In lab mode this is the voters' route. Raises LocalError without a certificate.
        """
        if self._profile.lab:
            return self.clients()
        for role in roles:
            if officer := self._profile.officers.get(role):
                if role not in self._officers:
                    endpoints = {n.name: n.officer for n in self._profile.nodes if n.officer}
                    if not endpoints:
                        raise LocalError("the profile names no officers' endpoints")
                    tls = load_tls(self._profile, officer)
                    self._officers[role] = self._new_route(endpoints, tls)
                return self._officers[role]
        raise LocalError(
            f"this needs the {roles[0]}'s certificate; use a cluster folder that has it"
        )

    def most_privileged(self, roles: Sequence[OfficerRole] = ("operator", "registrar")) -> Route:
        """Return the route of the first of `roles` that the profile has, else the voters'."""
        try:
            return self.officers(*roles)
        except LocalError:
            return self.clients()

    async def close(self) -> None:
        """Close every channel."""
        routes = (self._clients, *self._officers.values(), *self._logins.values())
        for channels in {route.channels for route in routes if route is not None}:
            await channels.close()


def _route(endpoint_of: Mapping[str, str], tls: Tls | None, profile: Profile) -> Route:
    endpoints = list(endpoint_of.values())
    random.shuffle(endpoints)  # so that not everyone begins with the first node
    channels = ChannelPool(tls, typed=not profile.cluster_id)
    health = EndpointHealth(endpoints)
    return Route(health, channels, Discovery(endpoint_of, health))
