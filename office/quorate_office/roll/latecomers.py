"""Finds where a change of the roll comes too late for an election that has fixed its voters.

A sealed election, and one with an electorate, fixes its voters before it opens. A member who is
added later cannot vote in it. A member who is removed or moved later keeps their ballot.
"""

from collections.abc import Iterable
from contextlib import suppress
from typing import NamedTuple

from quorate_client import Client, ElectionState, NotDone, NotFound
from quorate_office.election_sets import is_blocked_in_set, join_parts
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import Voter

CURRENT_STATES = frozenset({ElectionState.ANNOUNCED, ElectionState.OPEN})
_PAGE_SIZE = 1000


class Latecomers(NamedTuple):
    """An election, and the login ids of members of its groups who cannot vote in it."""

    election: Election
    logins: list[str]


def find_latecomers(client: Client, logins: Iterable[str]) -> list[Latecomers]:
    """Return the current elections that refuse some of these members, as the nodes report it.

    It is a warning after a change of the roll, so a cluster that stops answering is no error.
    """
    wanted = set(logins)
    if not wanted:
        return []
    latecomers = list[Latecomers]()
    with suppress(NotDone, NotFound):
        for election in client.list_elections(page_size=_PAGE_SIZE, past_decisions=False):
            has_fixed_voters = election.sealed or election.electorate
            if not has_fixed_voters or election.state not in CURRENT_STATES:
                continue
            # For one member, their number spares the nodes from listing everybody.
            number = client.get_voter(*wanted).number if len(wanted) == 1 else 0
            excluded = client.who_is_excluded(election.name, numbers=[number] if number else ())
            if late := wanted & excluded:
                latecomers.append(Latecomers(election, sorted(late)))
    with suppress(NotDone):
        return _join_sets(client, latecomers)
    return latecomers


def _join_sets(client: Client, latecomers: list[Latecomers]) -> list[Latecomers]:
    """Return each set in the place of its parts, since a member is admitted to all at once."""
    joined = list[Latecomers]()
    for whole in join_parts(client, [election for election, _ in latecomers]):
        logins = set[str]()
        for election, late in latecomers:
            if whole.name in {election.name, election.part_of}:
                logins.update(late)
        joined.append(Latecomers(whole, sorted(logins)))
    return joined


def kept_ballots(client: Client, login: str, *, group: str | None = None) -> list[Election]:
    """Return the current elections of other groups in which a member keeps a ballot.

    A member keeps a ballot if the election's electorate has them, or if they have voted. `group` is
    the member's, by default as on the roll. Pass "" before a removal: then only electorates count.
    As in `find_latecomers`, a cluster that stops answering is no error.
    """
    elections = list[Election]()
    with suppress(NotDone, NotFound):
        voter = client.get_voter(login)
        group = voter.group if group is None else group
        for election in client.list_elections(page_size=_PAGE_SIZE, past_decisions=False):
            if election.state not in CURRENT_STATES or election.meeting or group in election.groups:
                continue
            if group and election.named_voters:  # it is not another group's election
                continue
            if _has_ballot(client, election, login, voter, counts_cast=bool(group)):
                elections.append(election)
    return elections


def _has_ballot(
    client: Client, election: Election, login: str, voter: Voter, *, counts_cast: bool
) -> bool:
    if election.electorate:
        entries = client.list_entries(election.electorate, names=[login])
        return any(not (election.part_of and is_blocked_in_set(entry)) for entry in entries)
    if not counts_cast or election.sealed:  # a sealed election has frozen the groups
        return False
    numbers = [voter.number] if voter.number else []
    return login in (client.who_has_voted(election.name, numbers=numbers) or ())
