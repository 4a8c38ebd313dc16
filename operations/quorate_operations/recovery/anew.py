"""A cluster that goes on from one disk, with a new id, after a majority of its disks was lost.

Rule 1: the new id keeps what was lost out: a disk that turns up again belongs to another cluster.
The CA stays, so voters' keys, certificates and profiles stay good. Officers sign for the new id:
their profiles get it, and remember the former ones.
Rule 2: nothing is deleted. The nodes' folders are put aside as they are, and new ones take their
place by a rename. Whatever goes wrong before that changes nothing.
Rule 3: every node begins with the same state, the one whose disk it was, too.
"""

import json
import os
import secrets
import shutil
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from hashlib import file_digest
from pathlib import Path

from quorate_client.errors import LocalError
from quorate_client.profile import Profile
from quorate_operations.certificates.revoking import REVOKED, all_revoked
from quorate_operations.processes import contents_command
from quorate_operations.provision.folder import sync_folder
from quorate_operations.provision.layout import (
    FORMAT,
    NEWBORN,
    PROFILE,
    RECEIPTS,
    RECORDS,
    beginning_name,
    to_toml,
)
from quorate_operations.provision.replacing import NewContent, replace_files
from quorate_operations.provision.scratch import scratch
from quorate_operations.recovery.contents import run_node_command
from quorate_operations.recovery.disks import ASIDE, NODES, SETTINGS, Disk
from quorate_operations.recovery.found import Survey
from quorate_operations.recovery.silence import Door
from quorate_operations.recovery.trust import of_those_left_out
from quorate_operations.up.lock import only_one

ARCHIVES = "archives"


@dataclass(frozen=True, slots=True)
class Recovered:
    """What was done."""

    cluster_id: str
    aside: Path
    """Where the nodes' folders are as they were."""
    officers: tuple[Path, ...]
    """The new profiles of officers who have folders of their own: who took hers away needs it."""


def begin_anew(directory: Path, found: Survey) -> Recovered:
    """Let the cluster in `directory` begin anew from the best disk.

    Raises LocalError; then everything is as it was.
    """
    directory = directory.absolute()
    cluster_id = secrets.token_hex(16)
    aside = directory / f"{NODES}{ASIDE}{cluster_id[:8]}"
    try:
        with only_one(directory), scratch(directory, "recovery") as staging:
            profiles = _profiles(directory, found, cluster_id)
            others = of_those_left_out(directory, [disk.name for disk in found.founders])
            _prepare(staging, directory, found, cluster_id)
            _swap(staging, directory, aside, [*others, *profiles])
    except OSError as error:
        raise LocalError(f"{error.filename or directory}: {error.strerror or error}") from error
    return Recovered(cluster_id, aside, tuple(each.path for each in profiles[1:]))


def _prepare(staging: Path, directory: Path, found: Survey, cluster_id: str) -> None:
    """Make the nodes' new folders, durably."""
    state = staging / "state"
    told = run_node_command(contents_command(found.best.data, state))
    if (told["index"], told["term"]) != (found.best.index, found.best.term):
        raise LocalError(f"{found.best.data} has changed meanwhile: look again")
    with state.open("rb") as file:
        digest = file_digest(file, "sha256").digest()
    name = beginning_name(found.best.index, found.best.term, digest)
    records = staging / RECORDS
    take_records(found, records)
    revoked = all_revoked(directory)
    for disk in found.founders:
        old, new = directory / NODES / disk.name, staging / NODES / disk.name
        shutil.copytree(old, new, symlinks=True, ignore=shutil.ignore_patterns(disk.data.name))
        _rewrite(new / SETTINGS, found, cluster_id)
        if revoked:
            replace_files([NewContent(new / REVOKED, revoked)])
        data = new / disk.data.name
        data.mkdir(0o700)
        os.link(state, data / name)  # one copy for all; each node takes its name away
        (data / RECORDS).mkdir(0o700)
        for record in records.iterdir():
            os.link(record, data / RECORDS / record.name)  # as the state
        if (disk.data / RECEIPTS).is_dir():  # what a node has signed it must not forget
            shutil.copytree(disk.data / RECEIPTS, data / RECEIPTS)
        newborn = {
            "cluster_id": cluster_id,
            "name": disk.name,
            "members": sorted(each.name for each in found.founders),
            "format": FORMAT,
            "begins_with": name,
        }
        (data / NEWBORN).write_text(json.dumps(newborn), "utf-8")
    if os.geteuid() == 0:
        owner = directory.stat()
        for path in (staging / NODES, *(staging / NODES).rglob("*")):
            os.chown(path, owner.st_uid, owner.st_gid, follow_symlinks=False)
    os.sync()  # before the renames: a power cut must leave no empty file behind them


def take_records(found: Survey, folder: Path) -> None:
    """Copy the files beside the log from every disk: each may have some that another lacks."""
    folder.mkdir(0o700)
    for disk in (found.best, *found.disks):
        for file in (disk.data / RECORDS).glob("*"):
            if not (folder / file.name).exists() and _is_sound(file):
                shutil.copy2(file, folder)


def _is_sound(file: Path) -> bool:
    """Tell whether a file is what its name says: its hash, unless it is a node's note."""
    with file.open("rb") as stream:
        return file.suffix == ".note" or file_digest(stream, "sha256").hexdigest() == file.name


def _rewrite(file: Path, found: Survey, cluster_id: str) -> None:
    """Give a node's settings the new id, and all members: some may have come since it was made."""
    settings = file.read_text(encoding="utf-8").replace(found.cluster_id, cluster_id)
    members = [dict(disk.addresses) for disk in found.founders]
    table = tomllib.loads(settings)
    if table.get("members") != members:
        settings = to_toml({**table, "members": members}).decode()
    file.write_text(settings, "utf-8")


def _profiles(directory: Path, found: Survey, cluster_id: str) -> list[NewContent]:
    """Return the clients' profiles with the new id and members: the cluster's own first."""
    own = Profile.load(directory)
    ids = {"cluster_id": cluster_id, "former_ids": [*own.former_ids, own.cluster_id]}
    profiles: list[NewContent] = []
    for path in (directory / PROFILE, *sorted(directory.glob(f"officers/*/{PROFILE}"))):
        Profile.load(path)  # which says what is wrong with it
        table = tomllib.loads(path.read_text("utf-8"))
        known = {node["name"]: node for node in table["nodes"]}  # as they are seen from there
        nodes = [_seen(disk, known.get(disk.name), found) for disk in found.founders]
        profiles.append(NewContent(path, to_toml({**table, **ids, "nodes": nodes})))
    return profiles


def _seen(disk: Disk, known: Mapping[str, str] | None, found: Survey) -> Mapping[str, str]:
    """Return a founder as a profile has it, unless that is where it was before it moved."""
    own = disk.for_clients
    if known is None:
        return own
    once = {door for each in found.disks for door in each.looks_for}
    has_moved = known["client"] != own["client"] and Door(disk.name, known["client"]) in once
    return {**known, **own} if has_moved else known


def _swap(staging: Path, directory: Path, aside: Path, files: Sequence[NewContent]) -> None:
    """Put the new folders and files in place of the old ones; those folders are put aside."""
    former = [NewContent(file.path, file.path.read_bytes()) for file in files if file.path.exists()]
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
    if (directory / ARCHIVES).exists():  # for the nodes' first start: they are of the old cluster
        (directory / ARCHIVES).rename(aside / ARCHIVES)
    sync_folder(directory)
