"""The limits of a gRPC listener, each with its reason.

Together they keep a node well below 512 MB. A call costs about 20 kB, a TLS connection 30 kB.

`limits_for` gives each method its cost class and the size limit of its request. A method that the
tables below do not name counts as an ordinary write.
"""

from dataclasses import dataclass
from enum import Enum, auto

from quorate_common.attachments import MAX_ATTACHMENT_BYTES
from quorate_record.formats.definition import MAX_PADDED, MAX_TRUSTEES
from quorate_record.trustees.relay import MAX_OFFICER_BYTES
from quorate_record.trustees.relay_link import MAX_FILE_BYTES
from quorate_replication.state.limits import (
    MAX_CHOICES,
    MAX_DEFINITION_BYTES,
    MAX_GROUPS,
    MAX_OBJECT_BYTES,
)

HANDSHAKE_TIMEOUT_S = 5.0  # TLS and the first HTTP/2 frames
IDLE_TIMEOUT_S = 120.0  # clients reconnect by themselves
MAX_OFFICER_CONNECTIONS = 200  # only certificate holders get past the handshake
MAX_STREAMS = 100  # per connection; the client's gRPC queues further calls
# Each batch stream may hold 200 answers that its client does not read. A client has one or two.
MAX_BATCH_STREAMS = 100
MAX_BATCH_STREAMS_PER_ADDRESS = 50

MESSAGE_TIMEOUT_S = 5.0  # from a call's headers to its message
MAX_PENDING_READS = 250  # beyond it the oldest is evicted; each may hold a partial message
# If a read times out on a connection with more pending reads than this, the connection is closed.
MAX_PENDING_READS_PER_CONNECTION = 10
RESPONSE_TIMEOUT_S = 10.0  # to read a response; then the connection is closed
MAX_PENDING_RESPONSES = 1000
EVICTION_GRACE_S = 0.3  # protects a burst of ordinary calls from eviction
MAX_CALLS = 4000  # in any state; gRPC enforces it in case the other limits are not enough
MIN_DEADLINE_S = 0.001  # a call with less time left cannot finish in time
POLL_S = 0.1  # between two polls of the connections

MAX_MESSAGE_BYTES = 2048  # eight names of maximum length
# Holds an election's groups and choices, even if there are more of them than are allowed.
MAX_LARGE_MESSAGE_BYTES = 256 * 1024
# A valid vote is never longer than the largest definition, even with all its written names.
MAX_VOTE_BYTES = MAX_DEFINITION_BYTES + MAX_MESSAGE_BYTES
# A sealed ballot: the padded vote, 48 bytes for each trustee's layer of encryption, and 256 bytes
# for a key, a signature and the election hash.
MAX_SEALED_BYTES = MAX_PADDED + 48 * MAX_TRUSTEES + 256
MAX_UPLOAD_BYTES = 64 * 1024 + MAX_MESSAGE_BYTES  # one chunk of a streamed file
MAX_BATCH_BYTES = 64 * 1024  # up to 850 ballots; 400 delay other calls by about 10 ms
MAX_BATCH_BALLOTS = 1000  # more fit into a message only if they are incomplete
MAX_LIST_ITEMS = max(MAX_GROUPS, MAX_CHOICES)
MAX_NAME_BYTES = 256
SIGNATURE_BYTES = range(64, 1025)  # a login's signature: alone, or followed by the signed bytes
LARGE_RESPONSE_BYTES = 4096  # a larger response keeps its slot until it is delivered


class CostClass(Enum):
    """The cost of a method. Each class has its own slots, so none waits behind another."""

    LIGHT = auto()
    """Answered from memory."""
    LOGIN = auto()
    """Verifies signatures, and may contact the other members."""
    READING = auto()
    """Contacts the other members, and may have a large response."""
    LISTING = auto()
    """Returns a page of a list."""
    WRITING = auto()
    """Goes through the Raft log."""
    BATCH = auto()
    """Writes hundreds of ballots."""
    LARGE_WRITE = auto()
    """Writes hundreds of strings."""


# How many calls of each class run at once. LIGHT calls need no slot.
CONCURRENCY_LIMITS = {
    CostClass.LOGIN: 16,
    CostClass.READING: 200,
    CostClass.LISTING: 16,
    CostClass.WRITING: 2000,
    CostClass.BATCH: 100,
    CostClass.LARGE_WRITE: 50,
}
MAX_QUEUED = 500  # per cost class
QUEUE_TIMEOUT_S = 8.0  # below a call's timeout, so that the refusal still arrives


@dataclass(frozen=True, slots=True)
class MethodLimits:
    """The limits of one method."""

    kind: CostClass
    message_bytes: int = MAX_MESSAGE_BYTES
    truncates: bool = False
    """Whether oversized fields are truncated rather than refused; see `truncate_fields`."""


