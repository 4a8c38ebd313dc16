"""Making scheduled backups.

Rule 1: a backup is made at the start, after each interval, when the forgetting counter has risen,
and when a node has a receipt key that the last backup lacks.
Rule 2: older backups are deleted, and the nodes are told, only after the new one is verified.
Rule 3: backups of unrelated clusters are never deleted. After a loss, an empty cluster may well
start beside the only copy of the real one.
Rule 4: no failure ends the schedule. The cluster's folder is read anew for each backup, so renewed
certificates and a new profile need no restart.
"""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import NoReturn

from quorate_client import AsyncClient, Client, Profile, QuorateError
from quorate_client.files.io import read_file
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_operations.backups.archive import ArchiveWriter, EncryptedKey
from quorate_operations.backups.desk import SITE_SETTINGS, desk_files, registrar_files
from quorate_operations.backups.folder import (
    INCOMING,
    StoredBackup,
    accept_incoming,
    list_backups,
    remove_unfinished,
)
from quorate_operations.backups.keys import load_recipient
from quorate_operations.backups.pruning import expired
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

POLL_S = 5.0
"""Between two looks at the cluster. A close is followed by a backup within two of them."""
RETRY_S = 15.0


@dataclass(frozen=True, slots=True)
class BackupMade:
    """A verified backup, the nodes whose receipt keys it has, and the backups that it replaced."""

    backup: StoredBackup
    receipt_keys: tuple[str, ...]
    deleted: tuple[Path, ...]
    warnings: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Scheduler:
    """Backs up the cluster whose profile is in `cluster` into `folder`."""

    cluster: Path
    folder: Path
    recipient_file: Path
    schedule: Schedule
    timeout_s: float = 30.0
    poll_s: float = POLL_S

    def prepare(self) -> None:
        """Make the folder. Raises LocalError if a file that every backup needs is unusable."""
        Profile.load(self.cluster)
        load_recipient(self.recipient_file)
        with file_errors(f"{self.folder} cannot be used as a folder of backups"):
            self.folder.mkdir(PRIVATE_FOLDER, parents=True, exist_ok=True)

    async def run(self, report: Callable[[BackupMade | QuorateError], None]) -> NoReturn:
        """Make backups until cancelled. A failure that repeats is reported once."""
        failure = ""
        while True:
            try:
                profile = Profile.load(self.cluster)
                async with AsyncClient(profile, timeout_s=self.timeout_s) as client:
                    nodes = (status := await client.cluster_status()).nodes
                    made = await self._back_up(client, profile, status)
                    failure = ""
                    report(made)
                    await self._wait_until_due(client, made.backup, _offered_keys(nodes))
            except Exception as error:  # noqa: BLE001 - rule 4
                if str(error) != failure:
                    report(error if isinstance(error, QuorateError) else QuorateError(repr(error)))
                failure = str(error)
                await asyncio.sleep(min(RETRY_S, self.schedule.every.total_seconds()))

    async def once(self) -> BackupMade:
        """Make one backup. Raises QuorateError."""
        profile = Profile.load(self.cluster)
        async with AsyncClient(profile, timeout_s=self.timeout_s) as client:
            return await self._back_up(client, profile, await client.cluster_status())

    async def _wait_until_due(
        self, client: AsyncClient, last: StoredBackup, offered: set[tuple[bytes, str]]
    ) -> None:
        every_s, since = self.schedule.every.total_seconds(), datetime.now(UTC)
        # By the wall clock, which goes on while a laptop sleeps, and may be set back.
        while 0 <= (age_s := (datetime.now(UTC) - since).total_seconds()) < every_s:
            await asyncio.sleep(min(self.poll_s, every_s - age_s))
            nodes = (await client.cluster_status()).nodes
            if any(node.forgotten > last.forgotten for node in nodes):
                await asyncio.sleep(self.poll_s)  # an erasure also changes the desk's files
                return
            if _offered_keys(nodes) - offered:
                return

    async def _back_up(
        self, client: AsyncClient, profile: Profile, status: GetClusterStatusResponse
    ) -> BackupMade:
        self.prepare()
        recipient, folder = load_recipient(self.recipient_file), self.folder
        own_ids = (status.cluster_id, profile.cluster_id, *profile.former_ids)
        all_ids = tuple(dict.fromkeys((*own_ids, *profile.restored_from)))
        with lock_folder(folder):
            remove_unfinished(folder)
            earlier = [key for key in load_schedule(folder)[1] if key.cluster_id in own_ids]
            keys = await _gather_keys(client, profile, status, earlier, str(recipient))
            with ArchiveWriter(folder / INCOMING, recipient) as writer:
                await client.stream_backup(writer)
                sha256 = writer.finish(all_ids, keys, self._officers_files(profile))
            new = accept_incoming(folder, writer.header, sha256, datetime.now(UTC))
            deleted = self._prune(new, all_ids)
            save_schedule(folder, self.schedule, keys)
        usable = [key for key in keys if key.recipient == str(recipient)]
        await client.record_backup(self.schedule.every, [key.public_key for key in usable])
        names = tuple(sorted({key.node for key in usable}))
        warnings = (*_missing_keys(status.nodes, usable), *self._missing_registrar(profile))
        return BackupMade(new, names, deleted, warnings)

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

    def _prune(self, new: StoredBackup, cluster_ids: Sequence[str]) -> tuple[Path, ...]:
        own = [each for each in list_backups(self.folder) if each.is_of(cluster_ids)]
        paths = tuple(each.path for each in expired(own, new, self.schedule.keep))
        for path in paths:
            with file_errors(f"{path} cannot be deleted"):
                path.unlink(missing_ok=True)
        return paths


def _offered_keys(nodes: Sequence[NodeStatus]) -> set[tuple[bytes, str]]:
    return {(node.receipt_key, node.backup_recipient) for node in nodes if node.backup_recipient}


async def _gather_keys(
    client: AsyncClient,
    profile: Profile,
    status: GetClusterStatusResponse,
    earlier: Sequence[EncryptedKey],
    recipient: str,
) -> list[EncryptedKey]:
    """Return the keys for a backup, by the rules in `receipt_keys`."""
    in_use = {node.name: node.receipt_key for node in status.nodes}
    fetched = (
        EncryptedKey(status.cluster_id, it.node_name, it.receipt_key, it.recipient, it.encrypted)
        for it in await client.get_receipt_keys()
        if it.recipient == recipient and in_use.get(it.node_name) == it.receipt_key
    )
    keys = merge_keys(earlier, fetched)
    if former := former_keys(keys, in_use.values()):
        named = await asyncio.to_thread(_keys_of_unfinished_elections, profile)
        return [key for key in keys if key not in former or key.public_key in named]
    return keys


def _keys_of_unfinished_elections(profile: Profile) -> set[bytes]:
    with Client(profile) as client:
        return {node.key for each in unfinished_sealed_elections(client) for node in each.nodes}


def _missing_keys(nodes: Sequence[NodeStatus], keys: Sequence[EncryptedKey]) -> Iterator[str]:
    for node in nodes:
        held = {key.public_key for key in keys if key.node == node.name}
        if node.receipt_key in held or (held and not node.reachable):
            continue
        if not node.reachable:
            why = "it does not answer"
        elif not node.HasField("forgotten"):
            why = "upgrade that node"
        else:
            why = f"it needs this {BACKUP_RECIPIENT} beside its node.toml, and an open officer port"
        yield f"the backup lacks the receipt key of {node.name}: {why}"
