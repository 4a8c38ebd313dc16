"""Copying to real SFTP and WebDAV servers, and reading from them."""

import asyncio
import hashlib
import re
import shutil
import socket
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_cli.main import main
from quorate_client import LocalError
from quorate_client.backups.archive import ArchiveEncoder, pack_files
from quorate_common import age
from quorate_operations.backups import rclone
from quorate_operations.backups.copier import ClusterView, Copier, Sources
from quorate_operations.backups.folder import StoredBackup
from quorate_operations.backups.off_site import OffSiteFolder, check_target
from quorate_operations.backups.schedule import Schedule
from quorate_operations.backups.source import open_backup, with_desk
from quorate_operations.backups.target import ENVIRONMENT, Target
from quorate_operations.start import change_off_site
from quorate_proto.v1.backup_pb2 import BackupHeader
from support.services.off_site import sftp_server, webdav_server
from support.services.storage_stand_in import Bucket

pytestmark = pytest.mark.long

OURS, FORMER, OTHER = "a" * 32, "b" * 32, "c" * 32
IDENTITY = age.Identity.generate()
DAY = 24 * 60


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    with webdav_server(tmp_path_factory.mktemp("webdav")) as server:
        yield server


@pytest.fixture
def server(running):
    shutil.rmtree(running.root, ignore_errors=True)
    return running


def store(folder, minutes_ago=0, cluster=OURS, *, is_open=False):
    """Write a backup of a cluster that was restored from FORMER."""
    with ArchiveEncoder(IDENTITY.recipient) as encoder:
        encoder.begin(BackupHeader(cluster_id=cluster, plain_election_open=is_open))
        encoder.add(b"the state")
        encoder.finish([cluster, FORMER], [], [])
    made = datetime.now(UTC) - timedelta(minutes=minutes_ago)
    checksum = hashlib.sha256(encoder.content).hexdigest()
    path = StoredBackup.named(folder, encoder.header, checksum, made, interim=False).path
    folder.mkdir(exist_ok=True)
    path.write_bytes(encoder.content)
    return path


def copy(server, folder, desk=None, **facts):
    copier = Copier(Target.parse(server.url), folder, Schedule(), "me")
    view = ClusterView((OURS,), (FORMER,), **facts)
    return asyncio.run(copier.run_round(view, Sources(None, desk)))


def names(*paths):
    return {path.name for path in paths}


def test_pruning_deletes_only_its_own_old_backups_and_unfinished_uploads(server, tmp_path):
    old, new = store(server.root, 40 * DAY), store(tmp_path)
    (server.root / f".{old.name}.me.part").write_text("torn")
    (server.root / f".{old.name}.me.upload").write_text("torn")
    (server.root / "notes.txt").write_text("the operator's")
    foreign = [store(server.root, 50 * DAY, each) for each in (OTHER, FORMER)]
    old.rename(old.with_name(f".{old.name}.dead.part"))
    assert copy(server, tmp_path).deleted == 1
    assert names(*server.root.iterdir()) == {"notes.txt", *names(new, *foreign)}

    earlier = store(server.root, 8 * DAY)  # it has run for a week, and its predecessor has not
    store(server.root, 36 * DAY)
    assert copy(server, tmp_path) is None
    assert names(*server.root.iterdir()) == {"notes.txt", *names(new, earlier, foreign[0])}


def test_trial_restore_copies_no_open_election_while_the_original_does(server, tmp_path):
    store(server.root, 3, is_open=True)
    store(tmp_path, 2, is_open=True)
    original = store(server.root, 1, FORMER, is_open=True)
    with pytest.raises(LocalError, match="restored from still copies"):
        copy(server, tmp_path)
    assert list(server.root.iterdir()) == [original]


@pytest.mark.parametrize(
    ("is_settled", "silent_minutes", "stays"), [(True, 9, False), (False, 9, True), (True, 1, True)]
)
def test_a_settled_restore_deletes_the_lost_clusters_open_election(
    server, tmp_path, is_settled, silent_minutes, stays
):
    closed, own = store(server.root, 60, FORMER), store(tmp_path, is_open=True)
    former = store(server.root, silent_minutes, FORMER, is_open=True)
    copy(server, tmp_path, is_restore_settled=is_settled)
    assert former.exists() == stays
    assert names(*server.root.iterdir()) - {former.name} == names(closed, own)


def test_a_damaged_local_backup_is_not_copied(server, tmp_path):
    store(tmp_path).write_bytes(b"rotten")
    with pytest.raises(LocalError, match="is damaged"):
        copy(server, tmp_path)
    assert not list(server.root.iterdir())


def test_a_restore_names_the_backup_before_a_damaged_one_and_does_not_pick_a_trial(server):
    target, before, newest = Target.parse(server.url), store(server.root, 9), store(server.root)
    store(server.root, 20, FORMER)
    assert open_backup(OffSiteFolder(target), IDENTITY).backup.path.name == newest.name
    lived_on = store(server.root, 5, FORMER)
    with pytest.raises(LocalError, match=f"several clusters.*off-site/{lived_on.name}"):
        open_backup(OffSiteFolder(target), IDENTITY)
    newest.write_bytes(newest.read_bytes()[:-1])
    with pytest.raises(LocalError, match=f"damaged; .*: off-site/{before.name}"):
        open_backup(OffSiteFolder(target), IDENTITY)
    assert open_backup(OffSiteFolder(target, before.name), IDENTITY)


