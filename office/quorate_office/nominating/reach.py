"""Tells how far a call's mail has reached the members, and who needs a letter instead.

A call's *readers* are those who may nominate, or once it is over those who must hear its `Ending`.
Finding them reads the whole member list, so they are kept until something changes them.
"""

from collections.abc import Collection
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
    """A call's readers by login id. `logins` has them in the order of their names."""

    logins: Collection[str]
    unaddressed: frozenset[str]
    unplanned: frozenset[str]
    """Those with an address who have no delivery yet."""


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
        address = address_of(member)
        return not self._has_mail or not address or (member.login_id, address) in self._missed

    def letter_readers(self) -> list[str]:
        """Return the login ids of those who need a letter, and have something to read."""
        unreached = self._find_unreached()
        readers = self._readers.logins
        in_order = [login for login in readers if login in unreached]
        return in_order + sorted(login for login in unreached if login not in readers)

    def _find_unreached(self) -> set[str]:
        """Like `letter_readers`, in no order. Only the few doubtful members are looked up."""
        live = self._live
        readers = self._readers
        doubtful = {login for login, _ in self._missed if login in readers.logins}
        if live.editable_offices:
            doubtful.update(news_by_login(live))
        members = filter(None, map(live.directory.get, doubtful))
        unreached = {member.login_id for member in members if self.needs_letter(member)}
        return unreached.union(readers.unaddressed if self._has_mail else readers.logins)

    def counts(self) -> MailCounts:
        """Count the mails and the letters."""
        invitations = self._queue.counts(self._batch)
        waiting = sum(delivery.state in PENDING for delivery in self._news)
        if self._has_mail:
            waiting += len(self._readers.unplanned) + sum(invitations[state] for state in PENDING)
        problem_of = partial(Runs(self._queue.store).problem, self._live.call.mail_name)
        problem = problem_of(Kind.INVITATION) or problem_of(Kind.NOTICE)
        return MailCounts(
            readers=len(self._readers.logins),
            sent=invitations[State.SENT],
            waiting=waiting,
            letters=len(self._find_unreached()),
            problem=problem if waiting else "",
            failed=len(self._failed),
        )

    @cached_property
    def _readers(self) -> _Readers:
        live = self._live
        ending = Ending(live)

        def find() -> _Readers:
            members = live.entitled() if live.is_open else ending.readers()
            logins = dict.fromkeys(member.login_id for member in members)
            unaddressed = frozenset(member.login_id for member in members if not address_of(member))
            unplanned = frozenset(
                logins.keys() - unaddressed - set(self._queue.voters(self._batch))
            )
            return _Readers(logins, unaddressed, unplanned)

        ballot = live.ballot
        voters = (ballot.groups, ballot.question_groups, ballot.named, ballot.is_settled)
        asked = [live.keys[office] for office in live.editable_offices]
        planned = (self._batch, self._queue.counts(self._batch).total())
        terms = repr((live.directory.list, live.is_open, voters, asked, ending.basis, planned))
        return _recent_readers.get((members_version(self._queue.store), terms), find)
