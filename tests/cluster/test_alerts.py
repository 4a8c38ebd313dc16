"""Desks watch a real node, and mail its troubles through a real mail server.

The tests take the looks themselves, instead of waiting for the jobs.
"""

import time
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread
from unittest.mock import Mock

import pytest
from starlette.testclient import TestClient

from quorate_client import Client, LocalError, Profile
from quorate_client.pool import POOL
from quorate_node.cluster import peers
from quorate_office import sharing
from quorate_office.checks.cluster_header import CLUSTER_HEADER
from quorate_office.checks.continuous import heartbeat, troubles
from quorate_office.checks.continuous.debounce import ROUNDS
from quorate_office.checks.continuous.settings import alerts_change
from quorate_office.jobs import continuous_checks
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from quorate_web.desk.continuous_checks import monitor_of
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.state import DeskSite
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings
from support.disks.failing_disks import small_disk
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SENDER, HERE = "vote@example.org", "http://127.0.0.1"
STOPPED, WORKS = "Club: Voting has stopped", "Club: Voting works again"
WAS_CUT_OFF = "Club: The desk was cut off for a while"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("alerts") / "cluster", nodes=1) as running:
        yield running


@pytest.fixture
def server():
    with MailServer() as running:
        yield running


@pytest.fixture(autouse=True)
def beats(monkeypatch):
    """Retry mail at once, and return the heartbeat's calls."""
    monkeypatch.setattr(continuous_checks, "RETRY_S", 0)
    monkeypatch.setattr(heartbeat, "call_heartbeat", (calls := []).append)
    return calls


@pytest.fixture
def outage(cluster, monkeypatch):
    """Return a context in which the node is dead."""

    def begin() -> ExitStack:
        stack = ExitStack()
        stack.callback(cluster.wait_ready)
        stack.callback(cluster.start, "n1")
        stack.enter_context(monkeypatch.context()).setattr(
            continuous_checks, "STATUS_TIMEOUT_S", 0.05
        )
        cluster.kill("n1")
        return stack

    return begin


def set_up(folder: Path, smtp: str) -> Path:
    folder.mkdir(exist_ok=True)
    Organisation("Club", mail=MailAccount(smtp, sender=SENDER)).save(folder)
    alerts_change(None, f"{HERE}/beat")(folder)
    return folder


def desk_at(folder: Path, cluster: LocalCluster) -> DeskSite:
    profile, settings = Profile.load(cluster.folder), Settings(cluster=cluster.folder)
    return DeskSite(
        settings=settings,
        client=ClusterClient(profile),
        renderer=Renderer(settings),
        folder=folder,
        connect=lambda: POOL.client(profile),
    )


def first_page(desk: DeskSite) -> str:
    with TestClient(
        make_desk(desk, key := DeskSecret()), HERE, headers={"Origin": HERE}
    ) as browser:
        page = browser.post("/open", data={"secret": key.secret}).text
        browser.portal.call(desk.client.close)
    return page


def watch(*desks: DeskSite, looks: int = ROUNDS + 1) -> None:
    for _ in range(looks):
        for desk in desks:
            monitor_of(desk).check()
            monitor_of(desk).alert()
    for desk in desks:
        monitor_of(desk).send_heartbeat()


def subjects(server: MailServer, address: str = SENDER) -> list[str]:
    return [mail["subject"] for mail in server.to(address)]


def test_only_officers_see_a_nodes_disk(cluster):
    profile = Profile.load(cluster.folder)
    with Client(profile) as officer, Client(replace(profile, officers={})) as voter:
        [shown], [public] = officer.cluster_status().nodes, voter.cluster_status().nodes
    assert 0 < shown.disk.free_bytes <= shown.disk.total_bytes
    assert not public.HasField("disk")


def test_a_dead_node_is_mailed_once_across_restarts(cluster, server, outage, beats, tmp_path):
    folder = set_up(tmp_path, server.url)
    watch(desk_at(folder, cluster))
    assert (subjects(server), len(beats)) == ([], 1)
    with outage():
        watch(desk_at(folder, cluster))
        watch(desk := desk_at(folder, cluster))
        assert (subjects(server), len(beats)) == ([STOPPED], 1)
        assert "Voting has stopped" in first_page(desk)
    watch(desk_at(folder, cluster))
    watch(desk_at(folder, cluster))
    assert (subjects(server), len(beats)) == ([STOPPED, WORKS], 3)


