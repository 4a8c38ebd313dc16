"""How long the desk's pages take after 10 and after 1,000 decisions of a board.

    PYTHONPATH=tests .venv/bin/python -P benchmarks/decisions.py [--decisions 10 1000] [--keep DIR]

Each size has its own node and desk, with 50 members, an open election and a meeting. Seven
directors vote in each decision, which has the records of two mailings. One more decision is open.
The desks take turns in every round, so a busy machine slows both alike. The first round is not
counted in the medians, and is shown by itself.

Taking 1,000 decisions lasts some minutes. With `--keep`, a further run finds them in that folder.
It exits with 1 if a page takes more than 1.5 times as long with the most decisions.
"""

import argparse
import json
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Self

import httpx2

from quorate_client import Client
from quorate_office.mail import Kind, Mailer, Request
from quorate_office.mail.queue import MailQueue
from quorate_office.organisation.settings import Organisation
from support.clubs.board import NO, YES, Board
from support.clubs.electorates import announce, import_members
from support.nodes.cluster import free_ports
from support.pages.scriptless_officer import DeskPage
from support.services.mail_server import MailServer

QUORATE = [sys.executable, "-c", "import sys; from quorate_cli.main import main; sys.exit(main())"]
MEMBERS = [f"Member {number:02}" for number in range(1, 51)]
DIRECTORS = MEMBERS[:7]
MEETING = 'name = "agm"\ngroups = ["members"]\n[[questions]]\ntext = "Fee?"\nmethod = "motion"\n'
IN_FULL = 10
"""The first decision and so many of the last get ballots and real mail, which is slow."""
_COPY_BATCH = """
    INSERT INTO mail_batches (election, kind, identity, created)
    SELECT ?, kind, identity, created FROM mail_batches WHERE id = ? RETURNING id"""
_COPY_DELIVERIES = """
    INSERT INTO mail_deliveries
    SELECT ?1, voter, name, address, code_hash, token || ?1, state, reply, attempts, changed,
        category, search_text
    FROM mail_deliveries WHERE batch = ?2"""
MAX_RATIO = 1.5
TIMEOUT_S = 600

PAGES: Mapping[str, str] = {
    "First page": "/",
    "Register": "/decisions",
    "Register, a common word": "/decisions?q=boat",
    "Register, a rare word": "/decisions?q=regatta",
    "Register, a director's name": "/decisions?q=Member+03",
    "Register, to print": "/decisions/print",
    "Form of a decision": "/decision/new",
    "An open decision": "/election?name=open",
    "A past decision": "/election?name=decision-1",
    "Its certificate": "/certificate?name=decision-1",
    "Its mail": "/mail?election=decision-1",
    "An election": "/election?name=chair",
    "Its voters": "/election/voters?name=chair",
    "Its invitations": "/mail?election=chair",
    "New election": "/draft/templates",
    "Form of an election": "/draft/new",
    "Turnout": "/turnout",
    "Meetings": "/meetings",
    "Chair's page": "/meeting?name=agm",
    "Minutes": "/meeting/minutes?name=agm",
    "Members": "/roll",
    "A director": "/voter?name=Member+01",
    "New member": "/voter/new",
    "Former members": "/roll/former",
    "Erase a director": "/voter/erase?name=Member+01",
    "Mail": "/mail",
    "Saved mail": "/mail/saved",
    "Letters": "/letters",
    "Audit log": "/log",
    "Audit log of a decision": "/log?election=decision-1",
    "Settings": "/settings",
    "Retention": "/settings/retention",
    "Check and repair": "/settings/check",
    "After a restore": "/restored",
}
ON_REQUEST: Mapping[str, str] = {
    "Print all": "/decisions/print?all=1",
    "Save all as CSV": "/decisions.csv",
    "Erase: search all texts": "/voter/erase?name=Member+01&all=1",
    "Check now": "/settings/check?all=1",
}
"""Buttons that read everything. They are timed once, and have no limit."""


