"""Schedules reminders, and notes those that are due as runs.

Rule 1. A scheduled reminder is sent only as a noted run; see `runs`. All desks and commands that
        find it due get the same note, so the first begins its batch and the others continue that.
Rule 2. The transaction that begins the batch takes the reminder off the schedule. The note stays
        until the run has ended, so the next desk or command continues after a kill.
"""

import time
from collections.abc import Callable, Collection
from datetime import UTC, datetime
from functools import partial
from math import inf
from pathlib import Path

from quorate_client import Client, ElectionState, Meeting, MeetingState, NotFound
from quorate_client.errors import local_error
from quorate_client.validation import from_microseconds
from quorate_common.messages import Message
from quorate_office.mail.audience import is_voting_over, require_own_mail
from quorate_office.mail.deliveries import SingleKind
from quorate_office.mail.planner import Request
from quorate_office.mail.planning import REMINDER_GAP_S
from quorate_office.mail.queue import PENDING, Kind, MailQueue
from quorate_office.mail.runs import Note, Runs
from quorate_office.mail.singles import Single, post
from quorate_office.organisation.mail_account import SettingError
from quorate_office.roll.cards import unended_meetings
from quorate_office.store.locks import retrying
from quorate_office.votes.lookup import look_up, running_votes
from quorate_office.votes.vote import RUNNING

MAX_REMINDERS = 10


class Reminders:
    """The part of `Mailer` that schedules reminders."""

    _folder: Path

    def reminders(self, election: str) -> list[datetime]:
        """Return the times of an election's scheduled reminders that have not begun."""
        with MailQueue.open(self._folder, create=False) as queue:
            scheduled = queue.reminders()
        return [datetime.fromtimestamp(due, UTC) for name, due in scheduled if name == election]

    def set_reminders(self, election: str, times: Collection[datetime]) -> None:
        """Replace an election's scheduled reminders. The times must have a zone."""
        self._change_reminders(election, lambda _: {due.timestamp() for due in times})

    def add_reminders(
        self, client: Client, election: str, times: Collection[datetime], *, clear: bool = False
    ) -> None:
        """Schedule reminders, with `clear` instead of the others. Raises SettingError too."""
        subject = look_up(client, election, meetings=True)
        require_own_mail(subject, Kind.REMINDER)
        for due in times:
            if subject.meeting:
                _check_meeting_reminder_time(due, client.get_meeting(election))
            else:
                _check_reminder_time(due, subject.ends)
        added = {due.timestamp() for due in times}
        self._change_reminders(election, lambda scheduled: added if clear else scheduled | added)

    def drop_reminder(self, election: str, at: datetime) -> None:
        """Take one reminder off the schedule."""

        def without_it(scheduled: set[float]) -> set[float]:
            return {due for due in scheduled if datetime.fromtimestamp(due, UTC) != at}

        self._change_reminders(election, without_it)

    def _change_reminders(self, election: str, change: Callable[[set[float]], set[float]]) -> None:
        """Replace the Unix times of an election's reminders, in one transaction."""
        with MailQueue.open(self._folder) as queue, queue.store.transaction():
            times = change({due for name, due in queue.reminders() if name == election})
            if len(times) > MAX_REMINDERS:
                problem = f"at most {MAX_REMINDERS} reminders can be scheduled"
                raise local_error(problem, code="mail-too-many-reminders", most=MAX_REMINDERS)
            had_due = _has_due_reminder(queue, election)
            queue.set_reminders(election, sorted(times))
            if had_due and not _has_due_reminder(queue, election):
                _drop_waiting_run(Runs(queue.store), election)

    def due_reminders(self, client: Client) -> list[Request]:
        """Return the reminders to `send` now. Several that were missed become one.

        The schedule of an election that is over is dropped, like that of a meeting that has begun.
        """
        with MailQueue.open(self._folder, create=False) as queue:
            names = dict.fromkeys(name for name, due in queue.reminders() if due <= time.time())
            if not names:
                return []
            states = _states(client, names)
            for name in names:
                if states.get(name) not in RUNNING:
                    _drop_schedule(client, queue, name)
        open_names = [name for name in names if states.get(name) == ElectionState.OPEN]
        return [Request(name, Kind.REMINDER, again=True) for name in open_names]

    def reminder_run(self, client: Client, election: str) -> str:
        """Return the run of an election's due or unfinished reminder, or "" if there is none."""
        is_due = any(request.election == election for request in self.due_reminders(client))
        with MailQueue.open(self._folder, create=False) as queue:
            runs = Runs(queue.store)
            if is_due and (run := retrying(partial(note_due_reminder, runs, election))):
                return run
            note = runs.for_everybody(election, Kind.REMINDER)
            if note is None or not note.has_begun:
                return ""
            if _states(client, [election]).get(election) != ElectionState.OPEN:
                retrying(partial(runs.end, note.id))
                retrying(partial(queue.outdate, election, time.time()))
                return ""
            return note.id


