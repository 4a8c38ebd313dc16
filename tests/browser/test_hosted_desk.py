"""The hosted desk as it is deployed: its own process behind Caddy, and Chromium with passkeys."""

import json
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

import httpx2
import pytest
from playwright.sync_api import Browser, Page, expect

from quorate_client import Client
from quorate_office.accounts.address import invitation_link
from quorate_office.accounts.store import AccountStore
from quorate_operations.pki.issue import renew
from quorate_operations.pki.revoke import revoke
from quorate_record.meetings import MeetingTerms
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.accessibility import barriers, too_wide
from support.pages.hosted_desk import Authenticator, enrol, sign_in, sign_out
from support.pages.https import DOMAIN, write_certificate
from support.pages.window import DESKTOP, Window, next_page
from support.processes import programs

pytestmark = [pytest.mark.cluster, pytest.mark.long]

DESK = f"desk.{DOMAIN}"
CADDYFILE = """\
{{
    admin off
    auto_https off
    default_bind 127.0.0.1
}}
{desk} {{
    tls web.pem web.key
    reverse_proxy {listen} {spare} {{
        lb_policy first
        lb_try_duration 5s
        health_uri /ready
        health_interval 250ms
        health_timeout 2s
    }}
}}
{site} {{
    tls web.pem web.key
    header Content-Type text/html
    respond "<title>The voting site, in the wrong hands</title>"
}}
"""


class Server:
    """A desk at `url`, beside a page at `site` that shares its parent domain."""

    def __init__(self, folder: Path) -> None:
        self.folder, port = folder, free_ports(3)
        self.url, self.site = f"https://{DESK}:{port}", f"https://{DOMAIN}:{port}"
        self.listen = f"127.0.0.1:{port + 1}"
        self.spare = f"127.0.0.1:{port + 2}"
        self.store = AccountStore(folder / "files")
        self.log = folder / "desk.log"

    def run(self, *words: str, folder: str = "files") -> str:
        done = programs.run("quorate", "desk", *words, "--folder", folder, cwd=self.folder)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def start(self) -> None:
        self.process = self.start_desk(self.listen, "files")
        eventually(self.is_ready, "the proxy reaches the desk")

    def start_desk(self, listen: str, folder: str) -> programs.Process:
        words = ["--public-url", self.url, "--listen", listen, "--site", self.site]
        words += ["--folder", folder]
        return programs.start("quorate", "desk", *words, log=self.log, cwd=self.folder)

    def is_ready(self, url: str = "") -> bool:
        with suppress(httpx2.HTTPError), httpx2.Client(verify=False, trust_env=False) as client:
            url = url or self.url.replace(DESK, "127.0.0.1")
            named = {"headers": {"Host": DESK}, "extensions": {"sni_hostname": DESK}}
            return client.get(f"{url}/ready", **named).is_success
        return False

    def invite(self, name: str) -> str:
        with self.store.changing() as accounts:
            return invitation_link(self.url, accounts.invite(name, None)[1])


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    if (caddy := shutil.which("caddy")) is None:
        pytest.skip("needs Debian's package caddy")
    server = Server(tmp_path_factory.mktemp("hosted"))
    folder = server.folder
    write_certificate(folder, [DESK, DOMAIN])
    (folder / "Caddyfile").write_text(
        CADDYFILE.format(
            desk=server.url, site=server.site, listen=server.listen, spare=server.spare
        )
    )
    proxy = subprocess.Popen(
        [caddy, "run"], cwd=folder, env={"HOME": str(folder)}, stderr=subprocess.DEVNULL
    )
    try:
        with LocalCluster(folder / "cluster", nodes=1) as server.cluster:
            try:
                server.start()
                yield server
            finally:
                server.process.send_signal(signal.SIGTERM)
                assert server.process.wait(60) == 0
        assert not re.search("ERROR|Traceback|[0-9a-f]{48}", server.log.read_text())  # no link
    finally:
        proxy.terminate()
        proxy.wait()


def window_of(chromium: Browser, server: Server, **shape: object) -> Window:
    return Window(chromium, server.url, viewport=DESKTOP, **shape)


@pytest.fixture(scope="module")
def cyn(chromium: Browser, server: Server) -> Window:
    """Return the window of an officer who is signed in, and whose clock can be set."""
    window = window_of(chromium, server)
    window.page.clock.install()
    enrol(window.page, server.invite("Cyn"))
    return window


def unfold(page: Page, name: str, summary: str) -> str:
    """Open a fold in an officer's entry, and return the selector of its button."""
    fold = f".officer:has(h3:has-text('{name}')) details:has(summary:text('{summary}'))"
    page.click(f"{fold} summary")
    return f"{fold} button"


