"""Finds the member who has an account, and pins the account to them. Everything raises LocalError.

A *pin* is the stored link between a member and an account. The desk's pages call it "linked".

Rule 1. The member list decides. It names an account, or else an address, which must be verified.
Rule 2. An account or address that several members share matches nobody.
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

_NAME_SEPARATOR = "\n"
"""In `StoredPin.account`. The statements below write it as `char(10)`."""
_GUARD_HEX_DIGITS = 3


class Reason(StrEnum):
    """Why an account gets no ballot."""

    UNLISTED = auto()
    NO_ADDRESSES = auto()
    """Its name is not on the list, and the provider has refused to show its addresses."""
    SHARED = auto()
    TAKEN = auto()
    """The matching member has another account, or the account another member."""
    NOT_ENTITLED = auto()
    """The account is a member's, but they are not among this election's voters."""


class Pin(NamedTuple):
    """The account with which a member signs in. It is not valid if rule 5 has voided it."""

    login: str
    account: str
    at: float
    by_officer: bool
    is_valid: bool = True
    other_name: str = ""
    """The provider's name for the person, by rule 7. It is untrusted text."""


class StoredPin(NamedTuple):
    """A row of `sign_in_pins`.

    Attributes:
        account: the account's name. A second line has the person's other name (rule 7).
        listed: the member list's account or address that has matched. None if an officer chose.
        got_lasting: the account was given the member's lasting code.
    """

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


def find_member(codes: CodeList, identity: Identity, is_member: Callable[[str], bool]) -> Match:
    """Return an account's member (rules 1 to 5). Logins that fail `is_member` are not listed."""
    account_pin = pin_of_subject(codes, identity.issuer, identity.subject)
    if account_pin and is_member(account_pin.login) and _is_valid(codes, account_pin):
        return Match(account_pin.login, pin=account_pin)

    logins = _listed_logins(codes, identity, is_member)
    former_login = account_pin.login if account_pin else ""
    if len(logins) > 1:
        return Match(former_login, Reason.SHARED)
    if not logins:
        reason = Reason.NO_ADDRESSES if identity.hides_addresses else Reason.UNLISTED
        return Match(former_login, reason)

    [login] = logins
    member_pin = pin_of_login(codes, identity.issuer, login)
    if member_pin != account_pin:
        if member_pin and _is_valid(codes, member_pin):
            return Match(login, Reason.TAKEN)
        if account_pin and is_member(account_pin.login):  # it may have voted as that member
            return Match(login, Reason.TAKEN)
    return Match(login, outdated=conflicting_pins(account_pin, member_pin))


def conflicting_pins(
    account_pin: StoredPin | None, member_pin: StoredPin | None
) -> tuple[StoredPin, ...]:
    """Return the pins that must go before an account is pinned to a member (rule 4)."""
    if account_pin == member_pin:
        return ()
    return tuple(pin for pin in (account_pin, member_pin) if pin)


def _listed_logins(
    codes: CodeList, identity: Identity, is_member: Callable[[str], bool]
) -> list[str]:
    """Return the members whom the list gives this account, or else one of its addresses."""
    accounts = [account for account in identity.accounts if _is_canonical(account)]
    by_account = [login for login in logins_with(codes, *accounts) if is_member(login)]
    if by_account or not identity.is_verified:
        return by_account

    # The + keeps SQLite from using the index on `list` in place of that on `email`.
    sql = "SELECT login FROM codes WHERE email = ? COLLATE NOCASE AND +list = ?"
    with_address: set[str] = set()
    for address in identity.addresses:
        with_address.update(
            login for (login,) in codes.store.query(sql, (address, codes.rows.name))
        )
    by_address = sorted(login for login in with_address if is_member(login))
    if all(account_of(codes, login) for login in by_address):  # then only their accounts count
        return []
    return by_address


def _is_canonical(account: str) -> bool:
    """Return whether an account's name is spelled as the member list compares it.

    The list forgives spellings that a provider may keep apart, such as "@ada" and "ada".
    """
    return account_key(account) == account.lower() and unicodedata.is_normalized("NFKC", account)


def _listed_value(codes: CodeList, login: str) -> str:
    """Return the account, or else the address, by which the list now identifies a member."""
    if account := account_of(codes, login):
        return account_key(account)
    letter = codes.get(login)
    return letter.email.lower() if letter else ""


def _is_valid(codes: CodeList, pin: StoredPin) -> bool:
    """Return whether a pin still counts (rule 5)."""
    return pin.listed is None or pin.listed == _listed_value(codes, pin.login)


def pin_of_subject(codes: CodeList, issuer: str, subject: str) -> StoredPin | None:
    """Return an account's pin, valid or not."""
    sql = "SELECT * FROM sign_in_pins WHERE subject = ? AND issuer = ?"
    rows = codes.store.query(sql, (subject, issuer))
    return StoredPin(*rows[0]) if rows else None


def pin_of_login(codes: CodeList, issuer: str, login: str) -> StoredPin | None:
    """Return a member's pin, valid or not."""
    sql = "SELECT * FROM sign_in_pins WHERE login = ? AND issuer = ?"
    rows = codes.store.query(sql, (login, issuer))
    return StoredPin(*rows[0]) if rows else None


