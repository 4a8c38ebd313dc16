"""Writes a batch's mails, several ahead of the one that is being sent.

Writing many in a row takes a third less CPU than writing each between two waits for the server.

Rule 1. Whether a voter's address and code still hold is checked just before each mail leaves.
Rule 2. A written mail is used once, and within KEPT_S. So its date and language are recent.
"""

import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import NamedTuple, Protocol

from quorate_office.letters.recipients import AddressBook
from quorate_office.mail.compose import Composer
from quorate_office.mail.message import Mail, Sender, encode
from quorate_office.mail.queue import Delivery
from quorate_office.organisation.mail_account import parse_email
from quorate_office.roll.codes_file import Letter

KEPT_S = 5.0


class Written(NamedTuple):
    """A mail as the server gets it."""

    recipient: str
    content: bytes


class MailSource(Protocol):
    """Where a `SendLoop` gets its mails: a `Writer` or `ReadyMails`."""

    def has_written(self, delivery: Delivery) -> bool:
        """Return whether a mail is ready to be taken."""

    def write(self, deliveries: Sequence[Delivery]) -> None:
        """Write some mails ahead."""

    def take(self, delivery: Delivery) -> Written | None:
        """Return a mail, or None if the batch must be planned again."""


class ReadyMails:
    """Mails that are composed already, each for its delivery's address."""

    def __init__(self, sender: Sender, mails: Mapping[Delivery, Mail]) -> None:
        self._sender = sender
        self._mails = mails

    def has_written(self, delivery: Delivery) -> bool:  # noqa: ARG002 - a source's interface
        """Return true: no mail needs writing ahead."""
        return True

    def write(self, deliveries: Sequence[Delivery]) -> None:
        """Do nothing."""

    def take(self, delivery: Delivery) -> Written:
        """Return a mail as the server gets it."""
        mail = self._mails[delivery]._replace(to=parse_email(delivery.address))
        return Written(mail.to, encode(mail, self._sender, delivery.token, mail.language))


class _Reader(NamedTuple):
    """A voter, with their own language and the name that begins their subject. Both may be ""."""

    letter: Letter
    address: str
    language: str
    addressee: str


class Writer:
    """The mails of one round of a run.

    Args:
        book: has the voters as they are now.
        letters: the voters as they were planned.
        sender: whom the mails come from.
        composer_in: returns the composer for a voter's own language, which may be "".
        attachment: a MIME part for every mail.
    """

    def __init__(
        self,
        book: AddressBook,
        letters: Iterable[Letter],
        sender: Sender,
        composer_in: Callable[[str], Composer],
        attachment: str = "",
    ) -> None:
        self._book = book
        self._letters = {letter.name: letter for letter in letters}
        self._sender = sender
        self._composer_in = composer_in
        self._attachment = attachment
        self._written: dict[str, Written] = {}  # by token
        self._expires_at = 0.0

    def has_written(self, delivery: Delivery) -> bool:
        """Return whether a mail is ready to be taken."""
        return delivery.token in self._written and time.monotonic() < self._expires_at

    def write(self, deliveries: Sequence[Delivery]) -> None:
        """Write some mails, in place of those that were not taken."""
        self._expires_at = time.monotonic() + KEPT_S
        self._written = {}
        with self._book.store.reading():  # otherwise each query locks the file by itself
            readers = [self._look_up(delivery) for delivery in deliveries]
        mails = [self._compose(reader) for reader in readers]
        for delivery, mail in zip(deliveries, mails, strict=True):
            content = encode(mail, self._sender, delivery.token, mail.language)
            self._written[delivery.token] = Written(mail.to, content)

    def take(self, delivery: Delivery) -> Written | None:
        """Return a written mail, or None if its voter has changed since the plan."""
        written = self._written.pop(delivery.token)
        return written if self._book.is_current(self._letters[delivery.voter]) else None

    def _look_up(self, delivery: Delivery) -> _Reader:
        letter = self._letters[delivery.voter]
        address = parse_email(delivery.address)
        return _Reader(letter, address, self._book.language(letter), self._book.addressee(letter))

    def _compose(self, reader: _Reader) -> Mail:
        composer = self._composer_in(reader.language)
        mail = composer.compose(reader.letter, reader.address, addressee=reader.addressee)
        return mail._replace(attachment=self._attachment)
