"""Leadership transfer from a running leader to a member that can serve better.

`RaftNode.step` calls `postpones_sync` before its sync, and `tick` after it. The node calls
`request` through `Replica.hand_over`, for example when this member's clock is wrong.

Rule 1: on request, the leader hands over to an up-to-date follower. Followers are chosen in turn.
Rule 2: a leader with a slow disk hands over to a follower with a quick one. It cannot time the
followers while its own sync blocks it. So now and then it probes: it sends entries, postpones its
sync, and sees whether a follower acknowledges them meanwhile.
"""

import logging
from collections.abc import Callable

from quorate_replication.raft.pysyncobj.core import RaftCore
from quorate_replication.raft.timeouts import AdaptiveTimeouts

log = logging.getLogger(__name__)

TRANSFER_PAUSE_S = 0.5
"""How long a leader that hands over pauses proposals, so that a follower catches up."""
PROBE_INTERVAL_S = 3.0
"""The time between two probes."""
AFTER_HANDOVER_S = 30.0
"""The time from a handover to the next probe. The successor may have failed to win."""


class Handover:
    """Decides when a leader asks a follower to take over.

    Args:
        raft: this member.
        timeouts: measures how slow this member's disk is.
        pause_proposals: refuses proposals for the given number of seconds.
        probe_s: how long a slow leader waits for quick followers.
    """

    def __init__(
        self,
        raft: RaftCore,
        timeouts: AdaptiveTimeouts,
        pause_proposals: Callable[[float], None],
        probe_s: float,
    ) -> None:
        self._raft = raft
        self._timeouts = timeouts
        self._pause_proposals = pause_proposals
        self._probe_s = probe_s
        self._requested_until = 0.0  # when the pending request lapses; 0 without a request
        self._handovers = 0  # how many followers were asked so far, to choose them in turn
        self._next_probe_at = 0.0
        self._probe_ends_at = 0.0  # until then the sync is postponed
        self._probed_index = 0  # the entry that is being timed; 0 once a follower has it

    @property
    def is_requested(self) -> bool:
        """Whether a handover waits for a follower to have the whole log."""
        return self._raft.now() < self._requested_until

    def request(self) -> None:
        """Hand over as soon as a follower has the whole log, or give up after the pause."""
        if self._raft.is_leader:
            self._pause_proposals(TRANSFER_PAUSE_S)
            self._requested_until = self._raft.now() + TRANSFER_PAUSE_S

    def tick(self) -> None:
        """Carry out a pending request, if a follower has the whole log."""
        raft = self._raft
        if not raft.is_leader or not self.is_requested:
            return
        successors = raft.voters_with(raft.log[-1].index)
        if successors:
            raft.transfer_to(successors[self._handovers % len(successors)])
            self._handovers += 1
            self._requested_until = 0.0

    def postpones_sync(self) -> bool:
        """Probe the followers' speed if that is due (rule 2). Return whether the sync must wait."""
        raft = self._raft
        if not raft.is_leader or not self._timeouts.slow_sync_s:
            return False

        now = raft.now()
        # A probe begins only at an entry that was just sent, because an older one does not show how
        # long the followers take. Such an entry is neither synced here nor acknowledged by a voter.
        is_synced_here = not raft.wal.dirty
        is_acknowledged = bool(raft.voters_with(raft.log[-1].index))
        is_just_sent = not is_synced_here and not is_acknowledged
        has_other_voters = bool(raft.voters)
        if now >= self._next_probe_at and is_just_sent and has_other_voters:
            self._next_probe_at = now + PROBE_INTERVAL_S
            self._probe_ends_at = now + self._probe_s
            self._probed_index = raft.log[-1].index

        is_probing = now < self._probe_ends_at
        if not is_probing:
            return False
        # A follower that acknowledges the entry during the probe has synced it quickly.
        if self._probed_index and raft.voters_with(self._probed_index):
            log.warning("another member's disk is quicker: handing the leadership over")
            self._probed_index = 0
            self._next_probe_at = now + AFTER_HANDOVER_S
            self.request()
        # The step ends when this returns True, so it would not reach its own call of `tick`.
        self.tick()
        return True
