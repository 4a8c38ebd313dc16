"""The live demo: voters keep coming while the user kills, pauses and brings back nodes.

Rule 1: nothing restarts by itself.
Rule 2: a voter retries with one request id until there is an answer, however long that takes.
Rule 3: on leaving, all nodes come back and the waiting voters finish. The plain demo's checker then
compares their acknowledgements with each node's result.
"""

import asyncio
import math
import random
import signal
import time
from collections import deque
from collections.abc import Callable, Coroutine, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from quorate_client import ActionOutcome, ActionResult, AsyncClient, QuorateError
from quorate_counting.definition import Definition
from quorate_operations.chaos.local import LocalTarget, send_signal
from quorate_operations.demo.checker import DemoReport
from quorate_operations.demo.common import ELECTION, NODES, Display
from quorate_operations.demo.node_answers import ask_every_node
from quorate_operations.demo.plain import AFTER_END_S, CHOICES, DemoOptions, PlainDemo, Voter, cast
from quorate_operations.demo.sealed import GROUP, enroll, make_voters
from quorate_operations.processes.process_table import is_stopped
from quorate_operations.processes.tasks import running, wait_first
from quorate_operations.supervisor.events import Event, Started
from quorate_operations.supervisor.leader import POLL_S
from quorate_operations.supervisor.run import Supervisor
from quorate_operations.watch import Watcher

VOTERS_PER_S = 5
MAX_WAITING = 20  # further voters stay at home until one of these is done
HISTORY_S = 50
OPEN_US = 30 * 86_400 * 10**6  # leaving closes it
View = Callable[["LiveDemo"], Coroutine[None, None, None]]


