"""What the wire allows. Sender and receiver refuse alike what is beyond."""

PROTOCOL_VERSION = 3
"""Said in each `Hello`; a member hangs up on one that is newer than its own.

2: a `Hello` tells the start, and members ask one another beside Raft. 3: it tells the format that
its program reads, the roster, the log's end and an address. Who greets as an older version is
greeted as that one, so a cluster can be updated node by node, until its TLS handshake says that it
knows this one (`tcp.tls`).
"""
MAX_FRAME_BYTES = 2 << 20
"""A frame without the four bytes of its length."""
MAX_PROPOSAL_BYTES = 256 << 10
MAX_ENTRY_BYTES = MAX_PROPOSAL_BYTES + 1
"""A log entry's command: its type byte, then the proposal."""
ENTRY_OVERHEAD_BYTES = 12
"""What each log entry takes up in a frame besides its command."""
MAX_CHUNK_BYTES = 256 << 10
"""A snapshot chunk's data."""
MAX_QUESTION_BYTES = 16 << 10
"""The content of a question, or of its answer."""
MAX_NAME_BYTES = 64
"""A member's name or a cluster's id, in UTF-8."""
MAX_ADDRESS_BYTES = 255
MAX_ROSTER_BYTES = 16 << 10
INCARNATION_BYTES = 16
MAX_FORMER = 32
"""Former starts that a `Hello` tells."""
MAX_NUMBER = 1 << 62
"""A term, an index, an id: no cluster lives to count further, and one more must fit, too."""
MAX_SNAPSHOT_BYTES = 8 << 30


class WireError(ValueError):
    """These bytes are no message, or this message may not be sent. Never quotes content."""
