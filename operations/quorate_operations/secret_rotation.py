"""Rotating the cluster secret without an outage.

Rule 1: the new secret takes effect at a future time that is the same on all nodes. Until then the
nodes may get the file in any order. A running node reloads it within a second.
Rule 2: tokens made with an old secret stay valid for their hour. If the secret was stolen, they
stay valid only for the allowed clock skew. Clients then log in again automatically.
Rule 3: lines are added and never changed, and every node gets the lines that any node has. An
interrupted rotation is therefore harmless, and the next one completes it.
"""

import datetime as dt
import secrets
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate_client import LocalError, Profile
from quorate_common.files.staging import NewContent
from quorate_operations.cluster_folder import (
    SECRET,
    SECRET_BYTES,
    read_secret_lines,
    remote_hosts,
    replace_files,
)
from quorate_operations.pki import staleness

TOKEN_LIFETIME = dt.timedelta(hours=1)
MAX_CLOCK_SKEW = dt.timedelta(seconds=5)  # between two nodes that are ready
MAX_SECRETS = 8  # old secrets are kept so that retried requests stay idempotent


@dataclass(frozen=True, slots=True)
class SecretRotation:
    """A finished rotation: when the new secret takes effect, and when old tokens expire."""

    begins: dt.datetime
    old_end: dt.datetime
    files: tuple[Path, ...]
    elsewhere: tuple[str, ...]
    """The nodes that run on other machines. Each needs a copy of any one of `files`."""


def rotate_secret(
    directory: Path, begins: dt.datetime, *, stolen: bool, also: Sequence[Path] = ()
) -> SecretRotation:
    """Give all nodes in `directory` a new secret that takes effect at `begins`.

    `also` lists node folders that are mounted elsewhere. A stale copy of the cluster's folder is
    refused, and `begins` is postponed by the whole seconds that this check takes.

    Raises LocalError. The old secret then stays in use, and the call can be repeated.
    """
    started = time.monotonic()
    staleness.check_not_stale(directory, staleness.stale_secret, staleness.stale_members, also=also)
    begins += dt.timedelta(seconds=int(time.monotonic() - started))
    begins = begins.astimezone(dt.UTC).replace(microsecond=0)
    old_end = begins + MAX_CLOCK_SKEW
    if not stolen:
        old_end += TOKEN_LIFETIME

    profile = Profile.load(directory)
    folders = {node.name: directory / "nodes" / node.name for node in profile.nodes}
    local_folders = [folder for folder in folders.values() if folder.is_dir()]
    remote = {} if also else remote_hosts(directory, profile)  # with `also`, the caller knows
    elsewhere = tuple(name for name in folders if name in remote or not folders[name].is_dir())
    files = tuple(folder / SECRET for folder in (*local_folders, *also))
    if not files:
        raise LocalError(f"{directory}: no node's folder is here; run this command where one is")

    known_lines: list[str] = []
    for file in files:  # rule 3
        known_lines += read_secret_lines(file)
    new_line = f"{secrets.token_hex(SECRET_BYTES)} {begins.isoformat()} {old_end.isoformat()}"
    lines = [*dict.fromkeys(known_lines), new_line]
    content = "".join(f"{line}\n" for line in lines[-MAX_SECRETS:]).encode()
    replace_files([NewContent(file, content, secret=True) for file in files])
    return SecretRotation(begins, old_end, files, elsewhere)
