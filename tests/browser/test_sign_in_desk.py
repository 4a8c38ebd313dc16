"""The officers' pages about signing in: a hosted desk's process, a real node, and Chromium."""

import re
import signal
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from typing import NamedTuple

import httpx2
import pytest
from playwright.sync_api import Browser, expect

from quorate_office.accounts.address import invitation_link
from quorate_office.accounts.store import AccountStore
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.accessibility import barriers
from support.pages.hosted_desk import enrol
from support.pages.window import DESKTOP, Window
from support.processes import programs
from support.services.sign_in_stand_in import CLIENT, SECRET, StandIn

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

SITE = "https://vote.example.org"
MEMBERS = "Name,Account,Email\nAda Ash,ada,\nBob Birch,,bob@uni.example\nCy Cedar,cy,\n"
ELECTION = """name = "council"
title = "Student council"
groups = ["members"]
codes = "election"
sealed = false
latecomers = 5
ends = {ends}
[[questions]]
text = "Who?"
choices = ["Ann", "Bo"]
"""
MEETING = 'name = "agm"\ntitle = "General meeting"\ngroups = ["members"]\ncodes = "election"\n'


class Desk(NamedTuple):
    url: str
    portal: str
    invitation: str


def prepare() -> None:
    ends = (datetime.now(UTC) + timedelta(days=9)).isoformat(timespec="seconds")
    Path("members.csv").write_text(MEMBERS)
    Path("council.toml").write_text(ELECTION.format(ends=ends))
    Path("agm.toml").write_text(MEETING)
    for command in (
        "roll import members.csv --codes=letters.csv",
        "election draft council.toml",
        "election announce council --yes",
        "meeting create agm.toml",
        "meeting begin agm",
    ):
        done = programs.run("quorate", *command.split())
        assert done.returncode == 0, done.stderr


@pytest.fixture
def desk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Desk]:
    (tmp_path / "office").mkdir()
    monkeypatch.chdir(tmp_path / "office")
    port, log = free_ports(2), tmp_path / "desk.log"
    url, portal = f"http://localhost:{port}", f"http://127.0.0.1:{port + 1}"
    cluster = LocalCluster(tmp_path / "cluster", nodes=1)
    with ThreadPoolExecutor(1) as thread:  # Playwright has this one's loop
        thread.submit(cluster.__enter__).result()
        try:
            monkeypatch.setenv("QUORATE_CLUSTER", str(cluster.folder))
            monkeypatch.setenv("QUORATE_UNCHECKED_DOMAINS", "example.org")
            prepare()
            with AccountStore(Path()).changing() as accounts:
                invitation = invitation_link(url, accounts.invite("Olga", None)[1])
            words = [f"--public-url={url}", f"--listen=127.0.0.1:{port}", f"--site={SITE}"]
            words += [f"--portal-url={portal}", f"--portal-listen=127.0.0.1:{port + 1}"]
            process = programs.start("quorate", "desk", *words, log=log)
            try:
                eventually(lambda: "The portal at" in log.read_text(), "the desk listens")
                yield Desk(url, portal, invitation)
            finally:
                process.send_signal(signal.SIGTERM)
                process.wait(60)
        finally:
            thread.submit(cluster.__exit__, None, None, None).result()
    assert not re.search(f"Traceback|{re.escape(SECRET)}", log.read_text())


def check(window: Window, name: str) -> None:
    """Look at a page on a phone, in German, whose words are the longest."""
    window.press(".languages [lang=de]")
    assert not barriers(window.page, f"desk de-DE/sign-in, {name}", "phone"), name
    window.press(".languages [lang=en]")


def sign_in_at(desk: Desk, provider: StandIn, *user: str) -> str:
    """Return the link of a user with this subject, account, name and address, or the refusal."""
    claims = zip(("sub", "preferred_username", "name", "email"), user, strict=False)
    provider.user = dict(claims, email_verified=True)
    with httpx2.Client(trust_env=False) as member:
        answer = member.get(f"{desk.portal}/sign-in/start?to=council")
        while answer.next_request and answer.next_request.url.host == "127.0.0.1":
            answer = member.send(answer.next_request)
    return answer.headers.get("location") or re.findall('outcome="(.*?)"', answer.text)[0]


def open_attempt(window: Window, account: str) -> None:
    window.open("/election?name=council")
    window.press("#attempts a")
    window.press(f"tbody a:has-text('{account}')")


def test_an_officer_sets_it_up_and_deals_with_those_who_cannot_vote(chromium: Browser, desk: Desk):
    window = Window(chromium, desk.url, viewport=DESKTOP)
    enrol(window.page, desk.invitation)
    with StandIn() as provider:
        set_up(window, desk, provider)
        deal_with_attempts(window, desk, partial(sign_in_at, desk, provider))
    show_the_meeting_and_turn_off(window, desk)
    assert not window.complaints
    window.context.close()


