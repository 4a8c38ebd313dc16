"""Finds, removes and searches for a person in a store. The tables' declarations say where to look.

Rule 1. A table that declares a `person` column loses that person's rows. A code list of another
        cluster keeps them.
Rule 2. A table with personal data and no such column is emptied if its data is derived. Otherwise
        it is only searched.
Rule 3. The store's copy of a document follows its file, which the officer may have cleaned.
Rule 4. Packed mail names a person by number, so it is cleaned while the code list still has that.
Rule 5. Mail to a trustee has no login id, so it is found by the person's name or address.
"""

from collections.abc import Collection, Iterable, Iterator
from pathlib import Path
from typing import Any

from quorate_office.mail.deliveries import SingleKind
from quorate_office.mail.queue import MailQueue
from quorate_office.roll.code_log import keep_mailed
from quorate_office.roll.credentials import CodeList
from quorate_office.store.database import Store
from quorate_office.store.documents import Documents
from quorate_office.store.schema import TABLES
from quorate_office.store.schema.table import Holds, Table
from quorate_office.store.set_aside import delete_set_aside

_TABLES_BY_PERSON = [table for table in TABLES if table.person]
_OTHER_PERSONAL_TABLES = [
    table for table in TABLES if Holds.PERSONAL in table.holds and not table.person
]
_DELETE_TRUSTEE_MAIL = """DELETE FROM mail_deliveries
    WHERE batch IN (SELECT id FROM mail_batches WHERE kind = ?) AND EXISTS (
        SELECT 1 FROM codes WHERE login = ? AND (name IN (login, shown_as) OR address = email)
    )"""

# ruff: noqa: S608 - only the schema's names are put into statements


class StoredPeople:
    """The people in a folder's store. Everything raises LocalError.

    Args:
        folder: the officer's folder.
        lists: the names of code lists there that are known to be this cluster's.
        marks: numbers of this cluster's roll. A list that has one of them is this cluster's too.
    """

    def __init__(self, folder: Path, lists: Collection[str], marks: Collection[int | str]) -> None:
        self.folder = folder
        self.lists = set(lists)
        """The names of this cluster's code lists."""
        with Store(folder, create=False) as store:
            self.path = store.path
            stored_lists = {name for (name,) in store.query("SELECT list FROM code_lists")}
            for table in ("codes", "intents", "members"):
                rows = store.query(f"SELECT list, number FROM {table}")
                self.lists.update(name for name, number in rows if number in marks)
        self.files = {folder / name for name in self.lists & stored_lists}
        """The code lists that are written from the store."""
        self._foreign_lists = stored_lists - self.lists

    def names(self) -> list[tuple[str, str]]:
        """Return the login id and the display name of everybody in this cluster's code lists."""
        with Store(self.folder, create=False) as store:
            rows = store.query("SELECT list, login, shown_as FROM codes")
        return [(login, shown_as) for list_name, login, shown_as in rows if list_name in self.lists]

    def rows_of(self, login: str, wanted: Collection[str]) -> list[dict[str, Any]]:
        """Return a person's rows of all tables, each with the `wanted` columns that it has."""
        rows = list[dict[str, Any]]()
        with Store(self.folder, create=False) as store:
            for table in _TABLES_BY_PERSON:
                condition, values = self._person_condition(store, table, login)
                columns = [name for name in store.columns(table) if name in {*wanted, table.person}]
                query = f"SELECT {', '.join(columns)} FROM {table.name} WHERE {condition}"
                selected = store.query(query, values)
                rows += [dict(zip(columns, row, strict=True)) for row in selected]
            queue = MailQueue(store)
            for index, mail in enumerate(queue.packs.deliveries(queue.all_batch_ids(), [login])):
                rows.append(mail._asdict() | {"token": f"packed {index}"})  # mails count by token
        return rows

    def erase(self, login: str, *, keeps_number: bool = True) -> None:
        """Remove a person, also from `files`, and leave no trace of any deleted row."""
        with Store(self.folder) as store:
            queue = MailQueue(store)
            queue.packs.remove(queue.all_batch_ids(), [login])  # rule 4
            store.query(_DELETE_TRUSTEE_MAIL, (SingleKind.TRUSTEE_TURN, login))  # rule 5
            for path in sorted(self.files):
                CodeList(path, live=True, store=store).erase(login, keeps_number=keeps_number)
            with store.transaction():
                keep_mailed(store, queue.all_batch_ids(), [login])  # no count of invitations falls
                for table in _TABLES_BY_PERSON:
                    condition, values = self._person_condition(store, table, login)
                    store.query(f"DELETE FROM {table.name} WHERE {condition}", values)
                for table in _OTHER_PERSONAL_TABLES:
                    if Holds.DERIVED in table.holds:
                        store.query(f"DELETE FROM {table.name}")
                for table in TABLES:
                    if table.files:
                        Documents(store, table).refresh()
            delete_set_aside(self.folder)
            store.scrub()

    def _person_condition(self, store: Store, table: Table, login: str) -> tuple[str, list[str]]:
        """Return the SQL condition for a person's rows (rule 1), and its values."""
        conditions = [f"{table.person} = ?"]
        values = [login]
        if "list" in store.columns(table):
            for foreign_list in sorted(self._foreign_lists):
                conditions.append("list != ?")
                values.append(foreign_list)
        return " AND ".join(conditions), values


def stored_texts(folder: Path) -> Iterator[tuple[str, bytes]]:
    """Yield a store's personal texts that erasure does not clean, and that no file has (rule 2).

    Each text comes after the name of its document, or else of its table. Raises LocalError.
    """
    with Store(folder, create=False) as store:
        for table in TABLES:
            if table.free_text:
                for row in store.query(f"SELECT {', '.join(table.free_text)} FROM {table.name}"):
                    yield table.name, _as_text(row)
        for table in _OTHER_PERSONAL_TABLES:
            if table.is_carried or Holds.DERIVED in table.holds:
                continue
            for row in store.query(f"SELECT * FROM {table.name}"):
                if not table.files:
                    yield table.name, _as_text(row)
                    continue
                file_name, content = row
                if not (folder / file_name).exists():  # otherwise the file itself is searched
                    yield file_name, content


def _as_text(row: Iterable[object]) -> bytes:
    """Return a row as UTF-8, even if it has a binary id: that would hide the texts beside it."""
    cells = [_decode(value) for value in row]
    return "\n".join(cells).replace("\0", " ").encode()


def _decode(value: object) -> str:
    return value.decode(errors="replace") if isinstance(value, bytes) else str(value)
