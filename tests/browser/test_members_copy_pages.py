"""In a secret ballot by shares, voters and tellers finish their checks and get no opened vote."""

import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import chdir, suppress
from pathlib import Path
from urllib.parse import urlencode

import httpx2
import pytest
from playwright.sync_api import BrowserContext, Error, Request, expect

from quorate_client import Client, Profile
from quorate_client.sync import download_record
from quorate_office.meetings import secret, votes
from quorate_office.sealed.key_holder import open_and_publish
from quorate_office.votes.lookup import look_up
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats import archive
from support.browsers.web_app import web_app
from support.nodes.cluster import LocalCluster, eventually
from support.pages.accessibility import barriers
from support.pages.council import Council
from support.pages.scriptless_voter import Visitor
from support.pages.trustee import BrowserTrustee
from support.pages.window import Window
from support.sealed.hall import CODES, Hall, enroll
from support.services.mail_server import MailServer

from .test_result_check import CHAIR, SMALL, Club

pytestmark = [pytest.mark.cluster, pytest.mark.long]

UNCHANGED = "Your ballot was opened unchanged."
SIGNED = "The servers have signed the totals."
UNSIGNED = (
    "The totals after the review of write-ins are unsigned until the servers sign the confirmed "
    "result."
)
AUDITOR = "Only an auditor with the full record can recount them."
BY_SHARES = """\
codes = "election"
audience = "members"
weighted = true
small = "accept"
min_class = 1
min_cast = 1
"""
OPENED_VOTE = re.compile(rb'\{"tracker":"[A-Z2-7]{32}"')


class Downloads:
    """The bodies of all responses that some browsers get."""

    def __init__(self, *contexts: BrowserContext) -> None:
        self._bodies: list[bytes] = []
        for context in contexts:
            context.on("requestfinished", self._keep)

    def _keep(self, request: Request) -> None:
        with suppress(Error):  # a redirect has no body
            self._bodies.append(request.response().body())

    def check(self) -> None:
        assert any(map(archive.is_members_copy, self._bodies))
        assert not any(map(OPENED_VOTE.search, self._bodies))


@pytest.fixture(scope="module")
def club(chromium, tmp_path_factory):
    folder = tmp_path_factory.mktemp("club")
    with chdir(folder), Council(folder, 0) as council, MailServer() as server:
        yield Club(chromium, council, server)


@pytest.mark.extended
def test_a_voter_is_told_what_was_checked_and_who_can_recount(club):
    club.invite("Shares", BY_SHARES)
    invitation = club.link(0)
    window = club.vote(0, "No")
    for member in (4, 5):
        club.vote(member, "Yes").context.close()
    downloads = Downloads(window.context)
    club.count("Shares")

    page = window.open(invitation)
    expect(page.locator(".vote-check")).to_have_text(f"{UNCHANGED} {SIGNED} {AUDITOR}")
    expect(page.locator("main h3").first).to_have_text("Your ballot arrived unchanged")
    assert not barriers(page, "check/members-status", "phone")
    window.open(club.link(0))
    expect(page.locator(".vote-check")).to_have_text(f"{UNCHANGED} {SIGNED} {AUDITOR}")
    page.get_by_text("Download and check").click()
    with page.expect_download() as saved:
        page.get_by_role("link", name="Download the members' copy of the record").click()
    assert archive.is_members_copy(saved.value.path().read_bytes())
    assert not barriers(page, "check/members-result", "phone")

    page.locator(".verify-later a").click()
    page.get_by_role("heading", name="The record is in order, but not recounted").wait_for()
    expect(page.locator("main")).to_contain_text(f"{SIGNED} {AUDITOR}")
    expect(page.locator("main")).not_to_contain_text("A recount gives")
    assert not barriers(page, "check/members-verify", "phone")
    downloads.check()
    assert not window.complaints

    def falsify(route):
        true = route.fetch()
        route.fulfill(response=true, body=true.text().replace("[2,2,0]", "[4,0,0]"))

    page.route("**/result?*", falsify)
    window.open(club.link(0))
    expect(page.get_by_role("alert")).to_contain_text("not the one in the signed record")
    expect(page.locator("main")).not_to_contain_text(UNCHANGED)


