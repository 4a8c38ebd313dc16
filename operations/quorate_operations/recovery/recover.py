"""Recreating a cluster under a new id, from one surviving disk or from a backup.

`recover_cluster` uses one disk, after a majority of disks was lost:

Rule 1: the new id fences the lost disks: one that reappears belongs to another cluster. The CA
stays, so voters' keys, certificates and profiles stay valid. Officers sign for the new id, so their
profiles get it and keep the former ones.
Rule 2: nothing is deleted. The nodes' folders are moved aside, and new ones are renamed into place.
A failure before that changes nothing.
Rule 3: every node starts from the same state, including the one whose disk it came from.
Rule 4: if acknowledged changes may be lost, desks report it as a restore to that disk's last write.
During an upgrade they do not, since the older nodes could not read that state.

`restore` uses a backup. The new cluster has the same roll, elections and results, but its own id,
CA and secret. Its nodes never talk to the old ones, and no voter's signature or token is valid in
both. For sealed elections that were under way, see `sealed`.
"""

import json
import os
import secrets
import shutil
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from hashlib import file_digest, sha256
from pathlib import Path

from quorate_client import Backup, Client, LocalError, Profile
from quorate_client.files.io import read_file, read_toml
from quorate_common import age
from quorate_common.data_format import LATEST_FORMAT
from quorate_common.files.parsing import decode_text, parse_toml
from quorate_common.files.reading import REVOCATION_LIST_LIMIT
from quorate_common.files.staging import NewContent, staging_folder
from quorate_common.files.writing import LOST_AND_FOUND, sync_folder
from quorate_operations.backups.desk import files_to_restore, write_desk
from quorate_operations.backups.keys import load_identity
from quorate_operations.backups.source import Source, open_backup, with_desk
from quorate_operations.cluster_folder import (
    ARCHIVES,
    BOOTSTRAP_MARKER,
    NODES,
    PROFILE,
    RECEIPTS,
    RECORDS,
    SETTINGS,
    replace_files,
    to_toml,
)
from quorate_operations.pki.ca import Identity
from quorate_operations.pki.revoke import merged_crls
from quorate_operations.pki.store import REVOKED
from quorate_operations.processes.process_table import contents_command
from quorate_operations.provision import InitialState, NewCluster, Plan, check_target, provision
from quorate_operations.provision.layout import initial_state_name
from quorate_operations.recovery.amendment import applied, new_batch, note_restore
from quorate_operations.recovery.former_keys import FormerKeys
from quorate_operations.recovery.inspect import (
    BACKUP_SUFFIX,
    Disk,
    MemberAddress,
    StateDifference,
    StateSummary,
    Survey,
    compare,
    parse_summary,
    record_left_out,
    run_node_command,
    summarize_backup,
)
from quorate_operations.recovery.sealed import SealedRestore
from quorate_operations.supervisor.before_start import exclusive_run
from quorate_operations.workspace import restored_web_settings


@dataclass(frozen=True, slots=True)
class Recovered:
    """The result of a recovery."""

    cluster_id: str
    aside: Path
    """The path to which the old node folders were moved."""
    officers: tuple[Path, ...]
    """The new profiles of named officers. Those who copied their folders need them."""


def recover_cluster(directory: Path, found: Survey) -> Recovered:
    """Recreate the cluster in `directory` from the best disk.

    Raises LocalError, and then changes nothing.
    """
    directory = directory.absolute()
    cluster_id = secrets.token_hex(16)
    aside = directory / f"{NODES}{BACKUP_SUFFIX}{cluster_id[:8]}"
    try:
        with exclusive_run(directory), staging_folder(directory, "recovery") as staging:
            profiles = _profiles(directory, found, cluster_id)
            others = record_left_out(directory, [disk.name for disk in found.initial_members])
            _prepare(staging, directory, found, cluster_id)
            _swap(staging, directory, aside, [*others, *profiles])
    except OSError as error:
        raise LocalError(f"{error.filename or directory}: {error.strerror or error}") from error
    return Recovered(cluster_id, aside, tuple(each.path for each in profiles[1:]))