@pytest.fixture
def cut_off(monkeypatch):
    """Return a context in which the desks reach no node, while the node works."""

    @contextmanager
    def without_nodes():
        with monkeypatch.context() as patch:
            patch.setattr(continuous_checks.Monitor, "_ask_nodes", lambda _: None)
            yield

    return without_nodes


def test_a_desk_that_was_cut_off_says_so_on_its_return(cluster, cut_off, tmp_path):
    port = free_ports(1)
    desk = desk_at(set_up(tmp_path, f"smtp://127.0.0.1:{port}"), cluster)
    with cut_off():
        watch(desk)
    with MailServer(port) as server:
        with cut_off():  # the mail server is back before the nodes
            watch(desk, looks=2)
        watch(desk)
    [mail] = server.to(SENDER)
    assert mail["subject"].startswith(WAS_CUT_OFF)
    assert "Voting did not stop." in text_of(mail)
    assert "Voting has stopped" not in text_of(mail)


def test_a_cut_off_desk_that_has_mailed_a_stop_corrects_it(cluster, server, cut_off, tmp_path):
    desk = desk_at(set_up(tmp_path, server.url), cluster)
    with cut_off():
        watch(desk)
    watch(desk)
    assert subjects(server) == [STOPPED, WAS_CUT_OFF]


def test_a_cut_off_desk_believes_its_voting_site(cluster, server, cut_off, tmp_path):
    folder = set_up(tmp_path, server.url)
    port = free_ports(1)
    replace(Organisation.load(folder), site=f"{HERE}:{port}").save(folder)
    desk = desk_at(folder, cluster)
    with site_that_answers(200, port, Profile.load(cluster.folder).cluster_id):
        with cut_off():
            watch(desk)
        watch(desk)
    assert subjects(server) == ["Club: This desk is cut off from the servers", WAS_CUT_OFF]


def test_a_dead_site_is_shown_and_mailed_and_stops_the_heartbeat(cluster, server, beats, tmp_path):
    folder, port = set_up(tmp_path, server.url), free_ports(1)
    replace(Organisation.load(folder), site=f"{HERE}:{port}").save(folder)
    down, back = "The voting site does not answer", "The voting site answers again"
    watch(desk := desk_at(folder, cluster), looks=1)
    assert monitor_of(desk).troubles(nodes_of(cluster)) == [], "it may be starting"
    watch(desk, looks=1)
    assert down in first_page(desk)
    assert (subjects(server), len(beats)) == ([], 2)
    with site_that_answers(502, port):  # a proxy without its web server
        watch(desk)
    assert (subjects(server), len(beats)) == ([f"Club: {down}"], 2)
    with site_that_answers(200, port):
        watch(desk)
    assert (subjects(server)[1:], len(beats)) == ([f"Club: {back}"], 3)


def nodes_of(cluster: LocalCluster):
    with Client(cluster.folder) as client:
        return client.cluster_status().nodes


