"""The nodes of an earlier version become those of the present one, as in the upgrade guide."""

from chaos.stage import StageFault
from quorate_common.data_format import LATEST_FORMAT
from quorate_operations.chaos.run.availability import to_nodes
from quorate_operations.chaos.run.waiting import eventually


async def upgrade(fault: StageFault) -> None:
    """Change the program of one after another; then the new format is switched on by itself."""
    stage, names = fault.cluster, fault.cluster.names
    fault.aim(", ".join(names), *(to_nodes(name) for name in names))
    for name in fault.rng.sample(names, len(names)):
        await stage.stop(name)
        await fault.hold()
        stage.upgrade(name)
        await stage.start(name)
        await stage.wait_ready(name)

    async def switched_on() -> bool:
        seen = [await stage.status(name) for name in names]
        return all(status is not None and status.format == LATEST_FORMAT for status in seen)

    await eventually(switched_on, "the new format is switched on")
