"""Finds the members whose ballots are still missing in a meeting's open vote."""

from collections.abc import Collection

from quorate_client import Client, Meeting, MeetingVote
from quorate_office.meetings.members import electorate_id
from quorate_office.roll.roll_copy import in_pages


def shows_voters(meeting: Meeting, vote: MeetingVote) -> bool:
    """Return whether officers may see who has voted."""
    return not vote.draft.secret or meeting.terms.officers_see_voters


def not_voted(client: Client, meeting: Meeting, vote: str, among: Collection[int]) -> set[int]:
    """Return those of these members and voting cards that have no ballot, and got no paper."""
    electorate = electorate_id(meeting.terms)
    missing = set(among)
    for page in in_pages(among):
        voted = client.list_entries(electorate, numbers=page, voted_in=vote)
        missing -= {entry.number for entry in voted}
    return missing
