"""Cumulative votes, a limit on yes votes and write-ins on a phone, also for a proxy."""

import re
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import expect

from quorate_client import Client
from support.clubs.electorates import USUAL
from support.pages.accessibility import barriers
from support.pages.campus import Campus
from support.pages.window import Window, next_page
from support.services.mail_server import text_of

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

MEMBERS = "name,email,weight\nAda,ada@house.example,2\nHal,hal@house.example,5\n"
QUESTIONS = """
[[questions]]
text = "Who shall serve on the board?"
method = "cumulative"
choices = ["Ann", "Ben", "Cyn"]
seats = 2
votes = 4
max_per_candidate = 3

[[questions]]
text = "Who shall audit the accounts?"
method = "yes-no-abstain"
choices = ["Dan", "Eve"]
max_yes = 1

[[questions]]
text = "Who shall chair?"
choices = ["Fay"]
write_ins = true
"""
COMMON = f'title = "Owners"\ngroups = ["members"]\nweighted = true\n{USUAL}\n'
ENDS = (datetime.now(UTC) + timedelta(days=2)).isoformat(timespec="seconds")
ELECTION = f'name = "board"\nsealed = false\nclose_by_hand = true\nends = {ENDS}\n{COMMON}'
MEETING = f'name = "agm"\nmax_proxies = 1\nself_check_in = true\n{COMMON}'


@pytest.fixture(scope="module")
def house(tmp_path_factory):
    with Campus(tmp_path_factory.mktemp("house")) as campus:
        folder = campus.start().folder / "desk1"
        (folder / "members.csv").write_text(MEMBERS)
        (folder / "board.toml").write_text(ELECTION + QUESTIONS)
        (folder / "agm.toml").write_text(f"{MEETING}{QUESTIONS}roll_call = true\n")
        campus.run("roll import members.csv --codes letters.csv --yes")
        sender = f"--from vote@house.example --smtp {campus.mail.url} --rate 0"
        campus.run(f"organisation set --name House --contact Olga --url {campus.site} {sender}")
        yield campus


def open_link(chromium, house, member, label, **shape):
    """Return a phone that has opened a link of the member's latest mail."""
    mail = text_of(house.mail.to(f"{member}@house.example")[-1])
    return Window(chromium, "", **shape).open(re.search(rf"{label}\s*(https\S+)", mail)[1])


def press(page, button):
    with next_page(page):
        page.get_by_role("button", name=button).click()


def votes_for(part, name):
    return part.get_by_role("spinbutton", name=name)


def accept_every_spelling(house, election, name):
    with Client(house.cluster.folder) as client:
        rows = client.list_write_ins(election)
        accepted = {rows[0].question_id: {row.spelling: name for row in rows}}
        client.review_write_ins(election, accepted)


def test_ordinary_ballot_counts_down_and_keeps_what_was_typed(chromium, house):
    house.run("election draft board.toml")
    house.run("election announce board --yes")
    house.run("mail invite board --yes")
    page = open_link(chromium, house, "ada", "")
    votes_for(page, "Ann").fill("3")
    expect(page.get_by_text("Votes left: 1 of 4")).to_be_visible()
    votes_for(page, "Cyn").fill("2")
    expect(page.get_by_text("Too many votes: 5 of 4")).to_be_visible()
    press(page, "Check my ballot")
    expect(page.get_by_role("alert")).to_contain_text("You gave 5 votes. Give at most 4.")
    assert not barriers(page, "limits/ballot", "phone")

    page.get_by_role("button", name="One vote fewer: Ann").click()
    page.get_by_role("button", name="One vote fewer: Cyn").click()
    page.get_by_role("group", name="Dan").get_by_label("Yes").check()
    expect(page.get_by_text("Yes votes left: 0 of 1")).to_be_visible()
    page.get_by_label("Fay").check()
    page.get_by_label("Another person's name").fill("<b>Zoe</b>")
    expect(page.get_by_label("Somebody else")).to_be_checked()
    assert not barriers(page, "limits/filled", "phone")
    press(page, "Check my ballot")
    expect(page.locator(".answer").first).to_contain_text("Unused votes: 1 of 4")
    expect(page.locator(".answer").last).to_contain_text("<b>Zoe</b> written in")
    assert not barriers(page, "limits/review", "phone")
    press(page, "Cast my ballot")
    house.run("election close board --yes")
    result = house.run("election result board")
    assert re.search(r"Ann\s+4\b", result)
    assert re.search(r"Write-ins \(not reviewed\)\s+2\b", result)


