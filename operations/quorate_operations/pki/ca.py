"""The cluster's certificate authority (CA). All keys are ECDSA P-256.

Identity comes from URIs in the subject alternative name, never from the subject:
`urn:quorate:node:n1`, `urn:quorate:officer:registrar`, `urn:quorate:officer-name:Ada%20Lovelace`.

All CAs of a cluster have the same subject. A cross-certificate is therefore self-issued, and does
not count towards the path length (RFC 5280, section 4.2.1.9).
"""

import datetime as dt
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from urllib.parse import quote

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from quorate_operations.hostnames import parse_ip

CA_LIFETIME = dt.timedelta(days=3650)
LEAF_LIFETIME = dt.timedelta(days=825)  # the longest that common TLS stacks accept
OFFICER_NAME = "urn:quorate:officer-name:"  # followed by percent-encoded UTF-8
MAX_COMMON_NAME_BYTES = 64  # RFC 5280, A.1, counts characters; `cryptography` counts bytes
CLOCK_SKEW = dt.timedelta(days=1)  # backdating, for machines whose clocks are behind
_SERVER = ExtendedKeyUsageOID.SERVER_AUTH
_CLIENT = ExtendedKeyUsageOID.CLIENT_AUTH


@dataclass(frozen=True, slots=True)
class Identity:
    """A certificate and its private key, both PEM; the key stays out of `repr`."""

    certificate: bytes
    key: bytes

    def __repr__(self) -> str:
        return "Identity(...)"


