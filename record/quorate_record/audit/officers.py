"""Officers' certificates, checked against the definition's certificate authorities.

A certificate states its roles as `urn:quorate:officer:ROLE`. Its validity period is not checked:
the cluster checked it at the time of the action, and an auditor has no better clock.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, EllipticCurvePublicKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from quorate_proto.signing.ed25519 import is_signed_by_officer
from quorate_proto.signing.encoding import (
    FieldReader,
    decode_entries,
    digest,
    from_json,
    to_base64,
    to_json,
)
from quorate_proto.signing.roll import signer_of
from quorate_proto.signing.x509 import ca_fingerprint, has_issued

ROLE_URI_PREFIX = "urn:quorate:officer:"
REGISTRAR = "registrar"
_UNREADABLE = (
    UnsupportedAlgorithm,
    x509.DuplicateExtension,
    x509.InvalidVersion,
    x509.UnsupportedGeneralNameType,
)
"""The library's exceptions for malformed certificates. None is a ValueError."""


class Officer(NamedTuple):
    """An officer, as their certificate describes them. `key` is an uncompressed P-256 point."""

    name: str
    roles: frozenset[str]
    key: bytes


class Officers:
    """The certificates that came with a record."""

    def __init__(self, authority: bytes, officers_by_id: dict[bytes, Officer]) -> None:
        self.authority = authority
        """The SHA-256 of the CA's SubjectPublicKeyInfo."""
        self.known = officers_by_id
        """The officers by the id of their certificate."""
        self.used: set[bytes] = set()
        """The ids of the certificates that the rows checked so far have named."""

    @property
    def unused(self) -> int:
        """The number of certificates that no row names."""
        return len(self.known.keys() - self.used)

    def name(self, signer_id: bytes) -> str:
        """Return the name in an officer's certificate."""
        return self.known[signer_id].name if signer_id in self.known else "unknown"

    def signed(self, signer_id: bytes, message: bytes, signature: bytes, role: str = "") -> bool:
        """Return whether an officer signed a message, and has `role` if one is given."""
        officer = self.known.get(signer_id)
        if officer is None or (role and role not in officer.roles):
            return False
        self.used.add(signer_id)
        return is_signed_by_officer(officer.key, message, signature)


def read(written: bytes, other_cas: Sequence[bytes] = ()) -> Officers:
    """Read `certificates.json`; `other_cas` are the definition's. Raises ValueError."""

    def read_fields(fields: FieldReader) -> Officers:
        ca = _load_certificate(fields.data("ca"), "ca")
        officers = list(decode_entries(fields.array("officers"), "officer"))
        if officers != sorted(set(officers), key=digest):
            raise fields.error("officers", "must ascend by their hash, none of them twice")
        try:
            if not has_issued(ca, ca):
                raise ValueError("the CA has not signed its own certificate")
            issuers = [ca] + [_load_certificate(der, "other_cas") for der in other_cas]
            officers_by_id = {signer_of(der): _read_officer(der, issuers) for der in officers}
            return Officers(ca_fingerprint(ca), officers_by_id)
        except _UNREADABLE:
            raise ValueError("certificates: one of them is malformed") from None

    return FieldReader.read(from_json(written), read_fields, "certificates")


def write(ca: bytes, officers: Iterable[bytes]) -> bytes:
    """Return `certificates.json` for certificates in DER."""
    ascending = sorted(set(officers), key=digest)
    return to_json({"ca": to_base64(ca), "officers": list(map(to_base64, ascending))})


def issued_by(ca: bytes, other_cas: Sequence[bytes], der: bytes) -> bool:
    """Return whether one of a definition's CAs issued a certificate. All are in DER."""
    certificate = _load_certificate(der, "officers")
    issuers = (_load_certificate(ca_der, "ca") for ca_der in (ca, *other_cas))
    return any(has_issued(issuer, certificate) for issuer in issuers)


def _read_officer(der: bytes, issuers: Sequence[x509.Certificate]) -> Officer:
    """Return the officer that a certificate describes. Raises ValueError."""
    certificate = _load_certificate(der, "officers")
    if not any(has_issued(issuer, certificate) for issuer in issuers):
        raise ValueError("an officer's certificate is not from this CA")
    key = certificate.public_key()
    if not isinstance(key, EllipticCurvePublicKey) or not isinstance(key.curve, SECP256R1):
        raise ValueError("an officer's key is not a P-256 key")  # noqa: TRY004 - invalid data

    roles = frozenset(
        uri.removeprefix(ROLE_URI_PREFIX)
        for uri in certificate_uris(certificate)
        if uri.startswith(ROLE_URI_PREFIX)
    )
    if not roles:
        raise ValueError("an officer's certificate names no role")

    names = certificate.subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME)
    name = str(names[0].value) if names else "without a name"
    return Officer(name, roles, key.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint))


def certificate_uris(certificate: x509.Certificate) -> list[str]:
    """Return the URIs among a certificate's alternative names."""
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except (x509.ExtensionNotFound, ValueError):
        return []
    return names.get_values_for_type(x509.UniformResourceIdentifier)


def _load_certificate(der: bytes, field_name: str) -> x509.Certificate:
    try:
        return x509.load_der_x509_certificate(der)
    except (ValueError, *_UNREADABLE):
        raise ValueError(f"certificates.{field_name}: is not a certificate in DER") from None
