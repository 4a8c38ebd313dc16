"""One run from its beginning to its end: the stage, the load, the nemesis, the last questions."""

import asyncio
import os
import platform
import random
import sys
from collections.abc import AsyncGenerator, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path

from rich.console import Console

from chaos.capabilities import left_out
from chaos.faults.lasting import lasting_fault
from chaos.faulty_first import faulty_first
from chaos.kinds import RESTARTS, kinds_for
from chaos.load import Workload
from chaos.load.workload import CLOSE_S, LIGHT, Size
from chaos.majority import Majority
from chaos.nemesis import Nemesis
from chaos.nodes import NodeEnded
from chaos.program import origin_of
from chaos.progress import follow
from chaos.records import Copy, Fault, NodeFinal, PaperElection, Run, SealedElection, Violation
from chaos.schedule import Planned, schedule
from chaos.stage import SNAPSHOT_ENTRIES, Stage
from quorate_client import QuorateError
from support.store_desks import StoreFinal

FINAL_READS_S = 180.0  # for every question that is left when the faults are over
NODES = 3
CALM_S = 1.0  # before the first fault and after the last one, for comparison
HOPELESS_S = 60.0  # nodes that break promises may never come to a sealed election's outcome
MIN_COUNTED, MIN_COUNTED_S = 200, 60.0  # on a busy machine a short run goes on until it has so many


@dataclass(frozen=True, slots=True)
class Options:
    """What to do: `kinds` of fault (None: all that can be made here), `broken`: see broken_node.

    `lasting`: the fault that stays for the whole run, if any; see `faults/lasting.py`.
    `impatient`: see `impatient_node`.
    """

    seconds: float
    seed: int
    nodes: int = NODES
    kinds: tuple[str, ...] | None = None
    broken: str = ""
    light: bool = False
    lasting: str = ""
    impatient: bool = False

    @property
    def size(self) -> Size:
        """The load. Broken nodes hold sealed elections only if those are what they break."""
        size = LIGHT if self.light else Size()
        if self.lasting:  # the majority's sealed election comes after the restarts
            return replace(size, sealed=False)
        if not self.broken:
            return size
        if self.broken == "no-sync":  # an officer's task raises when its earlier steps are lost
            size = replace(size, officers=False)
        return replace(size, sealed=self.broken == "forgetful-board", sealed_timeout_s=HOPELESS_S)

    @property
    def command(self) -> str:
        """The command that replays the schedule."""
        words = [f"make chaos SEED={self.seed} SECONDS={self.seconds:g}"]
        words += [f"NODES={self.nodes}"] if self.nodes != NODES else []
        words += [f"KINDS={','.join(self.kinds) or 'none'}"] if self.kinds is not None else []
        words += [f"LASTING={self.lasting}"] if self.lasting else []
        words += [f"BREAK={self.broken}"] if self.broken else []
        words += ["LIGHT=1"] if self.light else []
        words += ["IMPATIENT=1"] if self.impatient else []
        return " ".join(words)


async def play(options: Options, folder: Path, console: Console) -> tuple[Run, list[Violation]]:
    """Make a run in `folder`; return its record, and what was seen to go wrong meanwhile."""
    rng = random.Random(f"{options.seed}")  # noqa: S311 - not for keys
    # The longer it lasts the larger its snapshots become: they must not be all that nodes do.
    entries = max(SNAPSHOT_ENTRIES, int(2 * options.seconds))
    plan = _plan(options)
    upgraded = any(planned.kind == "upgrade" for planned in plan)
    with origin_of(options.broken, former=upgraded, impatient=options.impatient) as origin:
        stage = Stage(
            folder / "stage",
            nodes=options.nodes,
            rng=rng,
            snapshot_entries=entries,
            origin=origin,
            by_name=bool(options.lasting),
        )
        async with stage, Workload(lambda: stage.profile, rng, options.size) as load:
            scene = _Scene(options, plan, stage, load)
            await scene.play(console)
            return scene.record(), scene.violations()


def _plan(options: Options) -> tuple[Planned, ...]:
    """Return what will be done, of what can be done here."""
    usual = RESTARTS if options.lasting else kinds_for(options.nodes)
    kinds = usual if options.kinds is None else options.kinds
    possible = [kind for kind in kinds if kind not in left_out(options.nodes)]
    return schedule(options.seed, options.seconds, possible, options.nodes)


