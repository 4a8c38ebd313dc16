"""The schedule of reminders."""

import time
from collections.abc import Callable, Collection
from datetime import UTC, datetime
from pathlib import Path

from quorate_client import Client, ElectionState
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_office.mail.planner import Request
from quorate_office.mail.queue import (
    Kind,
    MailQueue,
)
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
        self._change_reminders(election, lambda _: {each.timestamp() for each in times})

    def add_reminders(
        self, client: Client, election: str, times: Collection[datetime], *, clear: bool = False
    ) -> None:
        """Schedule reminders, with `clear` instead of the others. Raises SettingError too."""
        ends = client.get_election(election).end_time.ToDatetime(UTC)
        for at in times:
            if not (now := datetime.now(UTC)) < at < ends:
                why = (
                    "has passed" if at <= now else f"is too late: voting ends at {ends.isoformat()}"
                )
                problem = Message(f"{at.isoformat()} {why}", code="mail-reminder-time")
                raise SettingError("at", problem)
        added = {each.timestamp() for each in times}
        self._change_reminders(election, lambda known: added if clear else known | added)

    def drop_reminder(self, election: str, at: datetime) -> None:
        """Take one reminder off the schedule."""
        self._change_reminders(
            election, lambda known: {due for due in known if datetime.fromtimestamp(due, UTC) != at}
        )

    def _change_reminders(self, election: str, change: Callable[[set[float]], set[float]]) -> None:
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
            due = dict.fromkeys(name for name, at in queue.reminders() if at <= time.time())
            states = {each.name: each.state for each in client.list_elections()} if due else {}
            for name in due:
                if states.get(name) not in {ElectionState.OPEN, ElectionState.ANNOUNCED}:
                    queue.set_reminders(name, [])
        is_open = [name for name in due if states.get(name) == ElectionState.OPEN]
        return [Request(name, Kind.REMINDER, again=True) for name in is_open]
