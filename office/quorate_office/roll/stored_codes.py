"""A code list's rows in the store, which is the only truth about them. The file is written from it.

Rule 1. The store is changed first, and then the file is replaced, atomically and with mode 0600.
Rule 2. The file never removes or changes a stored row. If somebody else has changed or deleted it,
        the rows that differ are set aside, and it is written again.
Rule 3. A code that only the file has becomes an intent, and so is taken if the roll accepts it.
Rule 4. A list of which the store has no entry is read from its file, as after a lost store.
Rule 5. The migration to 0.8 takes up the edits that an earlier version had yet to read.
Rule 6. No file brings back anybody who was erased.
"""

import json
import logging
import sqlite3
import sys
from collections.abc import Collection, Iterable, Iterator
from enum import StrEnum, auto
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from quorate_client.acting import acting_officer
from quorate_client.files.io import read_error, read_file_or_pipe, writing
from quorate_common import sample_members
from quorate_common.files.writing import AtomicFile
from quorate_counting.publishing.code_count import Way
from quorate_office.accounts.disclosures import record_disclosure
from quorate_office.roll.codes_file import ALL_COLUMNS, COLUMNS, Letter, format_codes, parse_codes
from quorate_office.roll.csv_table import MAX_BYTES
from quorate_office.roll.file_changes import FileChanges, compare_file, has_same_code
from quorate_office.store.database import Store
from quorate_office.store.schema.mail import KEEP_ADDRESSEE
from quorate_office.store.schema.members import unread_stamp
from quorate_office.store.set_aside import set_aside

# ruff: noqa: S608 - only constants are put into statements

log = logging.getLogger(__name__)
ENTRY = "number, login, group_name, weight, code, salt, email, shown_as, member_number"
"""The columns of a `Letter`."""
_ENTRY_VALUES = ", ".join("?" for _ in ALL_COLUMNS)
_EXCLUDED_ENTRY = ", ".join(f"excluded.{column}" for column in ENTRY.split(", "))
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
    """How far a list's file has followed the store."""

    revision: int = 0
    """The number of changes of the list."""
    written: int = 0
    """The last revision that the file has got."""
    stamp: str = ""
    """The file's size, inode and times, as last seen. It is empty for a missing file."""
    hash: bytes = b""
    """The hash of the file's content, as last seen."""

    def has_same_file(self, other: "_Status") -> bool:
        return (self.written, self.stamp, self.hash) == (other.written, other.stamp, other.hash)


