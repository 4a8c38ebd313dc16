"""Tells the chair which command rewords a motion after a vote on its amendment."""

from pathlib import Path

from quorate_cli.options.common import Settings
from quorate_cli.options.meeting import flags_with_codes, officer_folder
from quorate_cli.output import console
from quorate_client import Client, Meeting, MeetingState, MeetingVote, VoteState
from quorate_office.meetings.amendments import read_amendments
from quorate_office.meetings.votes import find_vote, is_unopened
from quorate_office.votes.agenda_numbers import amended_motion, vote_numbers

_NEW_WORDING = "NEW WORDING"


def rewording_advice(
    settings: Settings, client: Client, codes: Path | None, name: str, motion_name: str
) -> list[str]:
    """Return how to reword a motion, if its wording has not followed its amendments."""
    meeting = client.get_meeting(name)
    motion = find_vote(meeting, motion_name)
    amendments = read_amendments(client, officer_folder(codes), meeting, motion)
    if not any(amendment.needs_rewording for amendment in amendments):
        return []
    return [_advice(settings, codes, meeting, motion)]


def next_step(
    settings: Settings, client: Client, codes: Path | None, name: str, decided: str
) -> list[str]:
    """Return the line to print after the result of a vote, if its motion now needs new words."""
    meeting = client.get_meeting(name)
    motion = amended_motion(meeting, decided)
    if motion is None or not is_unopened(motion) or meeting.state == MeetingState.ENDED:
        return []
    amendments = read_amendments(client, officer_folder(codes), meeting, motion)
    if not any(amendment.needs_rewording for amendment in amendments):
        return []
    reword = _command(settings, codes, "reword", name, motion.name, _NEW_WORDING)
    return [f"Now give vote {vote_numbers(meeting)[motion.name]} its amended wording: {reword}"]


def _advice(settings: Settings, codes: Path | None, meeting: Meeting, motion: MeetingVote) -> str:
    if meeting.state == MeetingState.ENDED:
        return "the meeting has ended, so the wording stays; the minutes say so"
    reword = _command(settings, codes, "reword", meeting.name, motion.name, _NEW_WORDING)
    if is_unopened(motion):
        return f"to reword it first: {reword}"
    annul = _command(settings, codes, "annul", meeting.name, motion.name, "--reason", "REASON")
    add = _command(settings, codes, "add", meeting.name, _NEW_WORDING)
    if motion.state == VoteState.OPEN and not (motion.sealed or motion.ballots):
        return f"to change the wording before anybody votes: {annul}; then {reword}"
    return f"to vote on another wording: {annul}; then {add}"


def _command(settings: Settings, codes: Path | None, *words: str) -> str:
    flags = settings.flags() if words[0] == "annul" else flags_with_codes(settings, codes)
    return console.command_line("quorate", "meeting", *words, *flags)
