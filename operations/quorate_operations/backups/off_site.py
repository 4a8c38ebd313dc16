"""The folder of backups at an off-site target.

It has the names and rules of the local folder, and two more kinds of file:

| Name | Content |
|---|---|
| `.NAME.ID.upload` | An upload by the scheduler ID that has not been read back yet |
| `desk-NAME` | Only the desk's files, for when the newest backup is from a server without them |
"""

import asyncio
import atexit
import os
import secrets
import shutil
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from tempfile import mkdtemp

from quorate_client import LocalError
from quorate_client.files.io import read_file, write_file
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_operations.backups.folder import NAME, StoredBackup, newest_first
from quorate_operations.backups.rclone import NotFoundError, Rclone
from quorate_operations.backups.target import Target
from quorate_operations.cluster_folder import file_errors

LABEL = Path("off-site")
"""Stands for the off-site folder's path, in commands' arguments and in messages."""
STATE = ".off-site"
"""A subfolder of the local backups, with pinned host keys and the last problem."""
_PROBLEM = f"{STATE}/problem"
DESK_PREFIX = "desk-"
PART_SUFFIX = ".upload"
PART_SUFFIXES = (PART_SUFFIX, ".part")
"""Earlier releases wrote the second, which Nextcloud forbids."""


class Listing:
    """The files that were at a target, by kind. Each list has the newest first.

    `backups` are whole backups, `desks` have only the desk's files, and `parts` are unfinished
    uploads. `sizes` has the size of every file, by name.
    """

    def __init__(self, sizes: dict[str, int]) -> None:
        self.sizes = sizes
        self.backups = _parse_names(name for name in sizes if NAME.fullmatch(name))
        self.desks = _parse_names(name for name in sizes if _is_desk_archive(name))
        self.parts = _parse_names(name for name in sizes if _is_unfinished_upload(name))


def _is_desk_archive(name: str) -> bool:
    return name.startswith(DESK_PREFIX) and NAME.fullmatch(name, len(DESK_PREFIX)) is not None


def _is_unfinished_upload(name: str) -> bool:
    return name.startswith(".") and name.endswith(PART_SUFFIXES)


def _parse_names(names: Iterable[str]) -> list[StoredBackup]:
    """Describe each file by the backup's name that its own name contains."""
    backups = []
    for name in names:
        match = NAME.search(name)
        if match is None:
            continue
        backup = StoredBackup.parse(Path(match[0]))
        if backup is not None:
            backups.append(replace(backup, path=LABEL / name))
    return newest_first(backups)


async def prepare_folder(rclone: Rclone) -> Listing:
    """List a target's folder, and make it if it is missing. Raises LocalError."""
    try:
        return Listing(await rclone.list())
    except NotFoundError:
        await rclone.make_folder()
        return Listing({})


async def upload(rclone: Rclone, name: str, content: bytes, uploader: str) -> None:
    """Write a file, read it back, and only then give it its name. Raises LocalError."""
    part = f".{name}.{uploader}{PART_SUFFIX}"
    await rclone.write(part, content)
    read_back = await rclone.read(part, len(content) + 1)  # one more byte reveals a longer file
    if read_back != content:
        raise LocalError(f"{rclone.target}: the file read back differs from what was written")
    await rclone.rename(part, name, len(content))


class KeepsVersionsError(LocalError):
    """A target works, but keeps the backups that are deleted there."""


def check_target(target: Target, backups: Path | None = None) -> None:
    """Write, read, rename and delete a file at a target. Raises LocalError if that fails.

    Raises KeepsVersionsError if the target keeps the deleted file, unless its URL accepts that.
    A host key is pinned for the scheduler of the folder `backups`, or else for this user.
    """

    async def check(rclone: Rclone) -> bool:
        name = f"quorate-check-{secrets.token_hex(8)}"
        await prepare_folder(rclone)
        await upload(rclone, name, secrets.token_bytes(1024), "check")
        await rclone.delete(name)
        return await rclone.keeps_deleted(name)

    pins = backups / STATE if backups else _host_key_folder()
    keeps_deleted = asyncio.run(check(Rclone(target, pins)))
    if keeps_deleted and not target.may_keep_versions:
        raise KeepsVersionsError(
            f"{target} keeps old versions of deleted files. Erased members would stay there, and"
            " two backups of an open ordinary ballot can reveal a vote. Turn off the bucket's"
            " versioning, and delete the old versions. Backblaze B2 keeps them for at least a day."
            " To accept that, give the target as a URL with the option ?versioned=yes"
        )


def note_problem(backups: Path, problem: str) -> None:
    """Note in the local folder why copying fails. An empty `problem` removes the note."""
    with suppress(OSError, LocalError):
        if problem:
            (backups / STATE).mkdir(PRIVATE_FOLDER, exist_ok=True)
            write_file(backups / _PROBLEM, problem.encode())
        else:
            (backups / _PROBLEM).unlink()


def noted_problem(backups: Path) -> str:
    """Return what `note_problem` wrote."""
    try:
        return read_file(backups / _PROBLEM).decode(errors="replace")
    except LocalError:
        return ""


class OffSiteFolder:
    """A target's backups, for commands that read them. `chosen` narrows them to one file name.

    The methods block, and raise LocalError.
    """

    def __init__(self, target: Target, chosen: str = "") -> None:
        self.target = target
        self.chosen = chosen
        self._rclone = Rclone(target, _host_key_folder())
        self._listing: Listing | None = None

    def __str__(self) -> str:
        return f"{self.target}/{self.chosen}" if self.chosen else str(self.target)

    def listing(self) -> Listing:
        """Return the files that were there at the first call."""
        if self._listing is None:
            try:
                self._listing = Listing(asyncio.run(self._rclone.list()))
            except NotFoundError:
                self._listing = Listing({})
        return self._listing

    def has(self, backup: StoredBackup) -> bool:
        """Return whether a file is still there."""
        return backup.path.name in asyncio.run(self._rclone.list())

    def download(self, backup: StoredBackup) -> bytes:
        """Return a listed file's content, which may be damaged."""
        name = backup.path.name
        with suppress(NotFoundError):
            content = asyncio.run(self._rclone.read(name, self.listing().sizes[name]))
            if content or self.has(backup):  # S3 reads a missing file as an empty one
                return content
        raise LocalError(f"{backup.path} was replaced by a newer backup just now; try again")


def _host_key_folder() -> Path:
    """Return this user's folder for host keys, or a temporary one if there is no home."""
    with suppress(OSError, RuntimeError):
        state = Path(os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state")
        nearest_existing = next(path for path in (state, *state.parents) if path.exists())
        if os.access(nearest_existing, os.W_OK):
            return state / "quorate"
    with file_errors("no temporary folder can be made"):
        temporary = mkdtemp()
    atexit.register(shutil.rmtree, temporary, ignore_errors=True)
    return Path(temporary)
