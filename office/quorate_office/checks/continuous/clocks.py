"""What the nodes' status says about a wrong clock. The desk, `status` and the doctor share it."""

from collections.abc import Iterable, Sequence
from datetime import UTC, datetime, timedelta
from typing import NamedTuple, Self

from babel.dates import format_timedelta

from quorate_client import Client
from quorate_client.api.clock import has_ended_early
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_proto.v1.election_pb2 import Election

CURE = "quorate clock set-back"


class ClockAhead(NamedTuple):
    """The cluster clock is `by` ahead of the nodes' clocks, which read `nodes_time`."""

    by: timedelta
    nodes_time: datetime

    @classmethod
    def of(cls, nodes: Sequence[NodeStatus]) -> Self | None:
        """Return it if a ready node says so. Another may lack the entry that set the clock back."""
        for node in nodes:
            if node.ready and node.HasField("cluster_clock_ahead"):
                return cls(node.cluster_clock_ahead.ToTimedelta(), node.clock.ToDatetime(UTC))
        return None

    def __str__(self) -> str:
        """Say what is wrong, for the command line."""
        return (
            f"the cluster's clock is {describe_span(self.by)} ahead of the nodes' clocks, "
            "so no election that ends sooner can open"
        )


class ClockWait(NamedTuple):
    """A node does not believe a leap of its clock yet."""

    node: str
    leap: timedelta
    time_left: timedelta
    at_start: bool

    def __str__(self) -> str:
        """Say what has happened, of the node as "it"."""
        leap = describe_span(self.leap)
        if self.at_start:
            what = f"its clock is not synchronised, is {leap} past the last trusted time"
            what += ", and would close an election"
        else:
            what = f"its clock has leapt {leap} ahead"
        seconds = int(self.time_left.total_seconds()) + 1
        return f"{what}; it waits up to {seconds} s before it believes that"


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
    # A unit is used from five of it on, so that rounding changes the span by at most a tenth.
    return format_timedelta(span, threshold=5, locale=language)
