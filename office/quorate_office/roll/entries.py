"""One line of a member list as an `Entry`, and the rules for its names, addresses and keys."""

import re
import sys
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from types import MappingProxyType
from typing import NamedTuple

from quorate_client import LocalError
from quorate_client.keys import read_public_keys
from quorate_common.messages import Message, message_of
from quorate_counting.display import quoted
from quorate_counting.formats.model import excerpt
from quorate_counting.formats.table import SPREADSHEET_ERROR, Row
from quorate_counting.formats.text import clean, trim
from quorate_office.roll.findings import Finding, note
from quorate_proto.signing.confusables import MAX_NAME_BYTES, legibility_error, tidy
from quorate_proto.signing.ed25519 import is_voter_key

MAX_EMAIL_CHARS = 254
NUMBER_SEPARATOR = " + "
"""Joins the member numbers of an owner's lines. Only the first one identifies the owner."""
_MAX_ROLL_NUMBER_DIGITS = 15
_EMAIL = re.compile(r"""(?![=+-])[^\s@<>(),;:"\\]+@[\w-]+(?:\.[\w-]+)+""")
"""An address. It cannot begin with a sign that makes a spreadsheet see a formula."""
_ADDRESS_SEPARATOR = re.compile(r"[\s,;/|<>()]+")
_NAME_WITH_ADDRESS = re.compile(r"([^<>@]*[^<>@ ]) ?<([^<>@ ]+@[^<>@ ]+)>")
"""Such as `Ann Lee <ann@example.org>`."""


class Entry(NamedTuple):
    """A voter in the file. An empty, zero or None field was not given."""

    line: int
    name: str
    group: str = ""
    weight: int = 0
    keys: tuple[bytes, bytes] | None = None
    """The voter's own public login key and ballot key."""
    number: int = 0
    """The number on the roll, from an export of it."""
    member_number: str = ""
    """The organisation's own number. Like the address, it identifies them in the next import."""
    email: str = ""
    """The address is saved in the code list, and never sent to a node."""
    shown_as: str = ""
    """In a plan, `name` is the login id, and this is the display name if it differs."""
    aliases: tuple[str, ...] = ()
    """Other names under which an earlier release may have imported this line."""
    empty: tuple[str, ...] = ()
    """The fields that have a column, and nothing in it on this line."""
    language: str = ""

    @property
    def display_name(self) -> str:
        """The voter's name as people should see it."""
        return self.shown_as or self.name

    def with_login_id(self, login_id: str) -> "Entry":
        """Return the entry under a login id. Its name becomes the display name."""
        if login_id == self.name and not self.shown_as:
            return self
        return self._replace(name=login_id, shown_as="" if login_id == self.name else self.name)


class FormerMember(NamedTuple):
    """A line whose `cell` says that its member has left or died. `condition` would leave it out."""

    line: int
    name: str
    column: str
    cell: str
    condition: str


class Entries(NamedTuple):
    """The voters of a file, in its order, and all that reading it has found."""

    voters: list[Entry]
    findings: list[Finding]
    columns: Mapping[str, Sequence[str]] = MappingProxyType({})
    """The headings that each field was read from."""
    headings: Sequence[str] = ()
    """All of the file's headings."""
    left_out: Sequence[Entry] = ()
    """The lines that do not pass the filters."""
    guessed: Collection[str] = ()
    """The fields whose column neither the officer nor a plain heading has given."""
    reasons: Mapping[int, tuple[str, str]] = MappingProxyType({})
    """For each line of `left_out`, the heading and the cell that a filter refuses."""
    former: Sequence[FormerMember] = ()
    """Those who have left or died, unless a filter leaves them out or asks for them."""


def parse_entry(
    row: Row, columns: Mapping[str, list[int]], key_folder: Path | None, findings: list[Finding]
) -> Entry:
    """Return a row's entry, without its weight and language. Its problems go to `findings`.

    Key files are read from `key_folder`. Without one, naming a key file is an error.
    """

    def cell(field: str) -> str:
        return row.text(columns[field]) if field in columns else ""

    name = tidy(cell("name"))
    group = sys.intern(tidy(cell("group")))  # a long list has few groups
    address = cell("email")
    name_with_address = _NAME_WITH_ADDRESS.fullmatch(name) if "<" in name else None
    if name_with_address:
        name = name_with_address[1]
        address = address or name_with_address[2]
    findings += [Finding(row.line, error) for error in _name_errors(name, group)]

    keys = None
    try:
        if key_file := cell("key"):
            keys = _read_key_file(key_file, key_folder)
        else:
            keys = _parse_keys(cell("login key"), cell("ballot key"))
    except LocalError as error:
        findings.append(Finding(row.line, message_of(error)))

    member_number = cell("member number")
    optional = {
        "weight": cell("weight"),
        "group": group,
        "email": address,
        "member number": member_number,
    }
    return Entry(
        line=row.line,
        name=name,
        group=group,
        keys=keys,
        number=_parse_roll_number(cell("roll number")),
        member_number=member_number,
        email=parse_email(address, row.line, findings),
        empty=tuple(field for field, text in optional.items() if not text and field in columns),
    )


