"""`quorate backups` and the commands that read its files, without a cluster."""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import NoEncryption

from quorate_cli.main import main
from quorate_client import LocalError, Profile
from quorate_client.backups.archive import ArchiveWriter, EncryptedKey, read_archive
from quorate_client.backups.keys import load_identity, load_recipient
from quorate_common import age
from quorate_node.sealed import receipt_key
from quorate_operations.backups.folder import INCOMING, accept_incoming, list_backups
from quorate_operations.members.new_node import add_node
from quorate_operations.provision import plan_cluster, provision
from quorate_proto.v1.backup_pb2 import BackupHeader

BACKUPS, KEY = Path("backups"), "cluster/backup.key"
RECEIPT_KEY = Ed25519PrivateKey.generate()


@pytest.fixture(autouse=True)
def cluster(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    provision(Path("cluster"), plan_cluster(nodes=1, client_port=22901))
    BACKUPS.mkdir()


@pytest.fixture
def quorate(capsys):
    def run(line, status=0):
        assert main(line.split()) == status, capsys.readouterr()
        return "".join(capsys.readouterr())

    return run


def store(*, hours_ago=0, cluster_id=None, checksum=None):
    """Write a backup with the receipt key of n1, after an attempt that broke off."""
    cluster_id = cluster_id or Profile.load("cluster").cluster_id
    recipient = load_recipient(Path("cluster/backup.pub"))
    encrypted = age.encrypt(recipient, receipt_key.to_pem(RECEIPT_KEY, NoEncryption()))
    public = RECEIPT_KEY.public_key().public_bytes_raw()
    with ArchiveWriter(BACKUPS / INCOMING, recipient) as writer:
        for state in (b"broken off" * 10_000, b"the state"):
            writer.begin(BackupHeader(cluster_id=cluster_id))
            writer.add(state)
        key = EncryptedKey(cluster_id, "n1", public, str(recipient), encrypted)
        written = writer.finish([cluster_id], [key], [])
    made = datetime.now(UTC) - timedelta(hours=hours_ago)
    return accept_incoming(BACKUPS, writer.header, checksum or written, made).path


def test_a_backup_has_only_the_last_attempt_and_no_plaintext():
    file = store()
    assert list(BACKUPS.iterdir()) == [file]
    assert b"the state" not in file.read_bytes()
    assert list(read_archive(file, load_identity(Path(KEY))).backup.state()) == [b"the state"]


def test_backup_that_reads_back_differently_is_rejected():
    with pytest.raises(LocalError, match="read back differs"):
        store(checksum="0" * 64)
    assert not list_backups(BACKUPS)


def test_the_check_fails_if_the_last_backup_is_missing_old_or_damaged(quorate):
    assert "has no backup" in quorate("backups check backups", 1)
    old = store(hours_ago=3)
    assert "the last backup is 3h" in quorate("backups check backups", 1)
    quorate("backups check backups --max-age 4h")
    store()
    assert "2 backups intact" in quorate("backups check backups")
    assert len(json.loads(quorate("backups list backups --json"))["backups"]) == 2
    old.write_bytes(old.read_bytes()[:-1])
    assert f"{old} is damaged" in quorate("backups check backups", 1)
    quorate("backups check backups --latest")
    Path("other.key").write_bytes(age.Identity.generate().written)
    assert "another key" in quorate("backups check backups --latest --key other.key", 1)


def test_a_restore_needs_the_key_and_does_not_guess_between_clusters(quorate):
    assert "has no scheduled backup" in quorate(f"restore backups new --key {KEY}", 6)
    file = store(hours_ago=1)
    Path(KEY).rename("kept.key")
    assert "with --key" in quorate(f"restore {file} new", 6)
    assert "with --key" in quorate(f"backup {file} --check", 6)
    Path("kept.key").rename(KEY)
    assert "not a file with one private key" in quorate(
        f"restore {file} new --key cluster/ca.key", 6
    )
    ahead = store(hours_ago=-1)
    assert f"{ahead} is dated in the future" in quorate(f"restore backups new --key {KEY}", 6)
    ahead.unlink()
    store(cluster_id="e" * 32)
    assert "several clusters" in quorate(f"restore backups new --key {KEY}", 6)
    assert not Path("new").exists()


def test_a_replaced_disk_gets_its_receipt_key_without_a_flag(quorate, monkeypatch):
    async def run_up(*_, **__):
        return None

    monkeypatch.setattr("quorate_cli.commands.cluster.run_up", run_up)
    store(cluster_id="e" * 32)
    assert "no receipt key of n1" in quorate("up cluster --replace n1 --backups backups", 6)
    store(hours_ago=2)
    store(hours_ago=1).write_bytes(b"damaged")
    Path(KEY).rename("safe.key")
    assert "name the cluster's backup.key with --key" in quorate("up cluster --replace n1")
    Path("safe.key").rename(KEY)
    assert "n1 has its receipt key again" in quorate("up cluster --replace n1")
    restored = receipt_key.load_or_create_key(Path("cluster/nodes/n1/data"))
    assert restored.private_bytes_raw() == RECEIPT_KEY.private_bytes_raw()
    public = restored.public_key().public_bytes_raw()
    assert receipt_key.was_exported(Path("cluster/nodes/n1/data"), public), "or the doctor warns"


def test_an_older_cluster_gets_a_key_pair_once_and_new_members_get_its_public_key(quorate):
    for file in list(Path("cluster").rglob("backup.*")):
        file.unlink()
    assert "backups keygen" in quorate("backups run backups", 6)
    quorate("backups keygen")
    recipient = load_identity(Path(KEY)).recipient
    Path(KEY).rename("safe.key")
    assert "in place" in quorate("backups keygen")
    add_node(Path("cluster"), "n2")
    assert [load_recipient(each) for each in Path().rglob("backup.pub")] == [recipient] * 3


@pytest.mark.parametrize("flags", ["--every 0s", "--every 32d", "--keep x", "--desk-cluster c"])
def test_wrong_options_are_refused(quorate, flags):
    assert flags.split()[0] in quorate(f"backups run backups {flags}", 2)
