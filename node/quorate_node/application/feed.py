"""The feed of changes, by which a client knows that its cached elections are still current.

Rule 1: every report follows a read barrier, so it covers all that was acknowledged before.
Rule 2: an election changes only by a command, or when the cluster clock passes its opening or end.
Rule 3: ballots are not changes, so a watcher cannot time them.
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


class _Version(NamedTuple):
    """Differs between two states if an election may differ in anything but turnout (rule 2)."""

    commands: object
    next_end_us: int | None

    @classmethod
    def of(cls, state: Elections) -> "_Version":
        return cls(state.version, state.next_end_us())

    def is_outdated(self, state: Elections) -> bool:
        is_due = self.next_end_us is not None and state.clock.now_us >= self.next_end_us
        return is_due or state.version is not self.commands


async def changes(replica: Replica) -> AsyncIterator[bool]:
    """Yield whether anything has changed since the last report. Raises NotCommitted."""
    reported = None
    while True:
        since = replica.changes
        version = await replica.read_latest(_Version.of, READ_TIMEOUT_S)
        yield version != reported
        reported = version
        with suppress(TimeoutError):
            async with asyncio.timeout(HEARTBEAT_S):
                while True:
                    await replica.wait_for_change(since)
                    await next_tick(POLL_S)
                    since = replica.changes
                    if replica.peek(version.is_outdated):
                        break
