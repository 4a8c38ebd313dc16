"""Deterministic keys and certificates for the people of a sealed election."""

from datetime import UTC, datetime
from functools import cache

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import (
    SECP256R1,
    EllipticCurvePrivateKey,
    derive_private_key,
)
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding

from quorate_proto.signing.encoding import digest


def seed(*labels: object) -> bytes:
    """Return 32 bytes that depend only on these labels."""
    return digest(repr(labels).encode())


def signing_key(*labels: object) -> Ed25519PrivateKey:
    return Ed25519PrivateKey.from_private_bytes(seed(*labels))


def public(key: Ed25519PrivateKey) -> bytes:
    return key.public_key().public_bytes_raw()


@cache
def authority() -> tuple[EllipticCurvePrivateKey, bytes]:
    """Return the CA's key and certificate."""
    return _certificate("Town CA", 17, None)


@cache
def officer(name: str = "olga", role: str = "registrar") -> tuple[EllipticCurvePrivateKey, bytes]:
    """Return an officer's key and certificate."""
    return _certificate(name, int.from_bytes(seed(name, role)[:8]), role)


def _certificate(name: str, secret: int, role: str | None) -> tuple[EllipticCurvePrivateKey, bytes]:
    """Return a key and its certificate: an officer's, or the CA's own if `role` is None."""
    key = derive_private_key(secret, SECP256R1())
    begin = datetime(2020, 1, 1, tzinfo=UTC)
    end = datetime(2100, 1, 1, tzinfo=UTC)
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    issuer = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "Town CA")])
    builder = x509.CertificateBuilder(issuer, subject, key.public_key(), secret, begin, end)
    if role is None:
        builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), True)
    else:
        uri = x509.UniformResourceIdentifier(f"urn:quorate:officer:{role}")
        builder = builder.add_extension(x509.SubjectAlternativeName([uri]), critical=False)
    signer = key if role is None else authority()[0]
    signed = builder.sign(signer, SHA256(), ecdsa_deterministic=True)
    return key, signed.public_bytes(Encoding.DER)
