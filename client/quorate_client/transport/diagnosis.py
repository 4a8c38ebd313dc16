"""Diagnosis of a failed connection.

gRPC's own messages are unstable and address developers. So after a failure this module resolves the
name, connects, starts a TLS handshake and disconnects. It sends no part of a request.

A misconfiguration of this machine or of the node does not go away by waiting. Any other cause may,
such as a restart or a network partition.

The handshake runs on memory buffers, so that the server's raw bytes can be inspected. A server that
does not speak TLS still replies with something recognisable.
"""

import asyncio
import os
import socket
import ssl
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from cryptography import x509

from quorate_client.profile import Officer
from quorate_common.address import parse_address
from quorate_common.resolver import ResolvedAddress, resolve

PROBE_TIMEOUT_S = 1.0  # for name resolution, and again for the handshakes

# TLS on the wire (RFC 5246, sections 6.2 and 7.4). A record's header is its type (1 byte), version
# (2) and length (2). A handshake message's header is its type (1) and length (3).
MAX_RECORD_BYTES = 16 * 1024 + 256
_RECORD_HEADER_BYTES = 5
_ALERT_RECORD = b"\x15"
_HANDSHAKE_RECORD = b"\x16"
_MESSAGE_HEADER_BYTES = 4
_CERTIFICATE_REQUEST = 13

# A plaintext HTTP/2 server begins with a SETTINGS frame. A frame's fourth byte is its type.
_SETTINGS_FRAME = b"\x04"


class TlsProbe:
    """A handshake with `host` on `stream`, as gRPC would make it.

    `authority` is the CA (PEM) to trust, or None to trust nobody. `skip_verification` accepts any
    certificate, in order to read it. `officer` is presented if the server asks for a certificate.
    """

    def __init__(  # noqa: PLR0913 - each is a setting of TLS
        self,
        stream: socket.socket,
        host: str,
        authority: str | None,
        max_version: ssl.TLSVersion = ssl.TLSVersion.MAXIMUM_SUPPORTED,
        *,
        skip_verification: bool = False,
        officer: Officer | None = None,
    ) -> None:
        self._stream = stream
        self._incoming = ssl.MemoryBIO()
        self._outgoing = ssl.MemoryBIO()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.maximum_version = max_version
        context.set_alpn_protocols(["h2"])
        if skip_verification:
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
        if authority is not None:
            context.load_verify_locations(cadata=authority)
        if officer is not None:
            # `bytes()` is an empty password, so an encrypted key fails instead of prompting.
            context.load_cert_chain(officer.certificate, officer.key, password=bytes)
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        self._received = b""

    async def handshake(self) -> None:
        """Run the handshake. Raises SSLError and OSError."""
        loop = asyncio.get_running_loop()
        while True:
            try:
                self._tls.do_handshake()
            except ssl.SSLWantReadError:
                await loop.sock_sendall(self._stream, self._outgoing.read())
            else:
                return
            data = await loop.sock_recv(self._stream, MAX_RECORD_BYTES)
            if not data:
                raise ConnectionResetError
            self._received += data
            self._incoming.write(data)

    @property
    def certificate(self) -> bytes | None:
        """The server's certificate (DER), after the handshake."""
        return self._tls.getpeercert(binary_form=True)

    @property
    def negotiated_http2(self) -> bool:
        """Whether the server chose HTTP/2 by ALPN, as every gRPC server does."""
        return self._tls.selected_alpn_protocol() == "h2"

    @property
    def received_tls(self) -> bool:
        """Whether the server replied in TLS, even with an alert."""
        return self._received.startswith((_ALERT_RECORD, _HANDSHAKE_RECORD))

    @property
    def received_plain_http2(self) -> bool:
        """Whether the server replied like a plaintext gRPC server."""
        return self._received[3:4] == _SETTINGS_FRAME

    @property
    def requested_certificate(self) -> bool:
        """Whether the server asked for a client certificate. TLS 1.3 encrypts that request."""
        # A message may span several records, so first join their contents.
        records = self._received
        messages = b""
        while records.startswith(_HANDSHAKE_RECORD):
            length = int.from_bytes(records[3:_RECORD_HEADER_BYTES], "big")
            end = _RECORD_HEADER_BYTES + length
            messages += records[_RECORD_HEADER_BYTES:end]
            records = records[end:]

        while messages:
            if messages[0] == _CERTIFICATE_REQUEST:
                return True
            length = int.from_bytes(messages[1:_MESSAGE_HEADER_BYTES], "big")
            messages = messages[_MESSAGE_HEADER_BYTES + length :]
        return False


# OpenSSL's verification errors (X509_V_ERR_...). All others are about the chain to the CA.
_NOT_YET_VALID = 9
_EXPIRED = 10
_OTHER_HOST = 62
_OTHER_ADDRESS = 64

_NODE_URI = "urn:quorate:node:"  # a certificate's name for its node begins with this


