"""A node's clock that needs no peers, for tests of the code that reads it."""

from quorate_node.cluster.node_clock import NodeClock


class LoneMachine:
    """Stands in for the `PeerMonitor` of a node whose clock is the median."""

    clock_is_known = True
    offset_us = 0

    def __init__(self, reading_us, clock_is_sane=lambda: True):
        self.reading_us = reading_us
        self.clock_is_sane = clock_is_sane

    async def majority_agrees(self):
        return self.clock_is_sane()


def believing(peers):
    """Return a `NodeClock` over these peers that waits neither at start nor after a leap."""
    return NodeClock(peers, leap_wait_s=0, start_wait_s=0)
