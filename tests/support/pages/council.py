"""A deployment for tests of voters' pages: three real nodes, three web servers, and voters."""

import json
import secrets
import signal
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from http.client import HTTPException
from itertools import cycle
from pathlib import Path
from types import TracebackType
from typing import Any, Self, TypeVar
from urllib.parse import urlsplit

from quorate_client import ActionOutcome, Client, VoterKey
from quorate_counting import Question, Result
from quorate_counting.definition import Definition
from quorate_proto.signing.codes import RANDOM_BYTES, derive_lookup, make_code
from quorate_proto.v1.roll_pb2 import VoterDetails
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.https import connect, write_certificate
from support.pages.scriptless_voter import Visitor
from support.processes import programs
from support.sealed.on_nodes import enroll

T = TypeVar("T")
_START_S = 120.0  # three web servers start at once, on what may be a busy machine
KINDS = (
    Question(
        "chair", "Who shall chair the club?", ("Ann Archer", "Ben Bold"), "plurality", blank=False
    ),
    Question("days", "Which days suit you?", ("Monday", "Friday", "Sunday"), "approval", max=3),
    Question("repairs", "What shall we repair first?", ("roof", "boats", "jetty"), "irv", max=3),
    Question("order", "In which order?", ("tea", "cake", "song"), "schulze", max=3),
    Question(
        "logo",
        "How do you like the logo?",
        ("oar", "swan"),
        "majority-judgment",
        max=2,
        grades=("poor", "fair", "good"),
    ),
    Question("colours", "Points for the colours", ("blue", "green"), "score", max=2),
)
"""A question of each kind."""
_WEB_SETTINGS = """\
cluster = "cluster/cluster.toml"
listen = "{listen}"
site_urls = {site_urls}
organisation = "Rowing Club Rheintal"
contact = "Ask Ann: 0123 456 789"
"""
_HTTPS_SETTINGS = """\
certificate = "web.pem"
key = "web.key"
cookie_domain = "{cookie_domain}"
"""


