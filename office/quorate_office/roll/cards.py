"""Keeps meetings' proxies and members in step with the roll, after a new code or a removal."""

import logging
from collections.abc import Collection, Iterable

from quorate_client import Client, MeetingState, MeetingSummary, QuorateError, RollChange
from quorate_office.roll.credentials import Letter
from quorate_office.roll.roll_copy import in_pages
from quorate_proto.signing.roll import Remove

log = logging.getLogger(__name__)


def unended_meetings(client: Client) -> list[MeetingSummary]:
    """Return the meetings that are planned or in progress."""
    if not client.get_roll_head().takes_details:  # older nodes have no meetings
        return []
    return [each for each in client.list_meetings() if each.state != MeetingState.ENDED]


def renew_cards(client: Client, letters: Iterable[Letter]) -> None:
    """Let the cards that these voters hold follow their new codes.

    A failure is only logged: the new codes are in force, and must still be handed over.
    """
    codes = {letter.number: letter.code for letter in letters}
    try:
        for meeting in unended_meetings(client):
            for proxy in client.get_meeting(meeting.name, numbers=True).proxies:
                if code := codes.get(proxy.holder):
                    client.give_proxy(meeting.name, proxy.member, proxy.holder, holder_code=code)
    except QuorateError as error:
        log.warning("if a voter with a new code holds proxies, enter them again: %s", error)


def end_proxies(client: Client, removed: Iterable[int]) -> None:
    """Revoke the proxies that these roll numbers gave or held.

    They no longer count, but would stand in the way of others. A failure is only logged, since the
    voters are removed.
    """
    numbers = set(removed)
    try:
        for meeting in unended_meetings(client) if numbers else ():
            end_proxies_in(client, meeting.name, numbers)
    except QuorateError as error:
        log.warning("if a removed voter gave or held proxies, revoke them at the desk: %s", error)


def end_proxies_in(client: Client, meeting: str, numbers: set[int]) -> None:
    """Revoke the proxies of one meeting that these roll numbers gave or held."""
    for proxy in client.get_meeting(meeting, numbers=True).proxies:
        if numbers & {proxy.member, proxy.holder}:
            client.revoke_proxy(meeting, proxy.member)


def leave_meetings(client: Client, logins: Collection[str]) -> None:
    """Take removed voters out of meetings' electorates. After a failure, the next sync does it."""
    try:
        for each in client.list_electorates() if logins else ():
            for names in in_pages(logins) if each.is_meeting else ():
                entries = sorted(
                    (it.number, it.name) for it in client.list_entries(each.id, names=names)
                )
                end_proxies(client, (number for number, _ in entries))
                removals = [(RollChange(Remove(number), name), None) for number, name in entries]
                client.change_electorate(each.id, removals)
    except QuorateError as error:
        log.warning("a removed voter may stay in a meeting until its next vote opens: %s", error)
