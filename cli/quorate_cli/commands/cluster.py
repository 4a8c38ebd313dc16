"""`quorate init`, `up` and `down`: create a cluster, and run it on this machine."""

import json
import os
import sys
from collections.abc import Callable, Sequence
from dataclasses import asdict
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated

import typer
from rich.table import Table
from rich.text import Text

from quorate_cli.options.backups import (
    BackupsOption,
    ClusterKeyOption,
    receipt_keys_for,
    restored_key_lines,
)
from quorate_cli.options.common import (
    FolderArgument,
    JsonOption,
    NewFolderArgument,
    as_usage_error,
    check_node_names,
)
from quorate_cli.output import console
from quorate_cli.output.console import TolerantConsole, command_line, format_table, with_names
from quorate_cli.output.times import event_timestamp, with_event_time
from quorate_client import Profile, event_loop
from quorate_counting.display import visible
from quorate_operations.backups.receipt_keys import data_folders, install_keys, lacking_keys
from quorate_operations.cluster_folder import ARCHIVES
from quorate_operations.hostnames import LOOPBACK
from quorate_operations.processes.process_table import DESK
from quorate_operations.provision import (
    Plan,
    Ports,
    plan_cluster,
    plan_machines,
    provision,
)
from quorate_operations.provision.layout import NewCluster, archive_path
from quorate_operations.supervisor import run_up, shut_down
from quorate_operations.supervisor.detach import UP_LOG, detach
from quorate_operations.supervisor.events import Event, NodeRow, Opened, Ready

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
    nodes: int | None, node: Sequence[str] | None, ports: Ports, host: str | None, *, lab: bool
) -> Plan:
    """Return the cluster plan. Raises typer.BadParameter for invalid options."""
    with as_usage_error():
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


COLUMNS = ("node", "voters", "officers", "peers", "metrics")


def summary_lines(
    directory: Path, plan: Plan, cluster: NewCluster, desk_folder: Path | None = None
) -> list[str]:
    """Return the nodes, the important files and the next steps."""
    folder = with_names([], str(directory))
    rows = [
        (n.name, n.client, n.officer or "as voters", n.peer, n.metrics or "none")
        for n in plan.nodes
    ]
    lines = [f"cluster {cluster.cluster_id} in {directory}", *format_table(COLUMNS, rows)]
    if not plan.lab:
        lines += [
            "officers/registrar.pem: certificate for managing the roll and elections",
            "officers/operator.pem: certificate for managing the nodes",
        ]
    is_for_start = desk_folder is not None and desk_folder.resolve() == directory.resolve().parent
    lines.append(
        "ca.key signs new certificates: leave it here, since `quorate start` renews them with it"
        if is_for_start and not plan.distributed
        else "ca.key signs new certificates: move it to a safe place away from the nodes"
    )
    lines.append("backup.key opens the scheduled backups: keep a copy of it on another machine")
    status = command_line("quorate", "--cluster", str(directory), "status")
    if plan.distributed:
        return [
            *lines,
            f"{ARCHIVES}/NAME.tar.gz: all that a node needs, its private key too",
            "next:",
            "  bring each node's archive to its machine, unpack it there, and run:",
            "  quorate-node --config NAME/node.toml  (see docs/operations/install-by-hand.md)",
            f"  {status} --wait",
        ]
    if is_for_start:
        start = f"  {command_line('quorate', 'start', *folder)}"
        return [*lines, "next:", start, "  (if it replaces a lost computer, add --off-site ask)"]
    return [
        *lines,
        "next:",
        f"  {command_line('quorate', 'up', *folder)}",
        f"  {status}",
        f"  {command_line('quorate', 'down', *folder)}",
    ]


def summary_json(directory: Path, plan: Plan, cluster: NewCluster) -> dict[str, object]:
    """Return the new cluster as JSON data."""
    return {
        "cluster_id": cluster.cluster_id,
        "directory": str(directory.absolute()),
        "lab": plan.lab,
        "nodes": [
            {
                "name": node.name,
                "client": node.client,
                "officer": node.officer,
                "peer": node.peer,
                "metrics": node.metrics,
                "config": f"nodes/{node.name}/node.toml",
                "archive": archive_path(node.name) if plan.distributed else None,
            }
            for node in plan.nodes
        ],
        "warnings": list(plan.warnings),
    }


