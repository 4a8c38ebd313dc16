"""`status`, `doctor` and the desk's subcommands without options, in the package's folders."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from quorate_office import sharing
from quorate_office.accounts.store import AccountStore
from quorate_operations import packaged
from quorate_operations.cluster_folder import RECOVERY_FILE
from quorate_operations.deploy import bundle
from support.nodes.cluster import LocalCluster, free_ports

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.skipif(os.geteuid() != 0, reason="needs root"),
]
OWNER, DESK = 12345, "https://desk.example.org"
# Any user can read the package's libraries. These may lie below a private folder, such as tox's.
PROGRAM = """
import encodings, os, pathlib, sys  # other users may be unable to read this Python
encodings.__path__ = [f"/proc/self/fd/{os.open(encodings.__path__[0], os.O_RDONLY)}"]
sys.path = [f"/proc/self/fd/{os.open(it, os.O_RDONLY)}" for it in sys.path if os.path.isdir(it)]
from quorate_cli.main import main
from quorate_operations import packaged
packaged.ROOT = pathlib.Path(sys.argv[1])
packaged.REBOOT_FLAG = packaged.ROOT / "reboot-required"
os.setuid(int(sys.argv[2]))
sys.exit(main(sys.argv[3:]))
"""


@pytest.fixture(scope="module")
def root():
    with TemporaryDirectory() as name:  # pytest's own folders are closed to other users
        (root := Path(name)).chmod(0o755)
        made = LocalCluster(root / packaged.SERVER, nodes=1)
        services = [root / it for it in (bundle.NODE, bundle.WEB, bundle.BACKUP, bundle.DESK)]
        for each in (*services, root / packaged.DESK):
            each.mkdir(0o700)
        bundle.pack(made.folder, "n1", root / "n1.tar", desk=True)
        node = made.folder / "nodes/n1"
        node.symlink_to(node.rename(root / packaged.NODES / "n1"))
        bundle.unpack(root / "n1.tar", root)
        with made:
            with AccountStore(root / packaged.DESK).changing() as accounts:
                accounts.public_url = DESK
            sharing.share(root / packaged.DESK, made.folder)  # which the desk's user cannot read
            for path in (root / bundle.DESK, *(root / bundle.DESK).rglob("*")):
                os.chown(path, OWNER, OWNER)
            yield root


@pytest.fixture
def run(root, tmp_path):
    def run(words: str, user: int = 0, cwd: Path = tmp_path) -> str:
        command = [sys.executable, "-Pc", PROGRAM, str(root), str(user), *words.split()]
        done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
        assert {it.stat().st_uid for it in (root / bundle.DESK).rglob("*")} == {OWNER}
        return done.stdout + done.stderr

    return run


def test_root_needs_no_options_and_leaves_no_files(run, tmp_path):
    assert json.loads(run("status --json"))["majority_ready"]
    assert f"{DESK}/invitation#" in run("desk invite Ada")
    assert "up to date" in run("desk status")
    report = json.loads(run("doctor --repair --json"))
    wrong = {it["code"] for it in report["findings"] if it["level"] in {"warning", "problem"}}
    assert wrong <= {"disk-slow"}, report  # other tests share the disk
    assert {"files", "nodes", "certificates", "store"} <= set(report["fine"]), report
    assert list(tmp_path.iterdir()) == []


def test_an_officers_command_says_where_to_run_it_and_works_there(run):
    refusal = run("election list")
    [folder] = re.findall(r"`cd (\S+)`", refusal)
    [options] = re.findall(r"`runuser -u quorate-office -- quorate (.*)`", refusal)
    assert json.loads(run(f"{options} election list --json", OWNER, folder)) == []


@pytest.mark.extended
def test_the_doctor_names_the_command_for_a_dead_site(run, root):
    settings = root / packaged.WEB / "web.toml"
    settings.write_text(f'site_urls = ["http://127.0.0.1:{free_ports(1)}"]')
    findings = json.loads(run("doctor --json", cwd=root / packaged.DESK))["findings"]
    settings.unlink()
    advice = {each["code"]: each["todo"] for each in findings}
    assert advice["pages-down"] == advice["backup-none"] == "sudo quorate server configure"


@pytest.mark.extended
@pytest.mark.parametrize("words", ["status", "doctor", "desk invite", "desk resume"])
def test_others_are_told_to_use_sudo(run, root, words):
    assert "run it with sudo" in run(words, OWNER + 1, root)


@pytest.mark.extended
def test_a_server_without_a_desk_says_so(run, root):
    aside = (root / packaged.DESK).rename(root / "aside")
    refusal, report = run("desk role Ada door"), run("doctor --json")
    aside.rename(root / packaged.DESK)
    assert "this server has no desk" in refusal
    assert json.loads(report)["ok"]


@pytest.mark.extended
def test_the_server_is_only_a_fallback(run, tmp_path, monkeypatch):
    (tmp_path / "members.csv").write_text("name\nAda\n")
    assert "on a server with a desk" in run("roll import members.csv")
    run("desk invite --public-url https://own.example.org")
    assert AccountStore(tmp_path).current().invitations
    assert json.loads(run("desk status --json"))["folder"] == str(tmp_path)
    (tmp_path / "cluster").mkdir()
    (tmp_path / "cluster/cluster.toml").write_text("damaged")
    assert "cluster/cluster.toml" in run("status")
    monkeypatch.setenv("QUORATE_CLUSTER", "elsewhere")
    assert "elsewhere" in run("status", cwd=tmp_path / "cluster")


@pytest.mark.extended
def test_the_doctor_warns_of_a_due_reboot_an_unsaved_file_and_local_backups(run, root):
    chores = [root / "reboot-required", root / packaged.REGISTRAR / RECOVERY_FILE]
    for file in chores:
        file.touch()
        os.chown(file, OWNER, OWNER)
    run(f"backups run {root / 'backups'} --once --cluster {root / packaged.OPERATOR}")
    report = json.loads(run("doctor --json"))
    for file in chores:
        file.unlink()
    warnings = {finding["code"] for finding in report["findings"] if finding["level"] == "warning"}
    assert warnings >= {"reboot-due", "recovery-unsaved", "off-site-missing"}, report
    assert "backups" not in report["fine"]
