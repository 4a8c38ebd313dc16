"""What a sign-in costs our servers, beside a whole voter.

    PYTHONPATH=tests:benchmarks .venv/bin/python -P benchmarks/sign_in.py [--members 50000]

Three nodes, three web servers, and a hosted desk with a shared store. Each sign-in has a new
browser, which loads the public link's page with its files, and ends at the personal link. The
provider is a stand-in that speaks HTTPS and signs with RSA. Its CPU time is not counted. Whole
voters are those of `beside_etcd/voters.py`. Both kinds come by HTTP, as from a proxy.
"""

import argparse
import os
import random
import ssl
import statistics
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Generator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from beside_etcd.browser import Browser, RefusedError, Voter
from beside_etcd.voters import (
    FEW,
    HTTP,
    PLAIN,
    SCRIPTS,
    VISITS,
    WARM_UP,
    Round,
    Servers,
    measure,
    voters_of,
)
from quorate_office.sign_in import save_provider
from quorate_operations.backups.keys import ensure_backup_key
from support.clubs.electorates import USUAL, write_election
from support.nodes.cluster import eventually, free_ports
from support.pages import Council
from support.processes import programs
from support.services.sign_in_stand_in import StandIn

FIRST, AGAIN, ELECTION = "first sign-in", "repeated sign-in", "council"


def main() -> None:
    """Measure, and print a table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--members", type=int, default=50_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--visits", type=int, default=200, help="of each kind in a round")
    options = parser.parse_args()
    sizes = [WARM_UP, *[options.visits] * options.rounds]
    if sum(sizes) > options.members or min(sizes) < 1 or options.rounds < 1:
        parser.error(f"rounds times visits must be from 1 to the members less {WARM_UP}")
    with tempfile.TemporaryDirectory() as scratch:
        os.environ["XDG_STATE_HOME"] = f"{scratch}/state"
        _print_table(_measure(Path(scratch), options.members, sizes))


def _measure(folder: Path, members: int, sizes: list[int]) -> dict[str, list[Round]]:
    """Return the rounds of each kind of visit, without the first."""
    found = defaultdict[str, list[Round]](list)
    with Council(folder, sum(sizes)) as site, _provider(folder) as provider:
        ensure_backup_key(site.cluster.folder)
        _announce(folder, members)
        voters = {what: voters_of(site, sum(sizes), sealed=False) for what in (PLAIN, SCRIPTS)}
        accounts = random.sample(range(members), sum(sizes))
        students = [replace(voters[PLAIN][0], code=f"s{at}", election=ELECTION) for at in accounts]
        voters |= {FIRST: students, AGAIN: students}
        visits = {**VISITS, **dict.fromkeys((FIRST, AGAIN), partial(_sign_in, provider))}
        with _portal(folder) as (url, pid):
            web = Servers(HTTP, site.site_urls, site.pids, folder / "web.pem")
            portal = replace(web, urls=[url], pids=site.pids | {"desk": pid})
            first = 0
            for size in sizes:
                for what, all_of_them in voters.items():
                    servers = portal if what in {FIRST, AGAIN} else web
                    some = all_of_them[first : first + size]
                    found[what].append(measure(what, visits[what], servers, some, FEW, None))
                    if found[what][-1].refused:
                        sys.exit(f"{what}: some were refused")
                first += size
    return {what: rounds[1:] for what, rounds in found.items()}


@contextmanager
def _provider(folder: Path) -> Generator[StandIn]:
    (own := folder / "provider").mkdir()
    command = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=provider -keyout key -out ca"
    command += " -addext subjectAltName=DNS:localhost"
    subprocess.run(command.split(), cwd=own, check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(own / "ca", own / "key")
    with StandIn(tls) as provider:
        provider.rotate("RSA")
        save_provider(folder, provider.provider(ca=(own / "ca").read_text()))
        yield provider


def _announce(folder: Path, members: int) -> None:
    rows = (f"Agnes Family{at},s{at},s{at}@example.org" for at in range(members))
    (folder / "members.csv").write_text("\n".join(["name,account,email", *rows]))
    write_election(folder, ELECTION, settings=f"{USUAL}\npaper = true")
    for line in (
        "desk share --output=handover",
        "roll import members.csv --group=members --codes=letters.csv --yes",
        f"election draft {ELECTION}.toml",
        f"election announce {ELECTION} --yes",
    ):
        done = programs.run("quorate", *line.split(), cwd=folder, timeout_s=3600)
        if done.returncode:
            sys.exit(done.stdout + done.stderr)


@contextmanager
def _portal(folder: Path) -> Generator[tuple[str, int]]:
    """Yield the portal's address, and the desk's process id."""
    port, log = free_ports(2), folder / "desk.log"
    url, listen = f"http://127.0.0.1:{port}", f"127.0.0.1:{port}"
    desk = programs.start(
        *("quorate", "desk", f"--cluster={folder / 'cluster'}", f"--folder={folder}"),
        *(f"--public-url=http://localhost:{port + 1}", f"--listen=127.0.0.1:{port + 1}"),
        *("--site=https://vote.club.test", f"--portal-url={url}", f"--portal-listen={listen}"),
        log=log,
    )
    try:
        eventually(lambda: "The portal at" in log.read_text(), "the portal listens")
        yield url, desk.pid
    finally:
        programs.kill_group(desk)


async def _sign_in(provider: StandIn, browser: Browser, student: Voter) -> None:
    """`student.code` is their account."""
    await browser.open(f"/sign-in?to={student.election}", skip=".js")
    started = await browser.request(f"/sign-in/start?to={student.election}")
    provider.user = {"sub": student.code, "preferred_username": student.code, "name": "Agnes"}
    provider.user |= {"email": f"{student.code}@example.org", "email_verified": True}
    asked = dict(parse_qsl(urlsplit(started.headers["location"]).query))
    back = urlsplit(provider.answer("/authorize", asked, "")[1])
    link = (await browser.request(f"{back.path}?{back.query}")).headers.get("location", "")
    if dict(parse_qsl(urlsplit(link).fragment)).get("name") != f"Agnes Family{student.code[1:]}":
        raise RefusedError("not the member's link")


def _print_table(found: dict[str, list[Round]]) -> None:
    def cpu_ms(each: Round, *kinds: str) -> float:
        return sum(used for name, used in each.cpu_ms.items() if name.startswith(kinds))

    def cell(figures: list[float]) -> str:
        return f"{statistics.median(figures):.2f} ({min(figures):.2f} to {max(figures):.2f})"

    ours = ("node", "web", "desk")
    print(f"| Visit | Requests | CPU, ms | Of it, nodes | In voters: {PLAIN} | {SCRIPTS} |")
    for what, rounds in found.items():
        cells = [f"{rounds[0].requests:.0f}"]
        cells += [cell([cpu_ms(it, *kinds) for it in rounds]) for kinds in (ours, ["node"])]
        for voters in (found[PLAIN], found[SCRIPTS]):
            pairs = zip(rounds, voters, strict=True)
            cells.append(cell([cpu_ms(it, *ours) / cpu_ms(voter, *ours) for it, voter in pairs]))
        print(f"| {what} | {' | '.join(cells)} |")


if __name__ == "__main__":
    main()
