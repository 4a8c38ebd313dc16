"""Finds wrong clocks in the nodes' status, for the desk, `quorate status` and `quorate doctor`.

The *cluster clock* is the replicated time by which elections open and end. It follows the nodes'
clocks, but goes back only when an officer sets it back. A node whose clock leaps ahead therefore
waits for a while before it trusts the new time.
"""

from collections.abc import Iterable, Sequence
from datetime import UTC, datetime, timedelta
from typing import NamedTuple, Self

from quorate_client import Client
from quorate_client.api.clock import has_ended_early
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_proto.v1.election_pb2 import Election

CURE = "quorate clock set-back"
"""The command that corrects a cluster clock that is ahead."""
LONGEST_PAUSE = timedelta(days=7)
"""A starting node compares its clock with the last log entry, which may well be this old."""


class ClockAhead(NamedTuple):
    """The cluster clock is `by` ahead of the nodes' clocks, which read `nodes_time`."""

    by: timedelta
    nodes_time: datetime

    @classmethod
    def of(cls, nodes: Sequence[NodeStatus]) -> Self | None:
        """Return the lead that a ready node reports, or None if the cluster clock is not ahead.

        A node that is not ready may still lack the log entry that has set the clock back.
        """
        for node in nodes:
            if node.ready and node.HasField("cluster_clock_ahead"):
                return cls(node.cluster_clock_ahead.ToTimedelta(), node.clock.ToDatetime(UTC))
        return None

    def __str__(self) -> str:
        """Describe the problem for the command line."""
        return (
            f"the cluster's clock is {describe_span(self.by)} ahead of the nodes' clocks, "
            "so no election that ends sooner can open"
        )


class ClockWait(NamedTuple):
    """A node waits before it trusts a leap of its clock. `at_start`: it found that on starting."""

    node: str
    leap: timedelta
    time_left: timedelta
    at_start: bool

    @property
    def suggests_wrong_clock(self) -> bool:
        """Whether the clock has jumped, as opposed to time having passed before a restart."""
        return not self.at_start or self.leap > LONGEST_PAUSE

    def __str__(self) -> str:
        """Describe the wait for the command line. The text calls the node "it"."""
        leap = describe_span(self.leap)
        if self.at_start:
            event = f"its clock is not synchronised, is {leap} past the last trusted time"
            event += ", and would close an election"
        else:
            event = f"its clock has leapt {leap} ahead"
        seconds = int(self.time_left.total_seconds()) + 1
        return f"{event}; it waits up to {seconds} s before it believes that"


def clock_waits(nodes: Iterable[NodeStatus]) -> list[ClockWait]:
    """Return the wait of each node that has one."""
    waits = list[ClockWait]()
    for node in nodes:
        if node.HasField("clock_wait"):
            leap = node.clock_wait.leap.ToTimedelta()
            time_left = node.clock_wait.time_left.ToTimedelta()
            waits.append(ClockWait(node.name, leap, time_left, node.clock_wait.at_start))
    return waits


def ended_early(client: Client, now: datetime) -> list[Election]:
    """Return the elections that a wrong clock has closed."""
    return [election for election in client.list_elections() if has_ended_early(election, now)]


def describe_span(span: timedelta, language: str = "en") -> str:
    """Return a rounded span of time, such as "30 days"."""
    from babel.dates import format_timedelta  # noqa: PLC0415 - slow, and clocks are rarely wrong

    # A unit is used from five of it on, so that rounding changes the span by at most a tenth.
    return format_timedelta(span, threshold=5, locale=language)
