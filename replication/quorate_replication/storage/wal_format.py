"""The on-disk format of the write-ahead log: records and segments, little-endian.

A record is: magic (4 bytes), CRC-32C of the rest, payload length (u32), sequence number (u64),
`durable` (u64), type (u8), payload.

Rule 1: sequence numbers start at 1 and increase by one across all segments.
Rule 2: `durable` is the highest sequence number known to be synced when the record was written. So
a valid record proves that damage up to that number is corruption, not an unfinished write.
Rule 3: the CRC is seeded with the incarnation, the disk's random id, which only members know. So a
client cannot embed bytes in a command that would pass for a record.

A segment `journal-%020d` is named after its first sequence number. It holds: magic (8 bytes),
format version (u32), first sequence number (u64), their CRC-32C, then records.

Valid data ends at the first invalid record. The rest is either a torn write that was never
acknowledged (a power cut may keep any part of it, or zeros) or corruption. `proves_durable`
decides.
"""

import enum
import re
from dataclasses import dataclass
from struct import Struct
from struct import error as StructError  # noqa: N812 - it is a class
from typing import NamedTuple

from google_crc32c import extend
from google_crc32c import value as crc32c

from quorate_replication.storage.disk import REPLACE_HINT, Disk, read_whole
from quorate_replication.transport.messages import Entry

MAGIC = b"\xffQr\xfe"
MAX_COMMAND_BYTES = 1 << 20
MAX_PAYLOAD_BYTES = MAX_COMMAND_BYTES + 16
"""An entry's command, its index and its term."""
MAX_NAME_BYTES = 255
MAX_CHECKED_BYTES = 32 << 30
"""The limit of one `proves_durable` search. The ballots of one torn write cannot reach it."""

_PREFIX = Struct("<4sI")  # magic, CRC
_FIELDS = Struct("<IQQB")  # length, sequence, durable, type
HEADER_BYTES = _PREFIX.size + _FIELDS.size
_HEADER = Struct("<4sIIQQB")  # both together
_INDEX = Struct("<Q")
_INDEX_TERM = Struct("<QQ")
_VOTE = Struct("<QB")  # term, whether a name follows
_BEGIN = Struct("<QQQ")  # last index, last term, commit index; then a vote


@dataclass(frozen=True, slots=True)
class Truncate:
    """The log's entries from `index` on are gone."""

    index: int


@dataclass(frozen=True, slots=True)
class SaveVote:
    """The current term, and this member's vote in it."""

    term: int
    voted_for: str | None


@dataclass(frozen=True, slots=True)
class Commit:
    """A hint: entries up to `index` are committed."""

    index: int


@dataclass(frozen=True, slots=True)
class Reset:
    """The whole log is replaced by a snapshot that ends with this entry."""

    index: int
    term: int


@dataclass(frozen=True, slots=True)
class Begin:
    """The first record of a segment. It holds the state needed to delete older segments."""

    last_index: int
    """The log's last index when the segment began, or 0."""
    last_term: int
    commit_index: int
    vote: SaveVote


@dataclass(frozen=True, slots=True)
class Mark:
    """A record without a payload. Its `durable` field proves that earlier records were synced."""


Body = Entry | Truncate | SaveVote | Commit | Reset | Begin | Mark
"""The content of a record."""


class RecordType(enum.IntEnum):
    """The type byte."""

    ENTRY = 1
    TRUNCATE = 2
    VOTE = 3
    COMMIT = 4
    RESET = 5
    BEGIN = 6
    MARK = 7


class Frame(NamedTuple):
    """A record with a valid CRC. Its payload lies between the offsets `start` and `end`."""

    sequence: int
    durable: int
    kind: int
    start: int
    end: int


def crc_seed(key: bytes) -> int:
    """Return the initial value of a member's checksums (rule 3)."""
    return crc32c(key)


def encode(body: Body, sequence: int, durable: int, seed: int = 0) -> bytes:
    """Return a record's bytes. Raises ValueError if it is too large."""
    kind, payload = _encode_payload(body)
    if len(payload) > MAX_PAYLOAD_BYTES:
        raise ValueError(f"a record of {len(payload)} bytes, {MAX_PAYLOAD_BYTES} are the limit")
    covered = _FIELDS.pack(len(payload), sequence, durable, kind) + payload
    return _PREFIX.pack(MAGIC, extend(seed, covered)) + covered


