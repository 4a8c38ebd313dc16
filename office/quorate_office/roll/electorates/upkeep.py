"""Keeps electorates in step with the member list, and clears away those that are of no more use.

A change of a member is made first, and is never refused or undone because of an electorate.
"""

import logging
from collections.abc import Collection, Generator
from contextlib import contextmanager
from typing import NamedTuple

from quorate_client import Client, LocalError, NotFound, QuorateError
from quorate_counting.definition import ELECTION_CODES
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.electorates.announced import Electorate, Replaced, open_electorates
from quorate_office.roll.electorates.secret import delete_secrets, note_announced, stored_ids
from quorate_office.roll.electorates.writing import abandon

log = logging.getLogger(__name__)
_PAGE_SIZE = 1000


class Renewal(NamedTuple):
    """What became of a member's code in one election or meeting.

    `outcome` is None if it could not be replaced, and `problem` then says why.
    """

    name: str
    login: str
    outcome: Replaced | None
    problem: str = ""


def follow_roll(
    client: Client, codes: CodeList, logins: Collection[str] | None = None
) -> list[str]:
    """Bring meetings in step with the roll, and give these members' lasting entries their keys.

    Returns the elections and meetings in which one of them keeps a former code, having voted.
    """
    kept = list[str]()
    for each in _open(client, codes):
        try:
            kept += [each.name] if each.follow_keys(logins) else []
            if each.is_meeting and (waiting := each.sync().waiting):
                log.warning(
                    "changes of members that %s does not have yet: %d", each.name, len(waiting)
                )
        except QuorateError as error:
            log.warning("the voters of %s do not follow this change yet: %s", each.name, error)
    return kept


@contextmanager
def replacing_codes(
    client: Client, codes: CodeList, logins: Collection[str], *, lasting_too: bool = True
) -> Generator[list[Renewal]]:
    """Replace these members' codes in every open electorate, after a block saves their addresses.

    The codes are noted first. So the next call finishes after a kill, though it finds the addresses
    changed already, and no new code can be mailed to a former address. Hold the list's lock.
    """
    noted = [
        (each.id, entry.name, entry.key_pairs)
        for each in (_open(client, codes) if logins else ())
        if lasting_too or each.kind == ELECTION_CODES
        for entry in each.entries(logins)
    ]
    if noted:
        with codes.saving(), codes.store.transaction() as database:
            database.executemany("REPLACE INTO misdirected VALUES (?, ?, ?)", noted)
    before = {login: codes.get(login) for _, login, _ in noted}
    done = list[Renewal]()
    try:
        yield done
    except QuorateError:
        _forget(codes, [row for row in noted if _has_address(codes, row[1], before[row[1]])])
        raise
    if due := codes.store.query("SELECT electorate, login, key_pairs FROM misdirected"):
        electorates, reissued = {it.id: it for it in open_electorates(client, codes)}, set[str]()
        for electorate_id, login, key_pairs in due:
            if (found := electorates.get(electorate_id)) is not None:
                done += _renew(found, login, key_pairs, reissued)
        _forget(codes, due)


def _has_address(codes: CodeList, login: str, former: Letter | None) -> bool:
    return (now := codes.get(login)) is None or former is None or now.email == former.email


def _renew(electorate: Electorate, login: str, key_pairs: int, reissued: set[str]) -> list[Renewal]:
    """Replace one code. A lasting one is replaced only once, and noted in `reissued`."""
    is_lasting = electorate.kind != ELECTION_CODES
    try:
        if is_lasting and login in reissued:
            outcome = Replaced.HAS_VOTED if electorate.follow_keys([login]) else Replaced.REPLACED
        else:
            outcome = electorate.replace_code(login, replaces=key_pairs)
            reissued.update([login] * is_lasting)
    except (LocalError, NotFound) as error:
        return [Renewal(electorate.name, login, None, str(error))]
    return [] if outcome == Replaced.OWN_KEYS else [Renewal(electorate.name, login, outcome)]


def _forget(codes: CodeList, rows: Collection[tuple[bytes, str, int]]) -> None:
    if rows:
        with codes.store.transaction() as database:
            sql = "DELETE FROM misdirected WHERE electorate = ? AND login = ? AND key_pairs = ?"
            database.executemany(sql, rows)


def _open(client: Client, codes: CodeList) -> list[Electorate]:
    try:
        return open_electorates(client, codes)
    except QuorateError as error:
        log.warning("elections that are under way may not follow this change yet: %s", error)
        return []


def drop_unannounced(client: Client, codes: CodeList) -> None:
    """Drop what interrupted announcements of plain elections have left. Hold the list's lock."""
    for electorate_id, draft in stored_ids(codes).items():
        if draft and not abandon(client, codes, electorate_id):
            note_announced(codes, electorate_id)


def spent_electorates(client: Client) -> set[bytes]:
    """Return the electorates of the elections and meetings whose ballots are all deleted."""
    elections = client.list_elections(page_size=_PAGE_SIZE)
    in_use = {each.electorate for each in elections if not each.HasField("delete_time")}
    return {each.electorate for each in elections} - in_use


def delete_spent_secrets(client: Client, codes: CodeList) -> None:
    """Delete the secrets of `spent_electorates`."""
    if stored_ids(codes):
        delete_secrets(codes, spent_electorates(client))
