"""The summary that `quorate init` and `restore` print about a new cluster."""

from pathlib import Path

from quorate_cli.output.console import command_line, format_table, with_names
from quorate_operations.cluster_folder import ARCHIVES
from quorate_operations.provision import Plan
from quorate_operations.provision.layout import NewCluster, archive_path

_COLUMNS = ("node", "voters", "officers", "peers", "metrics")


def new_cluster_lines(
    directory: Path, plan: Plan, cluster: NewCluster, desk_folder: Path | None = None
) -> list[str]:
    """Return the nodes, the important files and the next steps."""
    # `quorate start` keeps its cluster in a subfolder of the desk's folder.
    is_for_start = (
        not plan.distributed
        and desk_folder is not None
        and desk_folder.resolve() == directory.resolve().parent
    )
    rows = [
        (node.name, node.client, node.officer or "as voters", node.peer, node.metrics or "none")
        for node in plan.nodes
    ]
    return [
        f"cluster {cluster.cluster_id} in {directory}",
        *format_table(_COLUMNS, rows),
        *_key_lines(plan, is_for_start=is_for_start),
        *_next_steps(directory, plan, is_for_start=is_for_start),
    ]


def _key_lines(plan: Plan, *, is_for_start: bool) -> list[str]:
    """Return the purpose of each key file, and where to keep it."""
    lines = []
    if not plan.lab:
        lines += [
            "officers/registrar.pem: certificate for managing the roll and elections",
            "officers/operator.pem: certificate for managing the nodes",
        ]
    if is_for_start:
        ca_advice = "leave it here, since `quorate start` renews them with it"
    else:
        ca_advice = "move it to a safe place away from the nodes"
    lines.append(f"ca.key signs new certificates: {ca_advice}")
    lines.append("backup.key opens the backups: keep a copy of it on another machine")
    return lines


def _next_steps(directory: Path, plan: Plan, *, is_for_start: bool) -> list[str]:
    folder = with_names([], str(directory))
    status = command_line("quorate", "--cluster", str(directory), "status")
    if plan.distributed:
        return [
            f"{ARCHIVES}/NAME.tar.gz: all that a node needs, its private key too",
            "next:",
            "  bring each node's archive to its machine, unpack it there, and run:",
            "  quorate-node --config NAME/node.toml  (see docs/operations/experts/index.md)",
            f"  {status} --wait",
        ]
    if is_for_start:
        return [
            "next:",
            f"  {command_line('quorate', 'start', *folder)}",
            "  (if it replaces a lost computer, add --off-site ask)",
        ]
    return [
        "next:",
        f"  {command_line('quorate', 'up', *folder)}",
        f"  {status}",
        f"  {command_line('quorate', 'down', *folder)}",
    ]


def new_cluster_json(directory: Path, plan: Plan, cluster: NewCluster) -> dict[str, object]:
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
