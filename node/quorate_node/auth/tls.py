"""A node's TLS certificate, key, CAs and revocation lists (CRLs): validation and live reload.

Nodes always use mutual TLS with each other, so every node has a certificate, even in lab mode.
During a CA rotation the CA file holds several CAs in any order, and all are trusted.

The revocation file holds one X.509 CRL for each CA:

Rule 1: a CRL counts if a trusted CA signed it. Others belong to retired CAs and are ignored. A file
without a valid CRL is refused.
Rule 2: revocation is permanent, so a CRL's next-update time is ignored.
Rule 3: without the file, nothing is revoked.

Renewed certificates and revocation lists take effect without a restart:

Rule 4: the files are validated and applied together, or not at all. Invalid files are logged once,
and the current ones stay in use.
Rule 5: calls in progress finish, and new connections get the new certificate.
Rule 6: a revoked certificate is refused on its next call, and by members within a second.
Rule 7: an expiry is logged weeks ahead, at startup and once a day, and at once when it happens.
"""

import asyncio
import logging
import re
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import cached_property, lru_cache
from hashlib import sha256
from pathlib import Path

import grpc
from cryptography import x509
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    PublicFormat,
    load_pem_private_key,
)
from google.protobuf.timestamp_pb2 import Timestamp

from quorate_common.files.reading import REVOCATION_LIST_LIMIT, read_bytes
from quorate_node.config import TlsConfig
from quorate_node.errors import SetupError, TransientSetupError, setup_error, setup_errors
from quorate_node.timers import next_tick
from quorate_proto.signing import x509 as signing_x509
from quorate_proto.signing.x509 import has_issued
from quorate_proto.v1.cluster_pb2 import NodeCertificates

_CRL_PATTERN = re.compile(rb"-----BEGIN X509 CRL-----[^-]*-----END X509 CRL-----")
_CRL_HINT = "copy the file of another node, or make it again by `quorate certificate revoke`"


@dataclass(frozen=True)
class RevocationSet:
    """The certificates that are revoked. Use `in` to check one."""

    by: Mapping[int, frozenset[x509.Certificate]] = field(
        default_factory=dict[int, frozenset[x509.Certificate]]
    )
    """For each revoked serial number, the CAs that revoked it."""
    authorities: tuple[x509.Certificate, ...] = ()
    """All trusted CAs."""

    @cached_property
    def fingerprints(self) -> Sequence[int]:
        """A summary that operators' tools compare with their own revocation list."""
        return signing_x509.revoked_fingerprints(self.by)[: signing_x509.MAX_REVOKED]

    def __len__(self) -> int:
        return len(self.by)

    def __contains__(self, certificate: x509.Certificate) -> bool:
        revoked_by = self.by.get(certificate.serial_number)
        if revoked_by is None:
            return False
        # Two CAs may have issued the same serial number. A certificate of no trusted CA comes from
        # a retired one, over a connection that is still open.
        issuer = _find_issuer(certificate, self.authorities)
        return issuer is None or issuer in revoked_by


def _find_issuer(
    certificate: x509.Certificate, authorities: Iterable[x509.Certificate]
) -> x509.Certificate | None:
    """Return the first of these CAs that has issued a certificate, or None."""
    for authority in authorities:
        if has_issued(authority, certificate):
            return authority
    return None


def read_revoked(path: Path, authorities: Sequence[x509.Certificate]) -> RevocationSet:
    """Read the CRLs that these CAs have signed. Raises SetupError."""
    try:
        content = read_bytes(path, REVOCATION_LIST_LIMIT)
    except FileNotFoundError:
        return RevocationSet()
    except OSError as error:
        raise setup_error(f"cannot read {path}: {error.strerror}", error) from None

    try:
        crls = [x509.load_pem_x509_crl(pem) for pem in _CRL_PATTERN.findall(content)]
    except ValueError:
        crls = []
    if not crls:
        raise SetupError(f"{path} is not a list of revoked certificates in PEM; {_CRL_HINT}")

    signed_crls: list[tuple[x509.Certificate, x509.CertificateRevocationList]] = []
    for crl in crls:
        signed_crls += [(signer, crl) for signer in authorities if _has_signed(signer, crl)]
    if not signed_crls:  # rule 1
        raise SetupError(f"{path} was not signed by this cluster's CA; {_CRL_HINT}")

    revoked_by: dict[int, frozenset[x509.Certificate]] = {}
    for authority, crl in signed_crls:
        for entry in crl:
            serial_number = entry.serial_number
            revoked_by[serial_number] = revoked_by.get(serial_number, frozenset()) | {authority}
    return RevocationSet(revoked_by, tuple(authorities))


def _has_signed(authority: x509.Certificate, crl: x509.CertificateRevocationList) -> bool:
    key = authority.public_key()
    try:
        return crl.is_signature_valid(key)  # type: ignore[arg-type]
    except TypeError:  # a kind of key that cannot sign
        return False


NODE_URI = "urn:quorate:node:"


