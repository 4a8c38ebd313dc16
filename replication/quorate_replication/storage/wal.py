"""The write-ahead log: Raft's log, term and vote, append-only and checksummed.

Its files and user-facing messages call it the journal. Every change is a *record*, appended to the
newest of a series of files, the *segments* (`wal_format`). The entries are also kept in memory.

A crash during a write may leave a *torn tail*: a last record that is incomplete. It was never
acknowledged, so it is cut off at the next start. Damage to a synced record must be refused instead.
To tell the two apart, each record states how far the log was synced when it was written.

Rule 1: a write is durable only once `sync` has returned.
Rule 2: a file is changed only by appending, and by truncating a torn tail when it is opened.
Rule 3: the files alone always determine the log, whichever unsynced bytes and whichever last
unsynced creation or removal reached the disk.
Rule 4: after a disk error the files' content is unknown, and the log refuses any use.

No record vouches for the last sync until another one follows, so damage there looks like a torn
tail. `mark` writes a record for that purpose. It is called once a second and at close.

Segments are not preallocated. That would need writes in place, and make every tail look torn.
"""

from collections.abc import Generator
from contextlib import contextmanager

from quorate_replication.errors import DiskFailure, FailStop, disk_failure
from quorate_replication.storage.disk import REPLACE_HINT, AppendFile, Disk
from quorate_replication.storage.wal_format import (
    Begin,
    Body,
    Commit,
    Mark,
    Reset,
    SaveVote,
    Truncate,
    WalError,
    crc_seed,
    encode,
    encode_header,
    segment_name,
)
from quorate_replication.storage.wal_recovery import Recovered, recover
from quorate_replication.transport.messages import Entry


class SegmentWriter:
    """Numbers and buffers records, appends them to the newest segment, and rotates segments."""

    def __init__(self, disk: Disk, recovered: Recovered, seed: int) -> None:
        self._disk = disk
        self._seed = seed
        self._next_sequence = recovered.next_sequence
        self._synced_sequence = recovered.next_sequence - 1
        self._proven_sequence = recovered.durable
        """The `durable` field of the last record: how far a reader can tell that it was synced."""
        self._last_content = recovered.last_content
        """The sequence number of the last record whose loss would matter."""
        self._buffer = bytearray()
        self._name = ""
        self._file: AppendFile | None = None
        self._failure: str | None = None  # the message of the first disk error (rule 4)

    @property
    def dirty(self) -> bool:
        """Whether records wait for a flush."""
        return bool(self._buffer)

    @property
    def size(self) -> int:
        """The size of the newest segment's file, in bytes."""
        return 0 if self._file is None else self._file.size

    @property
    def needs_mark(self) -> bool:
        """Whether a sync has happened that no record proves yet."""
        return not self._buffer and self._proven_sequence < self._last_content

    @property
    def usable(self) -> bool:
        """Whether it is open, and the disk has not failed."""
        return self._file is not None and self._failure is None

    def check_usable(self) -> None:
        """Raise DiskFailure after an error, ValueError after `close`."""
        if self._failure is not None:
            raise DiskFailure(self._failure)
        if self._file is None:
            raise ValueError("the journal is closed")

    def encode(self, body: Body) -> bytes:
        """Return the next record. Raises ValueError if it is too large."""
        self.check_usable()
        return encode(body, self._next_sequence, self._synced_sequence, self._seed)

    def add(self, body: Body, record: bytes) -> None:
        """Buffer the record that `encode` has just returned."""
        self._buffer += record
        if not isinstance(body, Commit | Mark):
            self._last_content = self._next_sequence
        self._proven_sequence = self._synced_sequence
        self._next_sequence += 1

    def reopen(self, name: str) -> None:
        """Open the existing newest segment. Raises OSError."""
        self._disk.rewrite(name, 0)  # what was read from it may be only in the system's cache
        self._file = self._disk.append_to(name)
        self._name = name

    def begin(self, body: Begin) -> str:
        """Create the next segment, durably, and return its name. Raises OSError.

        A crash in this method leaves a segment that `wal_recovery` reports as incomplete.
        """
        if self._file is not None:
            self._file.close()
        self._name = segment_name(self._next_sequence)
        self._file = self._disk.create(self._name)
        record = encode(body, self._next_sequence, self._synced_sequence, self._seed)
        self._file.append(encode_header(self._next_sequence) + record)
        self._file.sync()
        self._disk.sync_folder()

        self._last_content = self._next_sequence
        self._proven_sequence = self._synced_sequence
        self._synced_sequence = self._next_sequence
        self._next_sequence += 1
        return self._name

    def flush(self) -> None:
        """Write and sync the buffered records. Raises DiskFailure."""
        self.check_usable()
        buffer = self._buffer
        self._buffer = bytearray()
        if self._file is not None:
            action = "write to"
            try:  # cheaper than `guarded`, and every ballot comes here
                self._file.append(buffer)
                action = "sync"
                self._file.sync()
            except OSError as error:
                raise self._fail(action, self._name, error) from error
        self._synced_sequence = self._next_sequence - 1

    def next_name(self) -> str:
        """Return the next segment's file name."""
        return segment_name(self._next_sequence)

    def close(self) -> None:
        """Close the file."""
        if self._file is not None:
            self._file.close()
            self._file = None

    @contextmanager
    def guarded(self, action: str, name: str) -> Generator[None, None, None]:
        """Turn an OSError into DiskFailure, and refuse any further use."""
        try:
            yield
        except OSError as error:
            raise self._fail(action, name, error) from error

    def _fail(self, action: str, name: str, error: OSError) -> FailStop:
        failure = disk_failure(action, f"{self._disk.path}/{name}", error)
        self._failure = str(failure)
        return failure


