"""Which certificates were taken back: X.509 lists, one for each authority, in one PEM file.

Rule 1: a list counts if an authority that this node trusts has signed it. Any other is of one that
was replaced, whose certificates nobody takes; a file in which no list counts is refused.
Rule 2: what was revoked stays so: the time by which there should be another list is not looked at.
Rule 3: without the file nothing is revoked, as in a new cluster.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from cryptography import x509

from quorate_node.errors import SetupError, setup_error
from quorate_proto.signing import fingerprints
from quorate_proto.signing.authorities import has_issued

_LIST = re.compile(rb"-----BEGIN X509 CRL-----.*?-----END X509 CRL-----", re.DOTALL)
MOST_BYTES = 16 * 1024 * 1024  # a hundred thousand certificates


@dataclass(frozen=True)
class Revoked:
    """The numbers on the lists that count, each with the authorities that say so."""

    by: Mapping[int, frozenset[x509.Certificate]] = field(
        default_factory=dict[int, frozenset[x509.Certificate]]
    )
    authorities: tuple[x509.Certificate, ...] = ()
    """All that are trusted."""

    @cached_property
    def marks(self) -> Sequence[int]:
        """By which an operator's folder sees whether it knows the same."""
        return fingerprints.of_revoked(self.by)[: fingerprints.MOST_REVOKED]

    def __len__(self) -> int:
        return len(self.by)

    def __contains__(self, certificate: x509.Certificate) -> bool:
        said_by = self.by.get(certificate.serial_number)
        if said_by is None:
            return False
        # Two authorities may have given the same number. One of neither was issued by a former CA,
        # and was shown when a connection began that there still is.
        issuer = next((each for each in self.authorities if has_issued(each, certificate)), None)
        return issuer is None or issuer in said_by


def read_revoked(path: Path, authorities: Sequence[x509.Certificate]) -> Revoked:
    """Read the lists that these authorities have signed. Raises SetupError."""
    try:
        with path.open("rb") as stream:
            content = stream.read(MOST_BYTES + 1)
    except FileNotFoundError:
        return Revoked()
    except OSError as flaw:
        raise setup_error(f"cannot read {path}: {flaw.strerror}", flaw) from None
    try:
        lists = [x509.load_pem_x509_crl(pem) for pem in _LIST.findall(content)]
    except ValueError:
        lists = []
    if not lists or len(content) > MOST_BYTES:
        raise SetupError(f"{path} is no list of revoked certificates in PEM; {_WAY_OUT}")
    pairs = [(authority, each) for each in lists for authority in authorities]
    counting = [pair for pair in pairs if _signed(*pair)]
    if not counting:
        raise SetupError(f"{path} was not signed by this cluster's CA; {_WAY_OUT}")
    by: dict[int, frozenset[x509.Certificate]] = {}
    for authority, each in counting:
        for entry in each:
            number = entry.serial_number
            by[number] = by.get(number, frozenset()) | {authority}
    return Revoked(by, tuple(authorities))


_WAY_OUT = "copy the file of another node, or make it again by `quorate certificate revoke`"


def _signed(authority: x509.Certificate, revoked: x509.CertificateRevocationList) -> bool:
    key = authority.public_key()
    try:
        return revoked.is_signature_valid(key)  # type: ignore[arg-type] # else TypeError
    except TypeError:
        return False