def frame_at(data: bytes, offset: int, seed: int = 0) -> Frame | None:
    """Return the valid record at `offset`, or None."""
    start = offset + HEADER_BYTES
    if start > len(data):
        return None
    magic, crc, length, sequence, durable, kind = _HEADER.unpack_from(data, offset)
    end = start + length
    if magic != MAGIC or length > MAX_PAYLOAD_BYTES or end > len(data):
        return None
    if extend(seed, data[offset + _PREFIX.size : end]) != crc:
        return None
    return Frame(sequence, durable, kind, start, end)


def proves_durable(data: bytes, offset: int, sequence: int, seed: int = 0) -> bool:
    """Return whether any valid record from `offset` on proves that record `sequence` was synced.

    The bytes before such a record may be damaged, so the search goes by the magic bytes. Only a
    plausible header is checksummed. The search ends after `MAX_CHECKED_BYTES`, which takes some
    seconds, and that counts as proof: no torn write of ours has so many plausible headers.
    """
    budget = MAX_CHECKED_BYTES
    start = data.find(MAGIC, offset)
    while 0 <= start <= len(data) - HEADER_BYTES:
        _, _, length, record_sequence, durable, _ = _HEADER.unpack_from(data, start)
        fits = length <= MAX_PAYLOAD_BYTES and start + HEADER_BYTES + length <= len(data)
        # A record can vouch only for records before itself.
        claims_durable = sequence <= durable < record_sequence
        if fits and claims_durable:
            budget -= HEADER_BYTES + length
            if budget < 0 or frame_at(data, start, seed) is not None:
                return True
        start = data.find(MAGIC, start + 1)
    return False


def decode(data: bytes, frame: Frame) -> Body:
    """Decode a record. Raises ValueError if this program never writes such a record."""
    payload = data[frame.start : frame.end]
    try:
        if frame.kind == RecordType.ENTRY:
            index, term = _INDEX_TERM.unpack_from(payload)
            return Entry(payload[_INDEX_TERM.size :], index, term)
        return _decode_control_record(frame.kind, payload)
    except (StructError, UnicodeDecodeError):
        raise ValueError(f"a record of type {frame.kind} has a payload of no known form") from None


def _decode_control_record(kind: int, payload: bytes) -> Body:
    """Decode any record but a log entry."""
    match kind:
        case RecordType.TRUNCATE:
            return Truncate(*_INDEX.unpack(payload))
        case RecordType.VOTE:
            return _decode_vote(payload)
        case RecordType.COMMIT:
            return Commit(*_INDEX.unpack(payload))
        case RecordType.RESET:
            return Reset(*_INDEX_TERM.unpack(payload))
        case RecordType.BEGIN:
            last_index, last_term, commit_index = _BEGIN.unpack_from(payload)
            vote = _decode_vote(payload[_BEGIN.size :])
            return Begin(last_index, last_term, commit_index, vote)
        case RecordType.MARK if not payload:
            return Mark()
        case _:
            raise ValueError(f"a record of unknown type {kind}; is this program too old?")


def _encode_payload(body: Body) -> tuple[int, bytes]:
    """Return a record's type and payload."""
    match body:
        case Entry(command, index, term):
            return RecordType.ENTRY, _INDEX_TERM.pack(index, term) + command
        case Truncate(index):
            return RecordType.TRUNCATE, _INDEX.pack(index)
        case SaveVote():
            return RecordType.VOTE, _encode_vote(body)
        case Commit(index):
            return RecordType.COMMIT, _INDEX.pack(index)
        case Reset(index, term):
            return RecordType.RESET, _INDEX_TERM.pack(index, term)
        case Begin(last_index, last_term, commit_index, vote):
            fields = _BEGIN.pack(last_index, last_term, commit_index)
            return RecordType.BEGIN, fields + _encode_vote(vote)
        case Mark():
            return RecordType.MARK, b""


def _encode_vote(vote: SaveVote) -> bytes:
    name = (vote.voted_for or "").encode()
    if len(name) > MAX_NAME_BYTES:
        raise ValueError(f"a member's name of {len(name)} bytes, {MAX_NAME_BYTES} are the limit")
    return _VOTE.pack(vote.term, vote.voted_for is not None) + name


