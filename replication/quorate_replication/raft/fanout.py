"""Fan-out: which followers get a new entry at once, and which a moment later.

A commit needs only a majority. The other followers take several entries with one message and one
sync, and do not compete with the commit for the leader's time. Paxos calls this *thrifty*.

A follower's *round trip* is the time from sending it entries to its acknowledgement.

Rule 1: a follower that waits for a commit gets new entries at once. So does one that lags.
Rule 2: entries are deferred for another follower only if a majority gets them at once, whose round
trips are short, and at most twice its own. So no commit is left to a slow or distant member.
Rule 3: deferred entries are sent in the first step after `MAX_DEFERRAL_S`, whatever has become of
that majority.
"""

import math
from collections import defaultdict
from collections.abc import Callable

from quorate_replication.raft.pysyncobj.core import RaftCore

MAX_DEFERRAL_S = 0.01
MAX_ROUND_TRIP_S = 0.005
"""With slower disks or links, deferring saves little, and the late sync delays other requests."""
MAX_DEFERRED_ENTRIES = 8
"""A follower that lacks more than this lags (rule 1)."""
SMOOTHING = 0.25
"""The weight of the latest round trip in a follower's average."""


class _RoundTrips:
    """Times one message to a follower after another."""

    def __init__(self) -> None:
        self._average_s = math.inf
        self._timed_index = 0  # the last entry of the message that is being timed, or 0
        self._sent_at = 0.0

    def sent(self, last_index: int, now: float) -> None:
        if not self._timed_index:
            self._timed_index = last_index
            self._sent_at = now

    def acknowledged(self, next_index: int, now: float) -> None:
        if not 0 < self._timed_index < next_index:
            return
        self._timed_index = 0
        took_s = now - self._sent_at
        if self._average_s == math.inf:
            self._average_s = took_s
        else:
            self._average_s += SMOOTHING * (took_s - self._average_s)

    def expected_s(self, now: float) -> float:
        """Return the likely next round trip. It grows while an acknowledgement is overdue."""
        if self._timed_index:
            return max(self._average_s, now - self._sent_at)
        return self._average_s


class Fanout:
    """The leader's deferrals. `has_waiter` returns whether a follower waits for any commit."""

    def __init__(self, raft: RaftCore, has_waiter: Callable[[str], bool]) -> None:
        self._raft = raft
        self._has_waiter = has_waiter
        self._round_trips = defaultdict[str, _RoundTrips](_RoundTrips)
        self._deferred_until: dict[str, float] = {}
        self._planned_index = 0  # the last entry that `plan` has seen

    def plan(self, now: float) -> None:
        """Decide for which followers to defer, if the log has grown."""
        raft = self._raft
        last_index = raft.log[-1].index
        if last_index == self._planned_index:
            return
        self._planned_index = last_index

        # Followers that wait come first, and then the quickest.
        followers: list[tuple[bool, float, str]] = []
        for peer in raft.peers:
            can_wait = not self._has_waiter(peer)
            followers.append((can_wait, self._round_trips[peer].expected_s(now), peer))
        followers.sort()

        chosen_s: list[float] = []  # the round trips of the voters that get the entries at once
        for can_wait, round_trip_s, peer in followers:
            if can_wait and self._is_dispensable(peer, round_trip_s, chosen_s):
                self._deferred_until.setdefault(peer, now + MAX_DEFERRAL_S)
                continue
            self._deferred_until.pop(peer, None)
            # The match index of a disk that does not count stays 0.
            if peer in raft.voters and raft.match_index(peer) and round_trip_s <= MAX_ROUND_TRIP_S:
                chosen_s.append(round_trip_s)

    def _is_dispensable(self, peer: str, round_trip_s: float, chosen_s: list[float]) -> bool:
        raft = self._raft
        quick_s = [other_s for other_s in chosen_s if other_s <= 2 * round_trip_s]
        if not raft.is_majority(len(quick_s) + 1):  # the 1 is this leader
            return False
        unsent_entries = self._planned_index + 1 - raft.next_index(peer)
        return unsent_entries <= MAX_DEFERRED_ENTRIES

    def is_deferred(self, peer: str, now: float) -> bool:
        """Return whether a follower is to be sent nothing for now."""
        return now < self._deferred_until.get(peer, -math.inf) and not self._has_waiter(peer)

    def idle_s(self, now: float) -> float:
        """Return the time until the next deferral ends. One that has ended does not count."""
        waits_s = [until - now for until in self._deferred_until.values() if until > now]
        return min(waits_s, default=math.inf)

    def sent(self, peer: str, last_index: int, now: float) -> None:
        """Note that a follower was sent entries up to an index."""
        self._deferred_until.pop(peer, None)
        self._round_trips[peer].sent(last_index, now)

    def acknowledged(self, peer: str, next_index: int) -> None:
        """Note that a follower has acknowledged everything before `next_index`."""
        self._round_trips[peer].acknowledged(next_index, self._raft.now())

    def reset_peer(self, peer: str) -> None:
        """Forget a follower's round trips, after a change of its connection or of the leader."""
        self._round_trips.pop(peer, None)
        self._deferred_until.pop(peer, None)
