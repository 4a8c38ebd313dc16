"""A sealed election that begins under a released version and ends under this one, in browsers."""

import json
import re
import subprocess
import sys
import tarfile
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime, timedelta
from urllib.parse import urljoin

import httpx2
import pytest
from playwright.sync_api import expect

from quorate_common.data_format import DataFormat
from quorate_record.formats import archive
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
UNCHANGED = "Your ballot was opened unchanged."
NOT_CHECKED = "Your vote could not be checked yet"
SILENT = "The voting service does not answer. Nothing is lost"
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
def running(cluster, web, prefix=(), web_prefix=()):
    """Run the node and the web server, of this version or of the one that `prefix` selects.

    `web_prefix` selects a version for the web server alone.
    """
    [node] = cluster.names
    python = [*(web_prefix or prefix), sys.executable]
    command = [*python, "-m", "quorate_web", "--config", web.folder / "web.toml"]
    with ExitStack() as stack:
        cluster.start(node, prefix=prefix)
        stack.callback(cluster.kill, node)
        stack.callback(stack.enter_context(subprocess.Popen(command)).terminate)
        wait_ready(web.address)
        yield


def announce(chromium, former, folder, site, weights=(1, 1, 1, 1)):
    """Announce the election with the released page's hash, and return its trustees."""
    officer = User(folder, former)
    ends = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
    page = officer.run("page", "hash").stdout.split()[0]
    if page == User(folder).run("page", "hash").stdout.split()[0]:
        page = page[::-1]  # no upgrade has changed the page yet, and its approval is to be tested
    weighted = "weighted = true\n" if max(weights) > 1 else ""
    (folder / "board.toml").write_text(weighted + ELECTION.format(ends=ends.isoformat(), page=page))
    rows = (f"{name},members,{weight}\n" for name, weight in zip(VOTERS, weights, strict=True))
    (folder / "members.csv").write_text("name,group,weight\n" + "".join(rows))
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
        desk.end_voting()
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


def assert_no_alarm(tab):
    assert not tab.page.locator("[data-alarm], .disproved, .flaw").count()


def assert_asked_to_retry(tab, button, text):
    """Let a released page ask this version's site for the record."""
    with tab.page.expect_response(lambda response: response.status == 409):
        tab.press(button)
    tab.sees(text)
    assert_no_alarm(tab)


def count_and_publish(officer, trustees):
    officer.run("election", "close", "Board", "--yes")
    for trustee in trustees:
        trustee.press("Open the ballots")
    eventually(
        lambda: officer.ask("election", "status", "Board")["stage"] == "COUNTED", "the count"
    )
    officer.run("election", "publish", "Board")


def release_hold(officer, record_address):
    """Enable data format 10. A record that the site has cached must not outlast that."""

    def is_enabled():
        httpx2.get(record_address)
        [node] = officer.ask("status")["nodes"]
        return node["format"] >= DataFormat.V10

    assert not archive.is_members_copy(httpx2.get(record_address).content)
    officer.run("upgrade", "release", "cluster")
    eventually(is_enabled, "the new format is enabled")
    assert archive.is_members_copy(httpx2.get(record_address).content)


def test_released_pages_raise_no_alarm_at_a_members_copy(chromium, tmp_path):
    former = FormerProgram(tmp_path / RELEASE, RELEASE)
    officer = User(tmp_path)
    cluster = LocalCluster(tmp_path / "cluster", nodes=1, make=former.make_cluster)
    web = WebServer(tmp_path / "web", cluster.folder)
    with running(cluster, web, former.prefix):
        trustees = announce(chromium, former, tmp_path, web.address, weights=(1, 1, 1, 5))
        voter, reader, auditor, _ = tabs = [Visitor(chromium, web.address) for _ in VOTERS]
        for tab, name in zip(tabs, VOTERS, strict=True):
            tab.follow_personal_link(code=officer.letter(name)["code"])
            tab.choose("Ben")
            tab.press("Cast my ballot")
            tab.sees("Your ballot is cast")

    # The tabs keep the released pages, which recount for as long as the cluster is held.
    officer.run("upgrade", "hold", "cluster")
    with running(cluster, web):
        count_and_publish(User(tmp_path, former), trustees)
        for tab in (voter, reader):
            tab.press("Check again")
            tab.sees("Your vote was counted")
        result_link = reader.page.get_by_role("link", name="See the result").get_attribute("href")
        result_page = httpx2.get(f"{web.address}/result?name=Board").text
        record_link = re.search(r"/sealed/record\?e=([\w-]+)", result_page)

        release_hold(officer, web.address + record_link[0])
        assert_asked_to_retry(voter, "Check again", SILENT)
        for trustee in trustees:
            trustee.reads("this page is too old to read the record. Nothing is wrong.")
            assert not trustee.page.locator(".problem").count()
        officer.run("election", "confirm", "Board", "--yes")

    with running(cluster, web, web_prefix=former.prefix):  # the nodes refuse it the record
        reader.page.goto(urljoin(web.address, result_link))
        reader.sees(NOT_CHECKED)
        auditor.page.goto(f"{web.address}/booth/?verify={record_link[1]}")
        auditor.sees(SILENT)
        trustees[0].visit("The page cannot continue")
        for tab in (reader, auditor, trustees[0]):
            assert_no_alarm(tab)

    with running(cluster, web):
        assert_asked_to_retry(reader, "Try again", NOT_CHECKED)
        assert_asked_to_retry(auditor, "Try again", SILENT)
        reader.page.reload()
        reader.sees(UNCHANGED)
        voter.follow_personal_link(code=officer.letter(VOTERS[0])["code"])
        voter.sees(UNCHANGED)
        for trustee in trustees:
            trustee.visit("The result is final")
