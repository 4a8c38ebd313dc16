"""`quorate backups`: scheduled, encrypted backups.

Each is encrypted to the cluster's backup.pub, and only backup.key opens it. Besides the cluster's
state, it holds the nodes' receipt keys and settings, the registrar's key and a desk's files.
"""

import asyncio
import json
import sys
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.backups import (
    ClusterKeyOption,
    DeskFolderOption,
    backup_source,
    receipt_keys_for,
    source_argument,
)
from quorate_cli.options.common import (
    JsonOption,
    Settings,
    file_argument,
    file_option,
    folder_of,
    name_argument,
    with_settings,
)
from quorate_cli.options.off_site import ask_target
from quorate_cli.output import console
from quorate_cli.output.backups import contents_json, contents_lines, shown_path
from quorate_cli.output.console import counted
from quorate_cli.output.times import format_iso, format_time
from quorate_cli.output.tolerant_console import TolerantConsole
from quorate_client import LocalError, Profile, QuorateError, event_loop
from quorate_client.backups.archive import Archive
from quorate_client.backups.cluster_files import REGISTRAR
from quorate_client.backups.keys import load_identity
from quorate_client.profile import BACKUP_KEY, BACKUP_RECIPIENT
from quorate_client.validation import format_duration, parse_duration
from quorate_common.output_queue import queue_output
from quorate_office.sharing import KEY_FILE
from quorate_operations.backups.check import check_backups
from quorate_operations.backups.desk import DESK, find_desk_folder
from quorate_operations.backups.folder import StoredBackup
from quorate_operations.backups.keys import ensure_backup_key
from quorate_operations.backups.off_site import check_target, noted_problem
from quorate_operations.backups.schedule import (
    MAX_INTERVAL,
    MAX_KEEP,
    MIN_INTERVAL,
    Schedule,
    load_schedule,
)
from quorate_operations.backups.scheduler import BackupMade, CopyFailed, CopyMade, Scheduler
from quorate_operations.backups.source import backups_in
from quorate_operations.backups.target import ENVIRONMENT, Target
from quorate_operations.cluster_folder import remote_hosts
from quorate_operations.processes.tasks import handle_signals, wait_first
from quorate_operations.recovery import desk_restore
from quorate_operations.recovery.summary import summarize_backup

app = typer.Typer(help="Make, list and check scheduled, encrypted backups.")

BackupsArgument = Annotated[Path, file_argument("FOLDER", "The folder of the backups.")]
StoredArgument = Annotated[str, source_argument("FOLDER", "The folder of the backups.")]
SourceArgument = Annotated[
    str, source_argument("BACKUP", "A scheduled backup, or their folder for the newest.")
]


def _duration_option(name: str, description: str) -> object:
    return typer.Option(name, metavar="DURATION", help=description)


def _parse_duration(text: str | None, option: str, most: timedelta) -> timedelta | None:
    """Parse the value of `option`, if it was given. Raises BadParameter."""
    if text is None:
        return None
    try:
        length = parse_duration(text)
    except ValueError as problem:
        raise typer.BadParameter(f"{text!r} {problem}", param_hint=option) from None
    except OverflowError:
        length = timedelta.max
    if not MIN_INTERVAL <= length <= most:
        raise typer.BadParameter(f"must be 1s to {most.days}d", param_hint=option)
    return length


def _cluster_folder(settings: Settings) -> Path:
    if settings.endpoints is not None:
        raise typer.BadParameter("this needs the cluster's folder: give --cluster DIR")
    return folder_of(settings.folder())


