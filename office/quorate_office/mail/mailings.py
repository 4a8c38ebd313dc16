"""The record of a meeting's mailings: who was sent which edition, and when.

A row is one round of sending mail, or one print of letters. It names its readers by roll number.

Rule 1. A row of mail is stored before the round, with everybody whom the round may reach. `settle`
        narrows it to those whom it did. Until then, reading does the same. So a kill loses nothing.
Rule 2. A member knows the edition of the last row that has them, unless that mail has come back.
Rule 3. A settled row keeps its date and count for the minutes, whatever is erased or deleted.
"""

import json
import time
from collections.abc import Collection, Sequence
from datetime import tzinfo
from functools import partial
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, Meeting, MeetingState
from quorate_office.letters.editions import Edition
from quorate_office.letters.mailing import local_time
from quorate_office.letters.recipients import printed_numbers
from quorate_office.mail.deliveries import Kind, State
from quorate_office.mail.packs import Packs
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_office.store.schema.mail import CATEGORY_OF

CANCELLED = "cancelled"
"""The edition of a mailing that calls the meeting off."""
_UNKNOWN_EDITION = ""
_LETTERS = 0
"""The batch of a row of letters."""
_READERS_PER_ROW = 50_000  # in a shared store, a row must fit into one record of the cluster
_REPRINT_S = 12 * 3600
"""A reminder that is printed again within this time is the same letter."""
_HANDED_OVER = """SELECT number FROM json_each(?) CROSS JOIN members m ON number = value
    CROSS JOIN mail_deliveries d ON d.voter = m.login
    WHERE +batch = ? AND state IN ('sent', 'bounced', 'returned')"""
_IN_STATES = """SELECT number FROM mail_deliveries d CROSS JOIN members m ON m.login = d.voter
    WHERE batch = ? AND category = ? AND state IN (SELECT value FROM json_each(?))"""


class Row(NamedTuple):
    """One round of mail, or one print of letters.

    Attributes:
        edition: the digest of what it said.
        batch: its batch in the mail queue, or 0 for letters.
        sent_at: the Unix time, or 0 for letters that an earlier release has printed.
        readers: their roll numbers. `Mailer.forget` erases them.
        sent: how many mails or letters went out.
    """

    serial: int
    kind: Kind
    edition: str
    batch: int
    sent_at: float
    readers: frozenset[int]
    sent: int


class Summary(NamedTuple):
    """A mailing as the minutes state it. `at_us` is 0 if its time is not known."""

    kind: Kind
    at_us: int
    mails: int
    letters: int


