"""What the healthy majority must do while a fault lasts, after its nodes were restarted.

1. It counts ballots: `no-ballot`. It answers the officers' calls too: `no-answer`.
2. It holds a whole secret election: `no-secret-election`.
3. A first backup has the receipt key of each of its nodes: `incomplete-backup`.
4. `quorate status` shows it, and shows the faulty nodes as they are: `untrue-status`.

The nemesis has awaited a leader after each restart. Every client here begins at a faulty node.
Nothing is timed: the limits only end a run that would wait for ever.
"""

import asyncio
import json
import sys
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from chaos.load.workload import FullWorkload
from chaos.stage import Stage
from quorate_operations.chaos.run.records import Violation
from quorate_operations.chaos.run.tools import ToolError, run_tool
from quorate_operations.chaos.run.waiting import eventually

LAST_CALLS_S = 90.0
STATUS_S = 15.0
CONDITIONS = {
    "dead-name": {"down"},
    "cut-off": {"cut_off"},
    "silent-port": {"down"},
    "stalled-disk": {"up", "cut_off"},  # it answers no other node once it has something to write
}
"""What `quorate status` may call a node with each fault."""


class Majority:
    """The healthy nodes of `stage`, beside the fault `lasting`. `broken`: see `broken_client`."""

    def __init__(self, stage: Stage, load: FullWorkload, lasting: str, broken: str) -> None:
        self._stage = stage
        self._load = load
        self._lasting = lasting
        self._broken = broken
        self.violations: list[Violation] = []

    async def check(self, working: asyncio.Task[None]) -> None:
        """Check every rule. `working` runs the load, which is stopped after the first rule."""
        await self._check_ballots()
        self._load.stop()
        await asyncio.gather(self._check_status(), self._check_backup())
        await asyncio.wait({working}, timeout=LAST_CALLS_S)
        if working.done():
            await self._check_secret_election()  # the load's changes to the roll would delay it
        else:
            self.violations.append(Violation("no-answer", "the load's last calls do not end"))

    async def _check_ballots(self) -> None:
        before = self._load.acknowledged_ballots

        async def is_counted() -> bool:
            return self._load.acknowledged_ballots > before

        try:
            await eventually(is_counted, "a ballot is counted")
        except TimeoutError as error:
            self.violations.append(Violation("no-ballot", str(error)))

    async def _check_secret_election(self) -> None:
        if problem := await self._load.hold_sealed():
            self.violations.append(Violation("no-secret-election", problem))

    async def _check_backup(self) -> None:
        """Make a first backup, as an operator does."""
        folder = self._stage.cluster_folder / "scheduled-backups"
        try:
            backup = await self._quorate("backups", "run", str(folder), "--once")
        except ToolError as error:
            self.violations.append(Violation("incomplete-backup", str(error)))
            return
        for name in self._stage.healthy:
            if name not in backup["receipt_keys"]:
                self.violations.append(
                    Violation("incomplete-backup", f"it lacks the receipt key of {name}")
                )

    async def _check_status(self) -> None:
        """Ask until the answer is true: on a busy machine, the leader may change at any time."""
        errors: list[str] = []

        async def is_true() -> bool:
            try:
                status = await self._quorate("status")
                errors[:] = status_errors(status, self._stage.faulty, self._lasting)
            except ToolError as error:
                errors[:] = [str(error)]
            return not errors

        try:
            await eventually(is_true, "the status is true", STATUS_S)
        except TimeoutError:
            self.violations += [Violation("untrue-status", error) for error in errors]

    async def _quorate(self, *arguments: str) -> dict[str, Any]:
        """Run a command, and return its JSON. Raises ToolError."""
        faulty = ",".join(self._stage.faulty)
        program = (sys.executable, "-m", "chaos.faulty_first", faulty, self._broken)
        printed = await run_tool(
            *program, *arguments, f"--cluster={self._stage.cluster_folder}", "--json"
        )
        return json.loads(printed)


def status_errors(status: Mapping[str, Any], faulty: Sequence[str], lasting: str) -> Iterator[str]:
    """Yield what is untrue in the output of `quorate status --json`."""
    if not status["majority_ready"]:
        yield "no majority is shown"
    if status["leader"] is None or status["leader"] in faulty:
        yield f"the leader is shown as {status['leader']}"
    for node in status["nodes"]:
        name = node["name"]
        is_ready = node.get("ready", False)
        if name not in faulty:
            if not is_ready:
                yield f"{name} is healthy, and is not shown as ready"
        elif is_ready:
            yield f"{name} is faulty, and is shown as ready"
        elif node["condition"] not in CONDITIONS[lasting]:
            yield f"{name} has the fault {lasting}, and is shown as {node['condition']}"
