"""The requests for "Send my link again" that anybody can make at the portal, and their mail.

Rule 1. Taking a request looks at no member and no election, so its answer and its duration tell
        nothing about them. A job sends the mail later, only to the address on file.
Rule 2. Every limit is counted in the store. So it holds after a restart, and for all desks.
Rule 3. The store gets short hashes of the e-mail address and of the network address. The e-mail
        hash stays until the request is handled, and other details for a day. Daily totals outlast
        them.
Rule 4. This mail yields to the officers'. It takes no lock, leaves only while the account's rate is
        idle, and uses at most a tenth of the daily limit, and nothing that waiting mail needs.
Rule 5. A mail is noted before it is sent, so a crash may lose one but exceeds no limit.
"""

import logging
import sqlite3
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
from quorate_office.letters.recipients import AddressBook, address_hash
from quorate_office.mail.ledger import TRANSIENT
from quorate_office.mail.mailer import Mailer
from quorate_office.mail.message import Mail
from quorate_office.mail.pacing import for_mailings
from quorate_office.mail.planning import failed_addresses
from quorate_office.mail.queue import DAY_S, Kind, MailQueue, new_token
from quorate_office.mail.runs import Runs
from quorate_office.mail.singles import is_dispatched
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.roll.code_log import Channel, log_sent
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import open_codes
from quorate_office.store.database import Store
from quorate_office.votes.lookup import under_way
from quorate_office.votes.vote import Vote

CLIENT_REQUESTS_PER_HOUR = 20
REQUESTS_PER_DAY = 2000
MEMBER_MAILS_PER_DAY = 3
"""For each election or meeting."""
MEMBER_GAP_S = 300
"""The least time between two mails to a member about one election."""
DAILY_LIMIT_DIVISOR = 10
"""Rule 4: this mail gets a tenth of the account's daily limit."""
RETRY_PAUSES_S = (60, 600)
COUNTED_DAYS = 30
_HOUR_S = 3600
_REQUESTS_PER_TURN = 20
_CLIENT_HASH_BYTES = 2  # each value stands for 65,536 IPv4 addresses
_ADD_TO_DAY = """INSERT INTO link_days VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE SET
    requests = requests + excluded.requests, sent = sent + excluded.sent,
    failed = failed + excluded.failed"""

log = logging.getLogger(__name__)


class Answer(Enum):
    """The answer to a request. It does not depend on the e-mail address."""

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
    address_hash: int
    attempts: int

    @property
    def may_retry(self) -> bool:
        return self.attempts < len(RETRY_PAUSES_S)


class _NoRoomError(Exception):
    """The account has no room for this mail now (rule 4)."""


def take_request(folder: Path, address: str, client: str, now: float) -> Answer:
    """Queue a request from the network address `client`, within the limits. Raises LocalError."""
    client_hash = int.from_bytes(blake2b(client.encode(), digest_size=_CLIENT_HASH_BYTES).digest())
    row = (new_token(), now, client_hash, address_hash(address), now)

    def take(store: Store) -> Answer:
        with store.transaction() as database:
            if refusal := _reached_limit(store, client_hash, now):
                return refusal
            database.execute("INSERT INTO link_requests VALUES (?, ?, ?, ?, 0, ?)", row)
            _add_to_day(database, now, requests=1)
        return Answer.TAKEN

    with Store(folder) as store:
        # Checking before the transaction too means that most refusals cost the cluster nothing.
        if refusal := _reached_limit(store, client_hash, now):
            return refusal
        return sharing.retrying(partial(take, store))


def _reached_limit(store: Store, client_hash: int, now: float) -> Answer | None:
    sql = "SELECT count(*), total(client = ? AND at > ?) FROM link_requests WHERE at > ?"
    [(total, of_client)] = store.query(sql, (client_hash, now - _HOUR_S, now - DAY_S))
    if of_client >= CLIENT_REQUESTS_PER_HOUR:
        return Answer.CLIENT_LIMIT
    return Answer.TOTAL_LIMIT if total >= REQUESTS_PER_DAY else None


