"""Faults that stay for a whole run, on as many nodes as a majority can spare.

Each is a context manager: it makes the fault on a stage whose nodes have names, and mends it at
the end. `stage.faulty` has the nodes.
"""

import asyncio
import time
from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager

from chaos.stage import Stage
from quorate_common.watchdog import STUCK_TICKS, TICK_S
from quorate_operations.chaos.run.cluster import disks, namespace
from quorate_operations.chaos.run.cluster.network import links_between
from quorate_operations.chaos.run.tools import ToolError

# $0: the mount point. It is frozen from the first line of output until the input ends.
_FREEZE_UNTIL_END_OF_INPUT = 'fsfreeze -f "$0" && echo frozen && { read -r _; fsfreeze -u "$0"; }'

LASTING_NEEDS = {
    "dead-name": (namespace,),
    "cut-off": (namespace,),
    "silent-port": (namespace,),
    "stalled-disk": (namespace, disks),
}
"""The nodes' names need the same private network as dropped packets."""

RESTARTS = (
    "kill-follower",
    "kill-leader",
    "kill-all",
    "restart-storm",
    "rolling-restart",
    "leader-transfer",
)
"""The kinds that befall the healthy nodes beside a lasting fault."""


def why_not_lasting(kind: str) -> str:
    """Return why this lasting fault can't be made here; empty if it can."""
    reasons = {need.why_not() for need in LASTING_NEEDS[kind]}
    return "; ".join(sorted(reasons - {""}))


@asynccontextmanager
async def dead_name(stage: Stage) -> AsyncGenerator[None]:
    """Kill them. As under Compose, the name of any node that does not run gets no answer."""
    assert stage.name_server is not None, "the nodes have no names"
    stage.name_server.is_answered = stage.running
    try:
        await stage.for_each(stage.kill, stage.faulty)
        yield
    finally:
        stage.name_server.heal()
        await stage.for_each(stage.start, stage.faulty)


@asynccontextmanager
async def cut_off(stage: Stage) -> AsyncGenerator[None]:
    """Drop all packets between them and the healthy nodes. Clients still reach them."""
    links = links_between(stage.faulty, stage.healthy)
    try:
        await stage.network.drop(links)
        yield
    finally:
        await stage.network.heal(links)


@asynccontextmanager
async def silent_port(stage: Stage) -> AsyncGenerator[None]:
    """SIGSTOP them: their ports accept connections from peers and clients, and never answer."""
    for name in stage.faulty:
        await stage.pause(name)
    try:
        yield
    finally:
        for name in stage.faulty:
            await stage.resume(name)


@asynccontextmanager
async def stalled_disk(stage: Stage) -> AsyncGenerator[None]:
    """Let their disks take no write. After a long stall, restart them as a supervisor does."""
    began = time.monotonic()
    async with AsyncExitStack() as stack:
        for name in stage.faulty:
            await stack.enter_async_context(_frozen(stage.disks[name]))
        yield

    # The watchdog may have ended them. That exit shows only a while after the disk has thawed.
    if time.monotonic() - began > (STUCK_TICKS - 1) * TICK_S:
        await stage.for_each(stage.kill, stage.faulty)
        await stage.for_each(stage.start, stage.faulty)


@asynccontextmanager
async def _frozen(disk: disks.Disk) -> AsyncGenerator[None]:
    """Let every write wait until the block ends. Raises ToolError."""
    process = await asyncio.create_subprocess_exec(
        *("sh", "-c", _FREEZE_UNTIL_END_OF_INPUT, str(disk.mount_point)),
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        start_new_session=True,
    )
    try:
        if not await process.stdout.readline():
            raise ToolError(f"fsfreeze -f {disk.mount_point} failed")
        yield
    finally:
        process.stdin.close()
        await process.wait()


LASTING_FAULTS: Mapping[str, Callable[[Stage], AbstractAsyncContextManager[None]]] = {
    "dead-name": dead_name,
    "cut-off": cut_off,
    "silent-port": silent_port,
    "stalled-disk": stalled_disk,
}


@asynccontextmanager
async def lasting_fault(stage: Stage, kind: str, *, of_leader: bool) -> AsyncGenerator[None]:
    """Keep a fault on the largest minority, with the leader in it or not.

    Meanwhile the stage starts, mends and awaits only the healthy nodes.
    """
    leader = await stage.leader()
    followers = [name for name in stage.names if name != leader]
    candidates = [leader, *followers] if of_leader else followers
    minority = len(followers) // 2
    stage.faulty = tuple(sorted(candidates[:minority]))
    try:
        async with LASTING_FAULTS[kind](stage):
            yield
    finally:
        stage.faulty = ()
