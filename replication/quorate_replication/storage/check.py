"""Inspects a data folder and verifies every checksum, without changing or locking it.

The node may be running. A write in progress may then show as a torn tail.
"""

from dataclasses import asdict, dataclass, field
from typing import Any

from quorate_replication.storage import data_dir
from quorate_replication.storage.data_dir import MemberFile, MemberFileError, outdated_message
from quorate_replication.storage.disk import MEMBER, REPLACE_HINT, SNAPSHOT, Disk
from quorate_replication.storage.snapshots import (
    SnapshotDamaged,
    SnapshotHeader,
    SnapshotStore,
    find_gap,
)
from quorate_replication.storage.wal_format import WalError, crc_seed, first_sequence
from quorate_replication.storage.wal_recovery import Recovered, recover
from quorate_replication.transport.messages import Standing

_ATTEMPTS = 3  # a running node may remove a segment while it is read


@dataclass(frozen=True, slots=True)
class MemberReport:
    """The identity of the folder's member."""

    cluster_id: str
    name: str
    incarnation: str
    """In hexadecimal digits."""
    standing: str
    starts: int
    """The number of starts on this disk."""
    known: list[str]


@dataclass(frozen=True, slots=True)
class SnapshotReport:
    """The snapshot's position and size."""

    index: int
    term: int
    bytes: int


@dataclass(frozen=True, slots=True)
class WalReport:
    """A summary of the write-ahead log."""

    segments: int
    records: int
    first_index: int
    last_index: int
    term: int
    voted_for: str | None
    commit_index: int
    """A hint; it may be behind."""
    torn_bytes: int
    """The size of a torn tail. It is harmless, and truncated at the next start."""


@dataclass(frozen=True, slots=True)
class FolderReport:
    """The findings about a data folder."""

    path: str
    member: MemberReport | None = None
    snapshot: SnapshotReport | None = None
    journal: WalReport | None = None
    problems: list[str] = field(default_factory=list[str])

    @property
    def ok(self) -> bool:
        """Whether a node can start from this folder."""
        return not self.problems


def inspect_folder(disk: Disk) -> FolderReport:
    """Read everything in a data folder. Raises OSError if it can't be read."""
    problems: list[str] = []
    names = disk.names()
    member = _read_member(disk, names, problems)
    found = _read_wal(disk, member, problems) if member else None
    snapshot = _read_snapshot(disk, problems)  # after the log, which may be compacted meanwhile
    if found is not None and not problems:
        problem = find_gap(found.state.first_index, snapshot, disk.path)
        problems.extend([problem] if problem else [])
    if member is not None and member.standing is Standing.OUTDATED:
        problems.append(outdated_message(disk.path))
    return FolderReport(
        disk.path,
        _describe_member(member) if member else None,
        SnapshotReport(snapshot.index, snapshot.term, snapshot.size) if snapshot else None,
        _describe_wal(found) if found else None,
        problems,
    )


def render(report: FolderReport) -> str:
    """Format a report as text."""
    lines = [f"Data folder {report.path}"]
    if member := report.member:
        lines += [
            f"  member    {member.name} of cluster {member.cluster_id}, {member.standing}",
            f"            incarnation {member.incarnation}, knows {', '.join(member.known) or '-'}",
            f"            started {member.starts} time{'' if member.starts == 1 else 's'}",
        ]
    if snapshot := report.snapshot:
        lines.append(
            f"  snapshot  up to entry {snapshot.index} of term {snapshot.term},"
            f" {snapshot.bytes} bytes, whole"
        )
    if wal := report.journal:
        lines += [
            f"  journal   entries {wal.first_index} to {wal.last_index}",
            f"            committed at least up to {wal.commit_index}",
            f"            term {wal.term}, vote {wal.voted_for or '-'}",
            f"            {_sizes(wal)}, all intact",
        ]
        if wal.torn_bytes:
            lines.append(
                f"            a write was cut short: {wal.torn_bytes} bytes at the end that"
                " were never acknowledged. Harmless; they are cut off at the next start"
            )
    lines += [f"  PROBLEM   {problem}" for problem in report.problems]
    lines.append("OK" if report.ok else "NOT OK: a node won't start from this folder")
    return "\n".join(lines)


def _sizes(wal: WalReport) -> str:
    records = f"{wal.records} record{'' if wal.records == 1 else 's'}"
    return f"{records} in {wal.segments} segment{'' if wal.segments == 1 else 's'}"


def as_dict(report: FolderReport) -> dict[str, Any]:
    """Return a report for JSON."""
    return {**asdict(report), "ok": report.ok}


def _read_member(disk: Disk, names: list[str], problems: list[str]) -> MemberFile | None:
    try:
        return data_dir.read(disk)
    except FileNotFoundError:
        if any(first_sequence(name) or name == SNAPSHOT for name in names):
            problems.append(f"{disk.path}/{MEMBER} is missing. {REPLACE_HINT}.")
    except MemberFileError as problem:
        problems.append(str(problem))
    return None


def _describe_member(member: MemberFile) -> MemberReport:
    return MemberReport(
        member.cluster_id,
        member.name,
        member.incarnation.hex(),
        member.standing.name.lower(),
        member.starts,
        sorted(member.known),
    )


def _read_wal(disk: Disk, member: MemberFile, problems: list[str]) -> Recovered | None:
    seed = crc_seed(member.incarnation)
    for _ in range(_ATTEMPTS):
        try:
            found = recover(disk, seed, member.wal_end)
        except WalError as problem:
            problems.append(str(problem))
            return None
        except FileNotFoundError:
            continue
        return found if found.state.segments else None
    problems.append(f"{disk.path} changes while it is read; try again, or stop its node")
    return None


def _read_snapshot(disk: Disk, problems: list[str]) -> SnapshotHeader | None:
    store = SnapshotStore(disk)
    try:
        header = store.header()
        if header is not None:
            for _ in store.stream():
                pass
    except SnapshotDamaged as problem:
        problems.append(str(problem))
        return None
    return header


def _describe_wal(found: Recovered) -> WalReport:
    state = found.state
    return WalReport(
        segments=len(state.segments),
        records=found.records,
        first_index=state.first_index,
        last_index=state.last_index,
        term=state.term,
        voted_for=state.voted_for,
        commit_index=state.commit_index,
        torn_bytes=found.torn.lose if found.torn else 0,
    )
