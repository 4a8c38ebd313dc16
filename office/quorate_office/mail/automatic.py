"""The mail of a board's decision, which a desk sends by itself: invitation, reminder and result.

The invitation and the result each wait as a row in the store. When one is due, a desk deletes its
row and notes a *run*, which is a request to send that mailing. The reminder is an ordinary
scheduled one.

Rule 1. The form "New decision" stores all three mails before it announces the decision, so an
        interruption loses none. If a decision is opened in another way, an officer sends its
        invitation, and the reminder and the result are stored then.
Rule 2. One transaction deletes a row and notes its run, so only one desk begins that mail.
Rule 3. Each row has the hash of the decision's definition. So a later election of the same name
        gets no mail.
Rule 4. After a restore, the store cannot know which mail has gone out since its backup. So the mail
        that is already due when a desk first sees the restored store is dropped, and the rest is
        kept. A shared store is restored with its cluster and cannot tell that by itself, so it
        drops the mail that was due at the time of the cluster's restore.
Rule 5. The reminder's time is computed from the period in the result's row. So when the deadline
        moves, this reminder is recognised and moved, and those that an officer has scheduled stay.
Rule 6. No officer watches this mail, so it is tried again while the mail server cannot be reached.
        If the server refuses the account, it waits for an officer, since repeating a wrong password
        may lock the account.
"""

import time
from functools import partial
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, ElectionState
from quorate_office.mail.queue import Kind, MailQueue
from quorate_office.mail.runs import Runs
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_office.votes.lookup import election_or_empty
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election

_DUE_IN = {Kind.INVITATION: ElectionState.OPEN, Kind.RESULTS: ElectionState.PUBLISHED}
"""The state of the election in which each mail is sent."""
_WHERE_ROW = "WHERE election = ? AND kind = ?"
_REMINDER_LEAD_S = 86_400

# ruff: noqa: S608 - only constants are put into statements


class Period(NamedTuple):
    """The Unix times between which a decision's voters can answer."""

    begins: float
    ends: float

    @property
    def reminder(self) -> float:
        """The Unix time of the reminder: a day before the end, and halfway at the earliest."""
        return self.ends - min(_REMINDER_LEAD_S, (self.ends - self.begins) / 2)


class _Row(NamedTuple):
    """A mail that waits."""

    election: str
    kind: Kind
    definition_hash: bytes
    period: Period
    is_restored: bool


def schedule_mail(store: Store, election: str, definition_hash: bytes, period: Period) -> None:
    """Store an election's three mails (rule 1). Raises LocalError."""
    with store.transaction():
        for kind in _DUE_IN:
            _put(store, _Row(election, kind, definition_hash, period, is_restored=False))
        MailQueue(store).set_reminders(election, [period.reminder])


def follow_invitation(store: Store, decision: Election, now: float) -> None:
    """Store the reminder and the result, unless the short form has (rule 1). Raises LocalError.

    An officer who has scheduled reminders gets no further one.
    """
    name = decision.name
    query = f"SELECT definition_hash FROM mail_automatic {_WHERE_ROW}"
    period = Period(max(now, decision.open_time.ToSeconds()), decision.end_time.ToSeconds())
    queue = MailQueue(store)
    with store.transaction():
        if store.query(query, (name, Kind.RESULTS)) == [(decision.definition_hash,)]:
            return
        _put(store, _Row(name, Kind.RESULTS, decision.definition_hash, period, is_restored=False))
        if all(election != name for election, _ in queue.reminders()):
            queue.set_reminders(name, [period.reminder])


def _put(store: Store, row: _Row) -> None:
    values = (row.election, row.kind, row.definition_hash, *row.period, row.is_restored)
    store.query("REPLACE INTO mail_automatic VALUES (?, ?, ?, ?, ?, ?)", values)


def has_waiting_mail(folder: Path) -> bool:
    """Return whether `note_due_mail` has anything to look at. Raises LocalError."""
    with Store(folder, create=False) as store:
        return bool(store.query("SELECT 1 FROM mail_automatic LIMIT 1"))


def awaits_invitation(store: Store, election: Vote) -> bool:
    """Return whether a desk is going to begin an election's invitations. Raises LocalError."""
    query = f"SELECT definition_hash FROM mail_automatic {_WHERE_ROW}"
    return store.query(query, (election.name, Kind.INVITATION)) == [(election.identity,)]