def test_the_desks_files_outlive_the_copy_that_another_server_replaces(server, tmp_path):
    files = {"desk/letters.csv": b"the codes"}
    store(tmp_path / "desk", 3, is_open=True)
    store(server.root, 2, is_open=True)  # the other server was quicker
    copy(server, tmp_path / "desk", lambda: pack_files(files.items(), IDENTITY.recipient))
    newest = store(tmp_path / "other", is_open=True)
    copy(server, tmp_path / "other")
    assert names(*server.root.glob("*-open-*")) == {newest.name}
    source = OffSiteFolder(Target.parse(server.url))
    assert with_desk(open_backup(source, IDENTITY), source, IDENTITY, b"").files == files


def test_sftp_takes_a_password_or_a_key_and_refuses_a_new_host_key(tmp_path):
    key, form = Ed25519PrivateKey.generate(), serialization.PrivateFormat.OpenSSH
    private = key.private_bytes(serialization.Encoding.PEM, form, serialization.NoEncryption())
    (tmp_path / "key").write_bytes(private)
    (tmp_path / "key.pub").write_bytes(
        key.public_key().public_bytes(
            serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH
        )
    )
    with sftp_server(tmp_path / "sftp", f"--authorized-keys={tmp_path}/key.pub") as server:
        backup = store(tmp_path / "backups")
        copy(server, tmp_path / "backups")
        by_key = Target.parse(f"sftp://club@127.0.0.1:{server.port}/~/backups?key={tmp_path}/key")
        check_target(by_key, tmp_path / "backups")
        assert [each.read_bytes() for each in server.root.iterdir()] == [backup.read_bytes()]
        server.stop()
        shutil.rmtree(tmp_path / "sftp/.cache")
        server.start()
        with pytest.raises(LocalError, match=r"host key has changed.*\.off-site/host-key"):
            copy(server, tmp_path / "backups")
        shutil.rmtree(tmp_path / "backups")
        with pytest.raises(LocalError, match="cannot be made"):
            copy(server, tmp_path / "backups")
        assert not (tmp_path / "backups").exists()


def test_a_silent_target_and_a_missing_rclone_are_named(server, tmp_path, monkeypatch):
    monkeypatch.setattr(rclone, "DEADLINE_S", 0.5)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = f"s3+http://me:pw@127.0.0.1:{silent.getsockname()[1]}/club"
        with pytest.raises(LocalError, match="it does not answer"):
            check_target(Target.parse(url), tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(LocalError, match="install the package rclone"):
        check_target(Target.parse(server.url), tmp_path)


def test_the_check_of_a_target_makes_missing_folders_and_leaves_no_file(server, tmp_path):
    check_target(Target.parse(f"{server.url}/my club/votes"), tmp_path)
    assert not list((server.root / "my club/votes").iterdir())


def test_no_name_has_an_ending_that_nextcloud_forbids(tmp_path):
    with webdav_server(tmp_path / "webdav", "-v") as server:
        store(tmp_path / "backups")
        copy(server, tmp_path / "backups")
    log = (tmp_path / "webdav/log").read_text()
    assert "PUT" in log
    assert not re.search(r"\.(file)?part\b", log)


def test_r2_takes_backups_although_it_serves_no_versions(tmp_path):
    with Bucket(unknown=("versionId", "versions", "versioning")) as r2:
        check_target(Target.parse(r2.url), tmp_path)
        store(tmp_path, 2, is_open=True)
        copy(r2, tmp_path)
        newest = store(tmp_path, is_open=True)
        copy(r2, tmp_path)
    assert r2.files == {newest.name: newest.read_bytes()}


@pytest.mark.parametrize("unknown", ["versions", "versioning"])
def test_the_check_finds_a_bucket_that_keeps_what_is_deleted(unknown, monkeypatch, capsys):
    for keeps in (False, True):
        with Bucket(keeps_versions=keeps, unknown=[unknown]) as bucket:
            monkeypatch.setenv(ENVIRONMENT, bucket.url)
            assert main(["backups", "check-target"]) == (LocalError.exit_code if keeps else 0)
        assert ("Turn off" in capsys.readouterr().err) == keeps


def test_start_takes_a_versioned_bucket_only_if_its_url_accepts_that(tmp_path):
    remembered = []
    workspace = SimpleNamespace(
        cluster=tmp_path, backups=tmp_path, off_site=str, set_off_site=remembered.append
    )
    with Bucket(keeps_versions=True) as bucket:
        with pytest.raises(LocalError, match=r"old versions.*\?versioned=yes"):
            change_off_site(workspace, bucket.url)
        accepted = bucket.url + ("&" if "?" in bucket.url else "?") + "versioned=yes"
        change_off_site(workspace, accepted)
    assert remembered == [accepted]


def test_own_remote_takes_the_option_for_versions_after_its_folder():
    target = Target.parse("rclone:b2:club/votes?versioned=yes")
    assert (target.path, target.may_keep_versions) == ("b2:club/votes", True)


def test_a_round_logs_in_eight_times_however_much_it_prunes(tmp_path):
    with sftp_server(tmp_path / "sftp", "-v") as server:
        for minutes in range(2, 8):
            store(server.root, minutes, is_open=True)
        store(tmp_path / "backups", is_open=True)
        assert copy(server, tmp_path / "backups", lambda: b"the desk's files").deleted == 6
    assert len(list(server.root.iterdir())) == 2
    assert (tmp_path / "sftp/log").read_text().count("SSH login from") == 8
