"""Calls whose response is never read, because the client's flow-control window is closed."""

from collections.abc import Sequence
from functools import partial
from itertools import cycle

from hostile.crowd import crowd
from hostile.line import Line, Target

CONNECTIONS, CALLS = 45, 40  # more than a node waits for, and no flood
METHODS = (
    "/quorate.v1.AuthService/GetChallenge",
    "/quorate.v1.ElectionService/ListElections",
    "/quorate.v1.ClusterService/GetClusterStatus",
    "/grpc.health.v1.Health/Watch",
)


async def attack(targets: Sequence[Target]) -> None:
    """Ask, and do not listen."""

    async def ask(line: Line) -> None:
        for method in cycle(METHODS):
            await line.room(CALLS)
            await line.call(method, b"")

    await crowd(targets, CONNECTIONS, ask, partial(Line.open, window=0))
