"""Compares a mail's batch in the queue with the voters who are to get it now.

A plan looks at everybody. A summary has the same counts, and looks only at the voters for whom the
stored counts may be wrong: they have changed, voted or come too late, or their address has failed.
"""

import time
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from quorate_client.errors import local_error
from quorate_common.sample_members import is_practice
from quorate_office.letters.recipients import AddressBook, Only
from quorate_office.mail.audience import Audience, who_has_voted, with_voters
from quorate_office.mail.compose import Composer, Words
from quorate_office.mail.identity import batches_about
from quorate_office.mail.marks import find_with_mark
from quorate_office.mail.message import Mail
from quorate_office.mail.planning import (
    failed_addresses,
    is_reminder_over,
    is_up_to_date,
    reconcile,
)
from quorate_office.mail.queue import FAILED, PENDING, Delivery, Kind, MailQueue, State
from quorate_office.roll.roll_copy import in_pages


@dataclass(frozen=True, slots=True)
class Request:
    """One kind of mail about one election.

    Attributes:
        election: its name, or a meeting's. For a notice also a draft's name, or the path of an
            election file.
        kind: what the mail is for.
        again: begin a new batch, although everybody has had this mail lately.
        resend: the login ids of voters who get the mail once more. Nobody else gets any.
        resend_failed: resend also to all whose mail was refused, has bounced or is still unsent.
        words: the subject and text, if not the stored ones. Sending stores them.
        fresh_codes: replace the voters' codes first. An invitation or notice that has begun
            refuses that, unless it is sent `again`.
    """

    election: str
    kind: Kind = Kind.INVITATION
    again: bool = False
    resend: Collection[str] = ()
    resend_failed: bool = False
    words: Words | None = None
    fresh_codes: bool = False


@dataclass(frozen=True, slots=True)
class Plan:
    """What sending would do now. Making it changes nothing.

    In a summary, `audience`, `deliveries` and `pending` have only some voters. `counts` and
    `to_send` are for all.

    Attributes:
        audience: the election and its voters.
        batch: the id of the batch that is continued, or None for a new one.
        deliveries: the whole batch, including what was sent before.
        pending: the mails to send.
        estimate_s: how long they take, by the account's rate and daily limit.
        preview: the mail, for a sample voter with a code that does not work.
        composer: writes the mail of each voter who has no language of their own.
        renews_codes: sending begins by replacing the voters' codes.
        lacks_invitation: it is a reminder, and no invitation has been sent.
        unseen: the states of the voters whom a summary has not looked at.
        unseen_to_send: how many of those get a mail.
    """

    audience: Audience
    batch: int | None
    deliveries: Sequence[Delivery] = field(repr=False)
    pending: Sequence[Delivery] = field(repr=False)
    estimate_s: float
    preview: Mail
    composer: Composer = field(repr=False)
    renews_codes: bool
    lacks_invitation: bool = False
    unseen: Counter[State] = field(default_factory=Counter[State])
    unseen_to_send: int = 0

    @property
    def to_send(self) -> int:
        """The number of mails to send."""
        return len(self.pending) + self.unseen_to_send

    @property
    def counts(self) -> Counter[State]:
        """The number of the batch's voters in each state."""
        return self.unseen + Counter(delivery.state for delivery in self.deliveries)

    @property
    def is_practice(self) -> bool:
        """Whether the mail goes to the outbox instead of a server."""
        return is_practice(self.audience.election.groups)

    @property
    def ends_too_late(self) -> bool:
        """Whether the limits would keep some voters' codes until voting is over."""
        if self.to_send == 0 or self.audience.publications:
            return False
        if self.audience.election.has_ended:  # as for a cancellation
            return False
        ends_at = self.audience.election.ends_us / 1e6  # 0 for a meeting
        return 0 < ends_at < time.time() + self.estimate_s


class Comparison(NamedTuple):
    """The deliveries of an audience as they should be, and those of them that are to be sent."""

    deliveries: Sequence[Delivery]
    pending: Sequence[Delivery]


