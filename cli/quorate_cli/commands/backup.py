"""`quorate backup`, `restore` and `recover`: backups, and recovery from lost disks."""

from dataclasses import replace
from datetime import UTC, datetime
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands import cluster
from quorate_cli.commands.cluster import (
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
from quorate_cli.linux_only import require_linux
from quorate_cli.options.backups import (
    BackupsOption,
    ClusterKeyOption,
    MoreTimeOption,
    backup_source,
    parse_more_time,
    receipt_keys_for,
    restored_key_lines,
    shown_path,
    source_argument,
)
from quorate_cli.options.common import (
    FolderArgument,
    JsonOption,
    NewFolderArgument,
    Settings,
    file_argument,
    file_option,
    with_settings,
)
from quorate_cli.options.prompts import ask, in_terminal
from quorate_cli.output import console
from quorate_cli.output.console import command_line, format_table, with_names
from quorate_cli.output.progress import download_progress
from quorate_cli.output.times import format_iso, format_time
from quorate_client import Backup, LocalError, NotDone, Profile
from quorate_client.files.backup import read_backup
from quorate_operations.backups.archive import is_encrypted
from quorate_operations.backups.keys import load_identity
from quorate_operations.backups.receipt_keys import data_folders, install_keys
from quorate_operations.backups.source import open_backup
from quorate_operations.provision import Ports
from quorate_operations.recovery import recover as recovery
from quorate_operations.recovery.inspect import (
    Disk,
    ElectionSummary,
    StateDifference,
    StateSummary,
    Survey,
    summarize_backup,
    survey,
)
from quorate_operations.recovery.recover import Recovered, Restored, changes_since, recover_cluster

FileArgument = Annotated[Path, file_argument("FILE", "The backup file.")]


@with_settings
def backup(
    settings: Settings,
    file: FileArgument,
    *,
    check: Annotated[
        bool,
        typer.Option(
            "--check",
            help="Verify an existing backup and show its contents, instead of making one.",
        ),
    ] = False,
) -> None:
    """Back up a running cluster to a file.

    For the operator. The backup holds the roll, all elections, who has voted and every tally,
    including those of open elections. Protect it as you protect the nodes' disks. It holds no
    private keys. A shared desk's data is in it, which backup.key opens.

    It includes everything acknowledged before it started. The file is written completely or not at
    all, and replaces an older backup. For scheduled, encrypted backups, see `quorate backups`.

    Example: quorate backup monday.backup

    Example: quorate backup monday.backup --check
    """
    if check:
        require_linux("backup --check")  # a node's code reads the state
        if is_encrypted(file):
            raise LocalError(f"{file}: check scheduled backups with `quorate backups check FOLDER`")
        made = read_backup(file)
        contents = summarize_backup(made)
        document = {**backup_json(made), **contents_json(contents)}
        lines = [*backup_lines(made, f"{file} is intact"), *summary_lines(contents)]
    else:
        with download_progress(shown=not settings.json) as progress, settings.client() as client:
            made = client.backup(file, progress=progress)
        document = backup_json(made)
        lines = backup_lines(made, f"written: {file}")
    console.print_result(document, *lines, as_json=settings.json)


def restore(  # noqa: PLR0913  one argument per option
    file: Annotated[
        str, source_argument("FILE", "The backup, or a folder of scheduled ones for the newest.")
    ],
    directory: NewFolderArgument,
    *,
    key: Annotated[
        Path | None,
        file_option("--key", "The backup.key that opens a scheduled backup. The cluster keeps it."),
    ] = None,
    desk_folder: Annotated[
        Path | None, file_option("--desk-folder", "Restore the desk's files to this folder.", "DIR")
    ] = None,
    registrar: Annotated[
        Path | None,
        file_option(
            "--registrar",
            "Folder with the old registrar's key, for sealed elections, if the backup lacks it.",
            "DIR",
        ),
    ] = None,
    compare: Annotated[
        Path | None,
        file_option(
            "--compare",
            "Folder of the old cluster, if it still runs. Shows what the backup is missing.",
            "DIR",
        ),
    ] = None,
    more_time: MoreTimeOption = None,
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
    """Create a new cluster from a backup.

    The new cluster has the same roll, elections and results, but a new identity. Voters need its
    cluster.toml and ca.pem, and keep their keys. Changes made after the backup are lost. A sealed
    election whose voting had ended keeps its ballots and result, and waits for `quorate election
    resume`. One that was still open is annulled, by you if the backup is from before version 0.3.
    So is one that waited for paper ballots.

    Example: quorate restore backups cluster2 --key backup.key --desk-folder desk2 --more-time 2d

    Example: quorate restore off-site cluster2 --key backup.key --desk-folder desk2

    Example: quorate restore monday.backup cluster2
    """
    ports = Ports(client_port, officer_port, peer_port, metrics_port)
    plan = plan_from_options(nodes, node, ports, host, lab=lab)
    extra = parse_more_time(more_time)
    source = backup_source(file)
    newer = None
    if compare is not None:
        made = open_backup(source, None if key is None else load_identity(key)).backup
        newer = changes_since(made, summarize_backup(made), Profile.load(compare))
    done = recovery.restore(
        source,
        directory,
        plan,
        key=key,
        desk_folder=desk_folder,
        registrar=registrar,
        more_time=extra,
    )
    if not as_json:
        console.warn(*plan.warnings, *cut_short_warnings(done))
    document = {
        **cluster.summary_json(directory, plan, done.cluster),
        "backup": {**backup_json(done.backup), **contents_json(done.contents)},
        "lost": None if newer is None else newer._asdict(),
        "desk_files": done.desk_files,
        "annulled": list(done.annulled),
        "to_annul": list(done.to_annul),
        "held": list(done.held),
        "uncountable": list(done.uncountable),
        "extended": list(done.extended),
        "cut_short": list(done.cut_short),
    }
    lines = [
        *backup_lines(done.backup, f"restored: {done.backup.path}"),
        *restored_lines(done),
        *sealed_lines(done),
        *desk_lines(done, desk_folder),
        *data_loss_lines(done.backup, newer),
        *cluster.summary_lines(directory, plan, done.cluster, desk_folder),
    ]
    console.print_result(document, *lines, as_json=as_json)


def restored_lines(done: Restored) -> list[str]:
    """Return the summary of a restored state, with the ends that `--more-time` has moved."""
    until = done.open_until
    moved = set(done.extended)
    elections = tuple(
        replace(each, end_time=until) if until and each.name in moved else each
        for each in done.contents.elections
    )
    lines = summary_lines(replace(done.contents, elections=elections))
    return [
        *lines,
        "the desk's first page leads officers through the rest, such as telling members",
    ]


def cut_short_warnings(done: Restored) -> list[str]:
    """Warn of elections that close with only the backup's ballots, and name the cures."""
    if not done.cut_short:
        return []
    names = ", ".join(done.cut_short[:_MAX_LISTED])
    warning = (
        f"{names}: voting ended after the backup, so the result may lack ballots. To let members "
        "cast them again, discard this cluster and restore again with --more-time 2d. Otherwise, "
        'officers can choose "Hold it again" at the desk'
    )
    return [warning]


def sealed_lines(done: Restored) -> list[str]:
    """Say what became of each sealed election that was under way."""
    sentences = {
        "annulled: {}; it is sealed and may lack ballots, so hold it again": done.annulled,
        "{} is sealed and cannot be finished: annul it with `quorate election annul`": (
            done.to_annul
        ),
        "on hold: {}; it keeps its ballots, and its result if it has one": done.held,
        "{} cannot be counted here: that needs a scheduled backup, and as many nodes as before": (
            done.uncountable
        ),
    }
    lines = [sentence.format(name) for sentence, names in sentences.items() for name in names]
    resume = "once the old cluster is gone for good, go on with `quorate election resume`"
    return [*lines, resume] if done.held else lines


def desk_lines(done: Restored, folder: Path | None) -> list[str]:
    """Say what became of the desk's files, and what to do next."""
    is_shared = bool(done.contents.office_revision)
    if not done.has_desk:
        lacking = ["the backup has none of the desk's files"] if folder else []
        return [OFFICE_LOCKED] if is_shared else lacking
    if folder is not None:
        line = f"{pluralize(done.desk_files, 'file')} of the desk restored to {folder}"
        line += "; a desk that starts there takes the rest from the cluster" * is_shared
    elif is_shared:
        line = (
            "the cluster has the desk's data: install.yml brings hosted desks back, and so does"
            " `quorate desk join` with backup.key, in an empty folder"
        )
    else:
        line = "the backup also has the desk's files: `quorate backups restore-desk` writes them"
    return [line, _RESUME] if is_shared else [line]


_RESUME = "the desk sends no mail until an officer puts it into service (`quorate desk resume`)"
OFFICE_LOCKED = (
    "the backup has a shared desk's data, but no key that was given opens it: that needs the"
    " backup.key of that time, or a file from `quorate desk share` for `quorate desk join`"
)
COUNTED = ("ballots", "elections", "voters")
_MAX_LISTED = 20  # open elections that are named


def backup_json(backup: Backup) -> dict[str, object]:
    """Return a backup's header as JSON data."""
    header = backup.header
    return {
        "file": shown_path(backup.path),
        "cluster_id": header.cluster_id,
        "made_time": format_iso(created_at(backup)),
        "node": header.node_name,
        "index": header.index,
        "version": header.version,
        "members": list(header.members),
        "state_bytes": backup.state_bytes,
    }


def backup_lines(backup: Backup, what: str) -> list[str]:
    """Return a backup's header as lines of text."""
    header = backup.header
    return [
        f"{what}: {backup.state_bytes:,} bytes of state, up to log entry {header.index}",
        (
            f"of cluster {header.cluster_id}, made by {header.node_name} at "
            f"{format_time(created_at(backup))}"
        ),
    ]


def created_at(backup: Backup) -> datetime:
    """Return when a backup was made."""
    return backup.header.made_time.ToDatetime(UTC)


def contents_json(data: StateSummary) -> dict[str, object]:
    """Return the contents as JSON data."""
    return {
        "voters": data.voters,
        "ballots": data.ballots,
        "has_office": bool(data.office_revision),
        "elections": [
            {
                "name": election.name,
                "state": election.state,
                "end_time": format_iso(election.end_time),
                "ballots": election.ballots,
            }
            for election in data.elections
        ],
    }


def summary_lines(data: StateSummary) -> list[str]:
    """Return the totals, and a line for each open election."""
    still_open = data.open_elections
    lines = [
        (
            f"{pluralize(data.voters, 'voter')} on the roll, {pluralize(data.ballots, 'ballot')} in"
            f" {pluralize(len(data.elections), 'election')}, {len(still_open)} of them open then"
        )
    ]
    now = datetime.now(UTC)
    lines += [
        f"  {_open_election_line(each, now, sealed=each.name in data.unfinished_sealed)}"
        for each in still_open[:_MAX_LISTED]
    ]
    if len(still_open) > _MAX_LISTED:
        lines.append(f"  and {len(still_open) - _MAX_LISTED} more: --json has them all")
    if data.office_revision:
        lines.append("a shared desk's data, encrypted")
    return lines


def data_loss_lines(backup: Backup, newer: StateDifference | None) -> list[str]:
    """Describe what a restored cluster lacks. `newer` is what the old one has in addition."""
    since = format_time(created_at(backup))
    if newer is None:
        message = f"what changed after {since} is not in it: ballots, voters, elections"
    elif newer.ballots or newer.elections or newer.voters:
        counts = ", ".join(
            pluralize(number, name.removesuffix("s"))
            for name, number in zip(COUNTED, newer, strict=False)
        )
        message = f"not in it, because they came after {since}: {counts}"
    else:
        message = f"the old cluster has no ballot, election or voter that came after {since}"
    again = (
        "the roll and the right to create elections are as in the backup: repeat later removals "
        "and changes"
    )
    return [
        message,
        *([again] if newer is None or newer.rights else []),
        "in running elections, repeat later corrections: codes that were replaced work again",
        "where paper ballots are allowed, compare `quorate paper marks` with the return slips now",
        "the nodes' settings are new: set yours again, such as course_login = false",
        "voters need the new cluster.toml and ca.pem, and keep their keys",
        "web servers need both files too, and take them without a restart",
        "if the old cluster still runs, stop it: otherwise people can vote in both",
    ]


def pluralize(number: int, name: str) -> str:
    """Write `1 voter` and `2 voters`."""
    return f"{number:,} {name}{'' if number == 1 else 's'}"


def _open_election_line(election: ElectionSummary, now: datetime, *, sealed: bool) -> str:
    ballots = pluralize(election.ballots, "ballot")
    if sealed:
        return f"{election.name}: {ballots}; sealed, so a restored cluster cannot finish it"
    if election.end_time <= now:
        ended = (
            f"ended {format_time(election.end_time)}, so a restored cluster closes it with these "
            "ballots"
        )
        return f"{election.name}: {ballots}; {ended}"
    return f"{election.name}: {ballots}; open until {format_time(election.end_time)}"


YES = "yes"


class Risk(StrEnum):
    """The risk that `--force` accepts."""

    NOT_OURS = "not-ours"


def recover(  # noqa: PLR0913  one argument per option
    directory: FolderArgument,
    *,
    yes: Annotated[
        bool,
        typer.Option(
            "--yes", help="Do not ask for confirmation. Possible data loss is still shown."
        ),
    ] = False,
    force: Annotated[
        Risk | None,
        typer.Option(
            "--force",
            help="`not-ours`: confirm that the program listening at a lost node's address is not "
            "a node of this cluster. If it is one, you may end up with two clusters.",
        ),
    ] = None,
    backups: BackupsOption = None,
    key: ClusterKeyOption = None,
    as_json: JsonOption = False,
) -> None:
    """Rebuild a cluster that has lost most of its disks for good.

    Uses the most up-to-date remaining disk. Shows what remains and what may be lost, and asks you
    to confirm. If the nodes ran on several machines, first copy their remaining folders to
    DIR/nodes/NAME. The old folders are moved aside, not deleted. Voters keep their keys and need no
    new files.

    If the nodes are only down, do not recover: start them.

    Example: quorate recover cluster
    """
    if in_terminal():
        console.print_note("reading the remaining disks")
    found = survey(directory, even_in_doubt=force is not None)
    names = [disk.name for disk in found.initial_members]
    receipt_keys = receipt_keys_for(directory, names, backups, key)
    console.print_note(*survey_lines(found), *_membership_lines(found))
    if not yes:
        if as_json or not in_terminal():
            raise typer.BadParameter("this cannot be undone; confirm it with --yes")
        if ask(f"recover from {found.best.name}? ({YES} or no): ").lower() != YES:
            raise NotDone("nothing was changed")
    done = recover_cluster(directory, found)
    with_keys = install_keys(receipt_keys, data_folders(directory, receipt_keys))
    folder = with_names([], str(directory))
    document = {
        "cluster_id": done.cluster_id,
        "former_cluster_id": found.cluster_id,
        "from": found.best.name,
        "members": names,
        "receipt_keys": with_keys,
        "left_out": list(found.left_out),
        "lost": list(found.lost),
        "may_lack": found.may_lose_data,
        "aside": str(done.aside),
        "officers": [str(path) for path in done.officers],
        "disks": [_document(disk) for disk in found.disks],
    }
    console.print_result(
        document,
        f"recovered as cluster {done.cluster_id}, with the data of {found.best.name}",
        f"the nodes' old folders: {done.aside}",
        *restored_key_lines(with_keys),
        "next, if all nodes run on this machine:",
        f"  {command_line('quorate', 'up', *folder)}",
        "otherwise copy each folder in nodes/ to its machine, replacing the one there",
        *_for_officers(done),
        *([_RESUME] if found.best.contents and found.best.contents.office_revision else []),
        as_json=as_json,
    )


def _for_officers(done: Recovered) -> list[str]:
    if not done.officers:
        return []
    return [
        "officers now sign with the new cluster id; copy these to their own folders:",
        *(f"  {path}" for path in done.officers),
    ]


def survey_lines(found: Survey) -> list[str]:
    """Say which disks remain, and what may be lost."""
    rows = [(disk.name, *_row(disk)) for disk in found.disks]
    absent = sorted(set(found.lost) - {disk.name for disk in found.disks})
    rows += [(name, "-", "-", "-", "lost: no folder here") for name in absent]
    lines = format_table(("node", "last entry", "last written", "ballots", "state"), rows)
    if found.may_lose_data:
        newest = found.best.contents.newest_time if found.best.contents else None
        since = " last" if newest is None else f" after {format_time(newest)}"
        lines += [
            f"may be lost: what was acknowledged{since}",
            "and was only on the lost disks. Voters can look for their ballots with",
            "`quorate vote --check`, and cast missing ones again",
        ]
    else:
        lines += [
            "nothing that was acknowledged is lost: one of these disks has all of it,",
            f"unless the members have changed since they were {', '.join(found.members)}",
        ]
    lines.append("never start a node on a lost disk that turns up: it belongs to the old cluster")
    return lines


def _membership_lines(found: Survey) -> list[str]:
    """Describe where the folder and the best disk disagree. Either may be out of date."""
    lines = [f"the members will be {', '.join(disk.name for disk in found.initial_members)}"]
    if found.left_out:
        lines += [
            (
                f"left out, because this folder and {found.best.name}'s log disagree on their "
                "membership:"
            ),
            f"  {', '.join(found.left_out)}; `quorate member add` adds them afterwards",
        ]
    for disk in found.moved:
        lines += [
            f"{disk.name} will be at {disk.addresses.get('client')}, as its settings here have it;",
            f"  {found.best.name}'s log has it elsewhere. `quorate member move` fixes that",
        ]
    lines.append("if this folder is an old copy, revoke again what was revoked since")
    return lines


def _row(disk: Disk) -> tuple[str, str, str, str]:
    if disk.contents is None:
        return "-", "-", "-", f"lost: {disk.lost}"
    newest = disk.contents.newest_time
    return (
        f"{disk.index} of term {disk.term}",
        "-" if newest is None else format_iso(newest.replace(microsecond=0)),
        f"{disk.contents.ballots:,}",
        f"damaged after this entry: {disk.damage}" if disk.damage else "intact",
    )


def _document(disk: Disk) -> dict[str, object]:
    held = None if disk.contents is None else contents_json(disk.contents)
    return {
        "node": disk.name,
        "lost": disk.lost or None,
        "damage": disk.damage or None,
        "index": disk.index,
        "term": disk.term,
        "contents": held,
    }