class StoredCodes:
    """One list in a store. Everything here raises LocalError."""

    def __init__(self, store: Store, path: Path) -> None:
        self.store = store
        self.path = path
        self.name = path.name

    @property
    def status(self) -> _Status:
        """The list's revision, and what is known of its file."""
        sql = "SELECT revision, written, stamp, hash FROM code_lists WHERE list = ?"
        rows = self.store.query(sql, (self.name,))
        return _Status(*rows[0]) if rows else _Status()

    def __iter__(self) -> Iterator[Letter]:
        """Iterate in the order of the file."""
        sql = f"SELECT rowid, {ENTRY} FROM codes WHERE rowid > ? AND +list = ? ORDER BY 1 LIMIT ?"
        last_row_id = 0
        while rows := self.store.query(sql, (last_row_id, self.name, _PAGE_ROWS)):
            for row_id, number, login, group, *rest in rows:
                last_row_id = row_id
                yield Letter(number, login, sys.intern(group), *rest)

    def get(self, login: str) -> Letter | None:
        """Return a voter's entry."""
        sql = f"SELECT {ENTRY} FROM codes WHERE login = ? AND list = ?"
        rows = self.store.query(sql, (login, self.name))
        return Letter(*rows[0]) if rows else None

    def get_all(self, logins: Iterable[str]) -> dict[str, Letter]:
        """Return the entries of those of these voters who have one, by login id."""
        sql = f"SELECT {ENTRY} FROM json_each(?) CROSS JOIN codes ON login = value WHERE list = ?"
        rows = self.store.query(sql, (json.dumps(list(logins)), self.name))
        return {letter.name: letter for letter in map(Letter._make, rows)}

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

    def change(self, letters: Collection[Letter], drop: Collection[str] = ()) -> None:
        """Add or replace entries, and delete others by login id."""
        with self.store.transaction() as database:
            status = self.status
            self.record_new_addresses(letters)
            self._put(database, letters, drop, status.revision + 1)
            self._set_status(status._replace(revision=status.revision + 1))

    def record_new_addresses(self, letters: Collection[Letter]) -> None:
        """Record a disclosure for each listed member who is about to get another address."""
        if not acting_officer():  # nothing would be recorded, so a long list need not be read
            return
        before = self.get_all(letter.name for letter in letters)
        redirected = [
            letter.number
            for letter in letters
            if letter.email.lower() not in {"", before.get(letter.name, letter).email.lower()}
            and letter.group != sample_members.GROUP
        ]
        record_disclosure(self.store, Way.ADDRESS, redirected)

    def intend(self, kind: Intent, letters: Iterable[Letter], *, may_arrive: bool = True) -> None:
        """Store intents. Without `may_arrive`, no batch is under way for them."""
        seq = None if may_arrive else NOT_SENT
        sql = f"REPLACE INTO intents (list, kind, seq, {ENTRY}) VALUES (?, ?, ?, {_ENTRY_VALUES})"
        with self.store.transaction() as database:
            database.executemany(sql, ((self.name, kind, seq, *letter) for letter in letters))

    def offer(self, letters: Iterable[Letter]) -> None:
        """Let the codes of a discarded list return if the roll accepts them, as by rule 3."""
        with self.store.transaction():
            erased = self._erased_numbers()
            differing = [
                letter
                for letter in letters
                if letter.number not in erased and self.get(letter.name) != letter
            ]
            self.intend(Intent.CODE, differing, may_arrive=False)

    def erase(self, login: str, *, keeps_number: bool) -> None:
        """Delete a person's entry and intents, and remember their numbers for rule 6.

        With `keeps_number`, the file keeps a row that has only the entry's number.
        """
        with self.store.transaction() as database:
            for table, is_listed in (("intents", False), ("codes", keeps_number)):
                database.execute(
                    f"""REPLACE INTO erased_numbers SELECT list, number, {is_listed}
                    FROM {table} WHERE login = ? AND list = ?""",
                    (login, self.name),
                )
            database.execute("DELETE FROM intents WHERE login = ? AND list = ?", (login, self.name))
            self.change((), [login])

    def content(self) -> bytes:
        """Return the list as a file. It ends with the last optional column that anybody uses."""
        with self.store.reading() as database:
            [optional_columns] = database.execute(
                """SELECT max(email != ''), max(shown_as != ''), max(member_number != '')
                FROM codes WHERE +list = ?""",
                (self.name,),
            )
            used = [count for count, is_used in enumerate(optional_columns, 1) if is_used]
            width = len(COLUMNS) + max(used, default=0)
            sql = "SELECT number FROM erased_numbers WHERE list = ? AND is_listed ORDER BY rowid"
            erased = [number for (number,) in self.store.query(sql, (self.name,))]
            return format_codes(self, erased, width)

    def write(self) -> None:
        """Give the file the changes that it lacks. The file of an empty list is deleted."""
        while True:
            status = self.status
            if status.written >= status.revision or self._try_writing():
                return

    def _try_writing(self) -> bool:
        """Replace the file. Returns False if somebody else has changed it meanwhile."""
        # Making the content is slow, so other writers are kept out only for the last step.
        with self.store.reading():
            before = self.status
            content = self.content() if self.has_rows() else b""
        with writing(self.path), AtomicFile(self.path) as new:
            new.file.write(content)
            new.file.flush()
            with self.store.transaction(sync=False):
                if self.store.is_on_disk:
                    self.check_file()
                latest = self.status
                if not latest.has_same_file(before):
                    return False
                if content:
                    new.commit()
                elif self.path.is_file():
                    self.path.unlink()
                new.discard_others()  # a writer who is still alive will begin again
                self._set_status(
                    _Status(latest.revision, before.revision, self._stamp(), _hash(content))
                )
                return True

    def check_file(self) -> bool:
        """Apply rules 2 to 6 if somebody else has changed the file. Returns whether to write it.

        A stand-in for the store changes no file, and warns of nothing.
        """
        if self._is_file_unchanged():
            return False
        warnings = list[str]()
        with self.store.transaction(derived=True) as database:
            status = self.status
            stamp = self._stamp()
            content = self._read()
            content_hash = _hash(content)
            if content_hash == status.hash:
                self._set_status(status._replace(stamp=stamp))
                return False
            revision = status.revision + 1
            written = status.written
            if not self.store.query("SELECT 1 FROM codes WHERE +list = ? LIMIT 1", (self.name,)):
                if self._read_whole(database, content):
                    written = revision
            elif content == self.content():  # as after a restore
                written = revision
            else:
                if status.stamp == unread_stamp(content):
                    self._take_up_edits(database, content, written)
                warnings = self._refuse_changes(content, written)
            self._set_status(_Status(revision, written, stamp, content_hash))
        for warning in warnings:
            log.warning("warning: %s: %s", self.path, warning)
        return written < revision

    def _is_file_unchanged(self) -> bool:
        status = self.status
        stamp = self._stamp()
        if stamp != status.stamp:
            return False
        if not stamp:
            return True
        size = int(stamp.split()[0])
        return size > _ALWAYS_READ_BYTES or _hash(self._read()) == status.hash

    def _read_whole(self, database: sqlite3.Connection, content: bytes) -> bool:
        """Fill an empty list from its file (rule 4). Returns whether the file can stay as it is."""
        letters, bare_numbers = parse_codes(content, self.path)
        self._note_erased(bare_numbers)
        erased = self._erased_numbers()
        current = [letter for letter in letters.values() if letter.number not in erased]
        self._put(database, current, (), revision=0)
        lacks_erased_numbers = not content and self.has_rows()
        return len(current) == len(letters) and not lacks_erased_numbers

    def _take_up_edits(self, database: sqlite3.Connection, content: bytes, written: int) -> None:
        """Store the rows that were added or edited for an earlier version (rule 5).

        `written` is the last revision that the file had got.
        """
        newer = self._newer_than(written)
        sql = "SELECT login, former FROM corrections WHERE list = ? AND field = 'email'"
        corrected = set(self.store.query(sql, (self.name,)))
        edits = list[Letter]()
        for letter in self._compare(content).letters:
            entry = self.get(letter.name)
            is_outdated = letter.name in newer or (letter.name, letter.email) in corrected
            if entry is None or (has_same_code(letter, entry) and not is_outdated):
                edits.append(letter)
        self._put(database, edits, (), revision=0)

    def _refuse_changes(self, content: bytes, written: int) -> list[str]:
        """Apply rules 2 and 3 to a changed file, and return the warnings."""
        changes = self._compare(content)
        changes.missing -= self._newer_than(written)
        self._note_erased(number for number in changes.bare_numbers if not self.has_number(number))
        offered = (self._with_code_of(letter) for letter in changes.letters)
        self.intend(Intent.CODE, [letter for letter in offered if letter], may_arrive=False)
        if not self.store.is_on_disk:
            return []
        to_keep = changes.to_keep()
        kept = set_aside(self.path, to_keep) if to_keep else None
        return list(changes.warnings(self.path, kept))

    def _with_code_of(self, in_file: Letter) -> Letter | None:
        """Return the entry as it is with a row's code, or None if the row has none to supply."""
        entry = self.get(in_file.name)
        if entry is None:
            return in_file
        # A code that was made for a new address must never be mailed to the stored one.
        if has_same_code(in_file, entry) or in_file.email != entry.email:
            return None
        return entry._replace(number=in_file.number, code=in_file.code, salt=in_file.salt)

    def _compare(self, content: bytes) -> FileChanges:
        stored = {letter.name: letter for letter in self}
        return compare_file(content, self.path, stored, self._erased_numbers())

    def _newer_than(self, revision: int) -> set[str]:
        """Return the login ids of the entries that have changed since a revision."""
        sql = "SELECT login FROM codes WHERE +list = ? AND revision > ?"
        return {login for (login,) in self.store.query(sql, (self.name, revision))}

    def _note_erased(self, numbers: Iterable[int]) -> None:
        with self.store.transaction() as database:
            sql = "INSERT OR IGNORE INTO erased_numbers VALUES (?, ?, 1)"
            database.executemany(sql, [(self.name, number) for number in numbers])

    def _erased_numbers(self) -> set[int]:
        """Return those of all lists, since an older copy of a file may have another name."""
        return {number for (number,) in self.store.query("SELECT number FROM erased_numbers")}

    def _put(
        self,
        database: sqlite3.Connection,
        letters: Collection[Letter],
        drop: Collection[str],
        revision: int,
    ) -> None:
        if self.store.query("SELECT 1 FROM mail_packs LIMIT 1"):
            changed = ((letter.name, self.name, letter.number, letter.email) for letter in letters)
            database.executemany(KEEP_ADDRESSEE, changed)
            database.executemany(KEEP_ADDRESSEE, ((login, self.name, None, None) for login in drop))
        sql = "DELETE FROM codes WHERE login = ? AND list = ?"
        database.executemany(sql, ((login, self.name) for login in drop))
        # Unlike REPLACE, an update keeps the row id, and so the entry's place in the file.
        database.executemany(
            f"""INSERT INTO codes (list, revision, {ENTRY}) VALUES (?, ?, {_ENTRY_VALUES})
            ON CONFLICT (login, list) DO UPDATE
            SET (revision, {ENTRY}) = (excluded.revision, {_EXCLUDED_ENTRY})""",
            ((self.name, revision, *letter) for letter in letters),
        )

    def _set_status(self, status: _Status) -> None:
        self.store.query("REPLACE INTO code_lists VALUES (?, ?, ?, ?, ?)", (self.name, *status))

    def _read(self) -> bytes:
        return read_file_or_pipe(self.path, MAX_BYTES) if self.path.exists() else b""

    def _stamp(self) -> str:
        try:
            stat = self.path.stat()
        except (FileNotFoundError, NotADirectoryError):
            return ""
        except OSError as error:
            raise read_error(self.path, error) from error
        return f"{stat.st_size} {stat.st_ino} {stat.st_mtime_ns} {stat.st_ctime_ns}"


def _hash(content: bytes) -> bytes:
    return sha256(content).digest() if content else b""
