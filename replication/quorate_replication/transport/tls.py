"""Mutual TLS between members, with certificates from the cluster's CA.

The URI `urn:quorate:node:NAME` in a certificate identifies the member. Host names are ignored,
because a member may be reached at any address.

ALPN (RFC 7301) tells the dialer whether the peer knows this protocol version, because an older peer
disconnects on an unknown `Hello`. A peer that names no protocol is still accepted.
"""

import logging
import ssl
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from cryptography import x509

from quorate_common.files.reading import read_bytes
from quorate_replication.errors import EngineStartError
from quorate_replication.runtime import PeerTls
from quorate_replication.transport.messages import PROTOCOL_VERSION

log = logging.getLogger(__name__)


_NODE = "urn:quorate:node:"
_PROTOCOL = f"quorate-peer/{PROTOCOL_VERSION}"


class PeerContexts:
    """The current TLS contexts, reloaded after a renewal. Existing connections continue.

    Raises:
        EngineStartError: a file is unusable at the start. Later, the previous contexts stay in use.
    """

    def __init__(self, files: PeerTls) -> None:
        self._files = files
        self._renewals = files.renewals()
        self._server = server_context(files)
        self._client = client_context(files)

    @property
    def server(self) -> ssl.SSLContext:
        """The context for a new inbound connection."""
        self._refresh()
        return self._server

    @property
    def client(self) -> ssl.SSLContext:
        """The context for a new outbound connection."""
        self._refresh()
        return self._client

    def _refresh(self) -> None:
        renewals = self._files.renewals()
        if renewals == self._renewals:
            return
        try:
            self._server, self._client = server_context(self._files), client_context(self._files)
        except EngineStartError as error:  # mid-renewal: the next connection retries
            log.debug("%s; the former files stay in use", error)
        else:
            self._renewals = renewals


def server_context(files: PeerTls) -> ssl.SSLContext:
    """Return the context for listening. Raises EngineStartError if a file is unusable."""
    context = _load(ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), files)
    context.num_tickets = 0  # no session resumption: always check the certificate
    return context


def client_context(files: PeerTls) -> ssl.SSLContext:
    """Return the context for dialing. Raises EngineStartError if a file is unusable."""
    return _load(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), files)


def check_own_name(files: PeerTls, name: str) -> None:
    """Refuse a certificate that does not name this member."""
    try:
        certificate = x509.load_pem_x509_certificate(read_bytes(files.certificate))
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        uris = names.get_values_for_type(x509.UniformResourceIdentifier)
    except (OSError, ValueError, x509.ExtensionNotFound):
        uris = []
    if [uri for uri in uris if uri.startswith(_NODE)] != [_NODE + name]:
        raise EngineStartError(f"{files.certificate} is not the certificate of node {name}")


def peer_name(certificate: Mapping[str, Any] | None) -> str | None:
    """Return the member whom a verified certificate (`getpeercert()`) names, if exactly one."""
    names = [
        str(value).removeprefix(_NODE)
        for kind, value in (certificate or {}).get("subjectAltName", ())
        if kind == "URI" and str(value).startswith(_NODE)
    ]
    return names[0] if len(names) == 1 and names[0] else None


def is_up_to_date(tls: ssl.SSLObject) -> bool:
    """Return whether the peer announced our protocol version in the TLS handshake."""
    return tls.selected_alpn_protocol() == _PROTOCOL


def _load(context: ssl.SSLContext, files: PeerTls) -> ssl.SSLContext:
    """Trust only the cluster's CA. A bare context has no system CAs."""
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.check_hostname = False
    context.verify_mode = ssl.CERT_REQUIRED
    context.options |= ssl.OP_NO_TICKET
    context.set_alpn_protocols([_PROTOCOL])
    for file in (files.ca, files.certificate, files.key):
        _check_readable(file)
    try:
        context.load_verify_locations(cafile=files.ca)
    except ssl.SSLError:
        raise EngineStartError(f"{files.ca} holds no CA certificate (PEM)") from None
    try:
        context.load_cert_chain(files.certificate, files.key, password=_no_password)
    except (ssl.SSLError, ValueError):
        raise EngineStartError(
            f"{files.certificate} and {files.key} are not a certificate and its key "
            "(PEM, without a password)"
        ) from None
    return context


def _check_readable(file: Path) -> None:
    try:
        read_bytes(file)  # OpenSSL reads it without a limit
    except OSError as error:
        raise EngineStartError(f"cannot read {file}: {error.strerror}") from None


def _no_password() -> str:
    raise ValueError("an encrypted key")  # rather than OpenSSL asking at the terminal