class EventPrinter:
    """Prints one event per call on standard output; `as_json`: as one line of JSON.

    Text has times in a terminal, and if the output is the file `log`. Scripts get the plain lines.
    """

    def __init__(self, *, as_json: bool, log: Path | None = None) -> None:
        self._as_json = as_json
        self._is_terminal = sys.stdout.isatty()
        self._is_log = log is not None and _is_standard_output(log)
        self._console = TolerantConsole(sys.stdout)

    def __call__(self, event: Event) -> None:
        """Print `event`."""
        if self._as_json:
            self._console.write_raw(to_json(event))
            return
        self._console.print_line(self._timed(event.line), event.style)
        if isinstance(event, Ready):
            self._console.show(_table(event))

    def _timed(self, line: str) -> str:
        now = datetime.now(UTC)
        if self._is_log:
            return f"{event_timestamp(now)} {line}"
        return with_event_time(line, now) if self._is_terminal else line


def _is_standard_output(file: Path) -> bool:
    try:
        return os.path.samestat(os.fstat(sys.stdout.fileno()), file.stat())
    except OSError:
        return False


def to_json(event: Event | Opened) -> str:
    """Return `event` as one line of JSON, with its kind in `event`, and the present `time`."""
    kind = type(event).__name__.lower()
    return json.dumps({"event": kind, **asdict(event), "time": event_timestamp(datetime.now(UTC))})


def _table(event: Ready) -> Table:
    table = Table(box=None, pad_edge=False, header_style="dim")
    for title in ("node", "voters", "officers", "role", "state"):
        table.add_column(title)
    for node in event.nodes:
        cells = (
            node.name,
            node.endpoint,
            node.officer_endpoint or "as voters",
            node.role if node.running else "-",
            _state(node),
        )
        table.add_row(*(Text(visible(cell)) for cell in cells))
    return table


def _state(node: NodeRow) -> str:
    if not node.running:
        return "down"
    return "ready" if node.ready else "not ready yet"


def init(  # noqa: PLR0913  one argument per option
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
    document = summary_json(directory, plan, cluster)
    console.print_result(document, *summary_lines(directory, plan, cluster), as_json=as_json)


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
        folders = lacking_keys(data_folders(directory, replace))
        keys = receipt_keys_for(directory, folders, backups, key)
        console.print_note(*restored_key_lines(install_keys(keys, folders)))
    elif backups or key:
        raise typer.BadParameter("--backups and --key need --replace")
    if background:
        report = _detached(directory, as_json=as_json)
    else:
        report = EventPrinter(as_json=as_json, log=directory / UP_LOG)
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


def _detached(directory: Path, *, as_json: bool) -> Callable[[Event], None]:
    """Go on in a background process, and return its printer. This one exits when that is ready."""
    release = detach(directory)
    if isinstance(release, int):
        if release == 0 and not as_json:
            stop = command_line("quorate", "down", *with_names([], str(directory)))
            console.print_note(f"further events go to {directory / UP_LOG}; to stop: {stop}")
        raise typer.Exit(release)
    printer = EventPrinter(as_json=as_json)

    def report(event: Event) -> None:
        nonlocal printer
        printer(event)
        if isinstance(event, Ready):
            release()
            printer = EventPrinter(as_json=as_json, log=directory / UP_LOG)  # not the terminal's

    return report


def down(directory: FolderArgument, *, as_json: JsonOption = False) -> None:
    """Stop a cluster's nodes and web servers on this machine.

    Also stops `quorate up` or `start`, and any processes left behind by one that was killed. Safe
    to repeat.

    Example: quorate down cluster
    """
    Profile.load(directory)  # refuse a folder that is not a cluster's
    ended = shut_down(directory)
    lines = [f"{name} has stopped (pid {pid})" for name, pid in ended.nodes.items()]
    lines += [
        f"the {DESK if at == DESK else f'web server at {at}'} has stopped (pid {pid})"
        for at, pid in ended.pages.items()
    ]
    if ended.up is not None:
        lines.insert(0, f"`quorate up` has stopped (pid {ended.up})")
    lines = lines or [f"nothing is running from {directory}"]
    console.print_result(asdict(ended), *lines, as_json=as_json)
