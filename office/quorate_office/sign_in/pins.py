"""Finds the member who has an account, and pins the account to them. All raises LocalError.

Rule 1. The member list decides. It names an account, or else an address, which must be verified.
Rule 2. What several members share matches nobody.
Rule 3. The first match pins issuer and subject. From then on only they count, so a user name or
        an address that changes hands takes no ballot along.
Rule 4. A member has one account, and an account one member, also when two desks race.
Rule 5. A pin is void once the list names another account or address, since the former one may have
        been a mistake. An officer's own choice stays.
Rule 6. Removing or replacing a pin replaces the codes that its account could have got.
Rule 7. An address can change hands before its first sign-in. So a pin keeps the provider's name for
        the person, if that is not the member's, until an officer has checked it.
"""

import time
import unicodedata
from collections.abc import Callable
from enum import StrEnum, auto
from secrets import token_bytes
from typing import NamedTuple

from quorate_client import Client
from quorate_office.roll import intents
from quorate_office.roll.accounts import account_key, account_of, logins_with
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.upkeep import Renewals, replacing_codes
from quorate_office.roll.similarity import is_same_name
from quorate_office.sign_in.identity import Identity
from quorate_office.sign_in.settings import read_settings
from quorate_office.store.locks import retrying


class Reason(StrEnum):
    """Why an account gets no ballot."""

    UNLISTED = auto()
    NO_ADDRESSES = auto()
    """Its name is not on the list, and the provider has refused to show its addresses."""
    SHARED = auto()
    TAKEN = auto()
    """The matching member has another account, or the account another member."""
    NOT_ENTITLED = auto()
    """It is a member's, who is not among this election's voters."""


class Pin(NamedTuple):
    """The account with which a member signs in. It is not valid if rule 5 has voided it."""

    login: str
    account: str
    at: float
    by_officer: bool
    is_valid: bool = True
    other_name: str = ""
    """By rule 7. It is a stranger's text."""


class StoredPin(NamedTuple):
    """A row of `sign_in_pins`. A second line of `account` is the name of rule 7."""

    login: str
    issuer: str
    subject: str
    account: str
    listed: str | None
    got_lasting: bool
    at: int


class Match(NamedTuple):
    """An account's member. With a `refusal`, `login` is at most a hint for the officer.

    Attributes:
        pin: the member's valid pin, if it has this account already.
        outdated: the pins that must go before the account is pinned.
    """

    login: str = ""
    refusal: Reason | None = None
    pin: StoredPin | None = None
    outdated: tuple[StoredPin, ...] = ()


def find_member(codes: CodeList, identity: Identity, counts: Callable[[str], bool]) -> Match:
    """Apply rules 1 to 5. A login id for which `counts` is false is as good as unlisted."""
    own = pin_of_subject(codes, identity.issuer, identity.subject)
    if own and counts(own.login) and _is_valid(codes, own):
        return Match(own.login, pin=own)
    logins = _listed(codes, identity, counts)
    if len(logins) != 1:
        unmatched = Reason.NO_ADDRESSES if identity.hides_addresses else Reason.UNLISTED
        return Match(own.login if own else "", Reason.SHARED if logins else unmatched)
    login = logins[0]
    other = pin_of_login(codes, identity.issuer, login)
    if other and other != own and _is_valid(codes, other):
        return Match(login, Reason.TAKEN)
    if own and own != other and counts(own.login):  # it may have voted as that member
        return Match(login, Reason.TAKEN)
    return Match(login, outdated=tuple(it for it in (own, other) if it and own != other))


def _listed(codes: CodeList, identity: Identity, counts: Callable[[str], bool]) -> list[str]:
    # The list forgives spellings that a provider may keep apart, such as "@ada" and "ada".
    accounts = [
        each
        for each in identity.accounts
        if account_key(each) == each.lower() and unicodedata.is_normalized("NFKC", each)
    ]
    if logins := [*filter(counts, logins_with(codes, *accounts))]:
        return logins
    sql = "SELECT login FROM codes WHERE email = ? COLLATE NOCASE AND +list = ?"
    addresses = identity.addresses if identity.is_verified else ()
    rows = {row[0] for it in addresses for row in codes.store.query(sql, (it, codes.rows.name))}
    logins = sorted(filter(counts, rows))
    return logins if any(not account_of(codes, each) for each in logins) else []


def _list_value(codes: CodeList, login: str) -> str:
    if account := account_of(codes, login):
        return account_key(account)
    return letter.email.lower() if (letter := codes.get(login)) else ""


def _is_valid(codes: CodeList, pin: StoredPin) -> bool:
    return pin.listed is None or pin.listed == _list_value(codes, pin.login)


def pin_of_subject(codes: CodeList, issuer: str, subject: str) -> StoredPin | None:
    """Return an account's pin, valid or not."""
    sql = "SELECT * FROM sign_in_pins WHERE subject = ? AND issuer = ?"
    return next(map(StoredPin._make, codes.store.query(sql, (subject, issuer))), None)