def _prepare(staging: Path, directory: Path, found: Survey, cluster_id: str) -> None:
    """Create and sync the nodes' new folders in `staging`."""
    state = staging / "state"
    output = run_node_command(contents_command(found.best.data, state))
    if (output["index"], output["term"]) != (found.best.index, found.best.term):
        raise LocalError(f"{found.best.data} has changed meanwhile: run the command again")
    held = found.best.contents
    if found.may_lose_data and held and held.newest_time and held.takes_restores:
        note_restore(batch := new_batch(), held.newest_time)
        state.write_bytes(applied(batch, state.read_bytes()))
    with state.open("rb") as file:
        digest = file_digest(file, "sha256").digest()
    name = initial_state_name(found.best.index, found.best.term, digest)
    records = staging / RECORDS
    copy_records(found, records)
    revoked = merged_crls(directory)
    for disk in found.initial_members:
        old = directory / NODES / disk.name
        new = staging / NODES / disk.name
        left_out = shutil.ignore_patterns(disk.data.name, LOST_AND_FOUND)
        shutil.copytree(old, new, symlinks=True, ignore=left_out)
        _rewrite(new / SETTINGS, found, cluster_id)
        if revoked:
            replace_files([NewContent(new / REVOKED, revoked)])
        data = new / disk.data.name
        data.mkdir(0o700)
        os.link(state, data / name)  # one shared copy; each node unlinks its own
        (data / RECORDS).mkdir(0o700)
        for record in records.iterdir():
            os.link(record, data / RECORDS / record.name)  # shared too
        if (disk.data / RECEIPTS).is_dir():  # a node must remember what it signed
            shutil.copytree(disk.data / RECEIPTS, data / RECEIPTS)
        marker = {
            "cluster_id": cluster_id,
            "name": disk.name,
            "members": sorted(each.name for each in found.initial_members),
            "format": LATEST_FORMAT,
            "begins_with": name,
        }
        (data / BOOTSTRAP_MARKER).write_text(json.dumps(marker), "utf-8")
    if os.geteuid() == 0:
        owner = directory.stat()
        for path in (staging / NODES, *(staging / NODES).rglob("*")):
            os.chown(path, owner.st_uid, owner.st_gid, follow_symlinks=False)
    os.sync()  # before the renames: a power cut must leave no empty file behind them


def copy_records(found: Survey, folder: Path) -> None:
    """Merge the files of sealed elections from all disks, since each disk may lack some."""
    folder.mkdir(0o700)
    for disk in (found.best, *found.disks):
        for file in (disk.data / RECORDS).glob("*"):
            if not (folder / file.name).exists() and _is_intact(file):
                shutil.copy2(file, folder)


def _is_intact(file: Path) -> bool:
    """Return whether a file's name is its hash. A node's `.note` files are not checked."""
    with file.open("rb") as stream:
        return file.suffix == ".note" or file_digest(stream, "sha256").hexdigest() == file.name


def _rewrite(file: Path, found: Survey, cluster_id: str) -> None:
    """Write the new cluster id and the current members into a node's settings."""
    settings = decode_text(read_file(file)).replace(found.cluster_id, cluster_id)
    members = [dict(disk.addresses) for disk in found.initial_members]
    table = parse_toml(settings)
    if table.get("members") != members:
        settings = to_toml({**table, "members": members}).decode()
    file.write_text(settings, "utf-8")


def _profiles(directory: Path, found: Survey, cluster_id: str) -> list[NewContent]:
    """Return the client profiles with the new id and members, the cluster's own first."""
    own = Profile.load(directory)
    ids = {"cluster_id": cluster_id, "former_ids": [*own.former_ids, own.cluster_id]}
    profiles: list[NewContent] = []
    for path in (directory / PROFILE, *sorted(directory.glob(f"officers/*/{PROFILE}"))):
        Profile.load(path)  # validates it
        table = read_toml(path)
        known = {node["name"]: node for node in table["nodes"]}  # as this client reaches them
        nodes = [
            _profile_entry(disk, known.get(disk.name), found) for disk in found.initial_members
        ]
        profiles.append(NewContent(path, to_toml({**table, **ids, "nodes": nodes})))
    return profiles


