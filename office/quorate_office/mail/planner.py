"""Compares a mail's batch in the queue with the voters who are to get it now.

A plan looks at everybody. A summary has the same counts, and looks only at the voters for whom the
stored counts may be wrong: they have changed, voted or come too late, or their address has failed.
"""

import time
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import NamedTuple

from quorate_client.errors import local_error
from quorate_common.sample_members import is_practice
from quorate_office.letters.recipients import AddressBook, Only
from quorate_office.mail.audience import Audience, who_has_voted, with_voters
from quorate_office.mail.compose import Composer, Words
from quorate_office.mail.marks import standing_out
from quorate_office.mail.message import Mail
from quorate_office.mail.planning import agrees, failed_addresses, is_over, reconcile
from quorate_office.mail.queue import FAILED, PENDING, Delivery, Kind, MailQueue, State
from quorate_office.roll.roll_copy import in_pages


@dataclass(frozen=True, slots=True)
class Request:
    """One kind of mail about one election.

    Attributes:
        election: its name. For an invitation also a meeting's name. For a notice also a draft's
            name, or the path of an election file.
        kind: what the mail is for.
        again: begin a new batch, although everybody has had this mail lately.
        resend: the login ids of voters who get the mail once more. Nobody else gets any.
        resend_failed: likewise for all whose mail was refused, has bounced or is still unsent.
        words: the subject and text, if not the stored ones. Sending stores them.
        fresh_codes: replace the voters' codes first, unless this invitation or notice has begun.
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
        ends = self.audience.election.ends_us / 1e6
        is_result = self.audience.publication is not None
        return self.to_send > 0 and not is_result and 0 < ends < time.time() + self.estimate_s


class Comparison(NamedTuple):
    """The deliveries of an audience as they should be, and those of them that are to be sent."""

    deliveries: Sequence[Delivery]
    pending: Sequence[Delivery]


class Planner:
    """One request's view of the queue. With `batch`, it is for the rest of a run that has begun.

    Attributes:
        batches: those of the election.
        batch: the id of the one that is continued, or None for a new one.
    """

    def __init__(
        self, queue: MailQueue, request: Request, subject: Audience, batch: int | None = None
    ) -> None:
        self._queue = queue
        self._request = request
        self._subject = subject
        named = queue.batches(subject.election.name)
        self.batches = [each for each in named if each.is_about(subject.identity)]
        self.batch = batch
        self._is_first_look = batch is None
        own = [each for each in self.batches if each.kind == request.kind]
        if request.kind == Kind.CORRECTION and batch is not None:
            # A newer correction takes over the run. Else the rest would get its text twice.
            current = (each.id for each in own if each.identity == subject.occasion(each.kind))
            self.batch = max(current, default=None)
        if batch is None and own and not request.again:
            last = own[-1]
            is_reminder = request.kind == Kind.REMINDER
            is_old = is_reminder and is_over(last.counts, queue.last_sent(last.id), time.time())
            if not is_old and last.identity in {"", subject.occasion(request.kind)}:
                self.batch = last.id

    def compare(self, audience: Audience) -> Comparison:
        """Return what the batch should have for an audience. Raises LocalError."""
        known = self._queue.deliveries(self.batch or 0, audience.only)
        others = [each.id for each in self.batches if each.id != self.batch]
        chosen = _chosen(self._request, known, audience, is_checked=self._is_first_look)
        deliveries = list(
            reconcile(
                known,
                audience.letters,
                self._request.kind,
                repeat=chosen if self._is_first_look and chosen else (),
                failures=failed_addresses(self._queue.of_the_troubled(others, audience.only)),
            )
        )
        listed = {letter.name for letter in audience.letters}
        wanted = listed if chosen is None else listed & chosen
        pending = [each for each in deliveries if each.state in PENDING and each.voter in wanted]
        return Comparison(deliveries, pending)

    def summary(self, book: AddressBook) -> tuple[Audience, Counter[State]]:
        """Return the audience to `compare`, and the states of all other voters."""
        subject = self._subject
        request = self._request
        queue = self._queue
        excluded = set[str]()
        voted = who_has_voted(book, subject, request.kind)
        book.catch_up()
        if subject.election.sealed is not None or subject.election.codes:
            key = (subject.election.name, "late")
            scope = f"{subject.identity} {book.directory.list}"
            excluded = standing_out(book.store, key, scope, book.excluded)
        only = {*excluded, *(voted or ()), *subject.on_paper, *request.resend}
        if self.batch is None:
            only.update(each.voter for each in queue.of_the_troubled([b.id for b in self.batches]))
            with_email, without = book.counts()
            others = Counter({State.WAITING: with_email, State.NO_ADDRESS: without})
            letters = book.letters(only)
            others -= Counter(State.WAITING if of.email else State.NO_ADDRESS for of in letters)
        else:
            only |= self.differing(book, self.batch)
            with queue.store.reading():
                known = queue.deliveries(self.batch, only)
                others = queue.counts(self.batch) - Counter(each.state for each in known)
            letters = book.letters(only)
        letters = [each for each in letters if each.name not in excluded]
        audience = with_voters(subject, letters, book.without_code(excluded), voted)
        return replace(audience, only=only), others

    def differing(self, book: AddressBook, batch: int) -> set[str]:
        """Return the login ids of the voters whose delivery no longer fits them, or is missing."""
        kind = self._request.kind

        def compare(only: Collection[str]) -> Iterator[str]:
            known = {each.voter: each for each in self._queue.deliveries(batch, only)}
            for letter in book.letters(only):
                old = known.pop(letter.name, None)
                if old is None or old.name != letter.display_name or not agrees(old, letter, kind):
                    yield letter.name
            yield from (of.voter for of in known.values() if of.state not in {State.SENT, *FAILED})

        def find(only: Only) -> Iterator[str]:
            logins = {*book.logins(), *self._queue.voters(batch)} if only is None else only
            return chain.from_iterable(map(compare, in_pages(sorted(logins))))

        book.catch_up()
        scope = repr((batch, book.directory.list, book.groups))
        return standing_out(book.store, (self._subject.election.name, kind), scope, find)


def _chosen(
    request: Request, known: Sequence[Delivery], audience: Audience, *, is_checked: bool
) -> set[str] | None:
    """Return the login ids that a resend is for, or None if the request is for everybody."""
    if not request.resend and not request.resend_failed:
        return None
    addresses = {letter.name: letter.email for letter in audience.letters}
    for voter in request.resend:
        if is_checked and not addresses.get(voter):
            text = (
                f"{voter} has no e-mail address or no valid code, or may not vote in this election"
            )
            raise local_error(text, code="mail-not-a-recipient", name=voter)
    unfinished = (each.voter for each in known if each.state in FAILED | PENDING)
    return {*request.resend, *(unfinished if request.resend_failed else ())}