def pin_of_login(codes: CodeList, issuer: str, login: str) -> StoredPin | None:
    """Return a member's pin, valid or not."""
    sql = "SELECT * FROM sign_in_pins WHERE login = ? AND issuer = ?"
    return next(map(StoredPin._make, codes.store.query(sql, (login, issuer))), None)


def put_pin(
    codes: CodeList, identity: Identity, login: str, *, lasting: bool, by_officer: bool = False
) -> bool:
    """Pin an account, unless it or the member has another pin. Hold a transaction.

    `lasting` says that the account is about to get the member's lasting code.
    """
    issuer = identity.issuer
    subject = identity.subject
    if (own := pin_of_subject(codes, issuer, subject)) != pin_of_login(codes, issuer, login):
        return False
    is_chosen = by_officer or (own is not None and own.listed is None)
    listed = None if is_chosen else _list_value(codes, login)
    lasting |= bool(own and own.got_lasting)
    other_name = own.account.partition("\n")[2] if own else _other_name(codes, identity, login)
    shown = f"{identity.shown}\n{other_name}" if other_name and not is_chosen else identity.shown
    row = login, issuer, subject, shown, listed, lasting, int(time.time())
    codes.store.query("REPLACE INTO sign_in_pins VALUES (?, ?, ?, ?, ?, ?, ?)", row)
    guard = int(identity.id[:3], 16), token_bytes(8)
    codes.store.query("REPLACE INTO sign_in_guards VALUES (?, ?)", guard)
    return True


def _other_name(codes: CodeList, identity: Identity, login: str) -> str:
    """Return the provider's name for a person, if it differs. A handle is no name to compare."""
    member = letter.display_name if (letter := codes.get(login)) else login
    is_handle = account_key(member) in map(account_key, identity.accounts)
    return "" if is_handle or is_same_name(identity.name, member) else identity.name


def remove_pin(client: Client, codes: CodeList, pin: StoredPin) -> Renewals:
    """Apply rule 6."""
    login = pin.login
    sql = "DELETE FROM sign_in_pins WHERE (login, issuer, subject) = (?, ?, ?)"
    with intents.changing(client, codes):
        now = pin_of_login(codes, pin.issuer, login)
        if now is None or now.subject != pin.subject:
            return Renewals()
        with replacing_codes(client, codes, [login], lasting_too=[login] * now.got_lasting) as done:
            retrying(lambda: codes.store.query(sql, pin[:3]))
    return done


def current_issuer(codes: CodeList) -> str:
    """Return the issuer of the pins that count, or "" if sign-in is off."""
    return settings.provider.base if (settings := read_settings(codes.store)) else ""


def pin_of(codes: CodeList, login: str) -> Pin | None:
    """Return the account that a member has signed in with, or that an officer has chosen."""
    pin = pin_of_login(codes, current_issuer(codes), login)
    return pin and _shown(codes, pin)


def _shown(codes: CodeList, pin: StoredPin) -> Pin:
    account, _, name = pin.account.partition("\n")
    return Pin(pin.login, account, pin.at, pin.listed is None, _is_valid(codes, pin), name)


def list_other_names(codes: CodeList) -> list[Pin]:
    """Return the pins whose name no officer has checked (rule 7), newest first."""
    sql = (
        "SELECT * FROM sign_in_pins WHERE issuer = ? AND instr(account, char(10)) ORDER BY at DESC"
    )
    rows = codes.store.query(sql, (current_issuer(codes),))
    return [_shown(codes, StoredPin._make(row)) for row in rows]


def count_other_names(codes: CodeList) -> int:
    """Count what `list_other_names` returns."""
    sql = "SELECT count(*) FROM sign_in_pins WHERE issuer = ? AND instr(account, char(10))"
    return int(codes.store.query(sql, (current_issuer(codes),))[0][0])


def accept_name(codes: CodeList, login: str) -> None:
    """Note that the person who has signed in under another name is the member."""
    sql = """UPDATE sign_in_pins SET account = substr(account, 1, instr(account, char(10)) - 1)
        WHERE login = ? AND issuer = ? AND instr(account, char(10))"""
    retrying(lambda: codes.store.query(sql, (login, current_issuer(codes))))


def count_pins(codes: CodeList) -> int:
    """Count the members who have a pin."""
    sql = "SELECT count(*) FROM sign_in_pins WHERE issuer = ?"
    return int(codes.store.query(sql, (current_issuer(codes),))[0][0])


def unpin(client: Client, codes: CodeList, login: str) -> Renewals:
    """Part a member from their account, and replace their codes. The list then decides again."""
    codes.store.catch_up()
    pin = pin_of_login(codes, current_issuer(codes), login)
    return remove_pin(client, codes, pin) if pin else Renewals()
