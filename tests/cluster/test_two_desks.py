"""Two hosted desks share one office on a real node, and a browser goes from one to the other."""

import re
import time
from collections.abc import Generator
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate_cli.main import main
from quorate_client import Client, Profile
from quorate_client.pool import POOL
from quorate_office import sharing
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CodeList
from quorate_office.store.database import Store
from quorate_operations.backups.keys import ensure_backup_key
from quorate_operations.pki.issue import issue_officer
from quorate_operations.pki.revoke import revoke
from quorate_web.desk.hosted import sessions
from quorate_web.desk.hosted.app import make_hosted_desk
from quorate_web.desk.state import DeskSite
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings
from support.browsers.passkeys import OFFICERS, DeskBrowser, invite, signed_in_client
from support.nodes.cluster import LocalCluster, eventually
from support.processes.cli_user import Desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

URL = "https://desk.example.org"
SETTINGS = {"name": "Hill Rowing Club", "language": "en", "time_zone": "UTC"}
clock = SimpleNamespace(ahead_s=0.0)


@contextmanager
def browser_at(folder: Path, cluster: Path) -> Generator[DeskBrowser]:
    profile, settings = Profile.load(cluster), Settings(cluster=cluster)
    desk = DeskSite(
        settings=settings,
        client=ClusterClient(profile),
        renderer=Renderer(settings),
        folder=folder,
        connect=lambda: POOL.client(profile),
        hosted=True,
    )
    app = make_hosted_desk(desk, URL, lambda: time.time() + clock.ahead_s)
    with sharing.following(folder, cluster), DeskBrowser(app) as browser:
        yield browser
        browser.portal.call(desk.client.close)


def hidden(page, name):
    return re.findall(rf'name="{name}" value="([^"]*)"', page.text)[0]


def codes_in(folder):
    return {letter.name: letter.code for letter in CodeList(folder / "letters.csv")}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("two-desks") / "cluster", nodes=1) as running:
        ensure_backup_key(running.folder)
        yield running


@pytest.fixture(scope="module")
def desks(cluster):
    """Return Ada's browser at each desk. She has shared the first, and the second has joined."""
    root = cluster.folder.parent
    (root / "first").mkdir()
    with ExitStack() as stack:
        first = stack.enter_context(browser_at(root / "first", cluster.folder))
        first.enrol(invite(first.app, "Ada")).raise_for_status()
        members = "name,email\nAnn,ann@example.org\nBen,ben@example.org\n"
        plan = hidden(first.post("/roll/look", files={"file": ("members.csv", members)}), "plan")
        first.post("/roll/begin", data={"plan": plan})
        eventually(lambda: first.get("/roll/progress/now").json()["over"], "it is imported")
        assert "Save the handover file" in first.post("/settings/sharing").text
        words = ["--cluster", str(cluster.folder), "desk"]
        file = str(root / "office.handover")
        assert main([*words, "share", "--folder", str(root / "first"), "--output", file]) == 0
        assert main([*words, "join", file, "--folder", str(root / "second")]) == 0
        second = stack.enter_context(browser_at(root / "second", cluster.folder))
        second.passkey, second.cookies = first.passkey, first.cookies.jar
        yield first, second


def test_a_session_and_its_end_hold_at_both_desks(desks):
    first, second = desks
    assert "ann@example.org" in second.get("/roll").text
    stolen = {"Cookie": f"__Host-desk={first.cookies['__Host-desk']}"}
    second.post("/sign-out")
    assert first.get("/session", headers=stolen).status_code == 403
    form = first.sign_in_form()
    assert second.post("/sign-in", data=form).status_code == 200
    assert first.is_signed_in
    assert first.post("/sign-in", data=form).status_code == 403
    token = first.cookies["__Host-desk"].encode()
    folder = first.app.state.site.folder
    assert not any(token in path.read_bytes() for path in folder.glob("office.*"))


def test_activity_at_one_desk_counts_at_the_other(desks, monkeypatch):
    first, second = desks
    monkeypatch.setattr(clock, "ahead_s", sessions.IDLE_S - 10)
    first.post("/session")
    first.portal.call(first.app.state.access.save)
    clock.ahead_s += 20
    assert second.is_signed_in
    clock.ahead_s += sessions.IDLE_S
    assert not second.is_signed_in


def test_a_passkey_has_one_counter_and_is_removed_at_both_desks(desks):
    first, second = desks
    ben = signed_in_client(second.app, "Ben")
    clone = DeskBrowser(first.app)
    clone.passkey, ben.passkey.count = ben.passkey, 5
    assert (ben.sign_in().status_code, clone.sign_in().status_code) == (200, 403)
    [officer] = re.findall(r'<option value="(\w+)">Ben', first.get("/settings/shut-out").text)
    assert "at every desk" in first.confirm("remove", officer=officer, **{"shut-out": "y"}).text
    assert not ben.is_signed_in


