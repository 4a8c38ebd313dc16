"""Reasons not to close an election or a meeting's vote yet, though the nodes allow it.

The desk refuses an objection. The command line prints it, and asks if there is a terminal, so
that scripts go on.
"""

from contextlib import suppress
from typing import NamedTuple

from quorate_client import Client, MeetingVote, NotFound, SealedStage, VoteState
from quorate_common.messages import Message
from quorate_office.awaited_paper import few_online_warning
from quorate_record.formats.meeting_vote import MIN_BALLOTS


class Doubt(NamedTuple):
    """A reason not to go on. Unless it `is_objection`, the desk lets the officer confirm."""

    message: Message
    is_objection: bool


def doubt_about_closing(client: Client, vote: str) -> Doubt | None:
    """Return an objection to closing a vote now, or else a warning about its secrecy."""
    if objection := objection_to_closing(client, vote):
        return Doubt(objection, is_objection=True)
    warning = _warning(client, vote)
    return Doubt(warning, is_objection=False) if warning else None


def _warning(client: Client, name: str) -> Message | None:
    """While papers may follow, the online ballots do not show what will be withheld."""
    with suppress(NotFound):
        election = client.get_election(name, as_officer=True)
        if election.HasField("paper") and (election.paper.marks or not election.meeting):
            return few_online_warning(election)
    return withholding_warning(client, name)


def objection_to_closing(client: Client, election: str) -> Message | None:
    """Return why a meeting's open vote should not close yet. Other elections have no objection."""
    vote = None
    with suppress(NotFound):  # closing it reports that
        if meeting := client.get_election(election).meeting:
            vote = client.get_meeting(meeting).vote(election)
    if vote is None or vote.state != VoteState.OPEN:
        return None
    if not vote.ballots + vote.paper_marks:
        return Message("nobody has voted, so this vote has no ballots", code="vote-without-ballots")
    if vote.sealed and _withholds_all(client, vote):
        return Message(
            f"with fewer than {MIN_BALLOTS} ballots, a secret vote cannot be counted",
            code="vote-too-few-ballots",
            least=MIN_BALLOTS,
        )
    return None


def _withholds_all(client: Client, vote: MeetingVote) -> bool:
    return (
        vote.ballots + vote.paper_marks < MIN_BALLOTS
        and client.get_sealed_election(vote.name, e=vote.sealed).definition.small == "withhold"
    )


def withholding_warning(client: Client, name: str) -> Message | None:
    """Return a warning if ending an election now would leave some of its ballots sealed."""
    try:
        election = client.get_election(name, as_officer=True)
    except NotFound:  # closing it reports that
        return None
    if not election.sealed:
        return None
    for text, detail in zip(election.warnings, election.warning_codes, strict=False):
        if detail.code == "would-withhold":
            return Message(text, detail.code, **detail.params)
    sealed = client.get_sealed_election(name, e=election.sealed)
    terms = sealed.definition
    if sealed.stage is not SealedStage.OPEN or not terms.withheld({1: election.turnout.voted}):
        return None
    return Message(
        f"fewer than {terms.min_cast} ballots are cast. If voting ends now, they are withheld and "
        "not counted",
        code="would-withhold-all",
        least=terms.min_cast,
    )
