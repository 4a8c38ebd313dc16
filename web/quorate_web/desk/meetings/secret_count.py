"""Opens and publishes a meeting's closed secret votes in the background.

Every view of the meeting starts what is not running. So the count goes on after a restart of the
desk, and at the desk of an officer who takes over. The audit log names the officer who closed the
vote, or after a restart the one who looks.
"""

import asyncio
import logging

from quorate_client import LocalError, Meeting, QuorateError, VoteState
from quorate_client.acting import acting_for, acting_officer
from quorate_office.meetings import secret
from quorate_office.meetings.refusals import MeetingRefused
from quorate_web.desk.meetings.meeting_request import refusal_text
from quorate_web.desk.state import DeskSite, SecretCount

POLL_S = 0.2
RETRY_S = 2.0

log = logging.getLogger(__name__)


def continue_counts(desk: DeskSite, meeting: Meeting) -> dict[str, SecretCount]:
    """Count each secret vote that is closed, and return the progress by the vote's name."""
    counts, due = desk.state.meetings.secret_counts, dict[str, SecretCount]()
    for vote in meeting.votes:
        if vote.draft.secret and vote.state == VoteState.CLOSED:
            count = due[vote.name] = counts.setdefault(vote.name, SecretCount())
            if count.task is None or count.task.done():
                with acting_for(desk.state.meetings.closed_by.get(vote.name, acting_officer())):
                    count.task = asyncio.create_task(_count(desk, meeting.name, vote.name, count))
        else:
            counts.pop(vote.name, None)
    return due


async def _count(desk: DeskSite, meeting: str, vote: str, count: SecretCount) -> None:
    """Advance until the result is published. After an error, the next view starts again."""
    try:
        client = desk.connect()
        try:
            while desk.state.meetings.secret_counts.get(vote) is count:
                progress = await asyncio.to_thread(
                    secret.advance_secret_vote, client, desk.folder, meeting, vote
                )
                count.waits_for, count.name, count.problem = progress.waits_for, progress.name, None
                if progress.done:
                    return
                await asyncio.sleep(POLL_S)
        finally:
            await asyncio.to_thread(client.close)
    except (MeetingRefused, LocalError) as error:
        count.waits_for, count.problem = "officer", refusal_text(error)
    except QuorateError as error:
        log.warning("a secret vote is not counted yet: %s", error)
    await asyncio.sleep(RETRY_S)
