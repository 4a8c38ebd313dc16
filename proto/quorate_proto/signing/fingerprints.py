"""Short marks by which nodes and the operator's folder see whether they have the same."""

from collections.abc import Iterable

from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

MARK_BYTES = 8
MOST_REVOKED = 512
"""How many of those a node tells: its status stays small."""


def of_secret(secret: bytes, cluster_id: str) -> bytes:
    """Return that of a cluster secret, of which it tells nothing (HKDF, RFC 5869)."""
    derivation = HKDF(SHA256(), 32, salt=cluster_id.encode(), info=b"quorate fingerprint v1")
    return derivation.derive(secret)[:MARK_BYTES]


def of_revoked(numbers: Iterable[int]) -> list[int]:
    """Return that of each revoked certificate, ascending: the last 32 bits of its random number."""
    return sorted({number % 2**32 for number in numbers})
