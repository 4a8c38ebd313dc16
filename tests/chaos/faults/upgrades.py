"""The nodes of an earlier version become those of the present one, as in the upgrade guide."""

from chaos.active_fault import Deed
from chaos.availability import to_nodes
from chaos.tools import eventually
from quorate_common.data_format import LATEST_FORMAT


async def upgrade(deed: Deed) -> None:
    """Change the program of one after another; then the new format is switched on by itself."""
    stage, names = deed.stage, deed.stage.names
    deed.claim(*names)
    deed.harms += [to_nodes(name) for name in names]
    for name in deed.rng.sample(names, len(names)):
        await stage.stop(name)
        await deed.hold()
        stage.upgrade(name)
        await stage.start(name)
        await stage.wait_ready(name)

    async def switched_on() -> bool:
        seen = [await stage.status(name) for name in names]
        return all(status is not None and status.format == LATEST_FORMAT for status in seen)

    await eventually(switched_on, "the new format is switched on")
