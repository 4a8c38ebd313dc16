"""Replaces many codes at once, so that those in old mail or a former officer's hands stop working.

After an interruption the list has the codes that the roll accepts, old or new.
"""

import os
from collections.abc import Callable, Collection
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, LocalError, MeetingState, PutRollBatchOutcome
from quorate_client.errors import local_error
from quorate_common.sample_members import is_practice
from quorate_counting.definition import ELECTION_CODES
from quorate_office.roll.cards import unended_meetings
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.announced import Electorate, open_electorates
from quorate_office.roll.electorates.secret import find_secret
from quorate_office.roll.electorates.sets import whole_electorate
from quorate_office.roll.electorates.upkeep import replace_lasting
from quorate_office.roll.intents import changing
from quorate_office.votes.vote import RUNNING
from quorate_proto.v1.roll_pb2 import Voter

_PAGE_SIZE = 1000


class _Turnout(NamedTuple):
    """The groups of a current election, and the login ids of those who have voted in it."""

    groups: Collection[str]
    voted: Collection[str]


def check_renewal(client: Client, election: str, groups: Collection[str]) -> None:
    """Raise LocalError if new lasting codes for `groups` would disturb another vote."""
    no_codes = CodeList(Path(os.devnull))  # only the names are needed
    unaffected = {electorate.name for electorate in _with_election_codes(client, no_codes)}
    for meeting in unended_meetings(client):
        is_other = meeting.name != election and meeting.name not in unaffected
        if is_other and not set(meeting.groups).isdisjoint(groups):
            raise _in_the_way(meeting.name)
    for other in client.list_elections(page_size=_PAGE_SIZE, past_decisions=False):
        may_share_voters = other.named_voters or not set(other.groups).isdisjoint(groups)
        if other.state not in RUNNING or not may_share_voters:
            continue
        if other.name in unaffected or other.meeting in unaffected:
            continue
        if other.name != election:
            raise _in_the_way(other.name)
        if other.sealed and not other.electorate:
            raise local_error(
                f"{election}: the roll is frozen until voting ends; leave out --fresh-codes",
                code="renewal-frozen",
            )


def _with_election_codes(client: Client, codes: CodeList) -> list[Electorate]:
    electorates = open_electorates(client, codes)
    return [electorate for electorate in electorates if electorate.kind == ELECTION_CODES]


def _in_the_way(name: str) -> LocalError:
    problem = f"new codes would break the links of {name}, which is under way"
    return local_error(problem, code="renewal-other-election", name=name)


def renew_codes(client: Client, codes: CodeList, election: str, groups: Collection[str]) -> int:
    """Give new codes to the listed voters of `groups`, and return how many. Raises LocalError.

    Voters with their own keys keep them.
    """
    check_renewal(client, election, groups)
    return len(_replace(client, codes, lambda voter: voter.group in groups))


def replace_unused_codes(client: Client, codes: CodeList) -> list[str]:
    """Give every listed voter a new code, and return their login ids. Raises LocalError.

    Those who have voted in all their current elections keep theirs, to check their ballots.
    Election codes are replaced too.
    """
    for meeting in unended_meetings(client):
        if meeting.state == MeetingState.OPEN:
            raise _in_the_way(meeting.name)
    electorates = _with_election_codes(client, codes)
    turnouts = _turnouts_with_lasting_codes(client, {electorate.id for electorate in electorates})

    def is_unused(voter: Voter) -> bool:
        if is_practice([voter.group]):
            return False
        their_elections = [turnout for turnout in turnouts if voter.group in turnout.groups]
        if not their_elections:
            return True
        return any(voter.name not in turnout.voted for turnout in their_elections)

    logins = [voter.name for voter in _replace(client, codes, is_unused)]
    renewed = set[bytes]()
    for electorate in electorates:
        # Without the secret, its codes were never in this folder.
        if electorate.id not in renewed and find_secret(codes, electorate.id):
            whole = whole_electorate(electorate)
            logins += whole.replace_unused_codes()
            renewed.update(part.id for part in whole.parts)
    return list(dict.fromkeys(logins))


def _turnouts_with_lasting_codes(client: Client, other_electorates: set[bytes]) -> list[_Turnout]:
    """Return who has voted in each current election. Raises LocalError if one freezes the roll."""
    turnouts = list[_Turnout]()
    for election in client.list_elections(page_size=_PAGE_SIZE, past_decisions=False):
        if election.state not in RUNNING or election.electorate in other_electorates:
            continue
        if election.sealed and not election.electorate:
            problem = (
                f"the member list is frozen for the secret ballot {election.name}; replace the "
                "codes when it has ended; if you suspect misuse, annul it"
            )
            raise local_error(problem, code="renewal-sealed", name=election.name)
        turnouts.append(_Turnout(election.groups, client.who_has_voted(election.name) or ()))
    return turnouts


def _replace(client: Client, codes: CodeList, is_due: Callable[[Voter], bool]) -> list[Voter]:
    with changing(client, codes):
        listed = {letter.number for letter in codes}
        voters = [
            voter
            for voter in client.list_voters(page_size=_PAGE_SIZE)
            if is_due(voter) and voter.number in listed and not voter.own_keys
        ]
        result = replace_lasting(client, codes, voters).lasting
    if result.outcome != PutRollBatchOutcome.DONE:
        reason = result.refused_because or result.outcome.name
        problem = f"only {result.done} of {len(voters)} codes were replaced: {reason}"
        raise local_error(problem, code="renewal-refused", reason=reason)
    return voters
