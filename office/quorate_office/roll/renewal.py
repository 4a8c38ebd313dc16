"""Fresh codes, so that those in old mail, or in a former officer's hands, stop working.

After an interruption the list has the codes that the roll accepts, old or new.
"""

import os
from collections.abc import Callable, Collection
from pathlib import Path

from quorate_client import Client, ElectionState, LocalError, MeetingState, PutRollBatchOutcome
from quorate_client.errors import local_error
from quorate_common.sample_members import is_practice
from quorate_counting.definition import ELECTION_CODES
from quorate_office.roll.cards import unended_meetings
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.announced import Electorate, open_electorates
from quorate_office.roll.electorates.secret import find_secret
from quorate_office.roll.electorates.upkeep import replace_lasting
from quorate_office.roll.intents import changing
from quorate_proto.v1.roll_pb2 import Voter

_PAGE_SIZE = 1000


def check_renewal(client: Client, election: str, groups: Collection[str]) -> None:
    """Raise LocalError if new codes for `groups` would disturb any election or meeting."""
    unaffected = {each.name for each in _with_election_codes(client, CodeList(Path(os.devnull)))}
    for meeting in unended_meetings(client):
        if meeting.name not in {election, *unaffected} and set(meeting.groups) & set(groups):
            raise _in_the_way(meeting.name)
    for other in client.list_elections(page_size=_PAGE_SIZE):
        is_current = other.state in {ElectionState.ANNOUNCED, ElectionState.OPEN}
        if (
            not is_current
            or set(other.groups).isdisjoint(groups)
            or {other.name, other.meeting} & unaffected
        ):
            continue
        if other.name != election:
            raise _in_the_way(other.name)
        if other.sealed and not other.electorate:
            raise local_error(
                f"{election}: the roll is frozen; next time, run `quorate mail notice FILE.toml "
                "--fresh-codes` before the freeze",
                code="renewal-frozen",
            )


def _with_election_codes(client: Client, letters: CodeList) -> list[Electorate]:
    return [each for each in open_electorates(client, letters) if each.kind == ELECTION_CODES]


def _in_the_way(name: str) -> LocalError:
    problem = f"new codes would break the links of {name}, which is under way"
    return local_error(problem, code="renewal-other-election", name=name)


def renew_codes(client: Client, letters: CodeList, election: str, groups: Collection[str]) -> int:
    """Give new codes to the listed voters of `groups`, and return how many. Raises LocalError.

    Voters with their own keys keep them.
    """
    check_renewal(client, election, groups)
    return len(_replace(client, letters, lambda voter: voter.group in groups))


def replace_unused_codes(client: Client, letters: CodeList) -> list[str]:
    """Give every listed voter a new code, and return their login ids. Raises LocalError.

    Those who have voted in all their current elections keep theirs, to check their ballots.
    Election codes are replaced too.
    """
    for meeting in unended_meetings(client):
        if meeting.state == MeetingState.OPEN:
            raise _in_the_way(meeting.name)
    electorates = _with_election_codes(client, letters)
    current = list[tuple[Collection[str], Collection[str]]]()
    for each in client.list_elections(page_size=_PAGE_SIZE):
        is_current = each.state in {ElectionState.ANNOUNCED, ElectionState.OPEN}
        if is_current and all(it.id != each.electorate for it in electorates):
            if each.sealed and not each.electorate:
                problem = (
                    f"the member list is frozen for the secret ballot {each.name}; replace the "
                    "codes when it has ended; if you suspect misuse, annul it"
                )
                raise local_error(problem, code="renewal-sealed", name=each.name)
            current.append((each.groups, client.who_has_voted(each.name) or ()))

    def is_unused(voter: Voter) -> bool:
        has_voted = [voter.name in voted for groups, voted in current if voter.group in groups]
        return not is_practice([voter.group]) and not (has_voted and all(has_voted))

    logins = [voter.name for voter in _replace(client, letters, is_unused)]
    for electorate in electorates:
        if find_secret(letters, electorate.id):  # otherwise its codes were never in this folder
            logins += electorate.replace_unused_codes()
    return list(dict.fromkeys(logins))


def _replace(client: Client, letters: CodeList, is_due: Callable[[Voter], bool]) -> list[Voter]:
    with changing(client, letters):
        listed = {letter.number for letter in letters}
        voters = [
            voter
            for voter in client.list_voters(page_size=_PAGE_SIZE)
            if is_due(voter) and voter.number in listed and not voter.own_keys
        ]
        result = replace_lasting(client, letters, voters).lasting
    if result.outcome != PutRollBatchOutcome.DONE:
        reason = result.refused_because or result.outcome.name
        problem = f"only {result.done} of {len(voters)} codes were replaced: {reason}"
        raise local_error(problem, code="renewal-refused", reason=reason)
    return voters
