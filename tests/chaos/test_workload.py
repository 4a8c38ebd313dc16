"""The load outlasts its own troubles, so that a run fails only for those of the cluster."""

import asyncio
import random

import pytest

from chaos.load.boards import Board
from chaos.load.clients import LoadClient
from chaos.load.workload import LIGHT, FullWorkload
from chaos.sealed.workload import SealedHolding
from chaos.stage import Stage
from quorate_client import NotDone, Profile
from quorate_client.profile import Node
from quorate_operations.chaos.run.workload.recorder import Recorder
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


@pytest.mark.cluster
@pytest.mark.extended
async def test_a_board_decides_after_an_outage_that_left_a_draft_behind(tmp_path):
    stopping = asyncio.Event()

    class InterruptedClient(LoadClient):
        electorates = 0

        async def change_electorate(self, *arguments):
            self.electorates += 1
            if self.electorates == 1:
                raise NotDone("no node answered")
            stopping.set()
            return await super().change_electorate(*arguments)

    recorder = Recorder()
    rng = random.Random(1)  # noqa: S311 - not for keys
    board = Board(recorder, rng)
    async with (
        Stage(tmp_path, rng=rng) as stage,
        InterruptedClient(lambda: stage.profile, timeout_s=20) as client,
    ):
        await board.keep_deciding(client, stopping)

    assert recorder.unexpected == []
    assert board.decisions == 1
