"""HTTPS under distinct host names, all of which lead to this machine."""

import ssl
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from urllib.parse import urlsplit

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

DOMAIN = "vote.club.test"
ONE_SITE = (f"one.{DOMAIN}", f"two.{DOMAIN}", f"three.{DOMAIN}")
"""Names below `DOMAIN`, which can be their `cookie_domain`."""
THREE_SITES = ("vote.club.test", "vote.partner.test", "vote.hoster.test")
"""Names that browsers treat as unrelated sites."""
LOCALHOST = ("localhost",) * 3
"""For WebKit, which cannot be told that other names lead to this machine."""
CHROMIUM_ARGS = ("--host-resolver-rules=MAP *.test 127.0.0.1", "--no-proxy-server")


def write_certificate(folder: Path, hosts: Sequence[str]) -> None:
    """Write `web.pem` and `web.key`: a self-signed certificate for these names."""
    key = ec.generate_private_key(ec.SECP256R1())
    now = datetime.now(UTC)
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, hosts[0])])
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number())
        .not_valid_before(now - timedelta(days=1))
        .not_valid_after(now + timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName(map(x509.DNSName, hosts)), critical=False)
        .sign(key, hashes.SHA256())
    )
    pem = serialization.Encoding.PEM
    (folder / "web.pem").write_bytes(certificate.public_bytes(pem))
    (folder / "web.key").write_bytes(
        key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    )


def connect(address: str, timeout_s: float) -> HTTPConnection:
    """Return a connection to a test's web server. Requests must send their own Host header."""
    parts = urlsplit(address)
    if parts.scheme == "http":
        return HTTPConnection(parts.netloc, timeout=timeout_s)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return HTTPSConnection("127.0.0.1", parts.port, timeout=timeout_s, context=context)
