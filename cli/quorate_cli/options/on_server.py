"""Defaults on a packaged server, for `status`, `doctor` and the desk's subcommands.

Rule 1. They apply only if neither an option, the environment nor the current folder has a cluster.
Rule 2. Other commands have none: they would write members' codes into root's current folder.
"""

import os
import sys
from collections.abc import Generator
from contextlib import contextmanager, nullcontext
from pathlib import Path

from quorate_cli.options.common import CLUSTER_VARIABLE, DEFAULT_FOLDER, Settings
from quorate_client import LocalError
from quorate_office.cluster_choice import using_cluster
from quorate_operations import packaged
from quorate_operations.cluster_folder import PROFILE


def _is_default(settings: Settings) -> bool:
    is_given = settings.cluster or settings.endpoints or os.environ.get(CLUSTER_VARIABLE)
    return packaged.is_server() and not (is_given or os.access(DEFAULT_FOLDER, os.F_OK))


def uses_server(settings: Settings) -> bool:
    """Apply rule 1. Raises LocalError if the server is meant, and its profile cannot be read."""
    if not _is_default(settings):
        return False
    try:
        (packaged.path(packaged.OPERATOR) / PROFILE).stat()
    except PermissionError:
        raise LocalError("only root can read this server's files; run it with sudo") from None
    except OSError:
        raise LocalError(
            "this server is not set up; run `sudo quorate server install`, or give --cluster DIR"
        ) from None
    return True


def is_servers_desk(folder: Path) -> bool:
    """Return whether a folder is that of this machine's packaged desk."""
    return packaged.has_desk() and folder.resolve() == packaged.path(packaged.DESK).resolve()


@contextmanager
def as_owner_of(folder: Path, settings: Settings) -> Generator[None]:
    """Let root write as the folder's owner. The desk could not read a private file of root's."""
    if sys.platform == "win32" or os.geteuid() != 0 or not folder.is_dir():
        yield
        return
    is_servers = _is_default(settings) and is_servers_desk(folder)
    registrar = Settings(cluster=packaged.path(packaged.REGISTRAR))
    status = folder.stat()
    group = os.getegid()
    try:
        try:
            os.setegid(status.st_gid)
            os.seteuid(status.st_uid)
        except OSError:
            raise LocalError(f"{folder}: run this as the user who owns the folder") from None
        with using_cluster(registrar.profile) if is_servers else nullcontext():
            yield
    finally:
        os.seteuid(0)
        os.setegid(group)
