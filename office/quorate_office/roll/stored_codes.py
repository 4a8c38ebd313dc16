"""A code list's rows in the store, kept in step with its file.

Rule 1. The store is changed first, and then the file is replaced, atomically and with mode 0600.
Rule 2. A file that somebody else has changed or deleted is taken up, except over rows that it has
        yet to get. A code that it lacks becomes an intent, and so returns if the roll accepts it.
Rule 3. An older copy of the file brings back nobody who was erased, and no corrected address.
Rule 4. In a shared folder, a deleted file is only written again.
"""

import logging
import sqlite3
import sys
from collections.abc import Iterable, Iterator
from enum import StrEnum, auto
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from quorate_client.files.io import read_error, read_file_or_pipe, writing
from quorate_common.files.writing import AtomicFile
from quorate_office.roll.codes_file import ALL_COLUMNS, COLUMNS, Letter, format_codes, parse_codes
from quorate_office.roll.csv_table import MAX_BYTES
from quorate_office.store.database import Store
from quorate_office.store.schema.members import OWN_LIST

# ruff: noqa: S608 - only constants are put into statements

log = logging.getLogger(__name__)
REWRITTEN = (
    "warning: %s: %s earlier voters' rows were deleted, and are written again from office.sqlite; "
    "the file does not have only new voters, so take care to send no letter twice"
)
ENTRY = "number, login, group_name, weight, code, salt, email, shown_as, member_number"
"""The columns of a `Letter`."""
NOT_SENT = -1
"""The `seq` of an intent for which no batch is under way."""
_ALWAYS_READ_BYTES = 256 << 10  # a quick edit may leave a file's size and times as they were
_PAGE_ROWS = 2000


class Intent(StrEnum):
    """Why an entry waits for the roll. `intents` finishes or drops it."""

    ADD = auto()
    """The entry is in the list, and leaves it unless the roll gets its voter."""
    DETAILS = auto()
    """The entry is in the list, and the nodes may lack its name or the lookup key of its code."""
    EDIT = auto()
    """It replaces the list's entry once the roll has its group and weight."""
    CODE = auto()
    """It replaces the list's entry once the roll accepts its code."""


class _Status(NamedTuple):
    revision: int = 0
    written: int = 0
    stamp: str = ""
    hash: bytes = b""


