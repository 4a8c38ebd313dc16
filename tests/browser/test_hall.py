"""`quorate start --lan`: a phone votes over plain HTTP, where browsers have no cryptography."""

import csv
import json
import os
import shutil
import socket
import subprocess
from datetime import UTC, datetime, timedelta
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from quorate_operations.supervisor import shut_down
from quorate_operations.workspace import PORT_COUNT
from support.browsers.qr_codes import seen_in
from support.nodes.cluster import TIMEOUT_S, eventually, free_ports
from support.pages.window import Window
from support.processes import programs

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.skipif(os.geteuid() != 0, reason="needs root"),
    pytest.mark.skipif(not shutil.which("ip"), reason="needs Debian's package iproute2"),
]

MEETING = """\
name = "agm"
title = "Annual meeting"
groups = ["members"]
max_proxies = 1
self_check_in = true
codes = "election"
[[questions]]
text = "Approve the accounts?"
method = "motion"
[[questions]]
text = "Expel Ben?"
method = "motion"
secret = true
"""
SEALED = """\
name = "board"
groups = ["members"]
ends = {ends:%Y-%m-%dT%H:%M:%SZ}
sealed = true
key_holder = "officer"
[[questions]]
text = "Elect Ann?"
method = "motion"
"""


@pytest.fixture
def address():
    """Give this machine an address that is not loopback, from the range for tests (RFC 2544)."""
    address = f"198.18.{os.getpid() >> 8 & 255}.{os.getpid() & 255}"
    subprocess.run(["ip", "address", "replace", f"{address}/32", "dev", "lo"], check=True)
    yield address
    subprocess.run(["ip", "address", "flush", "dev", "lo", "to", address], check=True)


@pytest.fixture
def hall(tmp_path, address):
    """Start it, and return its `opened` event and its log."""
    log, port = tmp_path / "start.log", str(free_ports(PORT_COUNT))
    flags = ["--lan-address", address, "--port", port, "--no-browser", "--json", "--yes"]
    process = programs.start("quorate", "start", tmp_path, *flags, log=log)
    try:
        eventually(lambda: '"opened"' in log.read_text() or process.poll(), "it has started")
        assert process.poll() is None, log.read_text()
        yield next(json.loads(it) for it in log.read_text().splitlines() if '"opened"' in it), log
    finally:
        shut_down(tmp_path / "cluster")
        process.wait(TIMEOUT_S)
    assert not (tmp_path / "lan-address").exists()


def test_a_phone_votes_in_the_open_and_no_secret_vote_opens(chromium, hall, address, tmp_path):
    def quorate(line, status=0):
        done = programs.run("quorate", *line.split(), cwd=tmp_path)
        assert done.returncode == status, done.stderr
        return done.stdout + done.stderr

    opened, log = hall
    site, (here, _, secret) = opened["site"], opened["link"].partition("/#")
    assert (urlsplit(site).hostname, opened["local_only"]) == (address, False)
    for port in (urlsplit(here).port, urlsplit(site).port + 1):  # the desk, and a node
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection((address, port))
    again = quorate("start --lan --no-browser --yes")
    assert all(words in again for words in (site, "█"))

    (tmp_path / "members.csv").write_text("name,group\nAnn,members\nBen,members\nCyn,members\n")
    (tmp_path / "agm.toml").write_text(MEETING)
    (tmp_path / "board.toml").write_text(SEALED.format(ends=datetime.now(UTC) + timedelta(1)))
    quorate("roll import members.csv --codes letters.csv")
    quorate("meeting create agm.toml")
    quorate("meeting key agm")
    quorate("letters letters.csv --election agm --from Club --contact Kim")
    [table] = tmp_path.glob("letters/*.csv")
    letter = next(csv.DictReader(table.read_text("utf-8-sig").splitlines()))
    assert letter["link"].startswith(f"{site}/?")
    [printed] = tmp_path.glob("letters/*.html")
    assert f"{site}/portal/proxy?meeting=agm" in printed.read_text()
    absent = Window(chromium, site).open(f"/portal/proxy?meeting=agm#code={letter['code']}")
    expect(absent.locator("#holder")).to_be_visible()
    quorate("meeting begin agm")

    desk = Window(chromium, here)
    expect(desk.open(f"/#{secret}").locator(".reach")).to_contain_text("codes and choices")
    assert seen_in(desk.open("/hall").inner_html("#poster [role=img]")) == site
    assert seen_in(desk.open("/meeting/projector?name=agm").inner_html(".qr-code")) == site
    desk.open("/meeting?name=agm").click("details:has(button:has-text('Open now')) > summary")
    desk.press("button:has-text('Open now')")
    expect(desk.page.locator("#notice")).to_contain_text("No phone could cast this vote")
    expect(desk.open("/secret?file=board.toml").locator(".bad")).to_contain_text("need HTTPS")

    phone = Window(chromium, site)
    page = phone.open("/")
    assert not page.evaluate("isSecureContext")
    page.fill("#code", letter["code"])
    phone.press("#entrance button")
    phone.open("/meeting?name=agm").click("[action='/meeting/attendance'] button")
    expect(page.locator("main")).to_contain_text("You are checked in")
    expect(page.locator(".browser-warning")).to_contain_text("Secret votes need HTTPS")
    quorate("meeting open agm 1")
    page.locator("[type=radio]").first.check()
    page.click("[action='/meeting/cast'] > button")
    expect(page.locator("main")).to_contain_text("The ballot is counted")
    expect(phone.open("/booth/").locator("main")).to_contain_text("Another browser will not help")
    assert [it for it in phone.complaints if "Cross-Origin-Opener-Policy" not in it] == []

    subprocess.run(["ip", "address", "delete", f"{address}/32", "dev", "lo"], check=True)
    eventually(lambda: "has lost the address" in log.read_text(), "it reports the loss")
