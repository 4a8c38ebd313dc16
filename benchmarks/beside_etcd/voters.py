"""What a whole voter costs: from the login page to the receipt.

Three nodes and three web servers with their default limits; all voters come from one address. They
come by HTTP, by the web servers' own HTTPS, and through Caddy by HTTP/2. Each round has a new
cluster, and measures etcd's compare-and-put and the bare framework beside it.
"""

import asyncio
import secrets
import socket
import statistics
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Collection, Generator, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import asdict, dataclass
from functools import partial
from itertools import product
from pathlib import Path

import uvloop

from beside_etcd import browser
from beside_etcd.browser import Browser, Http1, Http2, RefusedError, Visit, Voter
from beside_etcd.casting import ETCD, etcd_keys, measured
from beside_etcd.etcd import Etcd
from beside_etcd.load import Load
from beside_etcd.processes import cpu_s, resident_bytes
from beside_etcd.quorate import SETTLE_S, sealed_ballot
from caddy import caddy_command
from http2_client import http2_context
from quorate_client import VoterKey
from quorate_common.process import prepare_process
from quorate_operations.demo.http_client import browser_context
from support.nodes.cluster import eventually, free_ports
from support.pages import Council
from support.pages.https import DOMAIN, ONE_SITE, write_certificate
from support.processes import programs
from support.sealed.on_nodes import CHAIR, hold

FEW, MANY = 64, 1000
VOTERS = {FEW: 600, MANY: 1500}
"""Voters in a load, by how many vote at once. Only HTTPS gets the second load."""
HTTP, HTTPS, CADDY = WAYS = "HTTP", "HTTPS", "Caddy, HTTP/2"
WARM_UP = 30
ETCD_WRITES = 6000
PLAIN, SCRIPTS, SEALED = "plain, without scripts", "plain, with scripts", "sealed"
BARE = "bare Starlette and Jinja"
VISITS: Mapping[str, Visit] = {
    PLAIN: browser.without_scripts,
    SCRIPTS: browser.with_scripts,
    SEALED: browser.in_the_booth,
}
ALL = tuple(product(VISITS, WAYS))
GOALS = {(SCRIPTS, HTTP): 13, (SEALED, HTTP): 16, (SEALED, CADDY): 25}
"""The most that a voter should cost, in etcd writes."""
Kinds = Collection[tuple[str, str]]


@dataclass(frozen=True, slots=True)
class Round:
    """One load in one round. `cpu_ms` is for each voter, by process."""

    what: str
    over: str
    at_once: int
    per_s: float
    p50_s: float
    requests: float
    refused: int
    cpu_ms: dict[str, float]
    web_mib: float
    etcd_cpu_ms: float | None


def rounds(
    load: Load, folder: Path, count: int, *, has_etcd: bool, kinds: Kinds = ALL
) -> list[dict[str, object]]:
    """Return what was measured in so many rounds."""
    prepare_process()  # a thousand connections need more file descriptors than is usual
    found = list[Round]()
    for number in range(count):
        own = folder / f"voters-{number}"  # a Caddyfile takes no space in a path
        own.mkdir()
        found += _round(own, _etcd_cpu_ms(load, own) if has_etcd else None, kinds)
        sys.stderr.write(f"voters: round {number + 1} of {count} done\n")
    return [asdict(each) for each in found]


def _etcd_cpu_ms(load: Load, folder: Path) -> float:
    with Etcd(folder / "etcd").running() as etcd:
        cast = partial(etcd.cast, load, FEW, etcd_keys("voters", ETCD_WRITES))
        return measured(ETCD, FEW, etcd, ETCD_WRITES, cast).server_cpu_ms


def _round(folder: Path, etcd_cpu_ms: float | None, kinds: Kinds) -> Iterator[Round]:
    write_certificate(folder, [*ONE_SITE, "localhost"])
    with Council(folder, sum(VOTERS.values()) + WARM_UP) as site:
        for over in dict.fromkeys(way for _, way in kinds):
            with _serving(site, folder, over) as servers:
                count = WARM_UP + sum(_sizes(servers).values())
                for what in (each for each, way in kinds if way == over):
                    voters = voters_of(site, count, sealed=what == SEALED)
                    yield from _loads(what, VISITS[what], servers, voters, etcd_cpu_ms)
        if kinds != ALL:
            return
        everybody = voters_of(site, len(site.codes), sealed=False)
    with _bare_site(folder) as servers:
        yield from _loads(BARE, browser.without_scripts, servers, everybody, etcd_cpu_ms)


