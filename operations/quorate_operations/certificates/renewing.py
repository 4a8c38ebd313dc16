"""New certificates and keys for who has some: the same names, and a new time."""

import datetime as dt
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509

from quorate_client.errors import LocalError
from quorate_operations.certificates.change import Change, changing
from quorate_operations.certificates.places import NODE, Holding, Places, certificates
from quorate_operations.certificates.revoking import in_use, remembered, revoked_numbers
from quorate_operations.certificates.signers import Signers, load_signers
from quorate_operations.provision.certificates import LEAF_LIFE, Identity
from quorate_operations.provision.replacing import NewContent, replace_files


@dataclass(frozen=True, slots=True)
class Renewal:
    """Who has a new certificate, until when, and what is left to do."""

    renewed: tuple[tuple[str, str], ...]
    """Names and roles."""
    end: dt.datetime
    authority_end: dt.datetime
    change: Change
    let_in_again: tuple[tuple[str, str], ...]
    """Those of them who had been revoked."""


def renew(
    directory: Path, names: Sequence[str], now: dt.datetime, *, also: Sequence[Path] = ()
) -> Renewal:
    """Give the named, or all, new certificates and keys.

    The old ones stay good until they end or are revoked. Who was revoked is left out unless named;
    a member that was removed always is. Raises LocalError; then it can be done again.
    """
    with changing(directory):
        places = Places.of(directory, also)
        signers = load_signers(places, now)
        check_time(signers.current.certificate, now)
        chosen = places.chosen(names) if names else in_use(places)
        if not chosen:
            raise LocalError(f"{directory}: nobody's certificate is here; do this where they are")
        gone = revoked_numbers(places)
        files = reissued(signers, chosen)
        former = (certificates(file)[0] for each in chosen for file in each.files)
        replace_files([remembered(places.directory, former, now), *files])
    authority_end = signers.current.certificate.not_valid_after_utc
    return Renewal(
        tuple((each.name, each.role) for each in chosen),
        min(now + LEAF_LIFE, authority_end),
        authority_end,
        Change.of(places, files),
        tuple((each.name, each.role) for each in chosen if each.certificate.serial_number in gone),
    )


def reissued(signers: Signers, holdings: Iterable[Holding]) -> list[NewContent]:
    """Return a new certificate and key for each of them, in each of their files."""
    files: list[NewContent] = []
    for holding in holdings:
        identity = signers.current.authority.renewed(holding.certificate)
        files += pair(signers, identity, holding.files, node=holding.role == NODE)
    return files


def pair(
    signers: Signers, identity: Identity, files: Iterable[Path], *, node: bool
) -> Iterator[NewContent]:
    """Yield a certificate and its key, for each place."""
    certificate = identity.certificate + (signers.endorsement if node else b"")
    for file in files:
        yield NewContent(file.with_suffix(".key"), identity.key, secret=True)
        yield NewContent(file, certificate)


def check_time(authority: x509.Certificate, now: dt.datetime) -> None:
    """Refuse to sign by an authority that has ended."""
    if now >= (end := authority.not_valid_after_utc):
        raise LocalError(
            f"the CA has expired, on {end:%Y-%m-%d}: give the cluster a new one by `quorate "
            "certificate renew DIR --ca`"
        )
