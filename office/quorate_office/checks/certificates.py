"""Reads when certificates expire: the cluster's CA, the desk's own, and the voting site's."""

from datetime import UTC, datetime
from typing import NamedTuple
from urllib.parse import urlsplit

from cryptography import x509

from quorate_client import LocalError, Profile
from quorate_client.files.io import read_file
from quorate_office import http_client
from quorate_office.tls import unverified_context

_DEADLINE_S = 10.0


class Validity(NamedTuple):
    """A certificate's lifetime."""

    start: datetime
    end: datetime


_ENDLESS = Validity(datetime.min.replace(tzinfo=UTC), datetime.max.replace(tzinfo=UTC))


def ca_expiry(profile: Profile) -> datetime | None:
    """Return when the newest CA expires. The profile has two while one replaces the other."""
    return max(_expiries(profile.ca or b""), default=None)


def registrar_expiry(profile: Profile) -> datetime | None:
    """Return when the registrar's certificate, which the desk uses, expires. None if unreadable."""
    try:
        pem = read_file(profile.officers["registrar"].certificate)
        return _expiries(pem)[0]
    except (LocalError, LookupError):
        return None


def site_validity(url: str) -> Validity | None:
    """Return the lifetime of a site's certificate, or None if the site does not answer.

    A site without HTTPS has no certificate that could expire, so its lifetime is endless.
    """
    if urlsplit(url).scheme != "https":
        return _ENDLESS
    try:
        # Verification would hide the certificate that matters most here: an expired one.
        with http_client.connect(url, deadline_s=_DEADLINE_S, tls=unverified_context) as site:
            der = site.peer_certificate()
        certificate = x509.load_der_x509_certificate(der)
    except (OSError, ValueError):
        return None
    return Validity(certificate.not_valid_before_utc, certificate.not_valid_after_utc)


def _expiries(pem: bytes) -> list[datetime]:
    try:
        certificates = x509.load_pem_x509_certificates(pem)
    except ValueError:
        return []
    return [certificate.not_valid_after_utc for certificate in certificates]