def test_from_the_first_link_to_a_colleague_who_loses_a_passkey(chromium: Browser, server: Server):
    printed = server.run("invite", "--json")
    first = json.loads(printed)["link"]
    ada, ben = window_of(chromium, server), window_of(chromium, server, locale="de")
    ben.page.goto(first)  # a mail scanner that runs scripts does not use it up
    ben.page.wait_for_selector("#enrol")
    assert "#" not in ben.page.url
    assert barriers(ben.page, "hosted-invitation", "phone") == []
    laptop = enrol(ada.page, first, "Ada Lovelace")
    ben.page.reload()
    expect(ben.page.locator(".passkey-failure")).to_contain_text("Dieser Link gilt nicht mehr")

    sign_out(ada.page)
    laptop.verifies_user(False)
    ada.page.click("#sign-in button")
    expect(ada.page.locator(".passkey-failure")).to_contain_text("No passkey was used")
    assert barriers(ada.page, "hosted-sign-in", "phone") == []
    laptop.verifies_user(True)
    sign_in(ada.page, f"{server.url}/settings/officers")

    ada.page.fill("#invitee", "Ben Bold")
    ada.press("form[action$='/invite'] button")
    assert too_wide(ada.page, "hosted-link") == []
    lost = enrol(ben.page, ada.page.inner_text("#link"))
    expect(ben.page.locator(".signed-in")).to_contain_text("Ben Bold")

    ada.open("/settings/officers")
    ada.press(unfold(ada.page, "Ben Bold", "Replace a lost passkey"))
    ben.open("/roll").click("#sign-in button")  # his session has ended, and his passkey too
    expect(ben.page.locator(".passkey-failure")).to_contain_text("gilt hier nicht mehr")
    lost.lose()
    enrol(ben.page, ada.page.inner_text("#link"))

    ada.open("/settings/officers")
    ada.press("form[action$='/passkey/new'] button")
    laptop.lose()
    Authenticator(ada.page, "usb")
    ada.page.fill("#label", "Key ring")
    ada.press("form[data-create] button")
    remove = unfold(ada.page, "Ben Bold", "Remove this officer")
    assert barriers(ada.page, "hosted-officers", "phone") == []
    ada.press(remove)
    expect(ada.page.locator(".officer", has_text="Ben Bold")).to_have_count(0)
    expect(ada.page.locator(".officer", has_text="Ada")).to_contain_text("Key ring")
    expect(ada.page.locator("tbody tr").first).to_contain_text("Removed the officer Ben Bold")
    assert ben.open("/").is_visible("#sign-in")
    assert ada.complaints == ben.complaints == []


@pytest.mark.extended
def test_a_half_filled_form_outlives_its_session(cyn: Window):
    page, save = cyn.page, "form[action='/settings'] button"
    cyn.open("/settings").fill("#name", "Hill Rowing Club")
    cyn.context.clear_cookies()
    page.clock.set_system_time(page.evaluate("Date.now()") / 1000 + 7200)  # the laptop has slept
    page.evaluate("button => document.querySelector(button).click()", save)
    page.wait_for_selector("#session-ended")
    assert barriers(page, "hosted-session-ended", "phone") == []
    page.click("#session-ended button")
    page.wait_for_selector("#session-ended", state="hidden")
    cyn.press(save)
    expect(page.locator(".brand")).to_contain_text("Hill Rowing Club")

    cyn.open("/settings").fill("#contact", "Ask Cyn")
    page.clock.pause_at(page.evaluate("Date.now()") / 1000 + 5)
    cyn.context.clear_cookies()
    with next_page(page):  # as if the session had ended just after the page's check
        page.evaluate("button => document.querySelector(button).form.submit()", save)
    cyn.press("#sign-in[data-unsent] button")
    expect(page.locator("#contact")).to_have_value("Ask Cyn")
    page.clock.resume()


def test_the_voting_sites_pages_can_neither_act_nor_read(cyn: Window, server: Server):
    page = cyn.page
    page.goto(server.site)
    page.evaluate(f"document.cookie = '__Host-desk=tossed; Secure; Path=/; Domain={DOMAIN}'")
    page.evaluate(f"document.cookie = 'quorate=a voter; Secure; Path=/; Domain={DOMAIN}'")
    read = "url => fetch(url, { credentials: 'include' }).then(() => 'read', () => 'blocked')"
    assert page.evaluate(read, f"{server.url}/roll.csv") == "blocked"
    page.set_content(f"<iframe src='{server.url}/'></iframe>")
    assert page.frames[1].query_selector(".signed-in") is None
    page.set_content(
        f"<form method=post action='{server.url}/sign-out'><button>Win</button></form>"
    )
    with next_page(page):
        page.click("button")
    assert "refused" in page.content()
    page.goto(server.site)
    page.set_content(f"<a href='{server.url}/roll?q=a'>Members</a>")
    cyn.press("a")
    cyn.press("#sign-in button")
    assert (page.url, page.is_visible(".signed-in")) == (f"{server.url}/roll?q=a", True)


