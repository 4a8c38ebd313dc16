"""Adaptive timeouts: how much longer than configured a member waits for its peers.

A sync blocks the Raft thread. On slow disks no round would end within the configured timeouts.
`extra_s` is therefore added to them. It is the larger of an allowance for this member's own slow
disk, and a backoff that grows when peers answer late.

Rule 1: a member waits longer while its own syncs are slow, since its peers' may be too. This ends
with its first quick sync.
Rule 2 (backoff): a timeout doubles when it has proved too short, and a late vote sets it at once.
Silence alone proves nothing, so a long time without a majority delays no later election.
Rule 3: a backoff of N seconds stays for N seconds. Then it halves every `HALF_LIFE_S`, unless slow
answers keep it up.
Rule 4: a pause of this whole process is not counted in any duration. It says nothing about the disk
or the peers.
"""

from collections import deque
from collections.abc import Callable

SYNCS_PER_ROUND = 3
"""A round trip may wait for the sender's sync, the receiver's, and one already under way."""
MAX_EXTRA_S = 30.0
"""The most that is added to a configured timeout."""
HALF_LIFE_S = 5.0
RECENT_SYNCS = 3
"""The disk is reported as slow if this many syncs in a row were."""
RECENT_S = 60.0
"""The report of a slow disk ends this long after the last sync."""
MAX_BUSY_S = 5.0
"""The longest that a sync which can wait is postponed after a slow one."""

WithoutPauses = Callable[[float], float]


def no_pauses(duration_s: float) -> float:
    """Return the whole duration. This stands in where no real process runs, as in a simulation."""
    return duration_s


class AdaptiveTimeouts:
    """Measures syncs and delays.

    `shortest_s` is the shortest configured election timeout. `without_pauses` takes a duration that
    ends now, and returns the part of it in which the process was running (rule 4).
    """

    def __init__(
        self, now: Callable[[], float], shortest_s: float, without_pauses: WithoutPauses = no_pauses
    ) -> None:
        self.without_pauses = without_pauses
        self._now = now
        self._shortest_s = shortest_s
        self._syncs_s = deque([0.0] * RECENT_SYNCS, maxlen=RECENT_SYNCS)
        self._synced_at = 0.0
        self._peak_backoff_s = 0.0
        self._peak_at = 0.0

    @property
    def extra_s(self) -> float:
        """The time to add to a configured timeout."""
        return max(self.disk_allowance_s, self._backoff_s)

    # ------------------------------------------------------------------ this member's disk

    def synced(self, took_s: float) -> None:
        """Note the duration of a sync of the log, without pauses."""
        self._syncs_s.append(took_s)
        self._synced_at = self._now()

    def is_slow(self, took_s: float) -> bool:
        """Return whether a sync is long enough to matter to an election."""
        return took_s > self._shortest_s / 2

    @property
    def slow_sync_s(self) -> float:
        """The shortest of the last few syncs if even that was slow, else 0."""
        shortest_s = min(self._syncs_s)
        is_recent = self._now() < self._synced_at + RECENT_S
        return shortest_s if is_recent and self.is_slow(shortest_s) else 0.0

    @property
    def disk_allowance_s(self) -> float:
        """The extra time for slow syncs (rule 1)."""
        last_s = self._syncs_s[-1]
        if not self.is_slow(last_s):
            return 0.0
        allowance_s = min(SYNCS_PER_ROUND * last_s, MAX_EXTRA_S)
        # An idle member does not sync, so it would never learn that its disk has recovered.
        is_recent = self._now() < self._synced_at + 2 * allowance_s
        return allowance_s if is_recent else 0.0

    @property
    def is_disk_busy(self) -> bool:
        """Whether a slow sync has just ended. A sync that is not urgent should then wait."""
        return self._now() < self._synced_at + min(self.disk_allowance_s, MAX_BUSY_S)

    # ------------------------------------------------------------------ backoff

    def answered(self, delay_s: float, configured_s: float) -> None:
        """Note an answer that came after `delay_s`, where `configured_s` is the usual timeout."""
        delay_s = self.without_pauses(delay_s)
        if delay_s > configured_s:
            timeout_s = configured_s + self._backoff_s
            # The delay counts only up to the timeout in force, so one answer at most doubles it.
            new_timeout_s = 2 * min(delay_s, timeout_s)
            self._raise_backoff(new_timeout_s - configured_s)

    def voted(self, delay_s: float) -> None:
        """Note how long a vote took that this member needed. The voter had to sync it."""
        delay_s = self.without_pauses(delay_s)
        voters_share_s = delay_s - self._syncs_s[-1]  # rule 1 covers this member's own sync
        if voters_share_s > self._shortest_s:
            self._raise_backoff(SYNCS_PER_ROUND * voters_share_s)

    def round_failed(self) -> None:
        """Double the election timeout, which is `shortest_s` plus the backoff."""
        self._raise_backoff(self._shortest_s + 2 * self._backoff_s)

    def _raise_backoff(self, backoff_s: float) -> None:
        if backoff_s > self._backoff_s:
            self._peak_backoff_s = min(backoff_s, MAX_EXTRA_S)
            self._peak_at = self._now()

    @property
    def _backoff_s(self) -> float:
        """The current backoff (rule 3)."""
        shrinks_from = self._peak_at + self._peak_backoff_s
        half_lives = max(self._now() - shrinks_from, 0.0) / HALF_LIFE_S
        return float(self._peak_backoff_s * 0.5**half_lives)
