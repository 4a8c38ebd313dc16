"""`quorate start` as an officer runs it: in a process of its own, again and again."""

import json
import os
import shutil
import signal
import socket
import stat
import subprocess
import sys
from contextlib import ExitStack, contextmanager
from pathlib import Path
from urllib.parse import quote

import httpx2
import pytest

from quorate_office.accounts.portal import portal_address
from quorate_office.organisation.settings import Organisation
from quorate_operations.processes.process_table import running_nodes, running_web_servers
from quorate_operations.supervisor import shut_down
from quorate_operations.workspace import PORT_COUNT
from support.clubs.settings import store_logo
from support.nodes.cluster import TIMEOUT_S, eventually, free_ports
from support.processes import programs
from support.services.off_site import PASSWORD, webdav_server

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def folder(tmp_path):
    folder = tmp_path / "our club"
    yield folder
    if (folder / "cluster").exists():
        shut_down(folder / "cluster")


@pytest.fixture
def start(folder):
    """Return a function that starts it, and returns the process and its `opened` event."""

    def started(*flags, env=None):
        command = [programs.installed("quorate"), "start", folder, "--no-browser", "--json", *flags]
        process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, env=env))
        stack.callback(process.kill)
        events = map(json.loads, process.stdout)
        return process, next(event for event in events if event["event"] == "opened")

    with ExitStack() as stack:
        yield started


@contextmanager
def desk_of(opened):
    here, _, secret = opened["link"].partition("/#")
    with httpx2.Client(
        base_url=here, headers={"Origin": here}, follow_redirects=True, timeout=60
    ) as desk:
        assert desk.post("/open", data={"secret": secret}).status_code == 200
        yield desk


def processes(folder):
    return running_nodes(folder / "cluster") | running_web_servers(folder / "cluster")


def check_second_start(folder, opened, tmp_path):
    """It shows the running desk, and gives the browser its link without showing the secret."""
    browser = tmp_path / "browser"
    browser.write_text(f'#!/bin/sh\necho "$@" > {tmp_path}/arguments\n')
    browser.chmod(0o700)
    screen = os.environ | {"DISPLAY": ":none", "BROWSER": str(browser)}
    second = programs.run("quorate", "start", folder, env=screen)
    assert second.returncode == 0
    for words in ("already running", opened["link"], "Only this computer", "going-public"):
        assert words in second.stdout
    page = folder / "open-desk.html"
    arguments = tmp_path / "arguments"
    eventually(lambda: arguments.exists() and arguments.read_text(), "the browser has run")
    assert arguments.read_text().strip() == page.as_uri()
    assert opened["link"] in page.read_text()
    assert stat.S_IMODE(page.stat().st_mode) == 0o600


def test_it_opens_once_survives_a_kill_and_keeps_its_address(folder, start, tmp_path):
    port = free_ports(PORT_COUNT)
    first, opened = start("--port", str(port))
    site, secret = opened["site"], opened["link"].partition("#")[2]
    assert (site, opened["local_only"]) == (f"http://127.0.0.1:{port}", True)
    left = processes(folder)
    assert len(left) == 5  # three nodes, the site and the desk
    for pid in left.values():
        assert secret.encode() not in Path(f"/proc/{pid}/cmdline").read_bytes()
    assert not any(secret in log.read_text() for log in folder.glob("cluster/logs/*"))

    with desk_of(opened) as desk:
        home = desk.get("/").text
        assert "Start a practice election" in home
        assert "Only this computer can open the voting site" in home
        assert "You are practising" in desk.post("/practice/begin").text
        assert f"reverse_proxy 127.0.0.1:{port}" in desk.get("/going-public").text

    assert 'name="email"' in httpx2.get(f"{site}/portal/").text
    assert portal_address(folder, site) == f"{site}/portal"
    eventually(lambda: "/portal" not in httpx2.get(site).text, "no link while there is no mail")

    logo = store_logo(folder, "ours.svg", b"<svg xmlns='http://www.w3.org/2000/svg'/>")
    Organisation(name="Rowing <Club>", contact="Ask Kim", logo=logo).save(folder)
    eventually(lambda: "Rowing &lt;Club&gt;" in httpx2.get(site).text, "the site has our name")
    assert "Ask Kim" in httpx2.get(site).text
    assert httpx2.get(f"{site}/looks/logo").text.startswith("<svg")

    check_second_start(folder, opened, tmp_path)
    assert processes(folder) == left

    first.kill()
    first.wait()
    again, opened = start("--no-portal")
    assert opened["site"] == site
    assert httpx2.get(f"{site}/portal/").status_code == 404
    assert portal_address(folder, site) == ""
    assert not set(processes(folder).values()) & set(left.values())
    assert "Ask Kim" in httpx2.get(site).text
    with desk_of(opened) as desk:
        assert "Practice election" in desk.get("/election?name=practice").text
        assert "You are practising" not in desk.post("/practice/end").text
    assert not (folder / "letters.csv").exists()

    eventually(lambda: len(list(folder.glob("backups/*.age"))) > 1, "each start has made a backup")

    again.stdout.close()  # as when the terminal is closed
    again.send_signal(signal.SIGTERM)
    assert again.wait(TIMEOUT_S) == 0
    assert not processes(folder)
    assert not (folder / "cluster/desk.link").exists()

    with socket.create_server(("127.0.0.1", port)):
        refused = programs.run("quorate", "start", folder)
    assert refused.returncode == 6
    assert f"another program uses 127.0.0.1:{port}" in refused.stderr


