"""The registrar's code list: each voter's number, code, salt and address.

Each row is a `Letter`. The list is kept in the store, and only written out to a CSV file beside it.
Those are the only places, besides the voters' letters, that have the codes.

Rule 1. An entry is synced to disk before anything derived from it is sent. An interrupted import
        resumes with the same numbers and codes.
Rule 2. A voter who is on the list keeps their number and code.
Rule 3. A writer holds the lock from reading the list until the cluster has answered. It keeps
        out the other desks of a shared folder too.
"""

import os
import secrets
import threading
from collections.abc import Collection, Generator, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from quorate_client.errors import LocalError, local_error
from quorate_client.files.io import read_error, write_error, write_file
from quorate_common.files.writing import is_stream
from quorate_office.folder.exclusive import exclusively
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.stored_codes import StoredCodes
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.locks import lease
from quorate_office.store.replication.errors import StoreUnavailableError
from quorate_office.store.schema.members import OWN_LIST
from quorate_proto.signing.codes import RANDOM_BYTES, make_code
from quorate_proto.signing.roll import SALT_BYTES
from quorate_proto.v1.roll_pb2 import Voter

CODES_FILE = OWN_LIST
"""The code list of an officer's folder."""
FIRST_NUMBER = 10**11
END_OF_NUMBERS = 10**12
"""Twelve digits: enough that a former voter's number is hardly ever drawn again."""
LOCK_TIMEOUT_S = 60.0
MAX_WRITTEN_AT_ONCE = 1000
"""With `background`, the file of a longer list waits for `flush`."""


@contextmanager
def lock_code_list(path: Path, timeout_s: float | None = None) -> Generator[None]:
    """Wait for other writers of a code list, and keep them out. Raises LocalError."""
    target = path.resolve()
    timeout_s = LOCK_TIMEOUT_S if timeout_s is None else timeout_s
    with ExitStack() as stack:
        try:
            stack.enter_context(exclusively(target.parent / f".{target.name}.lock", timeout_s))
            if path.name == OWN_LIST:
                # The file lock works on this machine, and the lease across desks (rule 3).
                has_lease = stack.enter_context(lease(path.parent, "codes", timeout_s=timeout_s))
                if not has_lease:
                    raise TimeoutError  # noqa: TRY301 - reported like a busy file lock
        except TimeoutError as error:
            problem = f"somebody else is changing {path}; try again in a moment"
            raise local_error(problem, code="code-list-busy", file=path) from error
        except OSError as error:
            raise write_error(path, error) from error
        yield