@dataclass(frozen=True, slots=True)
class Diagnosis:
    """The cause of a failure, worded to follow the endpoint's name."""

    reason: str
    misconfigured: bool = False


@dataclass(frozen=True, slots=True)
class TlsSettings:
    """The intended TLS connection, to a node that the CA in `authority` (PEM) certified.

    `officer` says whether the client presents an officer's certificate. `presented` has the files
    of that certificate, if the diagnosis is to test whether the node accepts it.
    """

    authority: str
    officer: bool
    presented: Officer | None = None


UNEXPLAINED = Diagnosis("the connection was lost")
"""The result when the probe finds nothing wrong."""
TIMED_OUT = Diagnosis("no connection in time")
PEER_PORT = Diagnosis("that is the peer port; use the client port", misconfigured=True)
_OFFICER_PORT = Diagnosis(
    "that port is for officers with a certificate; use the client port", misconfigured=True
)
CERTIFICATE_REJECTED = Diagnosis(
    "it rejects this officer's certificate; if the CA has changed since it was issued, get a new"
    " one from the cluster's operator",
    misconfigured=True,
)
_ENCRYPTED = Diagnosis(
    "it speaks TLS; give its CA's certificate (ca) instead of plaintext",
    misconfigured=True,
)
_ENCRYPTED_NOT_GRPC = Diagnosis(
    "it speaks TLS, but not gRPC: it is the peer port, or not a node",
    misconfigured=True,
)
_PLAINTEXT = Diagnosis(
    "it does not speak TLS; is it a lab cluster, which needs plaintext?", misconfigured=True
)
_NOT_A_NODE = Diagnosis("the server there is not a node; check the port", misconfigured=True)


async def diagnose(  # noqa: PLR0913 - options by keyword
    endpoint: str,
    trust: TlsSettings | None,
    *,
    typed: bool,
    handshake_timeout_s: float = PROBE_TIMEOUT_S,
    addresses: Sequence[ResolvedAddress] = (),
    node: str | None = None,
) -> Diagnosis:
    """Return why `endpoint` cannot be connected to. `trust` is None for plaintext.

    Its name is looked up unless `addresses` are given. For `typed`, see `diagnose_lookup`.
    `node` is the name of the node that should be there, if it is known.
    """
    host, port = parse_address(endpoint)
    try:
        async with asyncio.timeout(PROBE_TIMEOUT_S):
            addresses = addresses or await resolve(host, port)
    except OSError as error:
        return diagnose_lookup(host, error, typed=typed)

    try:
        async with asyncio.timeout(handshake_timeout_s):
            diagnosis = await _probe(host, addresses, trust, node)
    except TimeoutError:
        return TIMED_OUT
    except ConnectionRefusedError:
        return Diagnosis("no node runs there (connection refused)")
    except OSError as error:
        return Diagnosis(os.strerror(error.errno).lower()) if error.errno else UNEXPLAINED

    # If the server is in order, it may be the officer's certificate that is not.
    if diagnosis == UNEXPLAINED and trust is not None and trust.presented is not None:
        with suppress(OSError):  # includes timeouts: a slow node has not refused
            async with asyncio.timeout(handshake_timeout_s):
                if await _rejects_certificate(host, addresses, trust):
                    return CERTIFICATE_REJECTED
    return diagnosis


def diagnose_lookup(host: str, error: Exception | None, *, typed: bool) -> Diagnosis:
    """Return why a name has no address.

    An unknown name is a misconfiguration only if a user `typed` it. A name in a cluster's profile
    may resolve again later: a stopped container has none.
    """
    if isinstance(error, TimeoutError):
        return Diagnosis(f"the name {host} was not looked up in time")
    if isinstance(error, socket.gaierror) and error.errno in (socket.EAI_NONAME, socket.EAI_NODATA):
        return Diagnosis(f"unknown host {host}", misconfigured=typed)
    return Diagnosis(f"the name {host} cannot be looked up at the moment")


async def _connect(addresses: Sequence[ResolvedAddress]) -> socket.socket:
    """Connect to the first address that accepts. Raises the last OSError."""
    last_error = OSError("no address")
    for family, address in addresses:
        stream = socket.socket(family, socket.SOCK_STREAM)
        try:
            stream.setblocking(False)
            await asyncio.get_running_loop().sock_connect(stream, address)
        except OSError as error:
            stream.close()
            last_error = error
        except BaseException:
            stream.close()
            raise
        else:
            return stream
    raise last_error