def test_holder_casts_the_votes_that_an_absent_member_spread(chromium, house):
    house.run("meeting create agm.toml")
    house.run("mail invite agm --yes")
    hal = open_link(chromium, house, "hal", "I cannot come:")
    hal.fill("#holder", "Ada")
    votes_for(hal, "Ben").fill("2")
    hal.get_by_role("button", name="One vote more: Ben").click()
    expect(hal.get_by_text("Votes left: 1 of 4")).to_be_visible()
    hal.get_by_label("Another person's name").fill("z. park")
    assert not barriers(hal, "limits/proxy-form", "phone")
    press(hal, "Send the request")
    expect(hal.locator("main")).to_contain_text("Ben (3)")

    ada = open_link(chromium, house, "ada", "Open the meeting:")
    house.run("meeting proxy agm Hal --to Ada")
    house.run("meeting begin agm")
    house.run("meeting check-in agm Ada")
    house.run("meeting open agm")
    for_hal = ada.locator(".row.proxy")
    expect(for_hal.get_by_text("Votes left: 1 of 4")).to_be_visible()
    assert not barriers(ada, "limits/meeting", "phone")
    votes_for(for_hal, "Ann").fill("0")  # the same as the instruction's empty field

    own = ada.locator(".row:not(.proxy)")
    own.get_by_label("No answer (blank)").check()
    own.get_by_role("button", name="One vote more: Cyn").click()
    ada.get_by_role("button", name="Cast 2 ballots").click()
    expect(ada.locator(".total.done")).to_have_text("Ballots cast: 2 of 2.")
    house.run("meeting close agm --yes")
    expect(ada.locator(".chart .amount").first).to_have_text("15")
    assert not barriers(ada, "limits/result", "phone")
    elect_a_write_in(house, ada)


def elect_a_write_in(house, ada):
    """Hold the roll call, in which Ada writes a name and casts the one that Hal wrote."""
    for_hal = ada.locator(".row.proxy")
    own = ada.locator(".row:not(.proxy)")
    house.run("meeting open agm agm-3")
    expect(for_hal.get_by_label("Another person's name")).to_have_value("z. park")
    own.get_by_label("Another person's name").fill("ZOE")
    own.get_by_label("Another person's name").press("Enter")  # which must not cast it
    own.get_by_label("Another person's name").fill("Zoe Park")
    ada.get_by_role("button", name="Cast 2 ballots").click()
    expect(ada.locator(".total.done")).to_have_text("Ballots cast: 2 of 2.")
    house.run("meeting close agm --yes")
    expect(ada.locator(".headline")).to_contain_text("Write-in votes could change the outcome.")
    assert not barriers(ada, "limits/undecided", "phone")

    with ThreadPoolExecutor() as pool:  # Playwright's event loop runs in this thread
        pool.submit(accept_every_spelling, house, "agm-3", "Zoe Park").result()
    expect(ada.locator(".winners")).to_have_text("Zoe Park")
    assert not barriers(ada, "limits/written-in", "phone")
    house.run("meeting minutes agm --output minutes.html")
    minutes = (house.folder / "desk1/minutes.html").read_text()
    assert "Zoe Park" in minutes
    assert "z. park" not in minutes
    assert "Write-in (" not in minutes
