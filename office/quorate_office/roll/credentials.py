"""The registrar's code list: each voter's number, code, salt and address.

It is kept in the store beside its CSV file. Those are the only places, besides the letters, that
have the codes.

Rule 1. An entry is synced to disk before anything derived from it is sent. An interrupted import
        resumes with the same numbers and codes.
Rule 2. A voter who is on the list keeps their number and code.
Rule 3. A writer holds the lock from reading the list until the cluster has answered. It keeps
        out the other desks of a shared folder too.
"""

import os
import secrets
import threading
from collections.abc import Generator, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from quorate_client.errors import LocalError, local_error
from quorate_client.files.io import read_error, write_error, write_file
from quorate_common.files.locking import lock_file
from quorate_common.files.writing import is_stream
from quorate_office.roll.codes_file import COLUMNS as COLUMNS  # noqa: PLC0414
from quorate_office.roll.codes_file import Letter as Letter  # noqa: PLC0414
from quorate_office.roll.stored_codes import StoredCodes
from quorate_office.store.database import Store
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
            stack.enter_context(lock_file(target.parent / f".{target.name}.lock", timeout_s))
            if path.name == OWN_LIST and not stack.enter_context(
                lease(path.parent, "codes", timeout_s=timeout_s)
            ):
                raise TimeoutError  # noqa: TRY301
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
        background: somebody else calls `flush` soon, so `save` need not write a long file.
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
        self._is_stream = _is_stream(path)
        self._has_given_store = store is not None
        self._writer: int | None = None
        self._unsaved = dict[str, Letter]()
        self._new_numbers = set[int]()
        self._open(store or Store(path.parent, create=False, copy=self._is_stream))

    @property
    def store(self) -> Store:
        """The store that has the list."""
        return self.rows.store

    @property
    def exists(self) -> bool:
        """Whether it has a file, or entries for one."""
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
        """Keep other writers out, and take up what they have saved. Calls may be nested."""
        if self.is_locked:
            yield
            return
        with ExitStack() as stack:
            if not self._is_stream:
                stack.enter_context(lock_code_list(self.path, timeout_s))
                if self.store.path.exists():
                    self._open_on_disk()
                self.rows.take_up()
                self._load()
            self._writer = threading.get_ident()
            try:
                yield
            finally:
                self._writer = None

    def _open(self, store: Store) -> None:
        self.rows = StoredCodes(store, self.path)
        with suppress(StoreUnavailableError):  # reading goes on, and `locked` tries again
            self.rows.take_up()
        self._loaded: int | None = None
        self._load()
        if store.is_shared and not self._background and self.path.name == OWN_LIST:
            with suppress(LocalError):  # it may lack another desk's changes
                self.flush()

    def _open_on_disk(self) -> None:
        if not (self.store.is_on_disk or self._is_stream or self._has_given_store):
            self._open(Store(self.path.parent))

    def _load(self) -> None:
        if self._is_live:
            self._saved: dict[str, Letter] | StoredCodes = self.rows
            return
        with self.store.reading():
            if (revision := self.rows.status.revision) != self._loaded:
                self._saved = {each.name: each for each in self.rows}
                self._loaded = revision

    def __iter__(self) -> Iterator[Letter]:
        """Iterate in the order of the file."""
        unsaved = dict(self._unsaved)
        for each in [*self._saved.values()] if isinstance(self._saved, dict) else self._saved:
            yield unsaved.pop(each.name, each)
        yield from unsaved.values()

    def __getitem__(self, name: str) -> Letter:
        """Return the letter of a listed voter."""
        if (letter := self.get(name)) is None:
            raise KeyError(name)
        return letter

    def get(self, name: str) -> Letter | None:
        """Return a voter's letter."""
        return self._unsaved.get(name) or self._saved.get(name)

    def issue(
        self, name: str, group: str, weight: int, *, with_code: bool, fresh: bool = False
    ) -> Letter:
        """Return a voter's entry, creating it if needed. With `fresh`, replace any existing one."""
        known = self.get(name)
        if known is None:
            known = Letter(self._new_number(), name, group, weight, "", _new_salt())
        elif fresh:
            known = known._replace(number=self._new_number(), code="", salt=_new_salt())
        code = known.code or make_code(_random(RANDOM_BYTES)) if with_code else ""
        return self._store(known._replace(group=group, weight=weight, code=code))

    def reissue_code(self, voter: Voter) -> Letter:
        """Give a voter on the roll a new code."""
        return self._store(self.with_new_code(voter))

    def with_new_code(self, voter: Voter) -> Letter:
        """Return a voter's entry with a new code, and leave the list as it is.

        The salt is left empty if the voter's first letter came from a different list.
        """
        known = self.get(voter.name)
        salt = "" if known is None or known.number != voter.number else known.salt
        code = make_code(_random(RANDOM_BYTES))
        letter = Letter(
            voter.number,
            voter.name,
            voter.group,
            voter.weight,
            code,
            salt,
            shown_as=voter.display_name,
        )
        if known is not None:
            letter = letter._replace(
                email=known.email, shown_as=known.shown_as, member_number=known.member_number
            )
        return letter

    def update(
        self,
        name: str,
        *,
        display_name: str | None = None,
        email: str | None = None,
        member_number: str | None = None,
    ) -> bool:
        """Change the given details of a listed voter. Returns whether anything changed."""
        known = self.get(name)
        if known is None:
            return False
        shown = known.display_name if display_name is None else display_name
        changed = known._replace(
            shown_as="" if shown == name else shown,
            email=known.email if email is None else email,
            member_number=known.member_number if member_number is None else member_number,
        )
        return self._store(changed) != known

    def other_emails(self, emails: Mapping[str, str]) -> dict[str, str]:
        """Return those addresses, by name, that differ from a listed voter's."""
        return {
            name: at for name, at in emails.items() if (old := self.get(name)) and old.email != at
        }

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
            pass
        if is_new:
            write_file(self.path, self.content())

    @contextmanager
    def saving(self, drop: Iterable[str] = ()) -> Generator[StoredCodes]:
        """Save at the end, in one transaction with whatever else is stored meanwhile."""
        self._open_on_disk()
        with self.store.transaction():
            yield self.rows
            is_loaded = self._loaded == self.rows.status.revision
            if (dropped := list(drop)) or self._unsaved:
                self.rows.change(self._unsaved.values(), dropped)
            revision = self.rows.status.revision
        if is_loaded and isinstance(self._saved, dict):
            for login in dropped:
                self._saved.pop(login, None)
            self._saved.update(self._unsaved)
            self._loaded = revision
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
        """Give the file the saved changes that it lacks."""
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


def codes_in(folder: Path) -> CodeList:
    """Return a folder's live list: `letters.csv`, or else another one that its store has."""
    if (own := open_codes(folder / CODES_FILE)).exists:
        return own
    names = own.store.query("SELECT list FROM code_lists ORDER BY rowid")
    others = (open_codes(folder / name) for (name,) in names)
    return next((each for each in others if each.exists), own)


def _is_stream(path: Path) -> bool:
    try:
        return is_stream(path)
    except NotADirectoryError:
        return False
    except OSError as error:
        raise read_error(path, error) from error


def _new_salt() -> str:
    """Return a salt that no spreadsheet mistakes for a number."""
    salt = _random(SALT_BYTES).hex()
    return salt if set(salt) - set("0123456789e") else _new_salt()


def _random(length: int) -> bytes:
    return secrets.token_bytes(length)
