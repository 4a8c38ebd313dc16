"""Read-only recovery of the write-ahead log from its segments.

Rule 1: only the newest segment may have a torn tail. Older ones were synced before it was created,
so damage in them, or a gap between segments, is corruption.
Rule 2: a newest segment without a header and first record was being created at the crash, and is
empty. But if it is longer than those, or is the only segment and not the log's first, it held data.
Rule 3: corruption is refused, because continuing without an acknowledged entry could lose or repeat
commands. Only `salvage` reads up to the damage: no node continues from its result.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field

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
"""The command of a sentinel: only its type byte."""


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
    when a segment began, all older segments can be removed. `Begin` gives the sentinel.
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
        if not self.segments:
            self.term = body.vote.term
            self.voted_for = body.vote.voted_for
            self.commit_index = body.commit_index
            if body.last_index:
                self._start_at(body.last_index, body.last_term)
        elif self.rewinds and not self.log and body.last_index:
            # Truncated into a removed segment, and a crash kept this one from being removed too.
            self._start_at(body.last_index, body.last_term)
        elif (body.last_index, body.last_term) != (self.last_index, self.last_term):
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
        """Forget the entries before one that the log holds; it is in a snapshot from now on."""
        if self.term_at(index) is None:
            raise ValueError(
                f"can't cut to entry {index}: the log is {self.first_index} to {self.last_index}"
            )
        dropped = index - self.first_index
        self.content_bytes -= sum(len(entry.command) for entry in self.log[:dropped])
        del self.log[:dropped]
        self.floor = max(self.floor, index)
        self.commit_index = max(self.commit_index, index)

    def segments_covered_by(self, index: int) -> int:
        """Return how many of the oldest segments a snapshot up to `index` makes unnecessary."""
        starts = enumerate(segment.first_index for segment in self.segments)
        return max((position for position, first in starts if first <= index + 1), default=0)

    def _append(self, entry: Entry) -> None:
        if entry.index < 1 or (self.log and entry.index != self.last_index + 1):
            raise ValueError(f"entry {entry.index} can't follow entry {self.last_index}")
        if entry.term < self.last_term:
            raise ValueError(f"entry {entry.index} is of an older term than the one before")
        self.log.append(entry)
        self.content_bytes += len(entry.command)

    def _truncate(self, index: int) -> None:
        kept = max(0, index - self.first_index)
        self.content_bytes -= sum(len(entry.command) for entry in self.log[kept:])
        del self.log[kept:]
        if not self.log:
            self.floor = 0

    def _start_at(self, index: int, term: int) -> None:
        self.log[:] = [Entry(NO_OP, index, term)]
        self.content_bytes = len(NO_OP)
        self.floor = index


MAX_INCOMPLETE_BYTES = 512
"""Exceeds a header and a first record, so a longer segment was not just being created."""


@dataclass(frozen=True, slots=True)
class TornTail:
    """The end of the newest segment that must be truncated. Sizes are in bytes."""

    name: str
    keep: int
    lose: int


@dataclass(slots=True)
class Recovered:
    """A log as it is on disk."""

    state: LogState = field(default_factory=LogState)
    records: int = 0
    next_sequence: int = 1
    durable: int = 0
    """The `durable` field of the last record."""
    last_content: int = 0
    """The last record whose loss would matter."""
    torn: TornTail | None = None
    incomplete: str | None = None
    """A newest segment that is to be removed."""
    end: tuple[str, int] = ("", 0)
    """The newest non-empty segment, and the end of its valid records."""


def recover(disk: Disk, seed: int = 0, min_end: tuple[str, int] | None = None) -> Recovered:
    """Read all segments. Raises OSError, and WalError if they can't be used.

    `min_end` is where the log ended when its node was stopped, if it was.
    """
    found = Recovered()
    names = disk.names()
    numbered = [(first, name) for name in names if (first := first_sequence(name))]
    for position, (first, name) in enumerate(numbered):
        newest = position == len(numbered) - 1
        if position and first != found.next_sequence:
            missing = f"{segment_name(found.next_sequence)} should come before it and is missing"
            raise damaged(disk, name, 0, missing)
        segment = scan(disk, name, first, seed)
        if segment.tail is Tail.DAMAGE or (segment.tail is Tail.TORN and not newest):
            raise damaged(disk, name, segment.end, "what had been synced there can't be read")
        if not segment.bodies:
            if (not position and first != 1) or segment.size > MAX_INCOMPLETE_BYTES:
                raise damaged(disk, name, 0, "it is another disk's, or its first record is damaged")
            found.incomplete = name
        else:
            if segment.tail is Tail.TORN:
                found.torn = TornTail(name, segment.end, segment.size - segment.end)
            _replay(disk, name, segment, found)
            found.end = (name, segment.end)
    if min_end is not None and found.end < min_end:  # names sort as they follow one another
        name, offset = found.end if found.end[0] == min_end[0] else (min_end[0], 0)
        raise damaged(disk, name, offset, "it was whole when the node stopped, and is no longer")
    state = found.state
    if not state.segments and SNAPSHOT in names:
        raise WalError(
            f"the journal in {disk.path} is missing, and with it whom this member voted for,"
            f" though {SNAPSHOT} is there. {REPLACE_HINT}."
        )
    state.commit_index = min(state.commit_index, state.last_index)
    return found


def _replay(disk: Disk, name: str, segment: SegmentScan, found: Recovered) -> None:
    first = segment.bodies[0]
    if not isinstance(first, Begin):
        raise damaged(
            disk, name, SEGMENT_HEADER_BYTES, "it begins with another record than it must"
        )
    number = first_sequence(name) or 0
    try:
        found.state.begin(name, first)
        found.last_content = number
        for body in segment.bodies[1:]:
            number += 1
            found.state.apply(body)
            if not isinstance(body, Commit | Mark):
                found.last_content = number
    except ValueError as error:
        raise damaged(disk, name, segment.end, f"record {number} is wrong: {error}") from None
    found.next_sequence = number + 1
    found.records += len(segment.bodies)
    found.durable = segment.durable


@dataclass(slots=True)
class Salvaged:
    """The intact prefix of a log."""

    log: LogState = field(default_factory=LogState)
    damage: str = ""
    """Why the rest cannot be read; empty if the log is complete."""


def salvage(disk: Disk, seed: int) -> Salvaged:
    """Read the segments in order until one is damaged. Raises OSError."""
    found = Salvaged()
    numbered = [(first, name) for name in disk.names() if (first := first_sequence(name))]
    if not numbered:
        found.damage = f"the log in {disk.path} is missing"
        return found
    next_sequence = numbered[0][0]
    for position, (first, name) in enumerate(numbered):
        newest = position == len(numbered) - 1
        if first != next_sequence:
            found.damage = f"what comes before {name} is missing"
            break
        try:
            segment = scan(disk, name, first, seed)
            _replay_records(found.log, name, segment.bodies)
        except ValueError as error:  # a WalError, too
            found.damage = str(error) if isinstance(error, WalError) else f"{name}: {error}"
            break
        next_sequence += len(segment.bodies)
        incomplete = newest and position and segment.size <= MAX_INCOMPLETE_BYTES
        torn = segment.tail is Tail.TORN and not newest
        if segment.tail is Tail.DAMAGE or torn or not (segment.bodies or incomplete):
            found.damage = f"{name} is damaged at offset {segment.end}"
            break
    return found


def _replay_records(log: LogState, name: str, bodies: Sequence[Body]) -> None:
    if not bodies:
        return  # one that was being made, or whose beginning is damaged
    begin, *others = bodies
    if not isinstance(begin, Begin):
        raise ValueError("it begins with another record than it must")  # noqa: TRY004 - not a caller's
    log.begin(name, begin)
    for body in others:
        log.apply(body)
