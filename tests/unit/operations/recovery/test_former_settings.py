"""A restored cluster keeps the old one's settings, as far as they can be known."""

import json
import tomllib
from pathlib import Path

import pytest

from quorate_client import Backup
from quorate_client.backups.archive import Archive
from quorate_operations.provision import plan_cluster, provision
from quorate_operations.recovery.former_settings import FormerSettings
from quorate_operations.server.install import _settings_in_backup
from quorate_proto.v1.backup_pb2 import BackupHeader


def archive_of(cluster_id="old", **contents):
    return Archive(Backup(Path("b"), BackupHeader(cluster_id=cluster_id), 0, b"", 0), **contents)


def cluster_without_course_login(folder):
    cluster_id = provision(folder, plan_cluster(nodes=1, client_port=7401)).cluster_id
    file = folder / "nodes/n1/node.toml"
    file.write_text("course_login = false\n" + file.read_text())
    return cluster_id


def test_node_keeps_its_namesakes_settings_and_no_identity_or_path():
    nodes = {
        "n1": {"name": "n1", "data_dir": "/old", "max_clock_offset_s": 0.5, "log_format": "json"},
        "n2": {"name": "n2", "data_dir": "/old", "course_login": False, "log_format": "json"},
    }
    former = FormerSettings.gather(archive_of(node_settings=nodes), [])
    shared = {"course_login": False, "log_format": "json"}
    assert former.for_node("n1") == shared | {"max_clock_offset_s": 0.5}
    assert former.for_node("other") == shared


def test_old_folder_has_the_settings_that_a_backup_lacks(tmp_path):
    cluster_id = cluster_without_course_login(tmp_path / "old")
    former = FormerSettings.gather(archive_of(cluster_id), [tmp_path / "gone", tmp_path / "old"])
    assert former.for_node("n2") == {"course_login": False}


def test_folder_of_another_cluster_is_not_read(tmp_path):
    cluster_without_course_login(tmp_path / "other")
    former = FormerSettings.gather(archive_of(), [tmp_path / "other"])
    assert (former.for_node("n1"), former.had_portal) == ({}, None)


def test_site_keeps_its_limits_and_its_portal_off_at_a_new_address():
    old = b'listen = "127.0.0.1:1"\nportal = false\n[limits]\nconnections = 9\n'
    former = FormerSettings.gather(archive_of(files={"site/web.toml": old}), [])
    kept = tomllib.loads(former.for_site(b'listen = "127.0.0.1:2"').decode())
    assert kept == {"listen": "127.0.0.1:2", "portal": False, "limits": {"connections": 9}}
    assert former.had_portal is False


@pytest.mark.parametrize("domain", ["vote.example.org", "other.example.org"])
def test_server_takes_later_changes_from_the_backup_and_no_name_of_another_site(domain):
    changed = {"quorate_portal": False, "quorate_backup_keep": "7d", "quorate_certificate_days": 30}
    names = {"quorate_domain": "vote.example.org", "quorate_portal_domain": ""}
    record = json.dumps({"settings": changed | names | {"quorate_command": "/bin/false"}})
    former = FormerSettings.gather(archive_of(files={"site/server.json": record.encode()}), [])
    expected = changed | names if domain == "vote.example.org" else changed
    assert _settings_in_backup(former.server, domain) == expected
