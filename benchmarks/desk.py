"""How long clicks at the desk take with short and long rolls, and how much memory the desk needs.

    PYTHONPATH=tests .venv/bin/python -P benchmarks/desk.py [--members 500 5000 50000] [--shared]

Each size has its own node and desk. They take turns in every round, so a busy machine slows all of
them alike. The first round is not counted in the medians, and is shown by itself.

With `--shared` the offices are replicated. At the end a new desk joins each, and is timed from
`quorate desk join` to its first page of members.
"""

import argparse
import json
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from itertools import count
from pathlib import Path

import httpx2

from quorate_office import sharing
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import DeskPage
from support.services.mail_server import MailServer

QUORATE = [sys.executable, "-c", "import sys; from quorate_cli.main import main; sys.exit(main())"]
GIVEN = ("Agnes", "Björn", "Chloé", "Dmitri", "Esther", "Farid", "Gudrun")
RARE = "Zimmerli"
"""The family name of the last member, and of nobody else."""
MAILS_SENT = 20
TIMEOUT_S = 600


class Office(ExitStack):
    """A node and a desk, with a roll, an open election and a meeting in progress."""

    def start(self, members: int, *, shared: bool) -> "Office":
        """Set it up with the command line, and open the desk."""
        self._folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.enter_context(LocalCluster(self._folder / "cluster", nodes=1))
        self._server, self._serial = self.enter_context(MailServer()), count()
        self._proxies = count(1)
        self._set_up(members)
        if shared:
            sharing.share(self._folder, self._folder / "cluster")
        self._open(self._folder)
        return self

    def join(self) -> None:
        """Open a new desk in an empty folder, and list the members there. It takes the clicks."""
        folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        (file := self._folder / "handover").write_bytes(sharing.handover(self._folder))
        command = [*QUORATE, "desk", "join", file, f"--cluster={self._folder / 'cluster'}"]
        subprocess.run(command, cwd=folder, check=True, stdout=subprocess.DEVNULL)
        self._open(folder)
        self.get("/roll", "Agnes Family")

    def _open(self, folder: Path) -> None:
        cluster = f"--cluster={self._folder / 'cluster'}"
        command = [sys.executable, "-m", "quorate_web.desk", cluster, "--no-browser", "--json"]
        self._desk = self.enter_context(
            subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE)
        )
        self.callback(self._desk.terminate)
        address, _, secret = json.loads(self._desk.stdout.readline())["link"].partition("/#")
        options = {"headers": {"Origin": address}, "follow_redirects": True, "timeout": TIMEOUT_S}
        self._browser = self.enter_context(httpx2.Client(base_url=address, **options))
        self._browser.post("/open", data={"secret": secret}, follow_redirects=False)

    def _set_up(self, members: int) -> None:
        names = [*(f"{GIVEN[at % len(GIVEN)]} Family{at}" for at in range(1, members)), RARE]
        rows = (f"{name},m{at}@example.org,{at},members" for at, name in enumerate(names, 1))
        ends = (datetime.now(UTC) + timedelta(days=7)).isoformat(timespec="seconds")
        files = {
            "members.csv": "\n".join(["name,email,member number,group", *rows]),
            "agm.toml": 'name = "agm"\ngroups = ["members"]\nmax_proxies = 50\n[[questions]]\n'
            f'text = "Discharge?"\nmethod = "motion"\nexcluded = ["{RARE}"]\n',
            "board.toml": f'name = "board"\ntitle = "Board"\ngroups = ["members"]\nends = {ends}\n'
            'sealed = false\n[[questions]]\ntext = "Who?"\nchoices = ["Ann", "Ben"]\n',
        }
        for name, text in files.items():
            (self._folder / name).write_text(text, "utf-8")
        for command in (
            (
                "organisation set --name=Club --contact=Secretary --url=https://vote.example.org"
                f" --from=vote@example.org --smtp={self._server.url}"
            ),
            "roll import members.csv --codes=letters.csv --yes",
            "election draft board.toml",
            "election announce board --yes",
            "meeting create agm.toml",
            "meeting begin agm",
        ):
            words = [*QUORATE, *command.split()]
            subprocess.run(words, cwd=self._folder, check=True, stdout=subprocess.DEVNULL)

    def get(self, path: str, expected: str) -> str:
        """Return a page, which must have some text."""
        return _checked(self._browser.get(path), expected)

    def _send(self, page: str, action: str, given: Mapping[str, str], expected: str) -> None:
        form = next(each for each in DeskPage(page).forms if each.action == action)
        _checked(self._browser.post(action, data=form.fields | dict(given)), expected)

    def add_member(self) -> None:
        """Open the form, save it, and follow to the next page."""
        name = f"Newcomer{next(self._serial)}"
        given = {"display_name": name, "email": f"{name}@example.org", "group": "members"}
        self._send(self.get("/voter/new", "/voter/save"), "/voter/save", given, name)

    def check_in(self) -> None:
        """Open the door's page, check in the first who is absent, and follow to the next page."""
        page = self.get("/meeting/door?name=agm&only=absent", "arrives")
        number = page.partition('name="arrives" value="')[2].partition('"')[0]
        self._send(page, "/meeting/check", {"arrives": number}, "is checked in")

    def give_proxy(self) -> None:
        """Open the proxies' page, give the last member another proxy, and follow."""
        given = {"member": f"m{next(self._proxies)}@example.org", "holder": RARE[:5]}
        page = self.get("/meeting/proxies?name=agm", "/meeting/proxy")
        self._send(page, "/meeting/proxy", given, "holds the proxy")

    def queue_invitations(self) -> None:
        """Begin to send. The server soon refuses the sender, so most invitations stay queued."""
        self._server.script["MAIL", ""] = [None] * MAILS_SENT + ["550 5.7.1 blocked"] * 1000
        page = self.get("/mail?election=board", "/mail/write")
        self._send(page, "/mail/write", {"do": "send", "sure": "yes"}, "Board")
        deadline = time.monotonic() + TIMEOUT_S
        while not self._server.mails or 'id="sending"' in self.get("/mail?election=board", "Board"):
            if time.monotonic() > deadline:
                sys.exit("the mail did not begin, or did not stop")
            time.sleep(0.5)

    def resend(self) -> None:
        """Find the last member in the invitations' list, and send theirs again."""
        self._server.script.clear()
        page = self.get(f"/mail?election=board&q={RARE[:5]}", RARE)
        self._send(page, "/mail/resend", {"name": RARE}, RARE)

    def print_letter(self) -> None:
        """Open the form for the last member's letter, and prepare it."""
        page = self.get(f"/letters?election=board&only={RARE}", RARE)
        self._send(page, "/letters", {}, "1 letter is ready")

    def peak_mb(self) -> float:
        """Return the desk's largest resident size so far."""
        status = Path(f"/proc/{self._desk.pid}/status").read_text("utf-8")
        return int(status.partition("VmHWM:")[2].split()[0]) * 1024 / 1e6


