"""New certificates while the nodes run: one node's own, or a new CA in its three steps.

A connection keeps the certificate that it began with. So some are broken after each step: a new
connection meets the current certificates.
"""

import asyncio
import datetime as dt
from functools import partial

from chaos.stage import StageFault
from quorate_client import NotDone
from quorate_operations.chaos.run.waiting import eventually, finish
from quorate_operations.pki.ca_rotation import STEPS, RotationStep, rotate_ca
from quorate_operations.pki.issue import renew as renew_certificates

AUTHORITY = "CA"
SEALED_S = 150.0
"""The second step waits for the end of a sealed election that does not know the new CA."""
TRUSTED_BY_ALL = 2
"""The step after which everybody has to take the new files: the next one forgets the old CA."""


async def renew(fault: StageFault) -> None:
    """Renew the certificate of a node, or the CA."""
    if fault.planned.target == AUTHORITY:
        fault.aim(AUTHORITY)
        await _renew_authority(fault)
    else:
        await _renew_node(fault)


async def _renew_node(fault: StageFault) -> None:
    stage, name = fault.cluster, await fault.aim_at_node()
    before = await _end_of(fault, name)
    await finish(
        asyncio.to_thread(renew_certificates, stage.cluster_folder, [name], dt.datetime.now(dt.UTC))
    )

    async def shown() -> bool:
        return await _end_of(fault, name) > before

    await eventually(shown, f"{name} shows its new certificate")
    stage.network.reset(stage.network.links_of(name))
    await fault.hold()


async def _end_of(fault: StageFault, name: str) -> int:
    """Return when a node's certificate ends, in seconds since 1970; 0 if it does not answer."""
    status = await fault.cluster.status(name)
    return 0 if status is None else status.certificates.end.seconds


async def _renew_authority(fault: StageFault) -> None:
    stage = fault.cluster
    for number in range(1, STEPS + 1):
        done = await eventually(partial(_next_step, fault), f"step {number} of a new CA", SEALED_S)
        assert done.number == number, f"step {done.number} came after {number - 1}"
        if number >= TRUSTED_BY_ALL:
            stage.follow()
        stage.network.reset(stage.network.links_of(fault.rng.choice(stage.names)))
        await fault.hold()


async def _next_step(fault: StageFault) -> RotationStep | None:
    """Do a step as an operator does: again, if the nodes are not there yet."""
    now = dt.datetime.now(dt.UTC)
    try:
        return await finish(asyncio.to_thread(rotate_ca, fault.cluster.cluster_folder, now))
    except NotDone:
        return None
