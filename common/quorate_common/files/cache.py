"""The user's cache of compiled code, which saves work at startup. It holds no personal data.

Rule 1. The cache holds code, so only a folder that is private to this user is read or written.
Rule 2. Everything works without it. An entry that is damaged or outdated is a miss.
Rule 3. An entry replaces the former one of its name, so upgrades do not make the cache grow.
"""

import os
import stat
import sys
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

from quorate_common.files.writing import atomic_write
from quorate_common.system import MACOS, WINDOWS

SUFFIX = ".cache"
MAX_ENTRY_BYTES = 16 << 20
_HASH_BYTES = 32
_ROOT_UID = 0
_GROUP_AND_OTHERS = 0o077  # their permission bits


def load_cached(name: str, inputs: bytes) -> bytes | None:
    """Return the entry that was saved under this name for the same `inputs`, or None."""
    with suppress(OSError), (_private_folder() / f"{name}{SUFFIX}").open("rb") as file:
        checksum = file.read(_HASH_BYTES)
        content = file.read(MAX_ENTRY_BYTES)
        if checksum == _checksum(inputs, content):
            return content
    return None


def save_cached(name: str, inputs: bytes, content: bytes) -> None:
    """Save an entry if that is possible. `inputs` is everything that `content` depends on."""
    with suppress(OSError):
        path = _private_folder() / f"{name}{SUFFIX}"
        atomic_write(path, [_checksum(inputs, content), content])


def _checksum(inputs: bytes, content: bytes) -> bytes:
    """Return a hash that differs if the content is damaged, or was made from other inputs."""
    return sha256(sha256(inputs).digest() + content).digest()


def _private_folder() -> Path:
    """Return the cache's folder, made if need be. Raises OSError if it is not private."""
    folder = _user_cache() / "quorate"
    if not folder.is_absolute():
        raise FileNotFoundError("the user has no home folder")
    if sys.platform == "win32":  # there, the user's profile is private
        folder.mkdir(parents=True, exist_ok=True)
        return folder

    user = os.geteuid()
    # Under sudo the home folder may be another user's, who could then replace the cache.
    for parent in folder.parents:
        if parent.exists() and parent.stat().st_uid not in {_ROOT_UID, user}:
            raise PermissionError(f"{folder}: is in another user's folder")

    folder.parent.mkdir(0o700, parents=True, exist_ok=True)
    folder.mkdir(0o700, exist_ok=True)
    status = folder.lstat()  # a symbolic link is not followed, and so is refused
    is_own_folder = status.st_uid == user and stat.S_ISDIR(status.st_mode)
    if not is_own_folder or status.st_mode & _GROUP_AND_OTHERS:
        raise PermissionError(f"{folder}: is not private")
    return folder


def _user_cache() -> Path:
    """Return systemd's `CacheDirectory=`, or else the system's usual place."""
    for variable in ("CACHE_DIRECTORY", "LOCALAPPDATA" if WINDOWS else "XDG_CACHE_HOME"):
        if value := os.environ.get(variable):
            return Path(value)
    home = Path(os.path.expanduser("~"))  # noqa: PTH111 - Path.home raises RuntimeError
    return home / ("Library/Caches" if MACOS else ".cache")
