"""One member's ballots in a set, as its officers see them."""

from contextlib import suppress
from typing import Literal, NamedTuple

from quorate_client import Client, NotFound
from quorate_office.elections.corrections import is_marked, require_electorate
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import Voter

BallotState = Literal["missing", "blocked", "disputed", "paper", "voted", "waiting", "hidden"]
"""With "hidden", officers may not see who has voted."""


class MemberBallot(NamedTuple):
    """A ballot that a member has, or should have. `is_foreign`: it is not for their group."""

    election: Election
    state: BallotState
    is_foreign: bool

    @property
    def is_cast(self) -> bool:
        """Whether it is known to be cast, or marked for paper."""
        return self.state in {"disputed", "paper", "voted"}


def member_ballots(client: Client, codes: CodeList, vote: Vote, login: str) -> list[MemberBallot]:
    """Return a member's ballots in the parts of a set that stand. Raises LocalError."""
    group = None  # somebody who has left the member list has no ballot that is wrong
    with suppress(NotFound):
        group = client.get_voter(login).group
    ballots = list[MemberBallot]()
    elections = {election.name: election for election in vote.parts}
    for part in require_electorate(client, codes, vote).parts:
        election = elections[part.name]
        is_theirs = group is not None and part.rules.allows_group(group)
        entries = list(part.entries([login]))
        if entries or is_theirs:
            state = _state_of(election, part, entries[0]) if entries else "missing"
            is_foreign = group is not None and not is_theirs
            ballots.append(MemberBallot(election, state, is_foreign))
    return ballots


def _state_of(election: Election, part: Electorate, entry: Voter) -> BallotState:
    if part.name in entry.disputed_in:
        return "disputed"
    if is_marked(part.client, [election], entry.name):
        return "paper"
    if part.is_blocked(entry):
        return "blocked"
    voted = part.voted(only=[entry.name])
    if voted is None:
        return "hidden"
    return "voted" if entry.name in voted else "waiting"
