"""Remembers who has a printed letter, so that nobody counts as invited without one.

The members' roll numbers are kept among the election's words, under kinds that no mail has. So they
are shared, backed up and forgotten with its mail, and an earlier release passes over them.
"""

import json
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

from quorate_office.mail.audience import identity_of
from quorate_office.mail.queue import Batch, State
from quorate_office.store.database import Store
from quorate_office.store.schema.mail import CATEGORY_OF
from quorate_proto.v1.election_pb2 import Election

_PER_ROW = 50_000  # a shared row must fit a record
_UNREACHED = """SELECT number FROM mail_deliveries d CROSS JOIN members m ON m.login = d.voter
    WHERE batch = ? AND category IN (?, ?) AND m.voter IS NOT NULL AND +email = address
    AND NOT (? AND EXISTS (
        SELECT 1 FROM member_accounts a WHERE a.login = m.login AND +account_key != ''))"""


class Printed(NamedTuple):
    """Letters for an election, by login id. `identity` is as in `identity_of`."""

    election: str
    identity: str
    logins: Collection[str]

    def save(self, folder: Path) -> None:
        """Add them to those that were printed before. Raises LocalError."""
        with Store(folder, create=True) as store, store.transaction() as database:
            sql = "SELECT number FROM json_each(?) CROSS JOIN members ON login = value"
            new = {number for (number,) in store.query(sql, (json.dumps([*self.logins]),))}
            numbers = sorted(new | _read(store, self.election, self.identity))
            for at in range(0, len(numbers), _PER_ROW):
                text = " ".join(map(str, numbers[at : at + _PER_ROW]))
                row = self.election, f"printed-{at}", self.identity, text
                database.execute("REPLACE INTO mail_words VALUES (?, ?, ?, ?)", row)


def count_letters(
    folder: Path, election: Election, invitation: Batch | None, *, signs_in: bool
) -> tuple[int, int]:
    """Return how many members have a letter, and how many whom the invitation missed lack one.

    With `signs_in`, a member who has an account needs none. Raises LocalError.
    """
    with Store(folder, create=False) as store:
        printed = _read(store, election.name, identity_of(election))
        missed = CATEGORY_OF[State.NO_ADDRESS], CATEGORY_OF[State.REFUSED]
        rows = store.query(_UNREACHED, (invitation.id, *missed, signs_in)) if invitation else ()
    return len(printed), len({number for (number,) in rows} - printed)


def _read(store: Store, election: str, identity: str) -> set[int]:
    sql = "SELECT text FROM mail_words WHERE (election, subject) = (?, ?) AND kind LIKE 'printed-%'"
    rows = store.query(sql, (election, identity))
    return {int(each) for (text,) in rows for each in text.split() if each.isdecimal()}