def _decode_vote(payload: bytes) -> SaveVote:
    term, has_name = _VOTE.unpack_from(payload)
    name = payload[_VOTE.size :].decode()
    return SaveVote(term, name if has_name else None)


FORMAT_VERSION = 1
MAX_SEGMENT_BYTES = 1 << 30
_SEGMENT_MAGIC = b"QUORJRNL"
_SEGMENT_FIELDS = Struct("<8sIQ")
_CRC = Struct("<I")
SEGMENT_HEADER_BYTES = _SEGMENT_FIELDS.size + _CRC.size
_SEGMENT_NAME = re.compile(r"journal-([0-9]{20})")


class WalError(ValueError):
    """The write-ahead log is unusable."""


def damaged(disk: Disk, name: str, offset: int, problem: str) -> WalError:
    """Return the error for damage at an offset of a file."""
    return WalError(f"{disk.path}/{name} is damaged at offset {offset}: {problem}. {REPLACE_HINT}.")


class Tail(enum.Enum):
    """The state of the bytes after a segment's valid records."""

    NOTHING = enum.auto()
    TORN = enum.auto()
    """A write that was cut short: nothing proves that it was ever synced."""
    DAMAGE = enum.auto()
    """A later record proves that it had been synced."""


@dataclass(frozen=True, slots=True)
class SegmentScan:
    """The result of reading one segment."""

    bodies: list[Body]
    """The valid records, in sequence order."""
    durable: int
    """The `durable` field of the last valid record."""
    end: int
    """The file offset after the last valid record."""
    size: int
    """The file size."""
    tail: Tail


def segment_name(first_sequence: int) -> str:
    """Return the name of the segment whose first record has this sequence number."""
    return f"journal-{first_sequence:020}"


def first_sequence(name: str) -> int | None:
    """Return a segment's first sequence number, or None if `name` is not a segment's."""
    match = _SEGMENT_NAME.fullmatch(name)
    return int(match[1]) if match else None


def encode_header(first: int) -> bytes:
    """Return the header of a segment file. `first` is its first sequence number."""
    fields = _SEGMENT_FIELDS.pack(_SEGMENT_MAGIC, FORMAT_VERSION, first)
    return fields + _CRC.pack(crc32c(fields))


def scan(disk: Disk, name: str, first: int, seed: int = 0) -> SegmentScan:
    """Read a segment and check every record. `first` is the sequence number in its name.

    Raises:
        WalError: for a fault that no torn write explains: another format version, another
            segment under this name, or a record that this program never writes.
        OSError: the file cannot be read.
    """
    try:
        data = read_whole(disk, name, MAX_SEGMENT_BYTES)
    except ValueError as error:
        raise WalError(f"{error}. {REPLACE_HINT}.") from None

    bodies: list[Body] = []
    durable = 0
    end = 0
    if _header_is_valid(disk, name, data, first):
        end = SEGMENT_HEADER_BYTES
        while frame := frame_at(data, end, seed):
            if frame.sequence != first + len(bodies):  # rule 1
                break
            try:
                bodies.append(decode(data, frame))
            except ValueError as error:
                raise damaged(disk, name, end, str(error)) from None
            durable = frame.durable
            end = frame.end

    next_sequence = first + len(bodies)
    if end == len(data) and bodies:
        tail = Tail.NOTHING
    elif proves_durable(data, end, next_sequence, seed):
        tail = Tail.DAMAGE
    else:
        tail = Tail.TORN
    return SegmentScan(bodies, durable, end, len(data), tail)


def _header_is_valid(disk: Disk, name: str, data: bytes, first: int) -> bool:
    """Return False for a torn or damaged header. Raises WalError for another file's valid one."""
    if len(data) < SEGMENT_HEADER_BYTES:
        return False
    magic, version, stored_first = _SEGMENT_FIELDS.unpack_from(data)
    (crc,) = _CRC.unpack_from(data, _SEGMENT_FIELDS.size)
    if magic != _SEGMENT_MAGIC or crc32c(data[: _SEGMENT_FIELDS.size]) != crc:
        return False
    if version != FORMAT_VERSION:
        raise WalError(
            f"{disk.path}/{name} has format version {version}, which is newer than this program"
            f" (it knows {FORMAT_VERSION}); update it."
        )
    if stored_first != first:
        raise damaged(disk, name, 0, f"it is the segment {segment_name(stored_first)}, renamed")
    return True
