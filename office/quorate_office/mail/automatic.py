"""The mail of a board's decision, which a desk sends by itself: invitation, reminder and result.

Rule 1. All three are stored before the election is announced, so an interruption loses none. The
        reminder is an ordinary scheduled one. The other two are rows that wait for their moment.
Rule 2. One transaction deletes a row and notes its run, so only one desk begins that mail.
Rule 3. The rows name the definition's hash. Another election of the same name gets no mail.
Rule 4. A restored store cannot know what has gone out since its backup. So it drops the mail that
        is due when a desk first looks at it, and keeps the rest. A shared store goes back with
        its cluster, and has no mark from a backup. There the time of the restore decides.
"""

import time
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, ElectionState, NotFound
from quorate_office.mail.queue import Kind, MailQueue
from quorate_office.mail.runs import Runs
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_proto.v1.election_pb2 import Election

_DUE_IN = {Kind.INVITATION: ElectionState.OPEN, Kind.RESULTS: ElectionState.PUBLISHED}
"""The state of the election in which each mail is sent."""
_WHERE_ROW = "WHERE election = ? AND kind = ?"

# ruff: noqa: S608 - only constants are put into statements


class _Row(NamedTuple):
    """A mail that waits. `ends` is the Unix time of the election's deadline."""

    election: str
    kind: Kind
    definition_hash: bytes
    ends: float
    is_restored: bool


def schedule_mail(
    store: Store, election: str, definition_hash: bytes, *, reminder: datetime, ends: datetime
) -> None:
    """Store an election's three mails (rule 1). Raises LocalError."""
    with store.transaction() as database:
        for kind in _DUE_IN:
            row = (election, kind, definition_hash, ends.timestamp())
            database.execute("REPLACE INTO mail_automatic VALUES (?, ?, ?, ?, 0)", row)
        MailQueue(store).set_reminders(election, [reminder.timestamp()])


def has_waiting_mail(folder: Path) -> bool:
    """Return whether `note_due_mail` has anything to look at. Raises LocalError."""
    with Store(folder, create=False) as store:
        return bool(store.query("SELECT 1 FROM mail_automatic LIMIT 1"))


def note_due_mail(client: Client, folder: Path) -> None:
    """Note a run for each mail that is due, and drop those that never will be."""
    with Store(folder, create=False) as store:
        for row in _rows(store):
            try:
                election = client.get_election(row.election)
            except NotFound:
                election = Election()
            retrying(partial(_advance, store, row, election))


def _rows(store: Store) -> list[_Row]:
    rows = store.query("SELECT * FROM mail_automatic ORDER BY ends, election, kind")
    return [
        _Row(election, Kind(kind), definition_hash, ends, bool(is_restored))
        for election, kind, definition_hash, ends, is_restored in rows
    ]


def _advance(store: Store, row: _Row, election: Election) -> None:
    """Act on one row. While its mail has to wait, nothing is written."""
    if election.definition_hash != row.definition_hash:  # rule 3
        if row.ends < time.time():  # until then, the officer may finish opening it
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
