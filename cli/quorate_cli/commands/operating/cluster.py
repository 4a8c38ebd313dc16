"""`quorate init`, `up` and `down`: clusters on this machine."""

from dataclasses import asdict
from typing import Annotated

import typer

from quorate_cli.asking.folders import FolderArgument, JsonOption, NewFolderArgument, wants_json
from quorate_cli.asking.new_cluster import (
    ClientPortOption,
    HostOption,
    LabOption,
    MetricsPortOption,
    NodeOption,
    NodesOption,
    OfficerPortOption,
    PeerPortOption,
    plan_of,
)
from quorate_cli.showing import output
from quorate_cli.showing.operating import new_cluster
from quorate_cli.showing.operating.events import Printer
from quorate_client.profile import Profile
from quorate_client.transport import loops
from quorate_operations.provision import Ports, provision
from quorate_operations.up import run_up, take_down


def init(  # noqa: PLR0913  one argument per option
    ctx: typer.Context,
    directory: NewFolderArgument,
    *,
    nodes: NodesOption = None,
    node: NodeOption = None,
    client_port: ClientPortOption = 7401,
    officer_port: OfficerPortOption = None,
    peer_port: PeerPortOption = None,
    metrics_port: MetricsPortOption = None,
    host: HostOption = None,
    lab: LabOption = False,
    as_json: JsonOption = False,
) -> None:
    """Make a new cluster's folder: keys, certificates and configuration.

    With --node for each of several machines, `archives/` in it has a file for each: all that its
    node needs, for systemd, too.

    Example: quorate init cluster --nodes 5

    Example: quorate init cluster --node n1=host1 --node n2=host2 --node n3=host3
    """
    ports = Ports(client_port, officer_port, peer_port, metrics_port)
    plan = plan_of(nodes, node, ports, host, lab=lab)
    cluster = provision(directory, plan)
    in_json = wants_json(ctx, as_json)
    for warning in () if in_json else plan.warnings:
        output.note(f"warning: {warning}")
    document = new_cluster.document(directory, plan, cluster, plan.warnings)
    output.tell(document, *new_cluster.lines(directory, plan, cluster), as_json=in_json)


def up(  # noqa: PLR0913  one argument per option
    ctx: typer.Context,
    directory: FolderArgument,
    *,
    restart: Annotated[
        bool, typer.Option("--restart", help="Start nodes that die again, after a pause.")
    ] = False,
    replace: Annotated[
        list[str] | None,
        typer.Option(
            "--replace",
            metavar="NAME",
            help="A node whose disk was lost: it gets everything from the others and votes once it "
            "has caught up. Its data folder must be empty, and the old disk must not come back. "
            "Repeatable, but do it with one at a time.",
        ),
    ] = None,
    web: Annotated[
        bool,
        typer.Option(
            "--web", help="Serve the pages for voters as well, an entrance for each node."
        ),
    ] = False,
    as_json: JsonOption = False,
) -> None:
    """Run every node of a folder until Ctrl-C.

    Exits with 6 if too few nodes are fit to run, with 4 if every one has ended otherwise.

    Example: quorate up cluster --restart --web
    """
    if replace:
        names = [node.name for node in Profile.load(directory).nodes]
        if unknown := [name for name in replace if name not in names]:
            flaw = f"{directory} has no node {unknown[0]!r}; it has {', '.join(names)}"
            raise typer.BadParameter(flaw, param_hint="--replace")
    report = Printer(as_json=wants_json(ctx, as_json))
    loops.run(run_up(directory, report, restart=restart, replace=replace or (), web=web))


def down(ctx: typer.Context, directory: FolderArgument, *, as_json: JsonOption = False) -> None:
    """End all nodes and pages of a folder that run on this machine, and their `quorate up`.

    Also what an `up` that was killed has left. It may be repeated.

    Example: quorate down cluster
    """
    Profile.load(directory)  # a folder that is none would have no nodes, either
    ended = take_down(directory)
    told = [f"{name} has ended (pid {pid})" for name, pid in ended.nodes.items()]
    told += [f"pages at {listen} have ended (pid {pid})" for listen, pid in ended.pages.items()]
    if ended.up is not None:
        told.insert(0, f"`quorate up` has ended (pid {ended.up})")
    told = told or [f"nothing of {directory} runs"]
    output.tell(asdict(ended), *told, as_json=wants_json(ctx, as_json))