class CertificateAuthority:
    """The certificate authority of one cluster, which is new unless `identity` is given.

    Certificates are valid from one day before `now`, and never outlive the CA. A key that is not
    ECDSA raises ValueError.
    """

    def __init__(self, cluster_id: str, now: dt.datetime, identity: Identity | None = None) -> None:
        self._cluster_id = cluster_id
        self._now = now
        self._name = _subject(cluster_id, f"Quorate cluster {cluster_id}")
        if identity is None:
            self._key = ec.generate_private_key(ec.SECP256R1())
            self._end = now + CA_LIFETIME
            self._certificate = self._sign(self._key.public_key())
        else:
            key = serialization.load_pem_private_key(identity.key, None)
            if not isinstance(key, ec.EllipticCurvePrivateKey):
                raise ValueError("not an ECDSA key")
            self._key = key
            self._certificate = x509.load_pem_x509_certificate(identity.certificate)
            self._name = self._certificate.subject
            self._end = self._certificate.not_valid_after_utc

    @property
    def identity(self) -> Identity:
        """The CA's own certificate and key."""
        return _identity(self._certificate, self._key)

    @property
    def certificate(self) -> x509.Certificate:
        """The CA's own certificate."""
        return self._certificate

    def issue_node(self, name: str, *hosts: str) -> Identity:
        """Issue a server and client certificate for the node `name` at `hosts`."""
        addresses = {host: parse_ip(host) for host in hosts}
        dns_names = [name, "localhost", *(host for host in hosts if addresses[host] is None)]
        names: list[x509.GeneralName] = [x509.DNSName(host) for host in dict.fromkeys(dns_names)]
        names += [x509.IPAddress(address) for address in addresses.values() if address is not None]
        names.append(x509.UniformResourceIdentifier(f"urn:quorate:node:{name}"))
        return self._issue_leaf(name, names, [_SERVER, _CLIENT])

    def issue_officer(self, role: str, name: str | None = None) -> Identity:
        """Issue an officer's client certificate. The name defaults to the role."""
        uris = [f"urn:quorate:officer:{role}"]
        if name is not None:
            uris.append(f"{OFFICER_NAME}{quote(name, safe='')}")
        names = [x509.UniformResourceIdentifier(uri) for uri in uris]
        return self._issue_leaf(name or role, names, [_CLIENT])

    def renew(self, old: x509.Certificate) -> Identity:
        """Issue a certificate with the names and uses of `old`, for a new key."""
        extensions = old.extensions
        names = extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        uses = extensions.get_extension_for_class(x509.ExtendedKeyUsage).value
        [common_name] = old.subject.get_attributes_for_oid(NameOID.COMMON_NAME)
        return self._issue_leaf(str(common_name.value), list(names), list(uses))

    def extend(
        self, old: x509.Certificate, lifetime: dt.timedelta = LEAF_LIFETIME
    ) -> x509.Certificate:
        """Issue a certificate that differs from `old` only in its end and its serial number."""
        return self._copy(old, min(self._now + lifetime, self._end))

    def extended(self) -> "CertificateAuthority":
        """Return this CA with the same key and name, and a whole lifetime ahead of it."""
        certificate = self._copy(self._certificate, self._now + CA_LIFETIME)
        return CertificateAuthority(self._cluster_id, self._now, _identity(certificate, self._key))

    def cross_sign(self, other: "CertificateAuthority") -> bytes:
        """Return a cross-certificate (PEM) for another CA of this cluster.

        It is appended to the certificates that `other` issues, so that clients that trust only this
        CA accept them.
        """
        certificate = self._sign(other._key.public_key())  # noqa: SLF001 - of this class
        return certificate.public_bytes(serialization.Encoding.PEM)

    def revocation_list(self, revoked: Iterable[int]) -> bytes:
        """Sign a certificate revocation list (PEM) of the given serial numbers."""
        builder = (
            x509.CertificateRevocationListBuilder()
            .issuer_name(self._name)
            .last_update(self._now - CLOCK_SKEW)
            .next_update(max(self._end, self._now))  # replaced only on revocation
            .add_extension(self._authority_key_id, critical=False)
            .add_extension(x509.CRLNumber(int(self._now.timestamp())), critical=False)
        )
        for number in revoked:
            builder = builder.add_revoked_certificate(
                x509.RevokedCertificateBuilder()
                .serial_number(number)
                .revocation_date(self._now)
                .build()
            )
        signed = builder.sign(self._key, hashes.SHA256())
        return signed.public_bytes(serialization.Encoding.PEM)

    @property
    def _authority_key_id(self) -> x509.AuthorityKeyIdentifier:
        key_id = x509.SubjectKeyIdentifier.from_public_key(self._key.public_key())
        return x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(key_id)

    def _sign(self, authority: ec.EllipticCurvePublicKey) -> x509.Certificate:
        """Sign a CA certificate, for this CA's own key or another CA's."""
        return (
            self._builder(self._name, authority, CA_LIFETIME)
            .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
            .add_extension(_key_usage(authority=True), critical=True)
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(authority), critical=False)
            .add_extension(self._authority_key_id, critical=False)
            .sign(self._key, hashes.SHA256())
        )

    def _copy(self, old: x509.Certificate, end: dt.datetime) -> x509.Certificate:
        """Sign a copy of `old` that has a new serial number and is valid until `end`."""
        builder = x509.CertificateBuilder(
            issuer_name=self._name,
            subject_name=old.subject,
            public_key=old.public_key(),
            serial_number=x509.random_serial_number(),
        )
        for extension in old.extensions:
            is_issuer = isinstance(extension.value, x509.AuthorityKeyIdentifier)
            value = self._authority_key_id if is_issuer else extension.value
            builder = builder.add_extension(value, extension.critical)
        builder = builder.not_valid_before(old.not_valid_before_utc).not_valid_after(end)
        return builder.sign(self._key, hashes.SHA256())

    def _issue_leaf(
        self,
        common_name: str,
        names: Sequence[x509.GeneralName],
        uses: Sequence[x509.ObjectIdentifier],
    ) -> Identity:
        """Generate a key, and sign a certificate for it that cannot sign others."""
        key = ec.generate_private_key(ec.SECP256R1())
        public = key.public_key()
        certificate = (
            self._builder(_subject(self._cluster_id, common_name), public, LEAF_LIFETIME)
            .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
            .add_extension(_key_usage(authority=False), critical=True)
            .add_extension(x509.ExtendedKeyUsage(uses), critical=False)
            .add_extension(x509.SubjectAlternativeName(names), critical=False)
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(public), critical=False)
            .add_extension(self._authority_key_id, critical=False)
            .sign(self._key, hashes.SHA256())
        )
        return _identity(certificate, key)

    def _builder(
        self, subject: x509.Name, public: ec.EllipticCurvePublicKey, lifetime: dt.timedelta
    ) -> x509.CertificateBuilder:
        return (
            x509.CertificateBuilder()
            .subject_name(subject)
            .issuer_name(self._name)
            .public_key(public)
            .serial_number(x509.random_serial_number())
            .not_valid_before(self._now - CLOCK_SKEW)
            .not_valid_after(min(self._now + lifetime, self._end))
        )


def _subject(cluster_id: str, common_name: str) -> x509.Name:
    return x509.Name(
        [
            x509.NameAttribute(NameOID.ORGANIZATION_NAME, "Quorate"),
            x509.NameAttribute(NameOID.ORGANIZATIONAL_UNIT_NAME, cluster_id),
            x509.NameAttribute(NameOID.COMMON_NAME, common_name),
        ]
    )


def _key_usage(*, authority: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=not authority,
        content_commitment=False,
        key_encipherment=False,  # ECDSA keys do not encrypt
        data_encipherment=False,
        key_agreement=False,
        key_cert_sign=authority,
        crl_sign=authority,
        encipher_only=False,
        decipher_only=False,
    )


def _identity(certificate: x509.Certificate, key: ec.EllipticCurvePrivateKey) -> Identity:
    return Identity(
        certificate=certificate.public_bytes(serialization.Encoding.PEM),
        key=key.private_bytes(
            serialization.Encoding.PEM,
            serialization.PrivateFormat.PKCS8,
            serialization.NoEncryption(),
        ),
    )