class StoredCodes:
    """One list in a store. Everything here raises LocalError."""

    def __init__(self, store: Store, path: Path) -> None:
        self.store, self.path, self.name = store, path, path.name

    @property
    def status(self) -> _Status:
        """The list's revision, and what is known of its file."""
        sql = "SELECT revision, written, stamp, hash FROM code_lists WHERE list = ?"
        return _Status(*next(iter(self.store.query(sql, (self.name,))), ()))

    def __iter__(self) -> Iterator[Letter]:
        """Iterate in the order of the file."""
        sql = f"SELECT rowid, {ENTRY} FROM codes WHERE rowid > ? AND +list = ? ORDER BY 1 LIMIT ?"
        after = 0
        while rows := self.store.query(sql, (after, self.name, _PAGE_ROWS)):
            for _, number, login, group, *rest in rows:
                yield Letter(number, login, sys.intern(group), *rest)
            after = rows[-1][0]

    def get(self, login: str) -> Letter | None:
        """Return a voter's entry."""
        sql = f"SELECT {ENTRY} FROM codes WHERE login = ? AND list = ?"
        return next(map(Letter._make, self.store.query(sql, (login, self.name))), None)

    def in_group(self, group: str) -> list[str]:
        """Return the login ids of a group's entries."""
        sql = "SELECT login FROM codes WHERE group_name = ? AND +list = ?"
        return [login for (login,) in self.store.query(sql, (group, self.name))]

    def has_number(self, number: int) -> bool:
        """Return whether an entry has a number."""
        return bool(self.store.query("SELECT 1 FROM codes WHERE number = ?", (number,)))

    def has_rows(self, more_than: int = 0) -> bool:
        """Return whether the file needs more than so many rows."""
        sql = """SELECT 1 FROM codes WHERE +list = ?1 UNION ALL
            SELECT 1 FROM erased_numbers WHERE list = ?1 AND is_listed LIMIT 1 OFFSET ?2"""
        return bool(self.store.query(sql, (self.name, more_than)))

    def change(self, letters: Iterable[Letter], drop: Iterable[str] = ()) -> None:
        """Add or replace entries, and delete others by login id."""
        with self.store.transaction() as database:
            status = self.status
            self._put(database, letters, drop, status.revision + 1)
            self._set(status._replace(revision=status.revision + 1))

    def intend(self, kind: Intent, letters: Iterable[Letter], *, may_arrive: bool = True) -> None:
        """Store intents. Without `may_arrive`, no batch is under way for them."""
        columns = f"list, kind, seq, {ENTRY}"
        seq = None if may_arrive else NOT_SENT
        with self.store.transaction() as database:
            database.executemany(
                f"REPLACE INTO intents ({columns}) VALUES (?, ?, ?{', ?' * len(ALL_COLUMNS)})",
                ((self.name, kind, seq, *letter) for letter in letters),
            )

    def offer(self, letters: Iterable[Letter]) -> None:
        """Let the codes of a discarded list return if the roll accepts them, as by rule 2."""
        with self.store.transaction():
            sql = "SELECT number FROM erased_numbers WHERE list = ?"
            banned = {number for (number,) in self.store.query(sql, (self.name,))}
            other = [it for it in letters if it.number not in banned and self.get(it.name) != it]
            self.intend(Intent.CODE, other, may_arrive=False)

    def erase(self, login: str, *, keeps_number: bool) -> None:
        """Replace a person's entry by its number, and delete their intents."""
        with self.store.transaction() as database:
            for table in ("intents", "codes"):
                is_listed = keeps_number and table == "codes"
                database.execute(
                    f"""REPLACE INTO erased_numbers SELECT list, number, {is_listed}
                    FROM {table} WHERE login = ? AND list = ?""",
                    (login, self.name),
                )
            database.execute("DELETE FROM intents WHERE login = ? AND list = ?", (login, self.name))
            self.change((), [login])

    def content(self) -> bytes:
        """Return the list as a file."""
        with self.store.reading() as database:
            [used] = database.execute(
                """SELECT max(email != ''), max(shown_as != ''), max(member_number != '')
                FROM codes WHERE +list = ?""",
                (self.name,),
            )
            width = len(COLUMNS) + max((at for at, has in enumerate(used, 1) if has), default=0)
            sql = "SELECT number FROM erased_numbers WHERE list = ? AND is_listed ORDER BY rowid"
            erased = [number for (number,) in self.store.query(sql, (self.name,))]
            return format_codes(self, erased, width)

    def write(self) -> None:
        """Give the file the changes that it lacks. The file of an empty list is deleted."""
        while (before := self.status).written < before.revision:
            with self.store.reading():
                before = self.status
                content = self.content() if self.has_rows() else b""
            with writing(self.path), AtomicFile(self.path) as new:
                new.file.write(content)
                new.file.flush()
                with self.store.transaction(sync=False):
                    if self.store.is_on_disk:
                        self.take_up()
                    if (now := self.status)[1:] != before[1:]:  # the file is no longer the same
                        continue
                    if content:
                        new.commit()
                    elif self.path.is_file():
                        self.path.unlink()
                    new.discard_others()  # a writer who is still alive will begin again
                    self._set(_Status(now.revision, before.revision, self._stamp(), _hash(content)))
                    return

    def take_up(self) -> None:
        """Apply rules 2 and 3."""
        status = self.status
        stamp = self._stamp()
        if stamp == status.stamp and (not stamp or int(stamp.split()[0]) > _ALWAYS_READ_BYTES):
            return
        if stamp == status.stamp and _hash(self._read()) == status.hash:
            return
        with self.store.transaction() as database:
            status = self.status
            stamp = self._stamp()
            content = self._read()
            if not stamp and self.store.is_shared and self.name == OWN_LIST:
                if status.stamp and self.has_rows():
                    log.warning(REWRITTEN, self.path, "the")
                status = status._replace(revision=status.revision + 1)
            elif _hash(content) != status.hash:
                is_whole = self._merge(database, *parse_codes(content, self.path), status.written)
                is_written = is_whole and status.written == status.revision
                revision = status.revision + 1
                status = _Status(revision, revision if is_written else status.written)
            self._set(status._replace(stamp=stamp, hash=_hash(content)))

    def _merge(
        self,
        database: sqlite3.Connection,
        letters: dict[str, Letter],
        erased: list[int],
        written: int,
    ) -> bool:
        """Take up a file's rows. Returns whether rule 3 has left them as they are."""
        sql = "REPLACE INTO erased_numbers VALUES (?, ?, 1)"
        database.executemany(sql, ((self.name, number) for number in erased))
        sql = "SELECT number FROM erased_numbers WHERE list = ?"
        banned = {number for (number,) in database.execute(sql, (self.name,))}
        revived = [each.name for each in letters.values() if each.number in banned]
        for login in revived:
            del letters[login]
        sql = """SELECT login, former, email FROM corrections JOIN codes USING (list, login)
            WHERE list = ? AND field = 'email' AND former != email"""
        for login, former, email in database.execute(sql, (self.name,)):
            if login in letters and letters[login].email == former:
                letters[login] = letters[login]._replace(email=email)
                revived.append(login)
        displaced = list[Letter]()
        dropped = list[str]()
        sql = f"SELECT revision, {ENTRY} FROM codes WHERE +list = ?"
        for revision, *row in database.execute(sql, (self.name,)):
            ours = Letter(*row)
            theirs = letters.get(ours.name)
            if ours.number not in banned and (theirs == ours or revision > written):
                letters.pop(ours.name, None)
                continue
            if theirs is None:
                dropped.append(ours.name)
            is_kept = theirs and (theirs.number, theirs.code) == (ours.number, ours.code)
            if not is_kept and ours.number not in banned:
                displaced.append(ours)
        self.intend(Intent.CODE, displaced, may_arrive=False)
        self._put(database, letters.values(), dropped, 0)
        return not revived

    def _put(
        self,
        database: sqlite3.Connection,
        letters: Iterable[Letter],
        drop: Iterable[str],
        revision: int,
    ) -> None:
        sql = "DELETE FROM codes WHERE login = ? AND list = ?"
        database.executemany(sql, ((login, self.name) for login in drop))
        values = f"(?1, {', '.join(f'?{at + 3}' for at in range(len(ALL_COLUMNS)))})"
        database.executemany(
            f"""INSERT INTO codes (list, revision, {ENTRY}) VALUES (?2, {values[1:]}
            ON CONFLICT (login, list) DO UPDATE SET (revision, {ENTRY}) = {values}""",
            ((revision, self.name, *letter) for letter in letters),
        )

    def _set(self, status: _Status) -> None:
        self.store.query("REPLACE INTO code_lists VALUES (?, ?, ?, ?, ?)", (self.name, *status))

    def _read(self) -> bytes:
        return read_file_or_pipe(self.path, MAX_BYTES) if self.path.exists() else b""

    def _stamp(self) -> str:
        try:
            found = self.path.stat()
        except (FileNotFoundError, NotADirectoryError):
            return ""
        except OSError as error:
            raise read_error(self.path, error) from error
        return f"{found.st_size} {found.st_ino} {found.st_mtime_ns} {found.st_ctime_ns}"


def _hash(content: bytes) -> bytes:
    return content and sha256(content).digest()
