"""Creating a cluster's folder: plan it, generate its files, and write them atomically.

Rule 1: all files are first written to a staging folder. It lies beside the target, or inside it if
the target exists, because an empty folder may be a mount point, which a rename cannot replace.
Rule 2: the files are then renamed into place. The profile comes last, so it implies the rest.
Rule 3: after any failure, including Ctrl-C, the written files are removed. After a kill, the next
attempt removes them.
Rule 4: the files are synced before they are renamed, so a power cut leaves no empty file.
"""

import datetime as dt
import shutil
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from quorate_client import LocalError
from quorate_common.files.staging import PRIVATE_FOLDER, remove_abandoned, staging_folder
from quorate_common.files.writing import PRIVATE, PUBLIC, atomic_write, folder_entries, sync_folder
from quorate_operations.cluster_folder import PROFILE, file_errors
from quorate_operations.provision.layout import (
    OFFICERS,
    Amend,
    InitialState,
    NewCluster,
    NewFile,
    generate_cluster,
    with_archives,
)
from quorate_operations.provision.plan import (
    NodePlan,
    Plan,
    Ports,
    plan_cluster,
    plan_containers,
    plan_machines,
)

__all__ = [
    "OFFICERS",
    "PROFILE",
    "InitialState",
    "NewCluster",
    "NodePlan",
    "Plan",
    "Ports",
    "plan_cluster",
    "plan_containers",
    "plan_machines",
    "provision",
]


def provision(
    directory: Path,
    plan: Plan,
    initial_state: InitialState | None = None,
    amend: Amend | None = None,
) -> NewCluster:
    """Create the cluster of `plan` in `directory`, which must be absent or empty.

    `initial_state` is the state that a restored cluster starts with, after `amend`. Raises
    LocalError, and then leaves nothing behind.
    """
    target = directory.absolute()
    check_target(target)  # fail before generating keys
    now = dt.datetime.now(dt.UTC)
    cluster = generate_cluster(plan, now, initial_state, amend)
    if plan.distributed:
        cluster = replace(cluster, files=tuple(with_archives(cluster.files, now)))
    write_cluster(target, cluster)
    return cluster


def check_target(directory: Path) -> None:
    """Raise LocalError if a cluster cannot be created in `directory`."""
    with file_errors(f"{directory} cannot be used"):
        if not directory.parent.is_dir():
            raise LocalError(f"{directory.parent} is not a folder: create it first")
        if directory.is_symlink() and not directory.exists():
            raise LocalError(f"{directory} is a broken symbolic link")
        if directory.exists():
            if not directory.is_dir():
                raise LocalError(f"{directory} exists and is not a folder")
            remove_abandoned(directory)
            if folder_entries(directory):
                raise LocalError(f"{directory} is not empty: nothing was changed")


def write_cluster(directory: Path, cluster: NewCluster) -> None:
    """Write `cluster` into `directory`, which does not exist or is empty.

    Raises LocalError, and leaves nothing behind, if that fails.
    """
    check_target(directory)
    with file_errors(f"{directory} cannot be written"):
        if directory.exists():
            with staging_folder(directory) as staging:
                _write_into(directory, staging, cluster)
        else:
            with staging_folder(directory.parent, directory.name) as staging:
                write_files(staging, cluster.files)
                staging.rename(directory)
                sync_folder(directory.parent)


def _write_into(directory: Path, staging: Path, cluster: NewCluster) -> None:
    """Fill the existing folder `directory` from `staging`, and undo that on any failure."""
    moved: list[Path] = []
    try:
        write_files(staging, cluster.files)
        profile_last = sorted(staging.iterdir(), key=lambda path: path.name == PROFILE)  # rule 2
        for source in profile_last:
            target = directory / source.name
            moved.append(target)
            source.rename(target)
        staging.rmdir()
        directory.chmod(PRIVATE_FOLDER)
        sync_folder(directory)
    except BaseException:
        for path in moved:
            if path.is_dir():
                shutil.rmtree(path, ignore_errors=True)
            else:
                path.unlink(missing_ok=True)
        raise


def write_files(root: Path, files: Iterable[NewFile]) -> None:
    """Write and sync `files` under the folder `root`. Raises OSError."""
    root.chmod(PRIVATE_FOLDER)
    for file in files:
        path = root / file.path
        _make_folder(root, path.parent)
        atomic_write(path, file.content, mode=PRIVATE if file.secret else PUBLIC, replace=False)
    subfolders = [path for path in root.rglob("*") if path.is_dir()]
    for folder in (root, *subfolders):
        sync_folder(folder)


def _make_folder(root: Path, folder: Path) -> None:
    """Create `folder` and its parents up to `root`, all private."""
    if folder == root:
        return
    _make_folder(root, folder.parent)
    folder.mkdir(PRIVATE_FOLDER, exist_ok=True)
