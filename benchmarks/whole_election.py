"""One secret ballot from the member list to the audit, with the desk's defaults.

    python benchmarks/whole_election.py --members 200 [2000] [--kill-desk]

An officer uses the pages of a desk whose store is shared through three nodes. 60% of the members
follow the links in their mail, through Caddy to three web servers. The leader is killed while they
vote, and again during the count. It fails unless every mail reaches the right members, and the
result equals the acknowledged ballots. It then keeps its folder, with all logs. With two numbers
of members it holds two elections, and ends with the ratio of their CPU times in each stage.
"""

import argparse
import asyncio
import json
import os
import random
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
from binascii import a2b_qp
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingTCPServer
from threading import Event, Thread
from typing import NamedTuple
from urllib.parse import parse_qsl, urlsplit

sys.path.extend(str(Path(__file__).resolve().parents[1] / it) for it in ("benchmarks", "tests"))

import httpx2
import uvloop

import process_tree
from beside_etcd.browser import Browser, Http2, RefusedError, Voter, in_the_booth
from caddy import caddy_command
from http2_client import http2_context
from quorate_client import Client, SealedStage, VoterKey
from quorate_office.mail.ledger import MAX_CLAIMED
from quorate_proto.v1.sealed_pb2 import CastSealedBallotRequest
from quorate_record.crypto.onion import SEED_BYTES, seal_ballot
from quorate_record.formats import signed_messages
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.election_form import shown
from support.pages.https import write_certificate
from support.pages.scriptless_officer import DeskPage
from support.processes import programs

NAME, CANDIDATES = "President", ("Ann Archer", "Ben Bold", "Cleo Cedar")
GIVEN = ("Agnes", "Björn", "Chloé", "Dmitri", "Esther", "Farid", "Gudrun")
SENDER = "vote@example.org"
ELECTION = f"/election?name={NAME}"
TURNOUT, AT_ONCE, ATTEMPTS = 0.6, 64, 10
POLL_S = 2.0
"""As often as the desk's pages refresh themselves."""
COLUMNS = (
    *("Stage", "Seconds", "CPU, s", "Load's CPU, s", "Peak, MB", "Largest process"),
    *("Desk, MB", "Slowest page, s", "Records", "Store, MiB"),
)


class Cpu(NamedTuple):
    """The CPU seconds of a stage. The load's grow only with the machine's own slowing."""

    servers_s: float
    load_s: float


class FailedError(Exception):
    """The election did not go as it must."""


def require(condition: object, problem: str) -> None:
    """Fail the run unless a condition holds."""
    if not condition:
        raise FailedError(problem)


class Sink(ThreadingTCPServer):
    """An SMTP server that keeps how many mails each address got, and the last one's link.

    The desk waits for each reply, so the tests' slower server would lengthen the run.
    """

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Session)
        self.url = f"smtp://127.0.0.1:{self.server_address[1]}"
        self.counts, self.links = Counter[str](), dict[str, str]()
        Thread(target=self.serve_forever, daemon=True).start()


class _Session(StreamRequestHandler):
    def handle(self) -> None:
        with suppress(ConnectionError):  # the desk was killed
            self.wfile.write(b"220 sink\r\n")
            for line in self.rfile:
                if (verb := line[:4].upper()) == b"RCPT":
                    [address] = re.findall("<(.*)>", line.decode())
                if verb == b"DATA":
                    self._receive(address)
                else:
                    self.wfile.write(b"221 Bye\r\n" if verb == b"QUIT" else b"250 Ok\r\n")

    def _receive(self, address: str) -> None:
        self.wfile.write(b"354 Go on\r\n")
        mail = b""
        while not mail.endswith(b"\r\n.\r\n"):
            if not (part := self.rfile.read1()):
                raise ConnectionError
            mail += part
        text = mail.partition(b"Content-Transfer-Encoding: ")[2].replace(b"\n..", b"\n.")
        body = a2b_qp(text) if text.startswith(b"quoted-printable") else text
        if address != SENDER:  # it gets the desk's alerts, as about a store that is nearly full
            self._note(address, body)
        self.wfile.write(b"250 2.0.0 Ok: queued as 4Z1q2w3E4rz9s\r\n")  # as Postfix, and stored

    def _note(self, address: str, body: bytes) -> None:
        self.server.links[address] = re.search(rb"https://\S+", body)[0].decode()
        self.server.counts[address] += 1


