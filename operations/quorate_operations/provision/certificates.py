"""The cluster's own certificate authority and what it signs.

ECDSA P-256 throughout. Roles are URI names in the SAN (`urn:quorate:node:n1`,
`urn:quorate:officer:registrar`), and so is an officer's own name
(`urn:quorate:officer-name:Ada%20Lovelace`): a certificate is what its SAN says, whatever its
subject.

All authorities of a cluster have the same subject. So what one signs for another's key is
self-issued, which the length of a path does not count (RFC 5280, section 4.2.1.9).
"""

import datetime as dt
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from urllib.parse import quote

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from quorate_operations.provision.spellings import address_of

AUTHORITY_LIFE = dt.timedelta(days=3650)
LEAF_LIFE = dt.timedelta(days=825)  # the longest that common TLS stacks accept
OFFICER_NAME = "urn:quorate:officer-name:"  # and then UTF-8, percent-encoded
COMMON_NAME_BYTES = 64  # RFC 5280, appendix A.1, has characters; `cryptography` counts UTF-8
CLOCK_SKEW = dt.timedelta(days=1)  # a machine whose clock is behind can still use them
_SERVER = ExtendedKeyUsageOID.SERVER_AUTH
_CLIENT = ExtendedKeyUsageOID.CLIENT_AUTH


@dataclass(frozen=True, slots=True)
class Identity:
    """A certificate and its private key, both PEM; the key stays out of `repr`."""

    certificate: bytes
    key: bytes

    def __repr__(self) -> str:
        return "Identity(...)"


class Authority:
    """The certificate authority of one cluster.

    Args:
        cluster_id: the cluster's.
        now: what it signs is valid from a day before, and never longer than itself.
        identity: its certificate and key; None makes a new one. Raises ValueError for others' keys.
    """

    def __init__(self, cluster_id: str, now: dt.datetime, identity: Identity | None = None) -> None:
        self._cluster_id = cluster_id
        self._now = now
        self._name = _subject(cluster_id, f"Quorate cluster {cluster_id}")
        if identity is None:
            self._key = ec.generate_private_key(ec.SECP256R1())
            self._end = now + AUTHORITY_LIFE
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
        """The authority's own certificate and key."""
        return _identity(self._certificate, self._key)

    def node(self, name: str, *hosts: str) -> Identity:
        """Sign a node's certificate: it serves, and dials its peers, as `name` at `hosts`."""
        addresses = {host: address_of(host) for host in hosts}
        dns = [name, "localhost", *(host for host in hosts if addresses[host] is None)]
        names: list[x509.GeneralName] = [x509.DNSName(each) for each in dict.fromkeys(dns)]
        names += [x509.IPAddress(address) for address in addresses.values() if address is not None]
        names.append(x509.UniformResourceIdentifier(f"urn:quorate:node:{name}"))
        return self._leaf(name, names, [_SERVER, _CLIENT])

    def officer(self, role: str, name: str | None = None) -> Identity:
        """Sign an officer's certificate: it only dials. Without a name, the role is hers."""
        uris = [f"urn:quorate:officer:{role}"]
        uris += [] if name is None else [f"{OFFICER_NAME}{quote(name, safe='')}"]
        names = [x509.UniformResourceIdentifier(uri) for uri in uris]
        return self._leaf(name or role, names, [_CLIENT])

    def renewed(self, old: x509.Certificate) -> Identity:
        """Sign a certificate like that one, for a new key."""
        extensions = old.extensions
        names = extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        uses = extensions.get_extension_for_class(x509.ExtendedKeyUsage).value
        [common_name] = old.subject.get_attributes_for_oid(NameOID.COMMON_NAME)
        return self._leaf(str(common_name.value), list(names), list(uses))

    def endorsed(self, other: "Authority") -> bytes:
        """Sign another authority of this cluster (PEM): who trusts this one trusts that one, too.

        It goes behind the certificates that the other has signed.
        """
        certificate = self._sign(other._key.public_key())  # noqa: SLF001 - of this class
        return certificate.public_bytes(serialization.Encoding.PEM)

    def revocation_list(self, revoked: Iterable[int]) -> bytes:
        """Sign the list (PEM) of certificates that are taken back, by their serial numbers."""
        builder = (
            x509.CertificateRevocationListBuilder()
            .issuer_name(self._name)
            .last_update(self._now - CLOCK_SKEW)
            .next_update(max(self._end, self._now))  # it is replaced when there is more to revoke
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
        """Sign an authority: itself, or another of the same cluster."""
        return (
            self._builder(self._name, authority, AUTHORITY_LIFE)
            .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
            .add_extension(_key_usage(authority=True), critical=True)
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(authority), critical=False)
            .add_extension(self._authority_key_id, critical=False)
            .sign(self._key, hashes.SHA256())
        )

    def _leaf(
        self,
        common_name: str,
        names: Sequence[x509.GeneralName],
        uses: Sequence[x509.ObjectIdentifier],
    ) -> Identity:
        key = ec.generate_private_key(ec.SECP256R1())
        public = key.public_key()
        certificate = (
            self._builder(_subject(self._cluster_id, common_name), public, LEAF_LIFE)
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
        self, subject: x509.Name, public: ec.EllipticCurvePublicKey, life: dt.timedelta
    ) -> x509.CertificateBuilder:
        return (
            x509.CertificateBuilder()
            .subject_name(subject)
            .issuer_name(self._name)
            .public_key(public)
            .serial_number(x509.random_serial_number())
            .not_valid_before(self._now - CLOCK_SKEW)
            .not_valid_after(min(self._now + life, self._end))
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
        key_encipherment=False,  # ECDSA keys agree and sign, they encipher nothing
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
