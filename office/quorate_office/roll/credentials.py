"""The registrar's code list: a CSV file with each voter's number, code, salt and address.

It is the only place, besides the letters, that has the codes. It has the columns `email`,
`display_name` and `member_number` only if some voter needs them.

Rule 1. An entry is synced to disk before anything derived from it is sent. An interrupted import
        resumes with the same numbers and codes.
Rule 2. The file has mode 0600 and is replaced atomically.
Rule 3. A voter who is on the list keeps their number and code.
Rule 4. A row with nothing but a number is an erased person's. It stays, because auditors compare
        the list with the roll in a sealed election's record.
Rule 5. A writer holds the lock from reading the list until the cluster has answered.
"""

import csv
import io
import re
import secrets
import threading
from collections.abc import Generator, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import NamedTuple

from quorate_client import LocalError
from quorate_client.errors import local_error
from quorate_client.files.io import read_file_or_pipe, write_error, write_file
from quorate_common.files.locking import lock_file
from quorate_common.messages import Message
from quorate_office.roll.csv_table import MAX_BYTES, escape_formulas, format_roll_number, parse_rows
from quorate_proto.signing.codes import RANDOM_BYTES, format_code, make_code, read_code
from quorate_proto.signing.roll import SALT_BYTES
from quorate_proto.v1.roll_pb2 import Voter

COLUMNS = ("number", "name", "group", "weight", "code", "salt")
_ALL_COLUMNS = (*COLUMNS, "email", "display_name", "member_number")
FIRST_NUMBER, END_OF_NUMBERS = 10**11, 10**12
"""Twelve digits: enough that a former voter's number is hardly ever drawn again."""
LOCK_TIMEOUT_S = 60.0
_NUMBER = re.compile(r"[0-9-]+")
_ROUNDED = re.compile(r"\d([.,]\d+)?E\+\d+")


class Letter(NamedTuple):
    """One voter's entry. `code` is empty if they have their own keys; `salt` is hexadecimal.

    `name` is the login id, which never changes. Address the voter by `display_name`.
    """

    number: int
    name: str
    group: str
    weight: int
    code: str
    salt: str
    email: str = ""
    shown_as: str = ""
    """The display name, if it differs from the login id."""
    member_number: str = ""
    """The organisation's own number. Like the address, it is never sent to a node."""

    @property
    def display_name(self) -> str:
        """The voter's name as people should see it."""
        return self.shown_as or self.name


@contextmanager
def lock_code_list(path: Path) -> Generator[None]:
    """Wait for other writers of a code list, and keep them out. Raises LocalError."""
    target = path.resolve()
    with ExitStack() as stack:
        try:
            stack.enter_context(lock_file(target.parent / f".{target.name}.lock", LOCK_TIMEOUT_S))
        except TimeoutError as error:
            problem = f"{path}: another command or desk is changing it; try again when that is done"
            raise local_error(problem, code="code-list-busy", file=path) from error
        except OSError as error:
            raise write_error(path, error) from error
        yield


