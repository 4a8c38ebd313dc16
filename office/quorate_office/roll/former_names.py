"""The names behind roll numbers that are no longer in use.

A meeting knows its participants by their number on the roll, and the cluster forgets the name of a
removed voter. The code list keeps it, until the same person is added again and gets a new number.
Then the name moves to the table `meeting_names` of each meeting that has not ended.
"""

import json
from collections.abc import Collection, Sequence
from typing import NamedTuple

from quorate_client import Client, Meeting
from quorate_office.roll.cards import unended_meetings
from quorate_office.roll.credentials import CodeList
from quorate_office.store.database import Store


class NamedNumber(NamedTuple):
    """A number on the roll, and whose it is or was. These are columns of `meeting_names`."""

    number: int
    login: str
    display_name: str
    member_number: str


def meeting_row(store: Store, cluster: bytes, meeting: Meeting) -> int:
    """Return the id of a meeting's row, which is added if it is missing."""
    [(row_id,)] = store.query(
        "INSERT INTO meetings (cluster, meeting_id, name) VALUES (?, ?, ?) "
        "ON CONFLICT DO UPDATE SET name = excluded.name RETURNING id",
        (cluster, meeting.terms.meeting_id, meeting.name),
    )
    return int(row_id)


def keep_for_meetings(client: Client, codes: CodeList, numbers: Collection[int]) -> None:
    """Store the names of these numbers, which the code list is about to give up."""
    names = _listed_names(codes, numbers)
    cluster = client.get_roll_head().cluster
    for summary in unended_meetings(client):
        meeting = client.get_meeting(summary.name)
        with codes.store.transaction() as database:
            row_id = meeting_row(codes.store, cluster, meeting)
            database.executemany(
                "INSERT OR IGNORE INTO meeting_names VALUES (?, ?, ?, ?, ?)",
                [(row_id, *name) for name in names],
            )


def stored_names(
    codes: CodeList, cluster: bytes, numbers: Collection[int]
) -> dict[int, NamedNumber]:
    """Return what the officers' store knows of these numbers, by number."""
    kept_rows = codes.store.query(
        """SELECT number, login, display_name, member_number
        FROM meeting_names JOIN meetings ON meetings.id = meeting
        WHERE cluster = ? AND number IN (SELECT value FROM json_each(?))""",
        (cluster, json.dumps(list(numbers))),
    )
    names = [NamedNumber(*row) for row in kept_rows]
    # The code list comes last, since it has any later correction.
    names += _listed_names(codes, numbers)
    return {name.number: name for name in names}


def _listed_names(codes: CodeList, numbers: Collection[int]) -> Sequence[NamedNumber]:
    # The unary plus makes SQLite use the index on `number`.
    rows = codes.store.query(
        """SELECT number, login, iif(shown_as = '', login, shown_as), member_number
        FROM json_each(?) CROSS JOIN codes ON number = value WHERE +list = ?""",
        (json.dumps(list(numbers)), codes.rows.name),
    )
    return [NamedNumber(*row) for row in rows]
