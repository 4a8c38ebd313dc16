"""Certificates that are taken back: a standard list (CRL) of each authority, in every folder alike.

Rule 1: every folder gets what any of them has, and one entry more: what was revoked stays so.
Rule 2: a certificate is revoked by its number, so those that were replaced are remembered
(`replaced.pem`, and the folders of nodes that are gone): a thief of an old copy has one of them.
Rule 3: the nodes that are left must be a majority; learners are no part of one.
"""

import datetime as dt
import re
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509

from quorate_client.errors import LocalError, QuorateError, UsageError
from quorate_client.sync import Client
from quorate_operations.certificates.change import Change, changing
from quorate_operations.certificates.places import (
    NODE,
    NODE_FILE,
    Holding,
    Places,
    certificates,
    holder,
)
from quorate_operations.certificates.signers import Signers, load_signers, pem
from quorate_operations.provision.layout import FORMER
from quorate_operations.provision.newcomers import is_joining
from quorate_operations.provision.replacing import NewContent, replace_files

REVOKED, REPLACED = "revoked.pem", "replaced.pem"
ANSWER_S = 2.0
_LIST = re.compile(rb"-----BEGIN X509 CRL-----.*?-----END X509 CRL-----", re.DOTALL)


@dataclass(frozen=True, slots=True)
class Revocation:
    """What is left to do, and which members have lost the key that they work with."""

    change: Change
    cut_off: tuple[str, ...]


def revoke(
    directory: Path,
    names: Sequence[str],
    now: dt.datetime,
    *,
    replaced_only: bool = False,
    also: Sequence[Path] = (),
) -> Revocation:
    """Take back what the named hold and held; or only what was replaced by something newer.

    A name may be a certificate's number, too, in hexadecimal. Raises LocalError; then nothing was
    changed.
    """
    with changing(directory):
        places = Places.of(directory, also)
        signers = load_signers(places, now)
        theirs = [*_former(directory), *(() if replaced_only else _present(places))]
        numbers: set[int] = set()
        for name in names:
            found = {each.serial_number for each in theirs if name in _called(each)}
            if not found:
                what = "replaced certificate" if replaced_only else "certificate"
                raise UsageError(f"there is no {what} of {name!r}; nothing was changed")
            numbers |= found
        _check_majority(places, revoked_numbers(places) | numbers)
        files = revocation_lists(places, signers, numbers)
        replace_files(files)
    return Revocation(Change.of(places, files), _members_among(places, numbers))


def revoked_numbers(places: Places) -> set[int]:
    """Return the number of every certificate that is revoked in any of the folders."""
    files = [folder / REVOKED for folder in (places.directory, *places.nodes)]
    return revoked_in(files, certificates(places.directory / "ca.pem"))


def revoked_in(files: Sequence[Path], trusted: Sequence[x509.Certificate]) -> set[int]:
    """Return the numbers in those of the files that are there, if a trusted one has signed them."""
    return {entry.serial_number for each in _lists(files, trusted) for entry in each}


def all_revoked(directory: Path) -> bytes:
    """Return lists that have all that is revoked in any of the folders. Raises LocalError."""
    files = [directory / REVOKED, *sorted(directory.glob(f"nodes/*/{REVOKED}"))]
    trusted = certificates(directory / "ca.pem")
    numbers = {file: revoked_in([file], trusted) for file in files}
    known: set[int] = set()
    lists = b""
    for file in sorted(files, key=lambda file: -len(numbers[file])):
        if numbers[file] - known:
            known |= numbers[file]
            lists += file.read_bytes()
    return lists


def in_use(places: Places) -> tuple[Holding, ...]:
    """Return what members and officers hold, and was not taken back."""
    gone = revoked_numbers(places)
    held = (each for each in places.holdings if not places.is_removed(each))
    return tuple(each for each in held if each.certificate.serial_number not in gone)


def revocation_lists(
    places: Places, signers: Signers, more: Iterable[int] = ()
) -> list[NewContent]:
    """Return the lists for every folder, signed anew, with `more` on them.

    Each authority lists them all: numbers are random, and no two certificates have the same.
    """
    numbers = sorted(revoked_numbers(places) | set(more))
    content = b"".join(each.authority.revocation_list(numbers) for each in signers.all)
    folders = (*places.nodes, places.directory)
    return [NewContent(folder / REVOKED, content) for folder in folders]


def remembered(directory: Path, some: Iterable[x509.Certificate], now: dt.datetime) -> NewContent:
    """Return the file of those that were replaced, with some more and without those that ended."""
    known = [each for each in _former(directory) if each.not_valid_after_utc > now]
    return NewContent(directory / REPLACED, pem(dict.fromkeys([*known, *some])))


def _former(directory: Path) -> list[x509.Certificate]:
    path = directory / REPLACED
    known = certificates(path) if path.exists() and path.stat().st_size else []
    gone = sorted((directory / FORMER).glob(f"*/{NODE_FILE}"))
    return [*known, *(certificates(file)[0] for file in gone)]


def _present(places: Places) -> list[x509.Certificate]:
    return [certificates(file)[0] for holding in places.holdings for file in holding.files]


def _called(certificate: x509.Certificate) -> tuple[str, str]:
    return holder(certificate)[0], f"{certificate.serial_number:x}"


def _lists(
    files: Sequence[Path], trusted: Sequence[x509.Certificate]
) -> list[x509.CertificateRevocationList]:
    found: list[x509.CertificateRevocationList] = []
    for path in files:
        if not path.exists():
            continue
        try:
            lists = [x509.load_pem_x509_crl(each) for each in _LIST.findall(path.read_bytes())]
        except (OSError, ValueError) as error:
            raise LocalError(f"{path}: cannot be read; remove it, and do this again") from error
        found += [each for each in lists if any(_signed(ca, each) for ca in trusted)]
    return found


def _signed(authority: x509.Certificate, revoked: x509.CertificateRevocationList) -> bool:
    try:
        return revoked.is_signature_valid(authority.public_key())  # type: ignore[arg-type]
    except TypeError:
        return False


def _members_among(places: Places, revoked: set[int]) -> tuple[str, ...]:
    nodes = {each.name: each.certificate for each in places.holdings if each.role == NODE}
    members = {node.name for node in places.profile.nodes}
    return tuple(n for n, each in nodes.items() if n in members and each.serial_number in revoked)


def _check_majority(places: Places, revoked: set[int]) -> None:
    gone = set(_members_among(places, revoked))
    for voters in _who_may_vote(places) if gone else ():
        if voters & gone and 2 * len(voters - gone) <= len(voters):
            raise LocalError(
                f"without {', '.join(sorted(voters & gone))} no majority of the {len(voters)} nodes"
                " is left; renew their certificates, and revoke those that were replaced"
                " (--replaced); nothing was changed"
            )


def _who_may_vote(places: Places) -> list[set[str]]:
    """Return the members that vote. Of those who came later only the cluster can tell.

    If it does not, both may be true: that they all do, and that none does.
    """
    listed = {node.name for node in places.profile.nodes}
    unsure = {name for name in listed if is_joining(places.directory, name)}
    if unsure:
        with suppress(QuorateError), Client(places.profile, timeout_s=ANSWER_S) as client:
            return [{node.name for node in client.cluster_status().nodes if not node.learner}]
    return [listed, listed - unsure]
