"""What officers and voters see where members have different weights."""

import pytest
from playwright.sync_api import expect

from quorate_client import PutRollBatchOutcome, RollChange
from quorate_proto.signing.roll import Change
from quorate_record.formats.definition import format_fingerprint
from release.user import User
from support.browsers.booth_voter import Visitor
from support.pages.council import Council
from support.pages.officer import open_desk
from support.pages.window import DESKTOP, Window
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]

FILE = """\
name = "{name}"
title = "{name}"
groups = ["staff"]
close_by_hand = true
codes = "lasting"
ends = 2090-01-01T00:00:00Z
{rules}

[[questions]]
text = "Who?"
choices = ["Ann", "Ben"]
"""
SEALED = 'key_holder = "officer"'
SHARES = (
    "Votes count by shares. The totals can give your vote away, and whoever recounts may see it."
)
WITHHELD = "ballots have the same weight, they stay locked"


@pytest.fixture(scope="module")
def officer(tmp_path_factory):
    return User(tmp_path_factory.mktemp("weights"))


@pytest.fixture(scope="module")
def council(officer):
    """The first of three members has weight 40."""
    with Council(officer.folder, 3) as council:
        change = RollChange(Change(1, "staff", 40), "")
        done = council.office(lambda client: client.change_roll([change]))
        assert done.outcome == PutRollBatchOutcome.DONE
        yield council


@pytest.fixture
def desk(chromium, council):
    with open_desk(council.cluster.folder.parent) as link:
        window = Window(chromium, link.partition("/#")[0], viewport=DESKTOP)
        window.page.goto(link)
        window.page.wait_for_selector("nav")
        yield window
        window.context.close()


def write(officer, name, *rules):
    (officer.folder / f"{name}.toml").write_text(FILE.format(name=name, rules="\n".join(rules)))
    return f"{name}.toml"


def vote(chromium, council, election, number):
    """Vote for Ann, and return the text of the ballot."""
    announced = council.office(lambda client: client.get_election(election))
    e = format_fingerprint(announced.sealed)
    name, code = list(council.codes.items())[number - 1]
    [entry] = council.office(lambda client: client.list_entries(announced.electorate, names=[name]))
    voter = Visitor(
        chromium, council.site_urls[0], name=name, code=code, number=str(entry.number), e=e
    )
    voter.press("Go to my ballot")
    voter.sees("an officer or whoever runs the servers could find out your vote")
    voter.unfold("What you should know")
    text = voter.page.inner_text("main")
    voter.choose("Ann")
    voter.press("Cast my ballot")
    voter.sees("Your ballot is cast")
    voter.page.context.close()
    return text


def count(officer, name):
    officer.run("election", "close", name, "--yes")
    officer.run("election", "open", name, "--yes")
    return officer.ask("election", "result", name)["counts"][0]["count"]


@pytest.mark.extended
def test_with_one_vote_each_the_booth_seals_every_ballot_alike(chromium, council, officer):
    officer.run(
        "election", "announce", write(officer, "heads", SEALED, "weighted = false"), "--yes"
    )
    for number in (1, 2, 3):
        assert SHARES not in vote(chromium, council, "heads", number)
    assert count(officer, "heads") == 3


def test_where_every_ballot_counts_the_ballot_says_what_that_costs(chromium, council, officer):
    file = write(officer, "every", SEALED, "weighted = true", "min_cast = 1")
    officer.run("election", "announce", file, "--yes")
    ballot = vote(chromium, council, "every", 1)
    assert ballot.count(SHARES) == 1
    assert WITHHELD not in ballot
    assert count(officer, "every") == 40


def test_the_desk_warns_before_it_ends_a_vote_that_withholds(chromium, council, officer, desk):
    file = write(
        officer, "secret", SEALED, "weighted = true", 'small = "withhold"', "min_class = 1"
    )
    officer.run("election", "announce", file, "--yes")
    assert WITHHELD in vote(chromium, council, "secret", 1)
    page = desk.open("/election?name=secret")
    page.click("summary:has-text('End voting now')")
    expect(page.locator("#withheld")).to_contain_text("have the weight 40")


def test_the_form_asks_about_rare_weights_only_for_a_weighted_vote_with_trustees(desk):
    page = desk.open("/draft/new?template=person")
    choice = page.get_by_role("radio", name="Count every ballot")
    expect(choice).to_be_hidden()
    page.locator("select[name^=quorum]:has([value=weight])").select_option("weight")
    expect(page.get_by_text(SHARES)).to_be_visible()
    expect(choice).to_be_hidden()
    page.check("[name=sealed][value=yes]")
    expect(choice).to_be_visible()
    expect(page.locator("[name=small]:checked")).to_have_count(0)
    page.check("[name=sealed][value=no]")
    expect(choice).to_be_hidden()


@pytest.mark.parametrize("weighted", first_in_gate(["true", "false"]))
def test_a_plain_ballot_says_that_a_rare_weight_can_reveal_it(officer, desk, weighted):
    name = f"plain-{weighted}"
    officer.run(
        "election", "draft", write(officer, name, "sealed = false", f"weighted = {weighted}")
    )
    text = desk.open(f"/ballot?name={name}").inner_text("main")
    assert "Not secret" in text
    assert ("a rare weight can reveal it" in text) == (weighted == "true")


def test_choices_that_are_undone_leave_the_form_as_it_was(desk):
    page = desk.open("/draft/new?template=ranked")
    desk.press("text=Show all options")
    page.fill("[name=title]", "Undone")
    page.fill("[name='q0.text']", "Who?")
    page.fill("[name='q0.choices']", "Ann\nBen\nCy")
    page.check("[name=weighted][value=no]")
    page.fill("[name='q0.seats']", "2")
    page.check("[name=sealed][value=yes]")
    page.fill("[name=trustees]", "Tia\nTia")
    desk.press("text=Save and check")
    expect(page.locator("#flaw-trustees")).to_be_visible()

    page.check("[name=sealed][value=officer]")
    page.fill("[name='q0.seats']", "1")
    expect(page.locator("[name='q0.method']")).to_have_value("irv")
    page.select_option("[name='q0.method']", "schulze")
    page.get_by_text("Majority and ties").click()
    page.fill("[name='q0.default_option']", "Further discussion")
    page.select_option("[name='q0.method']", "irv")
    desk.press("text=Save and check")
    for text in ("Is everything right?", "Officers may end it early", "Officers see who has voted"):
        expect(page.locator("main")).to_contain_text(text)
    expect(page.locator("main")).not_to_contain_text("Further discussion")
