"""Off-site backups of a real cluster, at real servers."""

import json
from contextlib import ExitStack
from datetime import timedelta
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_cli.main import main
from quorate_client import Client, VoterKey
from quorate_counting import Question
from quorate_counting.definition import Definition
from quorate_office.checks.backup_status import BackupStatus
from quorate_operations.backups import copier
from quorate_operations.backups.folder import list_backups
from quorate_operations.backups.target import ENVIRONMENT
from quorate_operations.doctor import CHECKS
from quorate_operations.doctor.model import load_target
from support.nodes.cluster import LocalCluster, eventually
from support.nodes.scheduler import scheduled
from support.services.monitoring import get
from support.services.off_site import s3_server, webdav_server

pytestmark = [pytest.mark.cluster, pytest.mark.extended]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("off-site") / "cluster", nodes=1) as running:
        yield running


@pytest.fixture
def quorate(cluster, capsys, tmp_path, monkeypatch):
    """Run a command, and return its JSON."""
    monkeypatch.chdir(tmp_path)

    def run(*words, status=0):
        capsys.readouterr()
        code = main(["--cluster", str(cluster.folder), "--json", *map(str, words)])
        output = capsys.readouterr().out
        assert code == status, output
        return json.loads(output)

    return run


def status(cluster):
    with Client(cluster.folder) as client:
        return BackupStatus.of(client.cluster_status().nodes)


def copies(server):
    return list_backups(server.root) if server.root.exists() else []


def test_a_lost_server_comes_back_from_s3(cluster, quorate, tmp_path, monkeypatch):
    Path("desk").mkdir()
    Path("desk/letters.csv").write_text("the codes")
    key = cluster.folder / "backup.key"
    with s3_server(tmp_path / "s3") as server:
        monkeypatch.setenv(ENVIRONMENT, server.url)
        made = quorate("backups", "run", "backups", "--once", "--desk-folder", "desk")
        name = Path(made["file"]).name
        assert made["off_site"]["name"] == name
        assert status(cluster).off_site.is_current
        [listed] = quorate("backups", "list", "off-site")["backups"]
        assert listed["file"] == f"off-site/{name}"
        quorate("restore", "off-site", "new", "--key", key, "--desk-folder", "desk2")
        assert Path("desk2/letters.csv").read_text() == "the codes"

        monkeypatch.setenv(ENVIRONMENT, server.url.replace("s3cr", "wrong"))
        refused = json.dumps(quorate("backups", "run", "backups", "--once", status=1))
    assert "refuses the user, password or key" in refused
    assert len(list_backups(Path("backups"))) == 2
    notes = [path.read_bytes() for path in Path("backups").rglob("*") if path.is_file()]
    assert not any(b"t+Key" in each for each in (refused.encode(), *notes))


def test_only_the_latest_copy_of_an_open_election_is_there_whatever_fails(
    cluster, tmp_path, monkeypatch
):
    monkeypatch.setattr(copier, "INTERIM", timedelta(seconds=2))
    (tmp_path / "desk").mkdir()
    with_desk = {"desk_folder": tmp_path / "desk"}

    def open_copies():
        return [each for each in copies(server) if each.plain_election_open]

    def wait_for_another_open_copy():
        before = set(open_copies())
        eventually(lambda: set(open_copies()) - before, "a newer copy arrives")
        eventually(lambda: len(open_copies()) == 1, "it replaces the one before")

    with (
        webdav_server(tmp_path / "target") as server,
        Client(cluster.folder) as client,
        scheduled(cluster, tmp_path / "b", server),
        ExitStack() as first,
    ):
        first.enter_context(scheduled(cluster, tmp_path / "a", server, **with_desk))
        eventually(
            lambda: (it := status(cluster).off_site) and it.copier.startswith("2-"),
            "the scheduler with the desk's files copies",
        )
        ada = VoterKey("ada", key := Ed25519PrivateKey.generate())
        client.register_voter(ada.name, group="all", key=key.public_key())
        ends_us = int((client.cluster_clock() + timedelta(hours=1)).timestamp() * 1e6)
        question = Question("1", "Lunch?", ("soup", "pie"), "plurality")
        terms = Definition("Lunch", (question,), ("all",), ends_us, close_by_hand=True)
        client.put_draft("lunch", terms)
        client.announce_election("lunch", terms)
        wait_for_another_open_copy()
        client.cast_vote("lunch", [[1]], by=ada)
        eventually(lambda: status(cluster).off_site.interval == timedelta(minutes=2), "it is told")
        assert len(list_backups(tmp_path / "a")) == 1

        server.stop()
        eventually(lambda: "refuses connections" in status(cluster).off_site.problem, "reported")
        assert "off-site-failed" in {
            each.code for each in CHECKS["backups"](load_target(cluster.folder))
        }
        failing = "quorate_backup_off_site_failing 1.0"
        eventually(lambda: failing in get(cluster, "n1", "/metrics")[1], "the next sample has it")
        first.close()
        server.start()
        wait_for_another_open_copy()
        eventually(lambda: status(cluster).off_site.is_current, "the other scheduler took over")

        server.stop()
        client.close_election("lunch")
        eventually(lambda: len(list_backups(tmp_path / "b")) == 2, "local backups go on")
        server.start()
        eventually(lambda: not open_copies(), "the close is followed once the target is back")
    assert (server.root / list_backups(tmp_path / "b")[-1].path.name).exists()


def test_a_failing_folder_is_reported_and_the_target_still_gets_a_backup(cluster, tmp_path):
    cluster.stop("n1")  # it forgets the other tests' schedulers
    cluster.start("n1")
    (tmp_path / "backups").write_text("a file is in the way")
    with webdav_server(tmp_path / "target") as server:
        with scheduled(cluster, tmp_path / "backups", server):
            eventually(lambda: "cannot be used" in status(cluster).problem, "it is reported")
            eventually(lambda: copies(server), "a backup is made in memory")
        assert copies(server)[0].is_intact()
