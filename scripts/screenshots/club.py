"""The sailing club of the pictures: one real node, its voting site, a mail server and a desk."""

import sys
from collections.abc import Callable, Generator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import chdir, contextmanager
from dataclasses import dataclass
from pathlib import Path
from subprocess import Popen
from tempfile import TemporaryDirectory
from typing import TypeVar
from urllib.request import urlopen

from playwright.sync_api import Browser, Page, ViewportSize

from quorate_client import Client
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from support.clubs.paper_club import vote_online
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.officer import open_desk
from support.pages.window import Window
from support.processes import programs
from support.services.mail_server import MailServer

T = TypeVar("T")
PHONE = ViewportSize(width=420, height=300)
"""Lower than any page, so that a picture of a whole page has no empty part."""
DESK = ViewportSize(width=1260, height=900)
"""Wide enough for two columns. Without the menu, a picture is less than 1,000 pixels wide."""
CLUB, CONTACT, ZONE = "Sailing club", "Grace Holt, 030 1234567", "Europe/Berlin"
SECRETARY, PUBLIC_SITE = "vote@example.org", "https://vote.example.org"
BY_MAIL = (
    *("Ada Lang", "Bruno Keller", "Carla Diaz", "David Okafor", "Elena Rossi", "Farid Amini"),
    *("Grace Holt", "Hanna Berg", "Ivan Novak", "Julia Marsh", "Kenji Mori", "Lena Vogel"),
    *("Marco Silva", "Nora Quinn"),
)
BY_POST = ("Otto Brandt", "Paula Winter", "Rosa Lindgren", "Sam Turner")
_WEB_SETTINGS = """\
cluster = "cluster/cluster.toml"
listen = "{address}"
organisation = "{club}"
contact = "{contact}"
"""


def address_of(member: str) -> str:
    """Return a member's e-mail address, if they have one."""
    return "" if member in BY_POST else f"{member.split(maxsplit=1)[0].lower()}@example.org"


def quorate(*arguments: str) -> str:
    """Run a command in the current folder, and return its output."""
    done = programs.run("quorate", *arguments)
    if done.returncode:
        raise RuntimeError(done.stderr)
    return done.stdout


@dataclass(frozen=True)
class Club:
    """A new installation in the current folder, without members or settings."""

    browser: Browser
    site: str
    smtp_url: str
    desk: Window

    def set_up(self) -> None:
        """Save the club's name, addresses and mail account."""
        mail = MailAccount(server=self.smtp_url, sender=SECRETARY)
        club = Organisation(CLUB, contact=CONTACT, site=PUBLIC_SITE, time_zone=ZONE, mail=mail)
        club.save(Path())

    def import_members(self) -> None:
        """Set the club up, and import all its members."""
        self.set_up()
        rows = (f"{name},{address_of(name)},members\n" for name in (*BY_MAIL, *BY_POST))
        Path("members.csv").write_text("name,email,group\n" + "".join(rows))
        quorate("roll", "import", "members.csv", "--codes", "letters.csv")

    def call(self, work: Callable[[Client], T]) -> T:
        """Work with a client in another thread: Playwright has this thread's event loop."""

        def run() -> T:
            with Client(Path("cluster")) as client:
                return work(client)

        with ThreadPoolExecutor(1) as thread:
            return thread.submit(run).result()

    def vote(self, election: str, members: Sequence[str], choices: str) -> None:
        """Let each member cast a ballot for the choice with the next digit."""

        def cast(client: Client) -> None:
            for member, choice in zip(members, choices, strict=True):
                if not vote_online(client, election, member, [[int(choice)]]):
                    raise RuntimeError(f"{member} could not vote")

        self.call(cast)

    def visit(self, link: str, size: ViewportSize = PHONE) -> Page:
        """Follow a link in a browser of its own. The public address leads to the club's site."""
        window = Window(self.browser, self.site, viewport=size, timezone_id=ZONE)
        window.page.goto(link.replace(PUBLIC_SITE, self.site))
        return window.page


@contextmanager
def serving(url: str, *arguments: str) -> Generator[str]:
    """Run a server with these arguments of Python, and yield its URL once it is ready."""

    def is_ready() -> bool:
        try:
            with urlopen(f"{url}/ready", timeout=5):  # noqa: S310
                return True
        except OSError:
            return False

    with Popen([sys.executable, "-P", *arguments]) as server:  # noqa: S603
        try:
            eventually(is_ready, f"{url} is ready", 120)
            yield url
        finally:
            server.terminate()


@contextmanager
def desk_in(folder: Path, browser: Browser) -> Generator[Window]:
    """Start a desk, and open its first page."""
    with open_desk(folder) as link:
        desk = Window(browser, link.partition("/#")[0], viewport=DESK, timezone_id=ZONE)
        desk.page.goto(link)
        desk.page.wait_for_selector(".sidebar nav")
        try:
            yield desk
        finally:
            for context in browser.contexts:
                context.close()


@contextmanager
def new_club(browser: Browser) -> Generator[Club]:
    """Run everything in a temporary folder, which is the current one meanwhile."""
    address = f"127.0.0.1:{free_ports(1)}"
    with (
        TemporaryDirectory() as folder,
        chdir(folder),
        LocalCluster(Path(folder, "cluster"), nodes=1, voters_create=False),
        MailServer() as mail,  # type: ignore[no-untyped-call]
    ):
        settings = _WEB_SETTINGS.format(address=address, club=CLUB, contact=CONTACT)
        Path("web.toml").write_text(settings)
        with (
            serving(f"http://{address}", "-m", "quorate_web", "--config", "web.toml") as site,
            desk_in(Path(folder), browser) as desk,
        ):
            yield Club(browser, site, mail.url, desk)
