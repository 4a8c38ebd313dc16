"""Making one scheduled backup.

Rule 1: older backups are deleted, and the nodes are told, only after the new one is verified.
Rule 2: backups of unrelated clusters are never deleted. After a loss, an empty cluster may well
start beside the only copy of the real one.
"""

import asyncio
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from quorate_client import AsyncClient, Client, Profile, QuorateError
from quorate_client.files.io import read_file
from quorate_common import age
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_operations.backups.archive import (
    ArchiveEncoder,
    ArchiveWriter,
    EncryptedKey,
    pack_files,
)
from quorate_operations.backups.desk import SITE_SETTINGS, desk_files, registrar_files
from quorate_operations.backups.folder import (
    INCOMING,
    StoredBackup,
    accept_incoming,
    list_backups,
    remove_unfinished,
)
from quorate_operations.backups.keys import load_recipient
from quorate_operations.backups.off_site import LABEL
from quorate_operations.backups.pruning import expired, inherited
from quorate_operations.backups.receipt_keys import former_keys, merge_keys
from quorate_operations.backups.schedule import Schedule, load_schedule, save_schedule
from quorate_operations.cluster_folder import (
    BACKUP_RECIPIENT,
    WEB_SETTINGS,
    file_errors,
    lock_folder,
)
from quorate_operations.pki.inventory import unfinished_sealed_elections
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus

SETTLED_TIMEOUT_S = 2.0
"""Without a majority there is no answer, and the backup must not wait for one."""


@dataclass(frozen=True, slots=True)
class BackupMade:
    """A verified backup, the nodes whose receipt keys it has, and the backups that it replaced."""

    backup: StoredBackup
    receipt_keys: tuple[str, ...]
    deleted: tuple[Path, ...]
    warnings: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Connection:
    """A client, the profile that it was made from, and the cluster's recent status."""

    client: AsyncClient
    profile: Profile
    status: GetClusterStatusResponse

    @property
    def own_ids(self) -> tuple[str, ...]:
        """The cluster's id, and then those from before a recovery."""
        ids = (self.status.cluster_id, self.profile.cluster_id, *self.profile.former_ids)
        return tuple(dict.fromkeys(ids))

    @property
    def restored_from(self) -> tuple[str, ...]:
        """The ids of the clusters from whose backups it descends."""
        return tuple(each for each in self.profile.restored_from if each not in self.own_ids)

    async def members(self) -> Sequence[NodeStatus]:
        """Return each member's own report. One that is cut off still hands out its key."""
        return (await self.client.survey_nodes(self.status)).nodes

    async def is_restore_settled(self) -> bool:
        """Return whether it was restored, and no restore is known to wait for the officers."""
        with suppress(QuorateError, TimeoutError):
            async with asyncio.timeout(SETTLED_TIMEOUT_S):
                return bool(self.restored_from) and not await self.client.list_restores()
        return False


