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
from quorate_counting.folding import heading_key
from quorate_counting.formats.model import excerpt
from quorate_counting.formats.table import SPREADSHEET_ERROR, Row
from quorate_counting.publishing.code_count import Way
from quorate_counting.vocabulary import ExactHeadings, ExactWords, in_order
from quorate_office.accounts.disclosures import record_disclosure
from quorate_office.roll.columns import ACCOUNT, Columns, find_column
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.findings import Finding, note

MAX_ACCOUNT_CHARS = 255  # OpenID Connect's limit for `sub`
HEADINGS = in_order("import.account")
_MAYBE_BANK = ExactHeadings("<import.maybe_bank>")
_BANK_ACCOUNT = re.compile("[0-9]{6,}|[A-Z]{2}[0-9]{2}[0-9A-Z]{11,}")
_HANDLE = re.compile(r"@(.*)|(?:https?://)?(?:www\.)?github\.com/@?([^?#]*[^?#/]|)/*(?:[?#].*)?")
"""`@ann` or the address of a GitHub profile. One of its two groups has the user name."""
_NO_ACCOUNT = ExactWords(r"[\W_]*+(?:0|<import.no_account>)?[\W_]*")
_SAMPLE_ROWS = 200


class Stored(NamedTuple):
    """A member's account, and the one that an officer has replaced with it by hand."""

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


def account_of(codes: CodeList, login: str) -> str:
    """Return a member's account, or ""."""
    sql = "SELECT account FROM member_accounts WHERE login = ? AND list = ?"
    for (account,) in codes.store.query(sql, (login, codes.rows.name)):
        if account_key(account):
            return str(account)
    return ""


def has_accounts(codes: CodeList) -> bool:
    """Return whether any present or former member has an account."""
    sql = "SELECT 1 FROM member_accounts WHERE account_key > '' AND +list = ? LIMIT 1"
    return bool(codes.store.query(sql, (codes.rows.name,)))


def stored_accounts(codes: CodeList) -> dict[str, Stored]:
    """Return the accounts of present and former members, by login id."""
    sql = "SELECT login, account, replaced FROM member_accounts WHERE list = ?"
    rows = codes.store.query(sql, (codes.rows.name,))
    return {login: Stored(account, replaced) for login, account, replaced in rows}


def comparable_accounts(
    listed: Mapping[int, str], stored: Mapping[str, Stored]
) -> dict[int | str, str]:
    """Return the keys of a file's accounts by line, and those of members' accounts by login id.

    If the file lacks a member's account, they are matched by the one that it replaced (rule 2).
    """
    keys: dict[int | str, str] = {line: account_key(account) for line, account in listed.items()}
    keys_in_file = set(keys.values())
    for login, (account, replaced) in stored.items():
        key = account_key(account)
        keys[login] = key if key in keys_in_file else account_key(replaced)
    return keys


def exported_accounts(codes: CodeList | None) -> dict[str, str]:
    """Return the accounts for `roll_as_csv`, by login id."""
    stored = {} if codes is None else stored_accounts(codes)
    return {login: account for login, (account, _) in stored.items() if account_key(account)}


def logins_with(codes: CodeList, *accounts: str) -> list[str]:
    """Return the login ids of the present and former members who have one of these accounts."""
    keys = {key for key in map(account_key, accounts) if key}
    stored = json.dumps([*keys, *(f"{key}/" for key in keys)])  # older keys may end in a slash
    sql = """SELECT login, account FROM member_accounts INDEXED BY member_accounts_key
        WHERE account_key IN (SELECT value FROM json_each(?)) AND list = ? ORDER BY +login"""
    rows = codes.store.query(sql, (stored, codes.rows.name))
    return [login for login, account in rows if account_key(account) in keys]


def set_account(codes: CodeList, login: str, account: str) -> None:
    """Correct a member's account by hand. An empty one deletes it."""
    sql = "SELECT account, replaced FROM member_accounts WHERE login = ? AND list = ?"
    with codes.saving():
        rows = codes.store.query(sql, (login, codes.rows.name))
        before = Stored(*rows[0]) if rows else Stored()
        if account != before.account:
            record_new_accounts(codes, {login: account})
            # After several corrections, the member list still has the first account.
            save_accounts(codes, [(login, Stored(account, before.replaced or before.account))])