class Office(ExitStack):
    """A node and a desk in a folder."""

    def start(self, folder: Path, decisions: int) -> Self:
        """Start the node, take the decisions that the folder lacks, and open the desk."""
        self._folder = folder
        is_new = not folder.exists()
        if is_new:
            folder.mkdir(parents=True)
            port = free_ports(4)
            ports = [
                f"--{kind}-port={port + offset}"
                for offset, kind in enumerate(("client", "officer", "peer", "metrics"))
            ]
            self._run("init", "cluster", "--nodes=1", *ports)
        self._spawn([*QUORATE, "node", "run", "--cluster=cluster", "--name=n1"])
        self._run("status", "--wait", "--cluster=cluster")
        mail_server = self.enter_context(MailServer())
        self._run(
            *("organisation", "set", "--name=Club", "--url=https://vote.example.org"),
            *("--from=vote@example.org", f"--smtp={mail_server.url}"),
        )
        with Client(folder / "cluster") as client:
            if is_new:
                self._set_up(client)
            self._decide(Board(client, folder, DIRECTORS), decisions)
        self._open_desk()
        return self

    def _run(self, *words: str) -> None:
        subprocess.run([*QUORATE, *words], cwd=self._folder, check=True, stdout=subprocess.DEVNULL)

    def _spawn(self, command: Sequence[str]) -> subprocess.Popen[bytes]:
        log = self.enter_context((self._folder / "processes.log").open("ab"))
        process = subprocess.Popen(command, cwd=self._folder, stdout=subprocess.PIPE, stderr=log)
        self.enter_context(process)
        self.callback(process.terminate)
        return process

    def _set_up(self, client: Client) -> None:
        import_members(client, self._folder, MEMBERS)
        announce(client, self._folder, "chair")
        (self._folder / "agm.toml").write_text(MEETING, "utf-8")
        self._run("meeting", "create", "agm.toml", "--cluster=cluster")
        Board(client, self._folder, DIRECTORS).open("open", "Sell the trailer.")

    def _decide(self, board: Board, decisions: int) -> None:
        client = board.client
        mailer = Mailer(self._folder, Organisation.load(self._folder))
        answers = dict.fromkeys(DIRECTORS, YES) | {DIRECTORS[0]: NO}
        past = client.list_decisions(search="boat", page_size=1).count
        for number in range(past + 1, decisions + 1):
            name = f"decision-{number}"
            purpose = "the regatta" if number == 1 else "training"
            board.open(name, f"Buy boat {number} for {purpose}, at no more than 4,000 euros.")
            if number == 1 or number > decisions - IN_FULL:
                mailer.send(client, Request(name, Kind.INVITATION))
                board.vote(name, answers)
                board.finish(name)
                mailer.send(client, Request(name, Kind.RESULTS))
            else:
                client.close_election(name)
                self._copy_mail_records(name)

    def _copy_mail_records(self, name: str) -> None:
        """Give a decision the mail records of the first one."""
        with MailQueue.open(self._folder) as queue, queue.store.transaction():
            for batch in queue.batches("decision-1"):
                [(copy,)] = queue.store.query(_COPY_BATCH, (name, batch.id))
                queue.store.query(_COPY_DELIVERIES, (copy, batch.id))

    def _open_desk(self) -> None:
        options = ["--cluster=cluster", "--no-browser", "--json"]
        desk = self._spawn([sys.executable, "-m", "quorate_web.desk", *options])
        address, _, secret = json.loads(desk.stdout.readline())["link"].partition("/#")
        browser = httpx2.Client(
            base_url=address, headers={"Origin": address}, follow_redirects=True, timeout=TIMEOUT_S
        )
        self._browser = self.enter_context(browser)
        self._browser.post("/open", data={"secret": secret}, follow_redirects=False)

    def time_ms(self, path: str) -> float:
        """Return how long a page takes."""
        began = time.perf_counter()
        response = self._browser.get(path)
        elapsed_s = time.perf_counter() - began
        if response.is_error:
            sys.exit(f"{path}: {response.status_code}: {DeskPage(response.text).text}")
        return elapsed_s * 1000


def main() -> int:
    """Time every page at every size."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--decisions", type=int, nargs="+", default=[10, 1000])
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--keep", type=Path, metavar="DIR")
    parser.add_argument("--only", default="", help="a part of the names of the pages to time")
    options = parser.parse_args()
    if options.rounds < 1 or min(options.decisions) < 1:
        parser.error("it needs at least 1 round and 1 decision")

    with ExitStack() as stack:
        folder = options.keep or Path(stack.enter_context(tempfile.TemporaryDirectory()))
        offices = [
            stack.enter_context(Office()).start(folder.absolute() / str(size), size)
            for size in options.decisions
        ]
        sizes = [f"{size:,}" for size in options.decisions]
        _print_row("Median in ms, by decisions", *sizes, "last/first", f"cold {sizes[-1]}")
        ratios = [
            _measure(name, path, offices, options.rounds)
            for name, path in PAGES.items()
            if options.only in name
        ]
        for name, path in ON_REQUEST.items():
            if options.only in name:
                _print_row(name, *(f"{office.time_ms(path):.0f}" for office in offices))
    return int(max(ratios, default=0) > MAX_RATIO)


def _measure(name: str, path: str, offices: Sequence[Office], rounds: int) -> float:
    """Print a page's row, and return its ratio."""
    cold = [office.time_ms(path) for office in offices]
    warm = [[office.time_ms(path) for office in offices] for _ in range(rounds)]
    medians = [statistics.median(times) for times in zip(*warm, strict=True)]
    ratio = medians[-1] / medians[0]
    _print_row(name, *(f"{median:.1f}" for median in medians), f"{ratio:.2f}", f"{cold[-1]:.0f}")
    return ratio


def _print_row(name: str, *cells: str) -> None:
    print(f"{name:<32}", *(f"{cell:>12}" for cell in cells), flush=True)


if __name__ == "__main__":
    sys.exit(main())
