"""Planning a cluster's node names and addresses, on one host, in containers or on machines.

Rule 1: this module is pure. It uses no file, socket, clock or randomness.
Rule 2: every `Plan` can be carried out: names are unique, addresses are valid, and no two listeners
share a port, however their hosts are spelled.
Rule 3: a node is reached by a DNS name or an IP address. Peers resolve the name at every
connection, so the host may move.
Rule 4: on separate machines, each kind of port is the same everywhere. If a node is given another
client port, its other ports move with it.
Rule 5: voters, officers and peers may each reach a node at a different address. The node listens on
the matching interface; see `NodePlan.listening`.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate_client import LocalError
from quorate_common.address import format_address
from quorate_operations.hostnames import (
    LOOPBACK,
    canonical_hosts,
    is_loopback,
    parse_ip,
    validate_host,
    validate_node_name,
)

MAX_NODES = 9
MAX_PORT = 65535
METRICS = "metrics"
FIRST_UNPRIVILEGED_PORT = 1024
_EVERY_ADDRESS = {4: "0.0.0.0", 6: "::"}  # noqa: S104 - either covers IPv4 and IPv6 on a node
PEER_HOSTS = "127.0.1.{}"  # for nodes on LOOPBACK; Linux answers on all of 127.0.0.0/8

# The default distances of a node's other ports from its client port.
OFFICER_PORT_OFFSET = 100
PEER_PORT_OFFSET = 200
METRICS_PORT_OFFSET = 300


@dataclass(frozen=True, slots=True)
class NodePlan:
    """One node's name and addresses.

    `officer_host` and `peer_host` default to `host`. `officer_port` is None in lab mode.
    """

    name: str
    host: str
    client_port: int
    officer_port: int | None
    peer_port: int
    peer_host: str | None = None
    officer_host: str | None = None
    own_machine: bool = False  # its addresses may change, or be behind NAT
    extra_hosts: tuple[str, ...] = ()  # further hosts for its certificate
    metrics_port: int | None = None  # None disables metrics
    metrics_host: str = LOOPBACK

    @property
    def client(self) -> str:
        """The `host:port` for voters."""
        return format_address(self.host, self.client_port)

    @property
    def officer(self) -> str | None:
        """The `host:port` for officers, or None in lab mode."""
        if self.officer_port is None:
            return None
        return format_address(self.officer_host or self.host, self.officer_port)

    @property
    def peer(self) -> str:
        """The `host:port` for the other nodes."""
        return format_address(self.peer_host or self.host, self.peer_port)

    @property
    def metrics(self) -> str | None:
        """The `host:port` for monitoring, or None."""
        port = self.metrics_port
        return None if port is None else format_address(self.metrics_host, port)

    @property
    def hosts(self) -> tuple[str, ...]:
        """All of the node's names and addresses, without duplicates."""
        hosts = (self.host, self.officer_host, self.peer_host, *self.extra_hosts)
        return tuple(dict.fromkeys(host for host in hosts if host is not None))

    @property
    def listening(self) -> dict[str, str]:
        """The `host:port` that each listener binds, by kind."""
        addresses = {}
        for kind, host, port in _listeners(self):
            bound_host = _listen_host(host) if self.own_machine else host
            addresses[kind] = format_address(bound_host, port)
        return addresses


