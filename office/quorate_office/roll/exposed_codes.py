"""Notes of the lasting codes that went to a former address, and are still to be replaced.

A note is stored before the address changes, because afterwards nothing shows that there was another
address. So the next edit or import finishes the work after a kill or a refusal. A note has the
code's public key, and means nothing once the voter has another.
"""

from collections.abc import Iterable

from quorate_office.roll.credentials import CodeList
from quorate_proto.v1.roll_pb2 import Voter


def note_exposed(codes: CodeList, voters: Iterable[Voter]) -> None:
    """Store that these voters' present codes must be replaced."""
    rows = [(codes.rows.name, voter.name, voter.public_key) for voter in voters]
    if rows:
        with codes.saving(), codes.store.transaction() as database:
            database.executemany("REPLACE INTO exposed_codes VALUES (?, ?, ?)", rows)


def forget_exposed(codes: CodeList, logins: Iterable[str]) -> None:
    """Delete the notes of these voters."""
    rows = [(codes.rows.name, login) for login in logins]
    if rows:
        with codes.saving(), codes.store.transaction() as database:
            database.executemany("DELETE FROM exposed_codes WHERE list = ? AND login = ?", rows)


def still_exposed(codes: CodeList, voters: Iterable[Voter]) -> list[Voter]:
    """Return those of the voters who still have a noted code."""
    sql = "SELECT login, public_key FROM exposed_codes WHERE list = ?"
    exposed_keys = dict(codes.store.query(sql, (codes.rows.name,)))
    if not exposed_keys:
        return []
    return [voter for voter in voters if exposed_keys.get(voter.name) == voter.public_key]
