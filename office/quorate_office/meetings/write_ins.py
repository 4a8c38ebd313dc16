"""A meeting's votes with write-ins: which wait for their review, and what follows it.

Ending a meeting confirms its secret votes, except those that write-ins leave undecided. Each of
them is confirmed once it is reviewed: by the officer's own program, or else by any running desk.
"""

from collections.abc import Iterable

from quorate_client import (
    ActionOutcome,
    Client,
    Meeting,
    MeetingState,
    MeetingVote,
    SealedStage,
    VoteState,
)
from quorate_office.results.fetching import find_publication
from quorate_office.sealed import actions


def votes_awaiting_review(client: Client, meeting: Meeting) -> list[str]:
    """Return the names of the votes that are undecided until their write-ins are reviewed."""
    names: list[str] = []
    for vote in _published_with_write_ins(meeting.agenda):
        publication = find_publication(client, vote.election)
        if publication is not None and publication.awaits_review:
            names.append(vote.election)
    return names


def confirm_reviewed(client: Client, meeting: Meeting) -> bool:
    """Confirm the reviewed secret votes of a meeting that has ended. Safe to repeat.

    Returns whether none of its secret votes with write-ins is still provisional.
    """
    if meeting.state != MeetingState.ENDED:
        return False
    are_all_final = True
    for vote in _published_with_write_ins(meeting.votes):
        if not vote.sealed:
            continue
        election = client.get_sealed_election(vote.name, e=vote.sealed)
        if election.stage is not SealedStage.PROVISIONAL:
            continue
        if client.get_results(vote.name).write_ins:  # these are the results of its review
            result = client.submit_action_once(*actions.confirmation(election))
            if result.outcome is ActionOutcome.DONE:
                continue
        are_all_final = False
    return are_all_final


def _published_with_write_ins(votes: Iterable[MeetingVote]) -> list[MeetingVote]:
    published = [vote for vote in votes if vote.state == VoteState.PUBLISHED]
    return [
        vote for vote in published if any(question.write_ins for question in vote.draft.questions)
    ]
