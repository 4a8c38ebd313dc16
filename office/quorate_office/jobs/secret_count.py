"""Counts the closed secret votes of meetings in the background.

`look` finds them in the cluster. So a count goes on after a restart, and at the desk of an officer
who takes over. It also confirms the votes whose write-ins were reviewed after their meeting's end.
"""

import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from threading import Event

from quorate_client import Client, LocalError, Meeting, MeetingState, NotFound, VoteState
from quorate_client.acting import acting_for, acting_officer
from quorate_common.messages import message_of
from quorate_office.jobs.runner import Runner
from quorate_office.meetings import secret
from quorate_office.meetings.write_ins import confirm_reviewed
from quorate_office.sealed.key_holder import TOO_FEW_TO_OPEN
from quorate_office.sharing import StoreOutcomeUnknownError, StoreUnavailableError

RETRY_S = 2.0
STUCK_RETRY_S = 60.0
"""The pause for a count that waits for an officer, unless a page asks for it.

It is long because each attempt audits the record.
"""
_UNCOUNTED = {VoteState.OPEN, VoteState.CLOSED}


@dataclass(slots=True)
class SecretCount:
    """The state of one vote's count.

    Attributes:
        waits_for: as in `secret.Progress`, or "key" if the meeting's key is missing.
        name: as in `secret.Progress`.
        problem: the error that an officer has to deal with.
        look_from: the monotonic time before which `look` does not start it again.
    """

    waits_for: str = ""
    name: str = ""
    problem: LocalError | None = None
    look_from: float = 0.0

    @property
    def has_too_few_ballots(self) -> bool:
        """Whether the vote cannot be counted, and can only be annulled."""
        if self.problem is None:
            return False
        return getattr(message_of(self.problem), "code", "") == TOO_FEW_TO_OPEN


class SecretCounts:
    """The counts of one desk. `closed_by` has the officer whom the audit log names for a vote."""

    def __init__(
        self, jobs: Runner, connect: Callable[[], Client], folder: Path, poll_s: float
    ) -> None:
        self._jobs = jobs
        self._connect = connect
        self._folder = folder
        self._poll_s = poll_s
        self._counts = dict[str, SecretCount]()
        self._finished = set[str]()  # the meetings that have ended, and have nothing left to count
        self.closed_by = dict[str, str]()

    def look(self) -> None:
        """Start the counts that are due. A meeting that has ended without any is read only once."""
        with self._connect() as client:
            states = {meeting.name: meeting.state for meeting in client.list_meetings()}
            self._finished &= {name for name in states if states[name] == MeetingState.ENDED}
            for name in states.keys() - self._finished:
                with suppress(NotFound):
                    if states[name] != MeetingState.PLANNED:
                        self._look_at(client, client.get_meeting(name))

    def _look_at(self, client: Client, meeting: Meeting) -> None:
        self.start(meeting, is_asked=False)
        waiting = [vote for vote in meeting.agenda if vote.sealed and vote.state in _UNCOUNTED]
        if meeting.state != MeetingState.ENDED:
            return
        if confirm_reviewed(client, meeting) and not waiting:
            self._finished.add(meeting.name)

    def start(self, meeting: Meeting, *, is_asked: bool = True) -> dict[str, SecretCount]:
        """Count each of a meeting's secret votes that is closed. Return the counts, by vote."""
        due = dict[str, SecretCount]()
        for vote in meeting.agenda:
            is_due = vote.draft.secret and vote.state == VoteState.CLOSED and not vote.awaits_paper
            if not is_due:
                self._counts.pop(vote.name, None)
                continue
            count = self._counts.setdefault(vote.name, SecretCount())
            due[vote.name] = count
            if is_asked or time.monotonic() >= count.look_from:
                work = partial(self._count, meeting.name, vote.election, count)
                officer = self.closed_by.get(vote.name, acting_officer())
                with acting_for(officer):
                    self._jobs.start(f"secret count:{vote.name}", work)
        return due

    def _count(self, meeting: str, vote: str, count: SecretCount, stop: Event) -> None:
        """Count one vote in a job's thread, and keep `count` up to date for the pages."""

        def wait(progress: secret.Progress) -> bool:
            count.waits_for = progress.waits_for
            count.name = progress.name
            count.problem = None
            return not stop.wait(self._poll_s)

        is_done = False
        try:
            with self._connect() as client:
                last = secret.count_vote(client, self._folder, meeting, vote, wait)
            is_done = last.done
            count.waits_for = last.waits_for
            count.problem = None
        except (StoreUnavailableError, StoreOutcomeUnknownError):
            count.waits_for = "nodes"
            raise
        except LocalError as error:
            lacks_key = getattr(message_of(error), "code", "") == "meeting-key-missing"
            count.waits_for = "key" if lacks_key else "officer"
            count.problem = None if lacks_key else error
        finally:
            if count.waits_for == "officer":
                count.look_from = time.monotonic() + STUCK_RETRY_S
            if not is_done:
                stop.wait(RETRY_S)  # or a page that polls would start it again at once