@app.command()
@with_settings
def run(  # noqa: PLR0913  one argument per option
    settings: Settings,
    folder: BackupsArgument,
    *,
    recipient: Annotated[
        Path | None,
        file_option(
            "--recipient", "The public key to encrypt to. Default: the cluster's backup.pub."
        ),
    ] = None,
    desk_folder: DeskFolderOption = None,
    desk_cluster: Annotated[
        Path | None,
        file_option(
            "--desk-cluster", "The folder with the registrar's key. Default: --cluster.", "DIR"
        ),
    ] = None,
    every: Annotated[
        str | None, _duration_option("--every", "The time between backups. Default: 1h.")
    ] = None,
    keep: Annotated[
        str | None, _duration_option("--keep", "The longest time to keep a backup. Default: 35d.")
    ] = None,
    once: Annotated[
        bool,
        typer.Option(
            "--once",
            help="Make one backup and exit. Options that you omit are those last used for FOLDER.",
        ),
    ] = False,
) -> None:
    """Make an encrypted backup every hour, until Ctrl-C.

    For the operator. Each backup has the nodes' receipt keys, and is verified before older ones are
    pruned. When a plain election closes, a new backup replaces those made while it was open.

    With QUORATE_BACKUP_OFF_SITE in the environment, backups are also copied to that target.

    Example: quorate backups run backups
    """
    cluster = _cluster_folder(settings)
    defaults = Schedule()
    if once:
        defaults, _ = load_schedule(folder)
    schedule = replace(
        defaults,
        every=_parse_duration(every, "--every", MAX_INTERVAL) or defaults.every,
        keep=_parse_duration(keep, "--keep", MAX_KEEP) or defaults.keep,
        desk_folder=desk_folder or defaults.desk_folder or find_desk_folder(cluster),
        desk_cluster=desk_cluster or defaults.desk_cluster,
    )
    if schedule.desk_cluster is not None and schedule.desk_folder is None:
        raise typer.BadParameter("--desk-cluster needs --desk-folder")
    profile = settings.profile()
    if not profile.lab and "operator" not in profile.officers:
        raise LocalError(
            "this needs the operator's certificate; use a --cluster folder that has it"
        )
    recipient = recipient or cluster / BACKUP_RECIPIENT
    try:
        target = Target.from_environment()
    except LocalError as error:
        raise typer.BadParameter(str(error), param_hint=ENVIRONMENT) from None
    scheduler = Scheduler(
        settings.folder(), folder, recipient, schedule, settings.timeout_s, off_site=target
    )
    scheduler.prepare()
    if once:
        _run_once(scheduler, as_json=settings.json)
    else:
        with queue_output():  # a stalled log must not stop the backups
            event_loop.run(_run_until_signal(scheduler, as_json=settings.json))


def _run_once(scheduler: Scheduler, *, as_json: bool) -> None:
    """Make one backup. A failed off-site copy is an error, although the backup stays."""
    events: list[object] = []
    result = event_loop.run(scheduler.once(events.append))
    console.warn(*result.warnings)
    document = _made_json(result)
    lines = [_made_line(result)]
    for event in events:
        if isinstance(event, CopyFailed):
            raise CopyFailed(f"{result.backup.path} was written, but not copied to {event}")
        if isinstance(event, CopyMade):
            document["off_site"] = _copied_json(event)
            lines.append(_copied_line(event))
    console.print_result(document, *lines, as_json=as_json)


async def _run_until_signal(scheduler: Scheduler, *, as_json: bool) -> None:
    printer = _EventPrinter(as_json=as_json)
    stop = asyncio.Event()
    with handle_signals(lambda _: stop.set()):
        await wait_first(stop.wait(), scheduler.run(printer))


class _EventPrinter:
    """A callback that prints the scheduler's events. A failed write never stops the backups."""

    def __init__(self, *, as_json: bool) -> None:
        self._as_json = as_json
        self._output = TolerantConsole(sys.stdout)
        self._errors = TolerantConsole(sys.stderr)

    def __call__(self, event: BackupMade | CopyMade | QuorateError) -> None:
        if self._as_json:
            self._output.write_raw(json.dumps(_event_json(event)))
        elif isinstance(event, CopyMade):
            self._output.print_line(_copied_line(event))
        elif isinstance(event, CopyFailed):
            self._errors.print_line(
                f"error: backups are not copied off-site, trying again: {event}"
            )
        elif isinstance(event, QuorateError):
            self._errors.print_line(f"error: no backup was made, trying again: {event}")
        else:
            self._output.print_line(_made_line(event))
            for warning in event.warnings:
                self._errors.print_line(f"warning: {warning}")


def _event_json(event: BackupMade | CopyMade | QuorateError) -> dict[str, object]:
    if isinstance(event, CopyMade):
        return {"event": "copied", **_copied_json(event)}
    if isinstance(event, CopyFailed):
        return {"event": "copy_failed", "message": str(event)}
    if isinstance(event, QuorateError):
        return {"event": "failed", "message": str(event)}
    return {"event": "made", **_made_json(event)}


