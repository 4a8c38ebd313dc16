"""Backups and keys that are damaged, foreign or mismatched are refused."""

import hashlib
import io
import json
import zipfile
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from quorate_client import LocalError
from quorate_client.backups.archive import (
    MANIFEST,
    ArchiveEncoder,
    EncryptedKey,
    pack_files,
    read_archive,
    unpack_files,
)
from quorate_client.backups.keys import load_recipient
from quorate_common import age
from quorate_operations.backups import copier
from quorate_operations.backups.folder import StoredBackup
from quorate_operations.backups.keys import ensure_backup_key
from quorate_operations.backups.off_site import upload
from quorate_operations.backups.receipt_keys import KeySource, decrypt_key
from quorate_operations.backups.schedule import Schedule
from quorate_operations.backups.source import open_backup
from quorate_operations.provision import plan_cluster, provision
from quorate_proto.v1.backup_pb2 import BackupHeader

KEY = age.Identity.generate()
OTHER_KEY = age.Identity.generate()
OURS = "a" * 32
FORMER = "b" * 32
FILE = Path("some.zip.age")


def backup_name(day, cluster_id=OURS, content=b"intact", flags=""):
    checksum = hashlib.sha256(content).hexdigest()[:16]
    return f"quorate-{day}T000000Z-{cluster_id[:8]}-0{flags}-{checksum}.zip.age"


class RemoteInMemory:
    """Stands in for `Rclone`."""

    target = "the target"

    def __init__(self):
        self.files = {}

    async def list(self):
        return {name: len(content) for name, content in self.files.items()}

    async def write(self, name, content):
        self.files[name] = content

    async def read(self, name, size):
        return self.files[name][:size]

    async def rename(self, name, new_name, _size):
        self.files[new_name] = self.files.pop(name)

    async def delete(self, *names):
        for name in names:
            del self.files[name]


@pytest.fixture
def remote(monkeypatch):
    remote = RemoteInMemory()
    monkeypatch.setattr(copier, "Rclone", lambda *_, **__: remote)
    return remote


async def copy_off_site(folder, interim=None, **view):
    sources = copier.Sources(interim)
    await copier.Copier(None, folder, Schedule(), "1").run_round(
        copier.ClusterView((OURS,), **view), sources
    )


def test_a_stream_without_its_header_makes_no_archive():
    with ArchiveEncoder(KEY.recipient) as encoder, pytest.raises(LocalError, match="its header"):
        encoder.add(b"state")


def test_a_header_without_a_cluster_id_gets_no_name():
    header = BackupHeader(node_name="n1", cluster_id="../../..")
    with pytest.raises(LocalError, match="without a valid cluster id"):
        StoredBackup.named(Path(), header, "0" * 64, datetime.now(UTC), interim=False)


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ([(MANIFEST, json.dumps({"version": 2}).encode())], "made by a newer version"),
        ([("notes.txt", b"")], "not a backup that"),
    ],
)
def test_an_archive_of_an_unknown_format_is_refused(files, message):
    with pytest.raises(LocalError, match=message):
        read_archive(FILE, KEY, pack_files(files, KEY.recipient))


def test_an_archive_with_a_compressed_entry_is_not_expanded():
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("desk/large", bytes(1000))
    with pytest.raises(LocalError, match="not a backup that"):
        unpack_files(FILE, KEY, age.encrypt(KEY.recipient, packed.getvalue()))


def test_a_private_key_is_not_taken_for_the_public_one(tmp_path):
    (tmp_path / "backup.pub").write_bytes(KEY.written)
    with pytest.raises(LocalError, match=r"name the cluster's backup\.pub"):
        load_recipient(tmp_path / "backup.pub")


def test_a_public_key_of_another_pair_is_not_given_to_the_nodes(tmp_path):
    cluster = tmp_path / "cluster"
    provision(cluster, plan_cluster(nodes=1, client_port=7401, lab=True))
    (cluster / "backup.pub").write_bytes(OTHER_KEY.recipient.written)
    with pytest.raises(LocalError, match="is not the public key of"):
        ensure_backup_key(cluster)


@pytest.mark.parametrize(
    ("opening_key", "message"),
    [(OTHER_KEY, "does not open the receipt key of n1"), (KEY, "n1 sent another key")],
    ids=["another backup key", "another receipt key"],
)
def test_a_receipt_key_must_decrypt_and_match_its_public_key(opening_key, message):
    pem = Ed25519PrivateKey.generate().private_bytes(
        Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()
    )
    key = EncryptedKey(OURS, "n1", bytes(32), str(KEY.recipient), age.encrypt(KEY.recipient, pem))
    with pytest.raises(LocalError, match=message):
        decrypt_key(key, opening_key, FILE)


def test_damaged_backups_are_not_reported_as_lacking_a_receipt_key(tmp_path):
    (tmp_path / backup_name("20200101")).write_bytes(b"damaged")
    (tmp_path / "backup.key").write_bytes(KEY.written)
    profile = SimpleNamespace(cluster_id=OURS, former_ids=())
    with pytest.raises(LocalError, match="is damaged"):
        KeySource(tmp_path, tmp_path / "backup.key").read(profile, ["n1"])


@pytest.mark.parametrize(
    ("older_cluster", "message"),
    [(OURS, "name the one before it instead"), (FORMER, "backups of several clusters")],
)
def test_an_older_backup_never_silently_replaces_a_damaged_one(tmp_path, older_cluster, message):
    (tmp_path / backup_name("20200101", older_cluster)).write_bytes(b"intact")
    (tmp_path / backup_name("20200102")).write_bytes(b"damaged")
    with pytest.raises(LocalError, match=message):
        open_backup(tmp_path, KEY)


async def test_an_upload_that_reads_back_differently_gets_no_name(remote):
    async def write_too_much(name, content):
        remote.files[name] = content + b"!"

    remote.write = write_too_much
    with pytest.raises(LocalError, match="read back differs"):
        await upload(remote, "backup", b"content", "1")
    assert "backup" not in remote.files


async def test_a_damaged_local_backup_does_not_reach_the_target(tmp_path, remote):
    (tmp_path / backup_name("20200101")).write_bytes(b"damaged")
    with pytest.raises(LocalError, match="is damaged"):
        await copy_off_site(tmp_path)
    assert not remote.files


@pytest.mark.usefixtures("remote")
async def test_a_copy_that_is_dated_in_the_future_is_reported(tmp_path):
    async def interim():
        return StoredBackup.parse(Path(backup_name("29990101", flags="-interim"))), b"intact"

    with pytest.raises(LocalError, match="dated in the future"):
        await copy_off_site(tmp_path, interim, is_backup_failing=True)


async def test_an_open_election_is_not_copied_beside_that_of_the_running_original(tmp_path, remote):
    ours = backup_name("20200101", flags="-open")
    theirs = f"quorate-{datetime.now(UTC):%Y%m%dT%H%M%SZ}-{FORMER[:8]}-0-open-{'0' * 16}.zip.age"
    (tmp_path / ours).write_bytes(b"intact")
    remote.files = {ours: b"intact", theirs: b"theirs"}
    with pytest.raises(LocalError, match="still copies its open election"):
        await copy_off_site(tmp_path, restored_from=(FORMER,))
    assert list(remote.files) == [theirs]
