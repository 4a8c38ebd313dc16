"""A member's codes for the elections that are open in advance, as the door gives them out."""

from dataclasses import replace

from quorate_client import Meeting, MeetingState
from quorate_office.letters.describing import invitation_to
from quorate_office.letters.mailing import AdvanceBallot, LetterElection
from quorate_office.mail.enclosing import with_enclosures
from quorate_office.meetings.members import is_guest
from quorate_office.roll.directory import Directory, Member


def notice_for(
    directory: Directory, meeting: Meeting, member: Member, shown_login: str
) -> LetterElection:
    """Return the meeting, with the member's entries for `enclosures_for`. A guest has none.

    `shown_login` takes the place of their login id, which not every officer may see.
    """
    if is_guest(member) or not meeting.advance_votes or meeting.state == MeetingState.ENDED:
        return LetterElection.of_meeting(meeting.name, meeting.terms)
    invitation = invitation_to(directory.client, meeting)
    notice = with_enclosures(directory.client, directory.codes, invitation, [member.login_id])
    ballots = list[AdvanceBallot]()
    for ballot in notice.advance:
        letter = ballot.letters.get(member.login_id)
        letters = {shown_login: letter._replace(name=shown_login)} if letter else {}
        ballots.append(replace(ballot, letters=letters))
    return replace(notice, advance=ballots)