def _add_to_day(
    database: sqlite3.Connection, now: float, *, requests: int = 0, sent: int = 0, failed: int = 0
) -> None:
    database.execute(_ADD_TO_DAY, (int(now // DAY_S), requests, sent, failed))


def usage(folder: Path) -> Usage:
    """Return how often the form was used. Raises LocalError."""
    now = time.time()
    with Store(folder, create=False) as store:
        sql = "SELECT total(requests), total(sent), total(failed) FROM link_days WHERE day > ?"
        [(requests, sent, failed)] = store.query(sql, (now // DAY_S - COUNTED_DAYS,))
        sql = "SELECT count(*), count(address) FROM link_requests WHERE at > ?"
        [(recent, waiting)] = store.query(sql, (now - DAY_S,))
    return Usage(int(requests), int(sent), int(failed), recent, waiting)


def send_requested(
    folder: Path, connect: Callable[[], Client], make_mailer: Callable[[], Mailer]
) -> None:
    """Deal with some of the requests that are due. One desk at a time calls this."""
    now = time.time()
    with MailQueue.open(folder, create=False) as queue:
        _forget_old(queue.store, now)
        sql = """SELECT id, address, attempts FROM link_requests
            WHERE address IS NOT NULL AND due <= ? ORDER BY due LIMIT ?"""
        due = [_Request(*row) for row in queue.store.query(sql, (now, _REQUESTS_PER_TURN))]
        if not due:
            return
        mailer = make_mailer()
        if mailer.lacks_login() or mailer.sign_in_problem():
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
    any_old = """SELECT 1 FROM link_requests WHERE at <= ?1
        UNION ALL SELECT 1 FROM link_mails WHERE at <= ?1 LIMIT 1"""
    if store.query(any_old, (now - DAY_S - _HOUR_S,)):
        with store.transaction() as database:
            database.execute("DELETE FROM link_requests WHERE at <= ?", (now - DAY_S,))
            database.execute("DELETE FROM link_mails WHERE at <= ?", (now - DAY_S,))
            database.execute("DELETE FROM link_days WHERE day <= ?", (now // DAY_S - COUNTED_DAYS,))


class _Turn:
    """Answers several requests, with one look at the elections and members."""

    def __init__(self, queue: MailQueue, client: Client, mailer: Mailer) -> None:
        self._queue = queue
        self._store = queue.store
        self._client = client
        self._mailer = mailer
        self._elections = [
            election for election in under_way(client) if not is_practice(election.groups)
        ]
        self._members = AddressBook(client, open_codes(mailer.codes, background=True), None)

    def answer(self, request: _Request) -> None:
        """Send the mails that a request still needs, and then close or postpone it."""
        logins = [login for login, _ in self._members.with_address(request.address_hash)]
        has_failed = False
        for election in self._elections:
            if not logins or not self._is_inviting(election):
                continue
            owed = [login for login in logins if self._is_owed(request, election.name, login)]
            if not owed:
                continue
            self._check_room()
            for letter, mail in self._mails(election.name, owed):
                if self._send(request, election.name, letter.name, mail):
                    self._log_as_invitation(election.name, letter)
                else:
                    has_failed = True
        sharing.retrying(partial(self._close, request, has_failed=has_failed))

    def _log_as_invitation(self, election: str, letter: Letter) -> None:
        """Log a mail, unless its address is known to fail: this mail's bounce would go unseen."""
        batches = self._queue.batch_ids(election)
        earlier = self._queue.troubled_deliveries(batches, [letter.name])
        if (letter.name, letter.email) not in failed_addresses(earlier):
            log_sent(self._store, election, Channel.MAILED, [letter])

    def _is_inviting(self, election: Vote) -> bool:
        """Return whether an election is open, or the officers have already sent invitations."""
        if election.state == ElectionState.OPEN:
            return True
        batches = self._mailer.batches(election)
        return any(batch.kind == Kind.INVITATION for batch in batches)

    def _is_owed(self, request: _Request, election: str, login: str) -> bool:
        """Return whether a member has not had this request's mail, and is within the limits."""
        now = time.time()
        sql = """SELECT count(*), total(request = ? OR at > ?) FROM link_mails
            WHERE voter = ? AND election = ? AND at > ?"""
        values = (request.id, now - MEMBER_GAP_S, login, election, now - DAY_S)
        [(mails_today, same_or_recent)] = self._store.query(sql, values)
        return mails_today < MEMBER_MAILS_PER_DAY and not same_or_recent

    def _mails(self, election: str, logins: Sequence[str]) -> Iterator[tuple[Letter, Mail]]:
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
        if account.rate and handovers:
            # A run of the officers' mail sends once in each interval, so two mean that it is idle.
            interval_s = 60 / account.rate
            if now < handovers[-1] + 2 * interval_s:
                raise _NoRoomError
        if account.daily_limit and not self._has_daily_room(account, len(handovers), now):
            raise _NoRoomError

    def _has_daily_room(self, account: MailAccount, used: int, now: float) -> bool:
        sql = "SELECT count(*) FROM link_mails WHERE at > ?"
        [(requested_today,)] = self._store.query(sql, (now - DAY_S,))
        runs = Runs(self._store).all()
        if requested_today >= account.daily_limit // DAILY_LIMIT_DIVISOR:
            return False
        if not all(run.has_begun for run in runs):  # nobody knows yet how much it needs
            return False
        names = {election.name for election in self._elections} | {run.election for run in runs}
        waiting = sum(
            batch.pending
            for batch in self._queue.pending_batches()
            if batch.election in names or is_dispatched(batch)
        )
        limits = for_mailings(account) if waiting else account
        return used + waiting < limits.daily_limit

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
                if is_sent:
                    _add_to_day(database, now, sent=1)
                    return
                _add_to_day(database, now, failed=1)
                if request.may_retry:  # without the note, the next attempt owes the mail again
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
        """Postpone a request that has failed and may be retried. Otherwise drop its address."""
        with self._store.transaction() as database:
            if has_failed and request.may_retry:
                due = time.time() + RETRY_PAUSES_S[request.attempts]
                sql = "UPDATE link_requests SET attempts = ?, due = ? WHERE id = ?"
                database.execute(sql, (request.attempts + 1, due, request.id))
            else:
                sql = "UPDATE link_requests SET address = NULL WHERE id = ?"
                database.execute(sql, (request.id,))
