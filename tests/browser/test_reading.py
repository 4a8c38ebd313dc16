"""How much a member reads on a small phone, from the mailed link to the result."""

import re
import subprocess
import sys
from contextlib import chdir
from functools import partial
from pathlib import Path

import pytest
from playwright.sync_api import expect

from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from release.user import User
from support.clubs.electorates import PLAIN
from support.clubs.paper_club import import_club, vote_online
from support.pages.accessibility import barriers
from support.pages.council import Council
from support.pages.window import Window, shown_text
from support.services.mail_server import MailServer, text_of
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MAX_PAGE_WORDS, MAX_MAIL_WORDS = 170, 90
KINDS = {"secret": 'key_holder = "officer"', "ordinary": PLAIN}
FILE = """\
name = "{name}"
groups = ["members"]
ends = 2090-01-01T00:00:00Z
close_by_hand = true
codes = "election"
audience = "members"
officers_see_voters = true
quorum = {{ at_least = "1/4" }}
{terms}

[[questions]]
id = "board"
text = "Who shall be on the board?"
choices = ["Ann Archer", "Ben Bold", "Cyn Clay", "Dee Dunn", "Eli Eck"]
seats = 3

[[questions]]
text = "Shall the fee rise to 60 euros?"
method = "motion"
"""
AS_OLDER_RELEASE = """\
from quorate_counting import answer_words
answer_words.unsure = lambda question: []
from quorate_cli.main import main
raise SystemExit(main())
"""


@pytest.fixture(scope="module")
def server():
    with MailServer() as server:
        yield server


@pytest.fixture(scope="module")
def officer(tmp_path_factory):
    return User(tmp_path_factory.mktemp("reading"))


@pytest.fixture(scope="module", autouse=True)
def council(officer, server):
    """Twelve members, of whom the first has a weight of their own."""
    with chdir(officer.folder), Council(officer.folder, 0) as council:
        mail = MailAccount(server=server.url, sender="vote@example.org", rate=0)
        Organisation("Club", contact="Ida", site=council.site_urls[0], mail=mail).save(Path())
        rows = (f"Member {n},members,m{n}@example.org,{2 if n else 7}\n" for n in range(12))
        import_club("name,group,email,weight\n" + "".join(rows))
        yield council


def invite(officer, name, *terms):
    file = officer.folder / f"{name}.toml"
    title = [f'title = "{name}"'] * (PLAIN in terms)
    file.write_text(FILE.format(name=name, terms="\n".join([*title, *terms])))
    if PLAIN in terms:
        officer.run("election", "draft", file.name)
    officer.run("election", "announce", name if PLAIN in terms else file.name, "--yes")
    officer.run("mail", "invite", name, "--yes")


def last_mail(server, member=0):
    return text_of(server.to(f"m{member}@example.org")[-1])


def follow(chromium, mail, locale="en-GB"):
    page = Window(chromium, "", viewport={"width": 375, "height": 667}, locale=locale).page
    page.goto(re.search(r"http\S+", mail)[0])
    return page


def read(page):
    assert not barriers(page, "reading", "phone")
    return shown_text(page)


@pytest.mark.parametrize("kind", first_in_gate(KINDS))
def test_voting_takes_few_words(chromium, officer, server, kind):
    invite(officer, f"Board election ({kind})", KINDS[kind], "paper = true", "weighted = false")
    page = follow(chromium, last_mail(server))
    page.get_by_label("Ann Archer").wait_for()
    pages = [read(page)]
    for choice in ("Ann Archer", "Ben Bold", "Cyn Clay", "Yes"):
        page.get_by_label(choice).check()
    for button, heading in {"Check my ballot": "Not cast", "Cast my ballot": "ballot is c"}.items():
        page.get_by_role("button", name=button).click()
        page.get_by_role("heading", name=heading).wait_for()
        page.wait_for_load_state("networkidle")
        if kind == "secret":  # the booth speaks each step, and those words are not read twice
            expect(page.locator("#announcement")).to_contain_text(heading)
        pages.append(read(page))
    assert len(" ".join(pages).split()) <= MAX_PAGE_WORDS
    assert len(last_mail(server).split()) <= MAX_MAIL_WORDS
    risk = "could find out your vote" if kind == "secret" else "could read your vote"
    assert pages[0].count(risk) == 1


