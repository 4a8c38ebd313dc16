"""What a backup or a disk holds, and what it lacks; in numbers, and by name what is still open."""

from datetime import UTC, datetime

from google.protobuf.timestamp_pb2 import Timestamp

from quorate_cli.showing.moments import exact, when
from quorate_client.files.backup_file import Backup
from quorate_operations.recovery import Contents, ElectionInside, Newer

COUNTED = ("ballots", "elections", "voters")
_MOST = 20  # open elections that are named


def document_of(backup: Backup) -> dict[str, object]:
    """Tell programs what a backup is of."""
    header = backup.header
    return {
        "file": str(backup.path.absolute()),
        "cluster_id": header.cluster_id,
        "made_time": exact(made(backup)),
        "node": header.node_name,
        "index": header.index,
        "version": header.version,
        "members": list(header.members),
        "state_bytes": backup.state_bytes,
    }


def lines_of(backup: Backup, what: str) -> list[str]:
    """Tell people the same."""
    header = backup.header
    return [
        f"{what}: {backup.state_bytes:,} bytes of state, up to log entry {header.index}",
        f"of cluster {header.cluster_id}, made by {header.node_name} at {when(made(backup))}",
    ]


def made(backup: Backup) -> datetime:
    """Return when a backup was made."""
    return _moment(backup.header.made_time)


def contents(inside: Contents) -> dict[str, object]:
    """Tell programs what is there."""
    return {
        "voters": inside.voters,
        "ballots": inside.ballots,
        "elections": [
            {
                "name": election.name,
                "state": election.state,
                "end_time": exact(election.end_time),
                "ballots": election.ballots,
            }
            for election in inside.elections
        ],
    }


def summary(inside: Contents) -> list[str]:
    """Tell people how much there is, and what becomes of open elections."""
    still_open = inside.open_elections
    lines = [
        (
            f"{counted(inside.voters, 'voter')} on the roll, {counted(inside.ballots, 'ballot')} in"
            f" {counted(len(inside.elections), 'election')}, {len(still_open)} of them open then"
        )
    ]
    now = datetime.now(UTC)
    lines += [f"  {_fate(election, now)}" for election in still_open[:_MOST]]
    if len(still_open) > _MOST:
        lines.append(f"  and {len(still_open) - _MOST} more: --json has them all")
    return lines


def lost(backup: Backup, newer: Newer | None) -> list[str]:
    """Tell what a cluster from this backup lacks; `newer`: what the old one has beyond it."""
    since = when(made(backup))
    if newer is None:
        told = f"what changed after {since} is not in it: ballots, voters, elections"
    elif newer.ballots or newer.elections or newer.voters:
        counts = ", ".join(
            counted(number, name.removesuffix("s"))
            for name, number in zip(COUNTED, newer, strict=False)
        )
        told = f"not in it, for they came after {since}: {counts}"
    else:
        told = f"the old cluster has no ballot, election or voter that came after {since}"
    again = "the roll, and who may create elections, are as then: strike off and change again"
    return [
        told,
        *([again] if newer is None or newer.rights else []),
        "the nodes' settings are new: set yours again, such as course_login = false",
        "voters need the new cluster.toml and ca.pem, and keep their keys",
        "if the old cluster still runs, end it: else who votes in both is counted in both",
    ]


def counted(number: int, name: str) -> str:
    """Write `1 voter` and `2 voters`."""
    return f"{number:,} {name}{'' if number == 1 else 's'}"


def _fate(election: ElectionInside, now: datetime) -> str:
    ballots = counted(election.ballots, "ballot")
    if election.end_time <= now:
        ended = f"ended {when(election.end_time)}, and closes with these where this is restored"
        return f"{election.name}: {ballots}; {ended}"
    return f"{election.name}: {ballots}; open until {when(election.end_time)}"


def _moment(time: Timestamp) -> datetime:
    return time.ToDatetime(UTC)
