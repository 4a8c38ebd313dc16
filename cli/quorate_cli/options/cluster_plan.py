"""The options that give a new cluster its nodes, addresses and ports."""

from collections.abc import Sequence
from typing import Annotated

import typer

from quorate_cli.options.common import as_usage_error
from quorate_operations.hostnames import LOOPBACK
from quorate_operations.provision import Plan, Ports, plan_cluster, plan_machines

DEFAULT_CLIENT_PORT = 7401
_DEFAULT_NODE_COUNT = 3

NodesOption = Annotated[
    int | None,
    typer.Option(
        "--nodes", help="Number of nodes on one host. Default: 3, which survive one failure."
    ),
]
NodeOption = Annotated[
    list[str] | None,
    typer.Option(
        "--node",
        metavar="NAME=HOST",
        help="A node on its own machine; give it once for each. HOST is a DNS name or an IP "
        "address (IPv6: [ADDRESS]), optionally with :PORT. If officers or other nodes use a "
        "different address: n1=HOST,officer=HOST,peer=HOST.",
    ),
]
ClientPortOption = Annotated[
    int,
    typer.Option(
        "--client-port", help="Port for voters. On one host, further nodes use the following ports."
    ),
]
OfficerPortOption = Annotated[
    int | None,
    typer.Option("--officer-port", help="Port for officers. Default: the client port + 100."),
]
PeerPortOption = Annotated[
    int | None,
    typer.Option(
        "--peer-port", help="Port for traffic between nodes. Default: the client port + 200."
    ),
]
MetricsPortOption = Annotated[
    int | None,
    typer.Option(
        "--metrics-port", help="Port for Prometheus metrics. Default: the client port + 300."
    ),
]
HostOption = Annotated[
    str | None,
    typer.Option("--host", help="Address of the host, if all nodes share one. Default: 127.0.0.1."),
]
LabOption = Annotated[
    bool,
    typer.Option(
        "--lab", help="For exercises only: clients connect without TLS, and everyone is an officer."
    ),
]


def plan_from_options(
    node_count: int | None,
    machines: Sequence[str] | None,
    ports: Ports,
    host: str | None,
    *,
    lab: bool,
) -> Plan:
    """Plan a cluster on several `machines` (`--node`), or else on one host (`--nodes`, `--host`).

    Raises typer.BadParameter for invalid options.
    """
    if machines and (node_count is not None or host is not None):
        raise typer.BadParameter("give --node for each machine, or --nodes and --host for one")
    with as_usage_error():
        if machines:
            return plan_machines(machines, ports, lab=lab)
        return plan_cluster(
            nodes=_DEFAULT_NODE_COUNT if node_count is None else node_count,
            client_port=ports.client,
            officer_port=ports.officer,
            peer_port=ports.peer,
            metrics_port=ports.metrics,
            host=LOOPBACK if host is None else host,
            lab=lab,
        )
