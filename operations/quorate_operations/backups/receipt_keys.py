"""The nodes' receipt keys in scheduled backups, and putting them back on a new disk.

A node signs the receipts of sealed elections with its receipt key. An election's definition names
those keys, so a node on a new disk needs its old key back.

Rule 1: a node that is down keeps its key from the previous backup.
Rule 2: a node's former key stays while an unfinished sealed election names it, and is then the one
to restore. So starting a new disk without its key can be put right.
Rule 3: a data folder that has a key keeps it. A restored cluster's nodes make their own.
"""

import io
import os
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    PublicFormat,
    load_pem_private_key,
)

from quorate_client import LocalError, Profile
from quorate_client.backups.archive import Archive, EncryptedKey, read_archive
from quorate_client.backups.keys import load_identity
from quorate_client.profile import BACKUP_KEY
from quorate_common import age
from quorate_common.files.staging import PRIVATE_FOLDER, NewContent
from quorate_operations.backups.folder import DEFAULT_NAME
from quorate_operations.backups.source import Source, backups_in, read_stored
from quorate_operations.cluster_folder import (
    DATA,
    NODES,
    RECEIPT_KEY,
    RECEIPTS,
    file_errors,
    read_node_settings,
    replace_files,
)


def merge_keys(
    earlier: Iterable[EncryptedKey], fetched: Iterable[EncryptedKey]
) -> list[EncryptedKey]:
    """Return all keys in the order in which they first appeared, each in its latest form."""
    merged = {(key.node, key.public_key): key for key in (*earlier, *fetched)}
    return list(merged.values())


def former_keys(keys: Sequence[EncryptedKey], in_use: Collection[bytes]) -> list[EncryptedKey]:
    """Return the keys that their nodes have since replaced by another one of `keys`."""
    nodes_with_current_key = {key.node for key in keys if key.public_key in in_use}
    return [
        key for key in keys if key.node in nodes_with_current_key and key.public_key not in in_use
    ]


@dataclass(frozen=True, slots=True)
class KeySource:
    """Where receipt keys come from: a backup or their folder, and the key that opens it."""

    backups: Source
    key: Path

    @classmethod
    def find(cls, directory: Path, backups: Source | None, key: Path | None) -> "KeySource | None":
        """Fill in the defaults of the cluster in `directory`. Return None if it has no backups."""
        default_folder = directory.resolve().parent / DEFAULT_NAME
        is_asked_for = backups is not None or key is not None
        if not is_asked_for and not default_folder.is_dir():
            return None
        return cls(backups or default_folder, key or directory / BACKUP_KEY)

    def read(self, profile: Profile, names: Collection[str]) -> dict[str, bytes]:
        """Return the private keys (PEM) of those nodes that the backups have. Raises LocalError."""
        identity = load_identity(self.key)
        ids = (profile.cluster_id, *profile.former_ids)
        pems: dict[str, bytes] = {}
        errors: list[LocalError] = []
        for file, read in self._readers(ids).items():
            if pems.keys() >= set(names):
                break
            try:
                for key in read(identity).receipt_keys:
                    if key.node in names and key.node not in pems and key.cluster_id in ids:
                        pems[key.node] = decrypt_key(key, identity, file)
            except LocalError as error:  # an older backup may do
                errors.append(error)
        if errors and not pems:
            raise errors[0]
        return pems

    def _readers(self, ids: Collection[str]) -> dict[Path, Callable[[age.Identity], Archive]]:
        """Return a function that decrypts each of the clusters' backups, the newest first."""
        source = self.backups
        if isinstance(source, Path) and not source.is_dir():
            return {source: partial(read_archive, source)}
        return {
            backup.path: partial(read_stored, source, backup)
            for backup in backups_in(source)
            if backup.is_of(ids)
        }


def decrypt_key(key: EncryptedKey, identity: age.Identity, file: Path) -> bytes:
    """Return a private key (PEM) from the backup `file`. Raises LocalError."""
    try:
        pem = b"".join(age.decrypt(identity, io.BytesIO(key.encrypted)))
        private = load_pem_private_key(pem, None)
    except (ValueError, TypeError, UnsupportedAlgorithm):
        raise LocalError(f"{file}: this key does not open the receipt key of {key.node}") from None
    if (
        not isinstance(private, Ed25519PrivateKey)
        or private.public_key().public_bytes_raw() != key.public_key
    ):
        raise LocalError(f"{file}: {key.node} sent another key than its receipt key")
    return pem


def data_folders(directory: Path, names: Iterable[str]) -> dict[str, Path]:
    """Return the data folders of a cluster's nodes, by name. Raises LocalError."""
    folders = {name: directory / NODES / name for name in names}
    return {
        name: folder / str(read_node_settings(folder).get("data_dir", DATA))
        for name, folder in folders.items()
    }


def lacking_keys(folders: Mapping[str, Path]) -> dict[str, Path]:
    """Return those data folders that have no receipt key."""
    return {
        name: data for name, data in folders.items() if not (data / RECEIPTS / RECEIPT_KEY).exists()
    }


def key_files(pem: bytes) -> dict[str, bytes]:
    """Return a key's files in RECEIPTS: the node's note that a copy exists, and the key itself."""
    private = load_pem_private_key(pem, None)
    public = private.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
    return {f"exported-{public.hex()[:16]}": b"", RECEIPT_KEY: pem}


def install_keys(keys: Mapping[str, bytes], folders: Mapping[str, Path]) -> list[str]:
    """Give keys to the data folders that have none. Return the nodes' names. Raises LocalError."""
    targets = {name: data for name, data in lacking_keys(folders).items() if name in keys}
    for name, data in targets.items():
        _make_private_folder(data)
        _make_private_folder(data / RECEIPTS)
        files = [
            NewContent(data / RECEIPTS / file_name, content, secret=True)
            for file_name, content in key_files(keys[name]).items()
        ]
        replace_files(files)
    return list(targets)


def _make_private_folder(folder: Path) -> None:
    """Make a folder. Root gives it to the owner of its parent, so that the node can use it."""
    with file_errors(f"{folder} cannot be made"):
        folder.mkdir(PRIVATE_FOLDER, exist_ok=True)
        if os.geteuid() == 0:
            owner = folder.parent.stat()
            os.chown(folder, owner.st_uid, owner.st_gid, follow_symlinks=False)
