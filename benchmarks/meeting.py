"""How fast a meeting is: the question on every phone, all ballots in, the result on the screen.

    PYTHONPATH=tests python benchmarks/meeting.py [--phones 1000] [--rounds 3] [--https]

Three nodes, three web servers with their default limits, the desk and the phones share this
machine, and all phones have one address. The chair's clicks are requests to the desk. The screen is
its projector page, reloaded as often as its script does. Every phone taps at the same instant, on
a new connection. Exits with 1 if a result differs from the acknowledged ballots.

In a secret vote, a phone has the question once it has fetched the signed definition. Real phones
seal their ballots on their own processors, so these do it before the clock starts. They check their
receipts on the clock.
"""

import argparse
import asyncio
import json
import os
import random
import re
import statistics
import sys
import tempfile
import time
from pathlib import Path
from urllib.parse import urlsplit

from beside_etcd.processes import cpu_s, resident_bytes
from quorate_client import QuorateError, event_loop
from quorate_office.meetings import votes
from quorate_operations.cluster_folder import DESK_LINK
from quorate_operations.demo.common import Demo, Ledger
from quorate_operations.demo.hall import MEETING, Certificate, Hall, open_hall
from quorate_operations.demo.http_client import Server
from quorate_operations.demo.meeting import meeting_problems
from quorate_operations.demo.plain import NodeAnswer, VoterOutcomes
from quorate_operations.processes.process_table import Desk, running_nodes
from quorate_operations.processes.spawn import running, start_process
from quorate_operations.supervisor.run import LOGS, Supervisor
from quorate_web.desk.request import LOGIN_PATH
from support.pages.https import write_certificate

PROJECTOR_RELOAD_S = 0.4
IDLE_S, SETTLE_S = 10.0, 2.0
RESULT_TIMEOUT_S = 180.0
STEPS = ("question on every phone", "all ballots acknowledged", "result on the screen")
TARGETS_S = {"plain": (2, 5, 1), "secret": (2, 5, 10)}
_WAITING = re.compile(r'<p class="waiting">(.*?)</p>', re.DOTALL)


class Log:
    """Shows a demo's lines on standard error."""

    def show(self, line: str, *, style: str = "") -> None:  # noqa: ARG002
        """Print a line."""
        print(line, file=sys.stderr)


class Chair:
    """The chair's browser: one tab for the buttons, and one for the projector."""

    def __init__(self, link: str) -> None:
        parts = urlsplit(link)
        self._desk, self._secret = Server(f"http://{parts.netloc}"), parts.fragment
        self._cookie = self.screen = ""
        self._reloaded = asyncio.Event()

    async def log_in(self) -> None:
        """Exchange the link's secret for the cookie."""
        response = await self._desk.request(LOGIN_PATH, {"secret": self._secret})
        self._cookie = "; ".join(map("=".join, response.cookies.items()))

    async def click(self, path: str, **fields: str) -> None:
        """Send one of the chair's forms."""
        response = await self._desk.request(path, {"name": MEETING, **fields}, cookie=self._cookie)
        if response.status != 303:
            raise QuorateError(f"{path}: status {response.status}")

    async def project(self) -> None:
        """Reload the projector page, until cancelled."""
        while True:
            path = f"/meeting/projector?name={MEETING}"
            self.screen = (await self._desk.request(path, cookie=self._cookie)).body.decode()
            self._reloaded.set()
            await asyncio.sleep(PROJECTOR_RELOAD_S)

    async def until(self, *texts: str) -> None:
        """Wait until the screen has all the texts."""
        async with asyncio.timeout(RESULT_TIMEOUT_S):
            while not all(text in self.screen for text in texts):
                self._reloaded.clear()
                await self._reloaded.wait()


