"""A new cluster secret in place of the old one, without an outage.

Rule 1: the new one comes into use at a moment that lies ahead, on all nodes alike; until then each
gets its file, in whatever order. A running node takes a changed file within a second.
Rule 2: tokens that were made with an old one are taken for their hour; if it was stolen, only as
long as the nodes' clocks may differ. Voters' programs then log in again by themselves.
Rule 3: a line is added, none is changed, and every node gets the lines that any of them has. So an
attempt that broke off in the middle has done no harm, and the next one mends what it left.
"""

import datetime as dt
import re
import secrets
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate_client.errors import LocalError
from quorate_client.files.reading import read_file
from quorate_client.profile import Profile
from quorate_operations.provision.elsewhere import hosts_elsewhere
from quorate_operations.provision.layout import SECRET, SECRET_BYTES
from quorate_operations.provision.replacing import NewContent, replace_files

TOKEN_LIFE = dt.timedelta(hours=1)
CLOCKS_DIFFER = dt.timedelta(seconds=5)  # of two nodes that serve; else they say so
KEPT = 8  # lines: an old secret still knows a repeated request, which gets its first answer
_LINE = re.compile(rf"[0-9A-Fa-f]{{{2 * SECRET_BYTES}}}( \S+ \S+)?", re.ASCII)


@dataclass(frozen=True, slots=True)
class Rotation:
    """What was done: from when on the new secret is in use, and until when old tokens are taken."""

    begins: dt.datetime
    old_end: dt.datetime
    files: tuple[Path, ...]
    elsewhere: tuple[str, ...]
    """Nodes that are not here, or only as a copy: each needs a copy of any of the files."""


def rotate_secret(
    directory: Path, begins: dt.datetime, *, stolen: bool, also: Sequence[Path] = ()
) -> Rotation:
    """Give all nodes below `directory` a new secret, in use from `begins` on.

    `also`: folders of nodes that are mounted elsewhere. Raises LocalError; the old secret is then
    in use as before, and it can be done again.
    """
    begins = begins.astimezone(dt.UTC).replace(microsecond=0)
    old_end = begins + CLOCKS_DIFFER + (dt.timedelta() if stolen else TOKEN_LIFE)
    profile = Profile.load(directory)
    below = {node.name: directory / "nodes" / node.name for node in profile.nodes}
    here = [folder for folder in below.values() if folder.is_dir()]
    away = (
        {} if also else hosts_elsewhere(directory, profile)
    )  # whoever names those knows where they are
    elsewhere = tuple(name for name in below if name in away or not below[name].is_dir())
    files = tuple(folder / SECRET for folder in (*here, *also))
    if not files:
        raise LocalError(f"{directory}: no node's folder is here; do this where one is")
    known = dict.fromkeys(line for file in files for line in _lines(file))
    new = f"{secrets.token_hex(SECRET_BYTES)} {begins.isoformat()} {old_end.isoformat()}"
    content = "".join(f"{line}\n" for line in [*known, new][-KEPT:]).encode()
    replace_files([NewContent(file, content, secret=True) for file in files])
    return Rotation(begins, old_end, files, elsewhere)


def secrets_in(folder: Path) -> list[bytes]:
    """Return the secrets in a node's folder. Raises LocalError."""
    return [bytes.fromhex(line.partition(" ")[0]) for line in _lines(folder / SECRET)]


def _lines(file: Path) -> list[str]:
    content = read_file(file, missing="the node has no secret; copy the file of another node")
    lines = content.decode("ascii", "replace").splitlines()
    if not lines or not all(map(_LINE.fullmatch, lines)):
        raise LocalError(f"{file}: not a cluster's secret; copy the file of another node")
    return lines