def put_pin(
    codes: CodeList, identity: Identity, login: str, *, lasting: bool, by_officer: bool = False
) -> bool:
    """Pin an account, unless it or the member has another pin. Hold a transaction.

    `lasting` says that the account is about to get the member's lasting code.
    """
    existing = pin_of_subject(codes, identity.issuer, identity.subject)
    if existing != pin_of_login(codes, identity.issuer, login):
        return False
    if existing:
        by_officer = by_officer or existing.listed is None
        lasting = lasting or bool(existing.got_lasting)
        _, _, other_name = existing.account.partition(_NAME_SEPARATOR)
    else:
        other_name = _other_name(codes, identity, login)
    account = identity.shown
    if other_name and not by_officer:
        account += _NAME_SEPARATOR + other_name
    pin = StoredPin(
        login=login,
        issuer=identity.issuer,
        subject=identity.subject,
        account=account,
        listed=None if by_officer else _listed_value(codes, login),
        got_lasting=lasting,
        at=int(time.time()),
    )
    codes.store.query("REPLACE INTO sign_in_pins VALUES (?, ?, ?, ?, ?, ?, ?)", pin)
    # Desks conflict only over the same row, and pins are keyed by member. This row is keyed by
    # account, so that two desks cannot pin one account to two members (rule 4).
    bucket = int(identity.id[:_GUARD_HEX_DIGITS], 16)
    codes.store.query("REPLACE INTO sign_in_guards VALUES (?, ?)", (bucket, token_bytes(8)))
    return True


def _other_name(codes: CodeList, identity: Identity, login: str) -> str:
    """Return the provider's name for a person if it is not the member's, and otherwise ""."""
    letter = codes.get(login)
    member_name = letter.display_name if letter else login
    # A member who is listed only by their user name has no name to compare.
    is_user_name = account_key(member_name) in map(account_key, identity.accounts)
    if is_user_name or is_same_name(identity.name, member_name):
        return ""
    return identity.name


def remove_pin(client: Client, codes: CodeList, pin: StoredPin) -> Renewals:
    """Delete a pin, and replace the codes that its account could have got (rule 6)."""
    login = pin.login
    sql = "DELETE FROM sign_in_pins WHERE (login, issuer, subject) = (?, ?, ?)"
    with intents.changing(client, codes):
        current = pin_of_login(codes, pin.issuer, login)
        if current is None or current.subject != pin.subject:  # another desk was quicker
            return Renewals()
        lasting_too = [login] if current.got_lasting else []
        with replacing_codes(client, codes, [login], lasting_too=lasting_too) as renewals:
            retrying(lambda: codes.store.query(sql, (login, pin.issuer, pin.subject)))
    return renewals


def current_issuer(codes: CodeList) -> str:
    """Return the issuer of the pins that count, or "" if sign-in is off."""
    settings = read_settings(codes.store)
    return settings.provider.base if settings else ""


def pin_of(codes: CodeList, login: str) -> Pin | None:
    """Return the account that a member has signed in with, or that an officer has chosen."""
    stored = pin_of_login(codes, current_issuer(codes), login)
    return None if stored is None else _describe(codes, stored)


def _describe(codes: CodeList, stored: StoredPin) -> Pin:
    account, _, other_name = stored.account.partition(_NAME_SEPARATOR)
    return Pin(
        login=stored.login,
        account=account,
        at=stored.at,
        by_officer=stored.listed is None,
        is_valid=_is_valid(codes, stored),
        other_name=other_name,
    )


def list_other_names(codes: CodeList) -> list[Pin]:
    """Return the pins whose name no officer has checked (rule 7), newest first."""
    sql = (
        "SELECT * FROM sign_in_pins WHERE issuer = ? AND instr(account, char(10)) ORDER BY at DESC"
    )
    rows = codes.store.query(sql, (current_issuer(codes),))
    return [_describe(codes, StoredPin(*row)) for row in rows]


def count_other_names(codes: CodeList) -> int:
    """Count the pins whose name no officer has checked."""
    sql = "SELECT count(*) FROM sign_in_pins WHERE issuer = ? AND instr(account, char(10))"
    [(count,)] = codes.store.query(sql, (current_issuer(codes),))
    return int(count)


def accept_name(codes: CodeList, login: str) -> None:
    """Note that the person who has signed in under another name is the member."""
    sql = """UPDATE sign_in_pins SET account = substr(account, 1, instr(account, char(10)) - 1)
        WHERE login = ? AND issuer = ? AND instr(account, char(10))"""
    retrying(lambda: codes.store.query(sql, (login, current_issuer(codes))))


def count_pins(codes: CodeList) -> int:
    """Count the members who have a pin."""
    sql = "SELECT count(*) FROM sign_in_pins WHERE issuer = ?"
    [(count,)] = codes.store.query(sql, (current_issuer(codes),))
    return int(count)


def unpin(client: Client, codes: CodeList, login: str) -> Renewals:
    """Part a member from their account, and replace their codes. The list then decides again."""
    codes.store.catch_up()
    pin = pin_of_login(codes, current_issuer(codes), login)
    return remove_pin(client, codes, pin) if pin else Renewals()
