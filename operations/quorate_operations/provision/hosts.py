"""A cluster whose nodes are each on a host of its own: containers, or machines.

Rule 1: a node is found under a name or an address of its host. The others look a name up again at
every dial, so it may move.
Rule 2: on machines, each kind of port is the same everywhere. Whoever gives a node another port for
voters moves its other two with it.
Rule 3: voters, officers and the other nodes may find a node at addresses of their own. It listens
for each of them where they come from; see `NodePlan.listening`.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from quorate_client.errors import LocalError
from quorate_operations.provision.plan import (
    LAST_PORT,
    MAX_NODES,
    NodePlan,
    Plan,
    checked_host,
)
from quorate_operations.provision.spellings import LOOPBACK, address_of, is_loopback

CLIENT_PORT, OFFICER_PORT, PEER_PORT, METRICS_PORT = 7400, 7500, 7600, 7700  # of each container
EVERY_ADDRESS = "0.0.0.0"  # noqa: S104 - of the containers' own network: it is not published
SYNTAX = "NAME=HOST[:PORT][,officer=HOST[:PORT]][,peer=HOST[:PORT]]"
_EXAMPLE = "n1=vote1.example.org or n1=203.0.113.1,peer=10.0.0.1"
_NAME = re.compile("[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?", re.ASCII)  # as node.toml takes it
_ADDRESS = re.compile(
    r"(\[(?P<v6>[^]]*:[^]]*)\]|(?P<host>[^]:[]*))(:(?P<port>[0-9]{1,5}))?", re.ASCII
)
_KINDS = ("officer", "peer")


@dataclass(frozen=True, slots=True)
class Ports:
    """Of each machine. The others follow the voters' at 100, 200 and 300 if not given."""

    client: int = 7401
    officer: int | None = None
    peer: int | None = None
    metrics: int | None = None


def plan_hosts(nodes: int) -> Plan:
    """Lay out `nodes` nodes n1, n2, ... on containers of the same names, the ports alike on each.

    The certificates are good for 127.0.0.1 as well: there the host of a container publishes its
    clients' port. Raises LocalError for a number of nodes that cannot be.
    """
    if not 1 <= nodes <= MAX_NODES:
        raise LocalError(f"a cluster has 1 to {MAX_NODES} nodes, not {nodes}")
    names = [f"n{number}" for number in range(1, nodes + 1)]
    return Plan(
        nodes=tuple(
            NodePlan(
                name=name,
                host=name,
                client_port=CLIENT_PORT,
                officer_port=OFFICER_PORT,
                peer_port=PEER_PORT,
                own_machine=True,
                also_at=(LOOPBACK,),
                metrics_port=METRICS_PORT,
                metrics_host=EVERY_ADDRESS,
            )
            for name in names
        ),
        lab=False,
    )


def plan_machines(given: Sequence[str], ports: Ports, *, lab: bool = False) -> Plan:
    """Lay out the nodes that `given` names, each as SYNTAX has it.

    Raises LocalError, with a one-line message, for what can't be or would not work.
    """
    if not 1 <= len(given) <= MAX_NODES:
        raise LocalError(f"a cluster has 1 to {MAX_NODES} nodes, not {len(given)}")
    if lab and ports.officer is not None:
        raise LocalError("lab mode has no officer ports: anyone is an officer there")
    nodes = tuple(plan_machine(each, ports, lab=lab) for each in given)
    check_together(nodes)
    return Plan(nodes, lab=lab, apart=True)


def plan_machine(given: str, ports: Ports, *, lab: bool) -> NodePlan:
    """Read one node as SYNTAX has it. Raises LocalError."""
    first, *others = given.split(",")
    name, equals, where = first.partition("=")
    if not equals:
        raise LocalError(f"{given!r} is not NAME=HOST, such as {_EXAMPLE}")
    checked_name(name)
    host, port = _host_and_port(where, name)
    client_port = ports.client if port is None else port
    apart: dict[str, tuple[str, int | None]] = {}
    for other in others:
        kind, _, where = other.partition("=")
        if kind not in _KINDS or kind in apart:
            why = f"{kind} is there twice" if kind in apart else f"{other!r} is not understood"
            raise LocalError(f"{name}: {why}; write {SYNTAX}")
        apart[kind] = _host_and_port(where, name)
    if lab and "officer" in apart:
        raise LocalError(f"{name}: lab mode has no officer ports: anyone is an officer there")
    officer_host, officer_port = apart.get("officer", (None, None))
    peer_host, peer_port = apart.get("peer", (None, None))
    return NodePlan(
        name=name,
        host=host,
        client_port=client_port,
        officer_port=None if lab else officer_port or ports.officer or client_port + 100,
        peer_port=peer_port or ports.peer or client_port + 200,
        officer_host=officer_host,
        peer_host=peer_host,
        own_machine=True,
        metrics_port=ports.metrics or client_port + 300,
        metrics_host=host if is_loopback(host) else LOOPBACK,
    )


def checked_name(name: str) -> str:
    """Return `name` if a node can have it. Raises LocalError."""
    if not _NAME.fullmatch(name):
        raise LocalError(f"{name!r} is no name for a node: 1 to 63 letters, digits and hyphens")
    return name


def check_together(nodes: Sequence[NodePlan]) -> None:
    """Raise LocalError for nodes that could not be told apart, or not find one another."""
    names: dict[str, str] = {}
    for node in nodes:
        if node.name.lower() in names:
            raise LocalError(f"two nodes are named {names[node.name.lower()]}")
        names[node.name.lower()] = node.name
    for whom, hosts in (
        ("voters", {node.name: node.host for node in nodes}),
        ("the other nodes", {node.name: node.peer_host or node.host for node in nodes}),
    ):
        inner = [name for name, host in hosts.items() if is_loopback(host)]
        if inner and len(inner) < len(nodes):
            raise LocalError(
                f"{inner[0]} is at {hosts[inner[0]]} for {whom}, where only its own machine finds"
                " it: give it an address that the others can dial"
            )


def _host_and_port(given: str, name: str) -> tuple[str, int | None]:
    """Read HOST or HOST:PORT. Raises LocalError, which says whose it is."""
    if "/" in given:
        raise LocalError(f"{name}: {given!r} is not HOST or HOST:PORT: leave out http:// and paths")
    if ":" in given and address_of(given) is not None:
        raise LocalError(f"{name}: an IPv6 address needs brackets: write [{given}] or [...]:PORT")
    found = _ADDRESS.fullmatch(given)
    port = None if found is None or found["port"] is None else int(found["port"])
    if found is None or (port is not None and not 1 <= port <= LAST_PORT):
        raise LocalError(
            f"{name}: {given!r} is not HOST or HOST:PORT, with a port from 1 to {LAST_PORT}"
        )
    try:
        return checked_host(found["v6"] or found["host"]).lower(), port
    except LocalError as flaw:
        raise LocalError(f"{name}: {flaw}") from None