class CodeList:
    """The code list, by login id. Nothing is written until `save`. Everything raises LocalError.

    Args:
        path: its file, which need not exist.
        live: read each entry from the store when it is needed. Otherwise the whole list is read
            now, and again when it is locked.
        background: somebody else calls `flush` soon, so `save` need not write a long file itself.
        store: the folder's store, if it is open already. Only changes create one.
    """

    def __init__(
        self,
        path: Path,
        *,
        live: bool = False,
        background: bool = False,
        store: Store | None = None,
    ) -> None:
        self.path = path
        self._is_live = live
        self._background = background
        self._is_stream = _is_stream(path)  # such as a pipe, which has no store and no lock
        self._has_given_store = store is not None
        self._writer: int | None = None  # the thread that holds the lock
        self._unsaved = dict[str, Letter]()
        self._new_numbers = set[int]()
        if store is None:
            store = Store(path.parent, create=False, copy=self._is_stream)
            store.expect_change()
        self._open(store)

    @property
    def store(self) -> Store:
        """The store that has the list."""
        return self.rows.store

    @property
    def exists(self) -> bool:
        """Whether the list has a file, or stored entries or intents from which to write one."""
        sql = "SELECT 1 FROM intents WHERE list = ? LIMIT 1"
        return (
            self.path.exists()
            or self.rows.has_rows()
            or bool(self.store.query(sql, (self.rows.name,)))
        )

    @property
    def is_locked(self) -> bool:
        """Whether this thread holds the lock."""
        return self._writer == threading.get_ident()

    @contextmanager
    def locked(self, timeout_s: float | None = None) -> Generator[None]:
        """Keep other writers out, and read what they have saved. Calls may be nested."""
        if self.is_locked:
            yield
            return
        with ExitStack() as stack:
            if not self._is_stream:
                stack.enter_context(lock_code_list(self.path, timeout_s))
                if self.store.path.exists():
                    self._open_on_disk()
                self.rows.check_file()
                self._load()
            self._writer = threading.get_ident()
            try:
                yield
            finally:
                self._writer = None

    def _open(self, store: Store) -> None:
        self.rows = StoredCodes(store, self.path)
        self.has_changed_file = False
        """Whether somebody else had changed or deleted the file, when the list was opened."""
        with suppress(StoreUnavailableError):  # reading goes on, and `locked` tries again
            self.has_changed_file = self.rows.check_file()
        self._loaded_revision: int | None = None
        self._load()
        may_lag = store.is_shared and not self._background and self.path.name == OWN_LIST
        if may_lag or (self.has_changed_file and store.is_on_disk):
            with suppress(LocalError):  # reading goes on while a spreadsheet has the file open
                self.flush_soon()

    def _open_on_disk(self) -> None:
        """Switch to the folder's real store. A list that was only read may have one in memory."""
        self.store.migrate()
        if not (self.store.is_on_disk or self._is_stream or self._has_given_store):
            self._open(Store(self.path.parent))

    def _load(self) -> None:
        """Read the saved entries into memory, unless they are up to date or the list is live."""
        if self._is_live:
            self._saved: dict[str, Letter] | StoredCodes = self.rows
            return
        with self.store.reading():
            revision = self.rows.status.revision
            if revision != self._loaded_revision:
                self._saved = {letter.name: letter for letter in self.rows}
                self._loaded_revision = revision

    def __iter__(self) -> Iterator[Letter]:
        """Iterate in the order of the file. Entries that are not saved yet come last."""
        unsaved = dict(self._unsaved)
        saved = list(self._saved.values()) if isinstance(self._saved, dict) else self._saved
        for letter in saved:
            yield unsaved.pop(letter.name, letter)
        yield from unsaved.values()

    def __getitem__(self, name: str) -> Letter:
        """Return the letter of a listed voter."""
        letter = self.get(name)
        if letter is None:
            raise KeyError(name)
        return letter

    def get(self, name: str) -> Letter | None:
        """Return a voter's letter."""
        return self._unsaved.get(name) or self._saved.get(name)

    def get_all(self, names: Collection[str]) -> dict[str, Letter]:
        """Return the letters of those of these voters who are listed, by login id."""
        saved = self._saved if isinstance(self._saved, dict) else self._saved.get_all(names)
        letters = (self._unsaved.get(name) or saved.get(name) for name in names)
        return {letter.name: letter for letter in letters if letter is not None}

    def issue(
        self, name: str, group: str, weight: int, *, with_code: bool, fresh: bool = False
    ) -> Letter:
        """Return a voter's entry, creating it if needed. With `fresh`, replace any existing one."""
        letter = self.get(name)
        if letter is None:
            letter = Letter(self._new_number(), name, group, weight, code="", salt=_new_salt())
        elif fresh:
            letter = letter._replace(number=self._new_number(), code="", salt=_new_salt())
        code = (letter.code or _new_code()) if with_code else ""
        return self._store(letter._replace(group=group, weight=weight, code=code))

    def reissue_code(self, voter: Voter) -> Letter:
        """Give a voter on the roll a new code."""
        return self._store(self.with_new_code(voter))

    def with_new_code(self, voter: Voter) -> Letter:
        """Return a voter's entry with a new code, and leave the list as it is.

        The salt is left empty if the voter's first letter came from a different list.
        """
        listed = self.get(voter.name)
        letter = Letter(
            number=voter.number,
            name=voter.name,
            group=voter.group,
            weight=voter.weight,
            code=_new_code(),
            salt="",
            shown_as=voter.display_name,
        )
        if listed is None:
            return letter
        return letter._replace(
            salt=listed.salt if listed.number == voter.number else "",
            email=listed.email,
            shown_as=listed.shown_as,
            member_number=listed.member_number,
        )

    def update(
        self,
        name: str,
        *,
        display_name: str | None = None,
        email: str | None = None,
        member_number: str | None = None,
    ) -> bool:
        """Change the given details of a listed voter. Returns whether anything changed."""
        before = self.get(name)
        if before is None:
            return False
        if display_name is None:
            display_name = before.display_name
        after = before._replace(
            shown_as="" if display_name == name else display_name,
            email=before.email if email is None else email,
            member_number=before.member_number if member_number is None else member_number,
        )
        self._store(after)
        return after != before

    def other_emails(self, emails: Mapping[str, str]) -> dict[str, str]:
        """Return those addresses, by login id, that differ from a listed voter's."""
        changed = dict[str, str]()
        for login, email in emails.items():
            letter = self.get(login)
            if letter is not None and letter.email != email:
                changed[login] = email
        return changed

    def set_emails(self, emails: Mapping[str, str]) -> int:
        """Store the addresses of the voters who are on this list. Returns how many changed."""
        changed = self.other_emails(emails)
        for name, email in changed.items():
            self._store(self[name]._replace(email=email))
        return len(changed)

    def restore(self, letters: Iterable[Letter], *, drop: Iterable[str] = ()) -> None:
        """Put back entries, remove those named in `drop`, and save. An empty list is deleted."""
        with self.saving(drop):
            for letter in letters:
                self._store(letter)

    def drop_group(self, group: str) -> None:
        """Remove a group's entries, and save the list. A list that is left empty is deleted."""
        with self.locked():
            if self._unsaved:
                self.save()
            if names := self.rows.in_group(group):
                self.restore((), drop=names)

    def erase(self, login: str, *, keeps_number: bool = True) -> None:
        """Erase a person's entry. With `keeps_number`, the file keeps a row with its number."""
        with self.saving() as rows:
            rows.erase(login, keeps_number=keeps_number)
        self.flush()

    def save(self) -> None:
        """Store the changes, sync them, and write the file."""
        is_new = not self._unsaved and not self.exists
        with self.saving():
            pass  # leaving the block saves
        if is_new:  # an empty list has no change that would cause its file to be written
            write_file(self.path, self.content())

    @contextmanager
    def saving(self, drop: Iterable[str] = ()) -> Generator[StoredCodes]:
        """Save at the end, in one transaction with whatever else is stored meanwhile.

        The entries named in `drop` are removed. It is read only at the end, so the block may
        add to it.
        """
        self._open_on_disk()
        with self.store.transaction():
            yield self.rows
            was_up_to_date = self._loaded_revision == self.rows.status.revision
            dropped = list(drop)
            if dropped or self._unsaved:
                self.rows.change(self._unsaved.values(), dropped)
            revision = self.rows.status.revision
        # Updating the entries in memory saves reading the whole list again.
        if was_up_to_date and isinstance(self._saved, dict):
            for login in dropped:
                self._saved.pop(login, None)
            self._saved.update(self._unsaved)
            self._loaded_revision = revision
        self._unsaved.clear()
        self._new_numbers.clear()
        self._load()
        self.flush_soon()

    @contextmanager
    def flushing_once(self) -> Generator[None]:
        """Write a long file at the end only, and report only then that it cannot be written."""
        background = self._background
        self._background = True
        try:
            yield
        finally:
            self._background = background
            self.flush_soon()

    def flush_soon(self) -> None:
        """Like `flush`. With `background`, a long or unwritable file is left for later."""
        if not self._background:
            self.flush()
        elif not self.rows.has_rows(MAX_WRITTEN_AT_ONCE):
            with suppress(LocalError):  # on Windows, a spreadsheet may have it open
                self.flush()

    def flush(self) -> None:
        """Write the file, if it lacks some saved changes."""
        if self.store.is_on_disk or self._is_stream:
            self.rows.write()

    def content(self) -> bytes:
        """Return the saved list as a file."""
        return self.rows.content()

    def _store(self, letter: Letter) -> Letter:
        if letter != self.get(letter.name):
            self._unsaved[letter.name] = letter
        return letter

    def _new_number(self) -> int:
        while True:
            number = FIRST_NUMBER + secrets.randbelow(END_OF_NUMBERS - FIRST_NUMBER)
            if number not in self._new_numbers and not self.rows.has_number(number):
                self._new_numbers.add(number)
                return number


