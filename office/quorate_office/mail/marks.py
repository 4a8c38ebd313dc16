"""Remembers the few members who stand out in some way, so that a page need not look at all.

The store logs whose row in `members` has changed. A mark has the members who stood out at one point
of that log. Only they, and those who have changed since, can stand out now.
"""

from collections.abc import Callable, Iterable

from quorate_office.letters.recipients import Only
from quorate_office.store.database import Store

_NOTHING_SEEN = -1


def standing_out(
    store: Store, key: tuple[str, str], scope: str, find: Callable[[Only], Iterable[str]]
) -> set[str]:
    """Return what `find` would for everybody. Only the first call asks it about everybody.

    Args:
        store: has the members.
        key: the election, and what is looked for.
        scope: all that the answer depends on, apart from a member's own row.
        find: returns the login ids that stand out among the given ones.
    """
    select = "SELECT id, seen FROM mail_marks WHERE (election, subject, scope) = (?, ?, ?)"
    if not store.query(select, (*key, scope)):
        with store.transaction(sync=False) as database:  # this also begins the log
            insert = "REPLACE INTO mail_marks VALUES (NULL, ?, ?, ?, ?)"
            database.execute(insert, (*key, scope, _NOTHING_SEEN))
    with store.reading():
        [(mark, seen)] = store.query(select, (*key, scope)) or [(0, _NOTHING_SEEN)]
        [(last,)] = store.query("SELECT coalesce(max(id), 0) FROM mail_changes")
        marked = {
            of for (of,) in store.query("SELECT login FROM mail_marked WHERE mark = ?", (mark,))
        }
        since = "SELECT login FROM mail_changes WHERE id > ?1 AND ?1 >= 0"
        changed = {login for (login,) in store.query(since, (seen,))}
    found = set(find(None if seen == _NOTHING_SEEN else marked | changed))
    if (found, last) != (marked, seen):
        with store.transaction(sync=False) as database:
            if database.execute(
                "UPDATE mail_marks SET seen = ? WHERE id = ?", (last, mark)
            ).rowcount:
                database.execute("DELETE FROM mail_marked WHERE mark = ?", (mark,))
                rows = ((mark, login) for login in found)
                database.executemany("INSERT INTO mail_marked VALUES (?, ?)", rows)
    return found