def stop(process):
    process.terminate()
    assert process.wait(TIMEOUT_S) == 0


@pytest.mark.extended
@pytest.mark.skipif(not shutil.which("faketime"), reason="needs Debian's package faketime")
def test_an_expired_folder_starts_and_comes_back_from_its_off_site_copy(folder, start, tmp_path):
    make = (
        "import sys; from pathlib import Path; from quorate_operations.workspace import Workspace;"
        "Workspace.at(Path(sys.argv[1])).ensure_cluster(int(sys.argv[2]))"
    )
    folder.mkdir()
    long_ago = ["faketime", "-f", "-900d", sys.executable, "-c", make]
    subprocess.run([*long_ago, folder, str(free_ports(PORT_COUNT))], check=True)
    Organisation(name="Rowing club").save(folder)
    setting, key = folder / "cluster/off-site", tmp_path / "backup.key"

    with webdav_server(tmp_path / "target") as target:
        environment = os.environ | {"QUORATE_BACKUP_OFF_SITE": target.url}
        first, opened = start("--off-site", "ask", env=environment)
        assert "backup.key to a safe place" in opened["notes"][0]
        assert not any(each in str(opened) for each in (PASSWORD, quote(PASSWORD, safe="")))
        assert stat.S_IMODE(setting.stat().st_mode) == 0o600
        eventually(lambda: list(target.root.rglob("*.age")), "a backup has left the machine")
        stop(first)

        shutil.copy(folder / "cluster/backup.key", key)
        shutil.rmtree(folder)
        where = [folder / "cluster", "--key", key, "--desk-folder", folder]
        restored = programs.run("quorate", "restore", "off-site", *where, env=environment)
        assert restored.returncode == 0, restored.stderr
        assert "next:\n  quorate start" in restored.stdout
        assert "ca.key signs new certificates: leave it here" in restored.stdout
        assert not setting.exists()  # a trial leaves the target alone

        target.stop()
        again, reopened = start("--off-site", "ask", env=environment)
    assert reopened["site"] == opened["site"]
    assert "does not work yet" in reopened["notes"][0]
    assert "Rowing club" in httpx2.get(opened["site"]).text
    stop(again)


@pytest.mark.extended
def test_it_stops_when_its_folder_is_moved_and_goes_on_once_that_is_back(folder, start, capfd):
    first, opened = start("--port", str(free_ports(PORT_COUNT)))
    with desk_of(opened) as desk:
        assert "You are practising" in desk.post("/practice/begin").text
    moved = folder.rename(folder.with_name("elsewhere"))
    try:
        output, _ = first.communicate(timeout=TIMEOUT_S)
        assert first.returncode == 6
        assert "Put it back and start again" in output.decode() + capfd.readouterr().err
        assert not folder.exists()
    finally:
        moved.rename(folder)
    assert not processes(folder)
    _, opened = start()
    with desk_of(opened) as desk:
        assert "You are practising" in desk.get("/").text
