"""Who the members of a cluster are, as its folder has it, and where one more of them goes."""

import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import count
from pathlib import Path
from typing import Any

from quorate_client.errors import LocalError
from quorate_client.fields.endpoints import host_and_port
from quorate_client.files.reading import read_file
from quorate_client.profile import Profile
from quorate_operations.joining.habits import metrics_of
from quorate_operations.provision.hosts import Ports, check_together, plan_machine
from quorate_operations.provision.plan import PEER_HOSTS, NodePlan, Plan
from quorate_operations.provision.spellings import LOOPBACK, is_loopback, is_same

METRICS_FROM_CLIENT = 300  # as in `plan_cluster`
MAX_MEMBERS = 15  # that a cluster can grow to
Members = Sequence[Mapping[str, Any]]
"""As `[[members]]` in node.toml: name, client, officer (not in lab mode) and peer, host:port."""


def known_nodes(directory: Path, profile: Profile, members: Members | None) -> tuple[NodePlan, ...]:
    """Return where the nodes are found: as `members` says, else as the nodes' folders here do.

    Raises LocalError if no folder tells where one is for the others.
    """
    if members is not None:
        return tuple(_node(directory, each) for each in members)
    peers: dict[str, str] = {}
    for settings in sorted(directory.glob("nodes/*/node.toml")):
        try:
            listed = tomllib.loads(read_file(settings).decode())["members"]
            peers |= {str(each["name"]): str(each["peer"]) for each in listed}
        except (ValueError, KeyError, TypeError):
            raise LocalError(f"{settings}: not a node's settings") from None
    if unknown := [node.name for node in profile.nodes if node.name not in peers]:
        raise LocalError(
            f"{directory}/nodes does not tell where the other nodes find {unknown[0]}: bring the"
            " folder of a node that runs there, or its node.toml"
        )
    return tuple(
        _node(
            directory,
            {"name": n.name, "client": n.client, "officer": n.officer, "peer": peers[n.name]},
        )
        for n in profile.nodes
    )


def plan_joiner(
    others: Sequence[NodePlan],
    name: str,
    address: str | None,
    *,
    lab: bool,
    former: NodePlan | None = None,
) -> NodePlan:
    """Lay out one more node beside `others`, or one that moves. Raises LocalError.

    Ports that are not given are those of its `former` place, or of the first node; without an
    address, the next ones of the host that all have.
    """
    if len(others) >= MAX_MEMBERS:
        raise LocalError(f"a cluster has at most {MAX_MEMBERS} members: remove one first")
    if address is None:
        node = _next_here(others, name)
    else:
        first = former or others[0]
        officer = None if first.officer_port == first.client_port + 100 else first.officer_port
        peer = None if first.peer_port == first.client_port + 200 else first.peer_port
        node = plan_machine(f"{name}={address}", Ports(first.client_port, officer, peer), lab=lab)
        node = replace(
            node,
            own_machine=not is_loopback(node.host) if not others else not all_at(others, node.host),
            peer_host=node.peer_host or _inner_host(others, node.host),
        )
        if former is not None and former.metrics_port and is_same(former.host, node.host):
            node = replace(node, metrics_host=former.metrics_host, metrics_port=former.metrics_port)
    check_together([*others, node])
    node = _beside_metrics(node, [each for each in others if is_same(each.host, node.host)])
    Plan((*(replace(each, metrics_port=None) for each in others), node), lab=lab)  # sees to ports
    return node


def _beside_metrics(node: NodePlan, neighbours: Sequence[NodePlan]) -> NodePlan:
    """Keep a node off the ports of its neighbours' metrics; its own give way. Raises LocalError.

    How those stand to one another is the operator's affair.
    """
    for each in neighbours:
        if (port := each.metrics_port) and port in (
            node.client_port,
            node.officer_port,
            node.peer_port,
        ):
            raise LocalError(
                f"port {port} is the metrics port of {each.name}: give {node.name} another"
            )
    taken = {
        each.metrics_port
        for each in neighbours
        if is_same(each.metrics_host, node.metrics_host)
        or not (is_loopback(each.metrics_host) and is_loopback(node.metrics_host))
    }
    if node.metrics_port is None:
        return node
    return replace(node, metrics_port=next(p for p in count(node.metrics_port) if p not in taken))


def all_at(nodes: Sequence[NodePlan], host: str) -> bool:
    """Tell whether there are nodes, and `host` is that of each."""
    return bool(nodes) and all(is_same(node.host, host) for node in nodes)


def _next_here(others: Sequence[NodePlan], name: str) -> NodePlan:
    host = others[0].host
    if not all_at(others, host):
        raise LocalError(f"{name} needs an address: the nodes are on machines of their own")
    clients = [node.client_port for node in others]
    officers = [node.officer_port for node in others if node.officer_port is not None]
    peers = [node.peer_port for node in others]
    taken = {*clients, *officers, *peers, *(node.metrics_port for node in others)}

    def following(ports: Sequence[int]) -> int:
        port = next(port for port in count(max(ports) + 1) if port not in taken)
        taken.add(port)
        return port

    client_port = following(clients)
    return NodePlan(
        name=name,
        host=host,
        client_port=client_port,
        officer_port=following(officers) if officers else None,
        peer_port=following(peers),
        peer_host=_inner_host(others, host),
        metrics_port=following([client_port + METRICS_FROM_CLIENT - 1]),
    )


def _inner_host(others: Sequence[NodePlan], host: str) -> str | None:
    """Return an address of its own for the other nodes, where each has one: see `plan_cluster`."""
    taken = {node.peer_host for node in others}
    inner = [PEER_HOSTS.format(number) for number in range(1, MAX_MEMBERS + 1)]
    if not is_same(host, LOOPBACK) or taken.isdisjoint(inner):
        return None
    return next(each for each in inner if each not in taken)


def _node(directory: Path, member: Mapping[str, Any]) -> NodePlan:
    """Read what a cluster says of a member; of its metrics only its own settings know."""
    metrics_host, metrics_port = metrics_of(directory, member["name"]) or (LOOPBACK, None)
    host, client_port = host_and_port(member["client"])
    officer = member.get("officer")
    officer_host, officer_port = (None, None) if not officer else host_and_port(officer)
    peer_host, peer_port = host_and_port(member["peer"])
    return NodePlan(
        name=member["name"],
        host=host,
        client_port=client_port,
        officer_port=officer_port,
        peer_port=peer_port,
        officer_host=officer_host,
        peer_host=peer_host,
        metrics_host=metrics_host,
        metrics_port=metrics_port,
    )