def _made_line(result: BackupMade) -> str:
    keys = f"receipt keys: {', '.join(result.receipt_keys) or 'none'}"
    line = f"written and verified: {result.backup.path} ({keys})"
    if result.deleted:
        line += f"; deleted {counted(len(result.deleted), 'older backup')}"
    return line


def _copied_line(copy: CopyMade) -> str:
    deleted = f"; deleted {counted(copy.deleted, 'older file')} there" if copy.deleted else ""
    return f"copied and verified: {copy.target}/{copy.backup.path.name}{deleted}"


def _copied_json(copy: CopyMade) -> dict[str, object]:
    return {"target": str(copy.target), "name": copy.backup.path.name, "deleted": copy.deleted}


def _made_json(result: BackupMade) -> dict[str, object]:
    return {
        **_stored_json(result.backup),
        "receipt_keys": list(result.receipt_keys),
        "deleted": [str(path.absolute()) for path in result.deleted],
        "warnings": list(result.warnings),
    }


def _stored_json(backup: StoredBackup) -> dict[str, object]:
    return {
        "file": shown_path(backup.path),
        "made_time": format_iso(backup.made),
        "cluster": backup.cluster,
        "plain_election_open": backup.plain_election_open,
    }


@app.command("list")
def list_command(folder: StoredArgument, *, as_json: JsonOption = False) -> None:
    """List the scheduled backups in a folder, the newest last.

    Example: quorate backups list backups
    """
    source = backup_source(folder)
    backups = list(reversed(backups_in(source)))
    base = source if isinstance(source, Path) else Path()
    if as_json:
        console.print_json({"backups": [_stored_json(backup) for backup in backups]})
    elif backups:
        rows = [
            (format_iso(backup.made), backup.cluster, str(backup.path.relative_to(base)))
            for backup in backups
        ]
        console.print_table(("made", "cluster", "file"), rows)
    else:
        console.print_line(f"{source} has no backup")


@app.command()
def check(
    folder: StoredArgument,
    *,
    key: Annotated[
        Path | None,
        file_option("--key", "Also decrypt them with this backup.key, and load the newest."),
    ] = None,
    latest: Annotated[bool, typer.Option("--latest", help="Check only the newest.")] = False,
    max_age: Annotated[
        str | None,
        _duration_option(
            "--max-age", "How old the newest may be. Default: twice the interval, and a minute."
        ),
    ] = None,
    as_json: JsonOption = False,
) -> None:
    """Check that the backups are intact, and that the newest is recent.

    Needs no cluster. Exits with 1 if there is no backup, the newest is old, or one is damaged.

    Example: quorate backups check backups --key cluster/backup.key
    """
    limit = _parse_duration(max_age, "--max-age", MAX_KEEP)
    identity = None if key is None else load_identity(key)
    source = backup_source(folder)
    report = check_backups(source, identity, latest_only=latest, limit=limit)
    off_site_problem = noted_problem(source) if isinstance(source, Path) else ""
    if off_site_problem and not as_json:
        console.warn(f"backups are not copied off-site: {off_site_problem}")
    document: dict[str, object] = {
        "ok": not report.problems,
        "problems": list(report.problems),
        "backups": [_stored_json(backup) for backup in report.checked],
        "off_site_problem": off_site_problem or None,
    }
    if report.problems:
        lines = [f"problem: {problem}" for problem in report.problems]
    else:
        lines = _intact_lines(report.checked, is_decrypted=key is not None)
    if report.newest is not None:
        document["newest"], newest_lines = _describe_archive(report.newest)
        lines += newest_lines
    console.print_result(document, *lines, as_json=as_json)
    if report.problems:
        raise typer.Exit(QuorateError.exit_code)


def _intact_lines(backups: Sequence[StoredBackup], *, is_decrypted: bool) -> list[str]:
    """Return the number of intact backups, and the age of the first, which is the newest."""
    made_at = backups[0].made
    state = "decrypted and intact" if is_decrypted else "intact"
    age = format_duration(max(timedelta(), datetime.now(UTC) - made_at))
    if age == "0":
        age = "0s"
    return [
        f"{counted(len(backups), 'backup')} {state}",
        f"the newest is from {format_time(made_at)}, {age} ago",
    ]


