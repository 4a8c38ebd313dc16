"""The member list's column of accounts: what the organisation's sign-in provider calls a member.

Rule 1. An empty cell changes nothing, nor does one that says there is no account.
Rule 2. An account that was corrected by hand stays, as long as the list has the replaced one.
"""

import json
import re
import unicodedata
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from quorate_client import LocalError
from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_counting.formats.model import excerpt
from quorate_counting.formats.table import SPREADSHEET_ERROR, Row, heading_key
from quorate_counting.vocabulary import ExactHeadings, ExactWords, in_order
from quorate_office.roll.columns import ACCOUNT, Columns, find_column
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.findings import Finding, note

MAX_ACCOUNT_CHARS = 255  # OpenID Connect's limit for `sub`
HEADINGS = in_order("import.account")
_MAYBE_BANK = ExactHeadings("<import.maybe_bank>")
_BANK_ACCOUNT = re.compile("[0-9]{6,}|[A-Z]{2}[0-9]{2}[0-9A-Z]{11,}")
_HANDLE = re.compile(r"@(.*)|(?:https?://)?(?:www\.)?github\.com/@?([^?#]*[^?#/]|)/*(?:[?#].*)?")
_NO_ACCOUNT = ExactWords(r"[\W_]*+(?:0|<import.no_account>)?[\W_]*")
_SAMPLE_ROWS = 200


class Stored(NamedTuple):
    """A member's account, and the one that it has replaced by hand."""

    account: str = ""
    replaced: str = ""


def account_key(account: str) -> str:
    """Return the form in which accounts are compared. It is empty for `-`, `none` and the like."""
    key = unicodedata.normalize("NFKC", account[: 2 * MAX_ACCOUNT_CHARS]).strip().casefold()
    if handle := _HANDLE.fullmatch(key):
        key = handle[1] or handle[2] or ""
    return "" if _NO_ACCOUNT.fullmatch(key) else key


def is_account(text: str) -> bool:
    """Return whether a text can be a user name, an address or an id."""
    is_plain = text.isprintable() and not SPREADSHEET_ERROR.fullmatch(text)
    return is_plain and len(text) <= MAX_ACCOUNT_CHARS and bool(account_key(text))


def account_of(letters: CodeList, login: str) -> str:
    """Return a member's account, or ""."""
    sql = "SELECT account FROM member_accounts WHERE login = ? AND list = ?"
    rows = letters.store.query(sql, (login, letters.rows.name))
    return "".join(account for (account,) in rows if account_key(account))


def has_accounts(letters: CodeList) -> bool:
    """Return whether any present or former member has an account."""
    sql = "SELECT 1 FROM member_accounts WHERE account_key > '' AND +list = ? LIMIT 1"
    return bool(letters.store.query(sql, (letters.rows.name,)))


def stored_accounts(letters: CodeList) -> dict[str, Stored]:
    """Return the accounts of present and former members, by login id."""
    sql = "SELECT login, account, replaced FROM member_accounts WHERE list = ?"
    return {row[0]: Stored(*row[1:]) for row in letters.store.query(sql, (letters.rows.name,))}


def comparable_accounts(
    listed: Mapping[int, str], stored: Mapping[str, Stored]
) -> dict[int | str, str]:
    """Return the keys of a file's accounts by line, and of members' by login id (rule 2)."""
    found: dict[int | str, str] = {line: account_key(each) for line, each in listed.items()}
    in_file = set(found.values())
    for login, each in stored.items():
        key = account_key(each.account)
        found[login] = key if key in in_file else account_key(each.replaced)
    return found


def exported_accounts(letters: CodeList | None) -> dict[str, str]:
    """Return the accounts for `roll_as_csv`."""
    stored = {} if letters is None else stored_accounts(letters)
    return {login: each.account for login, each in stored.items() if account_key(each.account)}


