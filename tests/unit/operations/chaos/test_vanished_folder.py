"""The fault `vanished-folder`, on a shell script that plays a node."""

import random
import time
from contextlib import nullcontext
from pathlib import Path

import pytest

from quorate_operations.chaos.run.active_fault import ActiveFault, Planned
from quorate_operations.chaos.run.cluster import disks
from quorate_operations.chaos.run.cluster.base import NodeError
from quorate_operations.chaos.run.cluster.processes import ProcessCluster
from quorate_operations.chaos.run.faults.host import vanished_folder

MOVING_SEED = 1
AWAIT_THE_MOVE = 'while [ -d "$0" ]; do sleep 0.01; done; '


class ScriptCluster(ProcessCluster):
    """One node, which runs `reaction` when its data folder `$0` has gone."""

    def __init__(self, folder: Path, reaction: str) -> None:
        super().__init__(folder, folder, nodes=1, rng=random.Random(1))  # noqa: S311
        self._reaction = reaction

    async def _create(self) -> None:
        self._cleanup.push_async_callback(self._kill_all)
        await self._add_machine("n1")
        await self.start("n1")

    def _command(self, name):
        # Not dash: it waits in vfork, and so never pauses, if SIGSTOP hits its child before exec.
        return ["bash", "-c", AWAIT_THE_MOVE + self._reaction, str(self.disks[name].data)]

    async def wait_ready(self):
        pass

    async def find_leader(self):
        return "n1"


class FaultUntilExit(ActiveFault[ScriptCluster]):
    async def hold(self) -> None:
        await self.cluster.processes["n1"].wait()


@pytest.mark.parametrize(
    ("reaction", "complaint"),
    [
        ("exit 6", None),
        ("echo a crash; exit 1", r"n1 ended \(1\): a crash"),
        ('mkdir "$0"; exit 6', "n1 made a new folder"),
    ],
)
async def test_node_must_end_in_good_order_and_gets_its_folder_back(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, reaction: str, complaint: str | None
) -> None:
    monkeypatch.setattr(disks, "why_not", lambda: "a plain folder is enough")
    plan = Planned(pause_s=0, kind="vanished-folder", target="all", seconds=0, seed=MOVING_SEED)
    async with ScriptCluster(tmp_path, reaction) as cluster:
        ballots = cluster.disks["n1"].data / "ballots"
        ballots.write_text("kept")
        fault = FaultUntilExit(cluster, plan, time.monotonic, set(), print)

        with pytest.raises(NodeError, match=complaint) if complaint else nullcontext():
            await vanished_folder(fault)

        assert ballots.read_text() == "kept"
        assert cluster.running("n1") == (complaint is None)
