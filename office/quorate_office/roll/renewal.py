"""Fresh codes for one election's voters, so that the codes in old mail stop working.

After an interruption the list has the codes that the roll accepts, old or new.
"""

from collections.abc import Collection

from quorate_client import Client, ElectionState, LocalError, PutRollBatchOutcome
from quorate_client.errors import local_error
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.cards import unended_meetings
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.intents import changing

_PAGE_SIZE = 1000


def check_renewal(client: Client, election: str, groups: Collection[str]) -> None:
    """Raise LocalError if new codes for `groups` would disturb any election or meeting."""
    for meeting in unended_meetings(client):
        if meeting.name != election and not set(meeting.groups).isdisjoint(groups):
            raise _in_the_way(meeting.name)
    for other in client.list_elections(page_size=_PAGE_SIZE):
        is_current = other.state in {ElectionState.ANNOUNCED, ElectionState.OPEN}
        if not is_current or set(other.groups).isdisjoint(groups):
            continue
        if other.name != election:
            raise _in_the_way(other.name)
        if other.sealed:
            raise local_error(
                f"{election}: the roll is frozen; next time, run `quorate mail notice FILE.toml "
                "--fresh-codes` before the freeze",
                code="renewal-frozen",
            )


def _in_the_way(name: str) -> LocalError:
    problem = f"new codes would break the links of {name}, which is under way"
    return local_error(problem, code="renewal-other-election", name=name)


def renew_codes(client: Client, letters: CodeList, election: str, groups: Collection[str]) -> int:
    """Give new codes to the listed voters of `groups`, and return how many. Raises LocalError.

    Voters with their own keys keep them.
    """
    check_renewal(client, election, groups)
    with changing(client, letters):
        listed = {letter.number for letter in letters}
        voters = [
            voter
            for voter in client.list_voters(page_size=_PAGE_SIZE)
            if voter.group in groups and voter.number in listed and not voter.own_keys
        ]
        result = RollUpdater(client, letters).replace_codes(voters)
    if result.outcome != PutRollBatchOutcome.DONE:
        reason = result.refused_because or result.outcome.name
        problem = f"only {result.done} of {len(voters)} codes were replaced: {reason}"
        raise local_error(problem, code="renewal-refused", reason=reason)
    return len(voters)
