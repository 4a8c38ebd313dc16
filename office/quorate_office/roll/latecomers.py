"""Finds where a change of the roll comes too late for an election that has fixed its voters.

A sealed election, and one with an electorate, fixes its voters before it opens. A member who is
added later cannot vote in it. A member who is removed or moved later keeps their ballot.
"""

from collections.abc import Iterable
from contextlib import suppress
from typing import NamedTuple

from quorate_client import Client, NotDone, NotFound
from quorate_office.roll.electorates.announced import is_blocked_in
from quorate_office.votes.lookup import running_votes
from quorate_office.votes.vote import RUNNING, Vote
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import Voter

_PAGE_SIZE = 1000


class Latecomers(NamedTuple):
    """An election, and the login ids of members of its groups who cannot vote in it."""

    election: Vote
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
        for vote in running_votes(client):
            has_fixed_voters = vote.is_sealed or vote.has_electorate
            if not has_fixed_voters:
                continue
            # For one member, their number spares the nodes from listing everybody.
            number = client.get_voter(*wanted).number if len(wanted) == 1 else 0
            excluded = set[str]()
            for part in vote.running:
                excluded |= client.who_is_excluded(part.name, numbers=[number] if number else ())
            if late := wanted & excluded:
                latecomers.append(Latecomers(vote, sorted(late)))
    return latecomers


def kept_ballots(client: Client, login: str, *, group: str | None = None) -> list[Vote]:
    """Return the current elections of other groups in which a member keeps a ballot.

    A member keeps a ballot if the election's electorate has them, or if they have voted. `group` is
    the member's, by default as on the roll. Pass "" before a removal: then only electorates count.
    As in `find_latecomers`, a cluster that stops answering is no error.
    """
    elections = list[Vote]()
    with suppress(NotDone, NotFound):
        voter = client.get_voter(login)
        group = voter.group if group is None else group
        for election in client.list_elections(page_size=_PAGE_SIZE, past_decisions=False):
            if election.state not in RUNNING or election.meeting or group in election.groups:
                continue
            if group and election.named_voters:  # it is not another group's election
                continue
            if _has_ballot(client, election, login, voter, counts_cast=bool(group)):
                elections.append(Vote.of_election(election))
    return elections


def second_ballots(client: Client, vote: Vote, login: str) -> list[Vote]:
    """Return the `kept_ballots` that a member would have beside a new one in this vote.

    Admitting them to a set blocks their ballots in its other parts, unless those are cast.
    """
    return [
        kept
        for kept in kept_ballots(client, login)
        if kept.whole != vote.whole or _may_be_cast(client, kept.leading, login)
    ]


def _may_be_cast(client: Client, election: Election, login: str) -> bool:
    [entry] = client.list_entries(election.electorate, names=[login])
    if election.HasField("paper") and client.is_marked_for_paper(election.name, entry.number):
        return True
    numbers = [client.get_voter(login).number]
    voted = client.who_has_voted(election.name, numbers=numbers)
    return voted is None or login in voted  # None: officers may not know


def _has_ballot(
    client: Client, election: Election, login: str, voter: Voter, *, counts_cast: bool
) -> bool:
    if election.electorate:
        entries = client.list_entries(election.electorate, names=[login])
        return any(not is_blocked_in(election, entry) for entry in entries)
    if not counts_cast or election.sealed:  # a sealed election has frozen the groups
        return False
    numbers = [voter.number] if voter.number else []
    return login in (client.who_has_voted(election.name, numbers=numbers) or ())
