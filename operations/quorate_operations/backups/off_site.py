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
"""What commands take, and messages show, in place of the folder's path."""
STATE = ".off-site"
"""In the local folder of backups: pinned host keys, and the last problem."""
_PROBLEM = f"{STATE}/problem"
DESK_PREFIX = "desk-"
PART_SUFFIX = ".upload"
PART_SUFFIXES = (PART_SUFFIX, ".part")
"""Earlier releases wrote the second, which Nextcloud forbids."""


class Listing:
    """The files that were at a target. Each list has the newest first."""

    def __init__(self, sizes: dict[str, int]) -> None:
        self.sizes = sizes
        self.backups = _described(name for name in sizes if NAME.fullmatch(name))
        self.desks = _described(
            name
            for name in sizes
            if name.startswith(DESK_PREFIX) and NAME.fullmatch(name, len(DESK_PREFIX))
        )
        self.parts = _described(
            name for name in sizes if name.startswith(".") and name.endswith(PART_SUFFIXES)
        )


def _described(names: Iterable[str]) -> list[StoredBackup]:
    return newest_first(
        replace(backup, path=LABEL / name)
        for name in names
        if (found := NAME.search(name)) and (backup := StoredBackup.parse(Path(found[0])))
    )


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
    if await rclone.read(part, len(content) + 1) != content:
        raise LocalError(f"{rclone.target}: the file read back differs from what was written")
    await rclone.rename(part, name, len(content))


def check_target(target: Target, backups: Path | None = None) -> str:
    """Write, read, rename and delete a file at a target. Raises LocalError if that fails.

    Returns what to do if the target keeps the deleted file, and otherwise "".
    A host key is pinned for the scheduler of the folder `backups`, or else for this user.
    """

    async def check(rclone: Rclone) -> bool:
        name = f"quorate-check-{secrets.token_hex(8)}"
        await prepare_folder(rclone)
        await upload(rclone, name, secrets.token_bytes(1024), "check")
        await rclone.delete(name)
        return await rclone.keeps_deleted(name)

    if not asyncio.run(check(Rclone(target, backups / STATE if backups else _users_pins()))):
        return ""
    return (
        f"{target} takes backups, but keeps old versions of deleted files. Erased members stay"
        " there, and two backups of an open ordinary ballot can reveal a vote. Turn off the"
        " bucket's versioning, and delete the old versions. Backblaze B2 cannot turn it off: use"
        " another provider, or set the lifecycle to 'Keep only the last version', which still"
        " keeps them for a day"
    )


def note_problem(backups: Path, problem: str) -> None:
    """Note in the local folder why copying fails, or with "" that it does not."""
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
    """A target's backups, for commands that read them. With `chosen`, it stands for that file.

    The methods block, and raise LocalError.
    """

    def __init__(self, target: Target, chosen: str = "") -> None:
        self.target = target
        self.chosen = chosen
        self._rclone = Rclone(target, _users_pins())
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


def _users_pins() -> Path:
    """Return this user's folder for host keys, or a temporary one if there is no home."""
    with suppress(OSError, RuntimeError):
        state = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state"
        if os.access(next(filter(Path.exists, (Path(state), *Path(state).parents))), os.W_OK):
            return Path(state) / "quorate"
    with file_errors("no temporary folder can be made"):
        spare = mkdtemp()
    atexit.register(shutil.rmtree, spare, ignore_errors=True)
    return Path(spare)
