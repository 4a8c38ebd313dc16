"""The nemesis: it injects the scheduled faults, undoes them, and records them."""

import asyncio
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Generic

from quorate_client import QuorateError
from quorate_operations.chaos.run.active_fault import ActiveFault, Planned
from quorate_operations.chaos.run.availability import Harm, majority_can_work, to_nodes
from quorate_operations.chaos.run.cluster.base import NodeError
from quorate_operations.chaos.run.kinds import C, Kind, Priority
from quorate_operations.chaos.run.narrator import Narrator
from quorate_operations.chaos.run.records import Fault
from quorate_operations.chaos.run.tools import ToolError
from quorate_operations.chaos.run.waiting import finish_all

MIN_FAULTS = 2  # of the schedule are injected, however slow the machine is


@dataclass(frozen=True, slots=True)
class _EndedFault:
    """A fault that has ended. Whether a majority could work also depends on those it overlaps."""

    kind: str
    target: str
    harms: Sequence[Harm]
    start_s: float
    end_s: float

    def overlaps(self, other: "_EndedFault") -> bool:
        return self.start_s < other.end_s and other.start_s < self.end_s


class Nemesis(Generic[C]):
    """Injects faults of these kinds into a cluster whose nodes are ready."""

    def __init__(self, cluster: C, kinds: Iterable[Kind[C]], narrator: Narrator) -> None:
        self.faults: list[Fault] = []
        """The faults that have ended, in the order of their start."""
        self._cluster = cluster
        self._kinds = {kind.name: kind for kind in kinds}
        self._narrator = narrator
        self._claimed_nodes: set[str] = set()
        self._followed_kinds: set[str] = set()
        """The kinds that had their own entry. One that came only beside another is still due."""

    async def run(self, schedule: Sequence[Planned], until_s: float) -> None:
        """Follow the schedule until it ends, or the next fault would last beyond `until_s`.

        All healthy nodes are ready again before the next fault begins. Raises NodeError if one does
        not come back, and ToolError if this machine fails to inject a fault.
        """
        for planned in schedule:
            if self._is_too_late(planned, until_s):
                break
            self._followed_kinds.add(planned.kind)
            await asyncio.sleep(planned.pause_s)
            await self._inject_with_partner(planned)
            await self._cluster.wait_ready()
            self._record_readiness()
            await self._report_recovery()

    def _is_too_late(self, planned: Planned, until_s: float) -> bool:
        if len(self.faults) < MIN_FAULTS:
            return False
        is_first_of_kind = planned.kind not in self._followed_kinds
        if is_first_of_kind and self._kinds[planned.kind].priority is not Priority.RANDOM:
            return False
        return self._narrator.now() + planned.pause_s + planned.longest_s > until_s

    async def _inject_with_partner(self, planned: Planned) -> None:
        """Inject a fault and the one beside it, and record both even if they go wrong."""
        ended: list[_EndedFault] = []
        injections = [self._inject(planned, 0.0, ended)]
        if planned.beside is not None:
            injections.append(self._inject(planned.beside, planned.beside.pause_s, ended))
        try:
            await finish_all(injections)
        except ToolError:
            raise  # the machine failed, which says nothing about the cluster
        except (TimeoutError, QuorateError) as error:
            raise NodeError(f"{planned.kind}: {error}") from None
        finally:
            ended.sort(key=lambda fault: fault.start_s)
            self.faults += [self._to_record(fault, ended) for fault in ended]

    async def _inject(self, planned: Planned, delay_s: float, ended: list[_EndedFault]) -> None:
        """Inject one fault after a delay, and add it to `ended`."""
        await asyncio.sleep(delay_s)
        kind = self._kinds[planned.kind]
        narrator = self._narrator

        def announce(target: str) -> None:
            narrator.report(f"{kind.name}: {kind.action.format(target=target)}")

        fault = ActiveFault(self._cluster, planned, narrator.now, self._claimed_nodes, announce)
        start_s = narrator.now()
        try:
            await kind.inject(fault)
        finally:
            fault.release()
            ended.append(_EndedFault(kind.name, fault.target, fault.harms, start_s, narrator.now()))
        narrator.report_detail(f"{kind.name} is undone")

    def _record_readiness(self) -> None:
        for index, fault in enumerate(self.faults):
            if fault.ready_s is None:
                self.faults[index] = replace(fault, ready_s=self._narrator.now())

    async def _report_recovery(self) -> None:
        leader = await self._cluster.find_leader() or "nobody"
        ready = len(self._cluster.healthy)
        ballots = self._narrator.count_ballots()
        self._narrator.report_detail(
            f"{ready} nodes are ready, {leader} leads, {ballots:,} ballots acknowledged so far"
        )

    def _to_record(self, fault: _EndedFault, ended: Sequence[_EndedFault]) -> Fault:
        concurrent = [other for other in ended if other is fault or other.overlaps(fault)]
        harms = [other.harms for other in concurrent]
        harms.append([to_nodes(*self._cluster.faulty)])
        return Fault(
            kind=fault.kind,
            target=fault.target,
            start_s=fault.start_s,
            end_s=fault.end_s,
            majority=majority_can_work(self._cluster.names, *harms),
        )
