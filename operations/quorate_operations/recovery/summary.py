"""The summary of the state in a backup or a data folder, and how two such states differ.

Only a node can read a state, so `quorate-node contents` makes the summary in a child process.
"""

import json
import subprocess
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, NamedTuple

from quorate_client import Backup, LocalError
from quorate_operations.processes.process_table import contents_command
from quorate_record.formats.definition import Definition

OPEN = "open"


class DamagedDataError(LocalError):
    """A data folder is damaged beyond use."""


@dataclass(frozen=True, slots=True)
class ElectionSummary:
    """One election. `state` is `open`, `closed` or `annulled`, by the state's own clock."""

    name: str
    state: str
    end_time: datetime
    ballots: int
    is_meetings: bool = False
    """Whether it is a meeting's vote."""


@dataclass(frozen=True, slots=True)
class Unattested:
    """A sealed election whose nodes have not signed their final statement."""

    definition: Definition
    has_board: bool
    has_outcome: bool
    escrow: bytes
    """The keys that an earlier restore has left; see `former_keys`."""


@dataclass(frozen=True, slots=True)
class StateSummary:
    """A summary of a state. `newest_time` is that of the last write, or None if there was none."""

    members: tuple[str, ...]
    newest_time: datetime | None
    voters: int
    elections: tuple[ElectionSummary, ...]
    names: int
    """The number of names that were ever on the roll."""
    rights: str
    """A hash of who may vote, and who may create elections."""
    signing_id: bytes = b""
    """The cluster id that officers sign for, once the signed roll has begun."""
    unfinished_sealed: Mapping[str, bytes] = field(default_factory=dict[str, bytes])
    """The hashes of the sealed elections that are neither final nor annulled, by name."""
    unattested: tuple[Unattested, ...] = ()
    office_revision: int = 0
    """The revision of the officers' store, or 0 if no desk has shared one."""
    recovery_key: bytes = b""
    """The office's key, encrypted to `backup.pub`."""
    data_format: int = 0
    """The format that the cluster had enabled, or 0 if the state does not record it."""

    @property
    def ballots(self) -> int:
        """The number of ballots in all elections."""
        return sum(election.ballots for election in self.elections)

    @property
    def open_elections(self) -> tuple[ElectionSummary, ...]:
        """The elections that were still open."""
        return tuple(election for election in self.elections if election.state == OPEN)


def parse_summary(table: Mapping[str, Any]) -> StateSummary:
    """Parse the output of `quorate-node contents`."""
    newest = table["newest_time"]
    return StateSummary(
        members=tuple(table["members"]),
        newest_time=None if newest is None else datetime.fromisoformat(newest),
        voters=table["voters"],
        names=table["names"],
        rights=table["rights"],
        data_format=table["data_format"],
        office_revision=table["office"]["revision"],
        recovery_key=bytes.fromhex(table["office"]["recovery_key"]),
        signing_id=bytes.fromhex(table["signing_id"]),
        unfinished_sealed={
            name: bytes.fromhex(election_hash)
            for name, election_hash in table["unfinished_sealed"].items()
        },
        unattested=tuple(map(_parse_unattested, table["unattested"])),
        elections=tuple(map(_parse_election, table["elections"])),
    )


def _parse_unattested(table: Mapping[str, Any]) -> Unattested:
    return Unattested(
        definition=Definition.read(table["definition"].encode()),
        has_board=table["has_board"],
        has_outcome=table["has_outcome"],
        escrow=bytes.fromhex(table["escrow"]),
    )


def _parse_election(table: Mapping[str, Any]) -> ElectionSummary:
    return ElectionSummary(
        name=table["name"],
        state=table["state"],
        end_time=datetime.fromisoformat(table["end_time"]),
        ballots=table["ballots"],
        is_meetings=table["is_meetings"],
    )


def summarize_backup(backup: Backup) -> StateSummary:
    """Summarize a backup's state. Raises LocalError if this version's node cannot read it."""
    try:
        return parse_summary(run_node_command(contents_command(), backup.state()))
    except LocalError as error:
        raise LocalError(f"{backup.path}: {error}") from error


def run_node_command(command: list[str], stdin: Iterable[bytes] = ()) -> Mapping[str, Any]:
    """Run a command with `stdin` as its input, and parse the JSON that it prints."""
    document: Mapping[str, Any] = json.loads(node_command_output(command, stdin))
    return document


def node_command_output(command: list[str], stdin: Iterable[bytes] = ()) -> bytes:
    """Run a command with `stdin` as its input, and return its output.

    Raises LocalError with the command's error message.
    """
    with subprocess.Popen(  # noqa: S603  no shell
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE
    ) as process:
        if process.stdin is not None:
            with suppress(BrokenPipeError):  # it exited, and its error is read below
                for chunk in stdin:
                    process.stdin.write(chunk)
        stdout, stderr = process.communicate()
    if process.returncode:
        lines = stderr.decode(errors="replace").strip().splitlines()
        message = lines[-1].removeprefix("error: ") if lines else "quorate-node failed"
        if stdout.startswith(b'{"damaged": true'):
            raise DamagedDataError(message)
        raise LocalError(message)
    return stdout


class StateDifference(NamedTuple):
    """The numbers added since a backup. `rights` is true if who may vote or create has changed."""

    ballots: int
    elections: int
    voters: int
    rights: bool


def compare(older: StateSummary, newer: StateSummary) -> StateDifference:
    """Return what `newer` has beyond `older`."""
    older_ballots = {election.name: election.ballots for election in older.elections}
    ballots = 0
    elections = 0
    for election in newer.elections:
        ballots += max(0, election.ballots - older_ballots.get(election.name, 0))
        if election.name not in older_ballots:
            elections += 1
    voters = max(0, newer.voters - older.voters, newer.names - older.names)
    return StateDifference(ballots, elections, voters, rights=newer.rights != older.rights)
