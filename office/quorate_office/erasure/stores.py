"""Finds, removes and searches for a person in a store. All of it follows from the schema.

Rule 1. A table with a `person` loses that person's rows. A code list of another cluster keeps them.
Rule 2. A personal table without one is emptied if it is derived. Otherwise it is only searched.
Rule 3. The store's copy of a document follows its file, which the officer may have cleaned.
"""

from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Any

from quorate_office.roll.credentials import CodeList
from quorate_office.store.database import Store
from quorate_office.store.released import Documents
from quorate_office.store.schema import TABLES
from quorate_office.store.schema.table import Holds, Table

_OF_PERSONS = [table for table in TABLES if table.person]
_OF_SEVERAL = [table for table in TABLES if Holds.PERSONAL in table.holds and not table.person]


class StoredPeople:
    """The people in a folder's store. Everything raises LocalError.

    Args:
        folder: the officer's.
        lists: the names of code lists there that are known to be this cluster's.
        marks: numbers of this cluster's roll, which prove its other lists.
    """

    def __init__(self, folder: Path, lists: Collection[str], marks: Collection[int | str]) -> None:
        self.folder = folder
        with Store(folder, create=False) as store:
            self.path = store.path
            saved = {name for (name,) in store.query("SELECT list FROM code_lists")}
            numbered = {
                (name, number in marks)
                for table in ("codes", "intents", "members")
                for name, number in store.query(f"SELECT list, number FROM {table}")  # noqa: S608
            }
        self.lists = {name for name, is_own in numbered if is_own} | set(lists)
        self.files = {folder / name for name in self.lists & saved}
        """The code lists that are written from the store."""
        self._foreign = saved - self.lists

    def names(self) -> list[tuple[str, str]]:
        """Return the login id and the display name of everybody in this cluster's code lists."""
        with Store(self.folder, create=False) as store:
            rows = store.query("SELECT list, login, shown_as FROM codes")
        return [(login, shown) for name, login, shown in rows if name in self.lists]

    def rows_of(self, login: str) -> list[dict[str, Any]]:
        """Return a person's rows of all tables, by column."""
        with Store(self.folder, create=False) as store:
            return [
                dict(zip(store.columns(table), row, strict=True))
                for table in _OF_PERSONS
                for row in store.query(*self._rows(store, "SELECT *", table, login))
            ]

    def erase(self, login: str, *, keeps_number: bool = True) -> None:
        """Remove a person, also from `files`, and leave no trace of any deleted row."""
        with Store(self.folder) as store:
            for path in sorted(self.files):
                CodeList(path, live=True, store=store).erase(login, keeps_number=keeps_number)
            with store.transaction():
                for table in _OF_PERSONS:
                    store.query(*self._rows(store, "DELETE", table, login))
                for table in _OF_SEVERAL:
                    if Holds.DERIVED in table.holds:
                        store.query(f"DELETE FROM {table.name}")  # noqa: S608
                for table in TABLES:
                    if table.files:
                        Documents(store, table).refresh()
            store.scrub()

    def _rows(self, store: Store, verb: str, table: Table, login: str) -> tuple[str, list[str]]:
        sql = f"{verb} FROM {table.name} WHERE {table.person} = ?"
        foreign = sorted(self._foreign) if "list" in store.columns(table) else []
        return sql + " AND list != ?" * len(foreign), [login, *foreign]


def stored_texts(folder: Path) -> Iterator[tuple[str, bytes]]:
    """Yield what erasure leaves of a store's personal data and no file has (rule 2).

    Each text comes with the name of its document, or else of its table. Raises LocalError.
    """
    with Store(folder, create=False) as store:
        for table in (each for each in TABLES if each.free_text):
            for row in store.query(f"SELECT {', '.join(table.free_text)} FROM {table.name}"):  # noqa: S608
                yield table.name, b"\n".join(map(_as_bytes, row))
        for table in _OF_SEVERAL:
            if table.is_carried or Holds.DERIVED in table.holds:
                continue
            for row in store.query(f"SELECT * FROM {table.name}"):  # noqa: S608
                if not table.files:
                    yield table.name, b"\n".join(map(_as_bytes, row))
                elif not (folder / row[0]).exists():
                    yield row


def _as_bytes(value: object) -> bytes:
    return value if isinstance(value, bytes) else str(value).encode()
