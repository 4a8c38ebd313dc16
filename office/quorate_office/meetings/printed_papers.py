"""Remembers for which draft of a vote the ballot papers were printed, to notice a later change."""

from dataclasses import replace
from pathlib import Path

from quorate_client import Client, Meeting, MeetingVote
from quorate_office.meetings.minutes_notes import printed_field, read_notes, save_notes


def note_printing(client: Client, folder: Path, meeting: Meeting, *votes: MeetingVote) -> None:
    """Record that these votes' papers are printed as they are now. Raises LocalError."""
    notes = read_notes(client, folder, meeting)
    printed = {printed_field(vote.name): _digest(vote) for vote in votes}
    changed = {field: digest for field, digest in printed.items() if notes.get(field) != digest}
    if changed:
        save_notes(client, folder, meeting, changed)


def are_papers_current(client: Client, folder: Path, meeting: Meeting) -> dict[str, bool]:
    """Return whether a vote's papers still fit it, by the name of each vote that has any."""
    if not meeting.terms.paper:
        return {}
    notes = read_notes(client, folder, meeting)
    return {
        vote.name: notes[printed_field(vote.name)] == _digest(vote)
        for vote in meeting.votes
        if printed_field(vote.name) in notes
    }


def _digest(vote: MeetingVote) -> str:
    """Return a digest of the draft without its exclusions, which no paper shows."""
    return replace(vote.draft, excluded=()).digest.hex()
