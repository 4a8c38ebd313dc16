"""Consistent copies of the whole state for backups, and digests for comparing replicas.

The Raft thread only freezes the state, which means that it takes an immutable view. Other threads
read that view and free it, while the node goes on. A digest is a hash of the whole state.
"""

import asyncio
from collections.abc import AsyncGenerator, Callable, Iterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from time import monotonic

from quorate_replication import Replica
from quorate_replication.state import snapshot
from quorate_replication.state.clock import NEVER_US
from quorate_replication.state.machine import Elections, FrozenElections

CHUNK_BYTES = 128 << 10


@dataclass(frozen=True, slots=True)
class StateCopy:
    """The state at one point in the log."""

    index: int
    """The index of the last log entry that it includes."""
    term: int
    """The term in which the copy was made. That is the term of its last entry, or a later one."""
    made_us: int
    """When the copy was made, by this machine's clock."""
    state: FrozenElections

    @property
    def cluster_us(self) -> int | None:
        """The cluster clock in microseconds since 1970 UTC, or None before its first reading."""
        return None if self.state.clock.now_us == NEVER_US else self.state.clock.now_us

    @property
    def members(self) -> tuple[str, ...]:
        """The members' names."""
        return self.state.clock.members

    @property
    def has_open_plain_election(self) -> bool:
        """Whether an election without sealed ballots is open.

        The copy then holds running counts, and comparing two copies could reveal a vote.
        """
        now_us = self.state.clock.now_us
        return any(
            not election.box.is_sealed and not election.is_over(now_us)
            for _, election in self.state.elections.in_order()
        )

    async def chunks(self) -> AsyncGenerator[bytes]:
        """Yield the serialized state."""
        frames = snapshot.dump(self.state)
        while chunk := await asyncio.to_thread(_next_chunk, frames):
            yield chunk


@asynccontextmanager
async def current_state(
    replica: Replica, clock_us: Callable[[], int], timeout_s: float
) -> AsyncGenerator[StateCopy]:
    """Hold a copy with everything acknowledged before the call. Raises NotCommitted."""

    def query(state: Elections) -> StateCopy:
        status = replica.status
        return StateCopy(status.applied_index, status.term, clock_us(), state.freeze())

    await replica.barrier(timeout_s)
    copy = await replica.read(query)
    try:
        yield copy
    finally:
        await asyncio.shield(asyncio.to_thread(_release, copy.state))


def _next_chunk(frames: Iterator[bytes]) -> bytes:
    """Join frames until they reach `CHUNK_BYTES`. Return b"" when there are none left."""
    chunk = bytearray()
    for frame in frames:
        chunk += frame
        if len(chunk) >= CHUNK_BYTES:
            break
    return bytes(chunk)


def _release(state: FrozenElections) -> None:
    """Free a copy in steps, since freeing it at once would hold the interpreter lock for long."""
    for _ in state.dismantle():
        pass


INTERVAL_S = 1.0  # between two digests; otherwise constant polling would occupy a core


class StateDigest:
    """The latest digest of a replica's state.

    Computing one reads the whole state, so callers share the computation. It continues after a
    caller times out.
    """

    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self._index = -1  # the log index of `_digest`; -1 until the first one is computed
        self._digest = b""
        self._task: asyncio.Task[None] | None = None
        self._next_allowed_at = 0.0

    async def get(self, timeout_s: float) -> tuple[int, bytes] | None:
        """Return a log index and the state's digest at that index, or None on timeout.

        Raises NotCommitted once the replica is stopped.
        """
        if self._index != self._replica.status.applied_index:
            if self._task is None or self._task.done():
                self._task = asyncio.create_task(self._compute(), name="digest")
            try:
                async with asyncio.timeout(timeout_s):
                    await asyncio.shield(self._task)
            except TimeoutError:
                return None
        return self._index, self._digest

    async def _compute(self) -> None:
        await asyncio.sleep(max(0.0, self._next_allowed_at - monotonic()))
        self._index, self._digest = await self._replica.digest()
        self._next_allowed_at = monotonic() + INTERVAL_S