class Council:
    """Runs the nodes and web servers inside `with`, and acts as their officer.

    Args:
        voters: How many numbered voters are enrolled.
        hosts: Three names from `support.pages.https`. With them, the web servers use HTTPS.
        cookie_domain: The web servers' setting. A later change applies to those started after it.
        names: Further voters. Like those of old letters, their codes work only with the name.
        settings: Further lines for the web servers' settings.

    Attributes:
        site_urls: The web servers' addresses.
        codes: Each voter's code, by name.
    """

    def __init__(  # noqa: PLR0913 - all but two are optional
        self,
        folder: Path,
        voters: int,
        *,
        hosts: Sequence[str] = (),
        cookie_domain: str = "",
        names: Sequence[str] = (),
        settings: str = "",
    ) -> None:
        self._settings = settings
        self._hosts = hosts
        self.cookie_domain = cookie_domain
        self._folder = folder
        self._with_old_letters = names
        self.cluster = LocalCluster(folder / "cluster")
        numbered = [f"Zoë Ünsal {number}" for number in range(voters)]
        self.codes = {
            name: make_code(secrets.token_bytes(RANDOM_BYTES)) for name in (*numbered, *names)
        }
        self.site_urls: list[str] = []
        # Voters take turns, because logins are rate-limited for each voter.
        self._next = cycle(numbered)
        # The client needs its own thread: Playwright runs an event loop in the test's.
        self._thread = ThreadPoolExecutor(1)
        self._processes: dict[str, programs.Process] = {}

    def __enter__(self) -> Self:
        self.cluster.__enter__()
        try:
            first_port = free_ports(3)
            origins = [f"https://{host}" for host in self._hosts] or ["http://127.0.0.1"] * 3
            self.site_urls = [f"{origin}:{port}" for port, origin in enumerate(origins, first_port)]
            if self._hosts:
                write_certificate(self._folder, self._hosts)
            for site_url in self.site_urls:
                self.open(site_url)
            self._officer = self._thread.submit(Client, self.cluster.folder).result()
            self._enroll()
            for site_url in self.site_urls:
                self.wait_open(site_url)
        except BaseException:
            self.__exit__(None, None, None)
            raise
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if hasattr(self, "_officer"):
            self._thread.submit(self._officer.close).result()
        self._thread.shutdown()
        for site_url in list(self._processes):
            self.kill(site_url)
        self.cluster.__exit__(kind, error, trace)

    def office(self, task: Callable[[Client], T]) -> T:
        """Call `task` with the officer's client, in that client's thread, and return its result."""
        return self._thread.submit(lambda: task(self._officer)).result()

    def _enroll(self) -> None:
        cluster = self.office(lambda client: client.get_roll_head().cluster)
        voters = {
            name: VoterKey.from_code(name, code, cluster) for name, code in self.codes.items()
        }
        numbers = {name: number for number, name in enumerate(voters, 1)}
        self.office(lambda client: enroll(client, voters, numbers))
        details = [
            VoterDetails(number=numbers[name], key_pairs=1, code_lookup=derive_lookup(code))
            for name, code in self.codes.items()
            if name not in self._with_old_letters
        ]
        self.office(lambda client: client.put_voter_details(details))

    def announce(
        self,
        *questions: Question,
        groups: tuple[str, ...] = ("staff",),
        seconds: float = 3600,
        **terms: Any,
    ) -> str:
        """Open an election, and return its name. Without questions it has one of each kind."""
        name = f"board {secrets.token_hex(4)}"
        ends_us = int((time.time() + seconds) * 1e6)
        definition = Definition(f"The {name}", questions or KINDS, groups, ends_us, **terms)
        self.office(lambda client: _announce(client, name, definition))
        return name

    def close(self, election: str) -> None:
        """End an election that officers may end."""
        closed = self.office(lambda client: client.close_election(election))
        assert closed.outcome == ActionOutcome.DONE

    def cast(self, election: str) -> int:
        """Return how many have voted."""
        return self.office(
            lambda client: client.get_election(election, as_officer=True).turnout.voted
        )

    def results(self, election: str) -> list[Result]:
        """Wait until the election is over, and return the result of each question."""
        details = self.office(lambda client: client.get_election_details(election))
        reply = self.office(lambda client: client.wait_results(election))
        results = json.loads(reply.result)["questions"]
        return list(map(Result.from_json, details.definition.questions, results))

    def someone(self, at: int = 0) -> Visitor:
        """Return the next voter, who uses the web server with the index `at`."""
        name = next(self._next)
        return Visitor(self.site_urls[at], name, self.codes[name])

    def open(self, site_url: str) -> None:
        """Start the process of a web server."""
        port = urlsplit(site_url).port
        config = self._folder / f"{port}.toml"
        settings = _WEB_SETTINGS.format(listen=f"127.0.0.1:{port}", site_urls=self.site_urls)
        if self._hosts:
            settings += _HTTPS_SETTINGS.format(cookie_domain=self.cookie_domain)
        config.write_text(settings + self._settings, "utf-8")
        log = self.log(site_url)
        self._processes[site_url] = programs.start("quorate-web", "--config", config, log=log)

    @property
    def pids(self) -> dict[str, int]:
        """The process ids of the nodes and the web servers: `node 1`, `web 1` and so on."""
        kinds = {"node": self.cluster.processes, "web": self._processes}
        return {
            f"{kind} {number}": process.pid
            for kind, processes in kinds.items()
            for number, process in enumerate(processes.values(), 1)
        }

    def log(self, site_url: str) -> Path:
        """Return the path of a web server's log."""
        return self._folder / f"{site_url.rpartition(':')[2]}.log"

    def wait_open(self, site_url: str) -> None:
        """Wait until a web server reports that it is ready."""
        eventually(partial(self._is_open, site_url), f"{site_url} is open", _START_S)

    def _is_open(self, site_url: str) -> bool:
        assert self._processes[site_url].poll() is None, self.log(site_url).read_text()
        try:
            with closing(connect(site_url, 5)) as connection:
                connection.request("GET", "/ready", headers={"Host": urlsplit(site_url).netloc})
                with connection.getresponse() as answer:
                    return answer.status == 200
        except (OSError, HTTPException):  # a server at its connection limit hangs up
            return False

    def kill(self, site_url: str) -> None:
        """SIGKILL a web server, and wait until it is gone."""
        process = self._processes.pop(site_url)
        process.kill()
        process.wait()

    def signal(self, site_url: str, number: signal.Signals) -> None:
        """Send a web server's process a signal."""
        self._processes[site_url].send_signal(number)


def _announce(client: Client, name: str, definition: Definition) -> None:
    assert client.put_draft(name, definition).outcome == ActionOutcome.DONE
    assert client.announce_election(name, definition).outcome == ActionOutcome.DONE