async def _probe(
    host: str, addresses: Sequence[ResolvedAddress], trust: TlsSettings | None, node: str | None
) -> Diagnosis:
    """Diagnose the server by its handshake. Raises OSError."""
    authority = None if trust is None else trust.authority
    with await _connect(addresses) as stream:
        probe = TlsProbe(stream, host, authority)
        try:
            await probe.handshake()
        except ssl.SSLCertVerificationError as error:
            if trust is None:  # plaintext was expected
                return _ENCRYPTED if probe.negotiated_http2 else _ENCRYPTED_NOT_GRPC
            return await _diagnose_refused_certificate(
                error.verify_code, host, addresses, probe, node
            )
        except ssl.SSLError:
            return _diagnose_protocol(probe, trust)

    if not probe.negotiated_http2:  # of a node's TLS ports, only the peer port has no gRPC
        return PEER_PORT
    is_voter = trust is not None and not trust.officer
    if is_voter and await _requests_certificate(host, addresses, authority):
        return _OFFICER_PORT
    return UNEXPLAINED


async def _requests_certificate(
    host: str, addresses: Sequence[ResolvedAddress], authority: str | None
) -> bool:
    """Return whether the server asks for a client certificate, which TLS 1.2 lets us see."""
    with await _connect(addresses) as stream:
        probe = TlsProbe(stream, host, authority, ssl.TLSVersion.TLSv1_2)
        with suppress(ssl.SSLError, ConnectionError):
            await probe.handshake()
        return probe.requested_certificate


async def _rejects_certificate(
    host: str, addresses: Sequence[ResolvedAddress], trust: TlsSettings
) -> bool:
    """Return whether the node aborts the handshake on seeing the officer's certificate.

    Only before TLS 1.3 is the rejection part of the handshake. A node that is stopping also aborts,
    but accepts no second connection, so this tries twice.
    """
    for _ in range(2):
        with await _connect(addresses) as stream:
            version = ssl.TLSVersion.TLSv1_2
            probe = TlsProbe(stream, host, trust.authority, version, officer=trust.presented)
            with suppress(ssl.SSLError, ConnectionError):
                await probe.handshake()
                return False
            if not probe.requested_certificate:
                return False
    return True


async def _fetch_certificate(
    host: str, addresses: Sequence[ResolvedAddress]
) -> x509.Certificate | None:
    """Return the server's certificate, unverified, or None if it cannot be read."""
    with suppress(OSError, ValueError), await _connect(addresses) as stream:
        probe = TlsProbe(stream, host, None, skip_verification=True)
        await probe.handshake()
        if der := probe.certificate:
            return x509.load_der_x509_certificate(der)
    return None


def _node_name(certificate: x509.Certificate) -> str | None:
    """Return the name of the node that a certificate was issued to, if it is a node's."""
    with suppress(x509.ExtensionNotFound, ValueError):
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        for uri in names.get_values_for_type(x509.UniformResourceIdentifier):
            if uri.startswith(_NODE_URI) and uri.isprintable():
                return uri.removeprefix(_NODE_URI)
    return None


async def _diagnose_refused_certificate(
    code: int, host: str, addresses: Sequence[ResolvedAddress], probe: TlsProbe, node: str | None
) -> Diagnosis:
    """Explain why the server's certificate was refused, and read it where that says more."""
    expiry_note = ""
    if code == _EXPIRED:
        certificate = await _fetch_certificate(host, addresses)
        if certificate is not None:
            expiry_note = f", on {certificate.not_valid_after_utc:%Y-%m-%d}"
    elif code in {_OTHER_HOST, _OTHER_ADDRESS} and node is not None and probe.negotiated_http2:
        certificate = await _fetch_certificate(host, addresses)
        if certificate is None:  # the server has just gone
            return UNEXPLAINED
        other_node = _node_name(certificate)
        if other_node not in {None, node}:
            return Diagnosis(f"node {other_node} has this address now: {node} is down or has moved")
    return _diagnose_certificate(code, host, probe, expiry_note)


def _diagnose_certificate(code: int, host: str, probe: TlsProbe, expiry_note: str) -> Diagnosis:
    """Explain why the server's certificate was refused. `code` is OpenSSL's verification error."""
    clock = "or this machine's clock is wrong"
    if code == _EXPIRED:
        reason = (
            f"its certificate has expired{expiry_note}: the cluster's operator must renew it "
            f"(quorate certificate renew), {clock}"
        )
    elif code == _NOT_YET_VALID:
        reason = f"its certificate is not valid yet: the node's clock was wrong, {clock}"
    elif code not in {_OTHER_HOST, _OTHER_ADDRESS}:
        reason = (
            "its certificate is not from this cluster's CA: the CA file is wrong or outdated, or "
            "the address is another cluster's"
        )
    elif not probe.negotiated_http2:
        return PEER_PORT  # which may have another host name than the client port
    else:
        reason = (
            f"its certificate does not name {host}: use an address that it names, or give the "
            "node a certificate with this name"
        )
    return Diagnosis(reason, misconfigured=True)


def _diagnose_protocol(probe: TlsProbe, trust: TlsSettings | None) -> Diagnosis:
    """Explain a handshake that failed for another reason than the server's certificate."""
    if probe.received_tls:
        return Diagnosis("it broke off the TLS handshake")
    if not probe.received_plain_http2:
        return _NOT_A_NODE
    return UNEXPLAINED if trust is None else _PLAINTEXT
