"""The chair's page on a laptop: what a paper voter costs, and where the next step is."""

import json
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from playwright.sync_api import expect

from quorate_client import Client
from quorate_office.mail import Mailer
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from support.clubs import paper_club as club
from support.clubs.electorates import codes_of
from support.clubs.single_mail import follow_up_paper
from support.nodes.cluster import LocalCluster, eventually
from support.pages.accessibility import barriers
from support.pages.officer import open_desk
from support.pages.window import Window
from support.processes import programs
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

PHONES = ["Cyn", "Dee", "Eli", "Fay", "Gus"]
WEIGHTS = dict.fromkeys(["Ada", *PHONES], 2) | {"Ben": 5}
MOTION = '[[questions]]\ntext = "Renew the roof?"\nmethod = "motion"\n'
SECRET = f'{MOTION}secret = true\nsmall = "accept"\n'


def at_cluster(work):
    """Playwright has an event loop in this thread."""

    def run():
        with Client("cluster") as client:
            return work(client)

    with ThreadPoolExecutor(1) as thread:
        return thread.submit(run).result()


def meeting(*words):
    done = programs.run("quorate", "meeting", *words)
    assert done.returncode == 0, done.stderr
    return done.stdout


def cast(choices):
    def work(client):
        vote, codes = client.get_meeting("agm").current, codes_of(client, club.HERE, "agm")
        for name, choice in choices.items():
            by, file = client.voter_by_code(code=codes[name]), Path(vote.name + name)
            if vote.sealed:
                client.seal_vote(client.get_sealed_election(vote.name), [[choice]], file, by=by)
                assert client.cast_sealed(file).is_cast
            else:
                assert client.cast_vote(vote.name, [[choice]], by=by)

    at_cluster(work)


class Chair(Window):
    def begin(self, questions):
        terms = 'name = "agm"\ntitle = "Spring"\ngroups = ["members"]\ncodes = "election"\n'
        terms += "weighted = true\npaper = true\nmax_proxies = 1\n"
        Path("agm.toml").write_text(terms + questions)
        meeting("create", "agm.toml")
        meeting("begin", "agm")
        meeting("check-in", "agm", "Ada", *PHONES)
        return self.open("/meeting?name=agm")

    def click(self, *buttons):
        for each in buttons:
            self.press(f"main :is(a, button):visible:has-text('{each}')")

    def open_vote(self):
        self.click("Open the vote")
        cast(dict.fromkeys(PHONES, 0))

    def mark(self, name):
        self.click("Hand out a paper ballot")
        self.page.fill("#q", name)
        self.click("Search", "Mark for paper", "Back to the meeting")

    def sees(self, outcome):
        expect(self.page.locator("#current .verdict")).to_contain_text(outcome, timeout=30_000)

    def sees_votes(self, yes, no):
        figures = self.page.locator("#current .sides .amount")
        expect(figures).to_have_text([str(yes), str(no)], timeout=30_000)


@pytest.fixture
def server():
    with MailServer() as running:
        yield running


@pytest.fixture
def chair(tmp_path, monkeypatch, chromium, server):
    monkeypatch.chdir(tmp_path)
    with LocalCluster(tmp_path / "cluster", nodes=1):
        rows = (f"{name},members,{name.lower()}@example.org,{it}\n" for name, it in WEIGHTS.items())
        club.import_club("name,group,email,weight\n" + "".join(rows))
        account = MailAccount(server.url, sender="vote@example.org")
        Organisation("Club", site="https://vote.example.org", mail=account).save(tmp_path)
        with open_desk(tmp_path) as link:
            here, _, secret = link.partition("/#")
            window = Chair(chromium, here, viewport={"width": 1366, "height": 640})
            window.open("/").fill("#secret", secret)
            window.press("#door button")
            yield window
            window.context.close()


