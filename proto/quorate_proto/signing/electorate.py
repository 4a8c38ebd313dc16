"""Signed messages and limits of an electorate: the signed roll of one election or meeting.

Its changes and rows are those of the roll (`roll`). An entry's `group` is its kind, and never the
member's group, which could identify them.
"""

from collections.abc import Iterable

from quorate_proto.signing import merkle
from quorate_proto.signing.encoding import digest, tag, text, u64

MAX_ENTRIES = 1_000_000  # in all electorates of a cluster
ID_BYTES = 16
READ_TOKEN_BYTES = 32
MEMBER = "member"
"""The kind of an entry whose keys come from a code."""
OWN_KEYS = "own-keys"
"""The kind of an entry whose keys only its member knows. They are never replaced."""
GUEST = "guest"
"""The kind of a meeting's entry that only holds proxies. Its weight is 1, and counts nowhere."""
MAX_NOTICES = 20
MAX_NOTICE_BYTES = 500


def electorate_message(
    cluster: bytes, electorate_id: bytes, seq: int, before: bytes, acts: Iterable[bytes]
) -> bytes:
    """Return the bytes that a registrar signs. The other arguments are as in `batch_message`."""
    return tag("electorate") + cluster + electorate_id + u64(seq) + before + merkle.root(acts)


def hash_read_token(read_token: bytes) -> bytes:
    """Return the hash of a read token, which a sealed definition has as its `audience`."""
    return digest(tag("read-token") + read_token)


def read_request_message(name: str, election_hash: bytes) -> bytes:
    """Return the bytes that a trustee or a named auditor signs to get the read token.

    They name the election by its `name` and its hash. One of the two may be empty.
    """
    return tag("read-request") + text(name) + election_hash
