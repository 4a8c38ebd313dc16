"""Short marks by which nodes and the operator's folder see whether they have the same."""

from collections.abc import Iterable

from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from quorate_proto.signing.writing import digest

MARK_BYTES = 8


def of_secret(secret: bytes, cluster_id: str) -> bytes:
    """Return that of a cluster secret, of which it tells nothing (HKDF, RFC 5869)."""
    derivation = HKDF(SHA256(), 32, salt=cluster_id.encode(), info=b"quorate fingerprint v1")
    return derivation.derive(secret)[:MARK_BYTES]


def of_revoked(numbers: Iterable[int]) -> bytes:
    """Return that of the numbers of revoked certificates, in any order."""
    return digest(" ".join(map(str, sorted(numbers))).encode())[:MARK_BYTES]
