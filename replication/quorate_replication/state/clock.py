"""The cluster clock, which closes elections and which no single machine can move.

Every batch carries its proposer's clock reading. The cluster clock is the highest value that the
lower median of the members' latest readings has ever had. A member without a reading counts as
infinitely slow. So the clock passes a time only when a majority has read it, and a minority of
skewed clocks closes nothing early and keeps nothing open.

If a majority has read a wrong time, only an officer's action sets the clock back. See
`commands/clock_back.py`.
"""

from dataclasses import dataclass, field, replace

from quorate_replication.state.limits import is_time

NEVER_US = -(2**63)
"""The distant past: earlier than any clock reading. It stands for "no reading yet".

As a deadline it has always passed, so it also means "due at once".
"""
AHEAD_US = 10_000_000
"""The cluster clock counts as ahead of a reading beyond this. It is a rule of format 8."""


def is_ahead(cluster_us: int, reading_us: int) -> bool:
    """Return whether the cluster clock is past a reading by more than clocks usually differ."""
    return cluster_us > reading_us + AHEAD_US


@dataclass(slots=True)
class ClusterClock:
    """Microseconds since 1970 UTC. No reading moves it back."""

    members: tuple[str, ...] = ()
    readings: dict[str, int] = field(default_factory=dict[str, int])
    now_us: int = NEVER_US

    def copy(self) -> "ClusterClock":
        """Return an independent copy."""
        return replace(self, readings=self.readings.copy())

    def set_members(self, members: tuple[str, ...]) -> None:
        """Replace the members; readings of those that stay are kept."""
        self.members = members
        self.readings = {name: self.readings[name] for name in members if name in self.readings}
        self._advance()

    def observe(self, member: str, reading_us: int) -> None:
        """Record a member's latest reading. Non-members and invalid times are ignored."""
        if member not in self.members or not is_time(reading_us):
            return
        self.readings[member] = reading_us
        self._advance()

    def set_back(self, to_us: int) -> None:
        """Go back to a time. Later readings are replaced, or they would move it forward again."""
        self.now_us = to_us
        for member, reading_us in self.readings.items():
            self.readings[member] = min(reading_us, to_us)

    def _advance(self) -> None:
        in_order = sorted(self.readings.get(member, NEVER_US) for member in self.members)
        lower_median = in_order[(len(in_order) - 1) // 2]
        self.now_us = max(self.now_us, lower_median)
