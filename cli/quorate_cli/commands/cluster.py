"""`quorate init`, `up` and `down`: create a cluster, and run it on this machine."""

from collections.abc import Callable, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.backups import (
    BackupsOption,
    ClusterKeyOption,
    receipt_keys_for,
    restored_key_lines,
)
from quorate_cli.options.cluster_plan import (
    DEFAULT_CLIENT_PORT,
    ClientPortOption,
    HostOption,
    LabOption,
    MetricsPortOption,
    NodeOption,
    NodesOption,
    OfficerPortOption,
    PeerPortOption,
    plan_from_options,
)
from quorate_cli.options.common import (
    FolderArgument,
    JsonOption,
    NewFolderArgument,
    check_node_names,
)
from quorate_cli.options.majority import confirm_lost_majority
from quorate_cli.options.prompts import YesOption
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.new_cluster import new_cluster_json, new_cluster_lines
from quorate_cli.output.supervisor_events import EventPrinter
from quorate_client import Profile, event_loop
from quorate_common.address import parse_address
from quorate_common.output_queue import drain, queue_output
from quorate_operations.backups.receipt_keys import data_folders, install_keys, lacking_keys
from quorate_operations.hostnames import is_loopback
from quorate_operations.processes.process_table import DESK, running_nodes
from quorate_operations.provision import Ports, provision
from quorate_operations.supervisor import run_up, shut_down
from quorate_operations.supervisor.detach import UP_LOG, detach
from quorate_operations.supervisor.events import Event, Ready


def init(  # noqa: PLR0913  one argument per option
    directory: NewFolderArgument,
    *,
    nodes: NodesOption = None,
    node: NodeOption = None,
    client_port: ClientPortOption = DEFAULT_CLIENT_PORT,
    officer_port: OfficerPortOption = None,
    peer_port: PeerPortOption = None,
    metrics_port: MetricsPortOption = None,
    host: HostOption = None,
    lab: LabOption = False,
    as_json: JsonOption = False,
) -> None:
    """Create a cluster's folder: keys, certificates and settings.

    For several machines, give --node once for each. The folder `archives/` then has one archive for
    each machine, with everything its node needs, including a systemd unit.

    Example: quorate init cluster --nodes 5

    Example: quorate init cluster --node n1=host1 --node n2=host2 --node n3=host3
    """
    ports = Ports(client_port, officer_port, peer_port, metrics_port)
    plan = plan_from_options(nodes, node, ports, host, lab=lab)
    cluster = provision(directory, plan)
    if not as_json:
        console.warn(*plan.warnings)
    document = new_cluster_json(directory, plan, cluster)
    console.print_result(document, *new_cluster_lines(directory, plan, cluster), as_json=as_json)


def up(  # noqa: PLR0913  one argument per option
    directory: FolderArgument,
    *,
    background: Annotated[
        bool,
        typer.Option(
            "--detach",
            help="Return once there is a leader, and leave the nodes running until `quorate down`.",
        ),
    ] = False,
    restart: Annotated[
        bool, typer.Option("--restart", help="Restart a node that crashes, after a short delay.")
    ] = False,
    replace: Annotated[
        list[str] | None,
        typer.Option(
            "--replace",
            metavar="NAME",
            help="Rebuild this node after its disk was lost. It copies the data from the others "
            "and votes once it has caught up. Its data folder must be empty, and the old disk "
            "must never be used again. Repeatable, but replace one node at a time.",
        ),
    ] = None,
    without: Annotated[
        list[str] | None,
        typer.Option(
            "--without",
            metavar="NAME",
            help="Leave this node down, until `quorate chaos start` starts it. Repeatable.",
        ),
    ] = None,
    web: Annotated[
        bool,
        typer.Option(
            "--web", help="Also serve the voting site, with one web server for each node."
        ),
    ] = False,
    backups: BackupsOption = None,
    key: ClusterKeyOption = None,
    as_json: JsonOption = False,
) -> None:
    """Run a cluster's nodes on this machine until Ctrl-C.

    Exits with 6 if too few nodes can run, and with 4 if all nodes have stopped for another reason.

    Example: quorate up cluster --restart --web
    """
    if without:
        check_node_names(directory, without, "--without")
    if replace:
        check_node_names(directory, replace, "--replace")
        _restore_receipt_keys(directory, replace, backups, key)
    elif backups or key:
        raise typer.BadParameter("--backups and --key need --replace")
    release_parent = _fork(directory, as_json=as_json) if background else None
    with queue_output():  # a paused terminal must not keep nodes from being restarted
        if release_parent is None:
            report: Callable[[Event], None] = EventPrinter(as_json=as_json, log=directory / UP_LOG)
        else:
            report = _detaching_printer(directory, release_parent, as_json=as_json)
        event_loop.run(
            run_up(
                directory,
                report,
                restart=restart,
                replace=replace or (),
                without=without or (),
                web=web,
            )
        )


