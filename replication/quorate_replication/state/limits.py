"""Limits of the state, and the constants that a snapshot's writer and reader share.

Input that exceeds a limit is rejected, never truncated.

The numbers of entries per record are part of the format, because replicas compare digests.
"""

from collections.abc import Iterable, Iterator
from itertools import islice
from typing import TypeVar

from quorate_counting import definition
from quorate_proto.internal import snapshot_pb2 as pb
from quorate_proto.signing import electorate
from quorate_record import action_types, meetings

MAX_NAME_BYTES = 256
"""UTF-8 length of any name: of a voter, a group, an election, a choice or a node."""

MAX_REQUEST_ID_BYTES = 64
"""A request id has 1 to this many bytes (the native API asks clients for at least 16)."""

PUBLIC_KEY_BYTES = 32
"""A raw Ed25519 public key (RFC 8032)."""

MAX_GROUPS = action_types.MAX_GROUPS
MAX_CHOICES = 200
MAX_BALLOT_PAPER_BYTES = 16 << 10
"""An election's name, groups and choices together, as UTF-8."""

MAX_ELECTIONS = 10_000
"""Includes closed elections, because results are kept for ever."""
MAX_TEXT_BYTES = 32 << 20
"""All ballot papers and definitions together."""
QUOTA_DIVISOR = 8
"""One creator may hold at most an eighth of `MAX_ELECTIONS` and `MAX_TEXT_BYTES` (see `quotas`)."""
MAX_OPEN_PER_CREATOR = 500

MAX_EXTENSIONS = 20
MAX_LATE_REQUESTS = 8
"""How many late requests are remembered for a voter (`Election.late`). After that, all are late."""

MAX_DEFINITION_BYTES = definition.MAX_DEFINITION_BYTES

MAX_ANNOUNCEMENT_BYTES = 160 << 10
"""A sealed election's definition, plus the signed documents of seven trustees."""
MAX_ADOPTION_BYTES = 224 << 10
"""The most that a restored election may take over from the old cluster's record: about 700 rows.

Its files do not count. It must fit into a log entry. See `commands/restored.py`.
"""
MAX_DRAFTS = 100
MAX_SETS = 1000

MAX_MEETINGS = 1000
MAX_MEETINGS_BYTES = 128 << 20
"""All meetings with their drafts, entitled sets and journals."""
MAX_MEETING_VOTES = meetings.MAX_MEETING_VOTES
MAX_AGENDA_BYTES = 1 << 20
"""The drafts of one meeting, which one response holds."""
MAX_PRESENT = 10_000
"""Members present at one meeting, and likewise its proxies. An entitled set must fit one record."""
MAX_EVENTS = 100_000
"""Changes of one meeting's attendance. After that, members can only leave."""
MAX_OWN_CHECK_INS = 50
"""One member's own arrivals and departures, so that nobody can fill the journal."""

MAX_KEPT_RESULT_BYTES = 224 << 10
"""A deleted election's result, compressed. It must fit into one log entry."""
MAX_RESULT_BYTES = 16 << 20
"""That result, decompressed."""

MAX_REPLACED_BALLOTS = 15
"""For one voter in one election. After that, the last ballot stands."""

MAX_AUDIT_ROWS = 200_000
MAX_AUDIT_LOG_BYTES = 96 << 20
"""A row takes about 550 bytes of memory."""
MAX_OBJECT_BYTES = action_types.MAX_OBJECT_BYTES
"""The JSON object of an action or a note in the audit log."""

MAX_SEALED_OBJECT_BYTES = action_types.MAX_SEALED_OBJECT_BYTES
"""The object of an action on a sealed election. A snapshot record must hold 64 such rows."""

MAX_REASON_BYTES = action_types.MAX_REASON_BYTES

MAX_WITHDRAWALS = 10_000
"""The latest withdrawals are remembered, so that their requests can be repeated."""

MAX_REMOVALS = 200
MAX_REMOVED_CODES = 400_000
"""The removals that are kept, and the codes in all of them. One removal fits a snapshot record."""

MAX_ELECTIONS_V1 = 10_000
MAX_EXTENSIONS_V1 = 100
"""These two apply to batches of format 1."""

MAX_ROLL_NAMES = 2_000_000
"""Names that were ever on the roll, unregistered ones included."""

MAX_WEIGHT = 1_000_000

MAX_ROLL_BATCH = 1000
"""Changes that a registrar signs at once."""
MAX_ROLL_LOG_BYTES = 384 << 20
"""The signed roll's log, and likewise all electorates' logs. A million voters take 240 MiB."""
MAX_ENTRIES = electorate.MAX_ENTRIES
"""Entries of all electorates together. Deleting an election frees its entries."""
MAX_WAITING_ELECTORATES = 20
"""Electorates for which no election has been announced yet."""
MAX_OWN_KEYS_BYTES = 64 << 20
"""The part of the roll's log that voters' own key replacements may take."""
MAX_KEY_PAIRS = 16
"""Key replacements by a voter stop at this pair. The limit does not bind a registrar."""
MAX_SIGNERS = 1000
MAX_CERTIFICATE_BYTES = 16 << 10
MAX_ROLES = 8

MAX_REMEMBERED_REQUESTS = 16
"""The latest changes of a registration are remembered, so that their requests can be repeated."""

MAX_PAGE_BYTES = 63 << 10
"""One page of a list, which stays within 64 KiB with its frame."""
MAX_SCANNED = 1001
"""Records that are scanned for one page of a list."""

MAX_MEMBERS = 15
"""Nodes whose readings make the cluster clock."""

EARLIEST_US = -62_135_596_800_000_000
"""0001-01-01T00:00:00Z in microseconds since 1970, as in google.protobuf.Timestamp."""

LATEST_US = 253_402_300_799_999_999
"""9999-12-31T23:59:59.999999Z in microseconds since 1970."""


def is_name(text: str) -> bool:
    """Return whether `text` is a valid name: any UTF-8, not empty and not too long."""
    return 0 < len(text.encode()) <= MAX_NAME_BYTES


def is_time(time_us: int) -> bool:
    """Return whether microseconds since 1970 UTC lie in the years 1 to 9999."""
    return EARLIEST_US <= time_us <= LATEST_US


SNAPSHOT_VERSION = 10
"""The newest version of snapshots that this code reads and writes."""
PARTICIPANTS_PER_RECORD = 1000
"""Voters, or similar small entries, in one snapshot record."""
ANSWERED_PER_RECORD = 100
"""Voters with their answers in one snapshot record. One voter's answers may take 16 KiB."""
SEALED_PER_RECORD = 100
"""Sealed ballots in one snapshot record. One may take 4.5 kB."""

T = TypeVar("T")


class SnapshotError(ValueError):
    """The snapshot is damaged, incomplete or of an unknown version."""


def late_chunk(requests_by_voter: Iterable[tuple[str, tuple[bytes, ...]]]) -> pb.LateChunk:
    """Return a snapshot chunk of voters, each with their late or replaced requests' ids."""
    voters = (pb.LateVoter(voter_name=name, request_ids=ids) for name, ids in requests_by_voter)
    return pb.LateChunk(voters=voters)


def batched(entries: Iterator[T], size: int) -> Iterator[list[T]]:
    """Yield the entries in lists of at most `size`."""
    while batch := list(islice(entries, size)):
        yield batch
