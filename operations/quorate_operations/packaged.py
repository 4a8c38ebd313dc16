"""Where the Debian package's services keep their files. Only root can read all of them."""

import os
from pathlib import Path

from quorate_operations.cluster_folder import PROFILE

ROOT = Path("/var/lib")
REBOOT_FLAG = Path("/run/reboot-required")
"""Debian's and Ubuntu's updates make this file, if they take effect only after a reboot."""

# Folders under ROOT, for `path`.
SERVER = "quorate-server"
"""Holds the files of `quorate server`: its record, the recovery file, a single server's keys."""
NODES = "quorate"
"""Holds a folder for each node on this machine."""
WEB = "quorate-web"
OPERATOR = "quorate-backup/cluster"
"""The backup service's profile, with an operator's key."""
REGISTRAR = "quorate-desk/cluster"
"""The desk's profile, with a registrar's key."""
DESK = "quorate-desk/files"
"""The desk's folder."""


def path(name: str) -> Path:
    """Return one of the folders above."""
    return ROOT / name


def is_server() -> bool:
    """Return whether `quorate server` manages this machine. Any user can ask."""
    return os.path.isdir(path(SERVER))  # noqa: PTH112 - this one never raises


def has_desk() -> bool:
    """Return whether this machine has a desk that this user can read."""
    return os.access(path(REGISTRAR) / PROFILE, os.R_OK) and path(DESK).is_dir()


def awaits_reboot(pid: int | None) -> bool:
    """Return whether system updates wait for a reboot. `pid` is that of one of our services.

    Nothing restarts our services after an update, so they may still run a library's old version.
    """
    if REBOOT_FLAG.exists():
        return True
    try:
        mapped_files = Path(f"/proc/{pid}/maps").read_bytes() if pid else b""
    except OSError:  # it has just stopped
        return False
    return any(_is_replaced_library(line) for line in mapped_files.splitlines())


def _is_replaced_library(line: bytes) -> bool:
    """Return whether a line of /proc/PID/maps names a system file that has since been replaced."""
    is_system_file = b" /usr/lib/" in line or b" /usr/bin/" in line
    return is_system_file and line.endswith(b" (deleted)")
