"""A new CA in place of the old one, without an outage, in three steps.

1. Every node, officer and voter is given both: each trusts either, in whatever order it is told.
2. Once every node that runs trusts the new one, it signs for all: new certificates, and behind the
   nodes' the old CA's word for the new one. So who still has the old CA alone can go on.
3. Once every node that runs shows such a certificate, the old CA is forgotten.

Rule 1: who was revoked stays so: nobody gets a new certificate for one that was taken back.
Rule 2: a step that broke off is done again, whole, by the next attempt.
Rule 3: what officers have signed stays provable: their folders keep the old CA's certificate, and
the new one signs for nobody while a sealed election is under way that does not know it.
"""

import datetime as dt
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509

from quorate_client.errors import LocalError
from quorate_client.methods.proof import authorities_in
from quorate_client.profile import FORMER_CAS
from quorate_operations.certificates.change import Change, changing
from quorate_operations.certificates.nodes import check_elections, check_nodes
from quorate_operations.certificates.places import NODE, Places, certificates
from quorate_operations.certificates.renewing import reissued
from quorate_operations.certificates.revoking import (
    REVOKED,
    in_use,
    remembered,
    revocation_lists,
)
from quorate_operations.certificates.signers import (
    CA,
    FORMER_KEY,
    KEY,
    NEXT_KEY,
    Signers,
    load_signers,
    pem,
)
from quorate_operations.provision.certificates import Authority
from quorate_operations.provision.replacing import NewContent, replace_files
from quorate_proto.signing.authorities import name_of

STEPS = 3


@dataclass(frozen=True, slots=True)
class Step:
    """What was done: its number of STEPS, and what it leaves to do."""

    number: int
    change: Change


def change_authority(
    directory: Path, now: dt.datetime, *, stopped: bool = False, also: Sequence[Path] = ()
) -> Step:
    """Do the next step. `stopped`: no node runs, and each will start from these folders.

    Raises:
        NotDone: a node that runs is not where the step before should have brought it.
        LocalError: a file is wrong.
    """
    with changing(directory):
        places = Places.of(directory, also)
        signers = load_signers(places, now)
        if signers.former is not None and _has_taken_over(signers):
            new = name_of(signers.current.certificate)
            what = "show a certificate of the new CA"
            check_nodes(places, lambda node: node.issuer == new, what, stopped=stopped)
            return Step(3, _forget_former(places, signers))
        if signers.next is None or not _all_trust(places, signers.next.certificate):
            return Step(1, _introduce(places, signers, now))
        new = name_of(signers.next.certificate)
        what = "trust the new CA"
        check_nodes(places, lambda node: new in node.authorities, what, stopped=stopped)
        if not stopped:
            check_elections(places, signers.next.certificate)
        return Step(2, _sign_by_next(places, signers, now))


def _introduce(places: Places, signers: Signers, now: dt.datetime) -> Change:
    """Step 1: both are trusted."""
    files: list[NewContent] = []
    trusted = signers.trusted
    if signers.next is None:
        new = Authority(places.profile.cluster_id, now).identity
        trusted = (*trusted, x509.load_pem_x509_certificate(new.certificate))
        files.append(NewContent(places.directory / NEXT_KEY, new.key, secret=True))
    files += _trusting(places, trusted)
    replace_files(files)
    return Change.of(places, files)


def _sign_by_next(places: Places, signers: Signers, now: dt.datetime) -> Change:
    """Step 2: the new one signs, and the old one vouches for it."""
    if signers.next is None:
        raise AssertionError
    after = Signers(signers.trusted, signers.next, None, signers.current)
    holdings = in_use(places)
    former = [certificates(file)[0] for each in holdings for file in each.files]
    past = dict.fromkeys((*authorities_in(places.profile.former_cas), signers.current.certificate))
    files = [NewContent(folder / FORMER_CAS, pem(past)) for folder in places.clients]
    files += reissued(after, holdings)
    if (places.directory / REVOKED).exists():
        files += revocation_lists(places, after)
    keys = [
        NewContent(places.directory / FORMER_KEY, signers.current.key, secret=True),
        NewContent(places.directory / KEY, signers.next.key, secret=True),
    ]
    replace_files([remembered(places.directory, former, now), *files, *keys])
    _forget(places.directory / NEXT_KEY)
    return Change.of(places, files)


def _forget_former(places: Places, signers: Signers) -> Change:
    """Step 3: only the new one is trusted."""
    alone = Signers((signers.current.certificate,), signers.current, None, None)
    files = _trusting(places, alone.trusted)
    for holding in places.holdings:
        if holding.role == NODE:
            files += [NewContent(file, pem(certificates(file)[:1])) for file in holding.files]
    if (places.directory / REVOKED).exists():
        files += revocation_lists(places, alone)
    replace_files(files)
    _forget(places.directory / FORMER_KEY)
    _forget(places.directory / NEXT_KEY)
    return Change.of(places, files)


def _trusting(places: Places, trusted: Sequence[x509.Certificate]) -> list[NewContent]:
    """Return the CA file of every folder, the cluster's own last: then all have it."""
    folders = (*places.nodes, *reversed(places.clients))
    return [NewContent(folder / CA, pem(trusted)) for folder in folders]


def _has_taken_over(signers: Signers) -> bool:
    return signers.next is None or signers.next.key == signers.current.key


def _all_trust(places: Places, authority: x509.Certificate) -> bool:
    folders = (*places.nodes, *places.clients)
    return all(authority in certificates(folder / CA) for folder in folders)


def _forget(path: Path) -> None:
    try:
        path.unlink(missing_ok=True)
    except OSError as error:
        raise LocalError(f"{path}: {error.strerror}; do it again") from error