@pytest.mark.extended
def test_paper_voter_costs_the_chair_four_clicks_from_the_second_vote_on_and_gets_one_mail(
    chair, server
):
    page = chair.begin(MOTION * 2 + SECRET + MOTION * 2 + SECRET + MOTION)
    offers = page.locator("form[action='/paper/mark'] button")
    chair.open_vote()
    chair.mark("Ada")
    chair.click("Close the vote")
    assert not barriers(page, "a button for each answer")
    chair.click("No")
    page.fill("#teller1", "Tia")
    page.fill("#teller2", "Tom")
    page.check("[name=sure]")
    chair.click("Confirm and finish")
    chair.sees_votes(yes=10, no=2)

    for _ in ("ordinary", "secret"):
        chair.open_vote()
        chair.click("Mark for paper: Ada", "Close the vote", "No", "Confirm and finish")
        chair.sees_votes(yes=10, no=2)

    chair.open_vote()  # her phone works again, and then she gets no paper
    cast({"Ada": 0})
    chair.click("Mark for paper: Ada")
    expect(page.locator("#answer")).to_contain_text("No paper: has voted online")
    chair.click("Back to the meeting", "Close the vote")
    chair.sees_votes(yes=12, no=0)

    meeting("proxy", "agm", "Ben", "--to", "Ada")
    chair.open_vote()
    mark_both = "Mark for paper: Ada (weight 2), Ben (weight 5) (proxy: Ada)"
    chair.click(mark_both, "Close the vote", "Yes", "No", "Confirm and finish")
    chair.sees_votes(yes=12, no=5)
    chair.open_vote()
    chair.click(mark_both)
    expect(page.locator("#notice")).to_contain_text("one paper for Ben (5)")
    expect(offers).to_have_count(0)
    chair.click("Close the vote", "No", "Yes", "Confirm and finish")
    chair.sees_votes(yes=15, no=2)

    chair.open_vote()
    meeting("check-out", "agm", "Ada")
    page.reload()
    expect(offers).to_have_count(0)

    at_cluster(lambda client: follow_up_paper(client, club.HERE, lambda: Mailer(club.HERE)))
    eventually(lambda: server.to("ada@example.org") and server.to("ben@example.org"), "both mails")
    [own], [represented] = server.to("ada@example.org"), server.to("ben@example.org")
    assert own["Subject"] == "Ada votes on paper: Spring"
    assert "If you attend yourself, your link" in " ".join(text_of(represented).split())
    assert "Ada held your proxy" in text_of(represented)


def test_proxy_is_ticked_with_its_holder_unless_it_has_a_tick_of_its_own(chair):
    page = chair.begin(MOTION)
    meeting("proxy", "agm", "Ben", "--to", "Ada")
    chair.click("Show of hands", "Tick members")
    unticked = page.locator("#unticked strong")
    expect(unticked).to_have_text("7")
    page.get_by_label("Ada: No", exact=True).check()
    expect(page.get_by_label("Ben: No", exact=True)).to_be_checked()
    expect(unticked).to_have_text("5")
    page.get_by_label("Ben: Abstain").check()
    page.get_by_label("Ada: Did not vote").check()
    expect(page.locator("[data-holder] :checked")).to_have_attribute("aria-label", "Ben: Abstain")
    page.get_by_label("Ada: No", exact=True).check()
    page.get_by_role("radio", name="Yes").check()
    chair.click("Show the outcome")
    assert not barriers(page, "the list for a show of hands")
    chair.click("Enter the result")
    chair.sees_votes(yes=10, no=2)


def test_the_next_step_is_on_the_screen_and_votes_keep_their_numbers(chair):
    election = f'[[questions]]\ntext = "Chair?"\nchoices = {[*WEIGHTS]}\nmethod = "plurality"\n'
    long = MOTION.replace("Renew the roof?", "Renew the roof? " * 60)
    page = chair.begin(f'{election}majority.at_least = "2/3"\n{long}{MOTION * 18}')
    chair.click("Open the vote")
    cast(dict(zip(PHONES, (0, 0, 1, 1, 2), strict=True)))
    chair.click("Close the vote", "Close the vote anyway")
    chair.sees("run-off")
    for step in ("Open the run-off", "Open the vote"):
        expect(page.get_by_role("button", name=step)).to_be_in_viewport(ratio=1)
    assert not barriers(page, "a result beside the next vote")
    chair.click("Open the run-off")
    cast(dict.fromkeys(PHONES, 0))
    chair.click("Close the vote", "Close the vote anyway")
    chair.sees("Ada")
    chair.click("Show the agenda", "Add a motion")
    page.fill("[name='q0.text']", "Only the gutter?")
    chair.click("Save")
    expect(page.locator("#upcoming")).to_contain_text("Vote 1b")

    numbers = ["1", "1a", "1b", *map(str, range(2, 21))]
    for path in ("/meeting", "/meeting/projector"):
        assert (
            re.findall(r'data-number="(\w+)"', chair.open(f"{path}?name=agm").content()) == numbers
        )
    headings = chair.open("/meeting/minutes?name=agm").locator("h3[id^=vote-]").all_inner_texts()
    assert [each.partition(".")[0] for each in headings] == numbers


