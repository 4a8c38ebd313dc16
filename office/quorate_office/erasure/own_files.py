"""Finds and removes a person in the files that Quorate writes on the officer's machine.

These are the store and what was written from it: code lists, exports of the roll, letters, their
tables for a mail merge and kept mail. These are recognised by their content, so copies and renamed
files are found too. The mail queue of an earlier release is cleaned with its folder's store.

Rule 1. A table is changed only if it has a number or a key of this cluster's roll. Another
        organisation's list may have the same name for somebody else. Letters that Quorate has put
        beside a named code list need neither, since a deleted election's numbers are forgotten.
Rule 2. The named code lists and the stores are changed last. They tell which letters and mails are
        the person's, so an interrupted run can be repeated.
"""

import csv
import io
import re
import unicodedata
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from email.parser import BytesHeaderParser
from email.utils import parseaddr
from functools import partial
from itertools import chain
from pathlib import Path
from typing import Any

from quorate_client import LocalError
from quorate_client.files.io import read_error, write_file, writing
from quorate_common.files.writing import AtomicFile
from quorate_office.erasure.stores import StoredPeople
from quorate_office.mail.queue import State, open_queue
from quorate_office.roll.credentials import COLUMNS, FIRST_NUMBER
from quorate_office.roll.csv_table import escape_formulas, read_rows
from quorate_office.store.database import STORE_FILE
from quorate_office.store.schema.mail import RELEASED_QUEUE
from quorate_proto.signing.name_search import NameSearch

HEAD_BYTES = 8192
"""The start of a file, by which its kind is recognised."""
_CODE_COLUMNS = {"number", "name", "code", "salt"}
_EXPORT_COLUMNS = {"name", "roll number", "login key", "ballot key"}
_LETTER_START = b'<article class="letter">'
_LETTER_END = b"</article>"
_UNFINISHED = re.compile(r"\..+\.[0-9a-f]{12}\.tmp")  # as `AtomicFile` names them
_LETTERS_FOLDER = re.compile(r"letters-\d{8}-\d{6}")  # as `write_new_folder` names them
_HANDED_OVER = frozenset({State.SENDING, State.UNKNOWN, State.SENT, State.BOUNCED})


@dataclass(slots=True)
class Traces:
    """What identifies one person in files, and what the files say was sent to them."""

    login: str
    names: dict[str, None] = field(default_factory=dict[str, None])
    """Every spelling: an ordered set."""
    addresses: set[str] = field(default_factory=set[str])
    numbers: set[int] = field(default_factory=set[int])
    """Their numbers on the signed roll, and in electorates."""
    letters: int = 0
    mails: set[str] = field(default_factory=set[str])
    """The tokens of the mails that were handed over."""

    def note(self, name: str = "", address: str = "", number: int = 0) -> None:
        """Add what is given."""
        if name:
            self.names[name] = None
        if address:
            self.addresses.add(address.lower())
        if number:
            self.numbers.add(number)

    def note_row(self, row: Mapping[str, Any]) -> None:
        """Add what one of their rows in a database has."""
        name = row.get("shown_as") or row.get("display_name") or row.get("name", "")
        self.note(name, row.get("email") or row.get("address", ""), row.get("number", 0))
        if "token" in row and row.get("state") in _HANDED_OVER:
            self.mails.add(row["token"])


@dataclass(frozen=True, slots=True)
class _Table:
    """A code list, a table for a mail merge, or an export of the roll."""

    path: Path
    header: list[str]
    rows: list[list[str]]

    def cell(self, row: Sequence[str], column: str) -> str:
        at = self.header.index(column) if column in self.header else len(row)
        return row[at] if at < len(row) else ""

    def number(self, row: Sequence[str]) -> int:
        digits = (self.cell(row, "number") or self.cell(row, "roll number")).replace("-", "")
        return int(digits) if re.fullmatch("[0-9]{1,19}", digits) else 0

    def marks(self) -> set[int | str]:
        """Return the numbers and keys that show whose roll this is."""
        found = ((self.number(row), self.cell(row, "login key")) for row in self.rows)
        return set(filter(None, chain.from_iterable(found)))

    def has(self, row: Sequence[str], login: str) -> bool:
        return self.cell(row, "name") == unicodedata.normalize("NFC", login.strip())

    @property
    def is_code_list(self) -> bool:
        return tuple(self.header[: len(COLUMNS)]) == COLUMNS

    def remove(self, login: str, *, keeps_number: bool) -> None:
        text = io.StringIO()
        kept = [row for row in self.rows if not self.has(row, login)]
        if keeps_number and self.is_code_list:
            blanks = [""] * (len(self.header) - 1)
            kept += ([row[0], *blanks] for row in self.rows if self.has(row, login))
        csv.writer(text).writerows(map(escape_formulas, (self.header, *kept)))
        write_file(self.path, text.getvalue().encode("utf-8-sig"), mode=None)


