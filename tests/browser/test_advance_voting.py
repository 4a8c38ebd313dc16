"""An election that opens with the notice: at the desk, on a phone, at the door and in the hall."""

import re
import shlex
from email import message_from_bytes, policy

import pytest
from playwright.sync_api import expect

from support.nodes.cluster import LocalCluster, eventually
from support.pages.accessibility import barriers
from support.pages.officer import open_desk
from support.pages.pictures import save_picture
from support.pages.web_server import WebServer, wait_ready
from support.pages.window import DESKTOP, Window
from support.processes import programs
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

OWNERS = """\
name,group,email,weight
Ann,owners,ann@house.test,120
Ben,owners,ben@house.test,95
Cyn,owners,cyn@house.test,60
Dee,owners,,85
"""
MEETING = """\
name = "agm"
title = "Owners' meeting"
groups = ["owners"]
weighted = true
max_proxies = 2
quorum = { at_least = 3 }
starts = 2040-03-14T19:00:00Z

[[questions]]
text = "Change the bylaws?"
method = "motion"
majority = { at_least = "2/3" }
"""
SMALL_PHONE = {"width": 375, "height": 667}
CHAIR = "/meeting?name=agm"


def check(page, name):
    assert barriers(page, f"advance/{name}") == []


def vote(page, *, is_secret):
    page.get_by_label("Hal Hart").check()
    page.get_by_role("button", name=re.compile("Review|Continue|Check|Next")).first.click()
    page.get_by_role("button", name=re.compile("^Cast")).first.click()
    expect(page.locator("h1").first).to_contain_text("is cast" if is_secret else "is counted")


@pytest.mark.parametrize("is_secret", [True, False], ids=["secret", "open"])
def test_owners_elect_from_home_and_in_the_hall(chromium, tmp_path, is_secret):  # noqa: PLR0915
    def run(line):
        done = programs.run("quorate", *shlex.split(line), cwd=tmp_path)
        assert done.returncode == 0, done

    kind = "secret" if is_secret else "open"
    (tmp_path / "owners.csv").write_text(OWNERS)
    (tmp_path / "agm.toml").write_text(MEETING)
    with (
        LocalCluster(tmp_path / "cluster", nodes=3) as cluster,
        MailServer() as server,
        WebServer(tmp_path / "site", cluster.folder) as site,
    ):
        run("roll import owners.csv --codes letters.csv --yes")
        account = f"--smtp {server.url} --from manager@house.test --rate 10000"
        run(f"organisation set --name House --url {site.address} --zone UTC {account}")
        run("meeting create agm.toml")
        wait_ready(site.address)
        with open_desk(tmp_path) as link:
            desk = Window(chromium, link.partition("/#")[0], viewport=DESKTOP)
            page = desk.page
            page.goto(link)
            page.wait_for_selector("nav")
            desk.open("/meeting/vote?name=agm&kind=election")
            page.fill("[name='q0.text']", "Elect a director")
            page.fill("[name='q0.choices']", "Gus Gale\nHal Hart\nIvy Ince")
            page.get_by_label("Voting opens with the notice").check()
            page.get_by_label("Secret ballot").set_checked(is_secret)
            expect(page.get_by_text("proxies play no part")).to_be_visible()
            check(page, f"{kind}-form")
            desk.press("#save")
            check(page, f"{kind}-planned")

            cluster.kill(cluster.leader())
            desk.open("/mail?election=agm")
            page.evaluate("document.querySelector('[name=sure]')?.click()")
            desk.press("button[value=send]")
            if is_secret:
                check(page, "key")
                with page.expect_download():
                    page.get_by_role("button", name="Save the backup").click()
                desk.press("#continue")
            eventually(lambda: len(server.mails) == 3, "the notices")
            mails = [message_from_bytes(raw, policy=policy.default) for _, raw in server.mails]
            check(desk.open(CHAIR), f"{kind}-invited")

            *at_home, in_hall = [text_of(mail) for mail in mails]
            for notice in at_home:
                phone = Window(chromium, site.address, viewport=SMALL_PHONE).page
                phone.goto(re.search(r"Vote on item 2:\n(\S+)", notice)[1])
                vote(phone, is_secret=is_secret)
            phone.goto("about:blank")
            phone.set_content(mails[0].get_body(("html",)).get_content())
            save_picture(phone, f"advance/{kind}-mail")

            run("meeting begin agm --yes")
            window = Window(chromium, site.address, viewport=SMALL_PHONE)
            phone = window.page
            phone.goto(re.search(r"Open the meeting:\n(\S+)", in_hall)[1])
            phone.get_by_role("button", name="Check in").click()
            expect(phone.get_by_text("You are checked in").first).to_be_visible()
            check(phone, f"{kind}-phone")
            with window.context.expect_page() as opened:
                phone.locator(".advance a.button").click()
            ballot = opened.value
            ballot.wait_for_selector("[name=code]")
            save_picture(ballot, f"advance/{kind}-phone-login")
            assert not is_secret or "does not work here" not in ballot.inner_text("main")
            ballot.fill("[name=code]", re.search("Your code for item 2: (.*)", in_hall)[1])
            ballot.press("[name=code]", "Enter")
            vote(ballot, is_secret=is_secret)

            desk.open("/meeting/door?name=agm&q=Dee")
            desk.press("button:has-text('Show code')")
            check(page, f"{kind}-door")
            desk.open(CHAIR)
            desk.press("li[data-number='2'] button:has-text('Put on the screen')")
            check(page, f"{kind}-chair")
            projector = desk.context.new_page()
            projector.goto(f"{desk.site_url}/meeting/projector?name=agm")
            expect(projector.locator("main")).to_contain_text("Ballots cast: 3 of 4")
            check(projector, f"{kind}-projector")
            desk.press("button:has-text('Close the vote')")
            desk.press("button:has-text('Close the vote anyway')")
            # The others wait a minute for the dead node, which may have signed for ballots.
            expect(projector.locator("main")).to_contain_text("Elected", timeout=120_000)
            expect(projector.locator("main")).not_to_contain_text("ended the voting early")
            check(projector, f"{kind}-projector-result")
            check(desk.open(CHAIR), f"{kind}-chair-result")

            page.goto("about:blank")  # the chair's page would reload itself during the next step
            run("meeting open agm --yes")
            if not is_secret:  # as the page advises, since the second code has replaced the login
                phone.goto("about:blank")
                phone.goto(re.search(r"Open the meeting:\n(\S+)", in_hall)[1])
            phone.get_by_label("Yes").check()
            phone.get_by_role("button", name=re.compile("^Cast")).click()
            expect(desk.open(CHAIR).locator(".ballots").first).to_contain_text("1 of 1")
