"""Sign-ins that led to no ballot, for the officer to deal with. All raises LocalError.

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
    """An account's last failed sign-in. `account`, `address` and `name` are a stranger's text.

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
    """Record a refusal."""
    now = time.time()
    address = "".join(identity.addresses[:1])
    who = identity.shown, address, identity.is_verified, identity.name
    row = identity.id, now, refused.refusal, *who, election, refused.login, *identity[:2]
    sql = "SELECT * FROM sign_in_attempts WHERE id = ? AND at > ?"
    if [it[2:] for it in store.query(sql, (identity.id, now - _REPEAT_S))] == [row[2:]]:
        return

    def note() -> None:
        with store.transaction() as database:
            database.execute(f"REPLACE INTO sign_in_attempts VALUES (?{', ?' * 10})", row)
            database.execute(
                """DELETE FROM sign_in_attempts WHERE id IN
                (SELECT id FROM sign_in_attempts ORDER BY at DESC LIMIT -1 OFFSET ?)""",
                (MAX_ATTEMPTS,),
            )

    retrying(note)


def settle_attempt(store: Store, identity: Identity, election: str) -> None:
    """Drop the attempt of an account that has now got its ballot."""
    rows = "FROM sign_in_attempts WHERE id = ? AND (reason != ? OR election = ?)"
    values = identity.id, Reason.NOT_ENTITLED, election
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
    rows = codes.store.query(f"SELECT * {_CURRENT} ORDER BY at DESC", _current(codes))
    return [
        each._replace(reason=Reason(each.reason), is_verified=bool(each.is_verified))
        for each in map(Attempt._make, rows)
    ]


def count_attempts(codes: CodeList) -> int:
    """Count what `list_attempts` returns."""
    return int(codes.store.query(f"SELECT count(*) {_CURRENT}", _current(codes))[0][0])


def _current(codes: CodeList) -> tuple[str, float]:
    return pins.current_issuer(codes), time.time() - KEPT_S


def get_attempt(codes: CodeList, attempt_id: str) -> Attempt:
    """Return one attempt. Raises NotFound."""
    for each in list_attempts(codes):
        if each.id == attempt_id:
            return each
    raise NotFound("this sign-in is already dealt with")


def dismiss_attempts(codes: CodeList, ids: Iterable[str] | None = None) -> None:
    """Delete these attempts, or all."""
    rows = [(None,)] if ids is None else [(each,) for each in ids]

    def delete() -> None:
        with codes.store.transaction() as database:
            database.executemany("DELETE FROM sign_in_attempts WHERE id = coalesce(?, id)", rows)

    retrying(delete)


def suggestions(directory: Directory, attempt: Attempt) -> list[Member]:
    """Return the members whose account this may be, the likeliest first."""
    logins = [attempt.login, *logins_with(directory.codes, attempt.account, attempt.address)]
    similar = directory.similar(attempt.name or attempt.account, attempt.address, attempt.account)
    logins += [each.login_id for each in similar]
    found = {login: member for login in logins if (member := directory.get(login))}
    user_names = (
        it.partition("@")[0].replace(".", " ") for it in (attempt.address, attempt.account)
    )
    for text in dict.fromkeys((attempt.name, *user_names, *attempt.name.split()[-1:])):
        if len(found) < MAX_SUGGESTIONS and any(map(str.isalnum, text)):
            for member in directory.search(text, limit=MAX_SUGGESTIONS).members:
                found.setdefault(member.login_id, member)
    return [*found.values()][:MAX_SUGGESTIONS]


def link_attempt(client: Client, codes: CodeList, attempt_id: str, login: str) -> Renewals:
    """Pin an attempt's account to a member, in place of any other pin of either.

    Returns what became of the codes that those pins had access to. Raises NotFound.
    """
    attempt = get_attempt(codes, attempt_id)
    if codes.get(login) is None and Directory(client, codes).get(login) is None:
        raise NotFound(f"the member list has no {quoted(login)}")
    identity = Identity(attempt.issuer, attempt.subject, (attempt.account,))
    own = pins.pin_of_subject(codes, attempt.issuer, attempt.subject)
    other = pins.pin_of_login(codes, attempt.issuer, login)
    outdated = [each for each in (own, other) if each and own != other]
    renewals = Renewals()
    for pin in outdated:
        renewals.merge(pins.remove_pin(client, codes, pin))

    def link() -> None:
        with codes.store.transaction() as database:
            if not pins.put_pin(codes, identity, login, lasting=False, by_officer=True):
                problem = "somebody has just signed in as this member; look again, and repeat this"
                raise local_error(problem, code="sign-in-pin-changed")
            database.execute("DELETE FROM sign_in_attempts WHERE id = ?", (attempt_id,))

    retrying(link)
    return renewals
