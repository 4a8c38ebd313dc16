"""The feed of changes, by which a client knows that its cached elections are still current.

Rule 1: every report follows a read barrier, so it covers all that was acknowledged before.
Rule 2: an election changes only by a command, or when the cluster clock passes its opening or end.
Rule 3: ballots are not changes, so a watcher cannot time them.
Rule 4: check-ins are reported apart, so that a crowd at the door voids no cache of elections.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import suppress
from typing import NamedTuple

from quorate_node.timers import next_tick
from quorate_replication import Elections, Replica

HEARTBEAT_S = 1.9  # the API promises two seconds
POLL_S = 0.2  # while entries are being applied
READ_TIMEOUT_S = 3.0  # longer than a leader election


class Changes(NamedTuple):
    """Whether elections or meetings may have changed, and whether only an attendance may have."""

    elections: bool
    attendance: bool


class _Version(NamedTuple):
    """Differs between two states if an election may differ in anything but turnout (rule 2)."""

    commands: object
    next_end_us: int | None
    attendance: object

    @classmethod
    def of(cls, state: Elections) -> "_Version":
        return cls(state.version, state.next_end_us(), state.attendance_version)

    def is_outdated(self, state: Elections) -> bool:
        is_due = self.next_end_us is not None and state.clock.now_us >= self.next_end_us
        has_moved = state.attendance_version is not self.attendance
        return is_due or has_moved or state.version is not self.commands

    def changes_since(self, before: "_Version | None") -> Changes:
        if before is None:
            return Changes(elections=True, attendance=True)
        is_same = (self.commands, self.next_end_us) == (before.commands, before.next_end_us)
        return Changes(elections=not is_same, attendance=self.attendance is not before.attendance)


async def changes(replica: Replica) -> AsyncIterator[Changes]:
    """Yield what has changed since the last report. Raises NotCommitted."""
    reported = None
    while True:
        since = replica.changes
        version = await replica.read_latest(_Version.of, READ_TIMEOUT_S)
        yield version.changes_since(reported)
        reported = version
        with suppress(TimeoutError):
            async with asyncio.timeout(HEARTBEAT_S):
                while True:
                    await replica.wait_for_change(since)
                    await next_tick(POLL_S)
                    since = replica.changes
                    if replica.peek(version.is_outdated):
                        break
