"""How fast a meeting is once a node has been dead or frozen for a minute.

    PYTHONPATH=tests python benchmarks/node_down.py [--rounds 9] [--phones 20] [--json]

Three clusters run side by side, each with its web servers, desk and phones. One stays whole. In the
others the leader, which every client prefers, is killed or frozen. After a minute they take turns
at each round, so that all see the same load of the machine. The figures are means, since a
median would hide a client that asks the frozen node first in every third call.

Exits with 1 if one takes more than 1.5 times as long as in the whole cluster, or if a result
differs from the acknowledged ballots.
"""

import argparse
import asyncio
import json
import os
import random
import signal
import statistics
import sys
import tempfile
import time
from collections import defaultdict
from contextlib import AsyncExitStack
from pathlib import Path

import meeting
from quorate_client import QuorateError, event_loop
from quorate_node.sealed.attestation import COMPARE_TIMEOUT_S
from quorate_office.meetings import votes
from quorate_operations.demo.checker import NodeAnswer, VoterOutcomes
from quorate_operations.demo.common import NODES, Demo, Ledger, find_leader
from quorate_operations.demo.hall import MEETING, open_hall
from quorate_operations.demo.meeting import meeting_problems
from quorate_operations.processes.process_table import Desk, running_nodes
from quorate_operations.processes.spawn import start_process
from quorate_operations.processes.tasks import running
from quorate_operations.supervisor.run import LOGS, Supervisor

WHOLE, DEAD, FROZEN = "whole", "dead", "frozen"
MAX_RATIO = 1.5
DOWN_S = COMPARE_TIMEOUT_S + 3  # the first and the last poll in vain take time too
PAGES = {"the desk's home page": "/", "the chair's page": f"/meeting?name={MEETING}"}
PAGE_LOADS = 5
meeting.PROJECTOR_RELOAD_S = 0.05  # the page's own pause would hide a difference


class Meeting(Demo):
    """A meeting on its own cluster. `times` has the seconds of each thing that was measured."""

    def __init__(self, directory: Path, stack: AsyncExitStack) -> None:
        super().__init__(directory, meeting.Log())
        self._stack = stack
        self.times = defaultdict[str, list[float]](list)

    async def begin(self, phones: int) -> None:
        """Start the nodes, the web servers and the desk, and let the phones check in."""
        enter = self._stack.enter_async_context
        self._supervisor = await enter(
            Supervisor(self._folder, self.profile, self.note, restart=True, needed=NODES)
        )
        await self.until_ready()
        hall = self._hall = await enter(open_hall(self._folder))
        await hall.start_web_servers()
        await hall.convene(phones, secret_votes=True)
        desk = Desk(self._folder, hall.folder, next(iter(hall.web_servers)))
        process = await start_process(desk.command, self._folder / LOGS / "desk.log")
        self._stack.push_async_callback(process.stop)
        self._chair = await meeting.log_in_chair(self._folder)
        await hall.let_in()

    async def lose_leader(self, how: str) -> None:
        """Kill or freeze the leader."""
        leader = await find_leader(self.profile)
        if how == DEAD:
            self._supervisor.kill(leader)
        else:
            os.kill(running_nodes(self._folder)[leader], signal.SIGSTOP)
            self._stack.callback(self._supervisor.kill, leader)

    async def take_round(self) -> None:
        """Load the desk's pages, and hold an ordinary and a secret vote."""
        for what, path in [*PAGES.items()] * PAGE_LOADS:
            began = time.monotonic()
            await self._chair.load(path)
            self.times[what].append(time.monotonic() - began)
        await self._vote("an ordinary")
        await self._vote("a secret")

    async def _vote(self, kind: str) -> None:
        hall, chair, ledger = self._hall, self._chair, Ledger()
        text = f"Motion {len(self.times[f'{kind} vote'])} in {kind} vote?"
        name = await hall.prepare_vote(text, is_secret=kind == "a secret")
        vote = votes.find_vote(await hall.chair(lambda client: client.get_meeting(MEETING)), name)
        await chair.click("/meeting/open", vote=name, seen=vote.draft.digest.hex())
        await hall.all_show(name, "open")
        cast_s = await hall.cast_all(ledger, random.Random(name), at_once=1)  # noqa: S311
        members = len(hall.phones) + hall.proxies
        self.times[f"{kind} vote"].append(cast_s / members)
        closed = time.monotonic()
        await chair.click("/meeting/close", vote=name, sure="yes")
        async with running([chair.project()]):
            await chair.until(text, 'class="verdict')
        if kind == "a secret":
            self.times["a secret result"].append(time.monotonic() - closed)
        results = await hall.chair(lambda client: client.get_results(name))
        answer = NodeAnswer({each.choice: each.count for each in results.counts}, digest=b"-")
        if found := meeting_problems(members, VoterOutcomes.of(ledger), {"the result": answer}):
            raise QuorateError("\n".join(found))


async def measure(folder: Path, options: argparse.Namespace) -> dict[str, dict[str, float]]:
    """Return the mean seconds of each thing, by the state of the cluster."""
    async with AsyncExitStack() as stack:
        meetings = dict[str, Meeting]()
        for state in (DEAD, FROZEN, WHOLE):
            (folder / state).mkdir()
            held = meetings[state] = Meeting(folder / state / "cluster", stack)
            await held.begin(options.phones)
            await held.take_round()  # to warm up
            held.times.clear()
            if state != WHOLE:
                await held.lose_leader(state)
                measure_at = time.monotonic() + DOWN_S
        await asyncio.sleep(measure_at - time.monotonic())
        for _ in range(options.rounds):
            for held in meetings.values():
                await held.take_round()
    return {
        what: {state: statistics.mean(held.times[what]) for state, held in meetings.items()}
        for what in meetings[WHOLE].times
    }


def main() -> None:
    """Run the benchmark."""
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--phones", type=int, default=20)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="quorate-node-down-") as folder:
        seconds = event_loop.run(measure(Path(folder), options))
    ratios = {
        what: {state: each[state] / each[WHOLE] for state in (DEAD, FROZEN)}
        for what, each in seconds.items()
    }
    if options.json:
        print(json.dumps({"seconds": seconds, "ratios": ratios}, indent=2))
    else:
        print(f"{'':<22}{WHOLE:>10}{DEAD:>8}{FROZEN:>8}   (target: at most {MAX_RATIO})")
        for what, ratio in ratios.items():
            usual_ms = seconds[what][WHOLE] * 1000
            print(f"{what:<22}{usual_ms:7.1f} ms{ratio[DEAD]:8.2f}{ratio[FROZEN]:8.2f}")
    sys.exit(any(max(each.values()) > MAX_RATIO for each in ratios.values()))


if __name__ == "__main__":
    main()
