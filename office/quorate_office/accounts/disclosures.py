"""Records each *disclosure*: a way in which an officer of a hosted desk can get members' codes.

Rule 1. `record_disclosure` is the only writer. It is called before a code leaves, or in the
        transaction that redirects it. If it raises, no code may leave.
Rule 2. A row has members' roll numbers and no names, so erasing a member lowers no count.
Rule 3. Only a hosted desk knows its officer. Anybody else has the folder, and so every code.
Rule 4. A member who is removed and added again gets a new number, and keeps their disclosures.

`results/code_count.py` adds the rows up for an election.
"""

import json
import time
from collections.abc import Collection, Mapping
from hashlib import sha256

from quorate_client.acting import acting_officer
from quorate_counting.publishing.code_count import Way
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying

EVERYBODY = None
"""In place of roll numbers: the codes of all members."""
ANY_ELECTION = b""
"""In place of an electorate's id: the codes of present and future elections."""
LASTING = b"lasting"
"""In place of an electorate's id: the lasting codes, which no election's own list has."""
_NUMBERS_PER_ROW = 1000  # keeps the records of a shared store small
_ID_BYTES = 16


def record_disclosure(
    store: Store, way: Way, numbers: Collection[int] | None, electorate_id: bytes = ANY_ELECTION
) -> None:
    """Record that the acting officer can get the codes of these members. Raises LocalError."""
    officer = acting_officer()
    if not officer:
        return
    now_us = time.time_ns() // 1000
    rows = list[tuple[object, ...]]()
    for members in _as_columns(numbers):
        # Getting the same codes again adds no row. A redirection expires, so each one has its own.
        occasion = now_us if electorate_id == ANY_ELECTION else 0
        identity = json.dumps([electorate_id.hex(), way, officer, members, occasion])
        row_id = sha256(identity.encode()).digest()[:_ID_BYTES]
        rows.append((row_id, electorate_id, way, officer, members, now_us))

    def insert() -> None:
        with store.transaction() as database:
            sql = "INSERT OR IGNORE INTO disclosures VALUES (?, ?, ?, ?, ?, ?)"
            database.executemany(sql, rows)

    if rows:
        retrying(insert)


def record_renumbering(store: Store, new_by_former: Mapping[int, int]) -> None:
    """Apply rule 4. Call it in the transaction that stores the new numbers."""
    sql = """SELECT value FROM disclosures, json_each(members)
        UNION SELECT number FROM renumberings"""
    disclosed = {number for (number,) in store.query(sql)}
    rows = [(former, new) for former, new in new_by_former.items() if former in disclosed]
    with store.transaction() as database:
        database.executemany("REPLACE INTO renumberings VALUES (?, ?)", rows)


def latest_numbers(store: Store, numbers: Collection[int]) -> set[int]:
    """Return the roll numbers that the members with these numbers were given last."""
    new_by_former = dict[int, int](store.query("SELECT former, number FROM renumberings"))
    latest = set[int]()
    for number in numbers:
        current = number
        while current in new_by_former:
            current = new_by_former[current]
        latest.add(current)
    return latest


def _as_columns(numbers: Collection[int] | None) -> list[str]:
    """Return the values of the column `members`, one for each row."""
    if numbers is EVERYBODY:
        return [json.dumps(None)]
    ordered = sorted(numbers)
    starts = range(0, len(ordered), _NUMBERS_PER_ROW)
    return [json.dumps(ordered[start : start + _NUMBERS_PER_ROW]) for start in starts]
