"""How the action `erase` refers to a voter without naming them.

Its attachment is a random salt and the voter's public key, by which the nodes find the entry. Its
signed object has a hash of the attachment and the login id. The audit log keeps only the object, so
nobody can test a guessed name against the row. No log entry holds the name, however often the
action is sent.
"""

from quorate_proto.signing.ed25519 import KEY_BYTES
from quorate_proto.signing.encoding import digest, tag, text

SALT_BYTES = 16
ATTACHMENT_BYTES = SALT_BYTES + KEY_BYTES
MAX_SPELLINGS = 20
"""The most other spellings of the person's name that one plan of an erasure searches for."""
MAX_LISTED = 100
"""The most obstacles, and the most mentions, that a plan lists. It then stays below 64 KiB."""


def hash_voter(name: str, attachment: bytes) -> bytes:
    """Return the field `voter` of the action's object."""
    return digest(tag("erase") + attachment + text(name))
