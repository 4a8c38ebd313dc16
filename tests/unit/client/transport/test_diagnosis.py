"""A misconfiguration is diagnosed at once, in plain words, as a LocalError."""

import socket
import ssl
import threading
from collections.abc import Generator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, nullcontext
from datetime import UTC, datetime, timedelta
from unittest.mock import AsyncMock, Mock

import grpc
import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey

from quorate_client import AsyncClient, LocalError, NotDone, Profile
from quorate_client.profile import Node
from quorate_client.transport import diagnosis
from quorate_client.transport.diagnosis import (
    CERTIFICATE_REJECTED,
    PEER_PORT,
    TIMED_OUT,
    UNEXPLAINED,
    Diagnosis,
    TlsSettings,
    diagnose,
)
from quorate_operations.pki.ca import CertificateAuthority, Identity
from support.fakes.client_fakes import OWN_PORT, FakeCluster, FakeNode, State

NOW = datetime.now(UTC)
AUTHORITY = CertificateAuthority("00", NOW)
OLD = CertificateAuthority("00", NOW - timedelta(days=1000))  # outlives what it signed
OLD_END = NOW - timedelta(days=1000 - 825)
NO_LIMIT_S = 86400.0  # who waits for it fails by the test's own time-out


@contextmanager
def listening(identity: Identity | None, *, officers: bool = False) -> Generator[str]:
    """Listen for gRPC as a node of that identity does, or in plaintext; yield the endpoint."""
    server = grpc.server(ThreadPoolExecutor(1), options=OWN_PORT)
    if identity is None:
        port = server.add_insecure_port("127.0.0.1:0")
    else:
        ca = AUTHORITY.identity.certificate if officers else None
        pairs = [(identity.key, identity.certificate)]
        port = server.add_secure_port(
            "127.0.0.1:0", grpc.ssl_server_credentials(pairs, ca, require_client_auth=officers)
        )
    server.start()
    try:
        yield f"127.0.0.1:{port}"
    finally:
        server.stop(None).wait()


def early(identity: Identity) -> Identity:
    """Return a certificate like that one that begins in a week."""
    old = x509.load_pem_x509_certificate(identity.certificate)
    key = serialization.load_pem_private_key(AUTHORITY.identity.key, None)
    assert isinstance(key, EllipticCurvePrivateKey)
    builder = x509.CertificateBuilder(
        old.issuer,
        old.subject,
        old.public_key(),
        old.serial_number,
        NOW + timedelta(days=7),
        old.not_valid_after_utc,
        list(old.extensions),
    )
    new = builder.sign(key, hashes.SHA256())
    return Identity(new.public_bytes(serialization.Encoding.PEM), identity.key)


NODE = AUTHORITY.issue_node("n1", "127.0.0.1")


@pytest.mark.parametrize(
    ("identity", "officers", "authority", "complaint"),
    [
        (NODE, False, OLD, "its certificate is not from this cluster's CA"),
        (AUTHORITY.issue_node("n1", "127.0.0.5"), False, AUTHORITY, "does not name 127.0.0.1"),
        (
            OLD.issue_node("n1", "127.0.0.1"),
            False,
            OLD,
            f"its certificate has expired, on {OLD_END:%Y-%m-%d}: the cluster",
        ),
        (early(NODE), False, AUTHORITY, "its certificate is not valid yet"),
        (None, False, AUTHORITY, "it does not speak TLS"),
        (NODE, False, None, "it speaks TLS"),
        (NODE, True, AUTHORITY, "that port is for officers"),
    ],
)
async def test_a_misconfiguration_is_reported_after_one_round(
    identity: Identity | None,
    officers: bool,
    authority: CertificateAuthority | None,
    complaint: str,
) -> None:
    with ExitStack() as stack:
        endpoints = [stack.enter_context(listening(identity, officers=officers)) for _ in range(3)]
        nodes = tuple(Node(endpoint, endpoint) for endpoint in endpoints)
        ca = None if authority is None else authority.identity.certificate
        profile = Profile(nodes, lab=ca is None, ca=ca)
        async with AsyncClient(profile, timeout_s=NO_LIMIT_S) as client:
            with pytest.raises(LocalError, match=complaint) as caught:
                await client.cast_ballot("lunch", "soup", by=b"a token", request_id=b"i" * 16)
    named = [endpoint for endpoint in endpoints if endpoint in str(caught.value)]
    assert len(named) == 1, "what is the same everywhere is said once"


async def test_a_server_that_is_no_node_is_reported_as_such() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def greet() -> None:
            while True:
                try:
                    stream, _ = listener.accept()
                except OSError:
                    return
                with closing(stream):
                    stream.sendall(b"220 mail.example ESMTP\r\n")
                    stream.recv(1000)

        threading.Thread(target=greet, daemon=True).start()
        endpoint = f"127.0.0.1:{listener.getsockname()[1]}"
        try:
            for ca in (None, AUTHORITY.identity.certificate):
                profile = Profile((Node("n1", endpoint),), lab=ca is None, ca=ca)
                async with AsyncClient(profile, timeout_s=NO_LIMIT_S) as client:
                    with pytest.raises(LocalError, match="not a node; check the port"):
                        await client.cluster_status()
        finally:
            listener.shutdown(socket.SHUT_RDWR)