def set_up(window: Window, desk: Desk, provider: StandIn) -> None:
    page = window.page
    window.open("/settings/sign-in").check("[name=provider][value=oidc]")
    expect(page.locator("#redirect-address")).to_have_value(f"{desk.portal}/sign-in/callback")
    fields = {"issuer": provider.url, "client_id": CLIENT, "client_secret": "wrong", "name": "Uni"}
    for name, value in fields.items():
        page.fill(f"#{name}", value)
    window.press("#sign-in-settings [type=submit]")
    expect(page.locator(".notice.bad")).to_contain_text("secret")
    page.fill("#client_secret", SECRET)
    window.press("#sign-in-settings [type=submit]")
    provider.user = {"sub": "1", "preferred_username": "ada"}
    with page.expect_popup() as tab:
        page.click("#test")
    tab.value.wait_for_url("**/sign-in/callback*")
    tab.value.close()
    expect(page.locator("#tested")).to_contain_text("would vote as this member: Ada Ash")
    assert SECRET not in page.content()
    check(window, "set up")
    expect(window.open("/voter?name=Ada Ash").locator("#pin")).to_contain_text("not signed in")
    expect(window.open("/preflight").locator("#preflight-sign_in")).to_contain_text("Works")
    assert not page.locator("#preflight-mail").count()


def check_the_name(window: Window) -> None:
    window.open("/election?name=council")
    window.press("#attempts a:text('Check the names')")
    row = window.page.locator("tbody tr")
    expect(row.get_by_role("rowheader")).to_have_text("Ada Ash")
    expect(row.get_by_role("cell").first).to_have_text("Abe Ash ada")
    check(window, "other names")
    window.press("tbody button")
    expect(window.page.locator("main")).to_contain_text("Nobody")


def deal_with_attempts(window: Window, desk: Desk, sign_in: Callable[..., str]) -> None:
    page, main = window.page, window.page.locator("main")
    first = sign_in("2", "bbirch", "Bob Birch", "bob@uni.example")
    assert sign_in("3", "newbob", "<b>Bob</b>", "bob@uni.example") == "taken"
    assert sign_in("4", "ccedar", "Cy Cedar") == sign_in("5", "di", "Di Dale") == "unlisted"
    window.open("/election?name=council")
    expect(page.locator("#attempts")).to_contain_text("3 people have signed in")
    link = page.locator(".next #sign-in-link")
    expect(link).to_have_value(f"{desk.portal}/sign-in?to=council")
    check(window, "election")
    window.press("#attempts a")
    check(window, "attempts")

    open_attempt(window, "ccedar")
    window.press(".candidates li:has-text('Cy Cedar') button")
    expect(page.locator("#pin")).to_contain_text("An officer linked the account ccedar")
    cys = sign_in("4", "ccedar", "Cy Cedar")
    assert cys.startswith(SITE)
    page.fill("#account", "cyrus")
    window.press("[action='/voter/save'] button")
    expect(main).to_contain_text("The code was replaced for: ")
    assert sign_in("6", "cyrus", "Cy Cedar").startswith(SITE)
    assert sign_in("6", "cyrus", "Cy Cedar") != cys

    open_attempt(window, "newbob")
    expect(main).to_contain_text("may have changed hands")
    check(window, "address has changed hands")
    page.check(".candidates [name=sure]")
    window.press(".candidates li:has-text('Bob Birch') button")
    assert sign_in("3", "newbob", "Bob").startswith(SITE)
    assert sign_in("3", "newbob", "Bob") != first
    check(window, "member")
    page.click("#pin summary")
    page.check("#pin [name=sure]")
    window.press("#pin button")
    assert sign_in("3", "newbob", "Bob") == "unlisted"

    assert sign_in("1", "ada", "Abe Ash").startswith(SITE)
    check_the_name(window)
    window.open("/voter?name=Ada Ash").fill("#account", "Ada")
    window.press("[action='/voter/save'] button")
    expect(page.locator("#pin")).to_contain_text("No other account can sign in")

    open_attempt(window, "di")
    window.press("a:text('Add as a new member')")
    expect(main).to_contain_text("Somebody could get a second ballot")
    window.press("[action='/voter/save'] button")
    window.press("[action='/election/admit'] button")
    assert sign_in("5", "di", "Di Dale").startswith(SITE)
    window.open("/roll/attempts")
    window.press("[action='/roll/attempts/dismiss'] button")
    expect(main).to_contain_text("Nobody is waiting")


def show_the_meeting_and_turn_off(window: Window, desk: Desk) -> None:
    page, main = window.page, window.page.locator("main")
    expect(window.open("/meeting?name=agm").locator("#sign-in-link")).to_have_value(
        f"{desk.portal}/sign-in?to=agm"
    )
    window.open("/meeting/projector?name=agm")
    expect(page.locator(".qr-code svg")).to_be_visible()
    assert not barriers(page, "desk en-GB/sign-in, projector", "desktop")
    window.open("/settings/sign-in").click("summary:text('Turn off signing in')")
    page.check("[name=sure]")
    window.press("[action='/settings/sign-in/off'] button")
    assert not window.open("/election?name=council").locator("#sign-in-link").count()
    window.open("/settings/officers")
    for entry in ("Let members sign in with", "Changed the account", "Unlinked", "Turned off"):
        expect(main).to_contain_text(entry)
