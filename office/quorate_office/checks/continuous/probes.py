"""Reads certificates' lifetimes, and calls the heartbeat's URL."""

import ssl
from contextlib import suppress
from datetime import UTC, datetime
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import cast
from urllib.parse import urlsplit

from cryptography import x509

from quorate_client import LocalError, Profile
from quorate_client.errors import local_error
from quorate_client.files.io import read_file
from quorate_office.checks.continuous.rule import Validity
from quorate_office.page_check import connection_to, deadline

TIMEOUT_S = 10.0
_SUCCESS = range(200, 300)
_ENDLESS = Validity(datetime.min.replace(tzinfo=UTC), datetime.max.replace(tzinfo=UTC))


def ca_end(profile: Profile) -> datetime | None:
    """Return when the newest CA expires. The profile has two while one replaces the other."""
    return max(_ends(profile.ca or b""), default=None)


def registrar_end(profile: Profile) -> datetime | None:
    """Return when the registrar's certificate expires."""
    with suppress(LocalError, LookupError):
        return _ends(read_file(profile.officers["registrar"].certificate))[0]
    return None


def _ends(pem: bytes) -> list[datetime]:
    with suppress(ValueError):
        return [each.not_valid_after_utc for each in x509.load_pem_x509_certificates(pem)]
    return []


def unverified_connection(url: str, timeout_s: float) -> HTTPConnection:
    """Return a connection that takes any certificate. Send no secret through it."""
    if (parts := urlsplit(url)).scheme != "https":
        return connection_to(url, timeout_s)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return HTTPSConnection(
        parts.hostname or "", parts.port or 443, timeout=timeout_s, context=context
    )


def site_validity(site: str) -> Validity | None:
    """Return the lifetime of a site's certificate, or None if it does not answer."""
    if urlsplit(site).scheme != "https":
        return _ENDLESS
    connection = unverified_connection(site, TIMEOUT_S)  # an expired certificate must be read too
    try:
        with deadline(connection, TIMEOUT_S):
            connection.connect()
            shown = cast(ssl.SSLSocket, connection.sock).getpeercert(binary_form=True)
        found = x509.load_der_x509_certificate(shown or b"")
    except (OSError, ValueError):
        return None
    return Validity(found.not_valid_before_utc, found.not_valid_after_utc)


def call_heartbeat(url: str, timeout_s: float = TIMEOUT_S) -> None:
    """Send a GET. It follows no redirect and reads no body. Raises LocalError, without the path."""
    parts = urlsplit(url)
    host = parts.hostname or ""
    connection = connection_to(url, timeout_s)
    target = f"{parts.path or '/'}?{parts.query}".removesuffix("?")
    try:
        with deadline(connection, timeout_s):
            connection.request("GET", target, headers={"User-Agent": "Quorate"})
            with connection.getresponse() as response:
                reason = "" if response.status in _SUCCESS else f"HTTP {response.status}"
    except HTTPException:  # its text is the server's, which may repeat the path
        reason = "no valid HTTP response"
    except OSError as error:
        reason = error.strerror or str(error)
    if reason:
        problem = f"the heartbeat to {host} failed: {reason}"
        raise local_error(problem, code="heartbeat-failed", host=host, reason=reason)