def open_codes(path: Path, *, background: bool = False) -> CodeList:
    """Return a live list. A file of an earlier release is taken into the store, if that can be."""
    can_store = path.is_file() and not _is_stream(path) and os.access(path.parent, os.W_OK)
    store = Store(path.parent) if can_store else None
    return CodeList(path, live=True, background=background, store=store)


def is_officers_folder(folder: Path) -> bool:
    """Return whether this is an officer's folder, and not just any that a command runs in."""
    return any((folder / name).exists() for name in (STORE_FILE, CODES_FILE))


def codes_in(folder: Path) -> CodeList:
    """Return a folder's live list: `letters.csv`, or else another one that its store has."""
    usual = open_codes(folder / CODES_FILE)
    if usual.exists:
        return usual
    for (file_name,) in usual.store.query("SELECT list FROM code_lists ORDER BY rowid"):
        other = open_codes(folder / file_name)
        if other.exists:
            return other
    return usual


def _is_stream(path: Path) -> bool:
    try:
        return is_stream(path)
    except NotADirectoryError:
        return False
    except OSError as error:
        raise read_error(path, error) from error


def _new_code() -> str:
    return make_code(_random(RANDOM_BYTES))


def _new_salt() -> str:
    """Return a salt that no spreadsheet mistakes for a number, such as `1234e5`."""
    while True:
        salt = _random(SALT_BYTES).hex()
        if not set(salt) <= set("0123456789e"):
            return salt


def _random(length: int) -> bytes:
    return secrets.token_bytes(length)