class LiveDemo(PlainDemo):
    """Runs until `view` returns, `options.seconds` have passed, or `leave` is called.

    Attributes:
        watcher: follows the cluster, and has the user's actions among its events.
        waiting: the number of voters who have no answer yet.
        history: the ballots that were acknowledged in each of the last seconds.
        is_pausing: whether the next key chooses the node to pause.
        restarted: the nodes that the user has started again, and not paused since.
    """

    def __init__(self, directory: Path, options: DemoOptions, display: Display, view: View) -> None:
        super().__init__(directory, options, display)
        self.watcher = Watcher(self.profile)
        self.waiting = 0
        self.history: deque[int] = deque(maxlen=HISTORY_S)
        self.is_pausing = False
        self.restarted: set[str] = set()
        self._view = view
        self._target = LocalTarget(directory, self.profile, "")
        self._supervisor = Supervisor(
            directory, self.profile, self.note, restart=False, needed=NODES
        )
        self._pids: dict[str, int] = {}
        self._victims: set[str] = set()
        self._keys: asyncio.Queue[str] = asyncio.Queue()
        self._is_live = False
        self._left = asyncio.Event()

    @property
    def acknowledged(self) -> int:
        """The number of voters who were told that their ballot counts."""
        return self._ledger.acknowledged.total()

    def fault(self, name: str) -> str:
        """Return "killed", "paused", or "" if the node runs."""
        if not self._supervisor.running(name):
            return "killed"
        return "paused" if is_stopped(self._pids[name]) else ""

    def press(self, key: str) -> None:
        """Queue a key: k, p, r or a node's number. Others are ignored."""
        self._keys.put_nowait(key)

    def leave(self) -> bool:
        """Go on to the comparison. Return False if the view is not showing."""
        if self._is_live:
            self._left.set()
        return self._is_live

    def note(self, event: Event) -> None:
        """Keep the nodes' process ids. The watcher reports the rest."""
        if isinstance(event, Started):
            self._pids[event.name] = event.pid

    async def play(self) -> DemoReport:
        """Start the nodes, hold the election, stop them, and compare. Raises QuorateError."""
        began = time.monotonic()
        async with self._supervisor as supervisor:
            await wait_first(self.until_ready(), supervisor.failed())
            await self.hold(supervisor)
        self._killed = ", ".join(sorted(self._victims)) or "no node"
        return replace(self.report(time.monotonic() - began), voters=self._ledger.settled)

    async def hold(self, supervisor: Supervisor) -> None:  # noqa: ARG002 - the keys need it too
        """Hold the election, from the roll to the results of every node."""
        self._display.show(f"registering {self._options.voters} voters")
        rng = random.Random(self._options.seed)  # noqa: S311 - it decides choices, not keys
        members = make_voters([rng.randrange(len(CHOICES)) for _ in range(self._options.voters)])
        voters = [
            Voter(member.by.name, member.by.key, CHOICES[member.choice]) for member in members
        ]
        plain = Definition.of_one_choice(
            ELECTION, CHOICES, [GROUP], time.time_ns() // 1000 + OPEN_US
        )
        definition = replace(plain, close_by_hand=True)
        async with AsyncClient(self.profile) as client:
            await enroll(client, members)
            _require_done(await client.put_draft(ELECTION, definition))
            _require_done(await client.announce_election(ELECTION, definition))
        async with running([self._send_voters(voters), self._obey_keys()]) as (stream, _):
            self._is_live = True
            jobs = (self._view(self), self.watcher.run(), self._record_history())
            with suppress(TimeoutError):
                async with asyncio.timeout(self._options.seconds):
                    await wait_first(*jobs, self._left.wait())
            self._is_live = False
            self._left.set()
            self._display.show("bringing every node back, and letting the waiting voters finish")
            self.press("r")  # after the keys that are still being obeyed
            with suppress(TimeoutError):
                await asyncio.wait_for(self._keys.join(), AFTER_END_S)
                await asyncio.wait_for(stream, AFTER_END_S)
            self._ledger.unknown += self.waiting
        self._display.show("closing the election, and asking each node for its result")
        async with AsyncClient(self.profile) as client:
            _require_done(await client.close_election(ELECTION))
        self._answers = await ask_every_node(self.profile, ELECTION, within_s=AFTER_END_S)

    async def _send_voters(self, voters: Sequence[Voter]) -> None:
        """Let voters come until the user leaves, and wait for their answers."""

        async def vote(voter: Voter) -> None:
            await cast(self.profile, ELECTION, voter, self._ledger, give_up_at=math.inf)
            self.waiting -= 1

        async with asyncio.TaskGroup() as group:
            for voter in voters:
                self.waiting += 1
                group.create_task(vote(voter))
                await asyncio.sleep(random.uniform(0, 2 / VOTERS_PER_S))  # noqa: S311 - no secret
                while self.waiting >= MAX_WAITING:  # noqa: ASYNC110 - at the voters' pace
                    await asyncio.sleep(1 / VOTERS_PER_S)
                if self._left.is_set():
                    return
        self.watcher.note("notice", "everybody has voted; leave to see the result")

    async def _record_history(self) -> None:
        while True:
            before = self.acknowledged
            await asyncio.sleep(1)
            self.history.append(self.acknowledged - before)

    async def _obey_keys(self) -> None:
        while True:
            key = await self._keys.get()
            try:
                await self._obey(key)
            except QuorateError as error:
                self.watcher.note("notice", str(error))
            self._keys.task_done()

    async def _obey(self, key: str) -> None:
        """Act on one key.

        A node's number kills that node, or brings it back. k kills the leader, and r brings all
        back. p makes the next number pause its node, and a second p pauses the leader.
        """
        by_key = {str(number): name for number, name in enumerate(self._target.names, 1)}
        name = by_key.get(key)
        was_pausing = self.is_pausing
        self.is_pausing = key == "p" and not was_pausing
        if was_pausing and (name or key == "p"):
            self._pause(name or self._leader())
        elif name and self.fault(name):
            await self._bring_back(name)
        elif name or key == "k":
            await self._kill(name or self._leader())
        elif key == "r":
            for node_name in self._target.names:
                await self._bring_back(node_name)

    def _leader(self) -> str:
        snapshot = self.watcher.snapshot
        if snapshot is None or snapshot.leader is None:
            raise QuorateError("no node leads now; choose one by its number")
        return snapshot.leader.name

    def _pause(self, name: str) -> None:
        self._target.pause(name)
        self.restarted.discard(name)
        self.watcher.note("action", f"you paused {name} (SIGSTOP)", name)

    async def _kill(self, name: str) -> None:
        self._target.kill(name)
        self._victims.add(name)
        self.watcher.note("action", f"you killed {name} (SIGKILL)", name)
        while self._supervisor.running(name):  # noqa: ASYNC110 - the next key may start it
            await asyncio.sleep(POLL_S)

    async def _bring_back(self, name: str) -> None:
        fault = self.fault(name)
        if fault != "killed":  # a pause may not show yet
            send_signal(name, self._pids[name], signal.SIGCONT)
        else:
            node = next(node for node in self.profile.nodes if node.name == name)
            await self._supervisor.join(node)
            self.restarted.add(name)
        if fault:
            self.watcher.note("action", f"you brought {name} back", name)


def _require_done(result: ActionResult) -> None:
    if result.outcome is not ActionOutcome.DONE:
        raise QuorateError(f"the cluster refused a step of the demo's election: {result.outcome}")
