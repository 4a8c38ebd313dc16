"""Members who were added too late for an election that has fixed its voters, or moved since."""

from collections.abc import Iterable
from contextlib import suppress
from typing import NamedTuple

from quorate_client import Client, ElectionState, NotDone, NotFound
from quorate_proto.v1.election_pb2 import Election

_CURRENT = {ElectionState.ANNOUNCED, ElectionState.OPEN}


class Latecomers(NamedTuple):
    """An election, and the login ids of members of its groups who cannot vote in it."""

    election: Election
    logins: list[str]


def find_latecomers(client: Client, logins: Iterable[str]) -> list[Latecomers]:
    """Return the current elections that refuse some of these members, as the nodes report it.

    It is a warning after a change of the roll, so a cluster that stops answering is no error.
    """
    asked = set(logins)
    found = list[Latecomers]()
    with suppress(NotDone, NotFound):
        for election in client.list_elections(page_size=1000) if asked else ():
            if not (election.sealed or election.electorate) or election.state not in _CURRENT:
                continue
            one = client.get_voter(*asked).number if len(asked) == 1 else 0
            excluded = client.who_is_excluded(election.name, numbers=[one] if one else ())
            if late := asked & excluded:
                found.append(Latecomers(election, sorted(late)))
    return found


def kept_ballots(client: Client, login: str, *, group: str | None = None) -> list[Election]:
    """Return the current elections in which a member keeps a ballot, though not of their groups.

    Their list of voters has the member, or the member has voted. `group` is the member's, by
    default as on the roll. It is empty before a removal, and then only such lists count. As in
    `find_latecomers`, a cluster that stops answering is no error.
    """
    kept = list[Election]()
    with suppress(NotDone, NotFound):
        voter = client.get_voter(login)
        group = voter.group if group is None else group
        for each in client.list_elections(page_size=1000):
            if each.state not in _CURRENT or each.meeting or group in each.groups:
                continue
            if each.electorate:
                has_ballot = any(client.list_entries(each.electorate, names=[login]))
            elif group and not each.sealed:  # a sealed one has frozen the groups
                numbers = [voter.number] if voter.number else []
                has_ballot = login in (client.who_has_voted(each.name, numbers=numbers) or ())
            else:
                has_ballot = False
            kept += [each] * has_ballot
    return kept