class OwnFiles:
    """One person's entries in some files. Everything raises LocalError.

    Args:
        heads: the first `HEAD_BYTES` of each file.
        code_lists: those of them that the officer has named.
        marks: numbers and hexadecimal login keys of this cluster's roll.
        traces: the person. What the files know about them is added.
        keeps_number: a code list keeps a row with their number, for audits of sealed elections.
    """

    def __init__(
        self,
        heads: dict[Path, bytes],
        code_lists: Collection[Path],
        marks: set[int | str],
        traces: Traces,
        *,
        keeps_number: bool,
    ) -> None:
        self._traces = traces
        tables = _own_tables(heads, code_lists, marks)
        stores = _own_stores(heads, code_lists, marks, tables)
        self.has_code_list = any(t.is_code_list for t in tables) or any(s.lists for s in stores)
        homes = {path.parent for path in (*code_lists, *(each.path for each in tables))}
        homes |= {each.folder for each in stores}
        queues = [path for home in sorted(homes) if (path := home / RELEASED_QUEUE) in heads]
        self.senders = {path.parent.parent for path in queues} | {each.folder for each in stores}
        """The folders from which mail may be sent."""
        listing = [each for each in tables if self._read_table(each)]
        rows = {path: self._read_queue(path) for path in queues}
        rows |= {each.path: each.rows_of(traces.login) for each in stores}
        for row in chain.from_iterable(rows.values()):
            traces.note_row(row)
        steps = {
            path: step for path, head in heads.items() if (step := self._step(path, head, homes))
        }
        self.files = [*dict.fromkeys((*steps, *(each.path for each in listing)))]
        """Those that have the person, but for the databases."""
        self.databases = [path for path, found in rows.items() if found]
        """The stores and queues that have the person. The others may still have deleted rows."""
        covered = set(steps).union(*(each.files for each in stores))
        self._steps: list[Callable[[], None]] = [
            *steps.values(),
            *(partial(self._clean_queue, path) for path in queues),
            *(
                partial(table.remove, traces.login, keeps_number=keeps_number)
                for table in sorted(listing, key=lambda each: each.path in code_lists)
                if table.path not in covered
            ),
            *(partial(each.erase, traces.login, keeps_number=keeps_number) for each in stores),
        ]

    def erase(self) -> None:
        """Remove the person."""
        for step in self._steps:
            step()

    def _step(self, path: Path, head: bytes, homes: set[Path]) -> Callable[[], None] | None:
        """Return what removes the person from a file that is no table, if it has them."""
        if _UNFINISHED.fullmatch(path.name) and self._is_their_leftover(path, homes):
            return partial(_delete, path)
        if _LETTER_START in head and self._count_letters(path):
            return partial(self._remove_letters, path)
        if path.parent.name.startswith("outbox-") and self._is_their_mail(head):
            return partial(_delete, path)
        return None

    def _read_table(self, table: _Table) -> bool:
        rows = [row for row in table.rows if table.has(row, self._traces.login)]
        for row in rows:
            name = table.cell(row, "display_name")
            address = table.cell(row, "email")
            self._traces.note(name, address, table.number(row))
        return bool(rows)

    def _read_queue(self, path: Path) -> list[dict[str, Any]]:
        with open_queue(path.parent) as queue:
            return [each._asdict() for each in queue.deliveries_to(self._traces.login)]

    def _clean_queue(self, path: Path) -> None:
        with open_queue(path.parent) as queue:
            queue.erase(self._traces.login)

    def _is_their_leftover(self, path: Path, homes: Collection[Path]) -> bool:
        """A killed writer leaves a temporary file, which may end anywhere."""
        if path.parent not in homes and path.parent.parent not in homes:
            return False
        search = NameSearch((*self._traces.names, *self._traces.addresses))
        with suppress(FileNotFoundError), path.open(errors="replace", encoding="utf-8") as lines:
            return any(map(search.may_be_in, lines))
        return False

    def _is_their_mail(self, head: bytes) -> bool:
        _, address = parseaddr(str(BytesHeaderParser().parsebytes(head).get("To", "")))
        return address.lower() in self._traces.addresses

    def _count_letters(self, path: Path) -> int:
        count = sum(map(self._is_their_letter, _parts_of_page(path)))
        self._traces.letters += count
        return count

    def _is_their_letter(self, part: bytes) -> bool:
        """A letter has its voter's number, at least in a comment. A name may be a namesake's."""
        numbers = (str(each).encode() for each in self._traces.numbers if each >= FIRST_NUMBER)
        return part.startswith(_LETTER_START) and any(each in part for each in numbers)

    def _remove_letters(self, path: Path) -> None:
        with writing(path), AtomicFile(path, mode=None) as page:
            has_others = False
            for part in _parts_of_page(path):
                if not self._is_their_letter(part):
                    page.file.write(part)
                    has_others |= part.startswith(_LETTER_START)
            if has_others:
                page.commit()
            else:
                path.unlink()


