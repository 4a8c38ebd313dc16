"""How fast a meeting is over HTTP, over the web servers' own HTTPS, and behind Caddy with HTTP/2.

    PYTHONPATH=tests python benchmarks/meeting.py [--quick] [--kill] [--large 5000] [--overload]
        [--downloads 100]

Each of the three gets a new cluster. Three nodes, three web servers with their default limits, the
desk, Caddy and the phones share this machine, and all phones have one address. The chair's clicks
are requests to the desk. The screen is its projector page, reloaded as often as its script does.
Exits with 1 if a result differs from the acknowledged ballots.

Phones keep their connections, time out and retry as the meeting's page does. They wait through a
debate before the first vote. In each vote, all tap at the same instant.
With --downloads, so many members start to fetch a document of 10 MiB as each vote opens.

In a secret vote, a phone has the question once it has fetched the signed definition. Real phones
seal their ballots on their own processors, so these do it before the clock starts. They check their
receipts on the clock.
"""

import argparse
import asyncio
import gc
import json
import os
import random
import re
import sys
import tempfile
import time
from asyncio.sslproto import SSLProtocol
from collections import Counter
from contextlib import AsyncExitStack
from hashlib import sha256
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from beside_etcd.processes import cpu_s, resident_bytes
from caddy import caddy_command
from meeting_report import CAST, DEBATED, KILLED, OVERLOAD, PEAK, STEPS, WAYS, ratios, show_hall
from quorate_client import QuorateError, event_loop
from quorate_common.attachments import MAX_DOCUMENT_BYTES
from quorate_office.meetings import votes
from quorate_operations.cluster_folder import DESK_LINK
from quorate_operations.demo.checker import NodeAnswer, VoterOutcomes
from quorate_operations.demo.common import Demo, Ledger, find_leader
from quorate_operations.demo.hall import ARRIVALS_AT_ONCE, MEETING, Certificate, Hall, open_hall
from quorate_operations.demo.http_client import Server
from quorate_operations.demo.meeting import meeting_problems
from quorate_operations.demo.phone import Phone
from quorate_operations.processes.ports import free_ports
from quorate_operations.processes.process_table import Desk, running_nodes
from quorate_operations.processes.spawn import ChildProcess, start_process
from quorate_operations.processes.tasks import running
from quorate_operations.supervisor.run import LOGS, Supervisor
from quorate_web.desk.request import LOGIN_PATH
from support.pages.https import write_certificate
from support.samples.documents import pdf

PROJECTOR_RELOAD_S = 0.4
IDLE_S, SETTLE_S = 10.0, 2.0
RESULT_TIMEOUT_S, CHECK_IN_TIMEOUT_S = 180.0, 600.0
PEAK_AT_ONCE = 256
OVERLOAD_FACTOR = 4
QUICK = {"rounds": 1, "votes": ["plain"], "debate": 0, "connections": 2}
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

    async def load(self, path: str) -> None:
        """Load a page of the desk."""
        response = await self._desk.request(path, cookie=self._cookie)
        if response.status != 200:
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


async def log_in_chair(cluster: Path) -> Chair:
    """Wait for a cluster's desk, and log in there."""
    while not (cluster / DESK_LINK).exists():  # noqa: ASYNC110 - another process writes it
        await asyncio.sleep(0.1)
    chair = Chair((cluster / DESK_LINK).read_text())
    await chair.log_in()
    return chair


async def move_to_own_names(hall: Hall) -> None:
    """Move each phone to its connection without credentials, as the meeting's page does."""
    slots = asyncio.Semaphore(ARRIVALS_AT_ONCE)

    async def move(phone: Phone) -> None:
        async with slots:
            await phone.anonymous[0].request("/ready")
            shared_name = phone.servers[0]
            phone.servers = [phone.anonymous[0]]
            phone.anonymous[0].opened += shared_name.opened
            moved_at = time.monotonic()
            shared_name.close()
            await phone.until(lambda view: view.since > moved_at)

    await asyncio.gather(*map(move, hall.phones))