def note_due_mail(client: Client, folder: Path) -> None:
    """Note a run for each mail that is due, and drop those that never will be."""
    with Store(folder, create=False) as store:
        for row in _rows(store):
            election = election_or_empty(client, row.election)
            retrying(partial(_advance, store, row, election))


def resume_unreachable(client: Client, folder: Path) -> bool:
    """Apply rule 6, and return whether a run was noted."""
    query = "SELECT election, kind FROM mail_problems WHERE code IN (?, ?)"
    has_noted = False
    with Store(folder, create=False) as store:
        for name, kind in store.query(query, ("mail-unreachable", "microsoft-unreachable")):
            if kind in {*_DUE_IN, Kind.REMINDER} and election_or_empty(client, name).is_decision:
                retrying(partial(Runs(store).add, name, Kind(kind), is_left=True))
                has_noted = True
    return has_noted


def _rows(store: Store) -> list[_Row]:
    rows = store.query("SELECT * FROM mail_automatic ORDER BY ends, election, kind")
    return [
        _Row(election, Kind(kind), definition_hash, Period(begins, ends), bool(is_restored))
        for election, kind, definition_hash, begins, ends, is_restored in rows
    ]


def _advance(store: Store, row: _Row, election: Election) -> None:
    """Act on one row. While its mail has to wait, nothing is written."""
    if election.definition_hash != row.definition_hash:  # rule 3
        if row.period.ends < time.time():  # until then, the officer may finish opening it
            _take(store, row)
        return
    if election.HasField("restore"):
        _drop_reminders(store, row.election, until=election.restore.restore_time.ToSeconds())
    is_due = election.state == _DUE_IN[row.kind]
    if is_due and _was_due_at_restore(row.kind, election):
        _take(store, row)
    elif row.is_restored:
        _settle_restored(store, row, is_due=is_due)
    elif is_due:
        _note_run(store, row)
    elif election.state in {ElectionState.PUBLISHED, ElectionState.ANNULLED}:
        _take(store, row)
    elif row.kind == Kind.RESULTS and election.end_time.ToSeconds() > row.period.ends:
        _move_reminder(store, row, election.end_time.ToSeconds())


def _move_reminder(store: Store, row: _Row, ends: float) -> None:
    """Apply rule 5."""
    longer = row.period._replace(ends=ends)
    with store.transaction() as database:
        update = f"UPDATE mail_automatic SET ends = ? {_WHERE_ROW}"
        database.execute(update, (ends, row.election, row.kind))
        move = "UPDATE OR REPLACE mail_reminders SET due = ? WHERE election = ? AND due = ?"
        database.execute(move, (longer.reminder, row.election, row.period.reminder))


def _was_due_at_restore(kind: Kind, election: Election) -> bool:
    """Return whether a mail may have gone out before the cluster was restored."""
    if not election.HasField("restore"):
        return False
    restored_at = election.restore.restore_time.ToSeconds()
    return kind == Kind.INVITATION or election.end_time.ToSeconds() <= restored_at


def _settle_restored(store: Store, row: _Row, *, is_due: bool) -> None:
    """Apply rule 4."""
    with store.transaction() as database:
        _drop_reminders(store, row.election, until=time.time())
        if is_due:
            _take(store, row)
        else:
            update = f"UPDATE mail_automatic SET is_restored = 0 {_WHERE_ROW}"
            database.execute(update, (row.election, row.kind))


def _note_run(store: Store, row: _Row) -> None:
    with store.transaction():
        if not _take(store, row):  # rule 2
            return
        Runs(store).add(row.election, row.kind, is_left=True)
        if row.kind == Kind.INVITATION:  # a late invitation needs no reminder at the same moment
            _drop_reminders(store, row.election, until=time.time())


def _take(store: Store, row: _Row) -> bool:
    """Delete a row, and return whether it was still there."""
    with store.transaction() as database:
        delete = f"DELETE FROM mail_automatic {_WHERE_ROW}"
        return database.execute(delete, (row.election, row.kind)).rowcount > 0


def _drop_reminders(store: Store, election: str, *, until: float) -> None:
    condition = "FROM mail_reminders WHERE election = ? AND due <= ?"
    if store.query(f"SELECT 1 {condition}", (election, until)):
        store.query(f"DELETE {condition}", (election, until))