def _profile_entry(disk: Disk, known: Mapping[str, str] | None, found: Survey) -> Mapping[str, str]:
    """Return a member's profile entry, updated only if it has an address from before a move."""
    own = disk.for_clients
    if known is None:
        return own
    earlier = {entry for each in found.disks for entry in each.configured_addresses}
    has_moved = (
        known["client"] != own["client"] and MemberAddress(disk.name, known["client"]) in earlier
    )
    return {**known, **own} if has_moved else known


def _swap(staging: Path, directory: Path, aside: Path, files: Sequence[NewContent]) -> None:
    """Move the old node folders aside, and put the new folders and `files` in place."""
    present = [file.path for file in files if file.path.exists()]
    former = [NewContent(path, read_file(path, limit=REVOCATION_LIST_LIMIT)) for path in present]
    made = [file.path for file in files if not file.path.exists()]
    replace_files(files)
    try:
        (directory / NODES).rename(aside)
        try:
            (staging / NODES).rename(directory / NODES)
        except BaseException:
            aside.rename(directory / NODES)
            raise
    except BaseException:
        replace_files(former)
        for path in made:
            path.unlink()
        raise
    if (directory / ARCHIVES).exists():  # they hold the old cluster's node folders
        (directory / ARCHIVES).rename(aside / ARCHIVES)
    sync_folder(directory)


@dataclass(frozen=True, slots=True)
class Restored:
    """The new cluster, its backup, and a summary of the restored state."""

    cluster: NewCluster
    backup: Backup
    contents: StateSummary
    desk_files: int = 0
    """The number of the desk's files that were restored."""
    has_desk: bool = False
    """Whether the backup has any."""
    annulled: tuple[str, ...] = ()
    """The names of the sealed elections that were under way, and are annulled now."""
    held: tuple[str, ...] = ()
    """Those with a signed board, which wait for an officer's statement."""
    uncountable: tuple[str, ...] = ()
    """Those of `held` that are not counted yet, and lack the keys for that."""
    open_until: datetime | None = None
    """The earliest end of the plain elections that were open, if they got more time."""

    @property
    def extended(self) -> tuple[str, ...]:
        """The names of the plain elections whose end has moved to `open_until`."""
        return self._ending_before(self.open_until) if self.open_until else ()

    @property
    def cut_short(self) -> tuple[str, ...]:
        """Those that have ended since the backup, and so close with only its ballots."""
        return () if self.open_until else self._ending_before(datetime.now(UTC))

    def _ending_before(self, moment: datetime) -> tuple[str, ...]:
        made = self.backup.header.made_time.ToDatetime(UTC)
        return tuple(
            each.name
            for each in self.contents.open_elections
            if made < each.end_time < moment
            and not each.is_meetings
            and each.name not in self.contents.unfinished_sealed
        )

    @property
    def to_annul(self) -> tuple[str, ...]:
        """The names of those that were under way, and that the registrar must still annul."""
        settled = {*self.annulled, *self.held}
        return tuple(name for name in self.contents.unfinished_sealed if name not in settled)