@pytest.mark.parametrize(
    ("code", "typed", "mistake"),
    [
        (socket.EAI_NONAME, True, True),
        (socket.EAI_NONAME, False, False),  # a container that is down has no name
        (socket.EAI_AGAIN, True, False),
    ],
)
async def test_an_unknown_host_is_a_misconfiguration_only_if_a_user_typed_it(
    monkeypatch: pytest.MonkeyPatch, code: int, typed: bool, mistake: bool
) -> None:
    def fail(*_: object, **__: object) -> None:
        raise socket.gaierror(code, "in the system's words")

    monkeypatch.setattr(socket, "getaddrinfo", fail)
    finding = await diagnose("n1.invalid:7401", None, typed=typed)
    assert finding.misconfigured == mistake
    assert "n1.invalid" in finding.reason


async def test_a_cluster_that_was_not_started_is_reported_as_down() -> None:
    with socket.socket() as taken:  # nobody listens, and nobody else can
        taken.bind(("127.0.0.1", 0))
        endpoint = f"127.0.0.1:{taken.getsockname()[1]}"
        profile = Profile.from_endpoints([endpoint], plaintext=True)
        async with AsyncClient(profile, timeout_s=3.0) as client:
            with pytest.raises(NotDone, match=f"^{endpoint}: no node runs there"):
                await client.cluster_status()


async def test_one_misconfigured_endpoint_does_not_keep_a_call_from_the_others() -> None:
    node = FakeNode("n2", State(), AUTHORITY)
    try:
        with listening(OLD.issue_node("n1", "127.0.0.1")) as wrong:
            nodes = (Node("n1", wrong), Node("n2", node.endpoint))
            profile = Profile(nodes, ca=AUTHORITY.identity.certificate)
            for _ in range(4):  # whichever is asked first
                async with AsyncClient(profile) as client:
                    assert (await client.cluster_status()).answered_by == "n2"
    finally:
        node.die()


@pytest.mark.parametrize(
    "variable", ["http_proxy", "https_proxy", "grpc_proxy", "all_proxy", "GRPC_ADDRESS_HTTP_PROXY"]
)
async def test_a_proxy_of_the_environment_is_never_used(
    monkeypatch: pytest.MonkeyPatch, variable: str
) -> None:
    for name in ("no_proxy", "no_grpc_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        address = f"127.0.0.1:{proxy.getsockname()[1]}"
        for name in (variable, variable.upper()):
            monkeypatch.setenv(name, address if "ADDRESS" in variable else f"http://{address}")
        monkeypatch.setenv("GRPC_ADDRESS_HTTP_PROXY_ENABLED_ADDRESSES", "0.0.0.0/0,::/0")
        with FakeCluster() as cluster:
            async with AsyncClient(cluster.profile, timeout_s=5.0) as client:
                await client.cluster_status()
            for node in cluster.nodes:
                node.die()
            async with AsyncClient(cluster.profile, timeout_s=0.3) as client:
                with pytest.raises(NotDone):
                    await client.cluster_status()
        proxy.setblocking(False)
        with pytest.raises(BlockingIOError):
            proxy.accept()


def probe(error=None, **observations):
    """Return a handshake that ends with `error`, and has made these observations."""
    return Mock(handshake=AsyncMock(side_effect=error), **observations)


def wrong_host_name():
    error = ssl.SSLCertVerificationError()
    error.verify_code = 62  # X509_V_ERR_HOSTNAME_MISMATCH
    return error


ABORTED = probe(ssl.SSLError(), requested_certificate=True, received_tls=True)


@pytest.mark.parametrize(
    ("probes", "expected"),
    [
        ([probe(TimeoutError())], TIMED_OUT),
        ([ABORTED], Diagnosis("it broke off the TLS handshake")),
        ([probe(negotiated_http2=False)], PEER_PORT),
        ([probe(wrong_host_name(), negotiated_http2=False)], PEER_PORT),
        ([probe(), ABORTED, ABORTED], CERTIFICATE_REJECTED),
        ([probe(), ABORTED, probe()], UNEXPLAINED),
        ([probe(), probe(ssl.SSLError(), requested_certificate=False), ABORTED], UNEXPLAINED),
    ],
    ids=[
        "silent",
        "aborts at once",
        "no gRPC",
        "no gRPC and another name",
        "aborts twice on the certificate",
        "aborts only once",
        "aborts before it asks for a certificate",
    ],
)
async def test_officers_connection_is_diagnosed_by_its_handshakes(monkeypatch, probes, expected):
    monkeypatch.setattr(diagnosis, "_connect", AsyncMock(return_value=nullcontext()))
    monkeypatch.setattr(diagnosis, "TlsProbe", Mock(side_effect=probes))
    trust = TlsSettings("a CA", officer=True, presented=Mock())
    assert await diagnose("n1.invalid:1", trust, typed=False, addresses=[Mock()]) == expected
