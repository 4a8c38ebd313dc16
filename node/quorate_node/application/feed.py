"""The feed of changes, by which a client knows that its cached elections are still current.

`ElectionService.WatchElections` streams these reports, for example to a web server. A report says
only whether something may have changed, and the client then reads again.

Rule 1: every report follows a read barrier, so it covers all that was acknowledged before.
Rule 2: an election changes only by a command, or when the cluster clock passes its opening or end.
Rule 3: ballots are not changes, so a watcher cannot time them.
Rule 4: check-ins are reported separately, so that many arrivals at a meeting do not invalidate the
clients' caches of elections.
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
    """Whether elections or meetings may have changed, and whether an attendance may have."""

    elections: bool
    attendance: bool


class _Version(NamedTuple):
    """The version of a state. It changes if an election may change in anything but its turnout."""

    commands: object
    """Replaced by every command that changes an election."""
    next_end_us: int | None
    """When the next election opens, ends or reaches its deadline for paper (rule 2)."""
    attendance: object
    """Replaced by every check-in that changes who is present."""

    @classmethod
    def from_state(cls, state: Elections) -> "_Version":
        return cls(state.version, state.next_end_us(), state.attendance_version)

    def is_outdated(self, state: Elections) -> bool:
        is_due = self.next_end_us is not None and state.clock.now_us >= self.next_end_us
        attendance_changed = state.attendance_version is not self.attendance
        return is_due or attendance_changed or state.version is not self.commands

    def changes_since(self, before: "_Version | None") -> Changes:
        if before is None:
            return Changes(elections=True, attendance=True)
        return Changes(
            elections=self.commands != before.commands or self.next_end_us != before.next_end_us,
            attendance=self.attendance is not before.attendance,
        )


async def changes(replica: Replica) -> AsyncIterator[Changes]:
    """Yield what has changed since the last report, at least once a heartbeat.

    Raises NotCommitted.
    """
    reported = None
    while True:
        seen_changes = replica.changes
        version = await replica.read_latest(_Version.from_state, READ_TIMEOUT_S)
        yield version.changes_since(reported)
        reported = version
        with suppress(TimeoutError):
            async with asyncio.timeout(HEARTBEAT_S):
                await _wait_until_outdated(replica, version, seen_changes)


async def _wait_until_outdated(replica: Replica, version: _Version, seen_changes: int) -> None:
    """Return once the local state differs from a version. Ballots alone do not end the wait."""
    while True:
        await replica.wait_for_change(seen_changes)
        await next_tick(POLL_S)
        seen_changes = replica.changes
        if replica.peek(version.is_outdated):
            return