Click = Callable[[Office], object]


def _page(path: str, expected: str) -> Click:
    return lambda office: office.get(path, expected)


BEFORE_MAIL: Mapping[str, Click] = {
    "List members": _page("/roll", "Agnes Family"),
    "Search for one member": _page(f"/roll?q={RARE[:5]}", RARE),
    "Search for a common name": _page("/roll?q=Esther", "Esther Family"),
    "Add a member (form, save, page)": Office.add_member,
    "Search at the door": _page(f"/meeting/door?name=agm&q={RARE[:5]}", RARE),
    "Door, those absent": _page("/meeting/door?name=agm&only=absent", "Agnes Family"),
    "Check in (form, save, page)": Office.check_in,
    "Proxy (form, save, page)": Office.give_proxy,
    "Proxies' page": _page("/meeting/proxies?name=agm", "Revoke"),
    "Chair's page": _page("/meeting?name=agm", RARE),
    "Minutes": _page("/meeting/minutes?name=agm", RARE),
    "Election's page": _page("/election?name=board", "Board"),
    "Voters, a later page": _page("/election/voters?name=board&show=waiting&page=2", "Family"),
    "Mail overview": _page("/mail", "Board"),
    "Invitations' form": _page("/mail?election=board", "/mail/write"),
}
AFTER_MAIL: Mapping[str, Click] = {
    "Mail overview, queued": _page("/mail", "Board"),
    "Invitations' list, queued": _page("/mail?election=board", "Agnes Family"),
    "Search the invitations": _page(f"/mail?election=board&q={RARE[:5]}", RARE),
    "Reminder's form": _page("/mail?election=board&kind=reminder", "/mail/write"),
    "Letters' form": _page("/letters?election=board", "Prepare the letters"),
    "One letter (form, prepare)": Office.print_letter,
    "Resend (search, send, page)": Office.resend,
}


def main() -> None:
    """Time every click at every size."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--members", type=int, nargs="+", default=[500, 5_000, 50_000])
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--shared", action="store_true")
    options = parser.parse_args()
    if options.rounds < 1 or min(options.members) < 2 * MAILS_SENT:
        parser.error(f"it needs at least 1 round and {2 * MAILS_SENT} members")
    with ExitStack() as stack:
        offices = [
            stack.enter_context(Office()).start(size, shared=options.shared)
            for size in options.members
        ]
        sizes = [f"{size:,}" for size in options.members]
        _print_row("Median in ms, by members", *sizes, "last/first", f"cold {sizes[-1]}")
        _measure(BEFORE_MAIL, offices, options.rounds)
        for office in offices:
            office.queue_invitations()
        _measure(AFTER_MAIL, offices, options.rounds)
        _print_row("The desk's peak memory in MB", *(f"{it.peak_mb():.0f}" for it in offices))
        if options.shared:
            ready_s = (_time_ms(Office.join, it) / 1000 for it in offices)
            _print_row("A new desk is ready, in s", *(f"{each:.1f}" for each in ready_s))
            _print_row("Its peak memory in MB", *(f"{it.peak_mb():.0f}" for it in offices))


def _measure(clicks: Mapping[str, Click], offices: Sequence[Office], rounds: int) -> None:
    for name, click in clicks.items():
        cold, *warm = ([_time_ms(click, it) for it in offices] for _ in range(rounds + 1))
        medians = [statistics.median(each) for each in zip(*warm, strict=True)]
        figures = (*medians, medians[-1] / medians[0], cold[-1])
        _print_row(name, *(f"{each:.1f}" for each in figures))


def _time_ms(click: Click, office: Office) -> float:
    began = time.perf_counter()
    click(office)
    return (time.perf_counter() - began) * 1000


def _checked(response: httpx2.Response, expected: str) -> str:
    if response.is_error or expected not in response.text:
        sys.exit(f"{response.url} lacks {expected!r}: {DeskPage(response.text).text}")
    return response.text


def _print_row(name: str, *cells: str) -> None:
    print(f"{name:<32}", *(f"{each:>12}" for each in cells), flush=True)


if __name__ == "__main__":
    main()
