"""Defaults on a packaged server, for `status`, `doctor` and the desk's subcommands.

A packaged server is one that `quorate server` or the playbooks have installed. Its cluster and its
desk are in fixed folders, so these commands work there without `--cluster` or `--folder`.

Rule 1. They apply only if neither an option, the environment nor the current folder has a cluster.
Rule 2. Other commands have none: they would write members' codes into root's current folder.
        Their error says where to run them.
"""

import os
import sys
from collections.abc import Generator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from pathlib import Path

from quorate_cli.options.common import DEFAULT_FOLDER, Settings
from quorate_cli.options.root import CLUSTER_VARIABLE
from quorate_client import LocalError
from quorate_office.folder.cluster_choice import using_cluster
from quorate_operations import packaged
from quorate_operations.cluster_folder import PROFILE


def _defaults_apply(settings: Settings) -> bool:
    """Return whether this is a packaged server and no other cluster is selected (rule 1)."""
    if not packaged.is_server():
        return False
    if settings.cluster or settings.endpoints or os.environ.get(CLUSTER_VARIABLE):
        return False
    return not os.access(DEFAULT_FOLDER, os.F_OK)


def uses_server(settings: Settings) -> bool:
    """Return whether the command is meant for this server's own cluster.

    Raises LocalError if it is, and the cluster's profile cannot be read.
    """
    if not _defaults_apply(settings):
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
    cluster_choice: AbstractContextManager[object] = nullcontext()
    if _defaults_apply(settings) and is_servers_desk(folder):
        registrar = Settings(cluster=packaged.path(packaged.REGISTRAR))
        cluster_choice = using_cluster(registrar.profile)
    owner = folder.stat()
    former_group = os.getegid()
    try:
        try:
            # The group comes first: only root may change it.
            os.setegid(owner.st_gid)
            os.seteuid(owner.st_uid)
        except OSError:
            raise LocalError(f"{folder}: run this as the user who owns the folder") from None
        with cluster_choice:
            yield
    finally:
        os.seteuid(0)
        os.setegid(former_group)