class Planner:
    """Plans one request against the queue.

    Args:
        queue: has the batches so far.
        request: the mail.
        subject: its audience, which needs no voters.
        batch: the batch of a run that has begun. Then only the rest of that run is planned.

    Attributes:
        batches: the election's batches.
        batch: the id of the one that is continued, or None for a new one.
    """

    def __init__(
        self, queue: MailQueue, request: Request, subject: Audience, batch: int | None = None
    ) -> None:
        self._queue = queue
        self._request = request
        self._subject = subject
        self._has_begun = batch is not None
        same_name = queue.batches(subject.election.name)
        is_annulled = request.kind == Kind.CANCELLATION
        self.batches = batches_about(same_name, subject.identity, is_annulled=is_annulled)
        self.batch = self._batch_to_continue(batch)

    def _batch_to_continue(self, running_batch: int | None) -> int | None:
        kind = self._request.kind
        occasion = self._subject.occasion(kind)
        same_kind = [batch for batch in self.batches if batch.kind == kind]
        if running_batch is not None:
            if kind != Kind.CORRECTION:
                return running_batch
            # A newer correction takes over the run. Else the rest would get its text twice.
            return max(
                (batch.id for batch in same_kind if batch.identity == occasion), default=None
            )
        if not same_kind or self._request.again:
            return None
        last = same_kind[-1]
        if kind == Kind.REMINDER and is_reminder_over(
            last.counts, self._queue.last_sent(last.id), time.time()
        ):
            return None
        return last.id if last.identity in {"", occasion} else None

    def compare(self, audience: Audience) -> Comparison:
        """Return what the batch should have for an audience. Raises LocalError."""
        stored = self._queue.deliveries(self.batch or 0, audience.only)
        resend_to = _resend_logins(self._request, stored)
        repeat: Collection[str] = ()
        if resend_to and not self._has_begun:  # later rounds of the run must not repeat it again
            _check_recipients(self._request.resend, audience)
            repeat = resend_to
        other_batches = [batch.id for batch in self.batches if batch.id != self.batch]
        failures = failed_addresses(self._queue.troubled_deliveries(other_batches, audience.only))
        deliveries = list(
            reconcile(
                stored, audience.letters, self._request.kind, repeat=repeat, failures=failures
            )
        )
        wanted = {letter.name for letter in audience.letters}
        if resend_to is not None:
            wanted &= resend_to
        pending = [
            delivery
            for delivery in deliveries
            if delivery.state in PENDING and delivery.voter in wanted
        ]
        return Comparison(deliveries, pending)

    def summary(self, book: AddressBook) -> tuple[Audience, Counter[State]]:
        """Return the few voters whom `compare` has to look at, and the states of all others."""
        subject = self._subject
        queue = self._queue
        if subject.readers is not None:  # the stored counts say nothing about who these are
            only = {*subject.readers, *queue.voters(self.batch or 0)}
            recipients = book.recipients(subject.readers)
            audience = with_voters(subject, recipients.letters, recipients.others, voted=None)
            return replace(audience, only=only), Counter()
        voted = who_has_voted(book, subject, self._request.kind)
        book.catch_up()
        excluded = self._excluded_voters(book)
        only = {*excluded, *(voted or ()), *subject.on_paper, *self._request.resend}
        if self.batch is None:
            troubled = queue.troubled_deliveries([batch.id for batch in self.batches])
            only.update(delivery.voter for delivery in troubled)
            with_email, without_email = book.counts()
            unseen = Counter({State.WAITING: with_email, State.NO_ADDRESS: without_email})
            letters = book.letters(only)
            unseen -= Counter(
                State.WAITING if letter.email else State.NO_ADDRESS for letter in letters
            )
        else:
            only |= self.outdated_voters(book, self.batch)
            with queue.store.reading():
                seen = queue.deliveries(self.batch, only)
                unseen = queue.counts(self.batch) - Counter(delivery.state for delivery in seen)
            letters = book.letters(only)
        letters = [letter for letter in letters if letter.name not in excluded]
        audience = with_voters(subject, letters, book.without_code(excluded), voted)
        return replace(audience, only=only), unseen

    def _excluded_voters(self, book: AddressBook) -> set[str]:
        """Return the login ids that an election with a fixed list of voters does not have."""
        election = self._subject.election
        if election.sealed is None and not election.codes:
            return set()
        scope = f"{self._subject.identity} {book.directory.list}"
        return find_with_mark(book.store, (election.name, "late"), scope, book.excluded)

    def outdated_voters(self, book: AddressBook, batch: int) -> set[str]:
        """Return the login ids of the voters whose delivery no longer fits them, or is missing."""

        def find(only: Only) -> Iterator[str]:
            logins = {*book.logins(), *self._queue.voters(batch)} if only is None else only
            for page in in_pages(sorted(logins)):
                yield from self._outdated_among(book, batch, page)

        book.catch_up()
        key = (self._subject.election.name, self._request.kind)
        scope = repr((batch, book.directory.list, book.groups))
        return find_with_mark(book.store, key, scope, find)

    def _outdated_among(
        self, book: AddressBook, batch: int, logins: Collection[str]
    ) -> Iterator[str]:
        stored = {delivery.voter: delivery for delivery in self._queue.deliveries(batch, logins)}
        for letter in book.letters(logins):
            delivery = stored.pop(letter.name, None)
            if (
                delivery is None
                or delivery.name != letter.display_name
                or not is_up_to_date(delivery, letter, self._request.kind)
            ):
                yield letter.name
        for delivery in stored.values():  # these voters no longer get the mail
            if delivery.state != State.SENT and delivery.state not in FAILED:
                yield delivery.voter


def _resend_logins(request: Request, stored: Sequence[Delivery]) -> set[str] | None:
    """Return the login ids that a resend is for, or None if the request is for everybody."""
    if not request.resend and not request.resend_failed:
        return None
    logins = set(request.resend)
    if request.resend_failed:
        unfinished = FAILED | PENDING
        logins.update(delivery.voter for delivery in stored if delivery.state in unfinished)
    return logins


def _check_recipients(logins: Collection[str], audience: Audience) -> None:
    """Raise LocalError unless each of these voters is in the audience, with an address."""
    addresses = {letter.name: letter.email for letter in audience.letters}
    for voter in logins:
        if not addresses.get(voter):
            text = (
                f"{voter} has no e-mail address or no valid code, or may not vote in this election"
            )
            raise local_error(text, code="mail-not-a-recipient", name=voter)
