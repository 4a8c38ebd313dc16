"""A sealed election that begins under a released version and ends under this one, in browsers."""

import json
import subprocess
import sys
import tarfile
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import expect

from quorate_record.voters.ballot_file import BallotFile
from release.user import User
from support.browsers.booth_voter import Visitor
from support.nodes.cluster import LocalCluster, eventually
from support.pages.accessibility import barriers
from support.pages.officer import open_desk
from support.pages.trustee import BrowserTrustee
from support.pages.web_server import WebServer, wait_ready
from support.pages.window import DESKTOP, Window
from support.processes.former_program import NEWEST_RELEASE, FormerProgram, why_not

RELEASE = NEWEST_RELEASE
pytestmark = [
    pytest.mark.cluster,
    pytest.mark.extended,
    pytest.mark.timeout(600),
    pytest.mark.skipif(bool(why_not(RELEASE)), reason=why_not(RELEASE)),
]

VOTERS = ("cast", "unsent", "logged-in", "open-tab")
"""Each is named after what their browser holds at the upgrade."""
ELECTION = """\
name = "Board"
groups = ["members"]
trustees = ["Ada", "Bea"]
close_by_hand = true
min_class = 1
min_cast = 1
wait_board = 0
wait_last = 0
complaints = 0
ends = {ends}
page = "{page}"

[[questions]]
id = "chair"
text = "Who shall chair the club?"
choices = ["Ann", "Ben"]
"""
INVITE = """
import json, pathlib, sys
from quorate_client import Client
from quorate_office.relay.officer import TrusteeRelay
relay = TrusteeRelay(pathlib.Path("board.toml").absolute())
with Client(pathlib.Path("cluster")) as client:
    relay.invite(client, sys.argv[1], {"Ada": "", "Bea": ""})
print(json.dumps(relay.links()))
"""


@contextmanager
def running(cluster, web, prefix=()):
    """Run the node and the web server, of this version or of the one that `prefix` selects."""
    [node] = cluster.names
    command = [*prefix, sys.executable, "-m", "quorate_web", "--config", web.folder / "web.toml"]
    with ExitStack() as stack:
        cluster.start(node, prefix=prefix)
        stack.callback(cluster.kill, node)
        stack.callback(stack.enter_context(subprocess.Popen(command)).terminate)
        wait_ready(web.address)
        yield


def announce(chromium, former, folder, site):
    """Announce the election with the released page's hash, and return its trustees."""
    officer = User(folder, former)
    ends = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
    page = officer.run("page", "hash").stdout.split()[0]
    if page == User(folder).run("page", "hash").stdout.split()[0]:
        page = page[::-1]  # no upgrade has changed the page yet, and its approval is to be tested
    (folder / "board.toml").write_text(ELECTION.format(ends=ends.isoformat(), page=page))
    (folder / "members.csv").write_text("name,group\n" + "".join(f"{n},members\n" for n in VOTERS))
    officer.run("roll", "import", "members.csv", "--codes", "codes.csv")
    links = json.loads(subprocess.check_output([*former.python, "-c", INVITE, site], cwd=folder))
    trustees = [BrowserTrustee(chromium, link) for link in links.values()]
    for trustee in trustees:
        trustee.make_key()
    officer.run("election", "freeze", "board.toml", "--yes")
    for trustee in trustees:
        trustee.visit("Accept the election")
        trustee.press("I accept", "accepted")
    for trustee in trustees:
        trustee.visit("All trustees have accepted")
        trustee.press("Check and confirm", "Everything is in order")
    officer.run("election", "announce", "board.toml", "--yes")
    return trustees


def sign_page_and_close(chromium, officer, site):
    def check_page(status):
        officer.run("page", "check", site, "--election", "Board", status=status)

    with open_desk(officer.folder) as link:
        desk = Window(chromium, link.partition("/#")[0], viewport=DESKTOP)
        main = desk.page.locator("main")
        desk.page.goto(link)
        expect(main).to_contain_text("The voting page has changed")
        desk.open("/election?name=Board")
        assert not barriers(desk.page, "changed voting page", "phone")
        check_page(status=1)
        desk.press("button:text-is('Approve the new page')")
        check_page(status=0)
        desk.open("/election?name=Board")
        expect(main).not_to_contain_text("The voting page has changed")
        desk.page.click("summary:has-text('End voting now')")
        desk.page.check("form[action='/election/close'] [name=sure]")
        desk.press("form[action='/election/close'] button")
        desk.context.close()


def test_browsers_keep_their_ballots_logins_and_keys_through_an_upgrade(chromium, tmp_path):
    former, officer = FormerProgram(tmp_path / RELEASE, RELEASE), User(tmp_path)
    cluster = LocalCluster(tmp_path / "cluster", nodes=1, make=former.make_cluster)
    web = WebServer(tmp_path / "web", cluster.folder)

    def log_in(tab, name):
        tab.follow_personal_link(code=officer.letter(name)["code"])

    with running(cluster, web, former.prefix):
        trustees = announce(chromium, former, tmp_path, web.address)
        cast, unsent, logged_in, open_tab = tabs = [Visitor(chromium, web.address) for _ in VOTERS]
        for tab, name in zip(tabs, VOTERS, strict=True):
            log_in(tab, name)
            tab.choose("Ben")
        cast.press("Cast my ballot")
        cast.sees("Your ballot is cast")
        unsent.page.route("**/sealed/cast", lambda route: route.abort())
        with unsent.page.expect_request("**/sealed/cast"):
            unsent.press("Cast my ballot")
        unsent.page.goto("about:blank")
        unsent.page.unroute("**/sealed/cast")
        logged_in.unfold("Help")
        logged_in.page.get_by_role("link", name="My elections").click()
        logged_in.page.wait_for_url("**/elections")

    with running(cluster, web):
        log_in(unsent, "unsent")
        open_tab.press("Cast my ballot")
        logged_in.page.locator(".cards .button").click()
        logged_in.choose("Ann")
        logged_in.press("Cast my ballot")
        for tab in (unsent, open_tab, logged_in):
            tab.sees("Your ballot is cast")
        sign_page_and_close(chromium, officer, web.address)
        for trustee in trustees:
            trustee.visit("It is your turn")
            trustee.press("Open the ballots")
        eventually(
            lambda: officer.ask("election", "status", "Board")["stage"] == "COUNTED", "the count"
        )
        officer.run("election", "publish", "Board")
        officer.run("election", "confirm", "Board", "--yes")
        officer.fetch_record("Board", "final.json")
        with tarfile.open(tmp_path / "Board.qrecord") as record:
            assert json.load(record.extractfile("outcome.json"))["questions"][0]["counts"] == [1, 3]
        log_in(cast, "cast")
        cast.sees("Your vote was counted")
        cast.save_ballot(tmp_path / "kept.ballot")
        assert BallotFile.read((tmp_path / "kept.ballot").read_bytes()).answers == ([1],)
