"""What a new cluster looks like, as `quorate init` and `quorate restore` ask for it."""

from collections.abc import Sequence
from typing import Annotated

import typer

from quorate_cli.asking.usage import only_arguments
from quorate_operations.provision import Plan, Ports, plan_cluster, plan_machines
from quorate_operations.provision.spellings import LOOPBACK

NodesOption = Annotated[
    int | None,
    typer.Option(
        "--nodes", help="How many nodes on one host (3, which survive the failure of one)."
    ),
]
NodeOption = Annotated[
    list[str] | None,
    typer.Option(
        "--node",
        metavar="NAME=HOST",
        help="A node on a machine of its own; once for each. HOST is a DNS name or an address "
        "(IPv6: [ADDRESS]), for voters also HOST:PORT. If officers or the other nodes find it "
        "elsewhere: n1=HOST,officer=HOST,peer=HOST.",
    ),
]
ClientPortOption = Annotated[
    int, typer.Option("--client-port", help="For voters; on one host the first node's.")
]
OfficerPortOption = Annotated[
    int | None,
    typer.Option("--officer-port", help="For officers; else the client port + 100."),
]
PeerPortOption = Annotated[
    int | None, typer.Option("--peer-port", help="For the nodes; else the client port + 200.")
]
MetricsPortOption = Annotated[
    int | None,
    typer.Option("--metrics-port", help="For Prometheus; else the client port + 300."),
]
HostOption = Annotated[
    str | None,
    typer.Option("--host", help="The one host, as all find it (127.0.0.1)."),
]
LabOption = Annotated[
    bool,
    typer.Option(
        "--lab", help="Clients in plaintext, and anyone is an officer: for exercises only."
    ),
]


def plan_of(
    nodes: int | None, node: Sequence[str] | None, ports: Ports, host: str | None, *, lab: bool
) -> Plan:
    """Return the cluster that is meant; typer.BadParameter for what can't be."""
    with only_arguments():
        if not node:
            return plan_cluster(
                nodes=3 if nodes is None else nodes,
                client_port=ports.client,
                officer_port=ports.officer,
                peer_port=ports.peer,
                metrics_port=ports.metrics,
                host=LOOPBACK if host is None else host,
                lab=lab,
            )
        if nodes is not None or host is not None:
            raise typer.BadParameter("give --node for each machine, or --nodes and --host for one")
        return plan_machines(node, ports, lab=lab)
