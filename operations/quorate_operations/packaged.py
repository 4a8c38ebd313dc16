"""Where the Debian package's services keep their files. Only root can read all of them."""

import os
from pathlib import Path

from quorate_operations.cluster_folder import PROFILE

ROOT = Path("/var/lib")
SERVER = "quorate-server"
NODES = "quorate"
WEB = "quorate-web"
OPERATOR = "quorate-backup/cluster"
REGISTRAR = "quorate-desk/cluster"
DESK = "quorate-desk/files"


def path(name: str) -> Path:
    """Return one of the folders above."""
    return ROOT / name


def is_server() -> bool:
    """Return whether `quorate server` manages this machine. Any user can ask."""
    return os.path.isdir(path(SERVER))  # noqa: PTH112 - this one never raises


def has_desk() -> bool:
    """Return whether this machine has a desk that this user can read."""
    return os.access(path(REGISTRAR) / PROFILE, os.R_OK) and path(DESK).is_dir()