class Mailings:
    """One meeting's rows. Everything raises LocalError."""

    def __init__(self, store: Store, name: str, meeting_id: bytes) -> None:
        self._store = store
        self._name = name
        self._meeting_id = meeting_id

    def rows(self) -> list[Row]:
        """Return the rows, oldest first."""
        stored = self._store.query(
            "SELECT serial, kind, edition, batch, at, readers, sent FROM meeting_mailings "
            "WHERE meeting_id = ? ORDER BY serial",
            (self._meeting_id,),
        )
        rows: list[Row] = []
        for serial, kind, edition, batch, sent_at, numbers, sent in stored:
            readers = frozenset(map(int, numbers.split()))
            if sent is None:  # rule 1
                readers = self._handed_over(batch, readers)
            count = len(readers) if sent is None else sent
            rows.append(Row(serial, Kind(kind), edition, batch, sent_at, readers, count))
        return rows

    def known_editions(self, rows: Sequence[Row]) -> dict[int, str]:
        """Return the digest of what each member knows from these rows, by roll number (rule 2)."""
        came_back = {
            batch: self._in_states(batch, "bounced", "returned")
            for batch in {row.batch for row in rows}
        }
        known: dict[int, str] = {}
        for row in rows:
            known |= dict.fromkeys(row.readers - came_back[row.batch], row.edition)
        return known

    def edition(self, digest: str) -> Edition | None:
        """Return an edition that was sent, if the store has it."""
        sql = "SELECT content FROM meeting_editions WHERE (meeting_id, digest) = (?, ?)"
        rows = self._store.query(sql, (self._meeting_id, digest))
        return Edition.read(rows[0][0]) if rows else None

    def keep_edition(self, edition: Edition) -> None:
        """Store an edition that is about to be sent."""
        with self._store.transaction() as database:
            # Only a deleted meeting can have had this name.
            for table in ("meeting_editions", "meeting_mailings"):
                delete = f"DELETE FROM {table} WHERE name = ? AND meeting_id != ?"  # noqa: S608
                database.execute(delete, (self._name, self._meeting_id))
            row = (self._meeting_id, edition.digest, self._name, edition.written)
            database.execute("INSERT OR IGNORE INTO meeting_editions VALUES (?, ?, ?, ?)", row)

    def begin_round(self, kind: Kind, edition: str, batch: int, numbers: Collection[int]) -> None:
        """Record that these members are about to be mailed (rule 1)."""
        self._add(kind, edition, batch, time.time(), numbers, is_settled=False)

    def settle(self) -> None:
        """Apply rule 1. Call it as the only sender, before the batch is planned again."""
        with self._store.transaction() as database:
            select = """SELECT serial, batch, readers FROM meeting_mailings
                WHERE meeting_id = ? AND sent IS NULL"""
            for serial, batch, numbers in self._store.query(select, (self._meeting_id,)):
                readers = self._handed_over(batch, [int(number) for number in numbers.split()])
                database.execute(
                    "UPDATE meeting_mailings SET readers = ?, sent = ? "
                    "WHERE (meeting_id, serial) = (?, ?)",
                    (_as_text(readers), len(readers), self._meeting_id, serial),
                )

    def add_letters(self, kind: Kind, edition: str, numbers: Collection[int]) -> None:
        """Record printed letters. One that is printed again counts once."""
        with self._store.transaction():
            new_numbers = set(numbers) - self.printed(kind, edition)
            self._add(kind, edition, _LETTERS, time.time(), new_numbers, is_settled=True)

    def printed(self, kind: Kind, edition: str = "") -> set[int]:
        """Return the numbers of those who have a letter with this edition, or with the latest."""
        rows = self.rows()
        if rows and not edition:
            edition = rows[-1].edition
        since = time.time() - _REPRINT_S if kind == Kind.REMINDER else 0
        numbers = set[int]()
        for row in rows[count_earlier(rows, edition) :]:
            if row.kind == kind and row.batch == _LETTERS and row.sent_at >= since:
                numbers |= row.readers
        return numbers

    def take_up_invitation(self, client: Client, meeting: Meeting) -> None:
        """Add the rows for invitations that an earlier release has sent, which kept no edition.

        It was the present one, unless the audit log shows a change since.
        """
        select = "SELECT 1 FROM meeting_mailings WHERE meeting_id = ? LIMIT 1"
        if meeting.state == MeetingState.ENDED or self._store.query(select, (self._meeting_id,)):
            return
        identity = self._meeting_id.hex()
        batches = self._store.query(
            "SELECT id, created FROM mail_batches "
            "WHERE (election, kind, identity) = (?, 'invitation', ?) ORDER BY id",
            (self._name, identity),
        )
        mailed = [(batch, created, self._sent(batch)) for batch, created in batches]
        printed = printed_numbers(self._store, self._name, identity)
        if not printed and not any(numbers for _, _, numbers in mailed):
            return
        edition = Edition.of(meeting)
        is_outdated = bool(batches) and _last_change(client, self._name) > batches[-1][1]
        digest = _UNKNOWN_EDITION if is_outdated else edition.digest

        def write() -> None:
            with self._store.transaction():
                if self._store.query(select, (self._meeting_id,)):  # another desk was faster
                    return
                self.keep_edition(edition)
                for batch, created, numbers in mailed:
                    self._add(Kind.INVITATION, digest, batch, created, numbers, is_settled=True)
                self._add(Kind.INVITATION, digest, _LETTERS, 0, printed, is_settled=True)

        retrying(write)

    def _add(  # noqa: PLR0913 - the columns
        self,
        kind: Kind,
        edition: str,
        batch: int,
        sent_at: float,
        numbers: Collection[int],
        *,
        is_settled: bool,
    ) -> None:
        ordered = sorted(numbers)
        with self._store.transaction() as database:
            select = "SELECT coalesce(max(serial), 0) FROM meeting_mailings WHERE meeting_id = ?"
            [(serial,)] = database.execute(select, (self._meeting_id,))
            for start in range(0, len(ordered), _READERS_PER_ROW):
                readers = ordered[start : start + _READERS_PER_ROW]
                serial += 1
                sent = len(readers) if is_settled else None
                key = (self._meeting_id, serial, self._name)
                row = (*key, kind, edition, batch, sent_at, _as_text(readers), sent)
                database.execute("INSERT INTO meeting_mailings VALUES (?,?,?,?,?,?,?,?,?)", row)

    def _handed_over(self, batch: int, numbers: Collection[int]) -> frozenset[int]:
        rows = self._store.query(_HANDED_OVER, (json.dumps(list(numbers)), batch))
        packed = Packs(self._store).numbers(batch, State.SENT).intersection(numbers)
        return frozenset(number for (number,) in rows) | packed

    def _sent(self, batch: int) -> set[int]:
        return self._in_states(batch, "sent") | Packs(self._store).numbers(batch, State.SENT)

    def _in_states(self, batch: int, *states: str) -> set[int]:
        """Return the numbers of a batch's members in some states of one category."""
        rows = self._store.query(_IN_STATES, (batch, CATEGORY_OF[states[0]], json.dumps(states)))
        return {number for (number,) in rows}


