"""Tells how far a call's mail has reached the members, and who needs a letter instead.

A call's *readers* are those who may nominate, or once it is over those who must hear its `Ending`.
Finding them reads the whole member list, so they are kept until something changes them.
"""

from collections.abc import Mapping
from functools import cached_property, partial
from typing import NamedTuple

from quorate_common.recent import Recent
from quorate_office.mail.queue import PENDING, Kind, MailQueue, State
from quorate_office.mail.runs import Runs
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.mailing import batch_of, stored_deliveries
from quorate_office.nominating.notices import Ending, address_of, news_by_login
from quorate_office.roll.directory import Member, members_version


class MailCounts(NamedTuple):
    """How far the call has reached its readers. `problem` says why sending has paused."""

    readers: int
    sent: int
    waiting: int
    letters: int
    problem: str
    failed: int


class _Readers(NamedTuple):
    addresses: Mapping[str, str]
    """By login id, in the order of their names."""
    unplanned: frozenset[str]
    """The login ids that have no delivery yet."""


_recent_readers = Recent[_Readers](4)


class Reach:
    """A call's mail as it stands now. Without `has_mail`, every member needs a letter."""

    def __init__(self, live: LiveCall, *, has_mail: bool) -> None:
        self._live = live
        self._has_mail = has_mail
        self._queue = MailQueue(live.records.store)
        self._batch = batch_of(self._queue, live.call, Kind.INVITATION) or 0
        self._news = stored_deliveries(self._queue, live.call, Kind.NOTICE).values()
        troubled = self._queue.troubled_deliveries([self._batch])
        self._failed = [delivery for delivery in (*troubled, *self._news) if delivery.has_failed]
        self._missed = {(delivery.voter, delivery.address) for delivery in self._failed}

    def needs_letter(self, member: Member) -> bool:
        """Return whether mail does not reach a member."""
        return self._is_unreached(member.login_id, address_of(member))

    def _is_unreached(self, login: str, address: str) -> bool:
        return not self._has_mail or not address or (login, address) in self._missed

    def letter_readers(self) -> list[str]:
        """Return the login ids of those who need a letter, and have something to read."""
        live = self._live
        addresses = dict(self._readers.addresses)
        for login in news_by_login(live) if live.editable_offices else ():
            if member := live.directory.get(login):
                addresses[login] = address_of(member)
        return [login for login, address in addresses.items() if self._is_unreached(login, address)]

    def counts(self) -> MailCounts:
        """Count the mails and the letters."""
        readers = self._readers
        letters = self.letter_readers()
        pending = readers.addresses.keys() & self._queue.pending_voters(self._batch)
        unsent = (pending | readers.unplanned).difference(letters)
        waiting = len(unsent) + sum(delivery.state in PENDING for delivery in self._news)
        problem_of = partial(Runs(self._queue.store).problem, self._live.call.mail_name)
        problem = problem_of(Kind.INVITATION) or problem_of(Kind.NOTICE)
        return MailCounts(
            readers=len(readers.addresses),
            sent=self._queue.counts(self._batch)[State.SENT],
            waiting=waiting,
            letters=len(letters),
            problem=problem if waiting else "",
            failed=len(self._failed),
        )

    @cached_property
    def _readers(self) -> _Readers:
        live = self._live
        ending = Ending(live)

        def find() -> _Readers:
            members = live.entitled() if live.is_open else ending.readers()
            addresses = {member.login_id: address_of(member) for member in members}
            return _Readers(
                addresses, frozenset(addresses.keys() - self._queue.voters(self._batch))
            )

        ballot = live.ballot
        voters = (ballot.groups, ballot.question_groups, ballot.named, ballot.is_settled)
        asked = [live.keys[office] for office in live.editable_offices]
        planned = (self._batch, self._queue.counts(self._batch).total())
        terms = repr((live.directory.list, live.is_open, voters, asked, ending.basis, planned))
        return _recent_readers.get((members_version(self._queue.store), terms), find)
