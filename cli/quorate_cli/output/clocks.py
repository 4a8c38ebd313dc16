"""The text and JSON with which `quorate status` reports wrong clocks."""

from collections.abc import Iterator, Sequence

from quorate_office.checks.clocks import CURE, ClockAhead, clock_waits
from quorate_proto.v1.cluster_pb2 import NodeStatus


def clock_lines(nodes: Sequence[NodeStatus]) -> Iterator[str]:
    """Yield a line for each node that waits after a clock jump, and if the cluster is ahead."""
    for wait in clock_waits(nodes):
        yield f"{wait.node}: {wait}"
    ahead = ClockAhead.of(nodes)
    if ahead is not None:
        yield f"{ahead}; if their time is right, run `{CURE}`"


def clock_fields(nodes: Sequence[NodeStatus]) -> dict[str, object]:
    """Return the facts of `clock_lines` as JSON data."""
    ahead = ClockAhead.of(nodes)
    return {
        "cluster_clock_ahead_s": None if ahead is None else ahead.by.total_seconds(),
        "clock_waits": [
            {
                "node": wait.node,
                "leap_s": wait.leap.total_seconds(),
                "left_s": wait.time_left.total_seconds(),
                "at_start": wait.at_start,
            }
            for wait in clock_waits(nodes)
        ],
    }