@dataclass(frozen=True, slots=True)
class Plan:
    """A validated plan of a cluster; see `plan_cluster`, `plan_containers` and `plan_machines`.

    `distributed` means that each node will be copied to its own machine. `voters_create` lets
    voters create elections from the start, as in lab mode. Otherwise only officers may, until they
    allow it. With `site_port` the voting site is one web server there, and not one for each node.
    """

    nodes: tuple[NodePlan, ...]
    lab: bool
    distributed: bool = False
    voters_create: bool = False
    site_port: int | None = None

    def __post_init__(self) -> None:
        """Raise LocalError if a port is out of range or used twice."""
        listener_at: dict[tuple[str, int], str] = {}
        for node in self.nodes:
            for kind, host, port in _listeners(node):
                if not 1 <= port <= MAX_PORT:
                    raise LocalError(f"{kind} port {port} of {node.name} is not in 1..{MAX_PORT}")
                listener = f"the {kind} port of {node.name}"
                spellings = canonical_hosts(node.host)
                # Metrics listen on loopback, so they can collide only on the node's own host.
                if kind != METRICS:
                    spellings += canonical_hosts(host)
                for spelling in spellings:
                    other = listener_at.setdefault((spelling, port), listener)
                    if other != listener:
                        raise LocalError(
                            f"port {port} would be {other} and also {listener} at {spelling}"
                        )

    @property
    def warnings(self) -> tuple[str, ...]:
        """One sentence for each choice that is allowed but unwise."""
        count = len(self.nodes)
        warnings: list[str] = []
        if count % 2 == 0:
            warnings.append(
                f"{count} nodes survive no more failures than {count - 1}: an odd number is better"
            )
        if count == 1:
            warnings.append("one node survives no failure: use it only for trying things out")
        if self.lab:
            warnings.append(
                "lab mode: clients in plaintext, and anyone who reaches a node is an officer"
            )
        privileged = [node.name for node in self.nodes if _has_privileged_port(node)]
        if self.distributed and privileged:
            warnings.append(
                f"{privileged[0]} has a port below {FIRST_UNPRIVILEGED_PORT}, which only root may"
                " open: set AmbientCapabilities=CAP_NET_BIND_SERVICE in its unit, and"
                " CapabilityBoundingSet= to the same"
            )
        return tuple(warnings)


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
    """Plan the nodes n1, n2, ... on one host, with each kind of port counting up.

    By default, officer ports start at the client port + 100, peer ports at + 200 and metrics ports
    at + 300. Metrics always listen on loopback. On 127.0.0.1 each node gets its own peer address
    (127.0.1.1, 127.0.1.2, ...), so that `quorate chaos partition` can cut single links.

    Raises LocalError if the plan cannot work.
    """
    _check_options(nodes, officer_port, lab=lab)
    host = validate_host(host)
    if officer_port is None:
        officer_port = client_port + OFFICER_PORT_OFFSET
    if peer_port is None:
        peer_port = client_port + PEER_PORT_OFFSET
    if metrics_port is None:
        metrics_port = client_port + METRICS_PORT_OFFSET
    node_plans = [
        NodePlan(
            name=f"n{index + 1}",
            host=host,
            client_port=client_port + index,
            officer_port=None if lab else officer_port + index,
            peer_port=peer_port + index,
            metrics_port=metrics_port + index,
            peer_host=PEER_HOSTS.format(index + 1) if host == LOOPBACK else None,
        )
        for index in range(nodes)
    ]
    return Plan(tuple(node_plans), lab=lab)


def _check_options(nodes: int, officer_port: int | None = None, *, lab: bool = False) -> None:
    if not 1 <= nodes <= MAX_NODES:
        raise LocalError(f"a cluster has 1 to {MAX_NODES} nodes, not {nodes}")
    if lab and officer_port is not None:
        raise LocalError("lab mode has no officer ports: anyone is an officer there")


def _listeners(node: NodePlan) -> Iterator[tuple[str, str, int]]:
    """Yield the kind, the host and the port of each of a node's listeners."""
    yield "client", node.host, node.client_port
    if node.officer_port is not None:
        yield "officer", node.officer_host or node.host, node.officer_port
    yield "peer", node.peer_host or node.host, node.peer_port
    if node.metrics_port is not None:
        yield METRICS, node.metrics_host, node.metrics_port


def _has_privileged_port(node: NodePlan) -> bool:
    return any(port < FIRST_UNPRIVILEGED_PORT for _, _, port in _listeners(node))


def _listen_host(host: str) -> str:
    """Return the address to bind for a node that is reached at `host` on its own machine.

    A private address is bound as given, which keeps the listener on that network. A public address
    may be behind a cloud's NAT and a name may move, so both bind all interfaces.
    """
    address = parse_ip(host)
    if address is None:
        return host if is_loopback(host) else _EVERY_ADDRESS[4]
    return _EVERY_ADDRESS[address.version] if address.is_global else host


# The ports inside each container.
CLIENT_PORT = 7400
OFFICER_PORT = 7500
PEER_PORT = 7600
METRICS_PORT = 7700

EVERY_ADDRESS = "0.0.0.0"  # noqa: S104 - inside the container; the port is not published
SYNTAX = "NAME=HOST[:PORT][,officer=HOST[:PORT]][,peer=HOST[:PORT]]"
_EXAMPLE = "n1=vote1.example.org or n1=203.0.113.1,peer=10.0.0.1"
_ADDRESS = re.compile(
    r"(\[(?P<v6>[^]:]*:[^]]*)\]|(?P<host>[^]:[]*))(:(?P<port>[0-9]{1,5}))?", re.ASCII
)
_KINDS = ("officer", "peer")


@dataclass(frozen=True, slots=True)
class Ports:
    """The ports of every machine. The defaults are the client port + 100, + 200 and + 300."""

    client: int = 7401
    officer: int | None = None
    peer: int | None = None
    metrics: int | None = None


