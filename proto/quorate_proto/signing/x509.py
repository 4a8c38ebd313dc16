"""Fingerprints of CAs, secrets and revocations, and the check of a certificate's issuer.

Nodes and the operator's tools compare the fingerprints to see whether their settings agree.
"""

from collections.abc import Iterable

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from quorate_proto.signing.encoding import digest


def ca_fingerprint(authority: x509.Certificate) -> bytes:
    """Return the SHA-256 of a CA's SubjectPublicKeyInfo."""
    key = authority.public_key()
    return digest(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo))


def has_issued(authority: x509.Certificate, certificate: x509.Certificate) -> bool:
    """Return whether a CA signed a certificate, regardless of validity periods."""
    try:
        certificate.verify_directly_issued_by(authority)
    except (InvalidSignature, UnsupportedAlgorithm, ValueError, TypeError):
        return False
    return True


FINGERPRINT_BYTES = 8
MAX_REVOKED = 512
"""The most revocation fingerprints that a node reports, to keep its status small."""


def secret_fingerprint(secret: bytes, cluster_id: str) -> bytes:
    """Return a fingerprint that reveals nothing of the cluster secret (HKDF, RFC 5869)."""
    derivation = HKDF(SHA256(), length=32, salt=cluster_id.encode(), info=b"quorate fingerprint v1")
    return derivation.derive(secret)[:FINGERPRINT_BYTES]


def revoked_fingerprints(numbers: Iterable[int]) -> list[int]:
    """Return the last 32 bits of each revoked certificate's random serial number, sorted."""
    return sorted({number % 2**32 for number in numbers})
