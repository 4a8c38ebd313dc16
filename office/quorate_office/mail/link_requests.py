"""The requests for "Send my link again" that anybody can make at the portal, and their mail.

Rule 1. Taking a request looks at no member and no election, so its answer and its duration tell
        nothing about them. A job sends the mail later, only to the address on file.
Rule 2. Every limit is counted in the store. So it holds after a restart, and for all desks.
Rule 3. The store gets short hashes of both addresses. It keeps the typed one until the request is
        dealt with, and everything but the daily totals for a day.
Rule 4. This mail yields to the officers'. It takes no lock, leaves only while the account's rate is
        idle, and uses at most a tenth of the daily limit, and nothing that waiting mail needs.
Rule 5. A mail is noted before it is sent, so a crash may lose one but exceeds no limit.
"""

import logging
import time
from collections.abc import Callable, Iterator, Sequence
from enum import Enum, auto
from functools import partial
from hashlib import blake2b
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, ElectionState, LocalError, NotFound
from quorate_common.sample_members import is_practice
from quorate_office import sharing
from quorate_office.letters.mailing import election_or_meeting, under_way
from quorate_office.letters.recipients import AddressBook, address_hash
from quorate_office.mail.ledger import TRANSIENT
from quorate_office.mail.mailer import Mailer
from quorate_office.mail.message import Mail
from quorate_office.mail.queue import DAY_S, Kind, MailQueue, new_token
from quorate_office.mail.runs import Runs
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.roll.credentials import open_codes
from quorate_office.store.database import Store
from quorate_proto.v1.election_pb2 import Election

CLIENT_REQUESTS_PER_HOUR = 20
REQUESTS_PER_DAY = 2000
MEMBER_MAILS_PER_DAY = 3
"""For each election or meeting."""
MEMBER_GAP_S = 300
SHARE_OF_DAILY_LIMIT = 10
RETRY_PAUSES_S = (60, 600)
COUNTED_DAYS = 30
_HOUR_S = 3600
_REQUESTS_PER_TURN = 20
_CLIENT_HASH_BYTES = 2  # each value stands for 65,536 IPv4 addresses
_COUNT = """INSERT INTO link_days VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE SET
    requests = requests + excluded.requests, sent = sent + excluded.sent,
    failed = failed + excluded.failed"""

log = logging.getLogger(__name__)


class Answer(Enum):
    """What became of a request. It does not depend on the address."""

    TAKEN = auto()
    CLIENT_LIMIT = auto()
    TOTAL_LIMIT = auto()


class Usage(NamedTuple):
    """How the form was used in the last COUNTED_DAYS days, and where it stands now.

    Attributes:
        requests: all that were taken, also for unknown addresses.
        sent: the mails that the mail server took.
        failed: the attempts to send one that have failed.
        recent: the requests of the last 24 hours.
        waiting: the requests that are not dealt with yet.
    """

    requests: int
    sent: int
    failed: int
    recent: int
    waiting: int

    @property
    def is_at_limit(self) -> bool:
        """Whether the form refuses everybody for now."""
        return self.recent >= REQUESTS_PER_DAY


class _Request(NamedTuple):
    id: str
    address: int
    attempts: int


class _NoRoomError(Exception):
    """The account has no room for this mail now (rule 4)."""