def _name_errors(name: str, group: str) -> Iterator[Message]:
    if not name:
        yield Message("the name is missing", code="name-missing")
    elif problem := text_problem(name):
        text = f"the name {quoted(name)} {problem}"
        yield Message(text, code="name-invalid", name=name, problem=problem)
    if group and (problem := text_problem(group)):
        text = f"the group {quoted(group)} {problem}"
        yield Message(text, code="group-invalid", group=group, problem=problem)


def text_problem(text: str) -> str | None:
    """Return why a text cannot be a name or a group, as a phrase to follow it, or None."""
    size = len(text.encode())
    if size > MAX_NAME_BYTES:
        return Message(
            f"has {size} bytes of UTF-8, and {MAX_NAME_BYTES} are allowed",
            code="too-long",
            size=size,
            most=MAX_NAME_BYTES,
        )
    if any(map(SPREADSHEET_ERROR.fullmatch, text.split())):
        return Message("is a spreadsheet error or formula", code="spreadsheet-error")
    return legibility_error(text)


def _parse_roll_number(text: str) -> int:
    """Return a number from an export of the roll, or 0 for anything else."""
    digits = text.replace("-", "")
    if digits.isascii() and digits.isdecimal() and len(digits) <= _MAX_ROLL_NUMBER_DIGITS:
        return int(digits)
    return 0


def member_number_key(number: str) -> str:
    """Return the form in which member numbers are compared. Spreadsheets drop leading zeros."""
    first = number.partition(NUMBER_SEPARATOR)[0]
    if not first.isascii():  # earlier releases have stored numbers with invisible marks
        first = trim(clean(first))
    return first.lstrip("0").casefold()


def without_leading_zeros(text: str) -> str:
    """Return a cell as a spreadsheet stores it: `00042` becomes `42`."""
    if not text.isdecimal():
        return text
    return text.lstrip("0") or "0"


def is_email(text: str) -> bool:
    """Return whether a text is one bare e-mail address."""
    return len(text) <= MAX_EMAIL_CHARS and text.isprintable() and bool(_EMAIL.fullmatch(text))


def contains_email(text: str) -> bool:
    """Return whether the beginning of a text has an e-mail address in it."""
    return "@" in text and bool(_EMAIL.search(text, 0, MAX_EMAIL_CHARS))


def parse_email(text: str, line: int, findings: list[Finding]) -> str:
    """Return the first address in a cell such as `Ann <ann@example.org>`, or "" with a note."""
    if not text:
        return ""
    address = text.rpartition("<")[2].removesuffix(">").removeprefix("mailto:")
    if len(text) <= MAX_EMAIL_CHARS and text.count("@") == 1 and is_email(address):
        return address
    addresses = [part for part in _ADDRESS_SEPARATOR.split(text) if "@" in part]
    first = addresses[0].removeprefix("mailto:") if addresses else ""
    if len(addresses) > 1 and is_email(first):
        message = Message(
            f"this line has several e-mail addresses; mail goes to the first, {first}",
            code="email-several",
            address=first,
        )
        findings.append(note(line, message))
        return first
    message = Message(
        f"{excerpt(text)} is not one e-mail address, and is not kept",
        code="email-invalid",
        address=excerpt(text),
    )
    findings.append(note(line, message))
    return ""


def _read_key_file(file: str, folder: Path | None) -> tuple[bytes, bytes]:
    if folder is None:
        problem = f"{file} names a key file, which this desk cannot read; delete the column “key”"
        raise LocalError(Message(problem, code="key-file-refused", file=file))
    (login_key, ballot_key), _ = read_public_keys(folder / file)
    if ballot_key is None:
        problem = f"{file} has no ballot key: an earlier version made it; see `quorate key new`"
        raise LocalError(Message(problem, code="key-file-outdated", file=file))
    return login_key.public_bytes_raw(), ballot_key.public_bytes_raw()


def _parse_keys(login_key: str, ballot_key: str) -> tuple[bytes, bytes] | None:
    if not login_key and not ballot_key:
        return None
    with suppress(ValueError):
        keys = (bytes.fromhex(login_key), bytes.fromhex(ballot_key))
        if all(map(is_voter_key, keys)):
            return keys
    problem = "a login key and a ballot key are 64 hexadecimal digits each"
    raise LocalError(Message(problem, code="keys-malformed"))