def test_the_handover_file_needs_the_passkey_and_is_logged(desks, cluster):
    first, second = desks
    path, file = "/settings/sharing/handover", cluster.folder.parent / "office.handover"
    assert "was not accepted" in first.post(path).text
    options = first.post(f"{OFFICERS}/options", data={"path": path}).json()
    saved = second.post(path, data={"credential": first.passkey.get(options)})
    assert (saved.content, file.stat().st_mode & 0o777) == (file.read_bytes(), 0o600)
    assert "Saved the handover file" in first.get(OFFICERS).text


def test_what_one_desk_had_in_memory_ends_in_a_next_step_at_the_other(desks):
    first, second = desks
    preview = first.post("/roll/look", files={"file": ("members.csv", "name\nCyn\n")})
    assert "Check whether your change was made" in second.get(preview.url).text
    assert "no longer has your list" in second.post("/roll/look", data={"chosen": "yes"}).text
    begun = second.post("/roll/begin", data={"plan": hidden(preview, "plan")})
    assert "Choose the same file again" in begun.text
    assert "to make them again" in second.get("/letters/print?batch=gone").text


def test_an_erasure_drops_the_other_desks_preview(desks):
    first, second = desks
    preview = first.post("/roll/look", files={"file": ("members.csv", "name\nGone\n")})
    assert first.get(preview.url).status_code == 200
    with Store(second.app.state.site.folder) as store:
        store.scrub()
    assert first.get(preview.url).status_code == 404


def test_a_link_from_the_command_line_works_at_the_other_desk(desks, cluster, capsys):
    link = Desk(capsys).ask(
        *("desk", "invite", "Cyn", "--public-url", URL),
        *("--folder", str(cluster.folder.parent / "first")),
    )["link"]
    assert DeskBrowser(desks[1].app).enrol(link.partition("#")[2]).status_code == 200


def test_a_former_officer_is_shut_out(desks, cluster, capsys, tmp_path):
    first, terminal, now = desks[0], Desk(capsys), datetime.now(UTC)
    own = issue_officer(cluster.folder, "registrar", "Eve", now)
    words = ["--cluster", str(own), "--folder", str(tmp_path)]
    terminal.type("desk", "join", str(cluster.folder / "backup.key"), *words)
    known = codes_in(tmp_path)
    assert known.keys() == {"Ann", "Ben"}
    with Client(cluster.folder) as client:
        ann, ends = client.voter_by_code(code=known["Ann"]), now + timedelta(hours=1)
        choices = ["a", "b"]
        client.create_election("board", groups=["members"], choices=choices, end_time=ends, by=ann)
        assert client.cast_vote("board", [[0]], by=ann)
    revoke(cluster.folder, ["Eve"], now)
    eventually(lambda: terminal.ask("desk", "status", *words)["state"] == "refused", "revoked")
    assert "1 member has a new code" in first.post("/settings/shut-out", data={"sure": "y"}).text
    fresh = codes_in(first.app.state.site.folder)
    assert [name for name in known if known[name] != fresh[name]] == ["Ben"]
    terminal.type("desk", "status", *words)
    assert codes_in(tmp_path) == known
    refusal = terminal.type("desk", "invite", "--public-url", URL, *words, exit_code=6)
    assert "valid registrar's certificate" in refusal


def test_without_a_majority_the_desk_shows_what_it_has_and_keeps_the_form(desks, cluster):
    first, second = desks
    first.post("/settings", data=SETTINGS)
    first.get("/roll")  # as the desk's job does
    cluster.kill("n1")
    first.post("/sign-out")
    assert first.sign_in().status_code == 200
    members = first.get("/roll?q=ann").text
    assert "Too few of the servers answer" in members
    assert ("ann@example.org" in members, "ben@example.org" in members) == (True, False)
    for path in ("/settings", "/settings/mail", "/settings/sharing", OFFICERS, "/mail"):
        assert first.get(path).status_code == 200, path
    assert "This page needs the servers" in first.get("/meetings").text
    refused = first.post("/settings", data=SETTINGS | {"name": "Lake Club"})
    assert (refused.status_code, hidden(refused, "name")) == (503, "Lake Club")
    assert "hunter2" not in first.post("/settings/mail", data={"password": "hunter2"}).text
    assert Organisation.load(first.app.state.site.folder).name == SETTINGS["name"]

    cluster.start("n1")
    eventually(lambda: first.get("/meetings").status_code == 200, "the node is back")
    first.portal.call(first.app.state.access.save)
    eventually(lambda: second.is_signed_in, "the other desk knows the session")
    first.post("/settings", data=SETTINGS | {"name": "Lake Club"})
    assert "Lake Club" in second.get("/settings").text


def test_a_desk_that_joins_gets_the_site_that_runs_beside_the_first(tmp_path):
    first, second, site = tmp_path / "first", tmp_path / "second", "http://127.0.0.1:7900"
    first.mkdir()
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster:
        sharing.share(first, cluster.folder)
        with sharing.following(first, cluster.folder, site):
            eventually(lambda: Organisation.load(first).site, "the site is saved")
        sharing.join(second, cluster.folder, sharing.handover(first))
        assert Organisation.load(second).site == site
