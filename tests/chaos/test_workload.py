"""A caller's error must not cost the run its report."""

import asyncio
import random

from chaos.load.workload import LIGHT, FullWorkload
from chaos.sealed.workload import SealedHolding
from quorate_client import Profile
from quorate_client.profile import Node
from support.clubs.store_desks import Desks


async def test_a_caller_that_raises_is_recorded_and_the_others_go_on(monkeypatch):
    has_failed = asyncio.Event()
    finished = []

    async def fail(*_):
        has_failed.set()
        raise KeyError("counts")

    async def outlast(*_):
        await has_failed.wait()
        await asyncio.sleep(0.01)
        finished.append("the desks")

    monkeypatch.setattr(SealedHolding, "keep_holding", fail)
    monkeypatch.setattr(Desks, "work", outlast)
    profile = Profile((Node("n1", "127.0.0.1:7401"),), lab=True)
    rng = random.Random(1)  # noqa: S311 - not for keys
    async with FullWorkload(lambda: profile, rng, LIGHT, officers=False) as workload:
        workload.stop()  # so no other caller begins a call
        await workload.run()

    [failure] = workload.recorder.unexpected
    assert failure.startswith("a caller gave up at ")
    assert failure.endswith("KeyError: 'counts'\n")
    assert finished == ["the desks"]
