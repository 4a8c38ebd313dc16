"""The text and JSON that describe a backup, and a cluster that was restored from one."""

from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from quorate_cli.output.console import counted
from quorate_cli.output.times import format_iso, format_time
from quorate_client import Backup
from quorate_operations.backups.off_site import LABEL
from quorate_operations.recovery.desk_restore import OFFICE_LOCKED
from quorate_operations.recovery.recover import Restored
from quorate_operations.recovery.summary import ElectionSummary, StateDifference, StateSummary

RESUME_ADVICE = (
    "the desk sends no mail until an officer puts it into service (`quorate desk resume`)"
)
_MAX_LISTED = 20  # elections that a message names


def shown_path(path: Path) -> str:
    """Return a backup's path for JSON, in a form that commands accept in any current folder."""
    is_off_site = path.parent == LABEL and not LABEL.exists()
    return str(path if is_off_site else path.absolute())


def created_at(backup: Backup) -> datetime:
    """Return when a backup was made."""
    return backup.header.made_time.ToDatetime(UTC)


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


def backup_lines(backup: Backup, lead_in: str) -> list[str]:
    """Return a backup's header as two lines of text, which begin with `lead_in`."""
    header = backup.header
    made_at = format_time(created_at(backup))
    return [
        f"{lead_in}: {backup.state_bytes:,} bytes of state, up to log entry {header.index}",
        f"of cluster {header.cluster_id}, made by {header.node_name} at {made_at}",
    ]


def contents_json(contents: StateSummary) -> dict[str, object]:
    """Return the contents of a backup or a disk as JSON data."""
    return {
        "voters": contents.voters,
        "ballots": contents.ballots,
        "has_office": bool(contents.office_revision),
        "elections": [
            {
                "name": election.name,
                "state": election.state,
                "end_time": format_iso(election.end_time),
                "ballots": election.ballots,
            }
            for election in contents.elections
        ],
    }


def contents_lines(contents: StateSummary) -> list[str]:
    """Return the totals of a backup's contents, and a line for each election that was open."""
    open_elections = contents.open_elections
    voters = counted(contents.voters, "voter")
    ballots = counted(contents.ballots, "ballot")
    elections = counted(len(contents.elections), "election")
    lines = [
        f"{voters} on the roll, {ballots} in {elections}, {len(open_elections)} of them open then"
    ]
    now = datetime.now(UTC)
    for election in open_elections[:_MAX_LISTED]:
        is_sealed = election.name in contents.unfinished_sealed
        lines.append(f"  {_open_election_line(election, now, sealed=is_sealed)}")
    if len(open_elections) > _MAX_LISTED:
        lines.append(f"  and {len(open_elections) - _MAX_LISTED} more: --json has them all")
    if contents.office_revision:
        lines.append("a shared desk's data, encrypted")
    return lines


def _open_election_line(election: ElectionSummary, now: datetime, *, sealed: bool) -> str:
    ballots = counted(election.ballots, "ballot")
    if sealed:
        return f"{election.name}: {ballots}; sealed, so a restored cluster cannot finish it"
    if election.end_time <= now:
        return f"{election.name}: {ballots}; ended {format_time(election.end_time)}"
    return f"{election.name}: {ballots}; open until {format_time(election.end_time)}"


def restored_contents(restored: Restored) -> StateSummary:
    """Return the backup's contents, with the end times that `--more-time` has moved."""
    extended = set(restored.extended)
    elections = []
    for election in restored.contents.elections:
        if restored.open_until and election.name in extended:
            elections.append(replace(election, end_time=restored.open_until))
        else:
            elections.append(election)
    return replace(restored.contents, elections=tuple(elections))


def restored_lines(restored: Restored) -> list[str]:
    """Return the summary of a restored cluster's contents, and where officers go on."""
    return [
        *contents_lines(restored_contents(restored)),
        "the desk's first page leads officers through the rest, such as telling members",
    ]


def cut_short_warnings(restored: Restored) -> list[str]:
    """Return a warning if elections ended after the backup, so that they may lack ballots."""
    if not restored.cut_short:
        return []
    names = ", ".join(restored.cut_short[:_MAX_LISTED])
    warning = (
        f"{names}: voting ended after the backup, so ballots may be lost. An officer's election "
        "is held until an officer reopens or publishes it; see `quorate election restored`. One "
        "that a voter created closes with the backup's ballots, unless you restore with --more-time"
    )
    return [warning]


def sealed_lines(restored: Restored) -> list[str]:
    """Return a line on the fate of each sealed election that was under way."""
    lines = [
        f"annulled: {name}; it is sealed and may lack ballots, so hold it again"
        for name in restored.annulled
    ]
    lines += [
        f"{name} is sealed and cannot be finished: annul it with `quorate election annul`"
        for name in restored.to_annul
    ]
    lines += [
        f"on hold: {name}; it keeps its ballots, and its result if it has one"
        for name in restored.held
    ]
    lines += [
        f"{name} cannot be counted here: that needs the receipt keys, and as many nodes as before"
        for name in restored.uncountable
    ]
    if restored.held:
        lines.append("once the old cluster is gone for good, go on with `quorate election resume`")
    return lines


def desk_lines(restored: Restored, folder: Path | None) -> list[str]:
    """Return the fate of the desk's files, and the next step. `folder` is their destination."""
    is_shared = bool(restored.contents.office_revision)
    if not restored.has_desk:
        if is_shared:
            return [OFFICE_LOCKED]
        return ["the backup has none of the desk's files"] if folder else []

    if folder is not None:
        line = f"{counted(restored.desk_files, 'file')} of the desk restored to {folder}"
        if is_shared:
            line += "; a desk that starts there takes the rest from the cluster"
    elif is_shared:
        line = (
            "the cluster has the desk's data: install.yml brings hosted desks back, and so does"
            " `quorate desk join` with backup.key, in an empty folder"
        )
    else:
        line = "the backup also has the desk's files: `quorate backups restore-desk` writes them"
    return [line, RESUME_ADVICE] if is_shared else [line]


def data_loss_lines(backup: Backup, lost: StateDifference | None) -> list[str]:
    """Describe what a restored cluster lacks, and what its operator must do about that.

    `lost` is what the old cluster has beyond the backup, or None if they were not compared.
    """
    lines = [_loss_summary(backup, lost)]
    if lost is None or lost.rights:
        lines.append(
            "the roll and the right to create elections are as in the backup: repeat later "
            "removals and changes"
        )
    return [
        *lines,
        "in running elections, repeat later corrections: codes that were replaced work again",
        "where paper ballots are allowed, compare `quorate paper marks` with the return slips now",
        "voters need the new cluster.toml and ca.pem, and keep their keys",
        "web servers need both files too, and take them without a restart",
        "if the old cluster still runs, stop it: otherwise people can vote in both",
    ]


def settings_lines(restored: Restored) -> list[str]:
    """Return a line if the old nodes' settings are not known, as after an older backup."""
    if restored.settings.nodes:
        return []
    return ["the backup lacks the nodes' settings: set yours again, such as course_login = false"]


def _loss_summary(backup: Backup, lost: StateDifference | None) -> str:
    made_at = format_time(created_at(backup))
    if lost is None:
        return f"what changed after {made_at} is not in it: ballots, voters, elections"
    if not (lost.ballots or lost.elections or lost.voters):
        return f"the old cluster has no ballot, election or voter that came after {made_at}"
    counts = [
        counted(lost.ballots, "ballot"),
        counted(lost.elections, "election"),
        counted(lost.voters, "voter"),
    ]
    return f"not in it, because they came after {made_at}: {', '.join(counts)}"