class Installation(ExitStack):
    """The servers, and the officer's browser. `page` is the last that it has loaded."""

    def __init__(self, folder: Path, timeout_s: float) -> None:
        super().__init__()
        self.folder, self.timeout_s, self.page, self.url = folder, timeout_s, "", ""
        self.names, self.desk_kills, self.is_desk_up = dict[int, str](), 0, False
        self.failed_pages = 0

    def start(self) -> None:
        """Start everything, and share the desk's store."""
        self.cluster = self.enter_context(LocalCluster(self.folder / "cluster"))
        self.client = self.enter_context(Client(self.cluster.folder, timeout_s=120))
        self.sink = self.enter_context(Sink())
        self.callback(self.sink.shutdown)
        front, self._desk_port, *ports = range(first := free_ports(5), first + 5)
        self.site = f"https://localhost:{front}"
        write_certificate(self.folder, ["localhost"])
        (self.folder / "web.toml").write_text(
            f'cluster = "cluster/cluster.toml"\nsite_urls = ["{self.site}"]\n'
            'trusted_proxies = ["127.0.0.1"]\n'
        )
        web = programs.installed("quorate-web"), "--config=web.toml"
        for port in ports:
            self._spawn("web", *web, f"--listen=127.0.0.1:{port}")
        self._spawn("caddy", *caddy_command(self.folder, front, ports))
        self.command(
            *("organisation", "set", "--name=Union", "--contact=Secretary", f"--url={self.site}"),
            *(f"--from={SENDER}", f"--smtp={self.sink.url}"),
        )
        here = f"http://127.0.0.1:{self._desk_port}"
        options = {"follow_redirects": True, "timeout": self.timeout_s, "trust_env": False}
        headers = {"Origin": here, "Connection": "close"}
        self.browser = self.enter_context(httpx2.Client(base_url=here, headers=headers, **options))
        self._start_desk()
        self.open("/settings/sharing")
        self.submit("/settings/sharing")

    def _spawn(self, name: str, *command: str) -> subprocess.Popen[bytes]:
        env = os.environ | {"XDG_STATE_HOME": str(self.folder), "QUORATE_CLUSTER": "cluster"}
        with (self.folder / f"{name}.log").open("ab") as log:
            process = subprocess.Popen(command, cwd=self.folder, env=env, stdout=log, stderr=log)
        self.callback(self.enter_context(process).kill)
        self.names[process.pid] = name
        return process

    def command(self, *words: str) -> None:
        """Run `quorate`, which must succeed."""
        status = self._spawn(words[0], programs.installed("quorate"), *words).wait()
        require(status == 0, f"`quorate {words[0]}` has failed: see {words[0]}.log")

    def _start_desk(self) -> None:
        (link := self.folder / "desk.link").unlink(missing_ok=True)
        self._desk = self._spawn(
            *("desk", sys.executable, "-m", "quorate_web.desk", "--no-browser"),
            *(f"--cluster={self.cluster.folder}", f"--port={self._desk_port}"),
            f"--link-file={link}",
        )
        self.wait(link.exists, "the desk listens")
        self.browser.post("/open", data={"secret": link.read_text().partition("#")[2]})
        self.is_desk_up = True

    def kill_desk(self) -> None:
        """Kill the desk, and start it again."""
        self.is_desk_up, self.desk_kills = False, self.desk_kills + 1
        self._desk.kill()
        self._desk.wait()
        self._start_desk()

    def kill_node(self, name: str) -> None:
        """Kill a node, and start it again as its service manager would."""
        self.cluster.kill(name)
        self.cluster.start(name)

    def wait(self, probe: Callable[[], object], what: str) -> None:
        """Wait until something holds."""
        eventually(probe, what, self.timeout_s)

    def open(self, path: str) -> str:
        """Load a page. A server's error fails the run only at its end, if reloading helps."""
        for _ in range(ATTEMPTS):
            if not (response := self.browser.get(path)).is_server_error:
                break
            print(f"{path} has failed: {response.status_code}", file=sys.stderr)
            self.failed_pages += 1
            time.sleep(POLL_S)
        return self._show(response)

    def post(self, action: str, **request: object) -> str:
        """Post to the desk."""
        return self._show(self.browser.post(action, **request))

    def submit(self, action: str, **given: str) -> str:
        """Fill in a form of the page, and send it."""
        forms = [each for each in DeskPage(self.page).forms if each.action == action]
        require(forms, f"{self.url} has no form for {action}")
        return self.post(action, data=forms[0].fields | given)

    def watch(self, progress: str = "data-live") -> None:
        """Reload the page for as long as it shows progress."""
        began = time.monotonic()
        while progress in self.page:
            require((waited_s := time.monotonic() - began) < self.timeout_s, "it does not end")
            time.sleep(min(POLL_S, 0.2 + waited_s / 5))
            self.open(self.url)

    def _show(self, response: httpx2.Response) -> str:
        self.page, self.url = response.text, str(response.url)
        require(response.is_success, f"{self.url}: {response.status_code}")
        return self.page

    def records(self) -> int:
        """Return the number of the shared store's records."""
        with closing(sqlite3.connect(self.folder / "office.sqlite", timeout=60)) as copy:
            return copy.execute("SELECT count(*) - 1 FROM office_records").fetchone()[0]


