"""Parts that the demos share: the plan, the display, the ledger, and killing the leader."""

import asyncio
from collections import Counter
from collections.abc import Callable, Coroutine, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Protocol

from quorate_client import AsyncClient, Profile, QuorateError
from quorate_operations.processes.ports import free_ports
from quorate_operations.processes.tasks import wait_all, wait_first
from quorate_operations.provision import NodePlan, Plan, provision
from quorate_operations.supervisor.events import Died, Event, Started
from quorate_operations.supervisor.leader import POLL_S, leader_of, wait_until_ready
from quorate_operations.supervisor.run import Supervisor

HOST = "127.0.0.1"
NODES = 3
ELECTION = "demo"
READY_WITHIN_S = 60.0


def plan_on_free_ports(nodes: int) -> Plan:
    """Plan a local cluster with TLS. Raises LocalError if there are too few free ports."""
    ports = iter(free_ports(3 * nodes))
    return Plan(
        nodes=tuple(
            NodePlan(f"n{number + 1}", HOST, next(ports), next(ports), next(ports))
            for number in range(nodes)
        ),
        lab=False,
        voters_create=True,
    )


class Display(Protocol):
    """Shows a demo's progress."""

    def show(self, line: str, *, style: str = "") -> None:
        """Print a line. `style` is a colour, or empty."""
        ...

    def part(self, title: str, total: int) -> AbstractContextManager[Callable[[int], None]]:
        """Show a progress bar of `total` steps. It yields a function that sets the steps done."""
        ...

    async def follow(self, done: Callable[[], int], show: Callable[[int], None]) -> None:
        """Call `show(done())` periodically, until cancelled."""
        ...


class Ledger:
    """The outcomes that the voters received, counted independently of the cluster.

    `acknowledged` counts by choice, `rejected` by reason, and `not_cast` by definite error.
    `unknown` counts the ballots whose outcome was never resolved.
    """

    def __init__(self) -> None:
        self.acknowledged: Counter[str] = Counter()
        self.rejected: Counter[str] = Counter()
        self.not_cast: Counter[str] = Counter()
        self.unknown = 0
        self.longest_wait_s = 0.0
        self._changed = asyncio.Event()

    @property
    def settled(self) -> int:
        """The number of voters who have an outcome or have given up."""
        answered = self.acknowledged.total() + self.rejected.total()
        return answered + self.not_cast.total() + self.unknown

    def no_answer(self, error: str, *, indefinite: bool) -> None:
        """Record that a voter gave up. `indefinite` means that the ballot may be counted."""
        if indefinite:
            self.unknown += 1
        else:
            self.not_cast[error] += 1

    def settle(self, waited_s: float) -> None:
        """Record that a voter is done after `waited_s` seconds, and wake the waiters."""
        self.longest_wait_s = max(self.longest_wait_s, waited_s)
        self._changed.set()
        self._changed = asyncio.Event()

    async def reached(self, count: int) -> None:
        """Wait until `count` voters are done."""
        while self.settled < count:
            await self._changed.wait()


async def kill_leader(
    profile: Profile, supervisor: Supervisor, ledger: Ledger, voters: int, display: Display
) -> str:
    """Kill the leader after a third of the ballots, restart it at two thirds, and return it."""
    await ledger.reached(max(1, voters // 3))
    leader = await find_leader(profile)
    supervisor.kill(leader)
    display.show(f"killed the leader, {leader}, with SIGKILL", style="yellow")
    try:
        await ledger.reached(max(1, 2 * voters // 3))
    finally:
        supervisor.release(leader)
    return leader


async def find_leader(profile: Profile) -> str:
    """Return the leader's name, waiting for one if necessary."""
    async with AsyncClient(profile) as client:
        while True:
            try:
                leader = leader_of(await client.cluster_status())
            except QuorateError:
                leader = None
            if leader is not None:
                return leader.name
            await asyncio.sleep(POLL_S)


class Demo:
    """A demo on a new cluster in `directory`. Subclasses `hold` the election."""

    def __init__(self, directory: Path, display: Display) -> None:
        provision(directory, plan_on_free_ports(NODES))
        self.profile = Profile.load(directory)
        self._folder = directory
        self._display = display
        self._quiet = True  # the nodes' first starts are no news

    async def run(self) -> None:
        """Start the nodes, hold the election, and stop them."""
        async with Supervisor(
            self._folder, self.profile, self.note, restart=True, needed=NODES
        ) as supervisor:
            await wait_first(self.hold(supervisor), supervisor.failed())

    def note(self, event: Event) -> None:
        """Show node deaths and restarts."""
        if isinstance(event, Died) or (isinstance(event, Started) and not self._quiet):
            self._display.show(event.line, style=event.style)

    async def until_ready(self) -> None:
        """Wait until the nodes serve. Raises QuorateError."""
        self._display.show(f"starting {NODES} nodes")
        try:
            async with asyncio.timeout(READY_WITHIN_S):
                ready = await wait_until_ready(self.profile, self.note)
        except TimeoutError as error:
            raise QuorateError(f"no leader served within {READY_WITHIN_S:.0f} s") from error
        self._display.show(ready.line, style=ready.style)
        self._quiet = False

    async def with_progress(
        self,
        title: str,
        total: int,
        done: Callable[[], int],
        jobs: Sequence[Coroutine[None, None, object]],
    ) -> None:
        """Run the jobs while a progress bar shows how many of `total` steps are `done`."""
        with self._display.part(title, total) as show:
            await wait_first(wait_all(jobs), self._display.follow(done, show))
            show(done())

    async def hold(self, supervisor: Supervisor) -> None:
        """Hold the election on the running nodes."""
        raise NotImplementedError
