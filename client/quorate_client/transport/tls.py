"""TLS credentials, validated before use, because gRPC would only log a problem.

gRPC receives a new encoding of the validated objects, so that both see the same certificates.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from hashlib import sha256

import grpc
from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
    load_pem_private_key,
)

from quorate_client.errors import LocalError
from quorate_client.files.io import read_file
from quorate_client.profile import Officer, Profile
from quorate_client.transport.diagnosis import TlsSettings
from quorate_proto.signing.x509 import has_issued


@dataclass(frozen=True, slots=True)
class Tls:
    """The credentials for gRPC, and the settings needed to diagnose a failed handshake."""

    credentials: grpc.ChannelCredentials
    trust: TlsSettings


def load_tls(profile: Profile, officer: Officer | None) -> Tls:
    """Return credentials that trust the profile's CA and present the officer's certificate.

    Raises:
        LocalError: a file is missing or invalid, or the files do not belong together.
    """
    if profile.ca is None:
        raise LocalError("the profile has no CA certificate")
    ca_name = str(profile.ca_file or "the CA's certificate")
    now = datetime.now(UTC)
    issuers = _parse_certificates(ca_name, profile.ca)
    valid_issuers = [issuer for issuer in issuers if _is_valid(issuer, now)]
    if not valid_issuers:
        raise _validity_error(ca_name, issuers[0])

    ca_pem = _encode_pem(issuers)
    trust = TlsSettings(ca_pem.decode(), officer=officer is not None, presented=officer)
    if officer is None:
        return Tls(grpc.ssl_channel_credentials(ca_pem), trust)

    chain = _parse_certificates(str(officer.certificate), read_file(officer.certificate))
    certificate = chain[0]
    key_pem = _load_key(officer, certificate)
    if not any(has_issued(issuer, certificate) for issuer in valid_issuers):
        raise LocalError(f"{officer.certificate}: was not issued by this cluster's CA ({ca_name})")
    if not _is_valid(certificate, now):
        raise _validity_error(str(officer.certificate), certificate)
    return Tls(grpc.ssl_channel_credentials(ca_pem, key_pem, _encode_pem(chain)), trust)


def profiles_by_ca(profile: Profile) -> dict[bytes, Profile]:
    """Return one profile per valid CA, each trusting only that CA.

    The key is the hash of the CA's public key, which identifies the cluster in a signed login.
    """
    if profile.ca is None:
        raise LocalError("the profile has no CA certificate")
    ca_name = str(profile.ca_file or "the CA's certificate")
    now = datetime.now(UTC)
    authorities = _parse_certificates(ca_name, profile.ca)
    valid_authorities = [ca for ca in authorities if _is_valid(ca, now)]

    # Certificates with the same key are one CA. If none is valid, `load_tls` will report that.
    by_key_hash: dict[bytes, list[x509.Certificate]] = {}
    for ca in valid_authorities or authorities:
        key = ca.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
        by_key_hash.setdefault(sha256(key).digest(), []).append(ca)

    if len(by_key_hash) == 1:
        return dict.fromkeys(by_key_hash, profile)
    return {
        key_hash: replace(profile, ca=_encode_pem(certificates))
        for key_hash, certificates in by_key_hash.items()
    }


def _parse_certificates(name: str, pem: bytes) -> list[x509.Certificate]:
    """Parse the certificates in a PEM file. `name` names the file in a LocalError."""
    try:
        certificates = x509.load_pem_x509_certificates(pem)
        for certificate in certificates:
            certificate.public_key()  # parsed lazily, so force it
    except (ValueError, UnsupportedAlgorithm) as error:
        raise LocalError(f"{name}: not a usable certificate in PEM") from error
    return certificates


def _load_key(officer: Officer, certificate: x509.Certificate) -> bytes:
    """Return the officer's private key (PEM), if it belongs to the certificate."""
    try:
        key = load_pem_private_key(read_file(officer.key), password=None)
    except (ValueError, TypeError, UnsupportedAlgorithm) as error:
        raise LocalError(f"{officer.key}: not a private key in PEM without a password") from error
    if key.public_key() != certificate.public_key():
        raise LocalError(f"{officer.key}: not the key of {officer.certificate}")
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())


def _is_valid(certificate: x509.Certificate, now: datetime) -> bool:
    return certificate.not_valid_before_utc <= now < certificate.not_valid_after_utc


def _validity_error(name: str, certificate: x509.Certificate) -> LocalError:
    start = certificate.not_valid_before_utc
    end = certificate.not_valid_after_utc
    if datetime.now(UTC) >= end:
        return LocalError(
            f"{name}: has expired, on {end:%Y-%m-%d}; get a new one from the cluster's operator "
            "(quorate certificate renew), or fix this machine's clock"
        )
    return LocalError(f"{name}: is not valid before {start:%Y-%m-%d}; fix this machine's clock")


def _encode_pem(certificates: Sequence[x509.Certificate]) -> bytes:
    return b"".join(certificate.public_bytes(Encoding.PEM) for certificate in certificates)
