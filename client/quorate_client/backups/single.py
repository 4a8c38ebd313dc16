"""A backup under a name that its user chose. It is the same archive as a scheduled one.

Rule 1: it is encrypted to the `backup.pub` beside the profile. A profile without one, such as a
        named operator's, uses the key on which the nodes agree.
Rule 2: it replaces only an older backup of the same cluster. A recovered cluster counts as the
        same, despite its new id. An encrypted file that cannot be opened here is not replaced,
        since it may be another cluster's.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from pathlib import Path

from quorate_client.backups.archive import (
    ArchiveWriter,
    EncryptedKey,
    is_encrypted,
    read_archive,
    reported_settings,
)
from quorate_client.backups.cluster_files import registrar_files, site_files
from quorate_client.backups.keys import load_identity, load_recipient
from quorate_client.errors import LocalError
from quorate_client.files.backup import Backup, read_backup
from quorate_client.profile import BACKUP_KEY, BACKUP_RECIPIENT, Profile
from quorate_common import age
from quorate_proto.v1.backup_pb2 import GetReceiptKeyResponse


def write_backup(
    backup: Backup,
    profile: Profile,
    offers: Sequence[GetReceiptKeyResponse],
    files: Iterable[tuple[str, bytes]],
) -> Backup:
    """Write a backup from memory to its path, with the nodes' `offers` and further `files`.

    Returns it with its `receipt_keys`. Raises LocalError.
    """
    cluster_id = backup.header.cluster_id
    own_ids = (cluster_id, *profile.former_ids)
    _check_same_cluster(backup.path, profile, own_ids)
    recipient = _choose_recipient(profile, offers)
    keys = [
        EncryptedKey.of(cluster_id, offer) for offer in offers if offer.recipient == str(recipient)
    ]
    with ArchiveWriter(backup.path, recipient) as writer:
        writer.begin(backup.header)
        for chunk in backup.state():
            writer.add(chunk)
        for chunk in backup.packed_files():
            writer.add_files(chunk)
        writer.finish(
            (*own_ids, *profile.restored_from),
            keys,
            (*files, *registrar_files(profile), *site_files(profile)),
            reported_settings(offers),
        )
    return replace(backup, receipt_keys=tuple(key.node for key in keys))


def _choose_recipient(profile: Profile, offers: Sequence[GetReceiptKeyResponse]) -> age.Recipient:
    """Return the public key to encrypt to (rule 1)."""
    if profile.folder is not None and (profile.folder / BACKUP_RECIPIENT).exists():
        return load_recipient(profile.folder / BACKUP_RECIPIENT)
    recipients = {offer.recipient for offer in offers}
    if len(recipients) != 1 or "" in recipients:
        raise LocalError(
            f"a backup is encrypted to {BACKUP_RECIPIENT}, which the cluster's folder lacks; run"
            " `quorate backups keygen` in the folder that `quorate init` made, and use that folder"
        )
    return age.Recipient.parse(recipients.pop().encode())


def _check_same_cluster(path: Path, profile: Profile, own_ids: Collection[str]) -> None:
    """Raise LocalError if `path` is a backup, and is not known to be this cluster's (rule 2)."""
    if not path.is_file() or not path.stat().st_size:
        return
    advice = "choose another name, or remove it"
    try:
        old_id = _read_older(path, profile).header.cluster_id
    except LocalError as error:
        if not is_encrypted(path):  # a damaged backup is of no use to any cluster
            return
        raise LocalError(
            f"{path}: already exists, and cannot be read to see whose backup it is; {advice}"
        ) from error
    if old_id not in own_ids:
        raise LocalError(f"{path}: exists and is a backup of another cluster, {old_id}; {advice}")


def _read_older(path: Path, profile: Profile) -> Backup:
    if is_encrypted(path) and profile.folder is not None:
        return read_archive(path, load_identity(profile.folder / BACKUP_KEY)).backup
    return read_backup(path)
