"""Who has a certificate, until when, and what of it needs attention."""

import datetime as dt
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509

from quorate_operations.certificates.places import Places, certificates
from quorate_operations.certificates.revoking import revoked_numbers
from quorate_operations.certificates.signers import CA

SOON = dt.timedelta(days=42)  # the nodes warn of their own from then on, too
AUTHORITY = "CA"


@dataclass(frozen=True, slots=True)
class Listed:
    """A certificate in the cluster's folder."""

    name: str
    role: str
    """`CA`, `node` or an officer's."""
    hosts: tuple[str, ...]
    """What a node's is good for."""
    end: dt.datetime
    number: str
    """In hexadecimal."""
    revoked: bool
    files: tuple[Path, ...]
    removed: bool = False
    """It is of a node that is no member any more."""

    def days_left(self, now: dt.datetime) -> int:
        """Whole days; below 0 it has expired."""
        return (self.end - now).days

    def needs_renewal(self, now: dt.datetime) -> bool:
        """Tell whether it ends soon, or has ended."""
        return not (self.revoked or self.removed) and self.end - now <= SOON


def list_certificates(places: Places) -> list[Listed]:
    """Return the authorities', the nodes' and the officers'. Raises LocalError."""
    return [*_authorities(places), *_holders(places)]


def _authorities(places: Places) -> Iterator[Listed]:
    file = places.directory / CA
    for certificate in certificates(file):
        yield Listed(
            name="the cluster's CA",
            role=AUTHORITY,
            hosts=(),
            end=certificate.not_valid_after_utc,
            number=_number(certificate),
            revoked=False,
            files=(file,),
        )


def _holders(places: Places) -> Iterator[Listed]:
    gone = revoked_numbers(places)
    for each in places.holdings:
        yield Listed(
            name=each.name,
            role=each.role,
            hosts=each.hosts,
            end=each.certificate.not_valid_after_utc,
            number=_number(each.certificate),
            revoked=each.certificate.serial_number in gone,
            files=each.files,
            removed=places.is_removed(each),
        )


def _number(certificate: x509.Certificate) -> str:
    return f"{certificate.serial_number:x}"
