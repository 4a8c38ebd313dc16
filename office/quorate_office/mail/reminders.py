"""Schedules reminders, and finds those that are due. The desk's job in `jobs.mail` sends them."""

import time
from collections.abc import Callable, Collection
from datetime import UTC, datetime
from pathlib import Path

from quorate_client import Client, ElectionState
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_office.mail.planner import Request
from quorate_office.mail.queue import Kind, MailQueue
from quorate_office.organisation.mail_account import SettingError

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
        ends = client.get_election(election).end_time.ToDatetime(UTC)
        for due in times:
            _check_reminder_time(due, ends)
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
            queue.set_reminders(election, sorted(times))

    def due_reminders(self, client: Client) -> list[Request]:
        """Return the reminders to `send` now. Several that were missed become one.

        The schedule of an election that is over is dropped.
        """
        with MailQueue.open(self._folder, create=False) as queue:
            names = dict.fromkeys(name for name, due in queue.reminders() if due <= time.time())
            if not names:
                return []
            states = {election.name: election.state for election in client.list_elections()}
            for name in names:
                if states.get(name) not in {ElectionState.OPEN, ElectionState.ANNOUNCED}:
                    queue.set_reminders(name, [])
        open_names = [name for name in names if states.get(name) == ElectionState.OPEN]
        return [Request(name, Kind.REMINDER, again=True) for name in open_names]


def _check_reminder_time(due: datetime, voting_ends: datetime) -> None:
    if due <= datetime.now(UTC):
        why = "has passed"
    elif due >= voting_ends:
        why = f"is too late: voting ends at {voting_ends.isoformat()}"
    else:
        return
    raise SettingError("at", Message(f"{due.isoformat()} {why}", code="mail-reminder-time"))