def count_earlier(rows: Sequence[Row], edition: str) -> int:
    """Return how many rows come before the unbroken run of this edition at their end."""
    count = len(rows)
    while count and rows[count - 1].edition == edition:
        count -= 1
    return count


def last_editions(store: Store) -> dict[str, Edition]:
    """Return an edition of each meeting that has invited and not ended, by the meeting's name.

    It is the one that was sent last, if the store has that.
    """
    rows = store.query(
        """SELECT name, content FROM meeting_editions e ORDER BY (
            SELECT max(serial) FROM meeting_mailings m
            WHERE (m.meeting_id, m.edition) = (e.meeting_id, e.digest))"""
    )
    return {name: Edition.read(content) for name, content in dict(rows).items()}


def take_up_invitation(client: Client, folder: Path, meeting: Meeting) -> None:
    """Call `Mailings.take_up_invitation` before a meeting changes. Raises LocalError."""
    with Store(folder, create=False) as store:
        Mailings(store, meeting.name, meeting.terms.meeting_id).take_up_invitation(client, meeting)


def drop_editions(folder: Path, meeting: Meeting) -> None:
    """Delete the editions of a meeting that has ended. Raises LocalError."""
    with Store(folder, create=False) as store:
        values = (meeting.terms.meeting_id,)
        if store.query("SELECT 1 FROM meeting_editions WHERE meeting_id = ?", values):
            delete = "DELETE FROM meeting_editions WHERE meeting_id = ?"
            retrying(partial(store.query, delete, values))


def read_rows(client: Client, folder: Path, meeting: Meeting) -> list[Row]:
    """Return a meeting's rows that have reached somebody. Raises LocalError."""
    with Store(folder, create=False) as store:
        mailings = Mailings(store, meeting.name, meeting.terms.meeting_id)
        mailings.take_up_invitation(client, meeting)
        return [row for row in mailings.rows() if row.sent]


def summarise(rows: Sequence[Row], zone: tzinfo | None) -> list[Summary]:
    """Add up the mails and letters that said the same on one day, in the order of sending."""
    summaries: dict[tuple[object, ...], Summary] = {}
    for row in rows:
        at_us = int(row.sent_at * 1e6)
        key = (row.kind, row.edition, local_time(at_us, zone).date())
        summary = summaries.get(key, Summary(row.kind, at_us, mails=0, letters=0))
        if row.batch == _LETTERS:
            summaries[key] = summary._replace(letters=summary.letters + row.sent)
        else:
            summaries[key] = summary._replace(mails=summary.mails + row.sent)
    return list(summaries.values())


def _last_change(client: Client, name: str) -> float:
    """Return the Unix time at which a meeting's terms or agenda last changed."""
    times = [
        action.at.timestamp()
        for action in client.read_audit_log().actions
        if action.what in {"meeting", "meeting-vote"} and action.object.get("name") == name
    ]
    return max(times, default=0.0)


def _as_text(numbers: Collection[int]) -> str:
    return " ".join(map(str, sorted(numbers)))
