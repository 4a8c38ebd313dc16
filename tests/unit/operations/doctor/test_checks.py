"""The doctor's findings for real faults in a folder. No node runs."""

import datetime as dt
import json
import os
import shutil
import socket
import subprocess
import threading
from collections.abc import Iterable
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from quorate_client.errors import LocalError
from quorate_operations.doctor import CHECKS, Finding, Level, run_checks
from quorate_operations.doctor.model import load_target
from quorate_operations.members.change import update_profile
from quorate_operations.members.new_node import add_node
from quorate_operations.pki.ca import LEAF_LIFETIME, CertificateAuthority
from quorate_operations.pki.inventory import officer_profile
from quorate_operations.pki.issue import issue_officer
from quorate_operations.pki.revoke import revoke
from quorate_operations.pki.store import CertificateStore
from quorate_operations.provision import (
    Ports,
    plan_cluster,
    plan_machines,
    provision,
    write_cluster,
)
from quorate_operations.provision.layout import generate_cluster
from quorate_proto.v1.members_pb2 import Member
from support.nodes.cluster import free_ports
from support.processes.terminal import shell

pytestmark = pytest.mark.long

IS_ROOT = os.geteuid() == 0


@pytest.fixture(autouse=True)
def _await_the_examination(monkeypatch):
    monkeypatch.setattr("quorate_operations.doctor.host_checks.EXAMINE_TIMEOUT_S", 60)


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("doctor") / "c"
    provision(folder, plan_cluster(nodes=3, client_port=free_ports(403)))
    return folder


@pytest.fixture
def folder(made: Path, tmp_path: Path) -> Path:
    """A cluster that was never started."""
    return Path(shutil.copytree(made, tmp_path / "c"))


def found(check: str, folder: Path) -> dict[str, Finding]:
    """Return what one check finds wrong, the last one of each code."""
    errors = (each for each in CHECKS[check](load_target(folder)) if each.level != Level.FACT)
    return {error.code: error for error in errors}


def replace(file: Path, old: str, new: str) -> None:
    text = file.read_text()
    assert old in text
    file.write_text(text.replace(old, new))


def test_a_new_cluster_has_nothing_wrong_and_is_left_as_it_was(folder: Path) -> None:
    before = sorted((path, path.stat().st_mtime_ns) for path in folder.rglob("*"))
    report = run_checks(folder)
    assert report.ok
    assert [each.code for each in report.findings if each.level == Level.NOTE] == ["not-running"]
    assert sorted((path, path.stat().st_mtime_ns) for path in folder.rglob("*")) == before


def test_a_folder_without_a_cluster_is_refused(tmp_path: Path) -> None:
    for strange in (tmp_path, tmp_path / "nowhere"):
        with pytest.raises(LocalError):
            run_checks(strange)


def test_a_readable_key_is_reported_with_a_chmod_command(folder: Path) -> None:
    assert not found("files", folder)
    (folder / "nodes/n2/node.key").chmod(0o644)
    error = found("files", folder)["secrets-exposed"]
    assert error.where.endswith("nodes/n2/node.key")
    subprocess.run(error.todo, shell=True, check=True)  # noqa: S602  it is for the shell
    assert not found("files", folder)


@pytest.mark.parametrize("aside", ["former/n1.1", "nodes.before-0123abcd/n1"])
def test_a_log_that_was_put_aside_is_reported_with_a_command_that_keeps_its_keys(
    folder: Path, aside: str
) -> None:
    data = folder / aside / "data"
    (data / "receipts").mkdir(parents=True)
    for name in ("journal-00000000000000000001", "snapshot"):
        (data / name).touch()
    error = found("files", folder)["old-data-kept"]
    assert (error.level, error.where) == (Level.WARNING, str(data))
    subprocess.run(error.todo, shell=True, check=True)  # noqa: S602  it is for the shell
    assert not found("files", folder)
    assert (data / "receipts").exists()


def test_a_folder_in_which_others_can_write_is_named(folder: Path) -> None:
    (folder / "nodes/n1").chmod(0o777)
    assert "folder-writable" in found("files", folder)


@pytest.mark.skipif(not IS_ROOT, reason="only root can give files away")
def test_roots_files_in_a_users_folder_are_reported(folder: Path) -> None:
    for path in (folder, *folder.rglob("*")):
        os.chown(path, 1234, 1234)
    assert not found("files", folder)
    (folder / "nodes/n1/data/lock").touch()
    assert "chown -R '#1234'" in found("files", folder)["files-of-another-user"].todo


