"""Quotas on creating elections, and the groups that may create them.

Even a deleted election stays in the state, so no voter may use up the shared capacity. There is one
capacity for elections, and one for the bytes of their texts. For each, a creator's quota is
`left * left / (8 * capacity)`, so it shrinks with the capacity that is left.

One greedy voter gets a tenth of the total. Ten such voters leave 45 percent, and a hundred leave 7
percent. A voter without an election may create one until nothing is left. An election that is
withdrawn before its first ballot no longer counts.

Usage follows from the elections, so snapshots omit it.
"""

from collections.abc import Callable
from dataclasses import dataclass, field

from quorate_replication.state import limits
from quorate_replication.state.ballot_box.simple import are_groups
from quorate_replication.state.clock import NEVER_US
from quorate_replication.state.outcome import Outcome


@dataclass(slots=True)
class _Usage:
    """The usage of one creator, or of all together."""

    elections: int = 0
    text_bytes: int = 0
    maybe_open: set[str] = field(default_factory=set[str])
    """All of the creator's open elections, and possibly closed ones."""
    rescan_at_us: int = NEVER_US
    """From this time on the cluster clock, `count_open` must look through `maybe_open` again.

    It is their earliest end, or `NEVER_US`, the distant past, to force a scan at the next call.
    """

    def count_open(self, now_us: int, open_until: Callable[[str], int | None]) -> int:
        """Return the number of open elections.

        They are scanned only if one may have closed, so that rejecting a creator at the limit again
        and again stays cheap.
        """
        if now_us >= self.rescan_at_us:
            open_ends = dict[str, int]()
            for name in self.maybe_open:
                end_us = open_until(name)
                if end_us is not None:
                    open_ends[name] = end_us
            self.maybe_open = set(open_ends)
            self.rescan_at_us = min(open_ends.values(), default=NEVER_US)
        return len(self.maybe_open)


class Quotas:
    """Counts the elections and the bytes of their texts, by creator and in all."""

    def __init__(self) -> None:
        self._all = _Usage()
        self._by_creator: dict[str, _Usage] = {}

    @property
    def elections(self) -> int:
        """The number of all elections."""
        return self._all.elections

    @property
    def text_bytes(self) -> int:
        """The size of all elections' texts."""
        return self._all.text_bytes

    def add(self, creator: str, name: str, text_bytes: int) -> None:
        """Count an election."""
        usage = self._by_creator.setdefault(creator, _Usage())
        usage.maybe_open.add(name)
        usage.rescan_at_us = NEVER_US  # the new election may end before all the others
        for counters in (self._all, usage):
            counters.elections += 1
            counters.text_bytes += text_bytes

    def release(self, creator: str, name: str, text_bytes: int) -> None:
        """Stop counting an election."""
        usage = self._by_creator[creator]
        usage.maybe_open.discard(name)
        for counters in (self._all, usage):
            counters.elections -= 1
            counters.text_bytes -= text_bytes
        if not usage.elections:
            del self._by_creator[creator]

    def annulled(self, creator: str, name: str) -> None:
        """Count an election as closed before its end."""
        self._by_creator[creator].maybe_open.discard(name)

    def check_all(self, text_bytes: int) -> Outcome:
        """Check the global limits for one more election. Officers have no other quota."""
        if self._all.elections >= limits.MAX_ELECTIONS:
            return Outcome.TOO_MANY_ELECTIONS
        if self._all.text_bytes + text_bytes > limits.MAX_TEXT_BYTES:
            return Outcome.TOO_MUCH_TEXT
        return Outcome.ACCEPTED

    def check(
        self, creator: str, text_bytes: int, now_us: int, open_until: Callable[[str], int | None]
    ) -> Outcome:
        """Return ACCEPTED if one more election fits, or else the limit that it exceeds.

        `now_us` is the cluster clock. `open_until` returns an election's end, or None if it is
        over.
        """
        outcome = self.check_all(text_bytes)
        if outcome is not Outcome.ACCEPTED:
            return outcome

        usage = self._by_creator.get(creator) or _Usage()
        max_open = limits.MAX_OPEN_PER_CREATOR
        may_be_at_limit = len(usage.maybe_open) >= max_open
        if may_be_at_limit and usage.count_open(now_us, open_until) >= max_open:
            return Outcome.TOO_MANY_OPEN

        # Each quota allows at least one election, of any size.
        elections_left = limits.MAX_ELECTIONS - self._all.elections
        election_quota = max(1, _quota(elections_left, limits.MAX_ELECTIONS))
        if usage.elections >= election_quota:
            return Outcome.TOO_MANY_OF_CREATOR

        text_left = limits.MAX_TEXT_BYTES - self._all.text_bytes
        text_quota = max(limits.MAX_BALLOT_PAPER_BYTES, _quota(text_left, limits.MAX_TEXT_BYTES))
        if usage.text_bytes + text_bytes > text_quota:
            return Outcome.TOO_MUCH_TEXT_OF_CREATOR
        return Outcome.ACCEPTED


def _quota(left: int, capacity: int) -> int:
    """Return one creator's quota, given the capacity that is left."""
    return left * left // (limits.QUOTA_DIVISOR * capacity)


@dataclass(frozen=True, slots=True)
class Creators:
    """The groups that may create elections, and the latest requests that set them.

    No groups means every voter, as the course API requires. With `officers_alone`, no voter may.
    """

    groups: tuple[str, ...] = ()
    request_ids: tuple[bytes, ...] = ()
    officers_alone: bool = False

    def allows(self, group: str) -> bool:
        """Return whether voters of a group may create elections."""
        if self.officers_alone:
            return False
        return not self.groups or group in self.groups

    def change(
        self, request_id: bytes, groups: tuple[str, ...], *, officers_alone: bool = False
    ) -> tuple["Creators", Outcome]:
        """Return the setting after a request. A repeated request does not undo later ones."""
        if request_id in self.request_ids:
            return self, Outcome.ACCEPTED
        if not are_groups(groups):
            return self, Outcome.GROUP_INVALID
        request_ids = (*self.request_ids, request_id)[-limits.MAX_REMEMBERED_REQUESTS :]
        return Creators(groups, request_ids, officers_alone), Outcome.ACCEPTED