def plan_containers(nodes: int, *, lab: bool = False) -> Plan:
    """Plan the nodes n1, n2, ... in containers of the same names, with the same ports.

    The certificates are also valid for 127.0.0.1, where the host publishes the client ports. Raises
    LocalError if the number of nodes is out of range.
    """
    _check_options(nodes)
    names = [f"n{number}" for number in range(1, nodes + 1)]
    return Plan(
        nodes=tuple(
            NodePlan(
                name=name,
                host=name,
                client_port=CLIENT_PORT,
                officer_port=None if lab else OFFICER_PORT,
                peer_port=PEER_PORT,
                own_machine=True,
                extra_hosts=(LOOPBACK,),
                metrics_port=METRICS_PORT,
                metrics_host=EVERY_ADDRESS,
            )
            for name in names
        ),
        lab=lab,
    )


def plan_machines(given: Sequence[str], ports: Ports, *, lab: bool = False) -> Plan:
    """Plan one node for each item of `given`, in the form of SYNTAX. Raises LocalError."""
    _check_options(len(given), ports.officer, lab=lab)
    nodes = tuple(plan_machine(description, ports, lab=lab) for description in given)
    check_compatible(nodes)
    return Plan(nodes, lab=lab, distributed=True)


def plan_machine(given: str, ports: Ports, *, lab: bool) -> NodePlan:
    """Parse one node in the form of SYNTAX. Raises LocalError."""
    first, *options = given.split(",")
    name, equals, address = first.partition("=")
    if not equals:
        raise LocalError(f"{given!r} is not NAME=HOST, such as {_EXAMPLE}")
    validate_node_name(name)
    host, port = _parse_address(address, name)
    client_port = ports.client if port is None else port
    overrides = _parse_overrides(options, name)
    if lab and "officer" in overrides:
        raise LocalError(f"{name}: lab mode has no officer ports: anyone is an officer there")
    officer_host, officer_port = overrides.get("officer", (None, None))
    officer_port = officer_port or ports.officer or client_port + OFFICER_PORT_OFFSET
    peer_host, peer_port = overrides.get("peer", (None, None))
    return NodePlan(
        name=name,
        host=host,
        client_port=client_port,
        officer_port=None if lab else officer_port,
        peer_port=peer_port or ports.peer or client_port + PEER_PORT_OFFSET,
        officer_host=officer_host,
        peer_host=peer_host,
        own_machine=True,
        metrics_port=ports.metrics or client_port + METRICS_PORT_OFFSET,
        metrics_host=host if is_loopback(host) else LOOPBACK,
    )


def _parse_overrides(options: Sequence[str], name: str) -> dict[str, tuple[str, int | None]]:
    """Parse a node's `officer=...` and `peer=...` into a host and a port for each kind."""
    overrides: dict[str, tuple[str, int | None]] = {}
    for option in options:
        kind, _, address = option.partition("=")
        if kind in overrides:
            raise LocalError(f"{name}: {kind} is given twice; write {SYNTAX}")
        if kind not in _KINDS:
            raise LocalError(f"{name}: {option!r} is not understood; write {SYNTAX}")
        overrides[kind] = _parse_address(address, name)
    return overrides


def check_compatible(nodes: Sequence[NodePlan]) -> None:
    """Raise LocalError if nodes share a name, or if only some have loopback addresses."""
    names: dict[str, str] = {}
    for node in nodes:
        if node.name.lower() in names:
            raise LocalError(f"two nodes are named {names[node.name.lower()]}")
        names[node.name.lower()] = node.name
    hosts_by_callers = {
        "voters": {node.name: node.host for node in nodes},
        "the other nodes": {node.name: node.peer_host or node.host for node in nodes},
    }
    for callers, hosts in hosts_by_callers.items():
        loopback = [name for name, host in hosts.items() if is_loopback(host)]
        if loopback and len(loopback) < len(nodes):
            raise LocalError(
                f"{loopback[0]} is at {hosts[loopback[0]]} for {callers}, which only its own"
                " machine can reach: give it an address that other machines can connect to"
            )


def _parse_address(given: str, name: str) -> tuple[str, int | None]:
    """Parse HOST or HOST:PORT. Raises LocalError, which names the node."""
    if "/" in given:
        raise LocalError(f"{name}: {given!r} is not HOST or HOST:PORT: leave out http:// and paths")
    if ":" in given and parse_ip(given) is not None:
        raise LocalError(f"{name}: an IPv6 address needs brackets: write [{given}] or [...]:PORT")
    match = _ADDRESS.fullmatch(given)
    port = None if match is None or match["port"] is None else int(match["port"])
    if match is None or (port is not None and not 1 <= port <= MAX_PORT):
        raise LocalError(
            f"{name}: {given!r} is not HOST or HOST:PORT, with a port from 1 to {MAX_PORT}"
        )
    try:
        return validate_host(match["v6"] or match["host"]).lower(), port
    except LocalError as error:
        raise LocalError(f"{name}: {error}") from None