def take_request(folder: Path, address: str, client: str, now: float) -> Answer:
    """Queue a request from the network address `client`, within the limits. Raises LocalError."""
    tag = int.from_bytes(blake2b(client.encode(), digest_size=_CLIENT_HASH_BYTES).digest())
    row = new_token(), now, tag, address_hash(address), now

    def limit(store: Store) -> Answer | None:
        sql = """SELECT count(*), total(client = ? AND at > ?) FROM link_requests WHERE at > ?"""
        [(total, own)] = store.query(sql, (tag, now - _HOUR_S, now - DAY_S))
        if own >= CLIENT_REQUESTS_PER_HOUR:
            return Answer.CLIENT_LIMIT
        return Answer.TOTAL_LIMIT if total >= REQUESTS_PER_DAY else None

    def take(store: Store) -> Answer:
        with store.transaction() as database:
            if refusal := limit(store):
                return refusal
            database.execute("INSERT INTO link_requests VALUES (?, ?, ?, ?, 0, ?)", row)
            database.execute(_COUNT, (int(now // DAY_S), 1, 0, 0))
        return Answer.TAKEN

    with Store(folder) as store:  # most refusals cost the cluster nothing
        return limit(store) or sharing.retrying(partial(take, store))


def usage(folder: Path) -> Usage:
    """Return how often the form was used. Raises LocalError."""
    now = time.time()
    with Store(folder, create=False) as store:
        sql = "SELECT total(requests), total(sent), total(failed) FROM link_days WHERE day > ?"
        [days] = store.query(sql, (now // DAY_S - COUNTED_DAYS,))
        sql = "SELECT count(*), count(address) FROM link_requests WHERE at > ?"
        [current] = store.query(sql, (now - DAY_S,))
    return Usage._make(map(int, (*days, *current)))


def send_requested(
    folder: Path, connect: Callable[[], Client], make_mailer: Callable[[], Mailer]
) -> None:
    """Deal with some of the requests that are due. One desk at a time calls this."""
    now = time.time()
    with MailQueue.open(folder, create=False) as queue:
        _forget_old(queue.store, now)
        sql = """SELECT id, address, attempts FROM link_requests
            WHERE address IS NOT NULL AND due <= ? ORDER BY due LIMIT ?"""
        due = [*map(_Request._make, queue.store.query(sql, (now, _REQUESTS_PER_TURN)))]
        if not due or (mailer := make_mailer()).lacks_login() or mailer.sign_in_problem():
            return
        with connect() as client:
            turn = _Turn(queue, client, mailer)
            try:
                for request in due:
                    turn.answer(request)
            except _NoRoomError:
                return


def _forget_old(store: Store, now: float) -> None:
    """Apply rule 3. It writes once an hour at most."""
    old = """SELECT 1 FROM link_requests WHERE at <= ?1
        UNION ALL SELECT 1 FROM link_mails WHERE at <= ?1 LIMIT 1"""
    if store.query(old, (now - DAY_S - _HOUR_S,)):
        with store.transaction() as database:
            database.execute("DELETE FROM link_requests WHERE at <= ?", (now - DAY_S,))
            database.execute("DELETE FROM link_mails WHERE at <= ?", (now - DAY_S,))
            database.execute("DELETE FROM link_days WHERE day <= ?", (now // DAY_S - COUNTED_DAYS,))


class _Turn:
    """One look at the elections and members, for several requests."""

    def __init__(self, queue: MailQueue, client: Client, mailer: Mailer) -> None:
        self._queue, self._store, self._client, self._mailer = queue, queue.store, client, mailer
        self._current = [each for each in under_way(client) if not is_practice(each.groups)]
        self._members = AddressBook(client, open_codes(mailer.codes, background=True), None)

    def answer(self, request: _Request) -> None:
        """Send what a request is still owed, and then close or postpone it."""
        logins = [login for login, _ in self._members.with_address(request.address)]
        failures = 0
        for election in filter(self._is_inviting, self._current if logins else ()):
            if not (owed := self._owed(request, election.name, logins)):
                continue
            self._check_room()
            for login, mail in self._mails(election.name, owed):
                failures += not self._send(request, election.name, login, mail)
        sharing.retrying(partial(self._close, request, has_failed=failures > 0))

    def _is_inviting(self, election: Election) -> bool:
        """Return whether it is open, or the officers have already sent invitations."""
        if election.state == ElectionState.OPEN:
            return True
        batches = self._mailer.batches(election_or_meeting(self._client, election.name))
        return any(each.kind == Kind.INVITATION for each in batches)

    def _owed(self, request: _Request, election: str, logins: Sequence[str]) -> list[str]:
        sql = """SELECT count(*) < ? AND NOT total(request = ? OR at > ?) FROM link_mails
            WHERE voter = ? AND election = ? AND at > ?"""
        now = time.time()
        limits = MEMBER_MAILS_PER_DAY, request.id, now - MEMBER_GAP_S
        return [
            login
            for login in logins
            if self._store.query(sql, (*limits, login, election, now - DAY_S))[0][0]
        ]

    def _mails(self, election: str, logins: Sequence[str]) -> Iterator[tuple[str, Mail]]:
        try:
            yield from self._mailer.requested_invitations(self._client, election, logins)
        except TRANSIENT:
            raise
        except (LocalError, NotFound) as error:  # it has just ended, or this desk lacks its codes
            log.warning("a requested link was not sent: %s", error.code)

    def _check_room(self) -> None:
        """Raise _NoRoomError unless rule 4 allows a mail now."""
        account = self._mailer.organisation.mail
        now = time.time()
        handovers = self._queue.handovers(now, account.daily_limit or 1)
        if account.rate and handovers and now < handovers[-1] + 2 * 60 / account.rate:
            raise _NoRoomError  # a run of the officers' leaves no such gap
        if account.daily_limit and not self._has_daily_room(account, len(handovers), now):
            raise _NoRoomError

    def _has_daily_room(self, account: MailAccount, used: int, now: float) -> bool:
        [(own,)] = self._store.query("SELECT count(*) FROM link_mails WHERE at > ?", (now - DAY_S,))
        runs = Runs(self._store).all()
        if own >= account.daily_limit // SHARE_OF_DAILY_LIMIT:
            return False
        if not all(each.has_begun for each in runs):  # nobody knows yet how much it needs
            return False
        names = {each.name for each in self._current} | {each.election for each in runs}
        waiting = sum(each.pending for name in names for each in self._queue.batches(name))
        return used + waiting < account.daily_limit

    def _send(self, request: _Request, election: str, login: str, mail: Mail) -> bool:
        """Return whether the mail server has taken the mail."""
        self._check_room()
        key = (login, election, request.id)
        now = time.time()

        def note() -> None:
            with self._store.transaction() as database:
                database.execute("REPLACE INTO link_mails VALUES (?, ?, ?, ?)", (*key, now))

        def count(*, is_sent: bool) -> None:
            with self._store.transaction() as database:
                database.execute(_COUNT, (int(now // DAY_S), 0, is_sent, not is_sent))
                if not is_sent and request.attempts < len(RETRY_PAUSES_S):
                    sql = "DELETE FROM link_mails WHERE (voter, election, request) = (?, ?, ?)"
                    database.execute(sql, key)

        sharing.retrying(note)
        try:
            self._mailer.send_one(mail)
        except (*TRANSIENT, sharing.LeaseLostError):
            raise
        except LocalError:  # the reply may quote the address, so it is not logged
            is_sent = False
        else:
            is_sent = True
        sharing.retrying(partial(count, is_sent=is_sent))
        return is_sent

    def _close(self, request: _Request, *, has_failed: bool) -> None:
        with self._store.transaction() as database:
            if has_failed and request.attempts < len(RETRY_PAUSES_S):
                due = time.time() + RETRY_PAUSES_S[request.attempts]
                sql = "UPDATE link_requests SET attempts = ?, due = ? WHERE id = ?"
                database.execute(sql, (request.attempts + 1, due, request.id))
            else:
                sql = "UPDATE link_requests SET address = NULL WHERE id = ?"
                database.execute(sql, (request.id,))