def record_new_accounts(codes: CodeList, accounts: Mapping[str, str]) -> None:
    """Record a disclosure for each listed member who is about to get another account."""
    redirected = [
        letter.number
        for login, letter in codes.get_all(accounts).items()
        if account_key(accounts[login]) not in {"", account_key(account_of(codes, login))}
    ]
    record_disclosure(codes.store, Way.ACCOUNT, redirected)


def save_accounts(codes: CodeList, accounts: Iterable[tuple[str, Stored]]) -> None:
    """Store pairs of a login id and its account, after `record_new_accounts`."""
    rows = (
        (codes.rows.name, login, account, replaced, account_key(account))
        for login, (account, replaced) in accounts
    )
    with codes.saving(), codes.store.transaction() as database:
        database.executemany("REPLACE INTO member_accounts VALUES (?, ?, ?, ?, ?)", rows)


def find_account_column(
    header: Row, rows: Sequence[Row], columns: Columns, named: Mapping[str, str], path: Path
) -> Columns:
    """Return the column of accounts. Raises LocalError.

    Unless `named` has it, the column is guessed. A guess takes no column from another field,
    except that a single column of names may be the accounts as well.
    """
    if ACCOUNT in named:
        return _named_column(header, named[ACCOUNT], path)
    name_places = columns.get("name", [])
    shareable = name_places if len(name_places) == 1 else []
    used = set[int]()
    for field, places in columns.items():
        if field != "name" or not shareable:
            used.update(places)
    free = {
        heading_key(title): place for place, title in enumerate(header.cells) if place not in used
    }

    sample = rows[:_SAMPLE_ROWS]
    candidates = [key for key in map(heading_key, HEADINGS) if key in free]
    candidates.sort(key=lambda key: free[key] in shareable)  # the column of names comes last
    for key in candidates:
        may_be_bank = key in _MAYBE_BANK and "roll number" not in columns
        if _has_accounts_below(sample, free[key], may_be_bank=may_be_bank):
            return {ACCOUNT: [free[key]]}
    if sample and all(_HANDLE.fullmatch(row.text(shareable).lower()) for row in sample):
        return {ACCOUNT: shareable}
    return {}


def _named_column(header: Row, title: str, path: Path) -> Columns:
    """Return the column that the officer has named. An empty title means that there is none."""
    place = find_column(header, title)
    if place is not None:
        return {ACCOUNT: [place]}
    if title:
        titles = ", ".join(map(repr, header.filled))
        problem = f"there is no column {title!r}; line {header.line} has {titles}"
        raise LocalError(f"{path}: --map: {problem}")
    return {}


def _has_accounts_below(rows: Sequence[Row], place: int, *, may_be_bank: bool) -> bool:
    """Return whether a column is empty, or most of its cells are different, plausible accounts."""
    cells = [row.text([place]) for row in rows]
    if not any(cells):
        return True
    accounts = [cell for cell in cells if account_key(cell)]
    implausible = [
        cell for cell in accounts if " " in cell or (may_be_bank and _BANK_ACCOUNT.fullmatch(cell))
    ]
    are_plausible = 2 * len(implausible) <= len(accounts)
    are_different = 2 * len(set(accounts)) >= len(accounts)
    return bool(accounts) and are_plausible and are_different


def read_accounts(rows: Iterable[Row], columns: Columns, findings: list[Finding]) -> dict[int, str]:
    """Return the accounts by line, and add a note for each cell that is none."""
    accounts = dict[int, str]()
    if ACCOUNT not in columns:
        return accounts
    for row in rows:
        text = row.text(columns[ACCOUNT])
        if is_account(text):
            accounts[row.line] = text
        elif text:
            problem = f"{excerpt(text)} is not an account, and is not kept"
            message = Message(problem, code="account-invalid", account=excerpt(text))
            findings.append(note(row.line, message))
    return accounts


def check_shared(
    accounts: Mapping[str, str], lines: Mapping[str, int], members: Collection[str]
) -> Iterator[Finding]:
    """Report the lines whose account another of the `members` has too. All are by login id."""
    owners = dict[str, str]()
    # Members without a line come first, so that each note has a line to stand on.
    for login in sorted(accounts.keys() & members, key=lambda login: lines.get(login, 0)):
        key = account_key(accounts[login])
        if not key:
            continue
        owner = owners.setdefault(key, login)
        if owner != login and login in lines:
            account = excerpt(accounts[login])
            message = Message(
                f"{quoted(owner)} has the account {account} too; neither can sign in with it",
                code="account-repeated",
                account=account,
                other=owner,
            )
            yield note(lines[login], message)