class Election:
    """The stages. With `kills_desk`, the officer repeats a step where the manual says so."""

    def __init__(self, at: Installation, members: int, *, kills_desk: bool) -> None:
        self._at, self._kills_desk, self._random = at, kills_desk, random.Random(0)  # noqa: S311
        self._members = {
            f"member.family{n:05}@example.org": f"{GIVEN[n % len(GIVEN)]} Family{n:05}"
            for n in range(members)
        }
        self._acknowledged = dict[str, int]()
        self.retries = Counter[str]()

    def _work(self, work: Callable[[], None], is_under_way: Callable[[], object]) -> None:
        """Do some work. Before, if the desk is to be killed, do that in the middle of it."""
        if self._kills_desk:
            with suppress(httpx2.TransportError, FailedError):
                self._interrupt(work, is_under_way, self._at.kill_desk)
        work()

    def _interrupt(
        self, work: Callable[[], None], is_due: Callable[[], object], kill: Callable[[], None]
    ) -> None:
        with ThreadPoolExecutor(1) as thread:
            working = thread.submit(work)
            while not working.done() and not is_due():
                time.sleep(0.01)
            if working.done():
                raise RuntimeError("the stage ended before its kill") from working.exception()
            kill()
            working.result()

    def import_members(self) -> None:
        """Upload the list, and import it."""
        at, members = self._at, enumerate(self._members.items(), 100_001)
        rows = "".join(f"{number},{name},{address}\n" for number, (address, name) in members)

        def work() -> None:
            file = "members.csv", f"Member number,Name,E-mail\n{rows}".encode()
            if "/roll/begin" in at.post("/roll/upload", files={"file": file}):
                at.submit("/roll/begin")
                at.watch()
                require("Your members are imported" in at.page, "the import has failed")

        self._work(work, lambda: at.records() > len(self._members) / 2)
        at.open("/roll")

    def announce(self) -> None:
        """Fill in a template, save the key, and open the election."""
        at = self._at
        typed = {"title": NAME, "q0.text": "Who?", "q0.choices": "\n".join(CANDIDATES)}
        form = shown(at.open("/draft/new?template=person")) | typed | {"name": NAME, "do": "save"}
        self._passphrase = re.findall(
            'name="suggested" value="(.*?)"', at.post("/draft/write", data=form)
        )[0]
        draft = at.url
        at.submit("/secret/backup")
        [key] = at.folder.glob("keys/*.secret")
        self._signing_log, electorate = key.with_suffix(".signed"), bytes.fromhex(key.stem)

        def work() -> None:
            if "/secret/announce" in at.open(draft):
                at.submit("/secret/announce", passphrase=self._passphrase, sure="yes")
                at.watch("/announcing/now")

        self._work(work, lambda: at.client.get_roll_head(electorate=electorate).rows)
        self._reach(SealedStage.OPEN)
        self._sealed = at.client.get_sealed_election(NAME)

    def _reach(self, stage: SealedStage) -> None:
        self._at.wait(lambda: self._at.client.get_sealed_election(NAME).stage == stage, stage.name)

    def _mail(self, kind: str, due: set[str]) -> None:
        at, counts, page = self._at, self._at.sink.counts, f"/mail?election={NAME}&kind={kind}"
        require(not counts, "mail has come between the stages")

        def work() -> None:
            at.open(page)
            if not counts:  # after a kill, it goes on by itself
                at.submit("/mail/write", do="send", sure="yes")
            at.watch('id="sending"')

        self._work(work, lambda: len(counts) > len(due) / 2)
        missed, wrong = len(due - counts.keys()), len(counts.keys() - due)
        require(not missed and not wrong, f"{missed} members got no {kind}, and {wrong} wrongly")
        repeated = counts.total() - len(due)
        require(repeated <= MAX_CLAIMED * self._kills_desk, f"{repeated} mails were repeated")
        counts.clear()

    def invite(self) -> None:
        """Mail all members their own link."""
        self._mail("invitation", {*self._members})
        self._links = dict(self._at.sink.links)
        names = {address: self._letter(address)["name"] for address in self._members}
        require(names == self._members, "somebody got another member's link")

    def _letter(self, address: str) -> dict[str, str]:
        return dict(parse_qsl(urlsplit(self._links[address]).fragment))

    def _voter(self, address: str, choice: int) -> Voter:
        """Seal a ballot as the booth does."""
        letter, definition = self._letter(address), self._sealed.definition
        keys = VoterKey.from_code(letter["name"], letter["code"], definition.cluster)
        e, key, number = definition.e, keys.public_pair[1], int(letter["number"])
        ballot = seal_ballot(definition, 1, key, [[choice]], os.urandom(SEED_BYTES)).cast
        signature = keys.ballot_key.sign(signed_messages.ballot(e, key, ballot))
        sealed = CastSealedBallotRequest(
            election=e, number=number, key=key, ballot=ballot, signature=signature
        )
        return Voter(keys, letter["code"], NAME, sealed)

    def vote(self) -> None:
        """Let the members vote, and kill the leader halfway. Who gets an error tries again."""
        at, voters = self._at, round(len(self._members) * TURNOUT)
        waiting = iter(self._random.sample([*self._members], voters))
        tls, files = http2_context(at.folder / "web.pem"), dict[str, list[str]]()

        async def visit(voter: Voter) -> None:
            for attempt in range(ATTEMPTS):
                try:
                    with closing(Http2(at.site, tls)) as connection:
                        browser = Browser(at.site, connection, files)
                        return await asyncio.wait_for(in_the_booth(browser, voter), 60)
                except (RefusedError, OSError) as error:
                    self.retries[repr(error)] += 1
                    await asyncio.sleep(1 + 2 * attempt)
            raise FailedError(f"a member could not vote: {self.retries}")

        async def one_after_another() -> None:
            for address in waiting:
                [choice] = self._random.choices(range(len(CANDIDATES)), (8, 2, 1))
                await visit(self._voter(address, choice))
                self._acknowledged[address] = choice
                if len(self._acknowledged) == voters // 2:
                    at.kill_node(at.cluster.leader())  # no voter goes on meanwhile

        async def everybody() -> None:
            await asyncio.gather(*(one_after_another() for _ in range(min(AT_ONCE, voters // 4))))

        uvloop.run(everybody())

    def remind(self) -> None:
        """Remind those who have not voted."""
        self._mail("reminder", self._members.keys() - self._acknowledged)
        require(self._at.sink.links == self._links, "a reminder has another link")

    def close(self) -> None:
        """End the voting, and wait for the signed list of ballots."""
        self._at.open(ELECTION)
        self._at.submit("/election/close", sure="yes")
        self._reach(SealedStage.OPENING)

    def count(self) -> None:
        """Count and publish. The leader dies when the key's log says that decrypting has begun."""
        at, logged = self._at, self._signing_log.read_bytes()
        leader = at.cluster.leader()

        def work() -> None:
            at.open(ELECTION)
            at.submit("/secret/open", passphrase=self._passphrase)
            at.watch("/announcing/now")

        def kill() -> None:
            status = at.cluster.status(leader)  # quicker than asking all
            at.kill_node((status and status.leader_name) or at.cluster.leader())
            if self._kills_desk:
                at.kill_desk()

        with suppress(*(httpx2.TransportError, FailedError) * self._kills_desk):
            self._interrupt(work, lambda: self._signing_log.read_bytes() != logged, kill)
        if self._kills_desk:
            work()
        require(result := at.client.get_results(NAME).result, "no result is published")
        [question], votes = json.loads(result)["questions"], Counter(self._acknowledged.values())
        due = [votes[choice] for choice in range(len(CANDIDATES))]
        is_equal = (question["counts"], question["blank"]) == (due, 0)
        require(is_equal, f"{due} were acknowledged, but the result is {question}")

    def tell(self) -> None:
        """Mail all members the result."""
        self._mail("results", {*self._members})
        require(all("/result" in it for it in self._at.sink.links.values()), "it is no result")

    def audit(self) -> None:
        """Fetch the record and audit it, with the fingerprint from an invitation."""
        fingerprint = self._letter(next(iter(self._members)))["e"]
        self._at.command("record", "fetch", NAME, "--output=election.qrec")
        self._at.command("audit", "election.qrec", f"--fingerprint={fingerprint}")


def measure(at: Installation, title: str, stage: Callable[[], None]) -> Cpu:  # noqa: C901 - its tasks
    """Run a stage until all nodes are ready again, print its row, and return its CPU times."""
    peaks, waits_s, ended = Counter[str](), [0.0], Event()

    def note_memory() -> None:
        nodes = {each.pid: "node" for each in [*at.cluster.processes.values()]}
        for name, mb in process_tree.take_peaks_mb(at.names | nodes):
            peaks[name] = max(peaks[name], mb)

    def load_page() -> None:
        kills, began = at.desk_kills, time.monotonic()
        try:
            if at.is_desk_up:
                at.browser.get("/").raise_for_status()
                waits_s.append(time.monotonic() - began)
        except httpx2.HTTPError as error:
            if kills == at.desk_kills:
                print(f"The desk's first page has failed: {error!r}", file=sys.stderr)
                at.failed_pages += 1

    def repeat(task: Callable[[], None], every_s: float) -> None:
        task()
        while not ended.wait(every_s):
            task()

    def clocks() -> tuple[float, ...]:
        return time.monotonic(), process_tree.cpu_s(), time.process_time()

    before = clocks()
    with ThreadPoolExecutor() as threads:
        tasks = threads.submit(repeat, note_memory, 0.5), threads.submit(repeat, load_page, POLL_S)
        try:
            stage()
            at.wait(lambda: all(map(at.cluster.is_ready, at.cluster.names)), "all nodes are ready")
        finally:
            ended.set()
    for each in tasks:
        each.result()
    note_memory()
    used_s = [now - then for now, then in zip(clocks(), before, strict=True)]
    used = (f"{seconds:.1f}" for seconds in used_s)
    [(largest, mb)] = peaks.most_common(1)
    memory = f"{mb:.0f}", largest, f"{peaks['desk']:.0f}"
    store = f"{at.records():,}", f"{at.client.read_records(2**63).used_bytes / 2**20:.1f}"
    _print_row(title, *used, *memory, f"{max(waits_s):.1f}", *store)
    return Cpu(*used_s[1:])


def _print_row(title: str, *cells: str) -> None:
    aligned = (cell.rjust(len(head)) for cell, head in zip(cells, COLUMNS[1:], strict=True))
    print(f"| {title:<11}", *aligned, sep=" | ", end=" |\n", flush=True)


def main() -> None:
    """Hold the elections."""
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--members", type=int, nargs="+", default=[200])
    parser.add_argument("--kill-desk", action="store_true", help="once in each long stage")
    parser.add_argument("--keep", action="store_true", help="the folder, also after a success")
    options = parser.parse_args()
    if min(options.members) < 20:
        parser.error("it needs at least 20 members")
    process_tree.adopt_orphans()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    elections = [hold(members, options) for members in options.members]
    if len(elections) > 1:
        print(f"CPU with {options.members[-1]:,} members over that with {options.members[0]:,}:")
        for title, first in elections[0].items():
            last = elections[-1][title]
            ratio = last.servers_s / first.servers_s
            print(f"{title:<11} {ratio:5.1f}, the load's {last.load_s / first.load_s:5.1f}")


def hold(members: int, options: argparse.Namespace) -> dict[str, Cpu]:
    """Hold one election, and return the CPU times of its stages."""
    folder = Path(tempfile.mkdtemp(prefix="whole-election-"))
    print(f"{members:,} members, in {folder}", flush=True)
    with Installation(folder, timeout_s=120 + members / 20) as at:
        it = Election(at, members, kills_desk=options.kill_desk)
        stages = {"Import": it.import_members, "Announce": it.announce, "Invite": it.invite}
        stages |= {"Vote": it.vote, "Remind": it.remind, "Close": it.close, "Count": it.count}
        stages |= {"Mail result": it.tell, "Audit": it.audit}
        try:
            at.start()
            _print_row(*COLUMNS)
            cpu_by_stage = {title: measure(at, title, stage) for title, stage in stages.items()}
            print(f"Voters' repeated visits: {dict(it.retries) or 0}. Desk kills: {at.desk_kills}.")
            require(not at.failed_pages, "the desk did not always answer")
        except BaseException:
            (folder / "last-page.html").write_text(at.page)
            print(f"Failed. The logs and the desk's last page are in {folder}", file=sys.stderr)
            raise
    print("The result equals the acknowledged ballots, and the record passes its audit.")
    if not options.keep:
        shutil.rmtree(folder)
    return cpu_by_stage


if __name__ == "__main__":
    main()
