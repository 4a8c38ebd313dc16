"""What the doctor finds in a folder, each flaw made for real; no node runs."""

import datetime as dt
import json
import os
import shutil
import socket
import subprocess
from collections.abc import Iterable
from pathlib import Path

import pytest

from quorate_client.errors import LocalError
from quorate_operations.certificates.issuing import issue_officer
from quorate_operations.certificates.nodes import as_an_officer
from quorate_operations.certificates.places import Places
from quorate_operations.certificates.revoking import revoke
from quorate_operations.doctor import CHECKS, Finding, Level, examine
from quorate_operations.doctor.patient import admit
from quorate_operations.joining import add_node
from quorate_operations.members.following import follow
from quorate_operations.provision import Ports, plan_cluster, plan_machines, provision
from quorate_operations.provision.certificates import LEAF_LIFE, Authority
from quorate_operations.provision.folder import write_cluster
from quorate_operations.provision.layout import lay_out
from quorate_proto.v1.members_pb2 import Member
from support.cluster import free_ports
from support.terminal import shell

IS_ROOT = os.geteuid() == 0


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("doctor") / "c"
    provision(folder, plan_cluster(nodes=3, client_port=free_ports(400)))
    return folder


@pytest.fixture
def folder(made: Path, tmp_path: Path) -> Path:
    """A cluster that was never started."""
    return Path(shutil.copytree(made, tmp_path / "c"))


def found(check: str, folder: Path) -> dict[str, Finding]:
    """Return what one check finds wrong, the last one of each code."""
    flaws = (each for each in CHECKS[check](admit(folder)) if each.level != Level.FACT)
    return {flaw.code: flaw for flaw in flaws}


def replace(file: Path, old: str, new: str) -> None:
    text = file.read_text()
    assert old in text
    file.write_text(text.replace(old, new))


def test_a_new_cluster_has_nothing_wrong_and_is_left_as_it_was(folder: Path) -> None:
    before = sorted((path, path.stat().st_mtime_ns) for path in folder.rglob("*"))
    report = examine(folder)
    assert report.well
    assert [each.code for each in report.findings if each.level == Level.NOTE] == ["not-running"]
    assert sorted((path, path.stat().st_mtime_ns) for path in folder.rglob("*")) == before


def test_what_is_no_cluster_is_refused(tmp_path: Path) -> None:
    for strange in (tmp_path, tmp_path / "nowhere"):
        with pytest.raises(LocalError):
            examine(strange)


def test_a_key_that_others_can_read_is_named_with_the_command_that_hides_it(folder: Path) -> None:
    assert not found("files", folder)
    (folder / "nodes/n2/node.key").chmod(0o644)
    flaw = found("files", folder)["secrets-exposed"]
    assert flaw.where.endswith("nodes/n2/node.key")
    subprocess.run(flaw.todo, shell=True, check=True)  # noqa: S602  it is for the shell
    assert not found("files", folder)


def test_a_folder_in_which_others_can_write_is_named(folder: Path) -> None:
    (folder / "nodes/n1").chmod(0o777)
    assert "folder-writable" in found("files", folder)


@pytest.mark.skipif(not IS_ROOT, reason="only root can give files away")
def test_what_root_has_left_in_a_users_folder_is_named(folder: Path) -> None:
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
    flaws = list(CHECKS["nodes"](admit(folder)))
    assert [(flaw.code, flaw.where) for flaw in flaws] == [
        ("settings", "n1"),
        ("settings", "n2"),
        ("data-lost", "n3"),
    ]
    assert "lob" in flaws[0].what
    assert "is not the key of" in flaws[1].what
    assert flaws[2].todo.endswith("--replace n3")


def test_settings_that_disagree_are_named(folder: Path) -> None:
    assert not found("settings", folder)
    settings = folder / "nodes/n1/node.toml"
    replace(settings, 'cluster_id = "', 'cluster_id = "0')
    assert "other-cluster" in found("settings", folder)
    replace(settings, 'cluster_id = "0', 'cluster_id = "')
    (folder / "nodes/n2/cluster.secret").write_text("00" * 32)
    flaw = found("settings", folder)["secret-differs"]
    assert flaw.where == "n2"
    subprocess.run(flaw.todo, shell=True, check=True)  # noqa: S602  it is for the shell
    assert not found("settings", folder)


def test_a_shortened_list_of_members_matters_before_the_first_start_alone(folder: Path) -> None:
    settings = folder / "nodes/n1/node.toml"
    first, *others = settings.read_text().split("[[members]]")
    settings.write_text("[[members]]".join([first, *others[:1]]))
    assert found("settings", folder)["founders-differ"].level == Level.PROBLEM
    (folder / "nodes/n1/data/newborn.json").unlink()
    assert found("settings", folder)["members-differ"].level == Level.NOTE


def test_nobody_minds_that_older_nodes_do_not_list_a_new_one(folder: Path) -> None:
    add_node(folder, "n4", None)
    assert all(flaw.level == Level.NOTE for flaw in found("settings", folder).values())


@pytest.mark.parametrize(
    ("age_days", "code"), [(1, None), (800, "certificate-ends"), (900, "certificate-expired")]
)
def test_certificates_that_end_are_named_in_time(
    tmp_path: Path, age_days: int, code: str | None
) -> None:
    made_at = dt.datetime.now(dt.UTC) - dt.timedelta(days=age_days)
    write_cluster(tmp_path / "c", lay_out(plan_cluster(nodes=1, client_port=7401), made_at))
    for folder in (tmp_path / "c", tmp_path / "c/nodes/n1"):
        assert set(found("certificates", folder)) == ({code} if code else set())


