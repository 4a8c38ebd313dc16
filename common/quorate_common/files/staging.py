"""Staging folders, and atomic replacement of several files or a whole folder.

Files are written in a hidden folder beside their target and then renamed into place. A staging
folder may hold keys, so none may be left behind. Everything here raises OSError.
Only commands that need Linux use this module.

Rule 1: a process locks the staging folder that it uses. The lock ends with the process.
Rule 2: an unlocked staging folder was left by a killed process. It is removed when the next one is
created beside it.
"""

import os
import shutil
import tempfile
from collections.abc import Generator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from quorate_common.files.locking import lock_descriptor
from quorate_common.files.writing import PUBLIC, AtomicFile, sync_file, sync_folder

STAGING_SUFFIX = ".quorate-scratch"
PRIVATE_FOLDER = 0o700


@contextmanager
def staging_folder(parent: Path, name: str = "new") -> Generator[Path]:
    """Yield a new private folder, which is removed at the end unless it was renamed."""
    remove_abandoned(parent)
    while True:
        folder = Path(tempfile.mkdtemp(STAGING_SUFFIX, f".{name}.", parent))
        try:
            with _lock_folder(folder, wait=True) as still_exists:
                if still_exists:  # otherwise another process removed it as abandoned
                    yield folder
                    return
        finally:
            shutil.rmtree(folder, ignore_errors=True)


def remove_abandoned(parent: Path) -> None:
    """Remove the unlocked staging folders in `parent`, as far as permissions allow."""
    for folder in list(parent.glob(f".*{STAGING_SUFFIX}")):
        with suppress(OSError), _lock_folder(folder, wait=False) as still_exists:
            if still_exists:
                shutil.rmtree(folder)


@contextmanager
def _lock_folder(folder: Path, *, wait: bool) -> Generator[bool]:
    """Lock a folder, and yield whether it still exists.

    Without `wait`, this raises BlockingIOError if the folder is locked already.
    """
    try:
        descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC)
    except FileNotFoundError:
        descriptor = None
    if descriptor is None:
        yield False
        return
    try:
        lock_descriptor(descriptor, wait=wait)
        yield folder.exists()
    finally:
        os.close(descriptor)


@dataclass(frozen=True, slots=True)
class NewContent:
    """The content to write to a file. Only the owner can read a `secret` file."""

    path: Path
    content: bytes
    secret: bool = False

    def __repr__(self) -> str:
        return f"NewContent({str(self.path)!r})"


def replace_together(files: Sequence[NewContent]) -> None:
    """Replace or create files in the given order, after all of them have been staged.

    A full disk or a missing permission therefore changes nothing. Only an interruption between the
    renames leaves old files beside new ones, and repeating the call repairs that. A file keeps its
    owner, or gets its folder's. The `filename` of an OSError is the target that failed.
    """
    renames: list[tuple[Path, Path]] = []
    staging_folders: dict[Path, Path] = {}  # by the folder of their targets
    target = Path()  # the file that is being worked on, for the error
    try:
        with ExitStack() as stack:
            for number, file in enumerate(files):
                target = file.path
                folder = target.parent
                if folder not in staging_folders:
                    staging_folders[folder] = stack.enter_context(staging_folder(folder))
                staged_path = staging_folders[folder] / str(number)
                _stage(file, staged_path)
                renames.append((staged_path, target))

            for staged_path, target in renames:
                staged_path.replace(target)
        for folder in staging_folders:
            sync_folder(folder)
    except OSError as error:
        raise OSError(error.errno, error.strerror, str(target)) from error


def _stage(file: NewContent, staged_path: Path) -> None:
    """Write a file to `staged_path`, with the target's owner."""
    target = file.path
    with AtomicFile(staged_path, replace=False) as pending:
        descriptor = pending.file.fileno()
        owner = target.stat() if target.exists() else target.parent.stat()
        if os.geteuid() == 0:  # only root may give a file away
            os.fchown(descriptor, owner.st_uid, owner.st_gid)
        if not file.secret:
            os.fchmod(descriptor, PUBLIC)
        pending.file.write(file.content)
        pending.commit()


@contextmanager
def atomic_folder(target: Path) -> Generator[Path]:
    """Yield a new private folder, then sync it and rename it to `target`."""
    with staging_folder(target.parent) as staging:
        yield staging
        for path in staging.rglob("*"):
            _sync_file_or_folder(path)
        sync_folder(staging)
        staging.rename(target)
    sync_folder(target.parent)


def _sync_file_or_folder(path: Path) -> None:
    if path.is_dir():
        sync_folder(path)
        return
    descriptor = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    try:
        sync_file(descriptor)
    finally:
        os.close(descriptor)
