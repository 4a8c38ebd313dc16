"""A backup, taken under load, becomes a second cluster beside the first, which goes on.

What the second one may and must know, the checker tells at the end (`checker/copies.py`).
"""

from functools import partial

from chaos.active_fault import Deed
from chaos.program import Origin
from chaos.records import Backup
from chaos.stage import Second, Stage
from quorate_client import AsyncClient
from quorate_operations.recovery.recover import restore


async def copy(deed: Deed) -> None:
    """Make a second cluster, and let both run for a while."""
    stage, name = deed.stage, f"copy-{len(deed.stage.seconds) + 1}"
    deed.target = name
    file = stage.cluster.path / name
    began_s = deed.now()
    async with AsyncClient(stage.profile) as operator:
        await operator.backup(file)
    backup = Backup(began_s=began_s, ended_s=deed.now())
    folder = stage.folder / "logs" / name  # what is left of it is logs
    second = Stage(
        folder, nodes=len(stage.names), rng=deed.rng, origin=Origin(make=partial(restore, file))
    )
    await second.__aenter__()
    stage.seconds.append(Second(name, backup, second))
    try:
        await deed.hold()
    finally:
        await second.each(second.kill)
