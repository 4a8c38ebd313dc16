"""The desk's default, a secret ballot, in browsers: from the template to the final result."""

import re
import shutil

import pytest
from playwright.sync_api import expect

from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from support.browsers.booth_voter import Visitor
from support.nodes.cluster import eventually
from support.pages.accessibility import barriers
from support.pages.council import Council
from support.pages.officer import open_desk
from support.pages.secret_ballot import NODES_MS, links_of_letters, open_draft, start_secret_ballot
from support.pages.window import DESKTOP, Window
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

TITLE = "Vorsitz für 2030"
MEMBERS = b"""name,email,weight
Ada,ada@example.org,1
Bea,bea@example.org,3
Cyn,stranger@example.org,1
Dee,thief@example.org,3
"""
JARGON = re.compile(
    r"\b(roll|sealed|registrar|record|hash|fingerprint|json|trustees?|provisional|complaints?)\b",
    re.IGNORECASE,
)


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("secretary")


@pytest.fixture(scope="module")
def council(folder):
    with Council(folder, 0) as council:
        yield council


@pytest.fixture(scope="module")
def server():
    with MailServer() as server:
        yield server


@pytest.fixture(scope="module")
def desk(chromium, folder, council, server):
    account = MailAccount(server=server.url, sender="vote@example.org")
    Organisation(name="Club", contact="Ida", site=council.site_urls[0], mail=account).save(folder)
    with open_desk(folder) as link:
        window = Window(chromium, link.partition("/#")[0], viewport=DESKTOP)
        window.page.goto(link)
        window.page.wait_for_selector(".sidebar nav")
        yield window
        assert not window.complaints
        window.context.close()


def sees(desk, text):
    """The page has a text, and none of the words that a secretary does not know."""
    expect(desk.page.locator("main")).to_contain_text(text, timeout=NODES_MS)
    assert not JARGON.findall(desk.page.inner_text("main"))


def mailed_link(server, name, count=1):
    address = f"{name}@example.org"
    eventually(lambda: len(server.to(address)) == count, f"{address} has {count} mails")
    return re.findall(r"http\S+#\S*code=\S+", text_of(server.to(address)[-1]))[0]


def vote(chromium, council, link, choice, *texts):
    voter = Visitor(chromium, council.site_urls[0])
    voter.page.goto(link)
    for text in texts:
        voter.sees(text)
    voter.choose(choice)
    voter.press("Cast my ballot")
    voter.sees("Your ballot is cast")
    voter.page.context.close()


def find(desk, name):
    desk.open(f"/election?name={TITLE}").fill("#q", name)
    desk.press("button:has-text('Find the member')")


def unfold(desk, title):
    desk.open(f"/election?name={TITLE}").click(f"summary:has-text('{title}')")


def end_voting(desk, title):
    page = desk.open(f"/election?name={title}")
    desk.end_voting()
    expect(page.locator("#next-step")).to_have_text("Count the votes", timeout=NODES_MS)


@pytest.mark.extended
def test_the_practice_rehearses_a_secret_ballot_and_leaves_nothing(chromium, council, desk, folder):
    page, title = desk.page, "Secret practice ballot"
    desk.press("button:text-is('Practise a secret ballot')")
    words = open_draft(desk, folder / "usb" / "practice.secret")
    vote(chromium, council, links_of_letters(desk, title)["Alex Sample"], "The lake")
    end_voting(desk, title)
    page.fill("#passphrase", words)
    desk.press("form[action='/secret/open'] button")
    expect(page.locator(".card.result")).to_contain_text("The lake")
    desk.open("/practice")
    desk.press("form[action='/practice/end'] button")
    assert title not in page.inner_text("main")
    assert not list((folder / "keys").iterdir())
    assert not list(folder.glob("Secret*"))
    assert not council.office(lambda client: client.list_voters())


def add_forgotten_members(desk):
    page = desk.page
    unfold(desk, "Add a forgotten member")
    for field, text in {"display_name": "Eli", "email": "eli@example.org", "weight": "7"}.items():
        page.fill(f"#{field}", text)
    desk.press("form:has(#display_name) button")
    expect(page.get_by_role("alert")).to_contain_text("7")
    page.fill("#weight", "3")
    desk.press("form:has(#display_name) button")
    sees(desk, "This member can vote now")

    desk.open("/voter/new").fill("#display_name", "Fay")
    desk.press("form[action='/voter/save'] button")
    unfold(desk, "1 member cannot vote")
    sees(desk, "You can add 9 more members.")
    desk.press(".people button")
    sees(desk, "This member has no e-mail address. Give them a letter.")