class Benchmark(Demo):
    """One meeting with so many `phones`, which reach it in one of the WAYS."""

    def __init__(self, directory: Path, options: argparse.Namespace, way: str, phones: int) -> None:
        super().__init__(directory, Log())
        self.votes: list[dict[str, Any]] = []
        self.figures: dict[str, Any] = {"phones": phones, "https": way != "http", "over": way}
        self.figures["votes"] = self.votes
        self._options, self._way, self._phones = options, way, phones
        self._caddy: ChildProcess | None = None
        self._document_path = ""

    async def hold(self, supervisor: Supervisor) -> None:
        """Measure the nodes at rest with and without phones, the check-in, and the votes."""
        await self.until_ready()
        async with AsyncExitStack() as stack, open_hall(self._folder) as hall:
            await self._start_site(hall, stack)
            has_secrets = "secret" in self._options.votes or self._options.node_down
            await hall.convene(self._phones, secret_votes=has_secrets)
            if self._options.downloads:
                await self._attach_document(hall)
            desk = Desk(self._folder, hall.folder, next(iter(hall.web_servers)))
            process = await start_process(desk.command, self._folder / LOGS / "desk.log")
            stack.push_async_callback(process.stop)
            chair = await log_in_chair(self._folder)
            self.figures["nodes_idle_cpu_without_phones"] = await self._idle_cpu()
            before, began = self._counters(hall), time.monotonic()
            await hall.let_in(self._options.connections, within_s=CHECK_IN_TIMEOUT_S)
            if self._options.short_idle:
                await move_to_own_names(hall)
            self.figures["check_in_s"] = time.monotonic() - began
            self.figures["check_in"] = self._since(hall, before)
            self._display.show(f"checked in after {self.figures['check_in_s']:.1f} s")
            self.figures["nodes_idle_cpu_with_phones"] = await self._idle_cpu()
            async with running([chair.project()]):
                await self._take_votes(hall, chair, supervisor)
            memory = (resident_bytes(pid) for pid in self._pids(hall)["web servers"])
            self.figures["web_server_mib"] = max(memory) / 2**20
            self.figures["caddy_mib"] = sum(map(resident_bytes, self._pids(hall)["Caddy"])) / 2**20
            self.figures["failovers"] = sum(phone.failovers for phone in hall.phones)

    async def _start_site(self, hall: Hall, stack: AsyncExitStack) -> None:
        write_certificate(self._folder, ["localhost"])
        files = Certificate(self._folder / "web.pem", self._folder / "web.key")
        if self._way != "caddy":
            await hall.start_web_servers(files if self._way == "https" else None)
            return
        from http2_client import Http2Server, http2_context  # noqa: PLC0415 - it needs hpack

        [port] = free_ports(1)
        url, tls = f"https://localhost:{port}", http2_context(files.certificate)
        await hall.start_web_servers(proxy=url)
        upstreams = [urlsplit(each).port for each in hall.web_servers]
        command = caddy_command(self._folder, port, upstreams, short_idle=self._options.short_idle)
        self._caddy = await start_process(command, self._folder / LOGS / "caddy.log")
        stack.push_async_callback(self._caddy.stop, grace_s=0)
        await hall.use_site(lambda: [Http2Server(url, tls)])

    async def _attach_document(self, hall: Hall) -> None:
        content = pdf(size=MAX_DOCUMENT_BYTES)
        await hall.chair(lambda client: client.attach_document(MEETING, "Budget.pdf", content))
        self._document_path = f"/documents/file?name={MEETING}&sha256={sha256(content).hexdigest()}"

    async def _download(self, phone: Phone) -> None:
        """Fetch the document. Only its size is checked, to spare the machine's CPU."""
        sizes = list[int]()
        await phone.servers[0].request(
            self._document_path, on_data=lambda data: sizes.append(len(data))
        )
        if sum(sizes) != MAX_DOCUMENT_BYTES:
            raise QuorateError(f"a phone got {sum(sizes)} bytes of the document")

    async def _idle_cpu(self) -> float | None:
        """Return the share of one core that all nodes use while nothing happens."""
        if self._options.quick:
            return None
        await asyncio.sleep(SETTLE_S)
        pids = running_nodes(self._folder).values()
        before = sum(map(cpu_s, pids))
        await asyncio.sleep(IDLE_S)
        return (sum(map(cpu_s, pids)) - before) / IDLE_S

    def _pids(self, hall: Hall) -> dict[str, list[int]]:
        return {
            "nodes": list(running_nodes(self._folder).values()),
            "web servers": [each.pid for each in hall.web_servers.values() if each.running],
            "Caddy": [self._caddy.pid] if self._caddy else [],
            "phones": [os.getpid()],
        }

    def _counters(self, hall: Hall) -> tuple[dict[int, float], int, Counter[str]]:
        """Return each process's CPU time, and the phones' connections and failed requests."""
        used_s = {pid: cpu_s(pid) for pids in self._pids(hall).values() for pid in pids}
        servers = {server for phone in hall.phones for server in (*phone.servers, *phone.anonymous)}
        opened = sum(server.opened for server in servers)
        failures = Counter[str]()
        for phone in hall.phones:
            failures.update(phone.failures)
        return used_s, opened, failures

    def _since(self, hall: Hall, before: tuple[dict[int, float], int, Counter[str]]) -> dict:
        """Return how the counters have grown. The CPU time of a killed process is left out."""
        used_s, opened, failures = self._counters(hall)
        return {
            "cpu_s": {
                who: sum(used_s.get(pid, 0) - before[0].get(pid, 0) for pid in pids)
                for who, pids in self._pids(hall).items()
                if pids
            },
            "new_connections": opened - before[1],
            "repeated": dict(failures - before[2]),
        }

    async def _take_votes(self, hall: Hall, chair: Chair, supervisor: Supervisor) -> None:
        options = self._options
        if options.debate:
            await asyncio.sleep(options.debate)
            await self._vote(hall, chair, DEBATED)
        for _ in range(options.rounds):
            for kind in options.votes:
                await self._vote(hall, chair, kind)
        if options.overload and self._phones >= options.large:
            await self._vote(hall, chair, PEAK, at_once=PEAK_AT_ONCE)
            fastest_s = min(vote[CAST] for vote in self.votes if vote["kind"] in {PEAK, "plain"})
            await self._vote(hall, chair, OVERLOAD, spread_s=fastest_s / OVERLOAD_FACTOR)
        if options.node_down:
            supervisor.kill(self.profile.nodes[-1].name)
            await self._vote(hall, chair, "secret, one node down")
            supervisor.release(self.profile.nodes[-1].name)
        if self._caddy:
            log = (self._folder / LOGS / "caddy.log").read_text()
            self.figures["failed_health_checks"] = log.count("HTTP request failed")
        if options.kill:
            await self._vote(hall, chair, KILLED, killer=supervisor)

    async def _kill(self, hall: Hall, supervisor: Supervisor, leader: str, ledger: Ledger) -> None:
        """Kill the leader and a web server once a tenth of the ballots is acknowledged."""
        await ledger.reached(max(1, self._phones // 10))
        supervisor.kill(leader)
        list(hall.web_servers.values())[-1].kill()

    async def _vote(
        self,
        hall: Hall,
        chair: Chair,
        kind: str,
        *,
        killer: Supervisor | None = None,
        **pace: float,
    ) -> None:
        text, ledger = f"Motion {len(self.votes) + 1}?", Ledger()
        name = await hall.prepare_vote(text, is_secret=kind.startswith("secret"))
        vote = votes.find_vote(await hall.chair(lambda client: client.get_meeting(MEETING)), name)
        await asyncio.sleep(SETTLE_S)
        leader = await find_leader(self.profile)
        before, opened = self._counters(hall), time.monotonic()
        readers = [] if killer else hall.phones[: self._options.downloads]
        downloads = asyncio.gather(*map(self._download, readers))
        await chair.click("/meeting/open", vote=name, seen=vote.draft.digest.hex())
        question_s = await hall.all_show(name, "open") - opened
        rng = random.Random(name)  # noqa: S311 - it decides choices
        async with running([self._kill(hall, killer, leader, ledger)] if killer else []):
            cast_s = await hall.cast_all(ledger, rng, **pace)
        closed = time.monotonic()
        self._display.show(f"{kind}: acknowledged after {cast_s:.1f} s")
        await chair.click("/meeting/close", vote=name, sure="yes")
        explained = ""
        if "down" in kind:
            await asyncio.sleep(IDLE_S)
            explained = " ".join(
                re.sub("<.*?>", "", "".join(_WAITING.findall(chair.screen))).split()
            )
        await chair.until(text, 'class="verdict')
        result_s = time.monotonic() - closed
        phones_s = await hall.all_show(name, "result") - closed
        await downloads
        if readers:
            self._display.show(f"downloads ended within {time.monotonic() - opened:.1f} s")
        counted = self._since(hall, before)
        results = await hall.chair(lambda client: client.get_results(name))
        answer = NodeAnswer({each.choice: each.count for each in results.counts}, digest=b"-")
        members = len(hall.phones) + hall.proxies
        if found := meeting_problems(members, VoterOutcomes.of(ledger), {"the result": answer}):
            raise QuorateError("\n".join(found))
        times = dict(zip(STEPS, (question_s, cast_s, result_s, phones_s), strict=True))
        self.votes.append(
            {"kind": kind, "ballots": members, **times, **counted, "explained": explained}
        )


def parse_options() -> argparse.Namespace:
    """Read the command line."""
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    add = parser.add_argument
    add("--phones", type=int, default=1000)
    add("--over", nargs="+", choices=WAYS, default=list(WAYS))
    add("--https", dest="over", action="store_const", const=["https"], help="--over https")
    add("--votes", nargs="+", choices=("plain", "secret"), default=["plain", "secret"])
    add("--rounds", type=int, default=3, help="of these votes")
    add("--debate", type=float, default=35, metavar="SECONDS", help="before an extra first vote")
    add("--connections", type=int, default=6, help="that a phone's page opens over HTTP/1.1")
    add("--kill", action="store_true", help="add a vote in which the leader and a web server die")
    add("--node-down", action="store_true", help="add a secret vote without n3")
    add("--large", type=int, default=0, metavar="PHONES", help="compare with a larger meeting")
    add("--overload", action="store_true", help="offer the largest meeting 4 times its peak rate")
    add("--downloads", type=int, default=0, metavar="PHONES", help="that fetch a document per vote")
    add("--quick", action="store_true", help=f"no idle CPU, and the defaults {QUICK}")
    add("--short-idle", action="store_true", help="with --over caddy: as on several servers")
    add("--json", action="store_true")
    if parser.parse_args().quick:
        parser.set_defaults(**QUICK)
    return parser.parse_args()


def main() -> None:
    """Run the benchmark."""
    options, halls = parse_options(), []
    # The phones' CPU is taken from the servers. These two defaults would waste much of it.
    gc.set_threshold(200_000)
    SSLProtocol.max_size = 32 << 10  # 256 KiB for each connection and read
    for way in options.over:
        for phones in filter(None, (options.phones, options.large)):
            with tempfile.TemporaryDirectory(prefix="quorate-meeting-") as folder:
                benchmark = Benchmark(Path(folder) / "cluster", options, way, phones)
                event_loop.run(benchmark.run())
            halls.append(benchmark.figures)
            if not options.json:
                show_hall(benchmark.figures)
    if options.json:
        print(json.dumps({**halls[0], "halls": halls, "ratios": ratios(halls)}, indent=2))
    else:
        for name, ratio in ratios(halls).items():
            print(f"{ratio:6.2f}  {name}")


if __name__ == "__main__":
    main()