# The methods below are named without their service. These have the default size limit.
_METHODS_BY_COST = {
    CostClass.LOGIN: ("Authenticate", "Auth", "ReplaceMyKeys", "GetReadToken"),
    CostClass.READING: (
        "CheckBallot",
        "GetElection",
        "GetSealedElection",
        "GetResults",
        "GetResult",
        "GetNodeStatus",
        "GetClusterStatus",
        "GetCreators",
        "GetRetention",
        "GetRemoval",
        "GetRounds",
        "GetMyEntry",
        "GetMeeting",
        "GetMyMeeting",
        "CheckProxy",
        "GetRollHead",
        "GetVoter",
    ),
    CostClass.LISTING: (
        "GetSet",
        "ListDecisions",
        "ListElections",
        "ListElectorates",
        "ListMyElections",
        "ListRollLog",
        "ListActions",
        "ListDrafts",
        "ListFreezes",
        "ListHeldElections",
        "ListRestores",
        "GetDraft",
        "ListAnswers",
        "GetAttachment",
        "ListDocuments",
        "GetRelay",
        "GetEntitled",
        "ListAttendance",
        "ListPaperMarks",
        "ListWriteIns",
        "ListRollCall",
        "ListMeetings",
        "ReadRecords",
        "GetPublicRecord",
    ),
    CostClass.LIGHT: (
        "GetChallenge",
        "PreAuth",
        "Check",
        "List",
        "Watch",
        "WatchElection",
        "WatchElections",
        "FetchRecord",
        "FetchDocument",
        "ServerReflectionInfo",
    ),
}

_BALLOT_BATCH = MethodLimits(CostClass.BATCH, MAX_BATCH_BYTES)
_LARGE_WRITE = MethodLimits(CostClass.LARGE_WRITE, MAX_LARGE_MESSAGE_BYTES)
_TRUNCATED_WRITE = MethodLimits(CostClass.LARGE_WRITE, MAX_LARGE_MESSAGE_BYTES, truncates=True)
_UPLOAD = MethodLimits(CostClass.LIGHT, MAX_UPLOAD_BYTES)

# These methods have a size limit of their own. Where a request carries a file or a document,
# MAX_MESSAGE_BYTES is added for its other fields.
_LARGER_METHODS = {
    "CastBallot": MethodLimits(CostClass.WRITING, MAX_VOTE_BYTES),
    "CastSealedBallot": MethodLimits(CostClass.WRITING, MAX_SEALED_BYTES),
    "CastBallots": _BALLOT_BATCH,
    "BatchCastBallots": _BALLOT_BATCH,
    "CastSealedBallots": _BALLOT_BATCH,
    "BatchCastSealedBallots": _BALLOT_BATCH,
    "CreateElection": _TRUNCATED_WRITE,
    "FindSlips": _TRUNCATED_WRITE,
    "SetCreators": _TRUNCATED_WRITE,
    "PutRollBatch": _LARGE_WRITE,
    "PutVoterDetails": _LARGE_WRITE,
    "CommitRecords": _LARGE_WRITE,
    "PutCommitPart": _LARGE_WRITE,
    "Act": MethodLimits(
        CostClass.LARGE_WRITE, MAX_DEFINITION_BYTES + MAX_OBJECT_BYTES + MAX_MESSAGE_BYTES
    ),
    "PutAttachment": MethodLimits(CostClass.LARGE_WRITE, MAX_ATTACHMENT_BYTES + MAX_MESSAGE_BYTES),
    "PutRelay": MethodLimits(CostClass.LARGE_WRITE, MAX_OFFICER_BYTES + MAX_MESSAGE_BYTES),
    "PutRelayFile": MethodLimits(CostClass.LARGE_WRITE, MAX_FILE_BYTES + MAX_MESSAGE_BYTES),
    "PutNote": MethodLimits(CostClass.WRITING, MAX_OBJECT_BYTES + MAX_MESSAGE_BYTES),
    "PutOpening": _UPLOAD,
    "PutRecord": _UPLOAD,
    "PutDocument": _UPLOAD,
    "ListVoters": MethodLimits(CostClass.LISTING, MAX_LARGE_MESSAGE_BYTES),  # 1,000 names
    "CountWriteIns": MethodLimits(CostClass.LISTING, MAX_LARGE_MESSAGE_BYTES),
    "PlanErasure": MethodLimits(CostClass.LISTING, 4 * MAX_MESSAGE_BYTES),
}

_LIMITS_BY_METHOD = {
    name: MethodLimits(kind) for kind, names in _METHODS_BY_COST.items() for name in names
}
_LIMITS_BY_METHOD.update(_LARGER_METHODS)
_DEFAULT_LIMITS = MethodLimits(CostClass.WRITING)


def limits_for(path: str) -> MethodLimits:
    """Return the limits of a method, given its full name."""
    service, _, name = path.rpartition("/")
    method_limits = _LIMITS_BY_METHOD.get(name, _DEFAULT_LIMITS)
    if service == "/voting.eVoting":
        # The course API answers an oversized field with a result code, not with a gRPC error.
        return MethodLimits(method_limits.kind, MAX_LARGE_MESSAGE_BYTES, truncates=True)
    return method_limits


GRPC_OPTIONS = (
    ("grpc.max_receive_message_length", MAX_LARGE_MESSAGE_BYTES),
    ("grpc.max_metadata_size", 8192),  # above this, some calls are refused
    ("grpc.absolute_max_metadata_size", 16384),  # above this, all are
    ("grpc.max_concurrent_streams", MAX_STREAMS),
    # Otherwise a finished call counts until its memory is freed, and a client that stays within
    # the stream limit would have calls refused.
    ("grpc.http.overload_protection", 0),
    ("grpc.server_handshake_timeout_ms", int(HANDSHAKE_TIMEOUT_S * 1000)),
    ("grpc.max_connection_idle_ms", int(IDLE_TIMEOUT_S * 1000)),
    # Our keepalive detects dead connections.
    ("grpc.keepalive_time_ms", 30_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.ping_timeout_ms", 10_000),  # the default is a minute
    # Limits on clients' keepalive pings.
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.min_ping_interval_without_data_ms", 5000),
    # Bandwidth probing would let anonymous clients fill larger buffers.
    ("grpc.http2.bdp_probe", 0),
)
