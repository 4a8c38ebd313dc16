"""Fresh codes for one election's voters, so that the codes in old mail stop working.

The new codes are saved before they are submitted. After an interruption some may not be on the
roll; they are never sent, and running it again replaces them.
"""

from collections.abc import Collection

from quorate_client import Client, ElectionState, LocalError, PutRollBatchOutcome, RollChange
from quorate_client.errors import local_error
from quorate_office.roll.apply import public_keys_of
from quorate_office.roll.cards import renew_cards, unended_meetings
from quorate_office.roll.credentials import CodeList
from quorate_proto.signing.roll import Reissue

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
    cluster = client.get_roll_head().cluster
    former = {letter.number: letter for letter in letters}
    voters = [
        voter
        for voter in client.list_voters(page_size=_PAGE_SIZE)
        if voter.group in groups and voter.number in former and not voter.own_keys
    ]
    renewed = [letters.reissue_code(voter) for voter in voters]
    changes = []
    for voter, letter in zip(voters, renewed, strict=True):
        keys = public_keys_of(letter, cluster)
        changes.append(RollChange(Reissue(voter.number, voter.key_pairs + 1, *keys), voter.name))
    letters.save()
    result = client.change_roll(changes)
    renew_cards(client, renewed[: result.done])
    if result.outcome != PutRollBatchOutcome.DONE:
        letters.restore(former[voter.number] for voter in voters[result.done :])
        reason = result.refused_because or result.outcome.name
        problem = f"only {result.done} of {len(voters)} codes were replaced: {reason}"
        raise local_error(problem, code="renewal-refused", reason=reason)
    return len(voters)
