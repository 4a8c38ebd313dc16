"""`quorate backup` and `quorate restore`: everything that a cluster knows, in one file."""

from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.asking.folders import JsonOption, NewFolderArgument, wants_json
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
from quorate_cli.asking.options import Settings, file_name, with_settings
from quorate_cli.showing import output
from quorate_cli.showing.operating import inside, new_cluster
from quorate_cli.showing.receiving import receiving
from quorate_client.files.backup_file import read_backup
from quorate_client.profile import Profile
from quorate_operations import recovery
from quorate_operations.provision import Ports
from quorate_operations.recovery import look_into, newer_than

FileArgument = Annotated[Path, typer.Argument(metavar="FILE", help="The backup.", parser=file_name)]


@with_settings
def backup(
    settings: Settings,
    file: FileArgument,
    *,
    check: Annotated[
        bool,
        typer.Option("--check", help="Make none: verify this one, and show what is in it."),
    ] = False,
) -> None:
    """Write everything that a running cluster knows into a file (for the operator).

    The roll, all elections, who has voted in which, and every tally, also of open elections: keep
    it as you keep the nodes' disks. What was acknowledged before is in it. The file is there whole
    or not at all, and takes the place of an older backup. No keys are in it.

    Example: quorate backup monday.backup

    Example: quorate backup monday.backup --check
    """
    if check:
        made = read_backup(file)
        contents = look_into(made)
        document = {**inside.document_of(made), **inside.contents(contents)}
        lines = [*inside.lines_of(made, f"{file} is whole"), *inside.summary(contents)]
    else:
        with receiving(shown=not settings.json) as progress, settings.client() as client:
            made = client.backup(file, progress=progress)
        document, lines = inside.document_of(made), inside.lines_of(made, f"written: {file}")
    output.tell(document, *lines, as_json=settings.json)


def restore(  # noqa: PLR0913  one argument per option
    ctx: typer.Context,
    file: FileArgument,
    directory: NewFolderArgument,
    *,
    compare: Annotated[
        Path | None,
        typer.Option(
            "--compare",
            metavar="DIR",
            parser=file_name,
            help="The old cluster's folder, if that still runs: it is asked what the backup lacks.",
        ),
    ] = None,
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
    """Make a new cluster from a backup: the same roll, elections and results.

    It has an identity of its own: voters need its cluster.toml and ca.pem, and keep their keys.
    What changed after the backup is not in it. A sealed election that was not final has to be
    annulled there, and held again.

    Example: quorate restore monday.backup cluster2
    """
    ports = Ports(client_port, officer_port, peer_port, metrics_port)
    plan = plan_of(nodes, node, ports, host, lab=lab)
    newer = None
    if compare is not None:
        made = read_backup(file)
        newer = newer_than(made, look_into(made), Profile.load(compare))
    done = recovery.restore(file, directory, plan)
    in_json = wants_json(ctx, as_json)
    for warning in () if in_json else plan.warnings:
        output.note(f"warning: {warning}")
    document = {
        **new_cluster.document(directory, plan, done.cluster, plan.warnings),
        "backup": {**inside.document_of(done.backup), **inside.contents(done.contents)},
        "lost": None if newer is None else newer._asdict(),
    }
    lines = [
        *inside.lines_of(done.backup, f"restored: {file}"),
        *inside.summary(done.contents),
        *inside.lost(done.backup, newer),
        *new_cluster.lines(directory, plan, done.cluster),
    ]
    output.tell(document, *lines, as_json=in_json)