def restore(  # noqa: PLR0913 - one argument per option
    file: Source,
    directory: Path,
    plan: Plan,
    *,
    key: Path | None = None,
    desk_folder: Path | None = None,
    registrar: Path | None = None,
    planned: bool = False,
    more_time: timedelta | None = None,
) -> Restored:
    """Create the cluster of `plan` in `directory` from a backup, or the newest in a folder.

    `key` opens scheduled backups, and becomes the new cluster's. The desk's files go to
    `desk_folder`. `registrar` is a folder with the old registrar's key, if the backup lacks it.
    Desks report the restore, unless it is `planned` and so loses nothing. Otherwise, open plain
    elections stay open for at least `more_time` from now.

    Raises LocalError, and creates no cluster, if the backup is damaged or from a newer version, or
    a folder is unusable.
    """
    is_workspace = desk_folder is not None and directory.absolute().parent == desk_folder.absolute()
    if not is_workspace:
        check_target(directory.absolute())  # fail before reading the backup
    identity = None if key is None else load_identity(key)
    archive = open_backup(file, identity)
    backup = archive.backup
    header = archive.backup.header
    contents = summarize_backup(backup)
    desk = with_desk(archive, file, identity, contents.recovery_key)
    files = dict[Path, bytes]()
    keys = FormerKeys.of_backups([archive, desk or archive], identity)
    if registrar is not None:
        keys = FormerKeys.of_registrar(registrar) + keys
    identity = identity or age.Identity.generate()
    sealed = SealedRestore(backup, contents, keys, identity, [node.name for node in plan.nodes])
    initial_state = InitialState(
        index=header.index,
        term=header.term,
        sha256=backup.sha256,
        state=b"".join(backup.state()),
        files=tuple(backup.files()),
        authorities=header.authorities,
        restored_from=archive.cluster_ids,
        backup_key=identity,
        web_settings=restored_web_settings(desk.files, plan) if desk and is_workspace else None,
    )
    if desk_folder is not None:  # first, since this step can be repeated
        if desk_folder.absolute().is_relative_to(directory.absolute()):
            raise LocalError(f"the desk's folder must lie outside {directory}")
        files = files_to_restore(desk.files if desk else {}, desk_folder, with_registrar=False)
        write_desk(files, desk_folder)
    remaining = set(contents.unfinished_sealed)
    open_until = None if planned or not more_time else _whole_minute(more_time)

    def amend(initial: InitialState, registrar: Identity | None) -> InitialState:
        batch = new_batch()
        if not planned:
            note_restore(batch, header.made_time.ToDatetime(UTC), open_until)
        keys = sealed.add_commands(batch, registrar)
        state = applied(batch, initial.state)
        if remaining.difference(sealed.held):
            after = parse_summary(run_node_command(contents_command(), [state]))
            remaining.intersection_update(after.unfinished_sealed)  # if the audit log is full
        return replace(initial, state=state, sha256=sha256(state).digest(), keys=keys)

    cluster = provision(directory, plan, initial_state, amend)
    annulled = tuple(name for name in contents.unfinished_sealed if name not in remaining)
    return Restored(
        cluster,
        backup,
        contents,
        len(files),
        desk is not None,
        annulled,
        sealed.held,
        sealed.uncountable,
        open_until,
    )


def _whole_minute(from_now: timedelta) -> datetime:
    """Return the first whole minute that is at least so far ahead."""
    return (datetime.now(UTC) + from_now + timedelta(minutes=1)).replace(second=0, microsecond=0)


def changes_since(backup: Backup, contents: StateSummary, profile: Profile) -> StateDifference:
    """Ask the running cluster what it has that a backup lacks.

    Raises LocalError if it is a different cluster, and the errors of `Client.backup`.
    """
    backup_id = backup.header.cluster_id
    if profile.cluster_id and backup_id not in (profile.cluster_id, *profile.former_ids):
        raise LocalError(
            f"{backup.path} is a backup of another cluster ({backup_id}) than the one to compare it"
            f" with ({profile.cluster_id})"
        )
    with tempfile.TemporaryDirectory() as scratch, Client(profile) as client:
        now = client.backup(Path(scratch) / "now.backup")
        running = now.header.cluster_id  # differs if the endpoints were given by hand
        if backup_id not in (running, *profile.former_ids):
            raise LocalError(f"{backup.path} is a backup of another cluster than the one that runs")
        return compare(contents, summarize_backup(now))
