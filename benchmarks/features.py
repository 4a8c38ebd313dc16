"""What each step of each kind of vote costs with a short and a long member list.

    PYTHONPATH=tests .venv/bin/python -P benchmarks/features.py desk [--kinds secret conflict]

The steps are the verbs of `tests/lifecycle/crossing/`, at the `desk` or by `commands`. `python`
calls the documented functions. At the desk, every page on the way and behind its links is timed.

The figures are the CPU time of one process, which has the node, the voting site, the desk and the
commands. So they leave out Python's start and the disk. Only the crossing's nine members have an
address and vote: `whole_election.py` measures mail and ballots.
"""

import argparse
import csv
import sys
import time
from collections.abc import Callable, Collection, Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import closing, contextmanager

from lifecycle import installation
from lifecycle.crossing.at_desk import AtDesk
from lifecycle.crossing.at_terminal import AtTerminal
from lifecycle.crossing.kinds import KINDS
from lifecycle.crossing.pages import Link, Page
from lifecycle.crossing.table import TABLE, WORKS
from lifecycle.crossing.verbs import VERBS
from lifecycle.crossing.votes import DISTRICTS, LATECOMER
from lifecycle.crossing.year import Year
from lifecycle.world import World
from quorate_office.erasure import Eraser
from quorate_office.mail import Kind, Mailer, Request
from quorate_office.publishing import fetch_publication, write_certificate
from quorate_office.roll import members
from quorate_office.roll.credentials import CodeList
from support.samples.documents import pdf

TIMEOUT_S = 600
LOADS = 2
"""A page's figure is the least of this many loads, since the node's own work falls into some."""
IDLE_SAMPLE_S = 0.2
IDLE_SHARE = 0.1
"""The process counts as idle if it takes less than this share of a core."""
FAMILIES = ("Young", "Zane", "Zeller", "Zhang", "Zoric", "Zuber", "Zweig")
"""The further members sort after the crossing's, whose checks read only a list's first page."""


class Costs(dict[str, float]):
    """CPU seconds, by step or page."""

    _excluded_s = 0.0

    @contextmanager
    def measure(self, name: str) -> Iterator[None]:
        """Record the time of a block, without that of the `excluded` blocks in it."""
        began_s = time.process_time() - self._excluded_s
        yield
        self[name] = time.process_time() - self._excluded_s - began_s

    @contextmanager
    def excluded(self) -> Iterator[None]:
        """Keep the benchmark's own work out of the step that is being measured."""
        began_s = time.process_time()
        yield
        self._excluded_s += time.process_time() - began_s


class LargeYear(Year):
    """The crossing's club with further members. It times pages, in place of checking links."""

    def __init__(self, world: World, officer_class: type, size: int, costs: Costs) -> None:
        self._size = size
        self._costs = costs
        self._times_pages = officer_class is AtDesk
        super().__init__(world, officer_class)

    def _import_members(self) -> None:
        file = self.world.scratch / "members.csv"
        with file.open("w", newline="") as table:
            writer = csv.writer(table)
            writer.writerow(["name", "email", "member number", "group", "weight", "Language"])
            writer.writerows([*member.row, member.language] for member in self.members)
            for number in range(1000, 1000 + self._size - len(self.members)):
                name = f"{FAMILIES[number % len(FAMILIES)]} Number{number}"
                writer.writerow([name, "", number, DISTRICTS[number % 2], 1 + number % 9, ""])
        with self._costs.measure("import"):
            self.officer.import_list(file, self.members, remove=False, replace_codes=False)
        self.look_up_members()

    def look_up_members(self) -> None:
        """Read the whole list, which an officer would not do."""
        with self._costs.excluded():
            super().look_up_members()

    def look_at(self, page: Page) -> None:
        """Time a page of the desk and those that it links to, once in each stage of the vote."""
        if not self._times_pages or page.browser.client is not self.world.installation.browser:
            return
        _wait_until_idle()
        stage = self.subject.stage if self.subject else "before"
        with self._costs.excluded():
            for link in (Link("", page.address), *page.links):
                name = f"{link.path}?{'&'.join(sorted(link.query))} ({stage})"
                is_page = page.browser.serves(link.address) and not link.is_download
                if is_page and name not in self._costs and not link.path.startswith("/help"):
                    self._costs[name] = min(_load_s(page, link) for _ in range(LOADS))


