"""What a backup or a stopped node knows, in numbers: a node's program reads it, as a node would."""

import json
import subprocess
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from typing import Any, NamedTuple

from quorate_client.errors import LocalError
from quorate_client.files.backup_file import Backup
from quorate_operations.processes import contents_command

OPEN = "open"


@dataclass(frozen=True, slots=True)
class ElectionInside:
    """An election: `state` is `open`, `closed` or `annulled`, by the cluster's clock then."""

    name: str
    state: str
    end_time: datetime
    ballots: int


@dataclass(frozen=True, slots=True)
class Contents:
    """What there is; `newest_time` is when a node last wrote something, None if none ever has."""

    members: tuple[str, ...]
    newest_time: datetime | None
    voters: int
    elections: tuple[ElectionInside, ...]
    names: int
    """That were ever on the roll."""
    rights: str
    """A hash of who may vote, and who may create elections."""

    @property
    def ballots(self) -> int:
        """How many were cast in all elections."""
        return sum(election.ballots for election in self.elections)

    @property
    def open_elections(self) -> tuple[ElectionInside, ...]:
        """Those that were not over yet."""
        return tuple(election for election in self.elections if election.state == OPEN)


def contents_of(table: Mapping[str, Any]) -> Contents:
    """Read what `quorate-node contents` has printed."""
    newest = table["newest_time"]
    return Contents(
        members=tuple(table["members"]),
        newest_time=None if newest is None else datetime.fromisoformat(newest),
        voters=table["voters"],
        names=table["names"],
        rights=table["rights"],
        elections=tuple(
            ElectionInside(
                each["name"],
                each["state"],
                datetime.fromisoformat(each["end_time"]),
                each["ballots"],
            )
            for each in table["elections"]
        ),
    )


def look_into(backup: Backup) -> Contents:
    """Read a backup's state. Raises LocalError if a node of this version could not."""
    try:
        return contents_of(run_node_command(contents_command(), backup.state()))
    except LocalError as error:
        raise LocalError(f"{backup.path}: {error}") from error


def run_node_command(command: list[str], given: Iterable[bytes] = ()) -> Mapping[str, Any]:
    """Return the JSON document that a command prints. Raises LocalError with what it complains of.

    `given`: what it reads from standard input.
    """
    with subprocess.Popen(  # noqa: S603  no shell
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE
    ) as process:
        if process.stdin is not None:
            with suppress(BrokenPipeError):  # it has ended: it says why
                for piece in given:
                    process.stdin.write(piece)
        printed, complaint = process.communicate()
    if process.returncode:
        lines = complaint.decode(errors="replace").strip().splitlines()
        raise LocalError(lines[-1].removeprefix("error: ") if lines else "a node's program failed")
    document: Mapping[str, Any] = json.loads(printed)
    return document


class Newer(NamedTuple):
    """How many came after a backup; `rights`: the roll has changed, or who may create elections."""

    ballots: int
    elections: int
    voters: int
    rights: bool


def compare(older: Contents, newer: Contents) -> Newer:
    """Return what `newer` has beyond `older`."""
    had = {election.name: election.ballots for election in older.elections}
    ballots = sum(max(0, each.ballots - had.get(each.name, 0)) for each in newer.elections)
    elections = sum(each.name not in had for each in newer.elections)
    voters = max(0, newer.voters - older.voters, newer.names - older.names)
    return Newer(ballots, elections, voters, newer.rights != older.rights)
