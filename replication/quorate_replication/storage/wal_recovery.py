"""Read-only recovery of the write-ahead log from its segments.

`recover` replays the records of every segment into a `LogState`, and reports what a crash has left
to clean up. `wal` does that cleaning, and explains segments and torn tails.

Rule 1: only the newest segment may have a torn tail. Older ones were synced before it was created,
so damage in them, or a gap between segments, is corruption.
Rule 2: a newest segment without a header and first record was being created at the crash, and is
empty. But it did hold data if it is longer than a header and first record, or if it is the only
segment and not the log's first.
Rule 3: corruption is refused, because continuing without an acknowledged entry could lose or repeat
commands. Only `salvage` reads up to the damage: no node continues from its result.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate_replication.storage.disk import REPLACE_HINT, SNAPSHOT, Disk
from quorate_replication.storage.wal_format import (
    SEGMENT_HEADER_BYTES,
    Begin,
    Body,
    Commit,
    Mark,
    Reset,
    SaveVote,
    SegmentScan,
    Tail,
    Truncate,
    WalError,
    damaged,
    first_sequence,
    scan,
    segment_name,
)
from quorate_replication.transport.messages import Entry

NO_OP = b"\x01"
"""The command of a sentinel, the stand-in for an entry that a snapshot has replaced."""


@dataclass(frozen=True, slots=True)
class Segment:
    """An existing segment file."""

    name: str
    first_index: int
    """The log's next index when it began. Later entries are in this segment or newer ones."""


@dataclass(slots=True)
class LogState:
    """The log, term and vote that the records add up to, and the segments that hold them.

    Replay and live writing share this code, so they always agree.

    Rule 1: indexes are consecutive. The first entry may be a sentinel with only an index and term.
    Rule 2: appends go to the newest segment. So once a snapshot covers the entry that was the last
    when a segment began, all older segments can be removed. That segment's `Begin` record then
    gives the sentinel's index and term.
    """

    log: list[Entry] = field(default_factory=list[Entry])
    term: int = 0
    voted_for: str | None = None
    commit_index: int = 0
    content_bytes: int = 0
    """The total size of the commands in the log."""
    floor: int = 0
    """Entries up to here are in a snapshot: they can't be truncated."""
    rewinds: int = 0
    """The number of truncations and resets."""
    segments: list[Segment] = field(default_factory=list[Segment])

    @property
    def first_index(self) -> int:
        """The first index, or 1 if the log is empty."""
        return self.log[0].index if self.log else 1

    @property
    def last_index(self) -> int:
        """The last index, or 0 if the log is empty."""
        return self.log[-1].index if self.log else 0

    @property
    def last_term(self) -> int:
        """The last entry's term, or 0 if the log is empty."""
        return self.log[-1].term if self.log else 0

    def term_at(self, index: int) -> int | None:
        """Return an entry's term; None if the log doesn't hold it."""
        if self.first_index <= index <= self.last_index:
            return self.log[index - self.first_index].term
        return None

    def begin_record(self) -> Begin:
        """Return the first record for a new segment."""
        vote = SaveVote(self.term, self.voted_for)
        return Begin(self.last_index, self.last_term, self.commit_index, vote)

    def begin(self, name: str, body: Begin) -> None:
        """Continue with the next segment. Raises ValueError if it does not follow."""
        if not self.segments:  # the oldest segment: its first record replaces all earlier ones
            self.term = body.vote.term
            self.voted_for = body.vote.voted_for
            self.commit_index = body.commit_index
            if body.last_index:
                self._start_at(body.last_index, body.last_term)
        elif self.rewinds and not self.log and body.last_index:
            # The previous segment truncated the log back into a segment that is removed. It would
            # have been removed too, but for a crash.
            self._start_at(body.last_index, body.last_term)
        elif body.last_index != self.last_index or body.last_term != self.last_term:
            raise ValueError(
                f"it goes on after entry {body.last_index} of term {body.last_term}, but the"
                f" segment before ends with entry {self.last_index} of term {self.last_term}"
            )
        elif body.vote != SaveVote(self.term, self.voted_for):
            raise ValueError("its term and vote are not those of the segment before")
        self.segments.append(Segment(name, body.last_index + 1))

    def apply(self, body: Body) -> None:
        """Apply one record. Raises ValueError if it contradicts the earlier ones."""
        match body:
            case Entry():
                self._append(body)
            case Truncate(index):
                self._truncate(index)
                self.rewinds += 1
            case SaveVote(term, voted_for):
                self.term = term
                self.voted_for = voted_for
            case Commit(index):
                self.commit_index = index
            case Reset(index, term):
                self._start_at(index, term)
                self.commit_index = index
                self.rewinds += 1
            case Mark():
                pass
            case Begin():
                raise ValueError("a segment begins within a segment")

    def compact(self, index: int) -> None:
        """Forget the entries before `index`, which the log must hold. A snapshot covers them."""
        if self.term_at(index) is None:
            raise ValueError(
                f"can't cut to entry {index}: the log is {self.first_index} to {self.last_index}"
            )
        dropped_count = index - self.first_index
        self.content_bytes -= sum(len(entry.command) for entry in self.log[:dropped_count])
        del self.log[:dropped_count]
        self.floor = max(self.floor, index)
        self.commit_index = max(self.commit_index, index)

    def segments_covered_by(self, index: int) -> int:
        """Return how many of the oldest segments a snapshot up to `index` makes unnecessary."""
        covered = 0
        for position, segment in enumerate(self.segments):
            if segment.first_index <= index + 1:
                covered = position  # all segments before this one (rule 2)
        return covered

    def _append(self, entry: Entry) -> None:
        follows = not self.log or entry.index == self.last_index + 1
        if entry.index < 1 or not follows:
            raise ValueError(f"entry {entry.index} can't follow entry {self.last_index}")
        if entry.term < self.last_term:
            raise ValueError(f"entry {entry.index} is of an older term than the one before")
        self.log.append(entry)
        self.content_bytes += len(entry.command)

    def _truncate(self, index: int) -> None:
        kept_count = max(0, index - self.first_index)
        self.content_bytes -= sum(len(entry.command) for entry in self.log[kept_count:])
        del self.log[kept_count:]
        if not self.log:
            self.floor = 0

    def _start_at(self, index: int, term: int) -> None:
        """Replace the log with a sentinel for this entry."""
        self.log[:] = [Entry(NO_OP, index, term)]
        self.content_bytes = len(NO_OP)
        self.floor = index


