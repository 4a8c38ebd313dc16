"""What a whole voter costs: from the login page to the receipt, over HTTPS.

Three nodes and three web servers with their default limits; all voters come from one address. Each
round has a new cluster, and measures etcd's compare-and-put and the bare framework beside it.
"""

import asyncio
import socket
import ssl
import statistics
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path

import uvloop

from beside_etcd import browser
from beside_etcd.browser import Browser, RefusedError, Visit, Voter
from beside_etcd.casting import ETCD, etcd_keys, measured
from beside_etcd.etcd import Etcd
from beside_etcd.load import Load
from beside_etcd.processes import cpu_s, resident_bytes
from beside_etcd.quorate import SETTLE_S, sealed_ballot
from quorate_client import VoterKey
from quorate_common.process import prepare_process
from support.cluster import eventually, free_ports
from support.pages import Council
from support.pages.https import DOMAIN, ONE_SITE
from support.sealed.on_nodes import CHAIR, hold

FEW, MANY = 64, 1000
VOTERS = {FEW: 600, MANY: 1500}
"""Voters in a load, by how many vote at once."""
WARM_UP = 30
KEY_EXCHANGE = "prime256v1"
"""It costs about as much as browsers' X25519, which not every `ssl` module can be told to offer.
A system may prefer P-384, which costs a web server several times as much."""
ETCD_WRITES = 6000
PLAIN, SCRIPTS, SEALED = "plain, without scripts", "plain, with scripts", "sealed"
BARE = "bare Starlette and Jinja"
VISITS: Mapping[str, Visit] = {
    PLAIN: browser.without_scripts,
    SCRIPTS: browser.with_scripts,
    SEALED: browser.in_the_booth,
}


@dataclass(frozen=True, slots=True)
class Round:
    """One load in one round. `cpu_ms` is for each voter, by process."""

    what: str
    at_once: int
    per_s: float
    p50_s: float
    requests: float
    refused: int
    cpu_ms: dict[str, float]
    web_mib: float
    etcd_cpu_ms: float | None


def rounds(load: Load, folder: Path, count: int, *, has_etcd: bool) -> list[dict[str, object]]:
    """Return what was measured in so many rounds."""
    prepare_process()  # a thousand connections need more file descriptors than is usual
    found = list[Round]()
    for number in range(count):
        own = folder / f"voters {number}"
        own.mkdir()
        found += _round(own, _etcd_cpu_ms(load, own) if has_etcd else None)
        sys.stderr.write(f"voters: round {number + 1} of {count} done\n")
    return [asdict(each) for each in found]


def _etcd_cpu_ms(load: Load, folder: Path) -> float:
    with Etcd(folder / "etcd").running() as etcd:
        cast = partial(etcd.cast, load, FEW, etcd_keys("voters", ETCD_WRITES))
        return measured(ETCD, FEW, etcd, ETCD_WRITES, cast).server_cpu_ms


def _round(folder: Path, etcd_cpu_ms: float | None) -> Iterator[Round]:
    with running_site(folder, sum(VOTERS.values()) + WARM_UP) as site:
        for what, visit in VISITS.items():
            voters = voters_of(site, sealed=what == SEALED)
            servers = Servers(site.site_urls, site.pids, folder / "web.pem")
            yield from _loads(what, visit, servers, voters, etcd_cpu_ms)
    with _bare_site(folder) as servers:
        yield from _loads(BARE, browser.without_scripts, servers, voters, etcd_cpu_ms)


def running_site(folder: Path, voters: int) -> Council:
    """Return three nodes and three web servers with HTTPS, to be entered."""
    return Council(folder, voters, hosts=ONE_SITE, cookie_domain=DOMAIN)