@contextmanager
def site_that_answers(status: int, port: int, cluster_id: str = ""):
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response_only(status)
            self.send_header(CLUSTER_HEADER, cluster_id)
            self.end_headers()

    with HTTPServer(("127.0.0.1", port), Handler) as site:
        Thread(target=site.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield
        finally:
            site.shutdown()


@pytest.mark.extended
def test_the_full_disk_of_a_node_that_has_stopped_is_named(server, monkeypatch, tmp_path):
    monkeypatch.setattr(continuous_checks, "STATUS_TIMEOUT_S", 10)
    made = LocalCluster(tmp_path / "cluster")
    newborn = {path.name: path.read_bytes() for path in made.data("n3").iterdir()}
    with small_disk(made.data("n3"), "32m") as disk:
        for name, content in newborn.items():
            (disk / name).write_bytes(content)
        with made as cluster:
            with suppress(OSError), (disk / "filler").open("wb", buffering=0) as filler:
                while True:
                    filler.write(bytes(1 << 12))
            time.sleep(2 * peers.INTERVAL_S)  # no call shows what a node has polled, without a poll
            cluster.kill("n3")
            cluster.wait_ready("n1", "n2")
            watch(desk_at(set_up(tmp_path / "desk", server.url), cluster))
    [mail] = server.to(SENDER)
    assert "Server n3 has 0 MB free." in text_of(mail)
    assert "Server n3 does not answer. Its disk was full when it last did." in text_of(mail)


def test_a_full_disk_reaches_the_inbox_and_the_first_page(cluster, server, tmp_path):
    with small_disk(tmp_path, "8m") as folder:
        watch(desk_at(set_up(folder, server.url), cluster), looks=1)
        with suppress(OSError), (folder / "filler").open("wb", buffering=0) as filler:
            while True:
                filler.write(bytes(1 << 16))
        watch(desk := desk_at(folder, cluster))
        assert "has 0 MB free" in first_page(desk)
        (folder / "filler").unlink()
        watch(desk_at(folder, cluster))
    low, enough = "Club: A disk is running out of space", "Club: A disk has enough space again"
    assert subjects(server) == [low, enough]


def test_failing_mail_stops_the_heartbeat_and_is_reported_once_mail_works(
    cluster, outage, beats, monkeypatch, tmp_path
):
    monkeypatch.setattr(continuous_checks, "PROBE_S", 0)
    desk = desk_at(set_up(tmp_path, f"smtp://127.0.0.1:{(port := free_ports(1))}"), cluster)
    with outage():
        watch(desk)
    watch(desk)
    assert beats == []
    assert "E-mail cannot be sent" in first_page(desk)
    with MailServer(port) as server:
        watch(desk)
    [mail] = server.to(SENDER)
    assert mail["subject"] == f"{WORKS}; E-mail works again"
    assert "at the time: “Voting has stopped”" in text_of(mail)
    assert len(beats) == 1


def test_a_refused_recipient_is_not_failing_mail_but_a_refused_sender_is(cluster, server, tmp_path):
    desk = desk_at(set_up(tmp_path, server.url), cluster)

    def problems_after(step: str, address: str, reply: str) -> list[str]:
        server.script[step, address].append(reply)
        with pytest.raises(LocalError):
            mailer_for(desk).send_test()
        return [each.reason for each in monitor_of(desk).troubles(None) if each.reason]

    assert problems_after("RCPT", SENDER, "550 5.1.1 no such user") == []
    [problem] = problems_after("MAIL", "", f"550 5.7.1 suspended; not sent to {SENDER}")
    assert problem.endswith("suspended; not sent to ...")


def test_shared_desks_mail_once_while_the_cluster_can_arbitrate(
    cluster, server, outage, monkeypatch, tmp_path
):
    first, second = set_up(tmp_path / "first", server.url), tmp_path / "second"
    sharing.share(first, cluster.folder)
    sharing.join(second, cluster.folder, sharing.handover(first))
    with sharing.following(first, cluster.folder), sharing.following(second, cluster.folder):
        desks = [desk_at(first, cluster), desk_at(second, cluster)]
        with monkeypatch.context() as patch:
            patch.setattr(troubles, "CERTIFICATE_WARNING", timedelta(days=1000))
            watch(*desks)
        watch(desks[1])
        watch(*desks)
        renew, renewed = "Club: A certificate must be renewed", "Club: A certificate was renewed"
        assert subjects(server) == [renew, renewed]

        def are(state: sharing.State) -> bool:
            return all(sharing.status(each).state is state for each in (first, second))

        with outage():
            eventually(lambda: are(sharing.State.UNREACHABLE), "the desks have lost the node")
            watch(*desks)
        eventually(lambda: are(sharing.State.CURRENT), "the desks have the node again")
        watch(*desks)
    assert subjects(server)[2:] == [STOPPED, STOPPED, WORKS]


@pytest.mark.extended
def test_an_open_trouble_is_repeated_weekly_by_one_desk(cluster, server, monkeypatch, tmp_path):
    first, second = set_up(tmp_path / "first", server.url), tmp_path / "second"
    sharing.share(first, cluster.folder, replace=True)
    sharing.join(second, cluster.folder, sharing.handover(first))
    monkeypatch.setattr(troubles, "CERTIFICATE_WARNING", timedelta(days=1000))
    monkeypatch.setattr(continuous_checks, "datetime", clock := Mock())
    with sharing.following(first, cluster.folder), sharing.following(second, cluster.folder):
        for day, count in ((0, 1), (6, 1), (7, 2), (13, 2), (30, 3)):
            clock.now.return_value = datetime.now(UTC) + timedelta(days=day)
            watch(desk_at(first, cluster), desk_at(second, cluster))  # both have restarted
            assert subjects(server) == ["Club: A certificate must be renewed"] * count
        assert "quorate certificate renew" in first_page(desk_at(first, cluster))
    assert "quorate certificate renew" in text_of(server.to(SENDER)[-1])