def voters_of(site: Council, count: int, *, sealed: bool) -> list[Voter]:
    """Open an election, and return so many of its voters."""
    cluster = site.office(lambda client: client.get_roll_head().cluster)
    names = list(site.codes)[:count]
    keys = {name: VoterKey.from_code(name, site.codes[name], cluster) for name in names}
    if not sealed:
        election = site.announce(CHAIR)
        return [Voter(key, site.codes[name], election) for name, key in keys.items()]
    title = f"sealed {secrets.token_hex(4)}"
    numbers = {name: number for number, name in enumerate(keys, 1)}
    held = site.office(lambda client: hold(client, title, keys, numbers, seconds=86400))
    time.sleep(SETTLE_S)
    return [
        Voter(key, site.codes[name], title, sealed_ballot(held, key)) for name, key in keys.items()
    ]


@dataclass(frozen=True, slots=True)
class Servers:
    """How voters reach a site, its addresses, its processes by name, and its certificate."""

    over: str
    urls: Sequence[str]
    pids: Mapping[str, int]
    certificate: Path


@contextmanager
def _serving(site: Council, folder: Path, over: str) -> Generator[Servers]:
    """Run three web servers for a council's nodes. Its own serve HTTP."""
    if over == HTTP:
        yield Servers(over, site.site_urls, site.pids, folder / "web.pem")
        return
    first = free_ports(4)
    ports, front = range(first, first + 3), first + 3
    if over == HTTPS:
        urls = [f"https://{host}:{port}" for host, port in zip(ONE_SITE, ports, strict=True)]
        own = f'certificate = "web.pem"\nkey = "web.key"\ncookie_domain = "{DOMAIN}"'
    else:
        urls, own = [f"https://localhost:{front}"], 'trusted_proxies = ["127.0.0.1"]'
    config = folder / f"{first}.toml"
    config.write_text(f'cluster = "cluster/cluster.toml"\nsite_urls = {urls}\n{own}\n')
    web = [programs.installed("quorate-web"), "--config", str(config), "--listen"]
    pids = {name: pid for name, pid in site.pids.items() if name.startswith("node")}
    with ExitStack() as stack:
        for number, port in enumerate(ports, 1):
            running = _running([*web, f"127.0.0.1:{port}"], port, folder)
            pids[f"web {number}"] = stack.enter_context(running)
        if over == CADDY:
            running = _running(caddy_command(folder, front, ports), front, folder)
            pids["caddy"] = stack.enter_context(running)
        yield Servers(over, urls, pids, folder / "web.pem")


def _sizes(servers: Servers) -> Mapping[int, int]:
    return VOTERS if servers.over == HTTPS else {FEW: VOTERS[FEW]}


def _loads(
    what: str, visit: Visit, servers: Servers, voters: Sequence[Voter], etcd_cpu_ms: float | None
) -> Iterator[Round]:
    measure(what, visit, servers, voters[:WARM_UP], WARM_UP, None)
    first = WARM_UP
    for at_once, count in _sizes(servers).items():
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
        sys.stderr.write(
            f"{what}, {servers.over}, {at_once} at once: {count} refused by {reason}\n"
        )
    used_s = {name: cpu_s(pid) - before[name] for name, pid in servers.pids.items()}
    web = [resident_bytes(pid) for name, pid in servers.pids.items() if name.startswith("web")]
    return Round(
        what,
        servers.over,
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
    connect, context = (Http2, http2_context) if servers.over == CADDY else (Http1, browser_context)
    tls = None if servers.over == HTTP else context(servers.certificate)
    waiting, named = enumerate(voters), dict[str, list[str]]()
    took_s, requests, refusals = list[float](), list[int](), Counter[str]()

    async def one_after_another() -> None:
        for number, voter in waiting:
            url = servers.urls[number % len(servers.urls)]
            window = Browser(url, connect(url, tls), named)
            began = time.monotonic()
            try:
                await visit(window, voter)
            except (RefusedError, OSError, EOFError) as error:
                refusals[f"{type(error).__name__}: {error}"] += 1
            window.connection.close()
            took_s.append(time.monotonic() - began)
            requests.append(window.requests)

    await asyncio.gather(*(one_after_another() for _ in range(at_once)))
    return took_s, sum(requests), refusals


@contextmanager
def _bare_site(folder: Path) -> Generator[Servers]:
    port = free_ports(1)
    command = [sys.executable, "-P", "-m", "beside_etcd.bare_site", str(port), str(folder)]
    with _running(command, port, folder) as pid:
        yield Servers(HTTPS, [f"https://{ONE_SITE[0]}:{port}"], {"web 1": pid}, folder / "web.pem")


@contextmanager
def _running(command: Sequence[str], port: int, folder: Path) -> Generator[int]:
    """Run a server, and yield its process id once it listens."""

    def is_listening() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with (
        (folder / f"{port}.log").open("ab") as log,
        subprocess.Popen(command, stdout=log, stderr=log) as process,
    ):
        try:
            eventually(is_listening, f"{command} listens")
            yield process.pid
        finally:
            process.kill()