def test_a_mistake_in_settings_and_an_empty_disk_are_named(folder: Path) -> None:
    assert not found("nodes", folder)
    replace(folder / "nodes/n1/node.toml", "lab = false", "lob = false")
    shutil.copy(folder / "nodes/n1/node.key", folder / "nodes/n2/node.key")
    (folder / "nodes/n3/data/newborn.json").unlink()
    (folder / "nodes/n3/data/lost+found").mkdir()
    errors = list(CHECKS["nodes"](load_target(folder)))
    assert [(error.code, error.where) for error in errors] == [
        ("settings", "n1"),
        ("settings", "n2"),
        ("data-lost", "n3"),
    ]
    assert "lob" in errors[0].what
    assert "is not the key of" in errors[1].what
    assert errors[2].todo.endswith("--replace n3")


def test_settings_that_disagree_are_named(folder: Path) -> None:
    assert not found("settings", folder)
    settings = folder / "nodes/n1/node.toml"
    replace(settings, 'cluster_id = "', 'cluster_id = "0')
    assert "other-cluster" in found("settings", folder)
    replace(settings, 'cluster_id = "0', 'cluster_id = "')
    (folder / "nodes/n2/cluster.secret").write_text("00" * 32)
    error = found("settings", folder)["secret-differs"]
    assert error.where == "n2"
    subprocess.run(error.todo, shell=True, check=True)  # noqa: S602  it is for the shell
    assert not found("settings", folder)


def test_incomplete_list_of_nodes_is_a_problem_only_before_the_first_start(folder: Path) -> None:
    settings = folder / "nodes/n1/node.toml"
    first, *others = settings.read_text().split("[[members]]")
    settings.write_text("[[members]]".join([first, *others[:1]]))
    assert found("settings", folder)["founders-differ"].level == Level.PROBLEM
    (folder / "nodes/n1/data/newborn.json").unlink()
    assert found("settings", folder)["members-differ"].level == Level.NOTE


def test_older_settings_may_omit_a_new_member(folder: Path) -> None:
    add_node(folder, "n4", None)
    assert all(error.level == Level.NOTE for error in found("settings", folder).values())


@pytest.mark.parametrize(
    ("age_days", "code"), [(1, None), (800, "certificate-ends"), (900, "certificate-expired")]
)
def test_expiring_certificates_are_reported_in_time(
    tmp_path: Path, age_days: int, code: str | None
) -> None:
    made_at = dt.datetime.now(dt.UTC) - dt.timedelta(days=age_days)
    write_cluster(
        tmp_path / "c", generate_cluster(plan_cluster(nodes=1, client_port=7401), made_at)
    )
    for folder in (tmp_path / "c", tmp_path / "c/nodes/n1"):
        assert set(found("certificates", folder)) == ({code} if code else set())


def test_a_removed_members_certificate_is_ignored(tmp_path: Path) -> None:
    made_at = dt.datetime.now(dt.UTC) - dt.timedelta(days=900)
    write_cluster(
        tmp_path / "c", generate_cluster(plan_cluster(nodes=2, client_port=7401), made_at)
    )
    update_profile(tmp_path / "c", [Member(name="n1")])
    named = {each.where for each in CHECKS["certificates"](load_target(tmp_path / "c"))}
    assert named & {"n1", "n2"} == {"n1"}


def test_a_revoked_officer_is_a_problem_only_in_their_own_folder(folder: Path) -> None:
    now = dt.datetime.now(dt.UTC)
    hers = issue_officer(folder, "operator", "Ada Lovelace", now)
    assert not found("certificates", hers)
    revoke(folder, ["Ada Lovelace", "operator", "registrar"], now)
    assert not found("certificates", folder)
    error = found("certificates", hers)["certificate-revoked"]
    assert (error.level, error.where) == (Level.PROBLEM, "officer Ada Lovelace")


def test_a_revoked_node_is_named_with_the_command_that_renews_it(folder: Path) -> None:
    revoke(folder, ["n1"], dt.datetime.now(dt.UTC))
    assert found("certificates", folder / "nodes/n1")["certificate-revoked"].where == "n1"
    assert shell(found("certificates", folder)["certificate-revoked"].todo).returncode == 0
    assert not found("certificates", folder)


def test_the_web_certificate_is_checked_if_there_is_one(folder: Path) -> None:
    assert not found("pages", folder)
    with (folder / "web.toml").open("a") as settings:
        settings.write("certificate = 'web.pem'\n")
    assert "web.pem" in found("pages", folder)["pages-unreadable"].what
    end = dt.datetime.now(dt.UTC) - LEAF_LIFETIME + dt.timedelta(days=5)
    (folder / "web.pem").write_bytes(CertificateAuthority("ab", end).issue_node("web").certificate)
    assert found("pages", folder)["certificate-ends"].todo == "certbot renew"


def test_address_missing_from_a_nodes_certificate_is_reported(folder: Path) -> None:
    replace(folder / "cluster.toml", "127.0.0.1", "127.0.0.9")
    error = found("certificates", folder)["certificate-address"]
    assert error.todo.endswith("--node n3 --address 127.0.0.9")


