"""`quorate backup` on real nodes: the file is encrypted, and is all that a restore needs."""

import shutil
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest

from quorate_client import Client, SealedStage
from quorate_client.backups.archive import read_archive
from quorate_client.backups.keys import load_identity
from quorate_node.config import load_config
from quorate_office.roll.credentials import CodeList
from quorate_operations.backups.folder import list_backups
from quorate_operations.backups.schedule import load_schedule
from quorate_operations.cluster_folder import read_web_settings
from quorate_operations.pki.issue import issue_officer
from quorate_operations.recovery.recover import restore
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from support.nodes.cluster import LocalCluster
from support.processes.cli_user import Desk
from support.sealed.on_nodes import final_record, set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MEMBERS = ("Wilhelmina Starling", "Bartholomew Finch", "Cordelia Wren")
ELECTION = """\
name = "board"
groups = ["members"]
key_holder = "officer"
codes = "lasting"
close_by_hand = true
ends = {ends}

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann", "Ben"]
"""


@pytest.fixture
def officer(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("QUORATE_CLUSTER", raising=False)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    return Desk(capsys)


def import_members(officer):
    Path("members.csv").write_text("\n".join(["name", *MEMBERS]))
    officer.type("roll", "import", "members.csv", "--group", "members", "--codes", "letters.csv")


def lose_all_but_the_key():
    shutil.copy("cluster/backup.key", "backup.key")
    shutil.rmtree("cluster")


def test_backup_and_its_key_finish_a_secret_ballot_after_the_cluster_is_lost(officer, tmp_path):
    with LocalCluster(tmp_path / "cluster", nodes=1), Client("cluster") as client:
        import_members(officer)
        ends = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
        Path("board.toml").write_text(ELECTION.format(ends=ends.isoformat()))
        officer.type("election", "announce", "board.toml", "--yes")
        set_peers(client, "board", SealedStage.OPEN)
        e = client.get_election("board").sealed
        election = client.get_sealed_election("board", e=e)
        for letter in CodeList(Path("letters.csv")):
            ballot = Path(f"{letter.number}.ballot")
            client.seal_vote(election, [[0]], ballot, by=client.voter_by_code(code=letter.code))
            assert client.cast_sealed(ballot).is_cast
        client.close_election("board")
        set_peers(client, "board", SealedStage.OPENING)
        assert officer.ask("backup", "monday.backup")["receipt_keys"] == ["n1"]
    assert Path("monday.backup").stat().st_mode & 0o777 == 0o600
    assert not any(name.encode() in Path("monday.backup").read_bytes() for name in MEMBERS)
    assert officer.ask("backup", "monday.backup", "--check")["voters"] == len(MEMBERS)

    lose_all_but_the_key()
    assert "--key" in officer.type("restore", "monday.backup", "cluster", exit_code=6)
    make = partial(restore, Path("monday.backup"), key=Path("backup.key"), desk_folder=Path("desk"))
    with LocalCluster(tmp_path / "cluster", nodes=1, make=make), Client("cluster") as client:
        officer.type("election", "resume", "--no-record", "--yes")
        officer.type("election", "open", "board", "--yes")
        officer.type("election", "confirm", "board", "--yes")
        set_peers(client, "board", SealedStage.FINAL)
        assert [row.count for row in client.get_results("board").counts] == [len(MEMBERS), 0]
        report, _ = audit(archive.read(final_record(client, e)), e=e)
    assert (report.findings, report.reached) == ([], "final")
    assert list(CodeList(Path("desk/letters.csv"))) == list(CodeList(Path("letters.csv")))


def test_either_backup_keeps_the_settings_that_the_nodes_ran_with(officer, tmp_path, monkeypatch):
    cluster = LocalCluster(tmp_path / "cluster", nodes=1)
    with Path("cluster/nodes/n1/node.toml").open("a") as settings:
        settings.write("[limits]\nconnections_per_address = 20\n")
    with Path("cluster/web.toml").open("a") as settings:
        settings.write("[limits]\nlogins_per_minute = 30\n")
    monkeypatch.setenv("QUORATE_NODE_COURSE_LOGIN", "false")
    with cluster:
        monkeypatch.delenv("QUORATE_NODE_COURSE_LOGIN")
        import_members(officer)
        officer.type("backup", "monday.backup")
        officer.type("backups", "run", "backups", "--once")
    lose_all_but_the_key()

    [scheduled] = list_backups(Path("backups"))
    files = read_archive(scheduled.path, load_identity(Path("backup.key"))).files
    assert {"desk/letters.csv", "registrar/registrar.key"} <= files.keys()
    for backup in ("monday.backup", "backups"):
        new = tmp_path / f"from-{backup}"
        printed = officer.type("restore", backup, str(new), "--key", "backup.key")
        assert "course_login" not in printed
        for node in ("n1", "n2", "n3"):
            config = load_config(new / "nodes" / node / "node.toml", {})
            assert (config.course_login, config.limits.connections_per_address) == (False, 20)
        assert read_web_settings(new)["limits"] == {"logins_per_minute": 30}


def test_deleting_earlier_backups_once_does_not_make_later_runs_delete_them(officer, tmp_path):
    with LocalCluster(tmp_path / "cluster", nodes=1):
        officer.type("backups", "run", "backups", "--once", "--keep", "7d")
        officer.type("backups", "run", "backups", "--once", "--keep", "1s")
    schedule, _ = load_schedule(Path("backups"))
    assert schedule.keep == timedelta(days=7)


def test_named_operators_backup_restores_with_the_clusters_key_and_never_as_a_lab(
    officer, tmp_path
):
    with LocalCluster(tmp_path / "cluster", nodes=1):
        folder = issue_officer(Path("cluster"), "operator", "Ada Lovelace", datetime.now(UTC))
        assert not (folder / "backup.pub").exists()
        assert officer.ask("--cluster", str(folder), "backup", "b")["receipt_keys"] == ["n1"]
    assert "leave out --lab" in officer.type("restore", "b", "new", "--lab", exit_code=6)
    officer.type("restore", "b", "new")
    assert load_config(Path("new/nodes/n1/node.toml"), {}).course_login
