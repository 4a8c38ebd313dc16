"""From `quorate mail invite`, through Mailpit, to a ballot that is cast in Chromium."""

import json
import shutil
import socket
import subprocess
from urllib.request import ProxyHandler, build_opener

import pytest
from playwright.sync_api import expect

from quorate_client import Profile
from support.browsers.web_app import web_app
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.window import Window
from support.processes import programs

MAILPIT = shutil.which("mailpit")
ELECTION = """\
name = "outing"
title = "Summer outing"
groups = ["members"]
ends = 2090-01-01T00:00:00Z
sealed = false
[[questions]]
text = "Where to?"
choices = ["The lake", "The hills"]
"""

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(MAILPIT is None, reason="needs Mailpit: conda-forge's package mailpit"),
]


@pytest.fixture
def mailpit(tmp_path):
    """The URLs of its SMTP server and of its pages."""
    port = free_ports(2)
    smtp, http = f"127.0.0.1:{port}", f"127.0.0.1:{port + 1}"
    options = ["--disable-version-check", "--smtp-disable-rdns", "-q", "-d", tmp_path / "mail.db"]
    with subprocess.Popen([MAILPIT, "-s", smtp, "-l", http, *options]) as process:
        try:
            eventually(lambda: is_listening(port) and is_listening(port + 1), "Mailpit listens")
            yield f"smtp://{smtp}", f"http://{http}"
        finally:
            process.kill()


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def test_the_link_in_a_mail_leads_to_the_ballot(chromium, mailpit, tmp_path, pictures):
    def quorate(*words):
        done = programs.run("quorate", *words, "--json", cwd=tmp_path)
        assert done.returncode == 0, done.stdout + done.stderr
        return json.loads(done.stdout)

    smtp, inbox = mailpit
    (tmp_path / "members.csv").write_text("name,email\nZoë Ünsal,zoe@example.org\n")
    (tmp_path / "outing.toml").write_text(ELECTION)
    with (
        LocalCluster(tmp_path / "cluster", nodes=1) as cluster,
        web_app(Profile.load(cluster.folder)) as site,
    ):
        quorate("roll", "import", "members.csv", "--codes", "letters.csv")
        quorate("election", "draft", "outing.toml")
        quorate("election", "announce", "outing", "--yes")
        quorate("organisation", "set", "--name", "Sailing club", "--contact", "Grace, 030 1234")
        account = ("--smtp", smtp, "--from", "vote@example.org", "--url", site, "--yes")
        assert quorate("mail", "invite", "outing", "--codes", "letters.csv", *account)["sent"] == 1

        with build_opener(ProxyHandler({})).open(f"{inbox}/api/v1/message/latest") as response:
            mail = json.load(response)
        assert mail["Subject"] == "Please vote: Summer outing"
        for is_scanner in (True, False):  # opening the link uses nothing up
            window = Window(chromium, site)
            page = window.page
            page.set_content(mail["HTML"])
            page.screenshot(path=pictures / "invitation.png", full_page=True)
            page.goto(page.get_by_role("link", name="Open your ballot").get_attribute("href"))
            expect(page.get_by_text("Where to?")).to_be_visible()
            if not is_scanner:
                page.check("[name=q0][value='1']")
                window.press("#ballot > button")
                window.press("#cast button")
            window.context.close()
        assert quorate("mail", "remind", "outing", *account)["voted"] == 1