MAX_INCOMPLETE_BYTES = 512
"""Exceeds a header and a first record, so a longer segment was not just being created."""


@dataclass(frozen=True, slots=True)
class TornTail:
    """The end of the newest segment that must be truncated."""

    name: str
    keep: int
    """The number of bytes up to the end of the valid records."""
    lose: int
    """The number of bytes after them."""


@dataclass(slots=True)
class Recovered:
    """A log as it is on disk."""

    state: LogState = field(default_factory=LogState)
    records: int = 0
    next_sequence: int = 1
    durable: int = 0
    """The `durable` field of the last record."""
    last_content: int = 0
    """The sequence number of the last record whose loss would matter: not a hint or a mark."""
    torn: TornTail | None = None
    incomplete: str | None = None
    """The name of a newest segment that was being created, and is to be removed (rule 2)."""
    end: tuple[str, int] = ("", 0)
    """The newest non-empty segment, and the end of its valid records."""


class _SegmentFile(NamedTuple):
    """A segment's file name, and its place among the segments on disk."""

    name: str
    first_sequence: int
    is_oldest: bool
    is_newest: bool


def _find_segments(file_names: list[str]) -> list[_SegmentFile]:
    """Return the segments among sorted file names, oldest first."""
    names = [name for name in file_names if first_sequence(name)]
    return [
        _SegmentFile(
            name,
            first_sequence(name) or 0,
            is_oldest=name == names[0],
            is_newest=name == names[-1],
        )
        for name in names
    ]


def recover(disk: Disk, seed: int = 0, min_end: tuple[str, int] | None = None) -> Recovered:
    """Read all segments. Raises OSError, and WalError if they can't be used.

    `min_end` is the segment and offset at which the log ended, if its node was stopped cleanly.
    """
    recovered = Recovered()
    file_names = disk.names()
    for file in _find_segments(file_names):
        _recover_segment(disk, file, seed, recovered)

    if min_end is not None:
        _check_end(disk, recovered.end, min_end)
    state = recovered.state
    if not state.segments and SNAPSHOT in file_names:
        raise WalError(
            f"the journal in {disk.path} is missing, and with it whom this member voted for,"
            f" though {SNAPSHOT} is there. {REPLACE_HINT}."
        )
    state.commit_index = min(state.commit_index, state.last_index)
    return recovered