def voters_of(site: Council, *, sealed: bool) -> list[Voter]:
    """Open an election, and return its voters."""
    cluster = site.office(lambda client: client.get_roll_head().cluster)
    keys = {name: VoterKey.from_code(name, code, cluster) for name, code in site.codes.items()}
    if not sealed:
        election = site.announce(CHAIR)
        return [Voter(key, site.codes[name], election) for name, key in keys.items()]
    numbers = {name: number for number, name in enumerate(keys, 1)}
    held = site.office(lambda client: hold(client, "sealed", keys, numbers, seconds=86400))
    time.sleep(SETTLE_S)
    return [
        Voter(key, site.codes[name], "sealed", sealed_ballot(held, key))
        for name, key in keys.items()
    ]


@dataclass(frozen=True, slots=True)
class Servers:
    """A site's addresses, its processes by name, and its certificate."""

    urls: Sequence[str]
    pids: Mapping[str, int]
    certificate: Path


def _loads(
    what: str, visit: Visit, servers: Servers, voters: Sequence[Voter], etcd_cpu_ms: float | None
) -> Iterator[Round]:
    measure(what, visit, servers, voters[:WARM_UP], WARM_UP, None)
    first = WARM_UP
    for at_once, count in VOTERS.items():
        yield measure(what, visit, servers, voters[first : first + count], at_once, etcd_cpu_ms)
        first += count


def measure(  # noqa: PLR0913, PLR0917 - who votes how and where
    what: str,
    visit: Visit,
    servers: Servers,
    voters: Sequence[Voter],
    at_once: int,
    etcd_cpu_ms: float | None,
) -> Round:
    """Let the voters vote, so many at once."""
    before, began = {name: cpu_s(pid) for name, pid in servers.pids.items()}, time.monotonic()
    took_s, requests, refusals = uvloop.run(_vote(visit, servers, voters, at_once))
    lasted_s = time.monotonic() - began
    for reason, count in refusals.items():
        sys.stderr.write(f"{what}, {at_once} at once: {count} refused by {reason}\n")
    used_s = {name: cpu_s(pid) - before[name] for name, pid in servers.pids.items()}
    web = [resident_bytes(pid) for name, pid in servers.pids.items() if name.startswith("web")]
    return Round(
        what,
        at_once,
        len(voters) / lasted_s,
        statistics.median(took_s),
        requests / len(voters),
        refusals.total(),
        {name: seconds / len(voters) * 1000 for name, seconds in used_s.items()},
        max(web) / 2**20,
        etcd_cpu_ms,
    )


async def _vote(
    visit: Visit, servers: Servers, voters: Sequence[Voter], at_once: int
) -> tuple[list[float], int, Counter[str]]:
    """Return how long each voter took, how many requests they made, and who was refused why."""
    tls = ssl.create_default_context(cafile=servers.certificate)
    tls.set_ecdh_curve(KEY_EXCHANGE)
    waiting, named = enumerate(voters), dict[str, list[str]]()
    took_s, requests, refusals = list[float](), list[int](), Counter[str]()

    async def one_after_another() -> None:
        for number, voter in waiting:
            window = Browser(servers.urls[number % len(servers.urls)], tls, named)
            began = time.monotonic()
            try:
                await visit(window, voter)
            except (RefusedError, OSError, EOFError) as error:
                refusals[f"{type(error).__name__}: {error}"] += 1
            window.close()
            took_s.append(time.monotonic() - began)
            requests.append(window.requests)

    await asyncio.gather(*(one_after_another() for _ in range(at_once)))
    return took_s, sum(requests), refusals


@contextmanager
def _bare_site(folder: Path) -> Generator[Servers]:
    port = free_ports(1)

    def is_listening() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    command = [sys.executable, "-P", "-m", "beside_etcd.bare_site", str(port), str(folder)]
    with subprocess.Popen(command) as process:
        try:
            eventually(is_listening, "the bare site listens")
            yield Servers(
                [f"https://{ONE_SITE[0]}:{port}"], {"web 1": process.pid}, folder / "web.pem"
            )
        finally:
            process.kill()