def _describe_archive(archive: Archive) -> tuple[dict[str, object], list[str]]:
    """Return the contents of a decrypted backup, as JSON data and as lines of text."""
    contents = summarize_backup(archive.backup)
    nodes = sorted({key.node for key in archive.receipt_keys})
    files = sorted(archive.files)
    desk_files = [name for name in files if name.startswith(DESK)]
    document = {**contents_json(contents), "receipt_keys": nodes, "files": files}
    lines = [
        *contents_lines(contents),
        f"receipt keys: {', '.join(nodes) or 'none'}",
        f"the desk's files: {len(desk_files) or 'none'}",
    ]
    return document, lines


@app.command("check-target")
def check_target_command(*, as_json: JsonOption = False) -> None:
    """Test an off-site target: write a small file, read it back, and delete it.

    Takes the target from QUORATE_BACKUP_OFF_SITE, or asks for it. Needs no cluster. Also fails
    for a bucket that keeps old versions of the deleted file.

    Example: quorate backups check-target
    """
    target = ask_target()
    check_target(target)
    line = f"{target} works: a file was written, read back and deleted"
    console.print_result({"ok": True, "target": str(target)}, line, as_json=as_json)


@app.command()
@with_settings
def keygen(settings: Settings) -> None:
    """Make the key pair for backups, if the cluster's folder has none.

    `quorate init` does this for a new cluster. It also copies backup.pub into the nodes' folders.
    Safe to repeat.

    Example: quorate backups keygen
    """
    cluster = _cluster_folder(settings)
    written = ensure_backup_key(cluster)
    remote = list(remote_hosts(cluster, Profile.load(cluster)))
    lines = [f"written: {path}" for path in written] or ["the key pair is in place"]
    if cluster / BACKUP_KEY in written:
        lines.append(f"{BACKUP_KEY} opens the backups: keep a copy of it on another machine")
    if remote:
        lines.append(
            f"{', '.join(remote)}: each needs {cluster / BACKUP_RECIPIENT} beside its node.toml,"
            " and takes it without a restart"
        )
    document = {"written": [str(path.absolute()) for path in written], "elsewhere": remote}
    console.print_result(document, *lines, as_json=settings.json)


@app.command("receipt-key")
@with_settings
def receipt_key(
    settings: Settings,
    source: SourceArgument,
    node: Annotated[str, name_argument("NODE", "The node's name.")],
    *,
    key: ClusterKeyOption = None,
) -> None:
    """Pipe a node's receipt key from a backup to its machine.

    The output is the private key. `quorate-node replace --with-receipt-key` reads it, and so does
    `quorate-node receipt-key import -`.

    Example: quorate backups receipt-key backups n1 | ssh ...
    """
    if sys.stdout.isatty() or settings.json:
        raise typer.BadParameter("this prints a private key: pipe it to `quorate-node`")
    receipt_keys = receipt_keys_for(_cluster_folder(settings), [node], source, key)
    console.print_bytes(receipt_keys[node])


@app.command("restore-desk")
def restore_desk(
    source: SourceArgument,
    folder: Annotated[Path, file_argument("DIR", "The folder to create for the desk.")],
    *,
    key: Annotated[Path, file_option("--key", "The cluster's backup.key.")],
    as_json: JsonOption = False,
) -> None:
    """Restore the desk's files and the registrar's key, for a cluster that still runs.

    A shared desk comes back from any node's backup. If the backup has the registrar's key,
    DIR/registrar is a cluster folder for the desk. If the cluster is lost too, use `quorate restore
    --desk-folder`.

    Example: quorate backups restore-desk backups desk --key cluster/backup.key
    """
    identity = load_identity(key)
    restored = desk_restore.restore_desk(backup_source(source), identity, folder)
    files = restored.files
    lines = [f"restored {counted(len(files), 'file')} to {folder}, from {restored.backup}"]
    if folder / KEY_FILE in files:
        lines.append("it is shared: a desk that starts there takes the rest from the cluster")
    if any(path.parent == folder / REGISTRAR for path in files):
        lines.append(f"{folder / REGISTRAR} has the registrar's key: give it to --cluster")
    lines.append("keys that open elections are in no backup: restore them from their own copies")
    document = {"backup": shown_path(restored.backup), "files": list(map(str, files))}
    console.print_result(document, *lines, as_json=as_json)