def _wait_until_idle() -> None:
    """Wait for background jobs, so that their CPU time counts for the step, and not a page."""
    while True:
        began_s = time.process_time()
        time.sleep(IDLE_SAMPLE_S)
        if time.process_time() - began_s < IDLE_SHARE * IDLE_SAMPLE_S:
            return


def _load_s(page: Page, link: Link) -> float:
    began_s = time.process_time()
    page.browser.client.get(link.address)
    return time.process_time() - began_s


def _play_verbs(year: Year, kind: str, costs: Costs, without: Collection[str]) -> None:
    with costs.measure("draft"):
        year.subject = KINDS[kind](year)
    for verb, cell in TABLE[kind].items():
        if cell == WORKS and verb not in without:
            with costs.measure(verb):
                VERBS[verb](year, year.subject)


def _call_functions(year: Year, kind: str, costs: Costs) -> None:
    client = year.world.installation.client
    folder = year.world.installation.folder
    codes = CodeList(folder / "letters.csv")
    login = year.world.entry(year.members[0])["login_id"]
    vote = KINDS[kind](year)
    year.open_and_invite(vote)
    year.let_vote(vote, vote.fixed)
    reminder = Request(vote.occasion.name, Kind.REMINDER)

    def measure_all(calls: dict[str, Callable[[], object]]) -> None:
        for name, call in calls.items():
            with costs.measure(name):
                call()

    measure_all(
        {
            "list_members": lambda: members.list_members(client, codes),
            "get_member": lambda: members.get_member(client, codes, login),
            "add_member": lambda: members.add_member(client, codes, LATECOMER.name, group="North"),
            "edit_member": lambda: members.edit_member(client, codes, login, email="a@club.test"),
            "reissue_code": lambda: members.reissue_code(client, codes, login),
            "attach_document": lambda: client.attach_document(vote.name, "a.pdf", pdf("Budget")),
            "Mailer.plan": lambda: Mailer(folder).plan(client, reminder),
        }
    )
    year.close(vote)
    year.count(vote)
    year.make_final(vote)
    [part, *_] = vote.parts
    results = client.wait_results(part.name)
    with costs.measure("fetch_publication, write_certificate"):
        write_certificate(fetch_publication(client, part.name, results), organisation="Club")
    if vote.is_sealed:
        with costs.measure("fetch_record"):
            client.fetch_record(year.hash_of(part), year.world.scratch / "record")
    with costs.measure("Eraser.erase"):
        Eraser(client, [folder], [codes.path]).erase(login)


def _measure(options: argparse.Namespace, kind: str, size: int) -> dict[str, float]:
    installation.WAIT_S = TIMEOUT_S
    costs = Costs()
    with closing(World()) as world:
        world.start(lambda _: None)
        year = LargeYear(world, AtDesk if options.interface == "desk" else AtTerminal, size, costs)
        if options.interface == "python":
            _call_functions(year, kind, costs)
        else:
            _play_verbs(year, kind, costs, options.without)
    return dict(costs)


def main() -> None:
    """Print a table for each kind."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("interface", choices=["desk", "commands", "python"])
    parser.add_argument("--kinds", nargs="+", choices=KINDS, default=["secret"])
    parser.add_argument("--members", type=int, nargs="+", default=[500, 50_000])
    parser.add_argument("--without", nargs="+", choices=VERBS, default=[], metavar="VERB")
    options = parser.parse_args()
    for kind in options.kinds:
        # A process for each size, so that none profits from the other's imports and caches.
        with ProcessPoolExecutor(1, max_tasks_per_child=1) as pool:
            jobs = [pool.submit(_measure, options, kind, size) for size in options.members]
            tables = [job.result() for job in jobs]
        print(f"{kind + ', CPU ms':<60}", *(f"{size:>9,}" for size in options.members), "   ratio")
        for name in tables[0]:
            if all(name in table for table in tables):
                cells = [f"{table[name] * 1000:9.0f}" for table in tables]
                print(f"{name:<60}", *cells, f"{tables[-1][name] / tables[0][name]:8.1f}")
        sys.stdout.flush()


if __name__ == "__main__":
    main()