def test_taken_port_and_address_of_another_machine_are_reported(folder: Path) -> None:
    assert not found("ports", folder)
    node = load_target(folder).nodes[0]
    host, _, port = str(node.settings["listen"]["client"]).rpartition(":")
    with socket.create_server((host, int(port))):
        error = found("ports", folder)["port-taken"]
        assert (error.where, error.todo) == ("n1", f"ss -ltnp 'sport = :{port}'")
        if socket.has_dualstack_ipv6():
            replace(node.config, f'client = "{host}:{port}"', f'client = "[::]:{port}"')
            assert "port-taken" in found("ports", folder), "[::] needs the IPv4 port too"
    replace(node.config, 'peer = "127.0.1.1', 'peer = "192.0.2.1')
    assert "address-missing" in found("ports", folder)


def test_low_descriptor_limit_is_only_a_warning(folder: Path) -> None:
    assert not found("limits", folder)
    done = shell(f"ulimit -n 1024; quorate doctor {folder} --json")
    assert (done.returncode, done.stderr) == (0, b"")
    reported = json.loads(done.stdout)
    assert reported["ok"]
    levels = {each["code"]: each["level"] for each in reported["findings"]}
    assert levels["descriptors"] == "warning"


@pytest.mark.skipif(not IS_ROOT, reason="only root can mount a small disk")
def test_a_disk_that_is_nearly_full_is_named(folder: Path) -> None:
    data = folder / "nodes/n2/data"
    mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=9m", "none", data], check=False)
    if mounted.returncode:
        pytest.skip("nothing can be mounted here")
    try:
        errors: Iterable[Finding] = CHECKS["disks"](load_target(folder))
        assert ("disk-full", "n2", Level.PROBLEM) in {(f.code, f.where, f.level) for f in errors}
    finally:
        subprocess.run(["umount", data], check=True)


def test_ports_and_disks_of_other_machines_are_not_checked(tmp_path: Path) -> None:
    provision(tmp_path / "c", plan_machines(["n1=192.0.2.1"], Ports()))
    patient = load_target(tmp_path / "c")
    assert patient.distributed
    assert not patient.here
    for check in ("ports", "disks", "limits", "clock"):
        assert [(f.code, f.where) for f in CHECKS[check](patient)] == [("not-checked", check)]


def test_a_wrong_ca_key_is_found_before_it_is_needed(folder: Path) -> None:
    (folder / "ca.key").write_bytes((folder / "nodes/n1/node.key").read_bytes())
    assert set(found("certificates", folder)) == {"ca-key-wrong"}
    (folder / "ca.key").unlink()  # it is best kept elsewhere
    assert not found("certificates", folder)


def test_an_interrupted_renewal_is_found_and_the_other_officer_is_used(
    folder: Path,
) -> None:
    (folder / "officers/operator.key").write_bytes((folder / "nodes/n1/node.key").read_bytes())
    assert set(found("certificates", folder)) == {"key-wrong"}
    assert set(officer_profile(CertificateStore.of(folder)).officers) == {"registrar"}


def left_out(check, folder):
    """Return the codes with which a check says that it did not look at everything."""
    findings = CHECKS[check](load_target(folder))
    return {each.code for each in findings if each.where == check and each.level == Level.FACT}


def test_checks_that_need_node_folders_are_not_fine_without_them(folder):
    shutil.rmtree(folder / "nodes")
    report = run_checks(folder)
    unseen = {"sealed", "nodes", "settings", "certificates", "pages", "ports", "disks", "limits"}
    assert not (unseen | {"clock"}) & set(report.fine)
    assert unseen <= {each.where for each in report.unchecked}


def test_checks_with_nothing_to_check_report_that(folder):
    assert left_out("clock", folder) == {"not-applicable"}
    assert left_out("pages", folder) == {"not-checked"}, "no web server was ever started"
    assert left_out("settings", folder / "nodes/n1") == {"not-checked"}
    assert left_out("settings", folder) == left_out("ports", folder) == set()


def test_each_web_server_is_asked_whether_it_takes_ballots(folder):
    answer = [200, b"ready\n"]
    paths = {"/ready", "/booth/vendor/nacl-fast.js"}

    class Ready(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(answer[0] if self.path in paths else 404)
            self.end_headers()
            self.wfile.write(answer[1])

    with HTTPServer(("127.0.0.1", 0), Ready) as server, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        up, down = (f"http://127.0.0.1:{s.getsockname()[1]}" for s in (server.socket, closed))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            (folder / "web.toml").write_text(f"entrances = {[up]}")
            assert [each.code for each in CHECKS["pages"](load_target(folder))] == ["pages-ready"]
            paths.remove("/booth/vendor/nacl-fast.js")
            assert "nacl-fast.js in the folder" in found("pages", folder)["pages-lack-library"].todo
            (folder / "web.toml").write_text(f"entrances = {[up, down]}")
            answer[:] = 503, b"no node answers\n"
            seen = {code: each.where for code, each in found("pages", folder).items()}
            assert seen == {"pages-not-ready": up, "pages-down": down}
        finally:
            server.shutdown()
