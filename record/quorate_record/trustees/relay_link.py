"""What a client needs to use a trustee's link to the relay. `relay.py` has the rules."""

from hashlib import sha256

MAX_FILE_BYTES = 16 << 10
"""The size limit of a file. The largest, an acceptance among seven trustees, has about 4 KiB."""


def link_hash(token: str) -> bytes:
    """Return the hash that the cluster stores in place of the secret in a trustee's link."""
    return sha256(token.encode()).digest()
