"""Reasons not to close an election or a meeting's vote yet, though the nodes allow it.

An objection means that closing would leave the vote without a result. A warning means that it
would withhold or reveal some ballots, or that a meeting's ballots are still missing. While there
is an objection, the desk does not close the vote, and a command asks or needs --yes.
"""

from collections.abc import Collection, Sequence
from datetime import datetime, timedelta
from typing import NamedTuple

from quorate_client import (
    Client,
    ElectionDetails,
    ElectionState,
    MeetingVote,
    SealedStage,
    VoteState,
)
from quorate_common.messages import Message
from quorate_office.votes.lookup import read_details
from quorate_office.votes.steps import about_part
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election
from quorate_record.anonymity import ONLINE_CODES, ballots_needed
from quorate_record.formats.meeting_vote import MIN_BALLOTS

_ABOUT_TURNOUT = {"vote-ballots-missing", "proxies-few-people", "proxies-few-people-of"}
"""The codes of warnings that only say that few have voted, though every ballot will count."""


class Doubt(NamedTuple):
    """An objection to a step, or warnings, which the desk lets the officer overrule.

    `vote` is the name of the vote, in a doubt about opening one.
    """

    messages: Sequence[Message]
    is_objection: bool
    vote: str = ""

    @property
    def stops_scripts(self) -> bool:
        """Whether the step needs consent even where nobody can be asked.

        Members need not vote, and a script cannot call on them. So a low turnout does not stop it.
        """
        return any(message.code not in _ABOUT_TURNOUT for message in self.messages)


def doubt_about_closing(client: Client, vote: Vote) -> Doubt | None:
    """Return an objection to closing a vote now, or else the warnings. Look it up as an officer."""
    if objection := objection_to_closing(client, vote):
        return Doubt([objection], is_objection=True)
    warnings = list[Message]()
    for running in vote.running:
        part = read_details(client, vote, running).election
        own = closing_warnings(part) or _too_few_ballots(client, part)
        for warning in own + _missing_ballots(client, part):
            warnings.append(warning if part.name == vote.name else about_part(part.name, warning))
    return Doubt(warnings, is_objection=False) if warnings else None


def closing_warnings(election: Election) -> list[Message]:
    """Return what ending an election would withhold or reveal. It must be read as an officer."""
    if _awaits_post(election):  # the ballots so far do not show what will be withheld
        return warnings_of(election, ONLINE_CODES)
    return warnings_of(election, ("would-withhold", *ONLINE_CODES))


def paper_deadline_after_closing(details: ElectionDetails) -> datetime | None:
    """Return until when papers would count if voting ended now; None if it would await none."""
    election = details.election
    takes_paper = _awaits_post(election) or election.paper.marks > 0
    if not takes_paper or election.state != ElectionState.OPEN:
        return None
    now = details.cluster_time
    return now + timedelta(seconds=details.definition.paper_s)


def warnings_of(election: Election, codes: Collection[str]) -> list[Message]:
    """Return those of the nodes' warnings that have these codes."""
    return [
        Message(text, warning.code, **warning.params)
        for text, warning in zip(election.warnings, election.warning_codes, strict=False)
        if warning.code in codes
    ]


def _awaits_post(election: Election) -> bool:
    """Return whether paper ballots may still arrive. A meeting's are all in the hall."""
    return election.HasField("paper") and not election.meeting


def objection_to_closing(client: Client, closing: Vote) -> Message | None:
    """Return why a meeting's open vote should not close yet. Other elections have no objection."""
    vote = client.get_meeting(closing.meeting).vote(closing.name) if closing.meeting else None
    if vote is None or vote.state != VoteState.OPEN:
        return None
    if vote.ballots + vote.paper_marks == 0:
        return Message("nobody has voted, so this vote has no ballots", code="vote-without-ballots")
    if vote.sealed and _withholds_all(client, vote):
        return Message(
            f"with fewer than {MIN_BALLOTS} ballots, a secret vote cannot be counted",
            code="vote-too-few-ballots",
            least=MIN_BALLOTS,
        )
    return None


def _missing_ballots(client: Client, election: Election) -> list[Message]:
    """Return a warning if members who may vote in a meeting's open vote have not yet done so."""
    if not election.meeting:
        return []
    vote = client.get_meeting(election.meeting).vote(election.name)
    if vote is None or vote.presence is None or vote.state != VoteState.OPEN:
        return []
    entitled = vote.presence.voting.voters
    missing = entitled - vote.ballots - vote.paper_marks
    return [ballots_missing(missing, entitled)] if missing > 0 else []


def ballots_missing(missing: int, entitled: int) -> Message:
    """Return the warning that some of the entitled members have not voted."""
    text = f"ballots that are still missing: {missing} of {entitled}"
    return Message(text, code="vote-ballots-missing", missing=missing, entitled=entitled)


def _withholds_all(client: Client, vote: MeetingVote) -> bool:
    """Return whether a secret vote has so few ballots that none of them would be opened."""
    ballots = vote.ballots + vote.paper_marks
    if ballots >= MIN_BALLOTS:
        return False
    sealed = client.get_sealed_election(vote.name, e=vote.sealed)
    return ballots_needed(sealed.definition, ballots) > 0


def _too_few_ballots(client: Client, election: Election) -> list[Message]:
    """Return a warning if a secret ballot has fewer ballots than it needs to count any."""
    if not election.sealed or _awaits_post(election):
        return []
    sealed = client.get_sealed_election(election.name, e=election.sealed)
    ballots = election.turnout.voted + election.paper.marks
    least = ballots_needed(sealed.definition, ballots)
    if sealed.stage is not SealedStage.OPEN or not least:
        return []
    text = (
        f"fewer than {least} ballots are cast. If voting ends now, they are withheld and "
        "not counted"
    )
    return [Message(text, code="would-withhold-all", least=least)]
