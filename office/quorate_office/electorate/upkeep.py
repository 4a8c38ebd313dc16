"""Keeps electorates in step with the member list, and clears away those that are of no more use.

A change of a member is made first, and is never refused or undone because of an electorate.
"""

import logging
from collections.abc import Collection
from typing import NamedTuple

from quorate_client import Client, QuorateError
from quorate_counting.definition import ELECTION_CODES
from quorate_office.electorate.announced import Electorate, Replaced, open_electorates
from quorate_office.electorate.secret import delete_secrets, note_announced, stored_ids
from quorate_office.electorate.writing import abandon
from quorate_office.roll.credentials import CodeList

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
            if each.is_meeting:
                each.sync()
        except QuorateError as error:
            log.warning("the voters of %s do not follow this change yet: %s", each.name, error)
    return kept


def replace_codes(
    client: Client, codes: CodeList, logins: Collection[str], *, lasting_too: bool = True
) -> list[Renewal]:
    """Replace these members' codes in every open electorate, as after a wrong address."""
    done, reissued = list[Renewal](), set[str]()
    for each in _open(client, codes) if logins else ():
        is_lasting = each.kind != ELECTION_CODES
        for login in [it.name for it in each.entries(logins) if lasting_too or not is_lasting]:
            try:
                if is_lasting and login in reissued:
                    outcome = Replaced.HAS_VOTED if each.follow_keys([login]) else Replaced.REPLACED
                else:
                    outcome = each.replace_code(login)
            except QuorateError as error:
                done.append(Renewal(each.name, login, None, str(error)))
                continue
            if outcome != Replaced.OWN_KEYS:
                done.append(Renewal(each.name, login, outcome))
                reissued.update([login] * is_lasting)
    return done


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