SEGMENT_BYTES = 16 << 20


class WriteAheadLog:
    """The log, term, vote and commit index of one member."""

    def __init__(self, disk: Disk, recovered: Recovered, segment_bytes: int, seed: int) -> None:
        """Use `open`."""
        self._disk = disk
        self._state = recovered.state
        self._writer = SegmentWriter(disk, recovered, seed)
        self._segment_bytes = segment_bytes
        self._written_commit_index = recovered.state.commit_index  # the last one in a record

    @classmethod
    def open(
        cls,
        disk: Disk,
        *,
        key: bytes = b"",
        segment_bytes: int = SEGMENT_BYTES,
        must_exist: bool = False,
        min_end: tuple[str, int] | None = None,
    ) -> "WriteAheadLog":
        """Recover the existing log and continue it, or begin a new one.

        Args:
            disk: the data folder.
            key: seeds the checksums. It is the member's incarnation (`wal_format`, rule 3).
            segment_bytes: the size beyond which the log continues in a new segment.
            must_exist: refuse a folder without a log.
            min_end: what `close` returned when the node was stopped. Nothing before it can be a
                torn tail.

        Raises:
            WalError: acknowledged data is damaged, or the log is missing though it must exist.
            OSError: the disk failed.
        """
        seed = crc_seed(key)
        recovered = recover(disk, seed, min_end)
        if must_exist and not recovered.state.segments:
            raise WalError(f"the journal in {disk.path} is empty, but it was not. {REPLACE_HINT}.")

        if recovered.torn:
            disk.truncate(recovered.torn.name, recovered.torn.keep)
        if recovered.incomplete:
            disk.remove(recovered.incomplete)
        # The removal must be durable before anything is appended to the previous segment.
        disk.sync_folder()

        wal = cls(disk, recovered, segment_bytes, seed)
        if recovered.state.segments:
            wal._writer.reopen(recovered.state.segments[-1].name)
        else:
            wal._begin_segment()
        return wal

    # ------------------------------------------------------------------ queries

    @property
    def log(self) -> list[Entry]:
        """The entries. Do not change them.

        The first may be a sentinel, which must not be sent. It stands for an entry that a snapshot
        has replaced, and has only that entry's index and term.
        """
        return self._state.log

    @property
    def first_index(self) -> int:
        """The first index, or 1 if the log is empty."""
        return self._state.first_index

    @property
    def last_index(self) -> int:
        """The last index, or 0 if the log is empty."""
        return self._state.last_index

    @property
    def content_bytes(self) -> int:
        """The total size of the commands in the log."""
        return self._state.content_bytes

    @property
    def term(self) -> int:
        """The current term."""
        return self._state.term

    @property
    def voted_for(self) -> str | None:
        """The candidate that this member voted for in the current term."""
        return self._state.voted_for

    @property
    def commit_index(self) -> int:
        """The highest index known to be committed. After a restart it may lag."""
        return self._state.commit_index

    @property
    def rewinds(self) -> int:
        """The number of truncations and resets. The dropped entries stay in the segments."""
        return self._state.rewinds

    @property
    def dirty(self) -> bool:
        """Whether there is something to sync."""
        return self._writer.dirty

    def term_at(self, index: int) -> int | None:
        """Return an entry's term; None if the log doesn't hold it."""
        return self._state.term_at(index)

    # ------------------------------------------------------------------ changes

    def append(self, entry: Entry) -> None:
        """Append an entry. Raises ValueError if it can't follow, or is too large."""
        self._write(entry)

    def truncate_from(self, index: int) -> None:
        """Drop an entry and all after it. Raises FailStop if it is committed."""
        self._writer.check_usable()
        state = self._state
        committed = max(state.floor, state.commit_index, state.first_index - 1)
        if index <= committed:
            raise FailStop(
                f"entry {index} was to be dropped, but entries up to {committed} are committed"
            )
        if index <= self.last_index:
            self._write(Truncate(index))

    def reset(self, index: int, term: int) -> None:
        """Replace the log with a durable snapshot that ends with this entry. Raises DiskFailure."""
        self._write(Reset(index, term))
        self.compact(index)

    def compact(self, index: int) -> None:
        """Forget the entries before `index`: a snapshot that ends with it, or later, is on disk.

        Removes the segments that aren't needed any more. Raises ValueError if the log does not
        hold the entry, DiskFailure.
        """
        self._writer.check_usable()
        self._state.compact(index)
        self.remove_segments(index)

    def remove_segments(self, index: int) -> None:
        """Remove the segments that a durable snapshot up to `index` replaces. Raises DiskFailure.

        The log in memory keeps their entries.
        """
        segments = self._state.segments
        for _ in range(self._state.segments_covered_by(index)):
            self.sync()  # the records that make the segment unnecessary must be durable first
            with self._writer.guarded("remove", segments[0].name):
                self._disk.remove(segments[0].name)
                # Sync each removal: if only a newer one reached the disk, there would be a gap.
                self._disk.sync_folder()
            del segments[0]

    def save_vote(self, term: int, voted_for: str | None) -> None:
        """Set the current term and the vote in it; `sync` before anyone hears of it.

        Raises FailStop for an older term, or another vote in the same term.
        """
        self._writer.check_usable()
        if term == self.term and voted_for == self.voted_for:
            return
        is_second_vote = term == self.term and self.voted_for is not None
        if term < self.term or is_second_vote:
            raise FailStop(
                f"a vote for {voted_for} in term {term} was to replace the one for"
                f" {self.voted_for} in term {self.term}"
            )
        self._write(SaveVote(term, voted_for))

    def note_commit(self, index: int) -> None:
        """Note that entries up to `index` are committed; it is written with a later flush."""
        self._writer.check_usable()
        self._state.commit_index = max(self.commit_index, min(index, self.last_index))

    # ------------------------------------------------------------------ durability

    def mark(self) -> None:
        """Have the next `sync` record that the last flush is durable.

        This does nothing if that is already recorded, so an idle member writes nothing.
        """
        self._writer.check_usable()
        if self._written_commit_index != self.commit_index:
            self._write_commit()  # any record will do as a mark
        elif self._writer.needs_mark:
            self._write(Mark())

    def sync(self) -> None:
        """Make all changes durable with one write and one sync. Raises DiskFailure."""
        self._writer.check_usable()
        if not self.dirty:
            return
        if self._written_commit_index != self.commit_index:
            self._write_commit()
        self._writer.flush()
        if self._writer.size > self._segment_bytes:
            self.rotate()

    def rotate(self) -> None:
        """Sync, and continue in a new segment. Raises DiskFailure."""
        self.sync()
        with self._writer.guarded("begin", self._writer.next_name()):
            self._begin_segment()

    def close(self) -> tuple[str, int] | None:
        """Sync, mark and close the file. After a failure, only close it. Raises DiskFailure.

        Returns the newest segment and its durable length, or None after a failure.
        """
        try:
            if not self._writer.usable:
                return None
            self.sync()
            self.mark()  # it can vouch only for records that are synced already
            self.sync()
            return self._state.segments[-1].name, self._writer.size
        finally:
            self._writer.close()

    def _write(self, body: Body) -> None:
        # Encode first: a record that is too large must not change the state.
        record = self._writer.encode(body)
        self._state.apply(body)
        self._writer.add(body, record)

    def _write_commit(self) -> None:
        self._written_commit_index = self.commit_index
        self._write(Commit(self.commit_index))

    def _begin_segment(self) -> None:
        body = self._state.begin_record()
        name = self._writer.begin(body)
        self._state.begin(name, body)
        self._written_commit_index = body.commit_index
