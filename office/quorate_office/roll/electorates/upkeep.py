"""Keeps electorates in step with the member list, and clears away those that are of no more use.

A change of a member is made first, and is never refused or undone because of an electorate.
"""

import logging
from collections import defaultdict
from collections.abc import Collection, Generator
from contextlib import contextmanager
from typing import NamedTuple

from quorate_client import Client, LocalError, NotFound, QuorateError
from quorate_client.errors import local_error
from quorate_common.messages import message_of
from quorate_counting.definition import ELECTION_CODES
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.electorates.announced import Electorate, Replaced, open_electorates
from quorate_office.roll.electorates.secret import delete_secrets, note_announced, stored_ids
from quorate_office.roll.electorates.writing import abandon
from quorate_office.store.schema.electorates import NOTE_MISDIRECTED
from quorate_proto.signing.electorate import OWN_KEYS

log = logging.getLogger(__name__)
LOCK_WAIT_S = 10.0
_PAGE_SIZE = 1000
_NOTED = "SELECT electorate, login, key_pairs FROM misdirected"


class Renewal(NamedTuple):
    """What became of a member's code in one election or meeting.

    `outcome` is None if it could not be replaced, and `problem` then says why.
    """

    name: str
    login: str
    outcome: Replaced | None
    problem: str = ""


class Misdirected(NamedTuple):
    """An entry, and the versions of its code that are still to be replaced."""

    electorate: Electorate
    login: str
    versions: range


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
            database.executemany(NOTE_MISDIRECTED, noted)
    before = {login: codes.get(login) for _, login, _ in noted}
    done = list[Renewal]()
    try:
        yield done
    except QuorateError:
        _forget(codes, [row for row in noted if _has_address(codes, row[1], before[row[1]])])
        raise
    done += _finish(client, codes)


def find_misdirected(
    client: Client, codes: CodeList, among: Collection[Electorate] | None = None
) -> list[Misdirected]:
    """Return the noted codes that work: after a kill, or again since a restore of the nodes."""
    noted = defaultdict[bytes, dict[str, int]](dict)
    for electorate_id, login, key_pairs in codes.store.query(_NOTED):
        noted[electorate_id][login] = key_pairs
    if among is None:
        among = open_electorates(client, codes) if noted else ()
    return [
        Misdirected(each, entry.name, versions)
        for each in among
        for entry in each.entries(noted[each.id])
        if entry.group != OWN_KEYS
        if (versions := range(entry.key_pairs, noted[each.id][entry.name] + 1))
    ]


def replace_misdirected(
    client: Client, codes: CodeList, among: Collection[Electorate] | None = None
) -> None:
    """Replace what `find_misdirected` returns, after a short wait for other writers.

    Raises LocalError if the list stays busy, and PermissionDenied: the old codes still work then,
    and must not be sent.
    """
    if not find_misdirected(client, codes, among):
        return
    with codes.locked(timeout_s=LOCK_WAIT_S):
        for each in _finish(client, codes):
            if each.outcome != Replaced.REPLACED:
                log.warning("a misdirected code of %s has voted, or still works", each.name)


def _finish(client: Client, codes: CodeList) -> list[Renewal]:
    """Replace the noted codes. The notes of election codes stay, for after a restore."""
    if not (rows := codes.store.query(_NOTED)):
        return []
    electorates, reissued = open_electorates(client, codes), set[str]()
    due = find_misdirected(client, codes, electorates)
    done = [renewal for each in due for renewal in _renew(each, reissued)]
    failed = {(each.name, each.login) for each in done if each.outcome != Replaced.REPLACED}
    kept = {each.id: each.name for each in electorates if each.kind == ELECTION_CODES}
    _forget(codes, [it for it in rows if it[0] not in kept or (kept[it[0]], it[1]) in failed])
    return done


def _has_address(codes: CodeList, login: str, former: Letter | None) -> bool:
    return (now := codes.get(login)) is None or former is None or now.email == former.email


def _renew(due: Misdirected, reissued: set[str]) -> list[Renewal]:
    """Replace one code. A lasting one is replaced only once, and noted in `reissued`."""
    electorate, login, versions = due
    is_lasting, outcome = electorate.kind != ELECTION_CODES, Replaced.REPLACED
    try:
        if is_lasting and login in reissued:
            outcome = Replaced.HAS_VOTED if electorate.follow_keys([login]) else Replaced.REPLACED
        else:
            for version in versions:
                outcome = electorate.replace_code(login, replaces=version)
                if outcome != Replaced.REPLACED:
                    break
            reissued.update([login] * is_lasting)
        if outcome == Replaced.HAS_VOTED and electorate.is_meeting and not is_lasting:
            raise used_in_open_vote(login)  # it could cast the next vote too
    except (LocalError, NotFound) as error:
        return [Renewal(electorate.name, login, None, message_of(error))]
    return [] if outcome == Replaced.OWN_KEYS else [Renewal(electorate.name, login, outcome)]


def used_in_open_vote(name: str) -> LocalError:
    """Return the error for a meeting's code that cannot be replaced yet."""
    return local_error(
        f"the code of {name} has voted in the open vote, and that ballot stays; replace the "
        "code after the vote. If they did not cast the ballot, record a dispute",
        code="meeting-code-used",
        name=name,
    )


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
