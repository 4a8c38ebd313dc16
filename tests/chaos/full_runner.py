"""The shipped runner, with the further workloads' last questions, and a fault that may stay."""

import asyncio
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from chaos import checker
from chaos.faults.lasting import lasting_fault
from chaos.faulty_first import faulty_first
from chaos.full_records import Copy, FullRun
from chaos.load.workload import CLOSE_S, FullWorkload
from chaos.majority import Majority
from chaos.stage import Stage
from quorate_operations.chaos.run.records import Fault, Verdict
from quorate_operations.chaos.run.runner import Runner, Scenario


class FullRunner(Runner[Stage]):
    """See `Runner`.

    Args:
        lasting: the fault that stays for the whole run, if any; see `faults/lasting.py`.
        broken: see `broken_client`.
    """

    workload: FullWorkload

    def __init__(  # noqa: PLR0913 - the arguments above
        self,
        scenario: Scenario[Stage],
        stage: Stage,
        workload: FullWorkload,
        show: Callable[[str], None],
        *,
        lasting: str,
        broken: str,
    ) -> None:
        super().__init__(scenario, stage, workload, show)
        self._lasting = lasting
        self._majority = Majority(stage, workload, lasting, broken)
        self._lasted: list[Fault] = []
        self._last_answers: dict[str, object] = {}  # by their fields in `FullRun`
        if lasting:
            self.min_ballots = 0  # `Majority` awaits its own ballot

    async def inject_faults(self, voting: asyncio.Task[None]) -> None:
        """Keep the lasting fault meanwhile, if there is one. An odd seed gives it to the leader."""
        if not self._lasting:
            await super().inject_faults(voting)
            return
        kind = f"lasting-{self._lasting}"
        of_leader = self.scenario.seed % 2 == 1
        async with lasting_fault(self.cluster, self._lasting, of_leader=of_leader):
            start_s = self.narrator.now()
            target = f"{', '.join(self.cluster.faulty)} ({'leader' if of_leader else 'follower'})"
            self.narrator.report(f"{self._lasting} stays on {target}")
            with faulty_first(self.cluster.faulty):
                await super().inject_faults(voting)
                if not self.stopped:
                    self.narrator.report(
                        "asking the majority for ballots, status, a backup, a secret election"
                    )
                    await self._majority.check(voting)
                self.workload.stop()
        end_s = self.narrator.now()
        self._lasted = [
            Fault(kind=kind, target=target, start_s=start_s, end_s=end_s, majority=True)
        ]

    async def read_final_state(self) -> None:
        await super().read_final_state()
        await self.workload.leavers.search(map(self.cluster.data, self.cluster.names), CLOSE_S)

    async def read_after_restart(self) -> None:
        await super().read_after_restart()
        stage = self.cluster
        answers = self._last_answers
        answers["stores"] = await self.workload.stores()
        await self.workload.documents.check(await self.workload.connect_to_each())
        answers["paper"] = await self.workload.paper()
        answers["sealed"] = await self.workload.sealed()
        await stage.for_each(stage.kill)
        answers["statements"] = {name: _statements(stage.data(name)) for name in stage.names}
        answers["copies"] = await self._ask_copies()

    def record(self) -> FullRun:
        run = super().record()
        run = replace(
            run,
            faults=(*self._lasted, *run.faults),
            observed=(*run.observed, *self._majority.violations),
        )
        return FullRun.extend(
            run,
            proxy_votes=self.workload.meeting.judged,
            erased=len(self.workload.leavers.erased),
            rekey_races=self.workload.rekeying.races,
            decisions=self.workload.board.decisions,
            sets=self.workload.districts.sets,
            store_calls=tuple(self.workload.store_calls),
            **self._last_answers,
        )

    def check(self, run: FullRun) -> Verdict:
        return checker.check(run)

    async def _ask_copies(self) -> tuple[Copy, ...]:
        copies = []
        for second in self.cluster.seconds:
            self.narrator.report(f"asking {second.name}, which was made from a backup")
            await second.stage.start_ended()
            await second.stage.wait_ready()
            profile = second.stage.profile
            copies.append(await self.workload.ask_copy(second.name, profile, second.backup))
            await second.stage.for_each(second.stage.kill)
        return tuple(copies)


def _statements(data: Path) -> bytes:
    file = data / "receipts" / "statements"
    return file.read_bytes() if file.exists() else b""