def read_people(
    heads: dict[Path, bytes], code_lists: Collection[Path], marks: set[int | str]
) -> Iterator[tuple[str, str]]:
    """Yield the login id and the display name of each row in this cluster's tables."""
    tables = _own_tables(heads, code_lists, marks)
    for store in _own_stores(heads, code_lists, marks, tables):
        yield from store.names()
    for table in tables:
        for row in table.rows:
            if login := table.cell(row, "name"):
                yield login, table.cell(row, "display_name")


def _own_stores(
    heads: dict[Path, bytes],
    code_lists: Collection[Path],
    marks: set[int | str],
    tables: Sequence[_Table],
) -> list[StoredPeople]:
    """Return the stores that have a list of this cluster, or lie beside one (rule 1)."""
    own = [*code_lists, *(each.path for each in tables)]
    stores = (
        StoredPeople(path.parent, [each.name for each in own if each.parent == path.parent], marks)
        for path in heads
        if path.name == STORE_FILE
    )
    return [each for each in stores if each.lists]


def _own_tables(
    heads: dict[Path, bytes], code_lists: Collection[Path], marks: set[int | str]
) -> list[_Table]:
    """Return the tables of this cluster (rule 1). One may prove the next."""
    left = list(_read_tables(heads, code_lists))
    own = list[_Table]()
    known = set(marks)
    homes = {path.parent for path in code_lists}
    printed = (it for it in heads if _LETTERS_FOLDER.match(it.parent.name))
    certain = {*code_lists, *(it for it in printed if it.parent.parent in homes)}
    while found := [t for t in left if t.path in certain or not known.isdisjoint(t.marks())]:
        own += found
        known.update(*(each.marks() for each in found))
        left = [each for each in left if not any(each is other for other in found)]
    return own


def _read_tables(heads: dict[Path, bytes], code_lists: Collection[Path]) -> Iterator[_Table]:
    for path, head in heads.items():
        titles = set(
            re.split(r'["\t,;\ufeff\r]+', head.partition(b"\n")[0].decode(errors="replace"))
        )
        if path in code_lists or titles >= _CODE_COLUMNS or titles >= _EXPORT_COLUMNS:
            try:
                rows = [row.cells for row in read_rows(path, marked=False)]
            except LocalError:
                if path in code_lists:
                    raise
                continue  # a damaged copy is searched like any other file
            if rows:
                yield _Table(path, rows[0], rows[1:])


def _parts_of_page(path: Path) -> Iterator[bytes]:
    """Yield each letter, and each line between them. A page may have hundreds of megabytes."""
    try:
        with path.open("rb") as lines:
            for line in lines:
                yield b"".join(_letter(line, lines)) if line.startswith(_LETTER_START) else line
    except OSError as error:
        raise read_error(path, error) from error


def _letter(first: bytes, lines: Iterable[bytes]) -> Iterator[bytes]:
    for line in chain([first], lines):
        yield line
        if _LETTER_END in line:
            return


def _delete(path: Path) -> None:
    with writing(path):
        path.unlink(missing_ok=True)