def _recover_segment(disk: Disk, file: _SegmentFile, seed: int, recovered: Recovered) -> None:
    """Check the next segment, and add it to `recovered`."""
    name = file.name
    if not file.is_oldest and file.first_sequence != recovered.next_sequence:
        missing = f"{segment_name(recovered.next_sequence)} should come before it and is missing"
        raise damaged(disk, name, 0, missing)

    segment = scan(disk, name, file.first_sequence, seed)
    if _has_lost_synced_data(file, segment):
        raise damaged(disk, name, segment.end, "what had been synced there can't be read")

    if not segment.bodies:  # rule 2
        lacks_earlier_segments = file.is_oldest and file.first_sequence != 1
        if lacks_earlier_segments or segment.size > MAX_INCOMPLETE_BYTES:
            raise damaged(disk, name, 0, "it is another disk's, or its first record is damaged")
        recovered.incomplete = name
        return

    if segment.tail is Tail.TORN:
        recovered.torn = TornTail(name, keep=segment.end, lose=segment.size - segment.end)
    _replay(disk, file, segment, recovered)
    recovered.end = (name, segment.end)


def _has_lost_synced_data(file: _SegmentFile, segment: SegmentScan) -> bool:
    """Return whether the invalid end of a segment is corruption, and no torn write (rule 1)."""
    if segment.tail is Tail.TORN:
        return not file.is_newest
    return segment.tail is Tail.DAMAGE


def _check_end(disk: Disk, end: tuple[str, int], min_end: tuple[str, int]) -> None:
    """Refuse a log that ends earlier than it did when its node was stopped."""
    if end >= min_end:  # segment names sort in the order of the log
        return
    name, offset = end
    expected_name, _ = min_end
    if name != expected_name:
        offset = 0
    raise damaged(
        disk, expected_name, offset, "it was whole when the node stopped, and is no longer"
    )


def _replay(disk: Disk, file: _SegmentFile, segment: SegmentScan, recovered: Recovered) -> None:
    """Apply a segment's records. Raises WalError if one contradicts the earlier ones."""
    name = file.name
    begin = segment.bodies[0]
    if not isinstance(begin, Begin):
        raise damaged(
            disk, name, SEGMENT_HEADER_BYTES, "it begins with another record than it must"
        )

    sequence = file.first_sequence
    try:
        recovered.state.begin(name, begin)
        recovered.last_content = sequence
        for body in segment.bodies[1:]:
            sequence += 1
            recovered.state.apply(body)
            if not isinstance(body, Commit | Mark):
                recovered.last_content = sequence
    except ValueError as error:
        raise damaged(disk, name, segment.end, f"record {sequence} is wrong: {error}") from None

    recovered.next_sequence = sequence + 1
    recovered.records += len(segment.bodies)
    recovered.durable = segment.durable


@dataclass(slots=True)
class Salvaged:
    """The intact prefix of a log."""

    log: LogState = field(default_factory=LogState)
    damage: str = ""
    """Why the rest cannot be read; empty if the log is complete."""


def salvage(disk: Disk, seed: int) -> Salvaged:
    """Read the segments in order until one is damaged. Raises OSError."""
    salvaged = Salvaged()
    files = _find_segments(disk.names())
    if not files:
        salvaged.damage = f"the log in {disk.path} is missing"
        return salvaged

    next_sequence = files[0].first_sequence
    for file in files:
        if file.first_sequence != next_sequence:
            salvaged.damage = f"what comes before {file.name} is missing"
            break
        try:
            segment = scan(disk, file.name, file.first_sequence, seed)
            _replay_records(salvaged.log, file.name, segment.bodies)
        except WalError as error:  # its message names the file
            salvaged.damage = str(error)
            break
        except ValueError as error:
            salvaged.damage = f"{file.name}: {error}"
            break
        next_sequence += len(segment.bodies)

        was_being_created = (
            file.is_newest and not file.is_oldest and segment.size <= MAX_INCOMPLETE_BYTES
        )
        has_lost_its_start = not segment.bodies and not was_being_created
        if _has_lost_synced_data(file, segment) or has_lost_its_start:
            salvaged.damage = f"{file.name} is damaged at offset {segment.end}"
            break
    return salvaged


def _replay_records(log: LogState, name: str, bodies: Sequence[Body]) -> None:
    """Apply a segment's records. Raises ValueError at the first that contradicts the others."""
    if not bodies:
        return  # the segment was being created, or its start is damaged
    begin, *others = bodies
    if not isinstance(begin, Begin):
        raise ValueError("it begins with another record than it must")  # noqa: TRY004 - bad data
    log.begin(name, begin)
    for body in others:
        log.apply(body)