class Benchmark(Demo):
    """One meeting, with several votes of each kind."""

    def __init__(self, directory: Path, options: argparse.Namespace) -> None:
        super().__init__(directory, Log())
        self.figures: dict[str, object] = {"phones": options.phones, "https": options.https}
        self.votes: list[dict[str, object]] = []
        self._options = options

    async def hold(self, supervisor: Supervisor) -> None:
        """Measure the nodes at rest with and without phones, and then the votes."""
        await self.until_ready()
        async with open_hall(self._folder) as hall:
            await hall.start_web_servers(self._certificate() if self._options.https else None)
            await hall.convene(self._options.phones, secret_votes=True)
            self.figures["nodes_idle_cpu_without_phones"] = await self._idle_cpu()
            began = time.monotonic()
            await hall.let_in()
            self.figures["check_in_s"] = time.monotonic() - began
            self.figures["nodes_idle_cpu_with_phones"] = await self._idle_cpu()
            desk = Desk(self._folder, hall.folder, next(iter(hall.web_servers)))
            process = await start_process(desk.command, self._folder / LOGS / "desk.log")
            try:
                await self._take_votes(hall, supervisor)
            finally:
                await process.stop()
            memory = (resident_bytes(each.pid) for each in hall.web_servers.values())
            self.figures["web_server_mib"] = max(memory) / 2**20
            self.figures["failovers"] = sum(phone.failovers for phone in hall.phones)

    def _certificate(self) -> Certificate:
        write_certificate(self._folder, ["localhost"])
        return Certificate(self._folder / "web.pem", self._folder / "web.key")

    async def _idle_cpu(self) -> float:
        """Return the share of one core that all nodes use while nothing happens."""
        await asyncio.sleep(SETTLE_S)
        pids = running_nodes(self._folder).values()
        before = sum(map(cpu_s, pids))
        await asyncio.sleep(IDLE_S)
        return (sum(map(cpu_s, pids)) - before) / IDLE_S

    async def _take_votes(self, hall: Hall, supervisor: Supervisor) -> None:
        while not (self._folder / DESK_LINK).exists():  # noqa: ASYNC110 - another process writes it
            await asyncio.sleep(0.1)
        chair = Chair((self._folder / DESK_LINK).read_text())
        await chair.log_in()
        async with running([chair.project()]):
            for _ in range(self._options.rounds):
                for kind in TARGETS_S:
                    self.votes.append(await self._vote(hall, chair, kind))
            if self._options.node_down:
                supervisor.kill(self.profile.nodes[-1].name)
                self.votes.append(await self._vote(hall, chair, "secret, one node down"))

    async def _vote(self, hall: Hall, chair: Chair, kind: str) -> dict[str, object]:
        text, ledger = f"Motion {len(self.votes) + 1}?", Ledger()
        name = await hall.prepare_vote(text, is_secret=kind != "plain")
        vote = votes.find_vote(await hall.chair(lambda client: client.get_meeting(MEETING)), name)
        await asyncio.sleep(SETTLE_S)
        pids = {
            "nodes": list(running_nodes(self._folder).values()),
            "web servers": [each.pid for each in hall.web_servers.values()],
            "phones": [os.getpid()],
        }
        before = {who: sum(map(cpu_s, each)) for who, each in pids.items()}
        opened = time.monotonic()
        await chair.click("/meeting/open", vote=name, seen=vote.draft.digest.hex())
        question_s = await hall.all_show(name, "open") - opened
        cast_s = await hall.cast_all(ledger, random.Random(name))  # noqa: S311 - it decides choices
        closed = time.monotonic()
        await chair.click("/meeting/close", vote=name)
        explained = ""
        if "down" in kind:
            await asyncio.sleep(IDLE_S)
            explained = " ".join(
                re.sub("<.*?>", "", "".join(_WAITING.findall(chair.screen))).split()
            )
        await chair.until(text, 'class="verdict')
        result_s = time.monotonic() - closed
        phones_s = await hall.all_show(name, "result") - closed
        used_s = {who: sum(map(cpu_s, each)) - before[who] for who, each in pids.items()}
        results = await hall.chair(lambda client: client.get_results(name))
        answer = NodeAnswer({each.choice: each.count for each in results.counts}, digest=b"-")
        members = len(hall.phones) + hall.proxies
        if found := meeting_problems(members, VoterOutcomes.of(ledger), {"the result": answer}):
            raise QuorateError("\n".join(found))
        return {
            "kind": kind,
            "ballots": members,
            **dict(zip(STEPS, (question_s, cast_s, result_s), strict=True)),
            "result on every phone": phones_s,
            "cpu_s": used_s,
            "explained": explained,
        }


def show(benchmark: Benchmark) -> None:
    """Print the median and the worst time of each step, beside its target."""
    figures = benchmark.figures
    print(f"{figures['phones']} phones over {'HTTPS' if figures['https'] else 'HTTP'}")
    print(f"all logged in and checked in after {figures['check_in_s']:.1f} s")
    print(
        f"CPU of the nodes at rest: {figures['nodes_idle_cpu_without_phones']:.1%} of a core "
        f"without phones, {figures['nodes_idle_cpu_with_phones']:.1%} with them waiting"
    )
    print(f"largest web server: {figures['web_server_mib']:.0f} MiB")
    print(f"reconnections: {figures['failovers']}")
    for kind in dict.fromkeys(vote["kind"] for vote in benchmark.votes):
        held = [vote for vote in benchmark.votes if vote["kind"] == kind]
        print(f"\n{kind}: {held[0]['ballots']} ballots, {len(held)} votes")
        targets = dict(zip(STEPS, TARGETS_S.get(kind, ()), strict=False))
        for step in (*STEPS, "result on every phone"):
            times = [vote[step] for vote in held]
            target = f"  target {targets[step]} s" if step in targets else ""
            print(
                f"  {step:<26} {statistics.median(times):6.2f} s  worst {max(times):.2f} s{target}"
            )
        used = {who: statistics.median(v["cpu_s"][who] for v in held) for who in held[0]["cpu_s"]}
        print("  CPU: " + ", ".join(f"{who} {seconds:.1f} s" for who, seconds in used.items()))
        if held[0]["explained"]:
            print(f"  the screen said: {held[0]['explained']}")


def main() -> None:
    """Run the benchmark."""
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--phones", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=3, help="of a plain and a secret vote")
    parser.add_argument("--https", action="store_true", help="the web servers terminate TLS")
    parser.add_argument("--node-down", action="store_true", help="add a secret vote without n3")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="quorate-meeting-") as folder:
        benchmark = Benchmark(Path(folder) / "cluster", options)
        event_loop.run(benchmark.run())
    if options.json:
        print(json.dumps({**benchmark.figures, "votes": benchmark.votes}, indent=2))
    else:
        show(benchmark)


if __name__ == "__main__":
    main()