@pytest.mark.extended
def test_a_review_of_write_ins_is_unsigned_until_it_is_confirmed(club):
    club.invite("chair", f"{BY_SHARES}complaints = 0", CHAIR)
    spellings = {0: "Zoë Park", 4: "Mickey", 5: "Nobody"}
    window, *_, voided = [
        club.vote(member, "Somebody else", name) for member, name in spellings.items()
    ]
    club.run("election", "close", "chair", "--yes")
    office = club.council.office
    office(
        lambda client: open_and_publish(
            client, Path(), look_up(client, "chair"), "", never_opened=False
        )
    )
    accepted = {"chair": dict.fromkeys(("Zoë Park", "Mickey"), "Zoë Park")}
    office(lambda client: client.review_write_ins("chair", accepted))

    def shows(voter, member, text):
        voter.open("about:blank")
        check = voter.open(club.link(member)).locator(".vote-check")
        check.get_by_text(UNCHANGED).wait_for()
        return text in check.inner_text()

    eventually(lambda: shows(window, 0, f"{UNCHANGED} {UNSIGNED} {AUDITOR}"), "it is unsigned")
    expect(window.page.locator(".vote-check")).to_contain_text("“Zoë Park” counts for Zoë Park")
    assert shows(voided, 5, "Your vote for “Nobody” was declared void")
    page = window.page
    page.get_by_role("link", name="See the result").click()
    expect(page.locator(".vote-check")).to_contain_text(UNSIGNED)
    page.get_by_text("Download and check").click()
    page.locator(".verify-later a").click()
    expect(page.locator("main")).to_contain_text(UNSIGNED)
    expect(page.locator("main")).to_contain_text("resemble what the voters wrote: Zoë Park.")
    expect(page.locator("main")).not_to_contain_text("Duplicates of a name")
    expect(page.locator(".spellings th")).to_have_text(["Voters wrote", "Counts for"])
    assert not barriers(page, "check/members-write-ins", "phone")

    club.run("election", "confirm", "chair", "--yes")
    eventually(lambda: shows(window, 0, f"{UNCHANGED} {SIGNED} {AUDITOR}"), "it is signed")


@pytest.fixture
def run():
    """Call a function in another thread: the browser's library has this one's event loop."""
    with ThreadPoolExecutor(1) as pool:
        yield lambda function, *arguments: pool.submit(function, *arguments).result()


@pytest.fixture
def served(chromium, run, tmp_path):
    """A meeting, and a site whose profile has the officers' certificates."""
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster:
        client = Client(cluster.folder)
        run(enroll, client)
        with web_app(Profile.load(cluster.folder)) as site:
            yield run(Hall, client, tmp_path, "General"), site
            for context in chromium.contexts:  # the site would wait for a phone's event stream
                context.close()
        run(client.close)


def test_a_phone_and_a_teller_finish_a_meeting_without_an_opened_vote(chromium, run, served):
    hall, site = served
    client = hall.client
    invited = run(secret.invite_tellers, client, hall.folder, hall.name, ["Tess", "Tom"], site)
    tellers = [BrowserTrustee(chromium, teller.link) for teller in invited]
    window = Window(chromium, site, viewport=SMALL)
    downloads = Downloads(window.context, *(teller.context for teller in tellers))
    for teller in tellers:
        teller.make_key()
    run(secret.prepare, client, hall.folder, hall.name)
    for teller in tellers:
        teller.press("I accept", "No ballots are waiting")
    run(hall.arrive, "ada", "bob", "cyd", "flo")
    run(hall.give_proxy, "dan", "flo")
    page = window.open(f"/?{urlencode({'meeting': hall.name})}")
    window.log_in(Visitor(site, "flo", CODES["flo"]))

    motion = votes.motion("Buy the boat?")
    vote = run(lambda: hall.prepare(motion, weighted=True, count_every_ballot=True))
    election_hash = run(hall.open, vote)
    for index in range(2):
        page.locator(".row").nth(index).get_by_label("No", exact=True).check()
    page.get_by_role("button", name="Cast 2 ballots").click()
    expect(page.get_by_text("The secret ballot is cast.")).to_have_count(2)
    assert run(hall.cast, vote, "ada", 0).is_cast
    opened = run(client.get_meeting, hall.name).vote(vote)
    run(lambda: votes.close_vote(client, opened, accepts=lambda _: True))
    for teller in tellers:
        teller.press("Open the ballots")
    run(hall.count, vote)

    proxy = "The ballot that you cast as a proxy was opened unchanged."
    expect(page.locator(".vote-check")).to_have_text(f"{UNCHANGED} {proxy} {SIGNED} {AUDITOR}")
    assert not barriers(page, "check/members-meeting", "phone")
    assert run(client.end_meeting, hall.name)
    for teller in tellers:
        teller.sees("The meeting has ended")
        assert teller.errors == []
    downloads.check()
    saved_link = f"{site}/sealed/record?e={to_base64(election_hash)}"
    assert archive.is_members_copy(httpx2.get(saved_link).content)
    assert OPENED_VOTE.search(run(lambda: download_record(client, election_hash, full=True)))