class _Scene:
    def __init__(
        self, options: Options, plan: Sequence[Planned], stage: Stage, load: Workload
    ) -> None:
        self._options = options
        self._stage = stage
        self._load = load
        self._finals: tuple[NodeFinal, ...] = ()
        self._stopped = ""
        self._copies: list[Copy] = []
        self._paper: tuple[PaperElection, ...] = ()
        self._sealed: tuple[SealedElection, ...] = ()
        self._stores: dict[str, StoreFinal] = {}
        self._statements: dict[str, bytes] = {}
        self._nemesis = Nemesis(stage, plan, load.now)
        self._majority = Majority(stage, load, options.lasting, options.broken)
        self._lasted: list[Fault] = []

    async def play(self, console: Console) -> None:
        await self._load.prepare()
        with suppress(NodeEnded):  # it is told already
            await self._suffer(console)
        try:
            async with asyncio.timeout(FINAL_READS_S):
                await self._end(console)
        except (NodeEnded, QuorateError, TimeoutError) as flaw:
            self._stopped = self._stopped or f"the last questions were not answered: {flaw}"

    async def _suffer(self, console: Console) -> None:
        """Work and be hurt for as long as was asked for."""
        load, nemesis, seconds = self._load, self._nemesis, self._options.seconds

        def said() -> str:
            return f"{len(nemesis.faults)} faults, {load.counted} answers that a ballot is counted"

        # The lasting fault is mended first: without a majority, the load's last calls never end.
        async with asyncio.TaskGroup() as tasks, self._lasting_fault(console):
            working = tasks.create_task(load.run())
            showing = tasks.create_task(follow(console, seconds, said))
            await self._hurt()
            showing.cancel()
            if self._options.lasting and not self._stopped:
                console.print(
                    "asking the majority for ballots, status, a backup, a secret election"
                )
                await self._majority.check(working)
            load.stop()

    async def _hurt(self) -> None:
        load = self._load
        enough = 0 if self._options.lasting else MIN_COUNTED  # `Majority` awaits its own ballot
        await asyncio.sleep(CALM_S)
        try:
            until = load.now() + self._options.seconds
            await self._nemesis.run(until)
            await asyncio.sleep(until - load.now())  # a short schedule is followed by calm
            while load.counted < enough and load.now() < until + MIN_COUNTED_S:  # noqa: ASYNC110 - nothing signals it
                await asyncio.sleep(CALM_S)
        except NodeEnded as flaw:
            self._stopped = str(flaw)
        await asyncio.sleep(CALM_S)

    @asynccontextmanager
    async def _lasting_fault(self, console: Console) -> AsyncGenerator[None]:
        """Keep the run's lasting fault, if it has one. An odd seed gives it to the leader."""
        kind = self._options.lasting
        if not kind:
            yield
            return
        of_leader = self._options.seed % 2 == 1
        async with lasting_fault(self._stage, kind, of_leader=of_leader):
            start_s = self._load.now()
            target = f"{', '.join(self._stage.faulty)} ({'leader' if of_leader else 'follower'})"
            console.print(f"{kind} stays on {target}")
            with faulty_first(self._stage.faulty):
                yield
        end_s = self._load.now()
        self._lasted.append(
            Fault(
                kind=f"lasting-{kind}", target=target, start_s=start_s, end_s=end_s, majority=True
            )
        )

    async def _end(self, console: Console) -> None:
        """Ask whatever is still open, then every node for everything, twice."""
        console.print("faults are over; waiting for the last elections to close")
        stage, load = self._stage, self._load
        await stage.wait_ready()
        await load.resolve()
        await load.wait_until_closed()
        self._finals = await load.finals()
        await load.leavers.search(map(stage.data, stage.names), CLOSE_S)
        console.print("killing every node once more, and asking again")
        await stage.each(stage.kill)
        await stage.each(stage.start)
        await stage.wait_ready()
        await load.read_again()
        self._stores = await load.stores()
        self._paper = await load.paper()
        self._sealed = await load.sealed()
        await stage.each(stage.kill)
        self._statements = {name: _statements(stage.data(name)) for name in stage.names}
        for second in stage.seconds:
            console.print(f"asking {second.name}, which was made from a backup")
            await second.stage.each(second.stage.start)
            await second.stage.wait_ready()
            self._copies.append(
                await load.ask_copy(second.name, second.stage.profile, second.backup)
            )
            await second.stage.each(second.stage.kill)

    def violations(self) -> list[Violation]:
        unexpected = [Violation("unexpected-answer", line) for line in self._load.unexpected]
        return [*unexpected, *self._majority.violations]

    def record(self) -> Run:
        return Run(
            seed=self._options.seed,
            nodes=self._stage.names,
            seconds=self._options.seconds,
            machine=machine(),
            faults=(*self._lasted, *self._nemesis.faults),
            ops=tuple(self._load.ops),
            finals=self._finals,
            left_out=self._nemesis.left_out,
            command=self._options.command,
            stopped=self._stopped,
            began_us=self._load.began_us,
            copies=tuple(self._copies),
            sealed=self._sealed,
            paper=self._paper,
            proxy_votes=self._load.meeting.judged,
            erased=len(self._load.leavers.erased),
            rekey_races=self._load.rekeying.races,
            store_calls=tuple(self._load.store_calls),
            stores=self._stores,
            statements=self._statements,
        )


def _statements(data: Path) -> bytes:
    file = data / "receipts" / "statements"
    return file.read_bytes() if file.exists() else b""


def machine() -> str:
    """Name the machine that the numbers come from."""
    model = platform.machine()
    cpuinfo = Path("/proc/cpuinfo")
    if cpuinfo.exists():
        lines = cpuinfo.read_text().splitlines()
        found = [line.partition(":")[2].strip() for line in lines if line.startswith("model name")]
        model = found[0] if found else model
    python = sys.version.split()[0]
    return f"{os.cpu_count()} x {model}, Linux {platform.release()}, Python {python}"
