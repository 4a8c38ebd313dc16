"""Describes a vote of the cluster for its letters and mails."""

from collections.abc import Sequence
from dataclasses import replace

from quorate_client import Client, Meeting, MeetingState, VoteState
from quorate_client.errors import local_error
from quorate_office.letters.agenda import AgendaItem, read_agenda
from quorate_office.letters.mailing import AdvanceBallot, LetterElection
from quorate_office.votes.advance import advance_definition
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_office.votes.lookup import look_up, read_details
from quorate_office.votes.steps import require_announced
from quorate_office.votes.vote import Vote, VoteKind
from quorate_proto.v1.election_pb2 import Election


def election_from_cluster(client: Client, vote: Vote) -> tuple[LetterElection, bool]:
    """Like `describe_vote`, for letters with a code. Raises LocalError if the vote is over."""
    if vote.kind == VoteKind.MEETING:
        return invitation_to(client, client.get_meeting(vote.name)), True
    require_announced(vote)
    if not vote.is_running:
        text = f"{vote.name} is over, so no letters are needed"
        raise local_error(text, code="election-over", name=vote.name)
    return describe_vote(client, vote)


def describe_vote(client: Client, vote: Vote) -> tuple[LetterElection, bool]:
    """Return an election or a set, and whether its fingerprint is trustworthy.

    It is if the definition's nodes match the profile; otherwise somebody must compare it. Raises
    Untrusted if it lacks a signature.
    """
    described = [_describe_part(client, vote, part) for part in vote.standing]
    parts = [part for part, _ in described]
    restore = vote.restore
    election = replace(
        parts[0],
        name=vote.name,
        title=vote.title,
        groups=vote.groups,
        ends_us=min(part.ends_us for part in parts),  # they differ if an extension was interrupted
        weighted=any(part.weighted for part in parts),
        members_only=vote.members_only,
        restored_to_us=restore.data_time.ToMicroseconds() if restore else 0,
        restored_at_us=restore.restore_time.ToMicroseconds() if restore else 0,
        election_set=vote.election_set,
        has_documents=any(part.documents for part in vote.standing),
    )
    return election.with_read_token(client), all(is_trusted for _, is_trusted in described)


def _describe_part(client: Client, vote: Vote, part: Election) -> tuple[LetterElection, bool]:
    if not part.sealed:
        definition = read_details(client, vote, part).definition
        return LetterElection.of_plain(part.name, definition, part.end_time.ToMicroseconds()), True
    sealed = client.get_sealed_election(part.name)
    sealed.check()
    election = LetterElection.of_sealed(sealed.definition, sealed.response.ends_us)
    return election, sealed.is_identified


def invitation_to(client: Client, meeting: Meeting) -> LetterElection:
    """Describe a meeting with its agenda. Raises LocalError if it has ended."""
    if meeting.state == MeetingState.ENDED:
        problem = f"{meeting.name} has ended, so nobody is invited"
        raise local_error(problem, code="meeting-over", name=meeting.name)
    election = LetterElection.of_meeting(meeting.name, meeting.terms).with_read_token(client)
    agenda = read_agenda(client, meeting)
    return replace(
        election,
        agenda=agenda,
        advance=_advance_ballots(client, meeting, agenda),
        has_documents=any(document.available for document in meeting.documents),
    )


def _advance_ballots(
    client: Client, meeting: Meeting, agenda: Sequence[AgendaItem]
) -> list[AdvanceBallot]:
    """Describe the elections that the notice has opened or will open, unless they are over."""
    numbers = vote_numbers(meeting)
    items = {item.number: item for item in agenda}
    ballots = list[AdvanceBallot]()
    for vote in meeting.advance_votes:
        if vote.state == VoteState.OPEN:
            election, _ = describe_vote(client, look_up(client, vote.election))
        elif vote.state == VoteState.PREPARED:
            definition = advance_definition(vote.draft, meeting.terms)
            election = LetterElection.of_plain(vote.name, definition)
        else:
            continue
        ballots.append(AdvanceBallot(items[numbers[vote.name]], election, vote.has_own_election))
    return ballots
