"""Faults that stay for a whole run, on as many nodes as a majority can spare.

Each is a context manager: it makes the fault on a stage whose nodes have names, and mends it at
the end. `stage.faulty` has the nodes.
"""

from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager

from chaos.network import between
from chaos.stage import Stage


@asynccontextmanager
async def dead_name(stage: Stage) -> AsyncGenerator[None]:
    """Kill them. As under Compose, the name of any node that does not run gets no answer."""
    assert stage.name_server is not None, "the nodes have no names"
    stage.name_server.is_answered = stage.running
    try:
        await stage.each(stage.kill, stage.faulty)
        yield
    finally:
        stage.name_server.heal()
        await stage.each(stage.start, stage.faulty)


@asynccontextmanager
async def cut_off(stage: Stage) -> AsyncGenerator[None]:
    """Drop all packets between them and the healthy nodes. Clients still reach them."""
    links = between(stage.faulty, stage.healthy)
    try:
        await stage.network.drop(links)
        yield
    finally:
        await stage.network.heal(links)


@asynccontextmanager
async def silent_port(stage: Stage) -> AsyncGenerator[None]:
    """SIGSTOP them: their ports accept connections from peers and clients, and never answer."""
    for name in stage.faulty:
        stage.pause(name)
    try:
        yield
    finally:
        for name in stage.faulty:
            stage.resume(name)


@asynccontextmanager
async def stalled_disk(stage: Stage) -> AsyncGenerator[None]:
    """Let their disks take no write. Their processes and their network are well."""
    async with AsyncExitStack() as stack:
        for name in stage.faulty:
            await stack.enter_async_context(stage.disks[name].frozen())
        yield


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
