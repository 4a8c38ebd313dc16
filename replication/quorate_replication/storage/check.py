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
    """The names of the members that it has met."""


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
    recovered = None if member is None else _read_wal(disk, member, problems)
    # The snapshot is read after the log, because a running node may compact the log meanwhile.
    snapshot = _read_snapshot(disk, problems)

    if recovered is not None and not problems:
        gap = find_gap(recovered.state.first_index, snapshot, disk.path)
        if gap is not None:
            problems.append(gap)
    if member is not None and member.standing is Standing.OUTDATED:
        problems.append(outdated_message(disk.path))

    return FolderReport(
        path=disk.path,
        member=None if member is None else _describe_member(member),
        snapshot=None if snapshot is None else _describe_snapshot(snapshot),
        journal=None if recovered is None else _describe_wal(recovered),
        problems=problems,
    )


def render(report: FolderReport) -> str:
    """Format a report as text."""
    lines = [f"Data folder {report.path}"]
    if member := report.member:
        known_peers = ", ".join(member.known) or "-"
        lines += [
            f"  member    {member.name} of cluster {member.cluster_id}, {member.standing}",
            f"            incarnation {member.incarnation}, knows {known_peers}",
            f"            started {_format_count(member.starts, 'time')}",
        ]
    if snapshot := report.snapshot:
        lines.append(
            f"  snapshot  up to entry {snapshot.index} of term {snapshot.term},"
            f" {snapshot.bytes} bytes, whole"
        )
    if wal := report.journal:
        records = _format_count(wal.records, "record")
        segments = _format_count(wal.segments, "segment")
        lines += [
            f"  journal   entries {wal.first_index} to {wal.last_index}",
            f"            committed at least up to {wal.commit_index}",
            f"            term {wal.term}, vote {wal.voted_for or '-'}",
            f"            {records} in {segments}, all intact",
        ]
        if wal.torn_bytes:
            lines.append(
                f"            a write was cut short: {wal.torn_bytes} bytes at the end that"
                " were never acknowledged. Harmless; they are cut off at the next start"
            )
    lines += [f"  PROBLEM   {problem}" for problem in report.problems]
    lines.append("OK" if report.ok else "NOT OK: a node won't start from this folder")
    return "\n".join(lines)


def _format_count(count: int, noun: str) -> str:
    return f"1 {noun}" if count == 1 else f"{count} {noun}s"


def as_dict(report: FolderReport) -> dict[str, Any]:
    """Return a report for JSON."""
    return {**asdict(report), "ok": report.ok}


def _read_member(disk: Disk, names: list[str], problems: list[str]) -> MemberFile | None:
    """Return the member file, or None. Adds to `problems` if it is damaged or should be there."""
    try:
        return data_dir.read(disk)
    except FileNotFoundError:
        has_log = any(first_sequence(name) or name == SNAPSHOT for name in names)
        if has_log:
            problems.append(f"{disk.path}/{MEMBER} is missing. {REPLACE_HINT}.")
    except MemberFileError as problem:
        problems.append(str(problem))
    return None


def _describe_member(member: MemberFile) -> MemberReport:
    return MemberReport(
        cluster_id=member.cluster_id,
        name=member.name,
        incarnation=member.incarnation.hex(),
        standing=member.standing.name.lower(),
        starts=member.starts,
        known=sorted(member.known),
    )


def _read_wal(disk: Disk, member: MemberFile, problems: list[str]) -> Recovered | None:
    """Return the log, or None if there is none. Adds to `problems` if it is unreadable."""
    seed = crc_seed(member.incarnation)
    for _ in range(_ATTEMPTS):
        try:
            recovered = recover(disk, seed, member.wal_end)
        except WalError as problem:
            problems.append(str(problem))
            return None
        except FileNotFoundError:
            continue  # a running node has removed a segment
        return recovered if recovered.state.segments else None
    problems.append(f"{disk.path} changes while it is read; try again, or stop its node")
    return None


def _read_snapshot(disk: Disk, problems: list[str]) -> SnapshotHeader | None:
    """Return the snapshot's header, or None. Adds to `problems` if any block is damaged."""
    store = SnapshotStore(disk)
    try:
        header = store.header()
        if header is not None:
            for _ in store.stream():
                pass  # reading a block verifies it
    except SnapshotDamaged as problem:
        problems.append(str(problem))
        return None
    return header


def _describe_snapshot(header: SnapshotHeader) -> SnapshotReport:
    return SnapshotReport(index=header.index, term=header.term, bytes=header.size)


def _describe_wal(recovered: Recovered) -> WalReport:
    state = recovered.state
    return WalReport(
        segments=len(state.segments),
        records=recovered.records,
        first_index=state.first_index,
        last_index=state.last_index,
        term=state.term,
        voted_for=state.voted_for,
        commit_index=state.commit_index,
        torn_bytes=recovered.torn.lose if recovered.torn else 0,
    )