@dataclass(frozen=True, slots=True)
class BackupMaker:
    """Backs up the cluster whose profile is in `cluster` into `folder`."""

    cluster: Path
    folder: Path
    recipient_file: Path
    schedule: Schedule

    def prepare(self) -> None:
        """Make the folder. Raises LocalError if a file that every backup needs is unusable."""
        Profile.load(self.cluster)
        load_recipient(self.recipient_file)
        with file_errors(f"{self.folder} cannot be used as a folder of backups"):
            self.folder.mkdir(PRIVATE_FOLDER, parents=True, exist_ok=True)

    async def back_up(self, cluster: Connection) -> BackupMade:
        """Add a backup to the folder, and prune it. Raises QuorateError."""
        self.prepare()
        recipient = load_recipient(self.recipient_file)
        folder = self.folder
        is_settled = await cluster.is_restore_settled()
        nodes = await cluster.members()
        with lock_folder(folder):
            remove_unfinished(folder)
            keys = await self._gather_keys(cluster, nodes, recipient)
            with ArchiveWriter(folder / INCOMING, recipient) as writer:
                sha256 = await self._fill(writer, cluster, keys)
            new = accept_incoming(folder, writer.header, sha256, datetime.now(UTC))
            deleted = self._prune(new, cluster, is_settled=is_settled)
            save_schedule(folder, self.schedule, keys)
        usable = [key for key in keys if key.recipient == str(recipient)]
        await cluster.client.record_backup(self.schedule.every, [key.public_key for key in usable])
        names = tuple(sorted({key.node for key in usable}))
        lacking = _missing_keys(nodes, usable)
        return BackupMade(
            new, names, deleted, (*lacking, *self._missing_registrar(cluster.profile))
        )

    async def make_interim(self, cluster: Connection) -> tuple[StoredBackup, bytes]:
        """Return a backup and its content, without writing to a disk. Raises QuorateError."""
        recipient = load_recipient(self.recipient_file)
        now = datetime.now(UTC)
        keys = await self._gather_keys(cluster, await cluster.members(), recipient)
        with ArchiveEncoder(recipient) as encoder:
            sha256 = await self._fill(encoder, cluster, keys)
        backup = StoredBackup.named(LABEL, encoder.header, sha256, now, interim=True)
        return backup, bytes(encoder.content)

    def pack_desk(self, profile: Profile) -> bytes:
        """Return an archive with only the desk's files. Raises LocalError."""
        return pack_files(self._officers_files(profile), load_recipient(self.recipient_file))

    async def _fill(
        self, encoder: ArchiveEncoder, cluster: Connection, keys: Sequence[EncryptedKey]
    ) -> str:
        await cluster.client.stream_backup(encoder)
        ids = (*cluster.own_ids, *cluster.restored_from)
        return encoder.finish(ids, keys, self._officers_files(cluster.profile))

    async def _gather_keys(
        self, cluster: Connection, nodes: Sequence[NodeStatus], recipient: age.Recipient
    ) -> list[EncryptedKey]:
        """Return the keys for a backup, by the rules in `receipt_keys`."""
        cluster_id = cluster.status.cluster_id
        in_use = {node.name: node.receipt_key for node in nodes}
        earlier = [it for it in load_schedule(self.folder)[1] if it.cluster_id in cluster.own_ids]
        fetched = (
            EncryptedKey(cluster_id, it.node_name, it.receipt_key, it.recipient, it.encrypted)
            for it in await cluster.client.get_receipt_keys()
            if it.recipient == str(recipient) and in_use.get(it.node_name) == it.receipt_key
        )
        keys = merge_keys(earlier, fetched)
        if former := former_keys(keys, in_use.values()):
            named = await asyncio.to_thread(_keys_of_unfinished_elections, cluster.profile)
            return [key for key in keys if key not in former or key.public_key in named]
        return keys

    def _desk_profile(self, own: Profile) -> Profile:
        cluster = self.schedule.desk_cluster
        return own if cluster is None else Profile.load(cluster)

    def _officers_files(self, profile: Profile) -> Iterator[tuple[str, bytes]]:
        if self.schedule.desk_folder is not None:
            yield from desk_files(self.schedule.desk_folder)
            yield from registrar_files(self._desk_profile(profile))
            if (self.cluster / WEB_SETTINGS).is_file():
                yield SITE_SETTINGS, read_file(self.cluster / WEB_SETTINGS)

    def _missing_registrar(self, profile: Profile) -> Iterator[str]:
        is_expected = self.schedule.desk_folder is not None and not profile.lab
        if is_expected and not any(registrar_files(self._desk_profile(profile))):
            yield "the backup lacks the registrar's key; name its folder with --desk-cluster"

    def _prune(
        self, new: StoredBackup, cluster: Connection, *, is_settled: bool
    ) -> tuple[Path, ...]:
        backups = list_backups(self.folder)
        own = [each for each in backups if each.is_of(cluster.own_ids)]
        former = [each for each in backups if each.is_of(cluster.restored_from)]
        since = min([new, *own]).made
        own += inherited(former, since, new.made, self.schedule, is_settled=is_settled)
        paths = tuple(each.path for each in expired(own, new, self.schedule.keep))
        for path in paths:
            with file_errors(f"{path} cannot be deleted"):
                path.unlink(missing_ok=True)
        return paths


def _keys_of_unfinished_elections(profile: Profile) -> set[bytes]:
    with Client(profile) as client:
        return {node.key for each in unfinished_sealed_elections(client) for node in each.nodes}


def _missing_keys(nodes: Sequence[NodeStatus], keys: Sequence[EncryptedKey]) -> Iterator[str]:
    for node in nodes:
        held = {key.public_key for key in keys if key.node == node.name}
        known_key = node.receipt_key or node.last_receipt_key
        if known_key in held or (held and not known_key):
            continue
        if not node.reachable:
            why = "it does not answer"
        elif not node.HasField("forgotten"):
            why = "upgrade that node"
        else:
            why = f"it needs this {BACKUP_RECIPIENT} beside its node.toml, and an open officer port"
        yield f"the backup lacks the receipt key of {node.name}: {why}"