def _restore_receipt_keys(
    directory: Path, nodes: Sequence[str], backups: str | None, key: Path | None
) -> None:
    """Copy receipt keys from the backups to those of the replaced nodes that lack theirs."""
    folders = lacking_keys(data_folders(directory, nodes))
    receipt_keys = receipt_keys_for(directory, folders, backups, key)
    nodes_with_keys = install_keys(receipt_keys, folders)
    console.print_note(*restored_key_lines(nodes_with_keys))


def _fork(directory: Path, *, as_json: bool) -> Callable[[], None]:
    """Fork. The child returns the function that releases the parent, and the parent exits.

    The parent waits until the cluster is ready, or until the child has failed.
    """
    fork_result = detach(directory)
    if isinstance(fork_result, int):  # this is the parent, and that is its exit status
        if fork_result == 0 and not as_json:
            stop = command_line("quorate", "down", *with_names([], str(directory)))
            console.print_note(f"further events go to {directory / UP_LOG}; to stop: {stop}")
        raise typer.Exit(fork_result)
    return fork_result


def _detaching_printer(
    directory: Path, release_parent: Callable[[], None], *, as_json: bool
) -> Callable[[Event], None]:
    """Return a callback that prints events, and leaves the terminal once the cluster is ready."""
    printer = EventPrinter(as_json=as_json)

    def report(event: Event) -> None:
        nonlocal printer
        printer(event)
        if isinstance(event, Ready):
            drain()
            release_parent()
            # Standard output is the log file from here on, which a new printer detects.
            printer = EventPrinter(as_json=as_json, log=directory / UP_LOG)

    return report


def down(directory: FolderArgument, *, yes: YesOption = False, as_json: JsonOption = False) -> None:
    """Stop a cluster's nodes and web servers on this machine.

    Also stops `quorate up` or `start`, and any processes left behind by one that was killed. Safe
    to repeat. It asks first if nodes on other machines would lose their majority because one of
    them is down.

    Example: quorate down cluster
    """
    profile = Profile.load(directory)
    hosts = [parse_address(node.client)[0] for node in profile.nodes]
    if not all(map(is_loopback, hosts)):  # otherwise the whole cluster is meant to stop
        confirm_lost_majority(profile, running_nodes(directory), yes=yes)
    stopped = shut_down(directory)
    lines = []
    if stopped.up is not None:
        lines.append(f"`quorate up` has stopped (pid {stopped.up})")
    for name, pid in stopped.nodes.items():
        lines.append(f"{name} has stopped (pid {pid})")
    for address, pid in stopped.pages.items():
        server = DESK if address == DESK else f"web server at {address}"
        lines.append(f"the {server} has stopped (pid {pid})")
    if not lines:
        lines.append(f"nothing is running from {directory}")
    console.print_result(asdict(stopped), *lines, as_json=as_json)