class CodeList:
    """The code list, by login id. Nothing is written until `save`."""

    def __init__(self, path: Path) -> None:
        """Read the list, or begin one. Raises LocalError."""
        self.path = path
        self._writer: int | None = None
        self._load(self._read())

    @contextmanager
    def locked(self) -> Generator[None]:
        """Keep other writers out, and take up what they have saved. Calls may be nested."""
        is_device = self.path.exists() and not self.path.is_file()
        if is_device or self._writer == threading.get_ident():
            yield
            return
        with lock_code_list(self.path):
            if (content := self._read()) != self._saved:
                self._load(content)
            self._writer = threading.get_ident()
            try:
                yield
            finally:
                self._writer = None

    def _read(self) -> bytes:
        return read_file_or_pipe(self.path, MAX_BYTES) if self.path.exists() else b""

    def _load(self, content: bytes) -> None:
        path = self.path
        self._letters: dict[str, Letter] = {}
        self._numbers: set[int] = set()
        self._erased: list[str] = []
        rows = parse_rows(content, path, marked=False) if content else []
        if rows and tuple(rows[0].cells) != _ALL_COLUMNS[: max(len(rows[0].cells), len(COLUMNS))]:
            raise LocalError(
                Message(
                    f"{path}: not a list of codes from `quorate roll import --codes`",
                    code="code-list-invalid",
                    file=path,
                )
            )
        for row in rows[1:]:
            if _NUMBER.fullmatch(row.cells[0]) and len(row.filled) == 1:
                self._erased.append(row.cells[0])
                continue
            try:
                self._store(_parse_letter(row.cells, len(rows[0].cells)))
            except ValueError as error:
                raise LocalError(
                    Message(
                        f"{path}: line {row.line}: was changed: {error}",
                        code="code-list-changed",
                        file=path,
                        line=row.line,
                    )
                ) from error
        self._saved: bytes = content

    def __iter__(self) -> Iterator[Letter]:
        """Iterate in the order of the file."""
        return iter(self._letters.values())

    def __getitem__(self, name: str) -> Letter:
        """Return the letter of a listed voter."""
        return self._letters[name]

    def get(self, name: str) -> Letter | None:
        """Return a voter's letter."""
        return self._letters.get(name)

    def issue(
        self, name: str, group: str, weight: int, *, with_code: bool, fresh: bool = False
    ) -> Letter:
        """Return a voter's entry, creating it if needed. With `fresh`, replace any existing one."""
        known = self._letters.get(name)
        if known is None:
            known = Letter(self._new_number(), name, group, weight, "", _new_salt())
        elif fresh:
            known = known._replace(number=self._new_number(), code="", salt=_new_salt())
        code = known.code or make_code(_random(RANDOM_BYTES)) if with_code else ""
        return self._store(known._replace(group=group, weight=weight, code=code))

    def reissue_code(self, voter: Voter) -> Letter:
        """Give a voter on the roll a new code.

        The salt is left empty if the voter's first letter came from a different list.
        """
        known = self._letters.get(voter.name)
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
        return self._store(letter)

    def update(
        self,
        name: str,
        *,
        display_name: str | None = None,
        email: str | None = None,
        member_number: str | None = None,
    ) -> bool:
        """Change the given details of a listed voter. Returns whether anything changed."""
        known = self._letters.get(name)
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
        known = self._letters
        return {
            name: at for name, at in emails.items() if name in known and known[name].email != at
        }

    def set_emails(self, emails: Mapping[str, str]) -> int:
        """Store the addresses of the voters who are on this list. Returns how many changed."""
        changed = self.other_emails(emails)
        for name, email in changed.items():
            self._store(self._letters[name]._replace(email=email))
        return len(changed)

    def restore(self, letters: Iterable[Letter], *, drop: Iterable[str] = ()) -> None:
        """Put back entries, remove those named in `drop`, and save. An empty list is deleted."""
        for name in drop:
            del self._letters[name]
        for letter in letters:
            self._store(letter)
        if self._letters or self._erased:
            self.save()
        elif self.path.is_file():
            self.path.unlink()

    def drop_group(self, group: str) -> None:
        """Remove a group's entries, and save the list. A list that is left empty is deleted."""
        with self.locked():
            if names := [letter.name for letter in self if letter.group == group]:
                self.restore((), drop=names)

    def save(self) -> None:
        """Write the list atomically, and sync it."""
        text = io.StringIO()
        writer = csv.writer(text)
        used = (at for letter in self for at, value in enumerate(letter, 1) if value)
        columns = _ALL_COLUMNS[: max(len(COLUMNS), max(used, default=0))]
        writer.writerow(columns)
        for letter in self._letters.values():
            code = letter.code and format_code(letter.code)
            others = letter.name, letter.group, str(letter.weight), code, letter.salt
            details = letter.email, letter.shown_as, letter.member_number
            cells = [format_roll_number(letter.number), *others, *details]
            writer.writerow(escape_formulas(cells[: len(columns)]))
        writer.writerows([number, *[""] * (len(columns) - 1)] for number in self._erased)
        content = text.getvalue().encode("utf-8-sig")
        write_file(self.path, content)
        self._saved = content

    def _store(self, letter: Letter) -> Letter:
        self._letters[letter.name] = letter
        self._numbers.add(letter.number)
        return letter

    def _new_number(self) -> int:
        while True:
            number = FIRST_NUMBER + secrets.randbelow(END_OF_NUMBERS - FIRST_NUMBER)
            if number not in self._numbers:
                return number


def _parse_letter(cells: list[str], width: int) -> Letter:
    """Parse a row of the list. Raises ValueError."""
    if not len(COLUMNS) <= len(cells) <= width:
        raise ValueError(f"it has {len(cells)} cells, not {width}")
    number, name, group, weight, code, salt, *details = cells
    if _ROUNDED.fullmatch(number):
        raise ValueError(
            f"a spreadsheet has rounded the number to {number}; `quorate roll export` has it"
        )
    bytes.fromhex(salt)
    whole, votes = _parse_int("number", number.replace("-", "")), _parse_int("weight", weight)
    return Letter(whole, name, group, votes, code and read_code(code), salt, *details)


def _parse_int(column: str, cell: str) -> int:
    try:
        return int(cell)
    except ValueError:
        raise ValueError(f"the column {column!r} does not have a whole number") from None


def _new_salt() -> str:
    """Return a salt that no spreadsheet mistakes for a number."""
    salt = _random(SALT_BYTES).hex()
    return salt if set(salt) - set("0123456789e") else _new_salt()


def _random(length: int) -> bytes:
    return secrets.token_bytes(length)