@pytest.mark.extended
@pytest.mark.parametrize("kind", KINDS)
def test_the_first_screen_has_a_candidate_and_each_risk_once(chromium, officer, server, kind):
    terms = [KINDS[kind], "paper = true", "weighted = true"]
    invite(officer, f"Vorstandswahl und Beiträge ({kind})", *terms)
    for member in (0, 1):
        page = follow(chromium, last_mail(server, member), "de")
        expect(page.locator(".choices label").first).to_be_in_viewport(ratio=1)
        risk = page.locator(".risk").inner_text()
        assert risk.count(".") == (3 if kind == "secret" else 1)
        assert read(page).count(risk) == 1
        if kind == "secret":
            assert "Die Stimmen zählen nach Anteilen." in risk
        else:
            assert ("gewicht" in risk.lower()) == (member == 0)


@pytest.mark.extended
def test_the_result_begins_with_every_outcome(chromium, council, officer, server):
    invite(officer, "lot", KINDS["secret"], "weighted = false")
    invitation = last_mail(server)
    officer.run("election", "withdraw-candidate", "lot", "Eli Eck", "--yes")
    for n in range(4):
        vote = [[0, 1, 2 + n % 2], [0]]
        assert council.office(partial(vote_online, name="lot", login=f"Member {n}", vote=vote))
    for step in ("close", "open"):
        officer.run("election", step, "lot", "--yes")
    officer.run("mail", "results", "lot", "--yes")
    for mail in (last_mail(server), invitation):
        page = follow(chromium, mail)
        if mail == invitation:
            page.get_by_text("Your ballot is on the list").wait_for()
            read(page)
            expect(page.get_by_role("link", name="See the result")).to_be_in_viewport(ratio=1)
            page.get_by_role("link", name="See the result").click()
        expect(page.locator(".outcome")).to_have_count(2)
        text = read(page)
        expect(page.locator(".outcome").last).to_be_in_viewport(ratio=1)
        assert [text.count(each) for each in ("The lot", "Adopted", "were needed")] == [1, 1, 1]
        expect(page.get_by_text("The figures")).to_be_in_viewport(ratio=1)
    page.get_by_text("The figures").click()
    text = read(page)
    assert text.count("withdrew") == 1
    expect(page.locator(".chart")).to_have_count(2)
    assert [text.count(each) for each in ("he lot", "at random", "The quorum was")] == [1, 0, 1]

    page.clock.install()  # replaces `Date`, as some extensions do
    page.get_by_text("Download and check").click()
    page.get_by_role("link", name="Verify this election").click()
    expect(page.get_by_role("row", name="Eli Eck")).to_have_text("Eli Eck withdrawn")
    assert re.search(r"ended voting early.*: \w+day, \d+ \w+ \d{4}, ", read(page))


@pytest.mark.extended
def test_an_older_secret_ballot_warns_of_misplaced_answers(chromium, council, officer, server):
    file = officer.folder / "comptes.toml"
    terms = f"{KINDS['secret']}\nweighted = false"
    file.write_text(FILE.format(name="comptes", terms=terms) + 'choices = ["Contre", "Pour"]\n')
    older = [sys.executable, "-c", AS_OLDER_RELEASE, "election"]
    subprocess.run([*older, "announce", file.name, "--yes"], check=True, timeout=120)
    officer.run("mail", "invite", "comptes", "--yes")
    for n in range(4):
        vote = [[0, 1, 2], [0]]
        assert council.office(partial(vote_online, name="comptes", login=f"Member {n}", vote=vote))
    for step in ("close", "open"):
        subprocess.run([*older, step, "comptes", "--yes"], check=True, timeout=120)
    officer.run("mail", "results", "comptes", "--yes")

    page = follow(chromium, last_mail(server))
    warning = "the answers were in the wrong order"
    expect(page.locator(".caveat:has(+ .outcome-list)")).to_contain_text(
        f"60 euros?”: Warning: {warning}"
    )
    page.get_by_role("link", name="Verify this election").click()
    expect(page.locator("section.answer").last).to_contain_text(warning)
    expect(page.locator("section.answer").first).not_to_contain_text(warning)