def test_nobody_minds_the_certificate_of_a_member_that_was_removed(tmp_path: Path) -> None:
    made_at = dt.datetime.now(dt.UTC) - dt.timedelta(days=900)
    write_cluster(tmp_path / "c", lay_out(plan_cluster(nodes=2, client_port=7401), made_at))
    follow(tmp_path / "c", [Member(name="n1")])
    named = {each.where for each in CHECKS["certificates"](admit(tmp_path / "c"))}
    assert named & {"n1", "n2"} == {"n1"}


def test_a_revoked_officer_is_a_problem_in_her_own_folder_alone(folder: Path) -> None:
    now = dt.datetime.now(dt.UTC)
    hers = issue_officer(folder, "operator", "Ada Lovelace", now)
    assert not found("certificates", hers)
    revoke(folder, ["Ada Lovelace", "operator", "registrar"], now)
    assert not found("certificates", folder)
    flaw = found("certificates", hers)["certificate-revoked"]
    assert (flaw.level, flaw.where) == (Level.PROBLEM, "officer Ada Lovelace")


def test_a_revoked_node_is_named_with_the_command_that_renews_it(folder: Path) -> None:
    revoke(folder, ["n1"], dt.datetime.now(dt.UTC))
    assert found("certificates", folder / "nodes/n1")["certificate-revoked"].where == "n1"
    assert shell(found("certificates", folder)["certificate-revoked"].todo).returncode == 0
    assert not found("certificates", folder)


def test_the_certificate_of_the_pages_is_looked_at_if_they_have_one(folder: Path) -> None:
    assert not found("pages", folder)
    with (folder / "web.toml").open("a") as settings:
        settings.write("certificate = 'web.pem'\n")
    assert "web.pem" in found("pages", folder)["pages-unreadable"].what
    end = dt.datetime.now(dt.UTC) - LEAF_LIFE + dt.timedelta(days=5)
    (folder / "web.pem").write_bytes(Authority("ab", end).node("web").certificate)
    assert found("pages", folder)["certificate-ends"].todo == "certbot renew"


def test_an_address_that_a_certificate_does_not_name_is_named(folder: Path) -> None:
    replace(folder / "cluster.toml", "127.0.0.1", "127.0.0.9")
    flaw = found("certificates", folder)["certificate-address"]
    assert flaw.todo.endswith("--node n3 --address 127.0.0.9")


def test_a_port_that_is_taken_and_an_address_that_is_not_here_are_named(folder: Path) -> None:
    assert not found("ports", folder)
    node = admit(folder).nodes[0]
    host, _, port = str(node.settings["listen"]["client"]).rpartition(":")
    with socket.create_server((host, int(port))):
        flaw = found("ports", folder)["port-taken"]
        assert (flaw.where, flaw.todo) == ("n1", f"ss -ltnp 'sport = :{port}'")
    replace(node.config, 'peer = "127.0.1.1', 'peer = "192.0.2.1')
    assert "address-missing" in found("ports", folder)


def test_a_low_limit_of_descriptors_is_named_and_is_no_reason_to_fail(folder: Path) -> None:
    assert not found("limits", folder)
    done = shell(f"ulimit -n 1024; quorate doctor {folder} --json")
    assert (done.returncode, done.stderr) == (0, b"")
    told = json.loads(done.stdout)
    assert told["ok"]
    levels = {each["code"]: each["level"] for each in told["findings"]}
    assert levels["descriptors"] == "warning"


@pytest.mark.skipif(not IS_ROOT, reason="only root can mount a small disk")
def test_a_disk_that_is_nearly_full_is_named(folder: Path) -> None:
    data = folder / "nodes/n2/data"
    mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=9m", "none", data], check=False)
    if mounted.returncode:
        pytest.skip("nothing can be mounted here")
    try:
        flaws: Iterable[Finding] = CHECKS["disks"](admit(folder))
        assert ("disk-full", "n2", Level.PROBLEM) in {(f.code, f.where, f.level) for f in flaws}
    finally:
        subprocess.run(["umount", data], check=True)


def test_ports_and_disks_of_other_machines_are_not_looked_for_here(tmp_path: Path) -> None:
    provision(tmp_path / "c", plan_machines(["n1=192.0.2.1"], Ports()))
    patient = admit(tmp_path / "c")
    assert patient.apart
    assert not patient.here
    assert not [*CHECKS["ports"](patient), *CHECKS["disks"](patient), *CHECKS["limits"](patient)]


def test_a_ca_key_that_does_not_fit_is_found_before_it_is_needed(folder: Path) -> None:
    (folder / "ca.key").write_bytes((folder / "nodes/n1/node.key").read_bytes())
    assert set(found("certificates", folder)) == {"ca-key-wrong"}
    (folder / "ca.key").unlink()  # it is best kept elsewhere
    assert not found("certificates", folder)


def test_a_renewal_that_was_cut_off_is_found_and_the_other_officer_is_still_heard(
    folder: Path,
) -> None:
    (folder / "officers/operator.key").write_bytes((folder / "nodes/n1/node.key").read_bytes())
    assert set(found("certificates", folder)) == {"key-wrong"}
    assert set(as_an_officer(Places.of(folder)).officers) == {"registrar"}
