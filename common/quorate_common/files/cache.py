"""The user's cache, for what each process would otherwise compile again. It holds nobody's data.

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


def load_cached(name: str, inputs: bytes) -> bytes | None:
    """Return the entry that was saved under this name for the same `inputs`, or None."""
    with suppress(OSError), (_private_folder() / f"{name}{SUFFIX}").open("rb") as file:
        checksum, content = file.read(_HASH_BYTES), file.read(MAX_ENTRY_BYTES)
        if checksum == _checksum(inputs, content):
            return content
    return None


def save_cached(name: str, inputs: bytes, content: bytes) -> None:
    """Save an entry if that is possible. `inputs` is everything that `content` depends on."""
    with suppress(OSError):
        atomic_write(_private_folder() / f"{name}{SUFFIX}", [_checksum(inputs, content), content])


def _checksum(inputs: bytes, content: bytes) -> bytes:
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
    if any(each.exists() and each.stat().st_uid not in {0, user} for each in folder.parents):
        raise PermissionError(f"{folder}: is in another user's folder")  # as under sudo
    folder.parent.mkdir(0o700, parents=True, exist_ok=True)
    folder.mkdir(0o700, exist_ok=True)
    found = folder.lstat()
    if found.st_uid != user or not stat.S_ISDIR(found.st_mode) or found.st_mode & 0o077:
        raise PermissionError(f"{folder}: is not private")
    return folder


def _user_cache() -> Path:
    """Return systemd's `CacheDirectory=`, or else the system's usual place."""
    for variable in ("CACHE_DIRECTORY", "LOCALAPPDATA" if WINDOWS else "XDG_CACHE_HOME"):
        if value := os.environ.get(variable):
            return Path(value)
    home = Path(os.path.expanduser("~"))  # noqa: PTH111 - Path.home raises RuntimeError
    return home / ("Library/Caches" if MACOS else ".cache")
