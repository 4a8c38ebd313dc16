"""The hosted desk's one button that saves the spare and opens the election, in Chromium."""

import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
from playwright.sync_api import expect

from quorate_client import Client
from quorate_office.accounts.address import invitation_link
from quorate_office.accounts.store import AccountStore
from quorate_record.trustees.keystore import KeyFile
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.accessibility import barriers
from support.pages.hosted_desk import enrol
from support.pages.window import DESKTOP, Window
from support.processes import programs
from support.sealed.hall import enroll

pytestmark = [pytest.mark.cluster, pytest.mark.long]

BOARD = """\
name = "board"
groups = ["members"]
ends = 2099-01-01T12:00:00Z
key_holder = "officer"
weighted = false
questions = [{ text = "Who?", choices = ["Ann", "Ben"] }]
"""
BUTTON = "form[action='/secret/backup'] button"


@pytest.fixture
def ask(tmp_path):
    """Run a function with a client, in a thread that is free of the browser's event loop."""

    def run(work):
        with Client(tmp_path / "cluster") as client:
            return work(client)

    with LocalCluster(tmp_path / "cluster", nodes=1), ThreadPoolExecutor(1) as thread:
        yield lambda work: thread.submit(run, work).result()


def elections(client):
    return list(client.list_elections())


@pytest.fixture
def desk(chromium, ask, tmp_path):
    ask(enroll)
    port = free_ports(1)
    url = f"http://localhost:{port}"
    log = tmp_path / "desk.log"
    options = ["--public-url", url, "--listen", f"127.0.0.1:{port}", "--folder", "files"]
    process = programs.start("quorate", "desk", *options, log=log, cwd=tmp_path)
    try:
        eventually(lambda: "listens on" in log.read_text(), "the desk runs")
        with AccountStore(tmp_path / "files").changing() as accounts:
            _, token = accounts.invite("Ada", None)
        window = Window(chromium, url, viewport=DESKTOP)
        enrol(window.page, invitation_link(url, token))
        yield window
        window.context.close()
    finally:
        process.send_signal(signal.SIGTERM)
        process.wait(60)


def test_election_opens_only_once_its_spare_is_saved(desk, ask, tmp_path):
    file = tmp_path / "files" / "board.toml"
    file.write_text(BOARD)
    page = desk.open("/secret?file=board.toml")
    assert barriers(page, "hosted-spare", "phone") == []

    file.write_text(BOARD.replace("2099", "2001"))
    page.click(BUTTON)
    expect(page.locator(".key-backup [role=alert]")).to_contain_text("The end has passed")
    assert not ask(elections)

    file.write_text(BOARD)
    with page.expect_download() as spare:
        desk.press(BUTTON)
    assert spare.value.suggested_filename == "board.secret"
    assert KeyFile.read(spare.value.path().read_bytes()).has_passphrase()
    eventually(lambda: ask(elections), "it is announced")
    assert desk.complaints == []
