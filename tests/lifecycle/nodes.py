"""Three nodes in this process, of which one may be dead or frozen.

Each has its own event loop, so that it can freeze alone. A node that dies stops in an orderly way,
since a thread cannot be killed. The chaos suite sends real signals.
"""

import threading
from contextlib import ExitStack
from unittest.mock import patch

from lifecycle import servers
from quorate_replication.raft.thread import RaftEngine

NAMES = ("n1", "n2", "n3")
_RAFT = {"heartbeat_s": 0.1, "election_timeout_min_s": 0.5, "election_timeout_max_s": 1.0}
_HURRIED = {
    "quorate_node.cluster.peers.HUNG_S": 0.3,
    "quorate_node.cluster.peers.INTERVAL_S": 0.25,
    "quorate_node.cluster.peers.TIMEOUT_S": 0.4,
    "quorate_node.sealed.attestation.COMPARE_TIMEOUT_S": 2,
    "quorate_node.sealed.attestation.POLL_S": 0.2,
}
"""Shorter timeouts, so that the others notice an outage soon."""


class Nodes(ExitStack):
    """The running nodes of a `cluster` folder. `absent` is the dead or frozen one, or ""."""

    def __init__(self, cluster):
        super().__init__()
        self._cluster = cluster
        self._running = {}
        self._loops = {}
        self._thawed = threading.Event()
        self.absent = ""

    def __enter__(self):
        for name, value in _HURRIED.items():
            self.enter_context(patch(name, value))
        for name in NAMES:
            self._running[name] = self.enter_context(ExitStack())
            self._start(name)
        self.callback(lambda: self._thawed.set())  # noqa: PLW0108 - each freeze has a new event
        return self

    def _start(self, name):
        """Start a node, and remember its two event loops: its own, and that of its Raft thread."""
        stack = self._running[name]
        loops = [stack.enter_context(servers.event_loop())]
        self._loops[name] = loops

        def make_engine(*arguments, **options):
            engine = RaftEngine(*arguments, **options)
            loops.append(engine._loop)  # noqa: SLF001
            return engine

        with patch("quorate_node.process.RaftEngine", make_engine):
            settings = self._cluster / "nodes" / name / "node.toml"
            stack.enter_context(servers.node(loops[0], settings, _RAFT))

    def kill(self, name):
        self.absent = name
        self._running[name].close()
        del self._loops[name]

    def freeze(self, name):
        """Block the node's loop and its Raft thread. Its sockets stay open."""
        self.absent = name
        self._thawed = threading.Event()
        for loop in self._loops[name]:
            loop.call_soon_threadsafe(self._thawed.wait)

    def restart(self, *names):
        """Stop these nodes, and then start them."""
        for name in names:
            self._running[name].close()
        for name in names:
            self._start(name)

    def bring_back(self):
        """Thaw the absent node, or start it again if it is dead."""
        self._thawed.set()
        if self.absent not in self._loops:
            self._start(self.absent)
        self.absent = ""