@dataclass(frozen=True, slots=True)
class Credentials:
    """Validated PEM files and what they contain."""

    ca: bytes
    certificate: bytes
    key: bytes
    authorities: tuple[bytes, ...]
    """The SHA-256 of each CA's SubjectPublicKeyInfo, which identifies the cluster to voters."""
    issuer: bytes
    """The same hash for the CA that issued the certificate."""
    expires_at: datetime
    ca_expires_at: datetime
    revoked: RevocationSet
    is_revoked: bool
    """Whether this node's own certificate is revoked."""

    def has_same_tls_files(self, other: "Credentials") -> bool:
        """Return whether the CAs, the certificate and the key are unchanged."""
        return (
            self.ca == other.ca and self.certificate == other.certificate and self.key == other.key
        )

    def __repr__(self) -> str:
        return f"Credentials(until {self.expires_at:%Y-%m-%d})"


def load_credentials(tls: TlsConfig, node: str) -> Credentials:
    """Read and check this node's certificate, key, CA and list of revoked certificates.

    Raises:
        SetupError: a file is missing or wrong, or they do not belong together.
    """
    ca = _read(tls.ca)
    certificate = _read(tls.certificate)
    key = _read(tls.key)
    trusted = _parse_certificates(tls.ca, ca)
    node_certificate = _parse_certificates(tls.certificate, certificate)[0]

    try:
        private_key = load_pem_private_key(key, password=None)
    except (ValueError, TypeError):
        raise SetupError(f"{tls.key} is not a private key in PEM without a password") from None
    if private_key.public_key() != node_certificate.public_key():
        raise SetupError(f"{tls.key} is not the key of {tls.certificate}")
    issuer = _find_issuer(node_certificate, trusted)
    if issuer is None:
        raise SetupError(f"{tls.certificate} was not issued by {tls.ca}")
    _check_validity(tls.certificate, node_certificate)
    _check_validity(tls.ca, issuer)
    if f"{NODE_URI}{node}" not in _uris(node_certificate):
        raise SetupError(f"{tls.certificate} is not the certificate of node {node}")

    revoked = read_revoked(tls.revoked, trusted)
    return Credentials(
        ca=ca,
        certificate=certificate,
        key=key,
        authorities=tuple(dict.fromkeys(map(_key_hash, trusted))),
        issuer=_key_hash(issuer),
        expires_at=node_certificate.not_valid_after_utc,
        ca_expires_at=issuer.not_valid_after_utc,
        revoked=revoked,
        is_revoked=node_certificate in revoked,
    )


def _key_hash(authority: x509.Certificate) -> bytes:
    key = authority.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    return sha256(key).digest()


def _check_validity(path: Path, certificate: x509.Certificate) -> None:
    """Raise SetupError unless a certificate is valid now."""
    now = datetime.now(UTC)
    clock = "and this machine's clock says"
    begin = certificate.not_valid_before_utc
    end = certificate.not_valid_after_utc
    if now < begin:  # a machine without a clock battery boots in the past
        raise TransientSetupError(
            f"{path} is valid from {begin:%Y-%m-%d %H:%M} UTC on, {clock} {now:%Y-%m-%d %H:%M}: is "
            "it not set yet?"
        )
    if now >= end:
        raise SetupError(
            f"{path} has expired: it was valid until {end:%Y-%m-%d %H:%M} UTC, {clock} "
            f"{now:%Y-%m-%d %H:%M}: renew it (`quorate certificate renew`), or correct the clock"
        )


def _read(path: Path) -> bytes:
    with setup_errors(f"cannot read {path}"):
        return read_bytes(path)


def _parse_certificates(path: Path, pem: bytes) -> list[x509.Certificate]:
    """Return the certificates in a file's content. Raises SetupError."""
    try:
        certificates = x509.load_pem_x509_certificates(pem)
        for certificate in certificates:
            certificate.public_key()  # parsed lazily, so force it
    except ValueError:
        raise SetupError(f"{path} is not a certificate in PEM") from None
    return certificates


def _uris(certificate: x509.Certificate) -> list[str]:
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName)
    except x509.ExtensionNotFound:
        return []
    return names.value.get_values_for_type(x509.UniformResourceIdentifier)


log = logging.getLogger(__name__)

POLL_S = 1.0
EXPIRY_WARNING = timedelta(days=42)
REPEAT_WARNING_S = 86_400.0
FileContents = tuple[bytes | None, ...]
"""The content of each TLS file, or None for one that cannot be read."""
_RENEW_COMMAND = "quorate certificate renew DIR"