def _drop_schedule(client: Client, queue: MailQueue, name: str) -> None:
    """Drop the reminders of an election that is over, and record one that was missed."""
    first_due = min((due for election, due in queue.reminders() if election == name), default=inf)
    try:
        election = look_up(client, name, meetings=True)
    except NotFound:
        was_missed = False
    else:  # if voting has ended early, its reminder was not needed
        was_missed = bool(election.meeting) or first_due < election.ends_us / 1e6
    with queue.store.transaction():
        queue.set_reminders(name, [])
        if was_missed:
            missed = Single(recipient="everybody", name="", address="", key=str(first_due))
            post(queue, name, SingleKind.MISSED_REMINDER, [missed], is_late=True)


def note_due_reminder(runs: Runs, election: str) -> str:
    """Note the run of a due reminder, and return its id. It is "" if another has begun it since."""
    queue = MailQueue(runs.store)
    with runs.store.transaction():
        if not _has_due_reminder(queue, election):
            return ""
        note = runs.for_everybody(election, Kind.REMINDER)
        if note is not None and note.has_begun and not _is_under_way(queue, note):
            runs.end(note.id)  # continuing it would swallow the new reminder
        return runs.add(election, Kind.REMINDER, again=True, is_left=True)


def _has_due_reminder(queue: MailQueue, election: str) -> bool:
    return any(name == election and due <= time.time() for name, due in queue.reminders())


def _drop_waiting_run(runs: Runs, election: str) -> None:
    """End the run of a reminder that was taken off the schedule before its first mail."""
    note = runs.for_everybody(election, Kind.REMINDER)
    if note is not None and note.is_left and not note.has_begun:
        runs.end(note.id)


def _is_under_way(queue: MailQueue, note: Note) -> bool:
    """Return whether a begun reminder waits on purpose, or has mail left and has sent lately."""
    now = time.time()
    if note.resume_at > now:
        return True
    reminders = [batch for batch in queue.batches(note.election) if batch.kind == Kind.REMINDER]
    if not reminders:
        return False
    batch = reminders[-1]
    has_mail_left = any(batch.counts[state] for state in PENDING)
    last_active_at = max(batch.created, queue.last_sent(batch.id))
    return has_mail_left and now - last_active_at < REMINDER_GAP_S


def _states(client: Client, names: Collection[str]) -> dict[str, int]:
    """Return the elections' states by name. A meeting counts as OPEN until it is due to begin."""
    elections = running_votes(client)
    states: dict[str, int] = {
        election.name: ElectionState.CLOSED if is_voting_over(election) else election.state
        for election in elections
    }
    if any(name not in states for name in names):
        for meeting in unended_meetings(client):
            is_past = 0 < meeting.starts_us <= time.time() * 1e6
            if meeting.state == MeetingState.PLANNED and not is_past:
                states[meeting.name] = ElectionState.OPEN
    return states


def _check_reminder_time(due: datetime, voting_ends: datetime) -> None:
    if due <= datetime.now(UTC):
        why = "has passed"
    elif due >= voting_ends:
        why = f"is too late: voting ends at {voting_ends.isoformat()}"
    else:
        return
    raise SettingError("at", Message(f"{due.isoformat()} {why}", code="mail-reminder-time"))


def _check_meeting_reminder_time(due: datetime, meeting: Meeting) -> None:
    starts_us = meeting.terms.starts_us
    if due <= datetime.now(UTC):
        why = "has passed"
    elif meeting.state != MeetingState.PLANNED:
        why = "is too late: the meeting has begun"
    elif starts_us and due >= from_microseconds(starts_us):
        why = f"is too late: the meeting begins at {from_microseconds(starts_us).isoformat()}"
    else:
        return
    raise SettingError("at", Message(f"{due.isoformat()} {why}", code="mail-reminder-meeting"))