def logins_with(letters: CodeList, *accounts: str) -> list[str]:
    """Return the login ids of the present and former members who have one of these accounts."""
    keys = {key for key in map(account_key, accounts) if key}
    stored = json.dumps([*keys, *(f"{key}/" for key in keys)])  # older keys may end in a slash
    sql = """SELECT login, account FROM member_accounts INDEXED BY member_accounts_key
        WHERE account_key IN (SELECT value FROM json_each(?)) AND list = ? ORDER BY +login"""
    rows = letters.store.query(sql, (stored, letters.rows.name))
    return [login for login, account in rows if account_key(account) in keys]


def set_account(letters: CodeList, login: str, account: str) -> None:
    """Correct a member's account by hand. An empty one deletes it."""
    sql = "SELECT account, replaced FROM member_accounts WHERE login = ? AND list = ?"
    with letters.saving():
        known = Stored(*next(iter(letters.store.query(sql, (login, letters.rows.name))), ()))
        if account != known.account:
            save_accounts(letters, [(login, Stored(account, known.replaced or known.account))])


def save_accounts(letters: CodeList, accounts: Iterable[tuple[str, Stored]]) -> None:
    """Store accounts, each after its member's login id."""
    rows = ((letters.rows.name, login, *it, account_key(it.account)) for login, it in accounts)
    with letters.saving(), letters.store.transaction() as database:
        database.executemany("REPLACE INTO member_accounts VALUES (?, ?, ?, ?, ?)", rows)


def find_account_column(
    header: Row, rows: Sequence[Row], columns: Columns, named: Mapping[str, str], path: Path
) -> Columns:
    """Return the column of accounts. Raises LocalError.

    It takes none from another field, except the names in a list that has only handles.
    """
    if ACCOUNT in named:
        place = find_column(header, named[ACCOUNT])
        if named[ACCOUNT] and place is None:
            has = ", ".join(map(repr, header.filled))
            wrong = f"there is no column {named[ACCOUNT]!r}; line {header.line} has {has}"
            raise LocalError(f"{path}: --map: {wrong}")
        return {} if place is None else {ACCOUNT: [place]}
    name = columns.get("name", [])
    sample = rows[:_SAMPLE_ROWS]
    shared = name if len(name) == 1 else []
    used = {
        at
        for field, places in columns.items()
        for at in places
        if (field, places) != ("name", shared)
    }
    unused = {heading_key(cell): at for at, cell in enumerate(header.cells) if at not in used}
    keys = filter(unused.__contains__, map(heading_key, HEADINGS))
    for key in sorted(keys, key=lambda each: unused[each] in shared):
        filled = [cell for row in sample if (cell := row.text([unused[key]]))]
        cells = list(filter(account_key, filled))
        maybe_bank = key in _MAYBE_BANK and "roll number" not in columns
        unlikely = [c for c in cells if " " in c or (maybe_bank and _BANK_ACCOUNT.fullmatch(c))]
        if (cells or not filled) and 2 * len(unlikely) <= len(cells) <= 2 * len(set(cells)):
            return {ACCOUNT: [unused[key]]}
    are_handles = sample and all(_HANDLE.fullmatch(row.text(shared).lower()) for row in sample)
    return {ACCOUNT: shared} if are_handles else {}


def read_accounts(rows: Iterable[Row], columns: Columns, findings: list[Finding]) -> dict[int, str]:
    """Return the accounts by line."""
    found = dict[int, str]()
    for row in rows if ACCOUNT in columns else ():
        if is_account(text := row.text(columns[ACCOUNT])):
            found[row.line] = text
        elif text:
            problem = f"{excerpt(text)} is not an account, and is not kept"
            message = Message(problem, code="account-invalid", account=excerpt(text))
            findings.append(note(row.line, message))
    return found


def check_shared(
    accounts: Mapping[str, str], lines: Mapping[str, int], members: Collection[str]
) -> Iterator[Finding]:
    """Report the lines whose account another of the `members` has too. All are by login id."""
    owners = dict[str, str]()
    for login in sorted(accounts.keys() & members, key=lambda each: lines.get(each, 0)):
        key = account_key(accounts[login])
        if key and (first := owners.setdefault(key, login)) != login and login in lines:
            account = excerpt(accounts[login])
            message = Message(
                f"{quoted(first)} has the account {account} too; neither can sign in with it",
                code="account-repeated",
                account=account,
                other=first,
            )
            yield note(lines[login], message)
