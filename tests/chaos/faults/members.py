"""Members that come, go and are replaced while the crowd votes; there are as many again afterwards.

A removed node ends with a status of its own, and does so again when it is started: then it has
disturbed nobody, which the crowd and the checker tell.
"""

from chaos.stage import Stage, StageFault
from quorate_operations.chaos.run.cluster.base import NodeError
from quorate_operations.processes.spawn import EXIT_REMOVED


async def add(fault: StageFault) -> None:
    """Let a new node join, catch up and vote; then somebody has to go."""
    fault.aim(fault.planned.target)
    new = await _join(fault)
    await fault.hold()
    gone = fault.rng.choice([name for name in fault.cluster.names if name != new])
    fault.target = f"{new}, then without {gone}"
    await _leave(fault.cluster, gone)


async def remove(fault: StageFault) -> None:
    """Remove a member, the leader perhaps; then another one comes."""
    leader = await fault.leader()
    others = [name for name in fault.cluster.names if name != leader]
    is_leader = fault.planned.target == "leader"
    gone = leader if is_leader else fault.rng.choice(others)
    fault.aim(f"{gone} ({'leader' if is_leader else 'follower'})")
    await _leave(fault.cluster, gone)
    await fault.hold()
    new = await _join(fault)
    fault.target += f", then with {new}"


async def replace(fault: StageFault) -> None:
    """Lose a machine with its disk, and put a new one in its place."""
    name = await fault.aim_at_node()
    await fault.cluster.kill(name)
    await fault.hold()
    await fault.cluster.replace(name)
    await fault.cluster.wait_counted(name)


async def _join(fault: StageFault) -> str:
    name = await fault.cluster.add()
    await fault.cluster.wait_counted(name)
    return name


async def _leave(stage: Stage, name: str) -> None:
    await stage.remove(name)
    await _ends_as_removed(stage, name)
    await stage.start(name)
    await _ends_as_removed(stage, name)
    await stage.forget(name)


async def _ends_as_removed(stage: Stage, name: str) -> None:
    """Raise NodeError if it does not end by itself, or as something else."""
    if await stage.wait_exit(name) != EXIT_REMOVED:
        raise NodeError(
            f"{name} was removed, and should end with {EXIT_REMOVED}: {stage.describe_exit(name)}"
        )
