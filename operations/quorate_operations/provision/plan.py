"""What a new cluster will look like, checked before anything is made.

Rule 1: pure. No file, socket, clock or random number is touched here.
Rule 2: a plan that exists is a plan that can be carried out: names are unique, addresses are
valid and no two listeners share a port, however their hosts are spelled.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from quorate_client.errors import LocalError
from quorate_operations.provision.spellings import LOOPBACK, address_of, is_loopback, meant_by

MAX_NODES = 9
LAST_PORT = 65535
METRICS = "metrics"
FREE = 1024  # the first port that needs no rights
_LABEL = re.compile(r"(?!-)[A-Za-z0-9-]{1,63}(?<!-)", re.ASCII)
_NUMBER = re.compile(r"[0-9]+|0[xX][0-9A-Fa-f]*", re.ASCII)  # resolvers read 0x7f000001, too
_MAX_HOST = 253  # characters of a DNS name, RFC 1035 section 2.3.4
_EVERY_ADDRESS = {4: "0.0.0.0", 6: "::"}  # noqa: S104 - meant; nodes take either for both kinds
PEER_HOSTS = "127.0.1.{}"  # of the nodes on LOOPBACK; Linux answers on all of 127.0.0.0/8


@dataclass(frozen=True, slots=True)
class NodePlan:
    """One node: its name, and where it is found (`officer_port` is None in lab mode).

    `officer_host` and `peer_host` are where officers and the other nodes find it, if not at `host`.
    """

    name: str
    host: str
    client_port: int
    officer_port: int | None
    peer_port: int
    peer_host: str | None = None
    officer_host: str | None = None
    own_machine: bool = False  # whose addresses may move, and be others from outside
    also_at: tuple[str, ...] = ()  # other addresses that its certificate is good for
    metrics_port: int | None = None  # None: nobody monitors it
    metrics_host: str = LOOPBACK  # for this machine only, unless somebody decides otherwise

    @property
    def client(self) -> str:
        """Where voters reach it, `host:port`."""
        return endpoint(self.host, self.client_port)

    @property
    def officer(self) -> str | None:
        """Where officers reach it, `host:port`; None in lab mode."""
        if self.officer_port is None:
            return None
        return endpoint(self.officer_host or self.host, self.officer_port)

    @property
    def peer(self) -> str:
        """Where the other nodes reach it, `host:port`."""
        return endpoint(self.peer_host or self.host, self.peer_port)

    @property
    def metrics(self) -> str | None:
        """Where monitoring asks, `host:port`, if it does."""
        port = self.metrics_port
        return None if port is None else endpoint(self.metrics_host, port)

    @property
    def hosts(self) -> tuple[str, ...]:
        """Every name and address that it is found at, once each."""
        found = (self.host, self.officer_host, self.peer_host, *self.also_at)
        return tuple(dict.fromkeys(host for host in found if host is not None))

    @property
    def listening(self) -> dict[str, str]:
        """Where it listens, `host:port` by `client`, `officer` and `peer`."""
        doors = {kind: (host, port) for kind, host, port in _listeners(self)}
        if self.own_machine:
            doors = {kind: (_listened(host), port) for kind, (host, port) in doors.items()}
        return {kind: endpoint(host, port) for kind, (host, port) in doors.items()}


@dataclass(frozen=True, slots=True)
class Plan:
    """A cluster to be made; see `plan_cluster` and `hosts.plan_machines`.

    `apart`: its nodes are to be brought to machines of their own. `voters_create`: voters may
    create elections from the start, as in a lab; else officers do, until they say otherwise.
    """

    nodes: tuple[NodePlan, ...]
    lab: bool
    apart: bool = False
    voters_create: bool = False

    def __post_init__(self) -> None:
        """Raise LocalError for what could not be carried out."""
        taken: dict[tuple[str, int], str] = {}
        for node in self.nodes:
            for kind, host, port in _listeners(node):
                if not 1 <= port <= LAST_PORT:
                    raise LocalError(f"{kind} port {port} of {node.name} is not in 1..{LAST_PORT}")
                mine = f"the {kind} port of {node.name}"
                found = node.host if kind == METRICS else host  # that one is its machine's alone
                for where in dict.fromkeys((*meant_by(node.host), *meant_by(found))):
                    other = taken.setdefault((where, port), mine)
                    if other != mine:
                        raise LocalError(f"port {port} would be {other} and also {mine} at {where}")

    @property
    def warnings(self) -> tuple[str, ...]:
        """What is allowed but not wise, a sentence each."""
        count = len(self.nodes)
        found: list[str] = []
        if count % 2 == 0:
            found.append(
                f"{count} nodes survive no more failures than {count - 1}: an odd number is better"
            )
        if count == 1:
            found.append("one node survives no failure: it is for trying things out")
        if self.lab:
            found.append(
                "lab mode: clients in plaintext, and anyone who reaches a node is an officer"
            )
        roots = [n.name for n in self.nodes if any(port < FREE for _, _, port in _listeners(n))]
        if self.apart and roots:
            found.append(
                f"{roots[0]} has a port below {FREE}, which only root may open: its unit needs"
                " AmbientCapabilities=CAP_NET_BIND_SERVICE and CapabilityBoundingSet= the same"
            )
        return tuple(found)


def plan_cluster(  # noqa: PLR0913  one argument per option of `quorate init`
    *,
    nodes: int,
    client_port: int,
    officer_port: int | None = None,
    peer_port: int | None = None,
    metrics_port: int | None = None,
    host: str = "127.0.0.1",
    lab: bool = False,
) -> Plan:
    """Lay out `nodes` nodes n1, n2, ... on one host, each kind of port counting up from its first.

    Officer ports start at the client port + 100, peer ports at + 200 and those for metrics at + 300
    if not given; metrics are for this machine alone, whatever `host` is. On 127.0.0.1 each node has
    an address of its own for the others (n1 127.0.1.1, n2 127.0.1.2, ...), so that it can be cut
    off from one of them: see `quorate chaos partition`. Raises LocalError, with a one-line message,
    for a layout that cannot work.
    """
    if not 1 <= nodes <= MAX_NODES:
        raise LocalError(f"a cluster has 1 to {MAX_NODES} nodes, not {nodes}")
    if lab and officer_port is not None:
        raise LocalError("lab mode has no officer ports: anyone is an officer there")
    checked = checked_host(host)
    officers = client_port + 100 if officer_port is None else officer_port
    peers = client_port + 200 if peer_port is None else peer_port
    metrics = client_port + 300 if metrics_port is None else metrics_port
    return Plan(
        nodes=tuple(
            NodePlan(
                name=f"n{number + 1}",
                host=checked,
                client_port=client_port + number,
                officer_port=None if lab else officers + number,
                peer_port=peers + number,
                metrics_port=metrics + number,
                peer_host=PEER_HOSTS.format(number + 1) if checked == LOOPBACK else None,
            )
            for number in range(nodes)
        ),
        lab=lab,
    )


def checked_host(host: str) -> str:
    """Return `host`, an address or a DNS name that others can dial, or raise LocalError."""
    address = address_of(host)
    if address is not None:
        if address.is_unspecified or address.is_multicast:
            raise LocalError(f"{host} is not an address that clients can dial")
        return str(address)
    labels = host.removesuffix(".").split(".")
    named = len(host) <= _MAX_HOST and all(_LABEL.fullmatch(label) for label in labels)
    if not named or _NUMBER.fullmatch(labels[-1]):  # "127.0.0.256" is no name (RFC 1123, 2.1)
        raise LocalError(f"{host!r} is neither an IP address nor a DNS name")
    return host.removesuffix(".")


def endpoint(host: str, port: int) -> str:
    """Write `host:port`, with the brackets that an IPv6 address needs."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def _listeners(node: NodePlan) -> Iterator[tuple[str, str, int]]:
    yield "client", node.host, node.client_port
    if node.officer_port is not None:
        yield "officer", node.officer_host or node.host, node.officer_port
    yield "peer", node.peer_host or node.host, node.peer_port
    if node.metrics_port is not None:
        yield METRICS, node.metrics_host, node.metrics_port


def _listened(host: str) -> str:
    """Return where a node that is found at `host` listens on a machine of its own.

    An address of an inner network is the machine's own, and who names it wants that network alone.
    A public one may be a cloud's, which the machine does not know; what a name stands for may move.
    """
    address = address_of(host)
    if address is None:
        return host if is_loopback(host) else _EVERY_ADDRESS[4]
    return _EVERY_ADDRESS[address.version] if address.is_global else host
