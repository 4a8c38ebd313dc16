"""The Ed25519 key with which a node signs receipts and attestations.

Unlike the TLS key it is never renewed, because definitions name it for as long as their elections
last. It survives a lost disk only in a scheduled backup, or if the operator has exported it.
"""

import logging
import os
from pathlib import Path

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption,
    Encoding,
    KeySerializationEncryption,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
)

from quorate_common.files.reading import read_bytes
from quorate_node.errors import SetupError, setup_error, setup_errors
from quorate_replication.storage.disk import OsDisk, read_whole, replace_file

log = logging.getLogger(__name__)

FOLDER = "receipts"
"""The subfolder of the data folder with the key and the signed log."""
NAME = "key.pem"
"""The name of the key's file in that folder."""
MAX_KEY_BYTES = 4096


def receipts_dir(data_dir: Path) -> Path:
    """Return the receipts folder, creating it if necessary. Raises SetupError."""
    folder = data_dir / FOLDER
    with setup_errors(f"cannot make {folder}"):
        if not folder.is_dir():
            folder.mkdir(mode=0o700)
            OsDisk(data_dir).sync_folder()
    return folder


def load_or_create_key(data_dir: Path) -> Ed25519PrivateKey:
    """Return the node's key, generating it on the first start. Raises SetupError."""
    folder = receipts_dir(data_dir)
    with setup_errors(f"cannot use {folder / NAME}"):
        if NAME not in OsDisk(folder).names():
            save_key(data_dir, Ed25519PrivateKey.generate())
            log.info(
                "this node has a new receipt key: keep a copy in case its disk is lost"
                " (quorate backups run, or quorate node export-receipt-key)"
            )
    return load_key(data_dir)


def load_key(data_dir: Path) -> Ed25519PrivateKey:
    """Return the key of a node that has started. Raises SetupError."""
    disk = OsDisk(data_dir / FOLDER)
    try:
        return from_pem(read_whole(disk, NAME, MAX_KEY_BYTES), None, f"{disk.path}/{NAME}")
    except (OSError, ValueError) as error:
        raise setup_error(f"cannot use {disk.path}/{NAME}: {error}", error) from None


def load_restored_keys(data_dir: Path) -> list[Ed25519PrivateKey]:
    """Return the old cluster's keys that `quorate restore` gave this node. Raises SetupError."""
    files = sorted((data_dir / FOLDER).glob("restored-*.pem"))
    with setup_errors(f"cannot read the keys in {data_dir / FOLDER}"):
        return [from_pem(read_bytes(file, MAX_KEY_BYTES), None, str(file)) for file in files]


def has_key(data_dir: Path) -> bool:
    """Return whether a data folder has a key for receipts."""
    return (data_dir / FOLDER / NAME).exists()


def save_key(data_dir: Path, key: Ed25519PrivateKey) -> None:
    """Write a key durably into a data folder. Raises OSError."""
    folder = receipts_dir(data_dir)
    replace_file(OsDisk(folder), NAME, to_pem(key, NoEncryption()))


def mark_exported(data_dir: Path, public_key: bytes) -> None:
    """Record that a copy of this key exists outside the data folder. Raises OSError."""
    marker = _export_marker(data_dir, public_key)
    marker.touch(0o600)
    if os.geteuid() == 0:  # leave no file of root's in another user's folder
        owner = marker.parent.stat()
        os.chown(marker, owner.st_uid, owner.st_gid, follow_symlinks=False)


def was_exported(data_dir: Path, public_key: bytes) -> bool:
    """Return whether `mark_exported` was called for this key."""
    return os.path.lexists(_export_marker(data_dir, public_key))


def _export_marker(data_dir: Path, public_key: bytes) -> Path:
    """Return the path of the empty file whose existence says that this key was exported."""
    return data_dir / FOLDER / f"exported-{public_key.hex()[:16]}"


def to_pem(key: Ed25519PrivateKey, encryption: KeySerializationEncryption) -> bytes:
    """Return a key as PEM."""
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, encryption)


def to_encrypted_pem(key: Ed25519PrivateKey, passphrase: str) -> bytes:
    """Return a key as PEM, encrypted with the passphrase."""
    return to_pem(key, BestAvailableEncryption(passphrase.encode()))


def from_pem(pem: bytes, passphrase: str | None, source: str) -> Ed25519PrivateKey:
    """Return the key in a PEM file. Raises SetupError, whose message begins with `source`."""
    password = None if passphrase is None else passphrase.encode()
    try:
        key = load_pem_private_key(pem, password)
    except TypeError:  # a password for an unencrypted key, or none for an encrypted one
        raise SetupError(
            f"{source}: the key must be encrypted for an import, and unencrypted in the data folder"
        ) from None
    except (ValueError, UnsupportedAlgorithm):
        passphrase_hint = "" if passphrase is None else ", or the passphrase is wrong"
        raise SetupError(f"{source}: not a readable receipt key{passphrase_hint}") from None
    if not isinstance(key, Ed25519PrivateKey):
        raise SetupError(f"{source}: not a receipt key (Ed25519)")
    return key