def correct_links(chromium, council, desk, server):
    page, misdirected = desk.page, mailed_link(server, "stranger")
    find(desk, "ada")
    desk.press("button:has-text('Send the link again')")
    sees(desk, "The link is on its way")
    assert mailed_link(server, "ada", 2) in text_of(server.to("ada@example.org")[0])

    find(desk, "cyn")
    page.fill("#email", "cyn@example.org")
    desk.press("button:has-text('Replace the code')")
    sees(desk, "The old code no longer works")
    assert mailed_link(server, "cyn") != misdirected

    vote(chromium, council, mailed_link(server, "thief"), "Ben")
    desk.open("/voter?name=Dee").fill("#email", "dee@example.org")
    desk.press("form[action='/voter/save'] button")
    sees(desk, "was already used")
    find(desk, "dee")
    assert not barriers(page, "secret ballot/a used code", "phone")
    desk.press("button:has-text('disputes this ballot')")
    sees(desk, "The dispute is noted")
    sees(desk, "Correct the address")


def remove_a_member_who_has_not_voted(desk):
    kept = f"They keep their vote in these elections, whose voters are already fixed: {TITLE}"
    page = desk.open("/voter?name=Eli")
    page.click("summary:has-text('Remove member')")
    sees(desk, kept)
    page.check("form[action='/voter/strike'] [name=sure]")
    desk.press("form[action='/voter/strike'] button")
    sees(desk, "Member removed")
    sees(desk, kept)


def tell_the_voters(chromium, council, desk, server):
    page = desk.page
    unfold(desk, "Put a notice on the ballot")
    page.fill("#notice", "Ann is spelt <Anne>.")
    desk.press("button:has-text('Show the notice')")
    sees(desk, "The notice is on the ballot")
    remove_a_member_who_has_not_voted(desk)  # and leave the page, which would reload itself
    vote(chromium, council, mailed_link(server, "cyn"), "Ann", "Ann is spelt <Anne>.")
    vote(chromium, council, mailed_link(server, "eli"), "Ann")
    unfold(desk, "Give more time")
    page.fill("#ends", "2090-01-01T12:00")
    desk.press("button:has-text('Move the end')")
    sees(desk, "Members who have an e-mail address are being told.")
    eventually(lambda: "2090" in text_of(server.to("bea@example.org")[-1]), "Bea is told")


def test_a_secretary_cures_every_mishap_and_counts_with_the_backup_of_a_lost_key(
    chromium, council, desk, folder, server
):
    page, backup = desk.open("/roll/import"), folder / "usb" / "backup.secret"
    page.set_input_files("#file", {"name": "list.csv", "mimeType": "text/csv", "buffer": MEMBERS})
    for button in ("form[action='/roll/upload']", "#columns", "form[action='/roll/begin']"):
        desk.press(f"{button} button")
    page.wait_for_selector("main a[href='/roll']")
    words = start_secret_ballot(desk, TITLE, backup, weighted=True)
    desk.press(".next a")
    page.check("form[action='/mail/write'] [name=sure]")
    desk.press("button[value=send]")
    mailed_link(server, "bea")
    add_forgotten_members(desk)
    correct_links(chromium, council, desk, server)

    tell_the_voters(chromium, council, desk, server)
    auditors_link = page.input_value("#auditors-link")
    desk.press("a:has-text('Who has voted')")
    desk.press(".tabs a:has-text('Has voted')")
    assert page.locator(".people a").all_inner_texts() == ["Cyn", "Dee", "Eli"]

    shutil.rmtree(folder / "keys")
    end_voting(desk, TITLE)
    assert not barriers(page, "secret ballot/restoring the key", "phone")
    page.set_input_files("#backup", backup)
    page.fill("#passphrase", words)
    desk.press("form[action='/secret/restore'] button")
    for typed in ("six other words than the right", words.upper()):
        sees(desk, "Count the votes")
        assert "evidence" not in page.inner_text("main")
        page.fill("#passphrase", typed)
        page.check("form[action='/secret/open'] [name=sure]")
        desk.press("form[action='/secret/open'] button")
    sees(desk, "Result published")
    counts = council.office(lambda client: client.get_results(TITLE).counts)
    assert [each.count for each in counts] == [4, 3]
    corrected = page.locator("[aria-labelledby=corrected] dd").all_inner_texts()
    assert corrected[:3] == ["2 of at most 10", "1", "1 (weight 3)"]

    auditor = Window(chromium, council.site_urls[0])
    assert "Ben" not in auditor.open(f"/result?name={TITLE}").inner_text("main")
    auditor.open("/").goto(auditors_link)
    expect(auditor.page.locator("main")).to_contain_text("Ben")
    auditor.context.close()
    unfold(desk, "Make it public")
    page.check("form[action='/election/disclose'] [name=sure]")
    desk.press("form[action='/election/disclose'] button")
    assert not council.office(lambda client: client.get_election(TITLE)).members_only

    expect(page.locator("#next-step")).to_have_text("Tell the members")
    assert (
        page.locator(".result").first.bounding_box()["y"]
        < page.locator("#next-step").bounding_box()["y"]
    )
    unfold(desk, "Confirm the result")
    page.check("form[action='/election/confirm'] [name=sure]")
    desk.press("form[action='/election/confirm'] button")
    sees(desk, "Certificate to print")
    assert not list((folder / "keys").iterdir())
