"""The account that has signed in, as the provider has described it."""

from hashlib import sha256
from typing import NamedTuple

MAX_CLAIM_CHARS = 255


class Identity(NamedTuple):
    """An account. Only `issuer` and `subject` never pass to somebody else.

    Attributes:
        issuer: the provider's address.
        subject: the provider's permanent id of the account.
        accounts: the user names by which the member list's column of accounts may name it.
        addresses: its e-mail addresses.
        is_verified: whether `addresses` may be matched.
        name: the person's name, which they can often choose themselves.
        claims: the names of the claims that an officer could choose for `accounts` instead.
        hides_addresses: the provider has refused to list the addresses.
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
        """The first of the account's names that is not empty, for pages."""
        names = (*self.accounts, *self.addresses, self.name, self.subject)
        return next(name for name in names if name)

    @property
    def id(self) -> str:
        """A short hash of issuer and subject."""
        return sha256(f"{self.issuer}\n{self.subject}".encode()).hexdigest()[:32]


def claim_text(value: object) -> str:
    """Return a claim that is one short line or a whole number, and otherwise ""."""
    text = str(value) if type(value) in {str, int} else ""
    return text if text.isprintable() and len(text) <= MAX_CLAIM_CHARS else ""