@pytest.mark.extended
def test_items_without_a_vote_have_the_same_numbers_everywhere(chair, server):
    item = '[[questions]]\ntext = "{}"\nvote = false\n'.format
    page = chair.begin(item("Welcome") + MOTION + item("Other <b>business"))
    assert "unchanged" in meeting("create", "agm.toml")
    assert programs.run("quorate", "mail", "invite", "agm", "--yes").returncode == 0
    invited = "Agenda:\n1. Welcome (no vote)\n2. Renew the roof?\n3. Other <b>business (no vote)"
    assert invited in text_of(server.to("ada@example.org")[0])
    assert "item without a vote" in programs.run("quorate", "meeting", "open", "agm", "1").stderr
    chair.click("Add an item without a vote")
    page.fill("#title", "Reprot")
    page.select_option("#position", label="Before: Renew the roof?")
    assert not barriers(page, "an item without a vote")
    chair.click("Save")
    page.click("summary:has-text('Reprot')")
    chair.click("Edit")
    page.fill("#title", "Report")
    chair.click("Save")
    meeting("reword", "agm", "1", "Opening")
    projected = chair.open("/meeting/projector?name=agm").locator("[data-number='1a']")
    expect(projected).to_have_text("Report")
    chair.open("/meeting?name=agm")
    chair.open_vote()
    chair.click("Close the vote", "Close the vote anyway")
    chair.sees("dopted")
    chair.click("Repeat this vote")
    numbers = ["1", "1a", "2", "2a", "3"]
    for path in ("/meeting/notes", "/meeting"):
        assert not barriers(chair.open(f"{path}?name=agm"), f"items in {Path(path).name}")
    assert [it.get_attribute("data-number") for it in page.locator(".votes > li").all()] == numbers
    minutes = json.loads(meeting("minutes", "agm", "--json", "--vote-note", "1a=Heard."))
    assert [each["number"] for each in minutes["agenda"]] == numbers
    assert (minutes["agenda"][1]["note"], len(minutes["votes"])) == ("Heard.", 2)
    printed = " ".join(chair.open("/meeting/minutes?name=agm").inner_text("main").split())
    assert "1. Opening 1a. Report The chair's note: Heard. 2. Renew" in printed
    assert not barriers(page, "minutes with items")
    meeting("remove", "agm", "1a")
    assert "Report" not in meeting("show", "agm")
    chair.open("/meeting/vote?name=agm&vote=agm-1").select_option("#position", label="At the end")
    chair.click("Save")
    expect(page.locator(".votes > [data-number='3']")).to_contain_text("Opening")
    chair.open("/meeting/vote?name=agm&vote=agm-1").click("summary:has-text('Delete the item')")
    page.get_by_role("checkbox").check()
    chair.click("Delete the item")
    assert "Opening" not in meeting("show", "agm")
    meeting("audit", "agm")


@pytest.mark.extended
def test_a_page_that_has_moved_on_does_not_reload_while_the_chair_follows_a_link(chair):
    page = chair.begin(MOTION)
    chair.open_vote()
    held = []
    page.route("**/roll", lambda route: held.append(route))  # noqa: PLW0108 - it gets attributes
    page.evaluate("document.querySelector('a[href=\"/roll\"]').click()")
    meeting("close", "agm", "--yes")

    for _ in range(3):  # the first may have been answered before the close
        with page.expect_event("requestfinished") as finished:
            pass
        assert not finished.value.is_navigation_request()
    with page.expect_event("load"):
        held.pop().continue_()
    assert page.url.endswith("/roll")