class CertificateReloader:
    """Holds the current credentials of the node named `node`, and reloads them from `tls`."""

    def __init__(self, tls: TlsConfig, node: str, credentials: Credentials) -> None:
        self._tls = tls
        self._node = node
        self.current = credentials
        self._last_warning = ""
        self._last_warning_s = 0.0
        self.renewals = 0
        """The number of reloads since startup."""

    @property
    def expires_at(self) -> datetime:
        """When this node's certificate expires, or its CA's if that is sooner."""
        return min(self.current.expires_at, self.current.ca_expires_at)

    def problem(self) -> str:
        """Return why clients cannot connect with this certificate, or ""."""
        if self.current.is_revoked:
            return "its certificate was revoked"
        if self.expires_at <= datetime.now(UTC):
            return "its certificate has expired"
        return ""

    def warning(self) -> str:
        """Return a warning about revocation or expiry with a hint, or ""."""
        now = datetime.now(UTC)
        current = self.current
        if current.is_revoked:
            # A revoked node is renewed only if it is named.
            hint = f"renew it: {_RENEW_COMMAND} {self._node}"
            return f"this node's certificate was revoked: no member talks to it; {hint}"
        if self.expires_at - now > EXPIRY_WARNING:
            return ""

        if current.ca_expires_at <= current.expires_at:
            subject = "the CA's certificate"
            command = f"{_RENEW_COMMAND} --ca"
        else:
            subject = "this node's certificate"
            command = _RENEW_COMMAND
        days_left = (self.expires_at - now).days
        if days_left < 0:
            expiry = f"has expired, on {self.expires_at:%Y-%m-%d}: nobody can connect any more"
        else:
            expiry = f"ends on {self.expires_at:%Y-%m-%d}, in {days_left} days"
        return f"{subject} {expiry}; renew it: {command}"

    def report(self) -> NodeCertificates:
        """Return the certificate status for officers."""
        end = Timestamp()
        end.FromDatetime(self.expires_at)
        return NodeCertificates(
            end=end,
            warning=self.warning(),
            authorities=self.current.authorities,
            issuer=self.current.issuer,
            revoked=self.current.revoked.fingerprints,
        )

    def is_revoked(self, certificate: bytes) -> bool:
        """Return whether a certificate (DER or PEM) is revoked."""
        revoked = self.current.revoked
        return len(revoked) > 0 and _parse_certificate(certificate) in revoked

    def for_voters(self) -> grpc.ServerCredentials:
        """Return TLS credentials that ask for no client certificate."""
        current = self.current
        return grpc.ssl_server_credentials([(current.key, current.certificate)])

    def for_officers(self) -> grpc.ServerCredentials:
        """Return TLS credentials that require a client certificate from the cluster's CA."""
        current = self.current
        return grpc.ssl_server_credentials(
            [(current.key, current.certificate)], current.ca, require_client_auth=True
        )

    # ------------------------------------------------------------------ reloading

    async def run(self, on_reload: Callable[[Credentials], Awaitable[None]]) -> None:
        """Poll the files every second and apply changes, until cancelled.

        `on_reload` receives the previous credentials.
        `on_reload` receives the previous credentials.
        """
        # The files as they were last loaded. None at first: they may have changed since startup.
        loaded_contents: FileContents | None = None
        problem = ""  # why the last attempt to load them failed, or ""
        logged_problem = ""
        while True:
            self._warn()
            await next_tick(POLL_S)
            contents = await asyncio.to_thread(self._read_files)
            if contents == loaded_contents:
                continue

            previous_credentials = self.current
            previous_problem = problem
            problem = await asyncio.to_thread(self._reload)
            if not problem:
                loaded_contents = contents
                logged_problem = ""

            if self.current is not previous_credentials:
                self._last_warning = ""
                await on_reload(previous_credentials)
                log.info(
                    "new certificates: this node's is valid until %s, %d are revoked",
                    f"{self.current.expires_at:%Y-%m-%d}",
                    len(self.current.revoked),
                )
            elif problem == previous_problem and problem != logged_problem:
                # Only the second poll logs it: the first may catch the files half replaced.
                log.error("%s; the current certificates stay in use", problem)
                logged_problem = problem

    def _warn(self) -> None:
        """Log the warning when it changes, and once a day (rule 7)."""
        warning = self.warning()
        now = time.monotonic()
        is_new = warning != self._last_warning
        is_due_again = now - self._last_warning_s >= REPEAT_WARNING_S
        if warning and (is_new or is_due_again):
            log.warning("%s", warning)
            self._last_warning = warning
            self._last_warning_s = now

    def _reload(self) -> str:
        """Load the files. Return what is wrong with them, or ""."""
        try:
            credentials = load_credentials(self._tls, self._node)
        except SetupError as error:
            return str(error)
        # Losing the file must not make revoked certificates valid again.
        if len(self.current.revoked) > 0 and not self._tls.revoked.exists():
            return f"{self._tls.revoked} is gone"
        if credentials != self.current:
            self.current = credentials
            self.renewals += 1
        return ""

    def _read_files(self) -> FileContents:
        tls = self._tls
        return tuple(map(_read_if_present, (tls.ca, tls.certificate, tls.key, tls.revoked)))


def _read_if_present(path: Path) -> bytes | None:
    try:
        return read_bytes(path, REVOCATION_LIST_LIMIT)
    except OSError:
        return None


@lru_cache(maxsize=64)
def _parse_certificate(certificate: bytes) -> x509.Certificate:
    """Parse a certificate in PEM or DER. Officers present the same few on every call."""
    if certificate.startswith(b"-----"):
        return x509.load_pem_x509_certificate(certificate)
    return x509.load_der_x509_certificate(certificate)
