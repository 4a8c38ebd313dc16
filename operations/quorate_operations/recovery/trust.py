"""Whom a cluster that begins anew trusts: its nodes' folders may be of different ages.

Rule 1: nodes that would not believe one another are not laid out.
Rule 2: what is revoked in any of the folders is revoked for all.
Rule 3: the certificates of those who are left out are remembered: they can still be revoked.
"""

import datetime as dt
import shlex
from collections.abc import Collection, Sequence
from contextlib import suppress
from pathlib import Path

from cryptography import x509

from quorate_client.errors import LocalError
from quorate_operations.certificates.places import NODE_FILE, certificates
from quorate_operations.certificates.revoking import remembered
from quorate_operations.certificates.signers import CA
from quorate_operations.provision.layout import PROFILE
from quorate_operations.provision.replacing import NewContent
from quorate_operations.recovery.disks import NODES
from quorate_proto.signing.authorities import has_issued


def check_authorities(directory: Path, names: Sequence[str]) -> None:
    """Raise LocalError unless the cluster's folder, and each of these nodes, trusts them all."""
    folders = [directory / NODES / name for name in names]
    for trusting in (directory, *folders):
        for folder in folders:
            if not _trusts(trusting / CA, folder / NODE_FILE):
                odd = folder if trusting == directory else trusting
                renew = shlex.join(["quorate", "certificate", "renew", str(directory), odd.name])
                raise LocalError(
                    f"{odd} has another CA than {directory}: one of them is from before it was"
                    " changed. Recover in the cluster's newest folder. If this is all you have:"
                    f" copy {directory / CA} there, have {odd.name} in {PROFILE}, then"
                    f" {renew}, and give"
                    f" voters this {CA}"
                )


def _trusts(authorities: Path, shown: Path) -> bool:
    if not (authorities.exists() and shown.exists()):  # its settings name other files
        return True
    certificate = certificates(shown)[0]
    return any(has_issued(authority, certificate) for authority in certificates(authorities))


def of_those_left_out(directory: Path, founders: Collection[str]) -> list[NewContent]:
    """Return the file that remembers the certificates of all other nodes, if there are any."""
    theirs: list[x509.Certificate] = []
    for file in sorted(directory.glob(f"{NODES}/*/{NODE_FILE}")):
        if file.parent.name not in founders:
            with suppress(LocalError):  # a damaged one stands in nobody's way
                theirs += certificates(file)[:1]
    return [remembered(directory, theirs, dt.datetime.now(dt.UTC))] if theirs else []
