"""Attempts: sign-ins that led to no ballot, for an officer to decide. Everything raises LocalError.

Anybody with an account can cause one. So each account has one row, the oldest rows make room, and
backups have none. Every erasure deletes them all, since a row need not name its member.
"""

import time
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, NotFound
from quorate_client.errors import local_error
from quorate_counting.display import quoted
from quorate_counting.publishing.code_count import Way
from quorate_office.accounts.disclosures import record_disclosure
from quorate_office.roll.accounts import logins_with
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.upkeep import Renewals
from quorate_office.sign_in import pins
from quorate_office.sign_in.identity import Identity
from quorate_office.sign_in.pins import Match, Reason
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying

# ruff: noqa: S608 - only constants are put into statements

MAX_ATTEMPTS = 500
KEPT_S = 30 * 86400
MAX_SUGGESTIONS = 5
_REPEAT_S = 600  # the same attempt is not written again sooner
_CURRENT = "FROM sign_in_attempts WHERE issuer = ? AND at > ?"


class Attempt(NamedTuple):
    """An account's last failed sign-in. `account`, `address` and `name` are untrusted text.

    `login` is the member whom it has matched, if any. `election` is empty for an unknown one.
    """

    id: str
    at: float
    reason: Reason
    account: str
    address: str
    is_verified: bool
    name: str
    election: str
    login: str
    issuer: str = ""
    subject: str = ""


def note_attempt(store: Store, identity: Identity, refused: Match, election: str) -> None:
    """Record a refused sign-in. `refused` has the reason, and any member that it has matched."""
    now = time.time()
    details = (
        refused.refusal,
        identity.shown,
        identity.addresses[0] if identity.addresses else "",
        identity.is_verified,
        identity.name,
        election,
        refused.login,
        identity.issuer,
        identity.subject,
    )
    recent = "SELECT * FROM sign_in_attempts WHERE id = ? AND at > ?"
    for _id, _at, *recorded in store.query(recent, (identity.id, now - _REPEAT_S)):
        if tuple(recorded) == details:
            return
    row = (identity.id, now, *details)
    placeholders = ", ".join("?" * len(row))

    def note() -> None:
        with store.transaction() as database:
            database.execute(f"REPLACE INTO sign_in_attempts VALUES ({placeholders})", row)
            database.execute(
                """DELETE FROM sign_in_attempts WHERE id IN
                (SELECT id FROM sign_in_attempts ORDER BY at DESC LIMIT -1 OFFSET ?)""",
                (MAX_ATTEMPTS,),
            )

    retrying(note)


def settle_attempt(store: Store, identity: Identity, election: str) -> None:
    """Drop the attempt of an account that has now got its ballot.

    An attempt that was refused only for one election stays until that election gives a ballot.
    """
    rows = "FROM sign_in_attempts WHERE id = ? AND (reason != ? OR election = ?)"
    values = (identity.id, Reason.NOT_ENTITLED, election)
    if store.query(f"SELECT 1 {rows}", values):
        retrying(lambda: store.query(f"DELETE {rows}", values))


def forget_old_attempts(folder: Path) -> None:
    """Delete the attempts that are older than KEPT_S."""
    rows = "FROM sign_in_attempts WHERE at <= ?"
    values = (time.time() - KEPT_S,)
    with Store(folder, create=False) as store:
        if store.query(f"SELECT 1 {rows} LIMIT 1", values):
            retrying(lambda: store.query(f"DELETE {rows}", values))


def list_attempts(codes: CodeList) -> list[Attempt]:
    """Return the attempts at the current provider, newest first."""
    rows = codes.store.query(f"SELECT * {_CURRENT} ORDER BY at DESC", _current_values(codes))
    return [_parse_row(row) for row in rows]


def _parse_row(row: Iterable[object]) -> Attempt:
    attempt = Attempt._make(row)
    return attempt._replace(reason=Reason(attempt.reason), is_verified=bool(attempt.is_verified))


def count_attempts(codes: CodeList) -> int:
    """Count the attempts at the current provider."""
    [(count,)] = codes.store.query(f"SELECT count(*) {_CURRENT}", _current_values(codes))
    return int(count)


def _current_values(codes: CodeList) -> tuple[str, float]:
    """Return the values for the placeholders of _CURRENT."""
    return pins.current_issuer(codes), time.time() - KEPT_S


def get_attempt(codes: CodeList, attempt_id: str) -> Attempt:
    """Return one attempt. Raises NotFound."""
    for attempt in list_attempts(codes):
        if attempt.id == attempt_id:
            return attempt
    raise NotFound("this sign-in is already dealt with")


def dismiss_attempts(codes: CodeList, ids: Iterable[str] | None = None) -> None:
    """Delete these attempts, or all."""
    # In the statement, NULL matches every row.
    rows = [(None,)] if ids is None else [(attempt_id,) for attempt_id in ids]

    def delete() -> None:
        with codes.store.transaction() as database:
            database.executemany("DELETE FROM sign_in_attempts WHERE id = coalesce(?, id)", rows)

    retrying(delete)


def suggestions(directory: Directory, attempt: Attempt) -> list[Member]:
    """Return the members whose account this may be, the likeliest first."""
    logins = [attempt.login, *logins_with(directory.codes, attempt.account, attempt.address)]
    similar = directory.similar(attempt.name or attempt.account, attempt.address, attempt.account)
    logins += [member.login_id for member in similar]
    members: dict[str, Member] = {}
    for login in logins:
        if member := directory.get(login):
            members[login] = member
    for term in _search_terms(attempt):
        if len(members) < MAX_SUGGESTIONS:
            for member in directory.search(term, limit=MAX_SUGGESTIONS).members:
                members.setdefault(member.login_id, member)
    return list(members.values())[:MAX_SUGGESTIONS]


def _search_terms(attempt: Attempt) -> list[str]:
    """Return the person's name, the names in `ada.byron@example.org`, and their surname."""
    terms = [attempt.name]
    for address in (attempt.address, attempt.account):
        local_part = address.partition("@")[0]
        terms.append(local_part.replace(".", " "))
    terms += attempt.name.split()[-1:]
    return [term for term in dict.fromkeys(terms) if any(map(str.isalnum, term))]


def link_attempt(client: Client, codes: CodeList, attempt_id: str, login: str) -> Renewals:
    """Pin an attempt's account to a member, in place of any other pin of either.

    Returns what became of the codes that those pins had access to. Raises NotFound.
    """
    attempt = get_attempt(codes, attempt_id)
    member = codes.get(login) or Directory(client, codes).get(login)
    if member is None:
        raise NotFound(f"the member list has no {quoted(login)}")
    identity = Identity(attempt.issuer, attempt.subject, (attempt.account,))
    account_pin = pins.pin_of_subject(codes, attempt.issuer, attempt.subject)
    member_pin = pins.pin_of_login(codes, attempt.issuer, login)
    renewals = Renewals()
    for pin in pins.conflicting_pins(account_pin, member_pin):
        renewals.merge(pins.remove_pin(client, codes, pin))

    def link() -> None:
        with codes.store.transaction() as database:
            if not pins.put_pin(codes, identity, login, lasting=False, by_officer=True):
                problem = "somebody has just signed in as this member; look again, and repeat this"
                raise local_error(problem, code="sign-in-pin-changed")
            record_disclosure(codes.store, Way.ACCOUNT, [member.number])
            database.execute("DELETE FROM sign_in_attempts WHERE id = ?", (attempt_id,))

    retrying(link)
    return renewals