@pytest.mark.extended
def test_only_a_meetings_page_keeps_its_session_alive_untouched(cyn: Window, server: Server):
    page = cyn.page

    def plan_meeting() -> None:
        with Client(server.folder / "cluster") as client:
            assert client.put_meeting("agm", MeetingTerms(bytes(16), "General meeting", ("staff",)))

    def next_check() -> str:
        with page.expect_request("**/session") as check:
            page.clock.fast_forward(10_000)
        return check.value.method

    with ThreadPoolExecutor(1) as thread:  # this one has Playwright's event loop
        thread.submit(plan_meeting).result()
    cyn.open("/roll")
    assert next_check() == "GET"
    cyn.open("/meeting/projector?name=agm")
    assert next_check() == "POST"


@pytest.mark.extended
def test_attempts_are_counted_by_the_address_that_the_proxy_names(server: Server):
    with httpx2.Client(headers={"Host": DESK, "Origin": server.url}, trust_env=False) as proxy:

        def attempt(address: str) -> int:
            headers = {"X-Forwarded-For": address}
            return proxy.post(f"http://{server.listen}/sign-in", headers=headers).status_code

        assert any(attempt("192.0.2.1") == 429 for _ in range(200))
        assert attempt("192.0.2.2") == 403


@pytest.mark.extended
def test_a_renewed_certificate_is_used_without_a_restart(cyn: Window, server: Server):
    page, cluster = cyn.open("/settings"), server.folder / "cluster"

    def works() -> bool:
        return page.evaluate("fetch('/log').then((response) => response.ok)")

    revoke(cluster, ["registrar"], datetime.now(UTC))
    eventually(lambda: not works(), "the nodes refuse the desk")
    renew(cluster, ["registrar"], datetime.now(UTC))
    eventually(works, "the desk uses its new certificate")


@pytest.mark.extended
def test_the_officer_and_the_projector_go_on_when_their_desk_falls_silent(
    cyn: Window, server: Server
):
    for words, folder in ((["share", "--output"], "files"), (["join"], "spare")):
        server.run(*words, "office.handover", folder=folder)

    def plan_meeting(title: str) -> None:
        with Client(server.folder / "cluster") as client:
            known = [each.name for each in client.list_meetings()]
            former = client.get_meeting("egm").terms.digest if "egm" in known else b""
            terms = MeetingTerms(bytes([1]) * 16, title, ("staff",))
            assert client.put_meeting("egm", terms, replaces=former)

    spare = server.start_desk(server.spare, "spare")
    try:
        with ThreadPoolExecutor(1) as thread:
            thread.submit(plan_meeting, "Before").result()
            projector = cyn.context.new_page()
            projector.goto(f"{server.url}/meeting/projector?name=egm")
            assert barriers(cyn.open("/settings/sharing"), "hosted-sharing", "phone") == []
            cyn.open("/settings").fill("#contact", "Typed at the first desk")
            eventually(lambda: server.is_ready(f"http://{server.spare}"), "the spare desk runs")
            server.process.send_signal(signal.SIGSTOP)
            thread.submit(plan_meeting, "After").result()
        cyn.press("form[action='/settings'] button")
        expect(cyn.page.locator("#contact")).to_have_value("Typed at the first desk")
        assert "saved=yes" in cyn.page.url
        expect(projector.locator("h1")).to_have_text("After")
        projector.close()
    finally:
        server.process.send_signal(signal.SIGCONT)
        spare.send_signal(signal.SIGTERM)
        assert spare.wait(60) == 0
    eventually(server.is_ready, "the proxy is back at the first desk")


@pytest.mark.extended
def test_without_a_majority_a_form_waits_and_after_a_rollback_the_officer_chooses(
    cyn: Window, server: Server, tmp_path: Path
):
    cluster, page, save = server.cluster, cyn.open("/settings"), "form[action='/settings'] button"
    page.fill("#contact", "Typed in the dark")
    cluster.kill("n1")
    shutil.copytree(cluster.data("n1"), tmp_path / "data")
    page.click(save)
    page.wait_for_selector("#desk-unsent")
    expect(page.locator("#contact")).to_have_value("Typed in the dark")
    assert barriers(page, "hosted-unsent", "phone") == []
    assert barriers(cyn.open("/mail"), "hosted-saved-mail", "phone") == []
    assert barriers(cyn.open("/meetings"), "hosted-unreachable", "phone") == []
    cluster.start("n1")
    expect(page.locator("h1")).to_have_text("Meetings")  # by itself

    cyn.open("/settings").fill("#contact", "Newer than the node")
    cyn.press(save)
    cluster.kill("n1")
    shutil.rmtree(cluster.data("n1"))
    (tmp_path / "data").rename(cluster.data("n1"))
    cluster.start("n1")
    eventually(lambda: cyn.open("/settings/sharing").is_visible("#keep"), "the desk notices")
    assert barriers(page, "hosted-diverged", "phone") == []
    page.check("[name=keep][value=own]")
    page.check("[name=sure]")
    cyn.press("main button.danger")
    expect(page.locator("#sharing-banner")).to_have_count(0)
    expect(cyn.open("/settings").locator("#contact")).to_have_value("Newer than the node")
