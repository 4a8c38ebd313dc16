"""Members that come, go and are replaced while the crowd votes; there are as many again afterwards.

A removed node ends with a status of its own, and does so again when it is started: then it has
disturbed nobody, which the crowd and the checker tell.
"""

from chaos.active_fault import Deed
from chaos.nodes import NodeEnded
from chaos.stage import Stage
from quorate_operations.processes.spawn import EXIT_REMOVED


async def add(deed: Deed) -> None:
    """Let a new node join, catch up and vote; then somebody has to go."""
    new = await _join(deed)
    await deed.hold()
    gone = deed.rng.choice([name for name in deed.stage.names if name != new])
    deed.target = f"{new}, then without {gone}"
    await _leave(deed.stage, gone)


async def remove(deed: Deed) -> None:
    """Remove a member, the leader perhaps; then another one comes."""
    leader = await deed.leader()
    others = [name for name in deed.stage.names if name != leader]
    is_leader = deed.planned.target == "leader"
    gone = leader if is_leader else deed.rng.choice(others)
    deed.target = f"{gone} ({'leader' if is_leader else 'follower'})"
    await _leave(deed.stage, gone)
    await deed.hold()
    new = await _join(deed)
    deed.target += f", then with {new}"


async def replace(deed: Deed) -> None:
    """Lose a machine with its disk, and put a new one in its place."""
    name = await deed.node()
    await deed.stage.kill(name)
    await deed.hold()
    await deed.stage.replace(name)
    await deed.stage.wait_counted(name)


async def _join(deed: Deed) -> str:
    name = await deed.stage.add()
    await deed.stage.wait_counted(name)
    return name


async def _leave(stage: Stage, name: str) -> None:
    await stage.remove(name)
    await _ends_as_removed(stage, name)
    await stage.start(name)
    await _ends_as_removed(stage, name)
    await stage.forget(name)


async def _ends_as_removed(stage: Stage, name: str) -> None:
    """Raise NodeEnded if it does not end by itself, or as something else."""
    if await stage.wait_exit(name) != EXIT_REMOVED:
        raise NodeEnded(
            f"{name} was removed, and should end with {EXIT_REMOVED}: {stage.ending(name)}"
        )
