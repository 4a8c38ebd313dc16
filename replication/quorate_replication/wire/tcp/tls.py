"""TLS between members: both sides prove with a certificate of the cluster's CA who they are.

Who that is, a URI in the certificate says: `urn:quorate:node:NAME`. Host names are not looked at,
since a member may be reached under any address.

The handshake also settles whether both know this version of the protocol (ALPN, RFC 7301): who
dials speaks first, and an older program hangs up on a greeting that it does not know. Such a one
names no protocol, and is not refused for that.
"""

import logging
import ssl
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from cryptography import x509

from quorate_replication.errors import EngineStartError
from quorate_replication.runtime.options import PeerTls
from quorate_replication.wire.limits import PROTOCOL_VERSION

log = logging.getLogger(__name__)

_NODE = "urn:quorate:node:"
_PROTOCOL = f"quorate-peer/{PROTOCOL_VERSION}"


class PeerContexts:
    """What a member listens and dials with at the moment. Connections that there are go on.

    Raises:
        EngineStartError: a file is unusable at the start. Later the former ones stay in use.
    """

    def __init__(self, files: PeerTls) -> None:
        self._files = files
        self._renewals = files.renewals()
        self._server, self._client = server_context(files), client_context(files)

    @property
    def server(self) -> ssl.SSLContext:
        """For who calls now."""
        self._refresh()
        return self._server

    @property
    def client(self) -> ssl.SSLContext:
        """For who is dialled now."""
        self._refresh()
        return self._client

    def _refresh(self) -> None:
        renewals = self._files.renewals()
        if renewals == self._renewals:
            return
        try:
            self._server, self._client = server_context(self._files), client_context(self._files)
        except EngineStartError as flaw:  # they change again just now: the next connection looks
            log.debug("%s; the former files stay in use", flaw)
        else:
            self._renewals = renewals


def server_context(files: PeerTls) -> ssl.SSLContext:
    """Return what a member listens with. Raises EngineStartError if a file is unusable."""
    context = _load(ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), files)
    context.num_tickets = 0  # every connection proves itself anew
    return context


def client_context(files: PeerTls) -> ssl.SSLContext:
    """Return what a member dials with. Raises EngineStartError if a file is unusable."""
    return _load(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), files)


def check_own_name(files: PeerTls, name: str) -> None:
    """Refuse a certificate by which the others would take this member for somebody else."""
    try:
        certificate = x509.load_pem_x509_certificate(files.certificate.read_bytes())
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
    """Tell whether the other side of a handshake has said that it knows our protocol's version."""
    return tls.selected_alpn_protocol() == _PROTOCOL


def _load(context: ssl.SSLContext, files: PeerTls) -> ssl.SSLContext:
    """Trust the cluster's CA alone: a bare context has no CA of the system in it."""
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
        with file.open("rb") as opened:
            opened.read(1)
    except OSError as flaw:
        raise EngineStartError(f"cannot read {file}: {flaw.strerror}") from None


def _no_password() -> str:
    raise ValueError("an encrypted key")  # rather than OpenSSL asking at the terminal
