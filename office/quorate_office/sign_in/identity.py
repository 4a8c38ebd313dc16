"""Who has signed in, as the provider has stated it."""

from hashlib import sha256
from typing import NamedTuple

MAX_CLAIM_CHARS = 255


class Identity(NamedTuple):
    """An account. Only `issuer` and `subject` never pass to somebody else.

    Attributes:
        accounts: what the member list's column of accounts may have for it.
        is_verified: whether `addresses` may be matched.
        claims: the names of the claims that an officer could choose instead.
        hides_addresses: the provider has refused to list them.
    """

    issuer: str
    subject: str
    accounts: tuple[str, ...] = ()
    addresses: tuple[str, ...] = ()
    is_verified: bool = False
    name: str = ""
    claims: tuple[str, ...] = ()
    hides_addresses: bool = False

    @property
    def shown(self) -> str:
        """The account as people know it."""
        return next(filter(None, (*self.accounts, *self.addresses, self.name, self.subject)))

    @property
    def id(self) -> str:
        """A short hash of issuer and subject."""
        return sha256(f"{self.issuer}\n{self.subject}".encode()).hexdigest()[:32]


def claim_text(value: object) -> str:
    """Return a claim that is one short line or a whole number, and otherwise ""."""
    text = str(value) if type(value) in {str, int} else ""
    return text if text.isprintable() and len(text) <= MAX_CLAIM_CHARS else ""
